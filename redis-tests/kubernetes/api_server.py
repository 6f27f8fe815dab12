"""An API server alone, on free loopback ports: it stores what Helm applies, and nothing acts on it."""
import json
import os
import secrets
import shutil
import subprocess
import tempfile

from free_ports import free_port
from local_kubernetes import call, succeeds, until
from sandbox import write

PROGRAMS = ("helm", "kubectl", "etcd", "kube-apiserver")


class ApiServer:
    """Points the helm and kubectl of this process at itself."""

    def __init__(self):
        self.folder = tempfile.mkdtemp(prefix="torc_api_")
        self.processes = []

    def start(self):
        folder, port, token = self.folder, free_port(), secrets.token_hex()
        store, peer = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
        key, certificate = f"{folder}/api.key", f"{folder}/api.crt"
        call("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-subj", "/CN=api",
             "-addext", "subjectAltName=IP:127.0.0.1")
        config = write(f"{folder}/kubeconfig", json.dumps({
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test",
                          "cluster": {"server": f"https://127.0.0.1:{port}", "certificate-authority": certificate}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]}))
        os.chmod(config, 0o600)
        os.environ.update(KUBECONFIG=config, HOME=folder)
        self.run("etcd", f"--data-dir={folder}/etcd", f"--listen-client-urls={store}", f"--advertise-client-urls={store}",
                 f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}", f"--initial-cluster=default={peer}")
        self.run("kube-apiserver", f"--etcd-servers={store}", "--bind-address=127.0.0.1", "--advertise-address=127.0.0.1",
                 f"--secure-port={port}", "--endpoint-reconciler-type=none", "--service-cluster-ip-range=10.77.1.0/24",
                 f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}", "--authorization-mode=RBAC",
                 "--token-auth-file=" + write(f"{folder}/tokens", f"{token},test,test,system:masters\n"),
                 "--service-account-issuer=https://api", f"--service-account-key-file={key}",
                 f"--service-account-signing-key-file={key}")
        until(lambda: succeeds("kubectl", "get", "--raw", "/readyz"), "the API server is ready")

    def run(self, *words):
        self.processes.append(subprocess.Popen(words, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, cwd=self.folder))

    def close(self):
        for process in self.processes:
            process.kill()
            process.wait()
        shutil.rmtree(self.folder)

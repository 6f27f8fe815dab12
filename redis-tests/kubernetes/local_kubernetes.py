"""Kubernetes within the sandbox: etcd, API server, controllers, scheduler, kubelet, containerd, kube-proxy, CoreDNS."""
import json
import os
import secrets
import shutil
import subprocess
import time

import image
from sandbox import read, run, write

PROGRAMS = ("helm", "kubectl", "etcd", "kube-apiserver", "kube-controller-manager", "kube-scheduler", "kubelet", "kube-proxy",
            "coredns", "docker-compose", "containerd", "ctr", "runc", "iptables", "/usr/lib/cni/bridge")
IMAGE = "torc:0.2.0"
NODE, ZONE = "machine", "zone-a"
ADDRESS, PODS, SERVICES = "10.77.0.1", "10.77.0.0/24", "10.77.1.0/24"
SLOW_DNS = "slow-dns"  # the namespace whose names are cached, as all are in many installations
VOLUMES = 60  # each is used once
CONTROLLERS = ("statefulset,garbagecollector,namespace,serviceaccount,serviceaccount-token,root-ca-cert-publisher,endpointslice,"
               "disruption,horizontalpodautoscaling,persistentvolume-binder,pvc-protection,pv-protection,nodelifecycle")


def missing_programs():
    return [name for name in PROGRAMS if not shutil.which(name)]


def until(condition, what, seconds=120):
    """Returns the first true result of `condition`. `what` is a text, or a function that returns one."""
    end = time.monotonic() + seconds
    while not (result := condition()):
        if time.monotonic() > end:
            raise AssertionError(f"not within {seconds} s: {what() if callable(what) else what}")
        time.sleep(0.5)  # one step of a bounded poll
    return result


def call(*words, stdin=None):
    done = subprocess.run(words, input=stdin, capture_output=True, text=True, check=False)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(words)}: {done.stdout}{done.stderr}")
    return done.stdout


def succeeds(*words):
    return subprocess.run(words, capture_output=True, check=False).returncode == 0


def apply(*objects):
    call("kubectl", "apply", "-f", "-", stdin=json.dumps({"apiVersion": "v1", "kind": "List", "items": objects}))


class Kubernetes:
    """Its processes end with the sandbox. Ports are the usual ones, since the network is the sandbox's own."""

    def __init__(self, folder, server):
        self.folder = folder
        self.processes = {}
        self.config = os.environ["KUBECONFIG"] = f"{folder}/kubeconfig"
        os.environ["HOME"] = folder  # for the caches of kubectl and helm
        self.start_network()
        self.start_runtime(server)
        self.start_control_plane()
        self.start_node()
        self.add_volumes()

    def start(self, program, *arguments):
        with open(f"{self.folder}/{program}.log", "wb") as log:
            self.processes[program] = subprocess.Popen([program, *arguments], stdout=log, stderr=log, stdin=subprocess.DEVNULL)

    def wait(self, *words):
        def has_come():
            for program, process in self.processes.items():
                if process.poll() is not None:
                    raise AssertionError(f"{program} has ended: {read(f'{self.folder}/{program}.log')[-3000:]}")
            return succeeds(*words)
        until(has_come, " ".join(words))

    def file(self, name, content):
        return write(f"{self.folder}/{name}", content if isinstance(content, str) else json.dumps(content))

    def start_network(self):
        for command in ("link set lo up", "link add pods type bridge", "link set pods address 02:00:00:00:77:01 up",
                        f"address add {ADDRESS}/24 dev pods", f"route add {SERVICES} dev pods"):
            run("ip", *command.split())
        run("mount", "--bind", self.file("resolv.conf", f"nameserver {ADDRESS}\nsearch cluster.local\noptions ndots:5\n"),
            "/etc/resolv.conf")
        self.file("cni/pods.conflist", {"cniVersion": "1.0.0", "name": "pods", "plugins": [{
            "type": "bridge", "bridge": "pods", "isDefaultGateway": True, "hairpinMode": True,
            "ipam": {"type": "host-local", "subnet": PODS}}]})

    def start_runtime(self, server):
        self.start("containerd", "--config", self.file("containerd.toml", f"""version = 2
            disabled_plugins = ["io.containerd.internal.v1.opt"]
            [plugins."io.containerd.grpc.v1.cri"]
            sandbox_image = "{image.PAUSE}"
            restrict_oom_score_adj = true
            disable_apparmor = true
            cni = {{bin_dir = "/usr/lib/cni", conf_dir = "{self.folder}/cni"}}
            """))
        image.save(server, IMAGE, f"{self.folder}/image.tar")
        self.wait("ctr", "version")
        call("ctr", "--namespace", "k8s.io", "images", "import", f"{self.folder}/image.tar")

    def start_control_plane(self):
        key, certificate, token = f"{self.folder}/api.key", f"{self.folder}/api.crt", secrets.token_hex()
        call("openssl", "req", "-x509", "-newkey", "rsa:2048", "-nodes", "-keyout", key, "-out", certificate, "-subj", "/CN=api",
             "-addext", f"subjectAltName=IP:{ADDRESS},IP:{SERVICES.replace('0/24', '1')}")
        self.file("kubeconfig", {
            "apiVersion": "v1", "kind": "Config", "current-context": "test",
            "clusters": [{"name": "test",
                          "cluster": {"server": f"https://{ADDRESS}:6443", "certificate-authority": certificate}}],
            "users": [{"name": "test", "user": {"token": token}}],
            "contexts": [{"name": "test", "context": {"cluster": "test", "user": "test"}}]})
        os.chmod(self.config, 0o600)
        self.start("etcd", "--data-dir", f"{self.folder}/etcd")
        self.start("kube-apiserver", "--etcd-servers=http://127.0.0.1:2379", f"--advertise-address={ADDRESS}",
                   f"--service-cluster-ip-range={SERVICES}", f"--tls-cert-file={certificate}", f"--tls-private-key-file={key}",
                   "--token-auth-file=" + self.file("tokens", f"{token},test,test,system:masters\n"), "--authorization-mode=RBAC",
                   "--kubelet-preferred-address-types=InternalIP",
                   "--service-account-issuer=https://api", f"--service-account-key-file={key}",
                   f"--service-account-signing-key-file={key}", "--feature-gates=PodTopologyLabelsAdmission=true")
        self.wait("kubectl", "get", "--raw", "/readyz")
        common = (f"--kubeconfig={self.config}", "--leader-elect=false", "--secure-port=0")
        self.start("kube-controller-manager", *common, f"--controllers={CONTROLLERS}", f"--root-ca-file={certificate}",
                   f"--service-account-private-key-file={key}", "--horizontal-pod-autoscaler-sync-period=2s",
                   "--horizontal-pod-autoscaler-downscale-stabilization=0s",
                   "--horizontal-pod-autoscaler-cpu-initialization-period=0s", f"--flex-volume-plugin-dir={self.folder}/plugins")
        # It may miss that a pod's volume has been bound, and by default looks again only after five minutes.
        self.start("kube-scheduler", *common, "--pod-max-in-unschedulable-pods-duration=5s")

    def start_node(self):
        self.start("kubelet", f"--kubeconfig={self.config}", f"--hostname-override={NODE}", f"--node-ip={ADDRESS}",
                   f"--node-labels=topology.kubernetes.io/zone={ZONE}", "--config", self.file("kubelet.json", {
                       "apiVersion": "kubelet.config.k8s.io/v1beta1", "kind": "KubeletConfiguration", "cgroupDriver": "cgroupfs",
                       "authentication": {"anonymous": {"enabled": True}, "webhook": {"enabled": False}},
                       "authorization": {"mode": "AlwaysAllow"}, "clusterDNS": [ADDRESS], "clusterDomain": "cluster.local",
                       "resolvConf": "", "failSwapOn": False, "oomScoreAdj": int(read("/proc/self/oom_score_adj")),
                       "maxOpenFiles": 0, "volumePluginDir": f"{self.folder}/plugins", "localStorageCapacityIsolation": False,
                       "evictionHard": {"memory.available": "1Mi"}, "imageGCHighThresholdPercent": 100}))
        self.start("kube-proxy", f"--kubeconfig={self.config}", f"--hostname-override={NODE}", f"--cluster-cidr={PODS}",
                   "--conntrack-max-per-core=0", "--oom-score-adj=" + read("/proc/self/oom_score_adj").strip())
        self.start("coredns", "-conf", self.file("Corefile", f"""cluster.local {{
            bind {ADDRESS}
            kubernetes {{
                kubeconfig {self.config} test
            }}
        }}
        {SLOW_DNS}.svc.cluster.local {{
            bind {ADDRESS}
            cache 30
            kubernetes cluster.local {{
                kubeconfig {self.config} test
                ttl 30
            }}
        }}
        . {{
            bind {ADDRESS}
            template ANY ANY {{
                rcode NXDOMAIN
            }}
        }}"""))
        self.wait("kubectl", "wait", "--for=condition=Ready", f"node/{NODE}", "--timeout=1s")

    def add_volumes(self):
        any_node = {"matchExpressions": [{"key": "kubernetes.io/hostname", "operator": "Exists"}]}
        here = {"required": {"nodeSelectorTerms": [any_node]}}
        paths = [f"{self.folder}/volumes/{i}" for i in range(VOLUMES)]
        for path in paths:
            os.makedirs(path)
        apply(*({"apiVersion": "v1", "kind": "PersistentVolume", "metadata": {"name": f"volume-{i}"}, "spec": {
            "capacity": {"storage": "10Gi"}, "accessModes": ["ReadWriteOnce"], "local": {"path": path}, "nodeAffinity": here}}
            for i, path in enumerate(paths)))

"""Stands in for metrics-server: tells the autoscaler that every pod of a StatefulSet uses `cpu`."""
import json
import ssl
import threading
import time
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

from local_kubernetes import apply, call

GROUP, VERSION = "metrics.k8s.io", "v1beta1"


class MetricsApi:
    def __init__(self, folder, namespace, pods):
        self.cpu = "0"
        self.answers = 0
        self.namespace, self.pods = namespace, pods
        api = self

        class Handler(BaseHTTPRequestHandler):
            def do_GET(self):
                body = api.answer(self.path.partition("?")[0])
                self.send_response(200 if body else 404)
                self.send_header("Content-Type", "application/json")
                self.end_headers()
                self.wfile.write(json.dumps(body).encode())

            def log_message(self, *_):
                pass

        self.server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(f"{folder}/api.crt", f"{folder}/api.key")
        self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        threading.Thread(target=self.server.serve_forever, daemon=True).start()
        apply({"apiVersion": "v1", "kind": "Service", "metadata": {"name": "metrics", "namespace": namespace},
               "spec": {"type": "ExternalName", "externalName": "localhost"}},
              {"apiVersion": "apiregistration.k8s.io/v1", "kind": "APIService", "metadata": {"name": f"{VERSION}.{GROUP}"},
               "spec": {"group": GROUP, "version": VERSION, "groupPriorityMinimum": 100, "versionPriority": 100,
                        "insecureSkipTLSVerify": True,
                        "service": {"name": "metrics", "namespace": namespace, "port": self.server.server_port}}})

    def answer(self, path):
        if path == f"/apis/{GROUP}/{VERSION}":
            return {"kind": "APIResourceList", "apiVersion": "v1", "groupVersion": f"{GROUP}/{VERSION}", "resources": []}
        if not path.endswith("/pods"):
            return None
        self.answers += 1
        now = time.strftime("%Y-%m-%dT%H:%M:%SZ", time.gmtime())
        return {"kind": "PodMetricsList", "apiVersion": f"{GROUP}/{VERSION}", "items": [
            {"metadata": {"name": pod, "namespace": self.namespace}, "timestamp": now, "window": "1s",
             "containers": [{"name": "torc", "usage": {"cpu": self.cpu}}]} for pod in self.pods]}

    def close(self):
        call("kubectl", "delete", "apiservice", f"{VERSION}.{GROUP}")
        self.server.shutdown()
        self.server.server_close()

"""What the tests of pods_test.py share: a namespace each, helm and kubectl in it, and clients."""
import json
import os
import shutil
import ssl
import sys
import threading
import unittest
from contextlib import closing, contextmanager

from certificates import Certificates
from image import ROOT
from local_kubernetes import apply, call, succeeds, until

sys.path.insert(0, f"{ROOT}/utils/lib")
from copying.link import Address, Link, Login, ReplyError, pack  # noqa: E402
from operating.node import Node  # noqa: E402

CHART = f"{ROOT}/utils/package/helm/torc"
PASSWORD = "a password with # and $"
SMALL = ["resources.requests.cpu=100m", "resources.requests.memory=256Mi", "resources.limits.memory=256Mi",
         "config.cluster-partitions=64"]
KEYS = 2000


def value_of(key):
    return key.encode().ljust(500, b".")


class PodsCase(unittest.TestCase):
    folder = None  # the sandbox's
    namespace = None  # a new one for each test

    def setUp(self):
        self.namespace = self.namespace or f"test-{os.urandom(3).hex()}"
        self.login = Login(password=PASSWORD)
        self.keys = []  # whose writes were acknowledged
        apply({"apiVersion": "v1", "kind": "Namespace",
               "metadata": {"name": self.namespace, "labels": {"pod-security.kubernetes.io/enforce": "restricted"}}})
        self.kubectl("create", "secret", "generic", "torc",
                     f'--from-literal=secret.conf=cluster-secret {os.urandom(32).hex()}\nrequirepass "{PASSWORD}"')
        self.addCleanup(self.remove_pods)

    def remove_pods(self):
        self.kubectl("delete", "statefulset,hpa", "--all")
        self.kubectl("delete", "pod", "--all", "--grace-period=1")

    def kubectl(self, *words, stdin=None):
        return call("kubectl", "-n", self.namespace, *words, stdin=stdin)

    def get(self, *words):
        return json.loads(self.kubectl("get", *words, "-o", "json"))

    def helm(self, *values, flags=(), base=SMALL):
        settings = (f"--set={value}" for value in (*base, *values))
        return call("helm", "-n", self.namespace, "upgrade", "--install", "torc", CHART, *flags, *settings)

    def tls_context(self):
        context = ssl.create_default_context(cafile=self.certificates["ca.crt"])
        context.check_hostname = False
        return context

    def use_tls(self):
        """Makes a Secret for the pods, and a certificate for the clients. Returns the chart's values for it."""
        files = self.certificates = Certificates()
        self.addCleanup(shutil.rmtree, files.folder)
        self.kubectl("create", "secret", "generic", "certificates", f"--from-file=tls.crt={files['server.crt']}",
                     f"--from-file=tls.key={files['server.key']}", f"--from-file=ca.crt={files['ca.crt']}")
        self.login = Login(password=PASSWORD, tls=self.tls_context())
        self.login.tls.load_cert_chain(files["client.crt"], files["client.key"])
        return "tls.enabled=true", "tls.existingSecret=certificates"

    def pods(self):
        """The uid of each."""
        return {pod["metadata"]["name"]: pod["metadata"]["uid"] for pod in self.get("pods")["items"]}

    def story(self):
        logs = (f"== {pod}\n" + self.kubectl("logs", pod, "--tail=25") for pod in self.pods()
                if succeeds("kubectl", "-n", self.namespace, "logs", pod))
        return "\n" + self.kubectl("get", "events,pods")[-3000:] + "".join(logs)

    def wait(self, condition, seconds=120):
        def is_true():
            try:
                return condition()
            except (OSError, ReplyError):
                return False
        return until(is_true, self.story, seconds)

    def wait_ready(self, count):
        """Until there are that many pods, all ready and of the latest revision."""
        def is_settled():
            stateful_set, pods = self.get("statefulset", "torc"), self.get("pods")["items"]
            status = stateful_set["status"]
            return (status.get("observedGeneration") == stateful_set["metadata"]["generation"] and len(pods) == count
                    and status.get("readyReplicas", 0) == status.get("updatedReplicas", 0) == count
                    and not any("deletionTimestamp" in pod["metadata"] for pod in pods))
        self.wait(is_settled, 240)

    def wait_cluster(self, count):
        """Also until they are one cluster of no other nodes, which is safe and at rest."""
        self.wait_ready(count)

        def is_at_rest(ordinal):
            info = self.node(ordinal).fields("CLUSTER", "INFO")
            state = [info[f"cluster_{name}"] for name in ("health", "known_nodes", "size", "partitions_moving")]
            return state == ["safe", str(count), str(count), "0"]
        self.wait(lambda: all(is_at_rest(ordinal) for ordinal in range(count)))

    def scale(self, count):
        self.kubectl("scale", "statefulset", "torc", f"--replicas={count}")

    def node(self, ordinal):
        return Node(Address(f"torc-{ordinal}.torc-nodes.{self.namespace}.svc", 6379), self.login)

    def ids(self, count):
        return [self.node(ordinal).ask("CLUSTER", "MYID") for ordinal in range(count)]

    def connect(self, service="torc-standalone", port=6379):
        return Link(Address(f"{service}.{self.namespace}.svc", port), self.login, 10)

    def fill(self, **where):
        keys = [f"filled:{i}" for i in range(KEYS)]
        with closing(self.wait(lambda: self.connect(**where))) as link:
            self.assertEqual(set(link.ask_all(pack("SET", key, value_of(key)) for key in keys)), {"OK"})
        self.keys += keys

    def assert_nothing_is_lost(self, **where):
        self.assertGreaterEqual(len(self.keys), KEYS)
        with closing(self.wait(lambda: self.connect(**where))) as link:
            values = link.ask_all(pack("GET", key) for key in self.keys)
        lost = [(key, value) for key, value in zip(self.keys, values) if value != value_of(key)]
        self.assertFalse(lost, f"{len(lost)} of {len(self.keys)}, such as {lost[:3]}")

    @contextmanager
    def writing(self, **where):
        """A client writes 50 new keys a second meanwhile. It may lose its connection, but must get no error reply."""
        is_over, errors, before = threading.Event(), [], len(self.keys)

        def write():
            while not is_over.wait(0.02):
                try:
                    with closing(self.connect(**where)) as link:
                        while not is_over.wait(0.02):
                            key = f"written:{os.urandom(8).hex()}"
                            link.ask("SET", key, value_of(key))
                            self.keys.append(key)
                except ReplyError as error:
                    errors.append(str(error))
                except OSError:
                    pass
        writer = threading.Thread(target=write)
        writer.start()
        try:
            yield
        finally:
            is_over.set()
            writer.join()
        self.assertEqual(errors[:5], [])
        self.assertGreater(len(self.keys), before)

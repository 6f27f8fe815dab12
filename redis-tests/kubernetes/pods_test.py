#!/usr/bin/env python3
"""Runs the Helm chart and the plain manifest as real pods, under a Kubernetes of its own. Needs root.

pods_test.py --server PATH [unittest's arguments]
"""
import base64
import json
import os
import subprocess
import sys
import unittest
from contextlib import closing, contextmanager

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
import sandbox  # noqa: E402
from image import ROOT  # noqa: E402
from local_kubernetes import IMAGE, SLOW_DNS, ZONE, Kubernetes, apply, call, missing_programs  # noqa: E402
from metrics_api import MetricsApi  # noqa: E402
from pods_case import PASSWORD, SMALL, Login, PodsCase, value_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class Cluster(PodsCase):
    def start(self, count, *values):
        self.helm(f"replicas={count}", *values)
        self.wait_cluster(count)
        self.fill()

    @contextmanager
    def last_words(self, ordinal):
        """A list that afterwards has the log of a pod which has ended meanwhile."""
        words = []
        with subprocess.Popen(["kubectl", "-n", self.namespace, "logs", "-f", f"torc-{ordinal}"], stdout=subprocess.PIPE,
                              text=True) as follower:
            try:
                follower.stdout.readline()
                yield words
                words.append(follower.communicate(timeout=60)[0])
            finally:
                follower.kill()

    def evict(self, ordinal):
        eviction = {"apiVersion": "policy/v1", "kind": "Eviction", "metadata": {"name": f"torc-{ordinal}"}}
        self.kubectl("create", "--raw", f"/api/v1/namespaces/{self.namespace}/pods/torc-{ordinal}/eviction", "-f", "-",
                     stdin=json.dumps(eviction))

    def slow_down_moves(self, count, rate="1kb"):
        for ordinal in range(count):
            self.node(ordinal).ask("CONFIG", "SET", "cluster-move-rate", rate)

    def test_it_serves_both_kinds_of_clients_and_outlasts_a_rollout_without_a_drain(self):
        self.start(4)
        for key in self.keys[:10]:
            self.assertEqual(call("redis-cli", "-c", "-h", f"torc.{self.namespace}.svc", "-a", PASSWORD, "GET", key).split()[-1],
                             value_of(key).decode())
        self.assertEqual(self.node(1).fields("INFO")["availability_zone"], ZONE)
        self.assertIn("safe", self.kubectl("exec", "torc-0", "--", "torc-pod", "status"))
        pods, ids = self.pods(), self.ids(4)
        with self.writing(), self.last_words(3) as log:
            self.helm("replicas=4", "config.slowlog-max-len=7")
            self.wait_cluster(4)
        self.assertIn("this is a restart", log[0])
        self.assertNotIn("drained", log[0])
        self.assertFalse(set(pods.values()) & set(self.pods().values()))
        self.assertEqual(self.ids(4), ids)
        self.assertEqual(self.node(0).ask("CONFIG", "GET", "slowlog-max-len")[1], b"7")
        self.assert_nothing_is_lost()

    def test_it_outlasts_an_eviction_a_lost_volume_and_a_stop_of_all_pods(self):
        self.start(3)
        self.wait(lambda: self.get("pdb", "torc")["status"]["disruptionsAllowed"] == 1)
        ids = self.ids(3)
        with self.writing():
            self.evict(0)
            with self.assertRaisesRegex(AssertionError, "disruption budget"):
                self.evict(1)
            self.wait_cluster(3)
            self.kubectl("delete", "pvc/data-torc-1", "pod/torc-1")
            self.wait_cluster(3)
        self.assertEqual([new == old for new, old in zip(self.ids(3), ids)], [True, False, True])
        self.scale(0)
        self.wait_ready(0)
        self.scale(3)
        self.wait_cluster(3)
        self.assert_nothing_is_lost()

    def test_it_grows_shrinks_by_three_pods_at_once_and_grows_onto_the_drained_volumes(self):
        self.start(3)
        pods = self.pods()
        with self.writing():
            for count in (6, 3):
                self.helm(f"replicas={count}")
                self.wait_cluster(count)
            self.assert_nothing_is_lost()
            self.assertEqual(self.pods(), pods)
            self.scale(5)
            self.wait_cluster(5)
        self.assert_nothing_is_lost()

    def test_a_scale_down_below_the_copies_loses_nothing(self):
        self.start(3)
        with self.writing():
            self.scale(1)
            self.wait_ready(1)
            self.assert_nothing_is_lost()
            self.scale(3)
            self.wait_cluster(3)
        self.assert_nothing_is_lost()

    def test_a_scale_down_that_is_taken_back_ends_the_drain(self):
        self.start(4)
        ids = self.ids(4)
        self.slow_down_moves(4)
        with self.writing(), self.last_words(3) as log:
            self.scale(3)
            self.wait(lambda: self.node(0).fields("CLUSTER", "INFO")["cluster_nodes_draining"] == "1")
            self.scale(4)
            self.wait(lambda: self.node(0).fields("CLUSTER", "INFO")["cluster_nodes_draining"] == "0")
            self.slow_down_moves(3, "0")
            self.wait_cluster(4)
        self.assertIn("the scale-down was taken back", log[0])
        self.assertEqual(self.ids(4), ids)
        self.assert_nothing_is_lost()

    def test_a_drain_that_does_not_end_in_time_leaves_the_data_on_the_volume(self):
        self.start(4, "copies=1", "drainSeconds=3")
        self.slow_down_moves(4)
        with self.last_words(3) as log:
            self.scale(3)
            self.wait_ready(3)
        self.assertIn("it has not ended in 3 s", log[0])
        self.assertIn("FailedPreStopHook", self.kubectl("get", "events"))
        self.slow_down_moves(3, "0")
        self.scale(4)
        self.wait_cluster(4)
        self.assert_nothing_is_lost()

    def test_the_autoscaler_adds_busy_pods_and_removes_no_idle_one(self):
        values = ("autoscaling.enabled=true", "autoscaling.maxReplicas=5", "autoscaling.afterSeconds=5")
        self.start(3)
        pods = self.pods()
        metrics = MetricsApi(self.folder, self.namespace, [f"torc-{i}" for i in range(5)])
        self.addCleanup(metrics.close)
        self.helm(*values)
        with self.writing():
            metrics.cpu = "200m"
            self.wait_cluster(5)
        metrics.cpu = "1m"
        answers = metrics.answers
        self.wait(lambda: metrics.answers > answers + 5)
        self.helm(*values)
        self.assertEqual(self.get("statefulset", "torc")["spec"]["replicas"], 5)
        self.assertLess(pods.items(), self.pods().items())
        self.assert_nothing_is_lost()

    def test_as_another_user_it_drains_after_the_secret_has_got_a_new_password(self):
        self.start(4, "copies=1", *(f"podSecurityContext.{field}=1000680000" for field in ("runAsUser", "runAsGroup", "fsGroup")))
        secret = base64.b64decode(self.get("secret", "torc")["data"]["secret.conf"]).decode().replace(PASSWORD, "the next one")
        self.kubectl("patch", "secret", "torc", "-p", json.dumps({"stringData": {"secret.conf": secret}}))
        # A change of the pod makes the kubelet update its volumes at once.
        self.kubectl("annotate", "pod", "torc-3", "secret=changed")
        self.wait(lambda: "1" in self.kubectl("exec", "torc-3", "--", "bash", "-c",
                                              "grep -c 'the next one' /etc/torc/secret/secret.conf || true"))
        self.assertIn("safe", self.kubectl("exec", "torc-3", "--", "torc-pod", "status"))
        self.scale(3)
        self.wait_cluster(3)
        self.assert_nothing_is_lost()

    def test_with_client_certificates_it_is_probed_and_drained(self):
        values = self.use_tls()
        self.start(4, "copies=1", "tls.authClients=true", *values)
        self.assertIn("safe", self.kubectl("exec", "torc-0", "--", "torc-pod", "status"))
        self.assertRaises(AssertionError, self.kubectl, "exec", "torc-0", "--", "torc-pod", "probe", "/nothing")
        self.scale(3)
        self.wait_cluster(3)
        self.assert_nothing_is_lost()
        for self.login in (Login(password=PASSWORD), Login(password=PASSWORD, tls=self.tls_context())):
            self.assertRaises(OSError, self.connect)
        with self.assertRaisesRegex(AssertionError, "tls.enabled is false, but was installed as true"):
            self.helm("copies=1")


class Cache(PodsCase):
    def test_it_stays_warm_in_a_rollout_and_a_scale_down(self):
        self.helm("mode=cache", "replicas=5")
        self.wait_cluster(5)
        self.assertEqual(self.get("pvc")["items"], [])
        self.fill()
        with self.writing():
            self.scale(3)
            self.wait_cluster(3)
            ids = self.ids(3)
            self.kubectl("rollout", "restart", "statefulset/torc")
            self.wait_cluster(3)
        self.assertFalse(set(ids) & set(self.ids(3)))
        self.assert_nothing_is_lost()

    def test_it_heals_as_one_cluster_when_the_pods_that_created_it_are_killed(self):
        self.helm("mode=cache", "replicas=5")
        self.wait_cluster(5)
        self.kubectl("delete", "pod", "torc-0", "torc-1", "torc-2", "--grace-period=1")
        self.wait_cluster(5)
        self.fill()
        self.assert_nothing_is_lost()


class SlowDns(PodsCase):
    namespace = SLOW_DNS

    def test_a_pod_with_a_new_address_leads_nothing_until_its_name_has_followed(self):
        self.helm()
        self.wait_cluster(3)
        self.fill()
        with self.writing():
            self.kubectl("delete", "pod", "torc-1")
            self.wait_cluster(3)
        self.assert_nothing_is_lost()


class Single(PodsCase):
    def restart(self, *values):
        self.helm("mode=single", *values, base=SMALL[:-1])
        self.wait_ready(1)
        self.fill()
        self.kubectl("delete", "pod", "torc-0")
        self.wait_ready(1)

    def test_with_a_volume_it_keeps_its_keys(self):
        self.restart()
        self.assert_nothing_is_lost()
        with self.assertRaisesRegex(AssertionError, "mode is cluster, but was installed as single"):
            self.helm()

    def test_without_one_it_begins_empty_also_with_tls(self):
        self.restart("volume.enabled=false", *self.use_tls())
        with closing(self.wait(self.connect)) as link:
            self.assertEqual(link.ask("DBSIZE"), 0)


class Manifest(PodsCase):
    def apply(self, path):
        """With requests that fit three times into a small machine, and the only image that there is."""
        text = sandbox.read(path).replace('cpu: "1"', "cpu: 100m").replace("memory: 2Gi", "memory: 256Mi")
        self.kubectl("apply", "-f", "-", stdin=text.replace("image: torc:0.1.0", f"image: {IMAGE}"))
        self.wait_cluster(3)

    def test_it_applies_over_the_released_one_and_helm_takes_it_over(self):
        self.apply(f"{HERE}/released.yaml")
        self.fill(service="torc", port=6380)
        pods, ids = self.pods(), self.ids(3)
        with self.writing(service="torc", port=6380):
            self.apply(f"{ROOT}/utils/package/container/kubernetes.yaml")
        self.assertFalse(set(pods.values()) & set(self.pods().values()))
        self.assertEqual(self.node(0).ask("CONFIG", "GET", "maxmemory-policy")[1], b"allkeys-lru")
        pods = self.pods()
        self.helm("maxmemoryPolicy=allkeys-lru", flags=["--take-ownership", "--force-conflicts"], base=SMALL[:-1])
        self.wait_cluster(3)
        self.assertEqual((self.pods(), self.ids(3)), (pods, ids))
        self.assert_nothing_is_lost()


class Compose(PodsCase):
    """Each service of compose.yaml as a pod, with its name, command, limit and health check."""

    def start(self, name, service):
        metadata = {"name": name, "namespace": self.namespace, "labels": {"service": name}}
        container = {"name": "torc", "image": service["image"], "args": service["command"],
                     "resources": {"limits": {"memory": service["mem_limit"]}},
                     "readinessProbe": {"exec": {"command": service["healthcheck"]["test"][1:]}, "timeoutSeconds": 10},
                     "securityContext": {"readOnlyRootFilesystem": service["read_only"], "allowPrivilegeEscalation": False,
                                         "capabilities": {"drop": service["cap_drop"]}},
                     "volumeMounts": [{"name": "data", "mountPath": service["volumes"][0]["target"]}]}
        apply({"apiVersion": "v1", "kind": "Service", "metadata": metadata,
               "spec": {"clusterIP": "None", "publishNotReadyAddresses": True, "selector": metadata["labels"]}},
              {"apiVersion": "v1", "kind": "Pod", "metadata": metadata, "spec": {
                  "containers": [container], "volumes": [{"name": "data", "emptyDir": {}}],
                  "securityContext": {"runAsNonRoot": True, "seccompProfile": {"type": "RuntimeDefault"}}}})

    def test_its_services_are_one_cluster(self):
        config = call("env", f"TORC_PASSWORD={PASSWORD}", f"TORC_CLUSTER_SECRET={os.urandom(32).hex()}",
                      "docker-compose", "-f", f"{ROOT}/utils/package/container/compose.yaml", "config", "--format=json")
        services = json.loads(config.replace("$$", "$"))["services"]
        for name, service in services.items():
            self.start(name, service)
        self.kubectl("wait", "--for=condition=Ready", "pod", "--all", "--timeout=120s")
        port = services["torc-1"]["ports"][0]["target"]
        self.fill(service="torc-1", port=port)
        self.kubectl("delete", "pod", "torc-1")
        self.assert_nothing_is_lost(service="torc-2", port=port)


if __name__ == "__main__":
    missing = missing_programs()
    if obstacle := f"{', '.join(missing)}: not on PATH (utils/check kubernetes installs them)" if missing else sandbox.obstacle():
        print(obstacle)
        sys.exit(77)
    PodsCase.folder = sandbox.enter()
    Kubernetes(PodsCase.folder, os.path.abspath(take_flags(sys.argv, "--server")[0]))
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""utils/cluster when its first node is gone, and the names that the Kubernetes manifest announces.

local_cluster_test.py --server PATH
"""
import http.client
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
import replicas  # noqa: E402
from cluster_under_test import ClusterClient  # noqa: E402
from free_ports import node_ports  # noqa: E402

UTILS = os.path.join(HERE, "..", "..", "utils")


class LocalClusterTest(unittest.TestCase):
    def setUp(self):
        self.folder, self.port = tempfile.mkdtemp(prefix="torc-local-cluster-"), node_ports(4, 1000, 3000)
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        # The program's own tree, with fewer partitions in the configuration.
        for name in ("utils", "conf"):
            os.mkdir(os.path.join(self.folder, name))
        shutil.copy(os.path.join(UTILS, "cluster"), os.path.join(self.folder, "utils"))
        for name in ("cluster.conf", "cache.conf"):
            config = shutil.copy(os.path.join(UTILS, "..", "conf", name), os.path.join(self.folder, "conf"))
            with open(config, "a", encoding="utf-8") as file:
                file.write("cluster-partitions 16\nthreads 1\n")
        self.server = replicas.SERVER
        self.addCleanup(self.run_tool, "clear")

    def run_tool(self, *words):
        environment = {**os.environ, "TORC_SERVER": self.server, "TORC_CLUSTER_PORT": str(self.port),
                       "TORC_CLUSTER_DIR": os.path.join(self.folder, "data")}
        done = subprocess.run([os.path.join(self.folder, "utils", "cluster"), *words], env=environment, timeout=120, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        return done.stdout

    def call(self, node, *words):
        client = ClusterClient([self.port + node - 1])
        try:
            return client.call(*words)
        finally:
            client.close()

    def assert_status_pages(self, printed, count):
        self.assertIn(f"http://localhost:{self.port + 3000}/", printed)
        for i in range(count):
            link = http.client.HTTPConnection("127.0.0.1", self.port + 3000 + i, timeout=60)
            self.addCleanup(link.close)
            link.request("GET", "/")
            self.assertEqual(link.getresponse().status, 200)

    def test_nodes_are_found_after_a_linker_has_moved_their_program_aside(self):
        self.server, aside = shutil.copy(self.server, self.folder), os.path.join(self.folder, ".old")
        self.run_tool("start", "--nodes", "1")
        os.rename(self.server, aside)
        self.addCleanup(os.rename, aside, self.server)
        self.assertNotIn("does not run", self.run_tool("status"))

    def test_node_1_is_killed(self):
        self.assert_status_pages(self.run_tool("start"), 3)
        self.call(1, "SET", "k", "v")
        self.run_tool("kill", "1")
        self.assertRegex(self.run_tool("status"), r"node 1, port \d+: does not run\nnode 2, port \d+: cluster_state")
        self.assertIn("node 4", self.run_tool("add"))
        self.run_tool("start")
        self.assertEqual(self.call(1, "GET", "k"), b"v")

    def test_a_cache_keeps_no_files_and_begins_empty_after_a_stop(self):
        self.assert_status_pages(self.run_tool("start", "--cache", "--nodes", "2"), 2)
        self.call(1, "SET", "k", "v")
        self.run_tool("add")
        self.run_tool("drain", "1", "--force")
        self.assertEqual(self.call(3, "GET", "k"), b"v")
        self.run_tool("stop")
        self.assertEqual(sorted(os.listdir(os.path.join(self.folder, "data", "3"))), ["log", "pid"])
        self.run_tool("start")
        self.assertIsNone(self.call(1, "GET", "k"))
        self.run_tool("clear")
        self.assertFalse(os.path.exists(os.path.join(self.folder, "data")))

    def test_the_only_founder_is_drained(self):
        self.run_tool("start", "--nodes", "1")
        self.call(1, "SET", "k", "v")
        self.run_tool("add")
        self.run_tool("drain", "1", "--force")
        self.assertIn("it was drained", self.run_tool("status"))
        self.run_tool("add")
        self.run_tool("stop")
        self.assertIn(f"redis-cli -c -p {self.port + 1}", self.run_tool("start"))
        self.assertEqual(self.call(3, "GET", "k"), b"v")
        self.run_tool("clear")
        self.assertFalse(os.path.exists(os.path.join(self.folder, "data")))


class ManifestTest(unittest.TestCase):
    def test_a_pod_announces_a_name_that_resolves_in_every_namespace(self):
        with open(os.path.join(UTILS, "package", "container", "kubernetes.yaml"), encoding="utf-8") as file:
            manifest = file.read()
        pod = {"metadata.name": "torc-3", "metadata.namespace": "shop"}
        variables = {name: pod.get(path, "") for name, path in
                     re.findall(r"- name: (\w+)\n\s+valueFrom:\n\s+fieldRef:\n\s+fieldPath: (\S+)", manifest)}
        words = re.sub(r"\$\((\w+)\)", lambda found: variables[found[1]], re.search(r"args: \[(.*)\]", manifest)[1]).split(", ")
        service = re.search(r"serviceName: (\S+)", manifest)[1]
        self.assertEqual(dict(zip(words[::2], words[1::2])).get("--cluster-announce-ip"), f"torc-3.{service}.shop.svc")


if __name__ == "__main__":
    replicas.run_tests(sys.argv[:])

#!/usr/bin/env python3
"""A cluster that asks for more and fewer nodes, and the drains that it refuses.

scale_test.py --server PATH [unittest's arguments]
"""
import os
import re
import shutil
import subprocess
import sys
import tempfile
import time
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import ReplyError
from free_ports import node_ports
from paced_load import PacedLoad
from server_under_test import take_flags

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")


class Auto(unittest.TestCase):
    def setUp(self):
        self.folder, self.port = tempfile.mkdtemp(prefix="torc-auto-"), node_ports(6, 1000, 3000)
        self.addCleanup(shutil.rmtree, self.folder, ignore_errors=True)
        # The program's own tree, with fewer partitions in the configuration.
        for name, file in (("utils", "cluster"), ("conf", "cluster.conf")):
            os.mkdir(os.path.join(self.folder, name))
            shutil.copy(os.path.join(ROOT, name, file), os.path.join(self.folder, name))
        with open(os.path.join(self.folder, "conf", "cluster.conf"), "a", encoding="utf-8") as file:
            file.write("cluster-partitions 48\n")
        self.addCleanup(self.run_tool, "clear")

    def run_tool(self, *words):
        environment = {**os.environ, "TORC_SERVER": cluster_test.SERVER, "TORC_CLUSTER_PORT": str(self.port),
                       "TORC_CLUSTER_DIR": os.path.join(self.folder, "data")}
        return subprocess.run([os.path.join(self.folder, "utils", "cluster"), *words], env=environment, timeout=120, text=True,
                              stdout=subprocess.PIPE, check=True).stdout

    def log(self):
        with open(os.path.join(self.folder, "data", "auto.log"), encoding="utf-8") as file:
            return file.read()

    def steps(self):
        return re.findall(r"has (joined|left)", self.log())

    def hold(self, steps, load):
        """Waits for those steps, and then for longer than it takes to decide on another."""
        end = time.monotonic() + 240
        while len(self.steps()) < len(steps) and time.monotonic() < end and not load.errors:
            time.sleep(0.5)  # one step of a bounded poll
        time.sleep(25)
        self.assertEqual((self.steps(), load.errors), (steps, []), self.log() + self.run_tool("status"))

    def test_a_load_that_rises_and_falls_takes_3_nodes_to_6_and_back(self):
        self.run_tool("start", "--auto", "3..6")
        load = PacedLoad(self.port)
        self.addCleanup(load.halt)
        load.choose([f"key:{i}" for i in range(2000)])
        load.take(0.5, 400)
        load.start()
        self.hold(["joined"] * 3, load)
        load.take(0, 40)
        self.hold(["joined"] * 3 + ["left"] * 3, load)
        self.assertEqual(load.stop(), [])
        print("\n" + self.log())


class Refusals(ClusterTest):
    count = 4
    threads = (1,)
    # Above the 95 % at which a drain is refused, so that a wish for a fifth node shows that the reports have reached them.
    lines = ("cluster-partitions 16", "maxmemory 48mb", "cluster-scale-up-after 1", "cluster-scale-down-after 3",
             "cluster-replace-after 600", "cluster-scale-memory 96")

    def refuses(self, node, text):
        with self.assertRaisesRegex(ReplyError, f"{text}.*without SAFELY"):
            node.call("CLUSTER", "DRAIN", "SAFELY")

    def wait_wanted(self, count, reason):
        def targets():
            return {(figures["cluster_nodes_wanted"], figures["cluster_nodes_wanted_for"])
                    for figures in (node.figures() for node in self.cluster.running())}
        self.until(lambda: targets() == {(str(count), reason)}, 60, lambda: str(targets()))

    def test_a_node_is_kept_for_a_failure_for_the_data_and_for_the_copies(self):
        self.cluster.wait_placed()
        second, third, last = self.cluster.nodes[1:]
        self.wait_wanted(3, "copies")
        second.kill()
        self.wait_wanted(4, "present")
        self.until(lambda: last.figures()["cluster_nodes_gone"] == "1", 30)
        self.refuses(last, f":{second.port} is gone")
        second.start()
        self.cluster.wait_ok()
        self.cluster.wait_placed()

        client = self.client()
        keys = [f"key:{i}" for i in range(420)]
        for key in keys:
            client.call("SET", key, "x" * 114_000)  # fills its size class, so all allocators count alike
        self.until(lambda: int(last.figures()["cluster_nodes_wanted"]) > 4, 60)
        self.assertEqual(last.figures()["cluster_nodes_wanted_for"], "memory")
        self.refuses(last, "would not fit")
        for key in keys:
            client.call("DEL", key)
        self.wait_wanted(3, "copies")

        self.assertEqual(last.call("CLUSTER", "DRAIN", "SAFELY"), "OK")
        self.until(lambda: "may be stopped" in last.log() and third.figures()["cluster_nodes_well"] == "3", 60)
        self.refuses(third, r"fewer nodes \(2\) than cluster-copies \(3\)")
        self.assertEqual(third.call("CLUSTER", "DRAIN"), "OK")
        self.until(lambda: "may be stopped" in third.log(), 60, self.cluster.logs)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

"""A test case with a cluster that is set up as a cache, for the tests of cluster-durability none and of healing."""
import os
import sys

import cluster_test
import side_by_side
from cluster_under_test import Cluster
from probes import open_probes, says_yes
from server_under_test import take_flags

PARTITIONS = 12


class CacheTest(cluster_test.ClusterTest):
    def setUp(self):
        pass

    def make(self, *lines, count=3):
        self.cluster = Cluster(cluster_test.SERVER, count, [f"cluster-partitions {PARTITIONS}", *lines], (1, 2))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        for node in self.nodes:
            open_probes(node)

    def start(self):
        self.cluster.start()
        self.wait_whole()
        self.fill(self.client())

    def wait(self, condition):
        self.until(condition, 90, lambda: self.cluster.states() + self.cluster.logs())

    def wait_whole(self):
        def is_whole():
            self.assertEqual(self.cluster.running(), self.nodes, self.cluster.logs())
            return all(says_yes(node, "/readyz") for node in self.nodes) and self.cluster.is_placed()
        self.wait(is_whole)

    def restart(self, nodes):
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()

    def logged(self, words):
        return any(words in node.log() for node in self.nodes)

    def total(self, figure):
        return sum(int(node.figures()[figure]) for node in self.cluster.running())

    def kept(self):
        """The numbers of the keys of `fill` that are there."""
        client = self.client()
        return {i for i in range(cluster_test.KEYS) if client.call("GET", f"key:{i}") == str(i).encode()}


def main():
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    side_by_side.main()

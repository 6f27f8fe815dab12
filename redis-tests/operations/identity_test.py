#!/usr/bin/env python3
"""Two clusters with the same name and secret stay apart, whatever happens to their addresses.

identity_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import Cluster, ReplyError  # noqa: E402
from server_under_test import take_flags  # noqa: E402



def addresses(nodes):
    return [f"127.0.0.1:{node.port}" for node in nodes]


class TwoClusters(cluster_test.ClusterTest):
    def setUp(self):
        self.shop, self.blog = (Cluster(cluster_test.SERVER, 3, ["cluster-partitions 8"], (1,)) for _ in range(2))
        self.addCleanup(self.shop.stop)
        self.addCleanup(self.blog.stop)

    def begin(self, *clusters):
        for cluster in clusters:
            cluster.start()
        for cluster in clusters:
            cluster.wait_placed()
            client = self.client(cluster.nodes)
            for i in range(20):
                client.call("SET", i, cluster.folder)

    def says(self, cluster, words):
        self.until(lambda: any(words in node.log() for node in cluster.nodes), 30, cluster.logs)

    def assert_apart(self):
        for cluster in self.shop, self.blog:
            cluster.wait_placed(30)
            ports = {node.port for node in cluster.running()}
            for node in cluster.running():
                self.assertEqual({run[2][1] for run in node.call("CLUSTER", "SLOTS")}, ports)
            client = self.client(cluster.running())
            self.assertEqual({client.call("GET", i) for i in range(20)}, {cluster.folder.encode()})

    def swap_addresses(self):
        for node in self.shop.nodes + self.blog.nodes:
            node.kill()
        for ours, theirs in zip(self.shop.nodes[::2], self.blog.nodes[::2]):
            ours.port, theirs.port = theirs.port, ours.port
        for cluster in self.shop, self.blog:
            for node in cluster.nodes:
                node.start("--cluster-nodes", *addresses(cluster.nodes))

    def test_addresses_are_swapped(self):
        self.begin(self.shop, self.blog)
        self.swap_addresses()
        self.says(self.shop, "belongs to another cluster with the same name and secret")
        self.says(self.blog, "belongs to another cluster with the same name and secret")
        self.assert_apart()

    def test_a_new_node_joins_the_cluster_that_most_of_its_list_belongs_to(self):
        self.begin(self.shop, self.blog)
        self.shop.add().start("--cluster-nodes", *addresses([self.blog.nodes[0], *self.shop.nodes[:2]]))
        self.assert_apart()
        link = self.link(self.shop.nodes[0].port)
        own = link.call("CLUSTER", "FORWARD", "HELLO").decode().partition("@")[2]
        other = self.blog.nodes[0].call("CLUSTER", "FORWARD", "HELLO").decode().partition("@")[2]
        self.assertEqual(link.call("CLUSTER", "FORWARD", "PROOF", "@" + own), "OK")
        for answer in "@" + other, "none":
            self.assertRaisesRegex(ReplyError, "another cluster", self.shop.nodes[0].call, "CLUSTER", "FORWARD", "PROOF", answer)

    def test_a_founder_at_the_address_of_a_lost_node_is_not_taken_for_it(self):
        self.begin(self.shop)
        lost = self.shop.nodes.pop()
        lost.kill()
        self.blog.nodes[0].port = lost.port
        self.blog.nodes[0].start("--cluster-nodes", *addresses(self.blog.nodes))
        self.until(lambda: "is not configured to join it" in self.blog.nodes[0].log(), 30, self.blog.nodes[0].log)
        self.says(self.shop, "another node has the address")
        for node in self.blog.nodes[1:]:
            node.start("--cluster-nodes", *addresses(self.blog.nodes))
        self.blog.wait_placed()
        for node in self.shop.nodes:
            self.assertEqual(node.figures()["cluster_known_nodes"], "3")
            self.assertNotIn("cluster-secret", node.log())

    def test_a_node_that_is_killed_while_it_is_dialled_is_not_said_to_have_another_secret(self):
        self.begin(self.shop)
        first, _, last = self.shop.nodes
        last.process.send_signal(signal.SIGSTOP)
        first.kill()
        first.start()
        self.shop.nodes.remove(last)
        self.addCleanup(last.kill)
        self.shop.wait_ok()
        last.kill()  # its kernel has accepted a connection of the first
        self.until(lambda: "refused" in first.log(), 30, first.log)
        self.assertNotIn("trouble with", first.log())


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""CLUSTER POLICY: which keys are available ones, changed while the cluster serves.

policy_test.py --server PATH [unittest's arguments]
"""
import os
import socket
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import ReplyError
from moving_leads import MovingLeads
from server_under_test import take_flags


class Policy(ClusterTest):
    lines = ("cluster-partitions 16", "cluster-databases 2")

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        self.nodes = self.cluster.nodes

    def error_of(self, node, *words):
        with self.assertRaises(ReplyError) as caught:
            node.call(*words)
        return str(caught.exception)

    def settle(self):
        def versions():
            told = [node.figures("INFO", "available") for node in self.cluster.running()]
            return {(figures["available_policy_version"], figures["available_policy_changing"]) for figures in told}
        self.until(lambda: [changing for _, changing in versions()] == ["0"], shown=self.cluster.logs)

    def change(self, *words):
        self.assertEqual(self.nodes[1].call("CLUSTER", "POLICY", *words), "OK")
        self.settle()

    def test_a_prefix_changes_its_mode_only_without_keys(self):
        first, second, third = self.nodes
        client = self.client()
        self.fill(client, "user")
        client.call("RPUSH", "cart:7", "strong")
        self.assertIn("has the strong key 'cart:7' in database 0", self.error_of(first, "CLUSTER", "POLICY", "PREFIX", "cart:", "AVAILABLE"))
        self.assertEqual(client.call("LPOP", "cart:7"), b"strong")
        self.settle()
        self.wait_for_copies()
        self.change("PREFIX", "cart:", "AVAILABLE")
        self.assertEqual(third.call("CLUSTER", "POLICY"), [[b"db", 0, b"prefix", b"cart:", b"strings", b"siblings"]])
        for number, node in enumerate(self.nodes):
            self.assertEqual(node.call("QUORUM", "cart:7", "W", "all", "SADD", "cart:7", number), 1)
        self.restart_all()
        self.cluster.wait_placed()
        self.assertEqual(second.call("SCARD", "cart:7"), 3)
        self.assertEqual(second.call("CLUSTER", "SCANAVAILABLE", 0), [b"%d" % 0, [b"cart:7"]])
        self.assertIn("has the available key 'cart:7'", self.error_of(third, "CLUSTER", "POLICY", "PREFIX", "cart:", "STRONG"))
        self.settle()
        self.assertIn("a wider rule", self.error_of(third, "CLUSTER", "POLICY", "PREFIX", "cart:7", "STRONG"))
        self.assertEqual(first.call("QUORUM", "cart:7", "W", "all", "DEL", "cart:7"), 1)
        self.change("PREFIX", "cart:", "STRONG")
        client = self.client()
        self.assertEqual(client.call("RPUSH", "cart:7", "strong"), 1)
        self.check(client, "user")
        third.kill()
        self.until(lambda: b"fail" in first.call("CLUSTER", "NODES").replace(b"fail?", b""))
        self.assertIn("all nodes are within reach", self.error_of(first, "CLUSTER", "POLICY", "PREFIX", "x", "AVAILABLE"))

    def test_a_whole_database_is_available_and_siblings_show_as_the_rule_says(self):
        node = self.nodes[0]
        for words, said in [(("AVAILABLE",), "name a DB"), (("DB", 2, "AVAILABLE"), "out of range"), (("PREFIX", "a"), "syntax"),
                            (("PREFIX", "a" * 2000, "AVAILABLE"), "1024 bytes"), (("DB", 1, "STRONG", "LWW"), "syntax")]:
            self.assertIn(said, self.error_of(node, "CLUSTER", "POLICY", *words))
        self.change("DB", 1, "AVAILABLE")
        self.change("DB", 1, "PREFIX", "flag:", "AVAILABLE", "LWW")
        self.assertEqual(node.figures("INFO")["available_databases"], "1")
        client, link = self.client(), self.link(node.port)
        client.call("SET", "k", "strong")
        with self.assertRaisesRegex(ReplyError, "both available keys and others"):
            client.call("MOVE", "k", 1)
        link.call("SELECT", 1)
        link.call("SET", "gone", 1)
        for each in [self.link(other.port) for other in self.nodes]:
            self.assertEqual([each.call("SELECT", 1), each.call("FLUSHDB")], ["OK", "OK"])
        self.until(lambda: link.call("GET", "gone") is None)
        for key, values in (("k", [b"two", b"one"]), ("flag:dark", [b"two"])):
            context, _ = link.call("GETVERSIONS", key)
            link.call("SETVERSION", key, context, "one")
            link.call("SETVERSION", key, context, "two")
            self.assertEqual(link.call("GETVERSIONS", key)[1], values)
        self.assertEqual(client.call("GET", "k"), b"strong")
        with socket.create_connection(("127.0.0.1", node.port), 10) as raw:
            raw.sendall(b"HELLO 3\r\nSELECT 1\r\nGET k\r\nCLIENT CAPA attributes\r\nGET k\r\nGET flag:dark\r\nQUIT\r\n")
            told = raw.makefile("rb").read()
        self.assertTrue(told.endswith(b"+OK\r\n$3\r\ntwo\r\n+OK\r\n|1\r\n$8\r\nsiblings\r\n:2\r\n$3\r\ntwo\r\n$3\r\ntwo\r\n+OK\r\n"), told)


class Absence(ClusterTest):
    count = 4
    threads = (1,)
    lines = ("cluster-partitions 8", "cluster-available-prefix cart:", "cluster-replace-after 1")

    def test_deletions_are_kept_for_a_lost_node_and_one_that_comes_too_late_drops_what_it_has(self):
        self.cluster.wait_placed()
        *others, lost = self.cluster.nodes
        client = self.client()
        for i in range(40):
            client.call("QUORUM", f"cart:{i}", "W", "all", "INCR", f"cart:{i}")
        self.assertNotEqual(lost.figures("INFO")["available_items"], "0")
        lost.kill()
        self.cluster.wait_placed()
        self.assertEqual({node.figures("INFO")["available_all_nodes_reached"] for node in others}, {"0"})
        others[0].call("CONFIG", "SET", "cluster-tombstone-grace", 0)
        self.until(lambda: {node.figures("INFO")["available_all_nodes_reached"] for node in others} == {"1"})
        lost.start()
        self.until(lambda: "away for longer than cluster-tombstone-grace" in lost.log(), 30, self.cluster.logs)
        self.cluster.wait_placed()
        # The sum alone is also right before the first key has moved to it.
        self.until(lambda: all(client.call("EXISTS", f"cart:{i}") for i in range(40)), 30)
        self.until(lambda: sum(int(node.figures("INFO")["available_items"]) for node in self.cluster.nodes) == 3 * 40, 30)
        self.assertEqual({client.call("GET", f"cart:{i}") for i in range(40)}, {b"1"})


class OneCopy(ClusterTest):
    count = 2
    lines = ("cluster-partitions 8", "cluster-available-prefix cart:", "cluster-copies 1")

    def test_a_drained_node_has_handed_over_its_available_keys_when_it_may_be_stopped(self):
        self.cluster.wait_placed()
        staying, leaving = self.cluster.nodes
        self.fill(self.client(), "cart")
        leaving.call("CLUSTER", "DRAIN")
        self.until(lambda: "may be stopped" in leaving.log(), 30, self.cluster.logs)
        leaving.kill()
        self.check(self.client([staying]), "cart")


class DeadOwner(MovingLeads):
    count = 5
    lines = ("cluster-partitions 10", "cluster-available-prefix cart:", "cluster-copies 1", "cluster-replace-after 3")

    def test_a_drained_node_stays_until_the_owner_is_back_for_its_hints(self):
        staying, *_, owner, leaving = self.nodes
        tag = self.key_of(owner)
        keys = [f"cart:{{{tag}}}{i}" for i in range(20)]
        owner.kill()
        self.until(lambda: b"fail" in leaving.call("CLUSTER", "NODES").replace(b"fail?", b""))
        for key in keys:
            leaving.call("SET", key, "kept")
        leaving.call("CLUSTER", "DRAIN")
        self.until(lambda: leaving.port not in self.leader_ports(staying).values(), 60, self.cluster.logs)
        self.assertEqual(leaving.figures("INFO", "available")["available_items"], "20")
        self.assertNotIn("may be stopped", leaving.log())
        owner.start()
        self.until(lambda: "may be stopped" in leaving.log(), 60, self.cluster.logs)
        leaving.kill()
        client = self.client([staying])
        self.assertEqual({client.call("GET", key) for key in keys}, {b"kept"})


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

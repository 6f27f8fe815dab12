#!/usr/bin/env python3
"""Messages that are published in a cluster reach all nodes, and a flood of them takes bounded memory.

messages_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import Client, ReplyError
from server_under_test import take_flags


def is_busy(link):
    try:
        link.call("DBSIZE")
    except ReplyError as error:
        return str(error).startswith("BUSY")
    return False


class Messages(ClusterTest):
    def patient_link(self, node):
        link = Client(node.port, 60)
        self.addCleanup(link.close)
        return link

    def test_a_message_reaches_subscribers_of_all_nodes(self):
        links = [self.link(node.port) for node in self.cluster.nodes]
        for link in links:
            link.call("SUBSCRIBE", "news")
        self.link(self.cluster.nodes[0].port).call("PUBLISH", "news", "hello")
        for link in links:
            self.assertEqual(link.read(), [b"message", b"news", b"hello"])

    def test_who_publishes_much_waits_until_it_has_left_the_node(self):
        listener, link = (self.patient_link(node) for node in self.cluster.nodes[::2])
        listener.call("SUBSCRIBE", "last")
        large = ("EVAL", "for _ = 1, 3 do redis.call('PUBLISH', 'large', string.rep('x', 3e6)) end", 0)
        link.send(*[large, ("PUBLISH", "small", "")] * 30, ("PUBLISH", "last", "hello"), ("INFO", "memory"))
        self.assertEqual([link.read() for _ in range(61)], [None, 0] * 30 + [0])
        self.assertLess(int(link.read().split(b"used_memory:")[1].split()[0]), 130_000_000)
        self.assertEqual(listener.read(), [b"message", b"last", b"hello"])

    def test_a_busy_node_keeps_only_so_many_messages_and_counts_the_others(self):
        busy, sender, other = self.cluster.nodes
        script, killer, publisher, listener = (self.patient_link(node) for node in (busy, busy, sender, other))
        listener.call("SUBSCRIBE", "large")
        killer.call("CONFIG", "SET", "busy-reply-threshold", 10)
        script.send(("EVAL", "while true do end", 0))
        self.until(lambda: is_busy(killer))
        for _ in range(24):
            publisher.call("PUBLISH", "large", b"x" * 4_000_000)
            listener.read()  # so the sender drops none
        killer.call("SCRIPT", "KILL")
        self.assertRaises(ReplyError, script.read)
        self.until(lambda: int(busy.figures()["total_cluster_links_buffer_limit_exceeded"]) > 0)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

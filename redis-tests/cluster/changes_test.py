#!/usr/bin/env python3
"""CHANGES in a cluster: one place, good at every node.

changes_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import ReplyError
from server_under_test import take_flags


class Changes(ClusterTest):
    lines = ("cluster-partitions 16", "cluster-changes-memory 8mb")

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        self.place = "$"
        for node in self.cluster.nodes:
            self.assertEqual(self.read(node), [])

    def read(self, node, *options):
        self.place, changes = node.call("CHANGES", self.place, *options)
        return [words for _, words in changes]

    def follow(self, count, *options):
        """Asks all nodes in turn, until so many more changes have come."""
        found = []

        def has_all():
            for node in self.cluster.running():
                found.extend(self.read(node, *options))
            return len(found) >= count
        self.until(has_all, 20, lambda: str(found))
        return found

    def count_up(self, client, first, end):
        for number in range(first, end):
            client.call("SET", f"key:{number % 7}", number)

    def check_counted(self, changes, first, end):
        self.assertEqual(sorted(int(value) for _, _, value in changes), list(range(first, end)))
        for key in {key for _, key, _ in changes}:
            values = [int(value) for _, of, value in changes if of == key]
            self.assertEqual(values, sorted(values))

    def test_each_change_comes_once_through_a_failover_a_restart_and_a_join(self):
        self.count_up(self.client(), 0, 100)
        early = self.read(self.cluster.nodes[0], "COUNT", 10)
        self.assertEqual(len(early), 10)
        self.cluster.nodes[0].kill()
        self.count_up(self.client(), 100, 200)
        self.check_counted(early + self.follow(190), 0, 200)
        self.cluster.nodes[0].start()
        self.cluster.wait_placed()
        self.count_up(self.client(), 200, 300)
        self.restart_all(signal.SIGKILL)
        self.check_counted(self.follow(100), 200, 300)
        self.cluster.add().start()
        self.cluster.wait_placed()
        self.count_up(self.client(), 300, 400)
        self.check_counted(self.follow(100), 300, 400)

    def test_consumer_groups_come_and_what_belongs_to_no_partition_does_not(self):
        client, node = self.client(), self.cluster.nodes[0]
        node.call("FUNCTION", "LOAD", "#!lua name=one\nredis.register_function('one', function() return 1 end)")
        node.call("FT.CREATE", "books", "PREFIX", 1, "book:", "SCHEMA", "title", "TEXT")
        client.call("XGROUP", "CREATE", "jobs", "workers", 0, "MKSTREAM", key="jobs")
        client.call("XGROUP", "DESTROY", "jobs", "workers", key="jobs")
        self.assertEqual([words[:2] for words in self.follow(2)], [[b"XGROUP", b"CREATE"], [b"XGROUP", b"DESTROY"]])

    def test_prefixes_transactions_flushes_and_gaps(self):
        client, node = self.client(), self.cluster.nodes[1]
        waiting = self.link(node.port)
        waiting.send(("CHANGES", self.place, "PREFIX", "user:", "COUNT", 1, "BLOCK", 0))
        client.call("SET", "other", 1)
        client.transact("user:{1}", ("SET", "user:{1}a", 1), ("INCR", "user:{1}b"))
        self.assertEqual(waiting.read()[1], [[0, [b"SET", b"user:{1}a", b"1"]], [0, [b"INCR", b"user:{1}b"]]])
        self.follow(3)
        slot = node.call("CLUSTER", "KEYSLOT", "other")
        client.call("FLUSHALL", key="other")
        flushes = self.follow(1)
        self.assertTrue(any(words[:2] == [b"FLUSHALL", b"SLOTS"] and int(words[2]) <= slot <= int(words[3]) for words in flushes), flushes)
        with self.assertRaisesRegex(ReplyError, "^ERR A place is"):
            node.call("CHANGES", self.place[:-2])
        for _ in range(10):
            client.call("SET", "large", b"v" * 1_100_000)
        self.until(lambda: "GAP" in str(self.error_or_none(node)))
        node.call("CONFIG", "SET", "cluster-changes-memory", 0)
        self.until(lambda: "set cluster-changes-memory" in str(self.error_or_none(node)))

    def error_or_none(self, node):
        try:
            node.call("CHANGES", self.place, "PREFIX", "none")
        except ReplyError as error:
            return error
        return None


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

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
from server_under_test import Server, take_flags


def library(name, function):
    return f"#!lua name={name}\nredis.register_function('{function}', function() return 1 end)"


def definitions_of(server):
    return server.call("FUNCTION", "LIST", "WITHCODE"), server.call("FT._DUMP")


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

    def test_consumer_groups_come(self):
        client = self.client()
        client.call("XGROUP", "CREATE", "jobs", "workers", 0, "MKSTREAM", key="jobs")
        client.call("XGROUP", "DESTROY", "jobs", "workers", key="jobs")
        self.assertEqual([words[:2] for words in self.follow(2)], [[b"XGROUP", b"CREATE"], [b"XGROUP", b"DESTROY"]])

    def test_functions_and_indexes_come_once_and_as_they_were_sent(self):
        for number, words in enumerate((
                ["FUNCTION", "LOAD", "REPLACE", library("one", "f")], "FUNCTION DELETE one",
                "FT.CREATE books PREFIX 1 book: SCHEMA title TEXT", "FT.ALTER books SCHEMA ADD year NUMERIC",
                "FT.ALIASUPDATE shelf books", "FT.ALIASDEL shelf", "FT.SYNUPDATE books 1 story tale", "FT.DROPINDEX books",
                "FT.DICTADD words a b", "FT.DICTDEL words a")):
            words = words.split() if isinstance(words, str) else words
            node = self.cluster.nodes[number % 3]
            node.call(*words)
            self.assertEqual(self.read(node, "PREFIX", "other"), [[word.encode() for word in words]])
            self.until(lambda: all(definitions_of(other) == definitions_of(node) for other in self.cluster.nodes))
            self.assertEqual(self.follow(0), [])

    def test_a_mirror_gets_the_definitions_that_changed_while_it_was_away(self):
        server = Server(cluster_test.SERVER)
        self.addCleanup(server.stop)
        mirror, node = self.link(server.port), self.cluster.nodes[0]

        def change(*lines):
            for line in lines:
                node.call(*(line.split() if isinstance(line, str) else line))

        def catch_up(at):
            def is_equal():
                for words in self.read(at):
                    if words[1:2] != [b"SLOTS"]:
                        mirror.call(*words)
                return definitions_of(mirror) == definitions_of(node)
            self.until(is_equal, 20, lambda: f"{definitions_of(mirror)}\n{definitions_of(node)}")
        change(("FUNCTION", "LOAD", library("one", "f")), ("FUNCTION", "LOAD", library("two", "g")),
               "FT.CREATE books SCHEMA title TEXT", "FT.CREATE films SCHEMA title TEXT", "FT.CREATE songs SCHEMA title TEXT",
               "FT.ALIASADD shelf books", "FT.SYNUPDATE films 1 film movie", "FT.DICTADD words a b", "FT.DICTADD names c")
        catch_up(self.cluster.nodes[1])
        dumped = node.call("FUNCTION", "DUMP")
        change("FUNCTION FLUSH", ("FUNCTION", "LOAD", library("one", "g")), ("FUNCTION", "LOAD", library("two", "f")),
               "FT.ALIASUPDATE shelf films", "FT.DROPINDEX songs", "FT.ALTER books SCHEMA ADD year NUMERIC",
               "FT.DICTDEL words a", "FT.DICTADD words c", "FT.DICTDROP names")
        self.restart_all(signal.SIGKILL)
        catch_up(self.cluster.nodes[2])
        change("FUNCTION FLUSH", ("FUNCTION", "RESTORE", dumped), "FT.DICTDEL words b", "FT.DROPINDEX films")
        joined = self.cluster.add()
        joined.start()
        self.cluster.wait_placed()

        def may_go_on_at_joined():
            """Its copies begin after the place, so the others bring the place up to them."""
            for other in self.cluster.nodes[:-1]:
                catch_up(other)
            return self.error_or_none(joined) is None
        self.until(may_go_on_at_joined)
        change("FLUSHALL", "FUNCTION FLUSH")
        catch_up(joined)
        self.assertEqual(definitions_of(mirror), ([], []))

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

#!/usr/bin/env python3
"""Each level of W and R: what it promises, and what it does not.

quorum_test.py --server PATH [unittest's arguments]
"""
import contextlib
import os
import pathlib
import select
import signal
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import ReplyError
from server_under_test import take_flags


def reply_of(link, *words):
    link.send(words)
    return link.read_item()


class Levels(ClusterTest):
    lines = ("cluster-partitions 16",)

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        first = self.cluster.nodes[0]
        slot = first.call("CLUSTER", "KEYSLOT", "k")
        port = next(node[1] for low, high, node in first.call("CLUSTER", "SLOTS") if low <= slot <= high)
        self.leader = next(node for node in self.cluster.nodes if node.port == port)
        self.others = [node for node in self.cluster.nodes if node is not self.leader]
        self.writer = self.link(port)
        self.writer.call("SET", "k", 0)


class Direct(Levels):
    def test_a_copy_that_may_not_be_old_shows_each_write(self):
        readers = [self.link(node.port) for node in self.others]
        readers[0].call("CLIENT", "QUORUM", "R", "session")
        readers[1].call("CLIENT", "QUORUM", "R", "eventual", "MAXAGE", 0)
        answered = 0
        for i in range(100):
            self.writer.call("QUORUM", "k", "W", 1 + i % 3, "SET", "k", i)
            for reply in [reply_of(reader, "GET", "k") for reader in readers]:
                self.assertTrue(reply == b"%d" % i or "MOVED" in str(reply), reply)
                answered += isinstance(reply, bytes)
        self.assertGreater(answered, 100)

    def test_a_node_alone_answers_only_for_who_takes_its_age(self):
        alone = self.others[0]
        link = self.link(alone.port)
        self.until(lambda: reply_of(link, "QUORUM", "k", "R", "session", "GET", "k") == b"0")
        self.assertRaisesRegex(ReplyError, "MOVED", link.call, "GET", "k")  # the prefix held for one command
        self.leader.kill()
        self.others[1].kill()
        self.until(lambda: isinstance(reply_of(link, "QUORUM", "k", "R", 1, "MAXAGE", 300, "GET", "k"), ReplyError))
        self.assertEqual(link.call("QUORUM", "k", "R", 1, "MAXAGE", 600_000, "GET", "k"), b"0")
        for level in ("session", "strong", 3):
            self.assertRaises(ReplyError, link.call, "QUORUM", "k", "R", level, "GET", "k")
        link.call("CONFIG", "SET", "read-copies", "eventual")
        self.assertEqual(link.call("GET", "k"), b"0")
        link.call("CONFIG", "SET", "read-max-age", 300)
        self.assertRaises(ReplyError, link.call, "GET", "k")

    def test_wait_counts_the_copies_that_have_a_write(self):
        link = self.writer
        self.assertIn(link.call("WAIT", 1, 0), (1, 2))  # both may answer at once
        self.assertEqual(link.call("WAIT", 2, 0), 2)
        self.assertEqual(link.call("WAITAOF", 1, 2, 0), [1, 2])
        self.others[0].process.send_signal(signal.SIGSTOP)
        link.call("QUORUM", "k", "W", 1, "SET", "k", 1)
        self.assertEqual(link.call("WAIT", 1, 0), 1)
        self.assertEqual(link.call("WAIT", 2, 200), 1)
        self.assertEqual(link.call("WAITAOF", 1, 1, 0), [1, 1])
        link.send(("WAIT", 2, 0))
        self.others[0].process.send_signal(signal.SIGCONT)
        self.assertEqual(link.read(), 2)

    def test_wait_does_not_vouch_for_one_copy_across_a_change_of_primary(self):
        self.writer.call("QUORUM", "k", "W", 1, "SET", "k", 1)
        self.leader.call("CLUSTER", "DRAIN", "FOR", "restart")
        self.until(lambda: "may be restarted" in self.leader.log())
        self.assertEqual(self.writer.call("WAIT", 1, 0), 0)
        self.assertEqual(self.writer.call("WAIT", 1, 0), 0)

    def test_the_prefix_gives_no_right_and_says_what_is_wrong(self):
        link = self.writer
        for words, error in ((("W", 4, "GET", "k"), "W is"), (("R", "strong", "MAXAGE", 1, "GET", "k"), "MAXAGE goes"),
                             (("W", 1, "R", 1), "takes a command"), (("W", 1, "QUORUM", "k", "W", 1, "GET", "k"), "takes a command"),
                             (("W", 1, "GET"), "wrong number"), (("W", 1, "NONSENSE"), "unknown command")):
            self.assertRaisesRegex(ReplyError, error, link.call, "QUORUM", "k", *words)
        large = b"v" * (3 << 20)
        link.call("QUORUM", "k", "W", "all", "SET", "k", large)
        link.call("ACL", "SETUSER", "reader", "on", "nopass", "+quorum", "+get", "~k")
        link.call("AUTH", "reader", "any")
        self.assertEqual(link.call("QUORUM", "k", "R", 2, "GET", "k"), large)
        self.assertRaisesRegex(ReplyError, "NOPERM", link.call, "QUORUM", "k", "W", 2, "DEL", "k")
        self.assertRaisesRegex(ReplyError, "NOPERM", link.call, "QUORUM", "k", "R", 2, "GET", "{k}other")


class Suspended(Levels):
    threads = (2,)

    def suspend(self, *nodes):
        for node in nodes:
            node.process.send_signal(signal.SIGSTOP)
            self.addCleanup(self.resume, node)
            os.waitpid(node.process.pid, os.WUNTRACED)

    def resume(self, *nodes):
        for node in nodes:
            node.process.send_signal(signal.SIGCONT)

    def logged(self, node, word):
        """How often its log has the word. To ask the node instead would change what is tested."""
        return sum(file.read_bytes().count(word) for file in pathlib.Path(node.folder).glob("clusterdir/log.*"))

    def test_a_script_behind_an_expiry_waits_for_a_majority(self):
        # One of the two is not at the thread that has the key.
        for i, link in enumerate([self.link(self.leader.port) for _ in range(2)]):
            brief = b"{k}brief%d" % i
            self.until(lambda: reply_of(link, "SET", brief, 1, "PX", 200) == "OK", 30)
            self.until(lambda: self.logged(self.leader, brief) >= 2)
            self.suspend(*self.others)
            link.send(("EVAL", "return redis.call('INCR', KEYS[1])", 1, "k"))
            if select.select([link.socket], [], [], 0.1)[0]:
                self.assertRaises((OSError, ReplyError), link.read)
            self.resume(*self.others)
            select.select([link.socket], [], [], 5)

    def test_an_old_acknowledgement_does_not_prove_who_leads(self):
        readers = [self.link(self.leader.port) for _ in range(8)]
        for reader in readers:
            reader.call("GET", "k")
        self.suspend(*self.others)
        self.writer.send(("SET", "k", "outdated"))
        self.until(lambda: self.logged(self.leader, b"outdated"))
        self.suspend(self.leader)
        self.resume(*self.others)
        links = [self.link(node.port) for node in self.others]
        self.until(lambda: any(reply_of(link, "SET", "k", "current") == "OK" for link in links), 30)
        for reader in readers:
            reader.send(("GET", "k"))
        self.resume(self.leader)
        for reader in readers:
            with contextlib.suppress(ConnectionError, ReplyError):
                self.assertEqual(reader.read(), b"current")


class Forwarded(Levels):
    lines = (*Levels.lines, "cluster-forward yes", "read-copies session")

    def test_a_session_reads_its_own_writes_from_the_copy_on_its_node(self):
        for node in self.others:
            link = self.link(node.port)
            for i in range(30):
                link.call("SET", "k", i)
                self.assertEqual([link.call("GET", "k") for _ in range(10)], [b"%d" % i] * 10)
                link.send(("INCR", "k"), ("GET", "k"))
                self.assertEqual((link.read(), link.read()), (i + 1, b"%d" % (i + 1)))
            self.assertLess(int(node.figures()["cluster_commands_forwarded"]), 200)  # of 390
            self.assertEqual(link.call("WAITAOF", 1, 2, 0), [1, 2])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

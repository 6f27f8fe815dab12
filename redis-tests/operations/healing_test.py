#!/usr/bin/env python3
"""cluster-on-quorum-loss: partitions that go on by themselves when most of their copies are lost.

healing_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cache_case  # noqa: E402
from cluster_test import KEYS  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from probes import get  # noqa: E402

ALL = set(range(KEYS))
RECOVERED, EMPTIED = "cluster_stats_partitions_recovered", "cluster_stats_partitions_emptied"


class OneCopy(cache_case.CacheTest):
    def begin(self, *lines):
        """Returns the last node, and the numbers of its keys."""
        self.make("cluster-copies 1", "cluster-replace-after 4", *lines)
        self.start()
        client, node = self.client(), self.nodes[2]
        self.check(client)
        return node, {i for i in ALL if client.where[f"key:{i}"] == node.port}

    def wait_healed(self):
        self.wait(lambda: all(node.figures()["cluster_known_nodes"] == "2" and self.cluster.is_ok(node) for node in self.nodes[:2]))

    def test_a_lost_node_takes_only_its_share_and_brings_nothing_stale_back(self):
        lost, share = self.begin("cluster-on-quorum-loss best-copy")
        self.nodes[1].call("CONFIG", "SET", "cluster-on-quorum-loss", "wait")
        lost.kill()
        self.wait(lambda: self.logged("cluster-on-quorum-loss differs") and b",fail " in self.nodes[0].call("CLUSTER", "NODES"))
        self.assertEqual((self.nodes[0].figures()["cluster_state"], self.total(EMPTIED)), ("fail", 0))
        self.nodes[1].call("CONFIG", "SET", "cluster-on-quorum-loss", "best-copy")
        self.wait_healed()
        self.assertEqual(self.kept(), ALL - share)
        self.assertEqual((self.total(RECOVERED), self.total(EMPTIED)), (0, cache_case.PARTITIONS // 3), self.cluster.logs())
        self.assertRegex("".join(get(node, "/metrics")[1] for node in self.nodes[:2]), r"\ntorc_cluster_partitions_emptied_total [1-9]")
        self.assertTrue(self.logged("have lost their quorum, and go on"))
        lost.start()
        self.wait_whole()
        self.assertEqual(self.kept(), ALL - share)

    def test_a_node_that_wakes_after_its_partitions_went_on_answers_nothing_for_them(self):
        sleeper, share = self.begin("cluster-on-quorum-loss empty", "cluster-durability none")
        key = f"key:{min(share)}"
        reader, writer = self.link(sleeper.port), self.link(sleeper.port)
        sleeper.process.send_signal(signal.SIGSTOP)
        self.wait_healed()
        self.client(self.nodes[:2]).call("SET", key, "new")
        reader.send(("GET", key))
        writer.send(("SET", f"key:{max(share)}", "late"))
        sleeper.process.send_signal(signal.SIGCONT)
        for link in (reader, writer):
            with self.assertRaises((ReplyError, OSError)):
                self.fail(f"it has answered {link.read()!r}\n{sleeper.log()}")
        self.wait_whole()
        self.assertEqual(self.client().call("GET", key), b"new")
        self.assertEqual(self.kept(), ALL - share)


class ThreeCopies(cache_case.CacheTest):
    def restart_most(self, choice):
        self.make("cluster-durability none", f"cluster-on-quorum-loss {choice}", "cluster-replace-after 3600", "write-copies all")
        self.start()
        self.restart(self.nodes[:2])
        self.wait_whole()

    def test_best_copy_goes_on_with_all_keys(self):
        self.restart_most("best-copy")
        self.assertEqual((self.kept(), self.total(RECOVERED), self.total(EMPTIED)), (ALL, cache_case.PARTITIONS, 0))

    def test_empty_goes_on_with_none(self):
        self.restart_most("empty")
        self.assertEqual((self.kept(), self.total(RECOVERED), self.total(EMPTIED)), (set(), 0, cache_case.PARTITIONS))


if __name__ == "__main__":
    cache_case.main()

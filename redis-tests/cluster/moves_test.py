#!/usr/bin/env python3
"""Partitions on their way, and the memory of nodes.

moves_test.py --server PATH [unittest's arguments]
"""
import os
import re
import signal
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from server_under_test import take_flags

MB = 1 << 20
VALUE = b"v" * (32 << 10)


def used_mb(node):
    return int(node.figures("INFO", "memory")["used_memory"]) / MB


def counted_mb(node):
    """What maxmemory limits: without the buffers of links, which grow on a busy machine."""
    figures = node.figures("INFO", "memory")
    return (int(figures["used_memory"]) - int(figures["mem_not_counted_for_evict"])) / MB


class Filled(ClusterTest):
    lines = ("cluster-partitions 16", "cluster-log-memory 1mb")
    threads = (1, 2, 1)

    def write(self, megabytes):
        client = self.client()
        self.key_count = megabytes * MB // len(VALUE)
        for i in range(self.key_count):
            client.call("SET", f"large:{i}", VALUE)

    def read(self):
        client = self.client()
        for i in range(self.key_count):
            self.assertEqual(client.call("GET", f"large:{i}"), VALUE)

    def configure(self, *words):
        for node in self.cluster.running():
            node.call("CONFIG", "SET", *words)

    def total(self, name):
        return sum(int(node.figures()[name]) for node in self.cluster.running())


class Moves(Filled):
    def test_a_move_has_a_limit_while_clients_write(self):
        self.configure("cluster-move-rate", "1kb", "cluster-log-memory", "256mb")  # a log that fills up lifts the limit
        self.cluster.wait_placed()  # what writes usually take is learnt while nothing moves
        self.write(4)
        client = self.client()
        for i in range(1000):
            client.call("SET", f"small:{i}", i)
        self.cluster.wait_placed()
        first, new = self.cluster.nodes[0], self.cluster.add()
        new.start()
        self.until(lambda: first.figures()["cluster_move_bytes_per_second_max"] == "1024", 30)
        new.process.send_signal(signal.SIGSTOP)  # so that the move lasts
        self.addCleanup(new.process.send_signal, signal.SIGCONT)
        first.call("CONFIG", "SET", "cluster-move-rate", 0)

        def limit(writes):
            for i in range(writes):
                client.call("SET", f"small:{i}", i)
            return int(first.figures()["cluster_move_bytes_per_second_max"])
        self.until(lambda: limit(200) >= 2 * MB)
        self.until(lambda: limit(0) == 0)
        self.assertNotEqual(first.figures()["cluster_partitions_moving"], "0")

    def test_a_slow_move_tells_its_progress_and_outlasts_kills_of_both_ends(self):
        self.configure("cluster-move-rate", "200kb")
        self.write(16)
        first = self.cluster.nodes[0]
        new = self.cluster.add()
        new.start()
        self.until(lambda: int(first.figures()["cluster_move_bytes_per_second"]) > 0, 30)
        figures = first.figures()
        self.assertLess(int(figures["cluster_move_bytes_per_second"]), 400_000)
        self.assertLess(int(figures["cluster_move_percent"]), 100)
        self.assertRegex(figures["cluster_move_targets"], new.call("CLUSTER", "MYID").decode() + r"=\d+")
        self.until(lambda: first.call("CLUSTER", "MYID").decode() in new.figures()["cluster_move_sources"], 30)
        self.assertEqual(figures["cluster_move_sources"], "")
        for node in (new, first):
            node.kill()
            node.start()
            self.cluster.wait_ok()
        self.configure("cluster-move-rate", "0")
        self.cluster.wait_placed()
        self.assertEqual(self.total("cluster_move_percent"), 400)
        self.restart_all()
        self.read()

    def test_a_node_frees_the_copies_that_have_moved_away(self):
        self.write(24)
        first = self.cluster.nodes[0]
        full_mb = used_mb(first)
        self.cluster.add().start()
        self.cluster.wait_placed()
        first.call("CLUSTER", "DRAIN")
        self.until(lambda: used_mb(first) < full_mb - 20, 60)
        self.read()

    def test_what_is_kept_for_a_node_that_is_away_has_one_bound(self):
        away = self.cluster.nodes[2]
        away.kill()
        self.write(8)
        self.until(lambda: 0 < self.total("cluster_log_memory_bytes") <= 2 * MB)
        away.start()
        self.cluster.wait_placed()
        self.assertGreater(self.total("cluster_stats_bytes_moved"), MB)
        self.read()

    def test_a_write_that_a_failover_loses_is_kept_in_a_file(self):
        client = self.client()
        client.call("SET", "k", "agreed")
        lonely = next(node for node in self.cluster.nodes if node.port == client.where["k"])
        others = [node for node in self.cluster.nodes if node is not lonely]
        link = self.link(lonely.port)
        for node in others:
            node.kill()
        link.send(("SET", "k", "alone"))
        self.assertRaises(OSError, link.read)
        lonely.process.send_signal(signal.SIGSTOP)
        os.waitpid(lonely.process.pid, os.WUNTRACED)  # or it might still pass the write on
        for node in others:
            node.start()
        self.until(lambda: all(map(self.cluster.is_ok, others)), 30)
        self.assertEqual(self.client(others).call("GET", "k"), b"agreed")
        lonely.process.send_signal(signal.SIGCONT)
        self.until(lambda: "lost-and-found" in lonely.log() and lonely.figures()["cluster_stats_writes_given_up"] != "0")
        self.assertEqual(lonely.figures()["cluster_stats_writes_given_up"], "1")
        with open(os.path.join(lonely.folder, "clusterdir", "lost-and-found"), "rb") as file:
            self.assertEqual(file.read().split(), b"*2 $6 SELECT $1 0 *3 $3 SET $1 k $5 alone".split())


class Shares(Filled):
    lines = ("cluster-partitions 64",)

    def slots_of(self, node):
        return sum(last - first + 1 for first, last, owner in node.call("CLUSTER", "SLOTS") if owner[1] == node.port)

    def test_shares_follow_memory_until_an_operator_gives_weights(self):
        first, second, _ = self.cluster.nodes
        self.configure("maxmemory", "1gb")
        small = self.cluster.add()
        small.start("--cluster-nodes", "", "--cluster-join", f"127.0.0.1:{first.port}", "--maxmemory", "250mb")
        self.cluster.wait_up()
        self.until(lambda: 0 < self.slots_of(small) < 2000 and self.cluster.is_placed(), 30)
        second.call("CONFIG", "SET", "cluster-weight", 2)
        self.until(lambda: self.slots_of(second) > self.slots_of(small) > 3000, 30)

    def test_a_slow_move_keeps_writes_only_for_the_partitions_that_are_next(self):
        self.configure("cluster-move-rate", "1kb")
        self.write(16)
        old, new = self.cluster.nodes[:], self.cluster.add()
        new.start()
        self.until(lambda: all(int(node.figures()["cluster_stats_bytes_moved"]) > 0 for node in old), 30)
        new.process.send_signal(signal.SIGSTOP)
        self.until(lambda: all(re.search(rb"[ ,]fail[ ,]", node.call("CLUSTER", "NODES")) for node in old), 30)
        self.write(1)
        new.process.send_signal(signal.SIGCONT)
        self.until(lambda: not any(b"fail" in node.call("CLUSTER", "NODES") for node in old), 30)
        self.write(16)
        moved = self.total("cluster_stats_bytes_moved")
        self.until(lambda: self.total("cluster_stats_bytes_moved") > moved + 3000, 30)  # figures are newer than the writes
        # Three nodes keep the writes of 9 partitions of 64, and not of the 48 that move.
        self.until(lambda: MB < self.total("cluster_log_memory_bytes") < 12 * MB,
                   shown=lambda: f"{self.total('cluster_log_memory_bytes')} bytes\n{self.cluster.logs()}")
        self.configure("cluster-move-rate", "0")
        self.cluster.wait_placed()
        self.read()

    def test_a_node_that_is_too_small_takes_what_fits(self):
        self.configure("cluster-weight", 2, "cluster-move-partitions", 1, "cluster-log-memory", "1mb")
        limit_mb = int(used_mb(self.cluster.nodes[0])) + 4
        self.write(32)
        small = self.cluster.add()
        small.start("--cluster-weight", "2", "--maxmemory", f"{limit_mb}mb")
        self.until(lambda: "does not fit into its maxmemory" in small.log(), 30)
        self.read()
        self.assertLess(used_mb(small), limit_mb + 12)

    def test_a_node_that_is_to_restart_leads_nothing_until_it_has(self):
        self.write(1)
        node = self.cluster.nodes[0]
        node.call("CLUSTER", "DRAIN", "FOR", "restart")
        self.until(lambda: "may be restarted" in node.log() and self.slots_of(node) == 0)
        self.read()
        self.assertEqual(self.total("cluster_stats_bytes_moved"), 0)
        node.kill(signal.SIGTERM)
        node.start()
        self.cluster.wait_placed()


class Memory(Filled):
    lines = ("cluster-partitions 64", "maxmemory-policy allkeys-lru", "cluster-weight 2")

    def test_all_nodes_evict_their_oldest_keys_for_the_one_that_is_full(self):
        small = self.cluster.nodes[0]
        limit_mb = used_mb(small) + 16
        for node in self.cluster.nodes:
            node.call("CONFIG", "SET", "maxmemory", int(limit_mb * MB) * (1 if node is small else 4))
        client = self.client()
        for i in range(1200):
            client.call("SET", f"large:{i}", VALUE)
            if i % 8 == 0:  # at a pace that leaves the others time to hear of it
                self.until(lambda: counted_mb(small) < limit_mb - 0.3)
        counts = [node.call("DBSIZE") for node in self.cluster.nodes]
        self.assertGreater(min(counts), max(counts) / 2)
        self.assertGreater(sum(counts), 150)
        self.assertGreater(sum(client.call("EXISTS", f"large:{i}") for i in range(1100, 1200)), 85)
        self.assertLess(sum(client.call("EXISTS", f"large:{i}") for i in range(100)), 10)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

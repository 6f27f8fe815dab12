#!/usr/bin/env python3
"""All keys in use belong to the first thread of each node, until their partitions move to the others.

thread_moves_test.py --server PATH [unittest's arguments]
"""
import concurrent.futures
import itertools
import os
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from paced_load import slot_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

PARTITIONS, THREADS = 128, 4
KEYS = [key for key in map("k{}".format, range(400)) if slot_of(key) * PARTITIONS // 16384 % THREADS == 0]
COLD_BYTES = 400_000  # together too much for the memory


class ThreadMoves(cluster_test.ClusterTest):
    lines = ("cluster-balance-min-cpu 1", "cluster-hot-key-reads 5", "maxmemory 40mb", "maxdisk 1gb")

    def setUp(self):
        self.cluster = StandaloneCluster(cluster_test.SERVER, 3, (f"cluster-partitions {PARTITIONS}", *self.lines), (THREADS,))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        self.is_over = threading.Event()

    def standalone(self, i):
        link = self.link(self.cluster.nodes[i].standalone_port)
        link.socket.settimeout(120)
        return link

    def count_up(self, link, field):
        """Pipelines keep their order. Returns the last count."""
        for count in itertools.count(1):
            link.send(*(words for key in KEYS for words in (("HINCRBY", key, field, 1), ("HGET", key, field))))
            self.assertEqual({int(link.read()) for _ in KEYS * 2}, {count})
            if self.is_over.wait(0.005):
                return count

    def look_on(self, link):
        for count in itertools.count():
            self.assertEqual(link.call("FT.SEARCH", "all", "@kind:{counter}", "LIMIT", 0, 0), [len(KEYS)])
            self.assertEqual(link.call("DBSIZE"), 3 * len(KEYS))
            pair = [f"{{{KEYS[(count + i) % len(KEYS)]}}}text" for i in range(2)]
            link.call("MSET", pair[0], count, pair[1], count)
            self.assertEqual({int(link.call("GET", key)) for key in pair * 8}, {count})
            if self.is_over.wait(0.02):
                return

    def test_clients_notice_nothing_and_no_write_is_lost(self):
        link, waiters = self.standalone(0), {f"{{{key}}}list": self.standalone(1) for key in KEYS[:20]}
        link.call("FT.CREATE", "all", "PREFIX", 1, "k", "SCHEMA", "kind", "TAG")
        for key in KEYS:
            link.call("HSET", key, "kind", "counter")
            link.call("MSET", f"{{{key}}}text", 0, f"{{{key}}}cold", key.ljust(COLD_BYTES))
        self.assertGreater(int(self.cluster.nodes[0].figures("INFO", "tier")["tier_keys_on_disk"]), 0)
        for key, waiter in waiters.items():
            waiter.send(("BLPOP", key, 0))
        with concurrent.futures.ThreadPoolExecutor(4) as pool:
            try:
                clients = [pool.submit(self.count_up, self.standalone(i), i) for i in range(3)]
                clients.append(pool.submit(self.look_on, link))
                # Leads are balanced too, so one node may be left with nothing worth moving.
                self.until(lambda: any(client.done() for client in clients) or
                           sum(int(node.figures()["cluster_stats_thread_moves"]) >= 3 for node in self.cluster.nodes) >= 2,
                           120, self.cluster.logs)
                watcher = self.standalone(2)
                count = int(watcher.call("HGET", KEYS[0], 0))
                self.until(lambda: clients[0].done() or int(watcher.call("HGET", KEYS[0], 0)) > count + 20, 60)
            finally:
                self.is_over.set()
        counts = [client.result() for client in clients][:3]
        self.assertIn("partitions between this node's threads, because", "".join(node.log() for node in self.cluster.nodes))
        for key, waiter in waiters.items():
            link.call("RPUSH", key, "x")
            self.assertEqual(waiter.read()[1], b"x")
        self.check_keys(counts)
        self.restart_all()
        self.check_keys(counts)

    def check_keys(self, counts):
        link = self.standalone(0)
        for key in KEYS:
            self.assertEqual(list(map(int, link.call("HMGET", key, 0, 1, 2))), counts)
            self.assertEqual(link.call("GETRANGE", f"{{{key}}}cold", 0, 9), key.ljust(10).encode())


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

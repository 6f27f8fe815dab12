#!/usr/bin/env python3
"""A cache under writes, while one node is starved of CPU or is refilled.

busy_cache_test.py --server PATH [--starved-seconds 8] [unittest's arguments]
"""
import collections
import concurrent.futures
import contextlib
import os
import random
import signal
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError  # noqa: E402
from pool_case import PoolCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402

CACHE = ("cluster-copies 2", "cluster-durability none", "cluster-on-quorum-loss best-copy", "cluster-heal-after 10",
         "cluster-replace-after 120")
STARVED_S = float((take_flags(sys.argv, "--starved-seconds") or [8])[0])


class BusyCache(PoolCase):
    def setUp(self):
        self.ports = self.start_cluster(*CACHE)
        self.cluster.wait_witnesses()

    def count(self, port, is_over):
        """Each reply must include all acknowledged increments, and no more than were sent."""
        link, last, in_doubt = self.link(port), collections.Counter(), collections.Counter()
        for _ in range(100_000):
            is_last = is_over.is_set()
            for key in (f"counter:{port}:{number}" for number in range(50)):
                try:
                    value = link.call("INCR", key)
                except (ConnectionError, ReplyError):
                    link = self.link(port)
                    in_doubt[key] += 1
                    continue
                self.assertIn(value - last[key] - 1, range(in_doubt[key] + 1), key)
                last[key] = value
            if is_last:
                break
        self.assertEqual(len(last), 50)

    @contextlib.contextmanager
    def counting(self, ports):
        is_over = threading.Event()
        with concurrent.futures.ThreadPoolExecutor() as threads:
            clients = [threads.submit(self.count, port, is_over) for port in ports]
            try:
                yield
            finally:
                is_over.set()
            for client in clients:
                client.result()

    def test_a_starved_node_says_so_and_loses_no_write(self):
        node, chance = self.cluster.nodes[2], random.Random(1)
        with self.counting(self.ports):
            end = time.monotonic() + STARVED_S
            while time.monotonic() < end:
                node.process.send_signal(signal.SIGSTOP)
                time.sleep(chance.uniform(0.1, 1.5))  # the time without CPU
                node.process.send_signal(signal.SIGCONT)
                time.sleep(chance.uniform(0.002, 0.05))  # its share
            self.cluster.wait_placed()
        self.assertRegex(node.log(), "has stood still for .* lacks CPU")

    def test_a_refill_is_paced_while_clients_write(self):
        sender, _, node = self.cluster.nodes
        link = self.link(self.ports[0])
        for number in range(200):
            link.call("SET", f"large:{number}", os.urandom(200_000))

        def is_paced(moved_before):
            figures = sender.figures()
            return (figures["cluster_partitions_lacking_copies"] != "0" and figures["cluster_stats_bytes_moved"] != moved_before
                    and figures["cluster_move_bytes_per_second_max"] != "0")

        def refills_paced():
            moved_before = sender.figures()["cluster_stats_bytes_moved"]
            node.kill()
            node.start()
            self.cluster.wait_up()
            self.until(lambda: paced.append(is_paced(moved_before)) or paced[-1] or self.cluster.is_placed(), 60)
            self.cluster.wait_placed()
            return paced[-1]
        paced = []
        with self.counting(self.ports[:2]):
            self.assertTrue(any(refills_paced() for _ in range(5)))
        self.assertEqual(link.call("DBSIZE"), 300)


if __name__ == "__main__":
    PoolCase.server = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

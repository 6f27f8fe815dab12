#!/usr/bin/env python3
"""Balancing by load, with real processes. It prints the CPU time that the kernel has counted for each.

balance_test.py --server PATH [--steady SECONDS] [unittest's arguments]

--steady: for how long nothing may move under a steady load (30).
"""
import os
import sys
import time
import unittest

import cluster_test
from cluster_test import ClusterTest
from paced_load import PacedLoad, leader_ports, slot_of
from server_under_test import take_flags

STEADY_S = 30
KEYS = [f"key:{i}" for i in range(2000)]


def cpu_s(node):
    with open(f"/proc/{node.process.pid}/stat", encoding="ascii") as file:
        fields = file.read().rpartition(")")[2].split()
    return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")


class Balanced(ClusterTest):
    holds_leads = False
    threads = (1,)

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        self.nodes = self.cluster.nodes

    def leaders(self):
        return leader_ports(self.link(self.nodes[0].port))

    def moved(self, what="leads"):
        return sum(int(node.figures().get(f"cluster_stats_{what}_balanced", 0)) for node in self.cluster.running())

    def shift(self, load, node):
        """A Zipf distribution whose hottest keys are those that the node leads now."""
        ports = self.leaders()
        load.choose(sorted(KEYS, key=lambda key: ports[slot_of(key)] != node.port), [rank ** -0.99 for rank in range(1, 2001)])

    def start_load(self, node):
        for one in self.nodes:
            one.call("CONFIG", "SET", "cluster-balance-min-cpu", 5)  # a busy machine may not give it more
        load = PacedLoad(self.nodes[0].port)
        self.addCleanup(load.halt)
        self.shift(load, node)
        load.take(0.35)
        load.start()
        return load

    def busiest(self, seconds, when):
        """The busiest node's CPU time in the next seconds, relative to the mean."""
        before = [cpu_s(node) for node in self.nodes]
        time.sleep(seconds)  # the time that is measured
        used = [cpu_s(node) - began for node, began in zip(self.nodes, before)]
        ratio = max(used) * len(used) / sum(used)
        print(f"\n{when}: CPU {' '.join(f'{one / seconds:.0%}' for one in used)}, the busiest {ratio:.2f} times the mean,",
              f"{self.moved()} leads and {self.moved('copies')} copies moved", end=" ", flush=True)
        return ratio


class Leads(Balanced):
    lines = ("cluster-partitions 128",)

    def test_a_shifted_load_is_even_in_30_s_and_a_steady_one_moves_nothing(self):
        load = self.start_load(self.nodes[0])
        for node in self.nodes[:2]:
            self.shift(load, node)
            shifted = time.monotonic()
            self.assertGreater(self.busiest(3, "after the shift"), 1.5)
            time.sleep(shifted + 30 - time.monotonic())  # what is promised
            self.assertLessEqual(self.busiest(10, "from 30 s on"), 1.15, self.cluster.logs())
        self.busiest(10, "settling")
        moved = self.moved()
        self.assertLessEqual(self.busiest(STEADY_S, f"steady for {STEADY_S} s"), 1.15)
        self.assertEqual(self.moved(), moved, self.cluster.logs())
        self.assertEqual(load.stop(), [])
        self.assertRegex(self.cluster.logs(), r"balancing by load: moving \d+ leads and 0 copies, because node .* has its CPU")


class Memory(Balanced):
    lines = ("cluster-partitions 48", "cluster-copies 1", "maxmemory 64mb")

    def test_a_full_node_gives_large_partitions_away(self):
        ports, first, client = self.leaders(), self.nodes[0], self.client()
        keys = [key for key in KEYS if ports[slot_of(key)] == first.port][:400]
        for key in keys:
            client.call("SET", key, key.ljust(100_000))
        self.until(lambda: self.moved("copies") > 0, 60, self.cluster.logs)
        self.until(lambda: int(first.figures("INFO", "memory")["used_memory"]) < 36 << 20, 60, self.cluster.logs)
        self.assertIn("has its memory use at", self.cluster.logs())
        for key in keys:
            self.assertEqual(client.call("GET", key), key.ljust(100_000).encode())


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    STEADY_S = int((take_flags(sys.argv, "--steady") or [STEADY_S])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""A cluster that evicts because the disk tier of a node is full.

full_disk_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from server_under_test import take_flags  # noqa: E402
from tier_case import AVAILABLE, KEYS, MEMORY, SIZE, TierCase  # noqa: E402
from tier_keys import fill, wrong_keys  # noqa: E402


class FullDisk(TierCase):
    def test_a_full_cache_evicts_available_keys(self):
        self.overfill(*AVAILABLE)

    def test_a_full_cache_evicts_from_all_copies_and_refuses_no_write(self):
        self.overfill()

    def test_all_leaders_evict_for_the_one_node_whose_disk_is_full(self):
        limit = 50 << 20
        for lines in ((), AVAILABLE):
            with self.subTest(lines):
                link = self.start("maxdisk 1gb", "maxmemory-policy allkeys-lru", *lines)
                fill(link, KEYS, SIZE)
                self.nodes[1].call("CONFIG", "SET", "maxdisk", limit)
                self.until(lambda: self.figure(self.nodes[1], "tier_used_bytes") < 1.05 * limit)
                self.assertGreater(min(self.figure(node, "evicted_keys") for node in self.nodes), 100)
                self.assertGreater((len(KEYS) - len(wrong_keys(link, KEYS, SIZE))) * SIZE, limit)
                self.cluster.stop()

    def test_nobody_waits_for_a_leader_whose_many_keys_are_all_in_memory(self):
        limit = 30 << 20
        link = self.start("maxdisk 1gb", "maxmemory-policy allkeys-lru")
        fill(link, KEYS, SIZE)
        link.call("MSET", *(word for number in range(5000) for word in (f"{{hot}}{number}", 1)))
        self.nodes[1].call("CONFIG", "SET", "maxdisk", limit)
        self.until(lambda: self.figure(self.nodes[1], "tier_used_bytes") < 1.1 * limit, 60)
        self.assertGreater(self.figure(self.nodes[1], "tier_used_bytes"), 0.8 * limit)

    def test_keys_in_their_leaders_memory_go_for_a_node_with_less_room(self):
        limit = 8 << 20
        link = self.start("maxdisk 1gb", "maxmemory-policy allkeys-lru", "cluster-weight 2")
        for node in self.nodes[::2]:
            node.call("CONFIG", "SET", "maxmemory", 3 * MEMORY)
        fill(link, KEYS[:3000], SIZE)
        self.until(lambda: self.figure(self.nodes[1], "tier_used_bytes") > 1.5 * limit)
        self.nodes[1].call("CONFIG", "SET", "maxdisk", limit)
        self.until(lambda: self.figure(self.nodes[1], "tier_used_bytes") < 1.1 * limit, 120)
        self.assertGreater(link.call("DBSIZE"), 1500)

    def overfill(self, *lines):
        limit = 70 << 20
        link = self.start(f"maxdisk {limit}", "maxmemory-policy allkeys-lru", *lines)
        keys = range(2 * len(KEYS))
        fill(link, keys, SIZE)
        # All nodes have the same keys, but not equally many of them in memory. The fullest disk decides how many stay.
        self.until(lambda: max(self.figure(node, "tier_used_bytes") for node in self.nodes) < 1.1 * limit)
        self.assertGreater(max(self.figure(node, "tier_used_bytes") for node in self.nodes), 0.8 * limit)
        self.until(lambda: min(self.figure(node, "evicted_keys") for node in self.nodes) > 100)
        self.assertLess(len(wrong_keys(link, keys[-500:], SIZE)), 50)


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        TierCase.server = os.path.abspath(server)
    unittest.main(verbosity=2, warnings="ignore")

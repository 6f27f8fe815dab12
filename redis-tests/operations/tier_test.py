#!/usr/bin/env python3
"""A cluster whose nodes hold more data than memory.

tier_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from linked_case import LinkedCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402
from tier_keys import fill, wrong_keys  # noqa: E402

SERVER = "torc-server"
MEMORY = 48 << 20
SIZE = 20_000
KEYS = range(6000)


class Tier(LinkedCase):
    def start(self, *lines):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 64", f"maxmemory {MEMORY}", *lines),
                                         threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        self.cluster.start_placed()
        return self.link(self.nodes[0].standalone_port)

    def figure(self, node, name):
        return int(node.figures("INFO")[name])

    def test_keys_survive_a_lost_disk_a_failover_and_a_kill_of_all(self):
        link = self.start("maxdisk 1gb")
        fill(link, KEYS, SIZE)
        for node in self.nodes:
            self.until(lambda: self.figure(node, "tier_keys_on_disk") > len(KEYS) / 2)
            self.until(lambda: self.figure(node, "used_memory") < 1.2 * MEMORY)
        self.nodes[2].kill()
        self.nodes[2].wipe()
        self.nodes[2].start()
        fill(link, KEYS[:1000], SIZE, version=1)
        self.cluster.wait_ok()
        self.cluster.wait_placed()
        counts = ("tier_keys_on_disk", "tier_keys_in_memory")
        self.until(lambda: sum(self.figure(self.nodes[2], name) for name in counts) >= len(KEYS))
        for node in self.nodes:
            node.kill()
        for node in self.nodes[1:]:
            node.start()
        self.cluster.wait_ok()
        self.assertIn("are still in the disk tier", self.nodes[1].log())
        link = self.link(self.nodes[2].standalone_port)
        self.assertEqual(wrong_keys(link, KEYS[:1000], SIZE, version=1), [])
        self.assertEqual(wrong_keys(link, KEYS[1000:], SIZE), [])
        self.assertEqual(link.call("DBSIZE"), len(KEYS))
        self.assertEqual(len(set(link.call("KEYS", "*"))), len(KEYS))
        link.call("RENAME", "key:5000", "renamed")
        link.call("PEXPIRE", "renamed", 1)
        link.call("FLUSHALL")
        for node in self.nodes[1:]:
            self.until(lambda: self.figure(node, "tier_used_bytes") == 0)

    def test_a_full_cache_evicts_from_all_copies_and_refuses_no_write(self):
        limit = 70 << 20
        link = self.start(f"maxdisk {limit}", "maxmemory-policy allkeys-lru")
        keys = range(2 * len(KEYS))
        fill(link, keys, SIZE)
        for node in self.nodes:
            self.until(lambda: 0.8 * limit < self.figure(node, "tier_used_bytes") < 1.1 * limit)
        self.assertGreater(min(self.figure(node, "evicted_keys") for node in self.nodes), 100)
        self.assertLess(len(wrong_keys(link, keys[-500:], SIZE)), 50)


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        SERVER = os.path.abspath(server)
    unittest.main(verbosity=2, warnings="ignore")

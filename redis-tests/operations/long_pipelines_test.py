#!/usr/bin/env python3
"""One pipeline of several times maxmemory, over keys that fit: what is on its way must not fill a node.

long_pipelines_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from linked_case import LinkedCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402
from tier_keys import value_of  # noqa: E402

SERVER = "torc-server"
MEMORY = 64 << 20
VALUE = value_of(0, 50_000)
KEY_COUNT = 100
WRITE_COUNT = 3000


class LongPipelines(LinkedCase):
    def overwrite(self, command_for, *lines):
        # With write-copies all no copy falls behind, however busy the machine is.
        cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 4", f"maxmemory {MEMORY}", "write-copies all", *lines),
                                    threads=(1, 2, 1))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        for node in cluster.nodes[:2]:
            link = self.link(node.standalone_port)
            link.send(*(command_for(number % KEY_COUNT) for number in range(WRITE_COUNT)))
            self.assertEqual({str(link.read_item()) for _ in range(WRITE_COUNT)}, {"OK"})
        for node in cluster.nodes:
            self.assertLess(int(node.figures("INFO", "memory")["used_memory_peak"]), MEMORY)

    def test_forwarded_writes(self):
        self.overwrite(lambda number: ("SET", f"key:{number}", VALUE))

    def test_writes_over_several_slots(self):
        self.overwrite(lambda number: ("MSET", f"key:{number}", VALUE, f"other:{number}", number))

    def test_writes_of_available_keys(self):
        self.overwrite(lambda number: ("SET", f"key:{number}", VALUE), "cluster-available-prefix key:")


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        SERVER = os.path.abspath(server)
    unittest.main(verbosity=2, warnings="ignore")

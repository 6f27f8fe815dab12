#!/usr/bin/env python3
"""What available keys cost the other nodes while one is away.

available_away_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

import standalone_test
from available_keys_test import CARTS, AvailableTest
from cluster_under_test import ReplyError
from server_under_test import take_flags


class NodeAway(AvailableTest):
    """Until it is back, deletions are remembered, and hints kept."""

    lines = (*AvailableTest.lines, "cluster-replace-after 600", "cluster-weight 2")

    def test_hints_and_deletions_stay_within_maxmemory(self):
        *up, away = self.cluster.nodes
        limit = max(int(node.figures("INFO")["used_memory"]) for node in up) + (40 << 20)
        for node in up:
            node.call("CONFIG", "SET", "maxmemory", limit, "maxmemory-policy", "noeviction")
        self.write(CARTS[:10])
        away.kill()
        for node in up:
            self.until(lambda node=node: node.figures("INFO")["available_all_nodes_reached"] == "0")
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            for i in range(20_000):
                key = f"cart:{i}:" + "k" * 20_000
                self.all[i % 2].call("SET", key, "v")
                self.all[i % 2].call("DEL", key)
        for node in up:
            self.assertLess(int(node.figures("INFO")["used_memory"]), limit * 1.1)
        self.assertIn(max(int(node.figures("INFO")["available_hint_bytes"]) for node in up), range(1, limit // 3))
        self.assertEqual((self.a.call("GET", CARTS[0]), self.a.call("DEL", CARTS[0])), (CARTS[0].encode(), 1))
        away.start()
        for node in up:
            self.until(lambda node=node: node.figures("INFO")["available_hint_bytes"] == "0")
        self.until(lambda: self.copies() == 2 * 9)


if __name__ == "__main__":
    standalone_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [standalone_test.SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""Scripts on nodes whose shards replicate their own writes.

scripts_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import ClusterClient, ReplyError  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402

# Longer than an election timeout.
STALL_S = 2.5


class Scripts(MovingLeads):
    threads = (1, 2, 4)

    def test_a_node_that_runs_a_long_script_still_leads_and_still_votes(self):
        writer, gone, stalled = self.nodes
        self.rest(gone)
        gone.kill()
        for writer, stalled in ((writer, stalled), (stalled, writer)):
            key, link, runner = self.key_of(writer), self.link(writer.port), self.link(stalled.port)
            leaders = self.leader_ports(writer)
            runner.call("CONFIG", "SET", "busy-reply-threshold", 60_000)
            # Without the third node no write is committed unless the stalled one acknowledges it.
            runner.send(("EVAL", f"local t = os.clock() while os.clock() < t + {STALL_S} do end return 1", 0))
            end, slowest_s = time.monotonic() + STALL_S, 0
            while (began := time.monotonic()) < end:
                count = link.call("INCR", key)
                slowest_s = max(slowest_s, time.monotonic() - began)
            self.assertEqual(runner.read(), 1)
            self.assertLess(slowest_s, STALL_S / 2)
            self.assertEqual(self.leader_ports(writer), leaders)
            self.assertEqual(link.call("INCR", key), count + 1)

    def test_a_script_that_is_run_again_with_all_shards_reaches_the_copies_once(self):
        keys = [f"list:{i}" for i in range(60)]
        client = ClusterClient([node.port for node in self.nodes], 60)
        self.addCleanup(client.close)
        for number, key in enumerate(keys):
            rest = ("return 1", "return redis.call('DBSIZE')", "return redis.call('INCR', KEYS[1])")[number % 3]
            script = f"redis.call('RPUSH', KEYS[1], {number}) {rest}"
            for _ in range(3):  # the first call makes it known
                try:
                    client.call("EVAL", script, 1, key, key=key, retry_unknown=False)
                except ReplyError as error:
                    self.assertIn("WRONGTYPE", str(error))
        self.nodes[2].kill()
        self.assertEqual([client.call("LRANGE", key, 0, -1) for key in keys], [[b"%d" % i] * 3 for i in range(len(keys))])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

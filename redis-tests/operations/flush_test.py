#!/usr/bin/env python3
"""FLUSHALL and FLUSHDB at every node leave no key, although leads move between them.

flush_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class Flush(MovingLeads):
    lines = (*MovingLeads.lines, "cluster-databases 2")

    def fill_both(self):
        for node in self.nodes:
            for db in range(2):
                self.replies(self.link(node.port), ("SELECT", db), *[("SET", i, 1) for i in range(200)])
        self.assertEqual(self.counts(), [200, 200])

    def counts(self):
        return [sum(self.replies(self.link(node.port), ("SELECT", db), ("DBSIZE",))[1] for node in self.nodes) for db in range(2)]

    def test_leads_that_move_to_a_node_that_was_flushed_or_is_not_asked(self):
        first, *others = self.nodes
        self.fill_both()
        own = first.call("DBSIZE")
        first.call("FLUSHDB")
        self.assertEqual(self.counts(), [200 - own, 200])

        self.fill_both()
        for node in others:
            node.call("FLUSHDB")
        self.rest(first)
        self.assertRegex(str(self.replies(self.link(first.port), ("FLUSHALL", "NOW"))[0]), "^ERR syntax")
        first.call("FLUSHDB", "ASYNC")
        self.assertEqual(self.counts(), [0, 200])

        others[0].call("FLUSHALL")
        self.resume(first)
        others[1].call("FLUSHALL")
        self.assertEqual(self.counts(), [0, 0])

    def test_a_node_that_has_just_started_flushes_what_it_has_led(self):
        first, *others = self.nodes
        self.fill_both()
        for node in others:
            node.call("FLUSHALL")
        first.kill(signal.SIGKILL)
        key = next(key for key in range(200) if self.client().call("EXISTS", key))
        self.assertIsNot(self.leader(key), first)
        first.start()
        self.cluster.wait_up()
        self.assertEqual(first.call("FLUSHALL"), "OK")
        self.cluster.wait_placed()
        self.assertEqual(self.counts(), [0, 0])

    def test_a_drained_node_does_not_flush_what_it_has_given_away(self):
        self.cluster.add().start()
        self.cluster.wait_placed()
        self.fill_both()
        last = self.nodes[-1]
        last.call("CLUSTER", "DRAIN")
        self.until(lambda: last.port not in self.leader_ports(last).values(), 60)
        with self.assertRaisesRegex(ReplyError, "drained"):
            last.call("FLUSHALL")
        self.until(lambda: self.counts() == [200, 200])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

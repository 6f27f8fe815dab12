#!/usr/bin/env python3
"""Blocked clients of the standalone port keep their order while the lead of their key moves.

waiter_order_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

WAITERS = 60


class WaiterOrder(MovingLeads):
    def setUp(self):
        self.cluster = StandaloneCluster(cluster_test.SERVER, 3, self.lines)
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        self.nodes = self.cluster.nodes
        self.pusher = self.link(self.nodes[0].standalone_port)

    def test_the_order_outlasts_a_move_before_the_push_and_one_during_the_pops(self):
        kinds = (("BLPOP", "jobs", 0), ("BLPOP", "urgent", "other", "jobs", 0), ("BLMOVE", "jobs", "done", "LEFT", "LEFT", 0))
        waiters = [self.link(self.nodes[i % 3].standalone_port) for i in range(WAITERS)]
        for i, waiter in enumerate(waiters):
            waiter.send(kinds[i // 2 % 3])
            self.until(lambda count=i + 1: b"blocked_clients:%d\r" % count in self.pusher.call("INFO", "clients"))
        former = self.leader("jobs")
        self.rest(former)
        self.resume(former)
        leader = self.leader("jobs")
        self.pusher.call("RPUSH", "jobs", *range(WAITERS))
        self.rest(leader)
        replies = [waiter.read() for waiter in waiters]
        self.assertEqual([int(reply[1] if isinstance(reply, list) else reply) for reply in replies], list(range(WAITERS)))


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""Blocked clients of the standalone port while the lead of their key moves, or their node goes.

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

    def block(self, calls):
        """A client for each pair of node and command, in this order."""
        waiters = []
        for node, command in calls:
            waiters.append(self.link(node.standalone_port))
            waiters[-1].send(command)
            self.until(lambda: b"blocked_clients:%d\r" % len(waiters) in self.pusher.call("INFO", "clients"))
        return waiters

    def test_the_order_outlasts_a_move_before_the_push_and_one_during_the_pops(self):
        kinds = (("BLPOP", "jobs", 0), ("BLPOP", "urgent", "other", "jobs", 0), ("BLMOVE", "jobs", "done", "LEFT", "LEFT", 0))
        waiters = self.block((self.nodes[i % 3], kinds[i // 2 % 3]) for i in range(WAITERS))
        former = self.leader("jobs")
        self.rest(former)
        self.resume(former)
        leader = self.leader("jobs")
        self.pusher.call("RPUSH", "jobs", *range(WAITERS))
        self.rest(leader)
        replies = [waiter.read() for waiter in waiters]
        self.assertEqual([int(reply[1] if isinstance(reply, list) else reply) for reply in replies], list(range(WAITERS)))

    def test_a_waiter_on_a_node_that_has_failed_is_passed_over(self):
        key = self.key_of(self.nodes[0])
        _, second = self.block((self.nodes[i], ("BLPOP", key, 0)) for i in (1, 2))
        self.nodes[1].kill()
        self.pusher.call("RPUSH", key, "job")
        self.assertEqual(second.read(), [key.encode(), b"job"])

    def test_a_node_with_threads_shuts_down_while_clients_wait(self):
        node = self.nodes[2]
        self.block([(node, ("BLPOP", *(f"jobs{i}" for i in range(30)), 0))] * 12)
        node.process.terminate()
        self.assertEqual(node.process.wait(60), 0, node.log()[-3000:])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

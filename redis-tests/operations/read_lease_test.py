#!/usr/bin/env python3
"""With cluster-read-lease no, a strong read does not depend on the leader's clock. With yes, a node notices that its clock has stood still.

read_lease_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
import shifted_clock  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class ReadLease(MovingLeads):
    def test_no_read_is_answered_without_a_majority_although_the_lease_holds(self):
        for leader in self.nodes[:2]:
            self.cluster.wait_placed()
            key, link = self.key_of(leader), self.link(leader.port)
            self.assertEqual(self.replies(link, ("SET", key, 1), ("CONFIG", "SET", "cluster-read-lease", "no"), ("GET", key)),
                             ["OK", "OK", b"1"])
            others = [node.process for node in self.nodes if node is not leader]
            for process in others:
                process.send_signal(signal.SIGSTOP)
            self.until(lambda these=others: all(cluster_test.OneThread.is_suspended(process.pid) for process in these))
            try:
                self.assertNotEqual(self.replies(link, ("GET", key)), [b"1"])
            except ConnectionError:
                pass  # the leader has stepped down
            for process in others:
                process.send_signal(signal.SIGCONT)

    def test_a_node_that_was_paused_with_its_clock_answers_no_read_from_its_old_lease(self):
        paused = self.nodes[0]
        clock = shifted_clock.ShiftedClock(shifted_clock.build(self.cluster.folder), os.path.join(self.cluster.folder, "clock"))
        paused.kill()
        paused.environment = clock.environment
        paused.start()
        self.cluster.wait_placed()
        self.until(lambda: paused.port in self.leader_ports(paused).values())
        key, link = self.key_of(paused), self.link(paused.port)
        self.assertEqual(self.replies(link, ("SET", key, "old"), ("GET", key)), ["OK", b"old"])
        paused.process.send_signal(signal.SIGSTOP)
        began = time.monotonic()
        others = [self.link(node.port) for node in self.nodes[1:]]
        self.until(lambda: any(self.replies(other, ("SET", key, "new")) == ["OK"] for other in others))
        link.send(("GET", key))
        clock.set(0, paused_s=time.monotonic() - began)
        paused.process.send_signal(signal.SIGCONT)
        try:
            self.assertNotEqual(link.read_item(), b"old")
        except ConnectionError:
            pass  # the leader has stepped down
        self.until(lambda: "clock has stood still" in paused.log())


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

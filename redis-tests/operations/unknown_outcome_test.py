#!/usr/bin/env python3
"""A write whose leader is deposed before it commits: its client must not wait for ever.

unknown_outcome_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from linked_case import LinkedCase  # noqa: E402
from paced_load import leader_ports  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"


class UnknownOutcome(LinkedCase):
    def test_the_connection_ends_also_if_the_write_stood_behind_a_forwarded_read(self):
        cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 16",), threads=(1,))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        node, *others = cluster.nodes
        leaders = leader_ports(node)
        by_is_own = {leaders[node.call("CLUSTER", "KEYSLOT", key)] == node.port: key for key in range(100)}
        own, foreign = by_is_own[True], by_is_own[False]
        link = self.link(node.standalone_port)
        link.socket.settimeout(30)
        link.call("GET", foreign)
        for other in others:
            other.process.send_signal(signal.SIGSTOP)
            self.addCleanup(other.process.send_signal, signal.SIGCONT)
            os.waitpid(other.process.pid, os.WUNTRACED)
        link.send(("GET", foreign), ("SET", own, 1))
        received = b""
        while more := link.socket.recv(1000):
            received += more
        self.assertNotIn(b"+OK", received)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

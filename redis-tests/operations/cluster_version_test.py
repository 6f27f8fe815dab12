#!/usr/bin/env python3
"""The cluster's version rises when all members offer more, never falls, and can be held back.

cluster_version_test.py --server PATH [unittest's arguments]

cluster/upgrade_test.py shows that a node of an older release is refused.
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from replicas import await_that  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "build/dev/src/torc-server"
OLDEST, NEWEST = 4, 5
NEEDS_NEWEST = ("POOL", "SET", "pages", "prefix", "page:", "fill-wait", 500, "expire-early", 100)


class Version(unittest.TestCase):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 16",))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes

    def await_version(self, version):
        await_that(lambda: {node.figures()["cluster_version"] for node in self.nodes} == {str(version)}, self.cluster.logs)

    def call(self, *words):
        link = Client(self.nodes[1].standalone_port, 60)
        self.addCleanup(link.close)
        return link.call(*words)

    def test_one_member_holds_it_back_until_it_offers_more(self):
        self.nodes[0].options += ["--cluster-version-max", str(OLDEST)]
        self.cluster.start_placed()
        self.await_version(OLDEST)
        self.assertEqual(self.call("MSET", "a", 1, "b", 2), "OK")
        with self.assertRaisesRegex(ReplyError, f"cluster-version-max below {NEWEST}"):
            self.call(*NEEDS_NEWEST)
        self.nodes[0].call("CONFIG", "SET", "cluster-version-max", NEWEST)
        self.await_version(NEWEST)
        self.assertEqual(self.call(*NEEDS_NEWEST), "OK")
        self.assertIn(f"the cluster's version is now {NEWEST}", self.nodes[2].log())

    def test_it_does_not_fall_when_all_restart_with_a_lower_limit(self):
        self.cluster.start_placed()
        self.await_version(NEWEST)
        # Once a later change of the topology is acknowledged, the version is on disk too.
        self.assertEqual(self.call("ACL", "SETUSER", "somebody"), "OK")
        for node in self.nodes:
            node.kill()
            node.options += ["--cluster-version-max", str(OLDEST)]
        self.cluster.start_placed()
        self.await_version(NEWEST)
        self.assertEqual(self.call(*NEEDS_NEWEST), "OK")

    def test_a_version_that_does_not_exist_is_refused(self):
        self.nodes[0].start()
        self.cluster.wait_up()
        for version in OLDEST - 1, NEWEST + 1:
            with self.assertRaisesRegex(ReplyError, f"between {OLDEST} and {NEWEST}"):
                self.nodes[0].call("CONFIG", "SET", "cluster-version-max", version)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

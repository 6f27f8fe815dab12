#!/usr/bin/env python3
"""Filters, sketches and the rate limiter in a cluster.

sketches_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
KEYS = ("bloom", "cuckoo", "counts", "more counts", "top", "digest", "merged digest")


class Sketches(LinkedCase):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 8",))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes

    def add(self, link, items):
        link.call("BF.MADD", "bloom", *items)
        link.call("TOPK.ADD", "top", *(item % 40 for item in items))
        link.call("MULTI")
        link.call("CF.INSERT", "cuckoo", "ITEMS", *items)
        link.call("CMS.INCRBY", "counts", *(word for item in items for word in (item, 2)))
        link.call("TDIGEST.ADD", "digest", *items)
        link.call("EXEC")
        link.call("CMS.MERGE", "more counts", 2, "counts", "more counts")
        link.call("TDIGEST.MERGE", "merged digest", 1, "digest", "OVERRIDE")

    def copies_of(self, node):
        link = Client(node.port, 30)
        try:
            link.call("READONLY")
            return [link.call("DUMP", key) for key in KEYS]
        except ReplyError:
            return None
        finally:
            link.close()

    def test_all_copies_are_equal_after_a_node_has_lost_its_disk_and_all_have_been_killed(self):
        self.cluster.start_placed()
        link = self.link(self.nodes[0].standalone_port)
        for words in (("BF.RESERVE", "bloom", 0.001, 100_000), ("CF.RESERVE", "cuckoo", 256), ("TOPK.RESERVE", "top", 5),
                      ("CMS.INITBYDIM", "counts", 20_000, 3), ("CMS.INITBYDIM", "more counts", 20_000, 3),
                      ("TDIGEST.CREATE", "digest")):
            self.assertEqual(link.call(*words), "OK")
        self.assertEqual(link.call("CL.THROTTLE", "rate", 2, 1, 3600, 3)[:3], [0, 3, 0])
        self.add(link, range(500))
        self.nodes[2].kill()
        self.nodes[2].wipe()
        self.add(link, range(500, 1000))
        self.nodes[2].start()
        self.cluster.wait_placed()
        self.add(link, range(1000, 1500))
        expected = [link.call("DUMP", key) for key in KEYS]
        for node in self.nodes:
            node.kill()
        self.cluster.start_placed()
        for node in self.nodes:
            self.until(lambda: self.copies_of(node) == expected)
        link = self.link(self.nodes[2].standalone_port)
        self.assertEqual(link.call("BF.MEXISTS", "bloom", 0, 700, 1499, 1500), [1, 1, 1, 0])
        self.assertEqual(link.call("CMS.QUERY", "more counts", 0, 700, 1499), [6, 4, 2])
        self.assertEqual(link.call("TDIGEST.MAX", "merged digest"), b"1499")
        self.assertEqual(link.call("CL.THROTTLE", "rate", 2, 1, 3600)[:3], [1, 3, 0])


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

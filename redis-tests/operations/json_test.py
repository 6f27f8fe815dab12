#!/usr/bin/env python3
"""JSON documents in a cluster.

json_test.py --server PATH [unittest's arguments]
"""
import json
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
KEYS = ("large", "small", "other", "copy")


class Documents(LinkedCase):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 8",), threads=(1, 2, 2))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        self.large = {"rows": [{"n": i, "text": "x" * 40} for i in range(3000)], "names": {}}

    def change(self, link, number):
        names = {f"name {number} {i}": i / 4 for i in range(400)}
        link.call("JSON.MERGE", "large", "$.names", json.dumps(names))
        self.large["names"].update(names)
        link.call("JSON.NUMINCRBY", "large", "$.rows[?@.n < 500].n", 100)
        for row in self.large["rows"]:
            row["n"] += 100 if row["n"] < 500 else 0
        link.call("MULTI")
        link.call("JSON.ARRPOP", "large", ".rows", 7)
        link.call("JSON.ARRAPPEND", "small", "$.list", number)
        self.assertEqual(json.loads(link.call("EXEC")[0]), self.large["rows"].pop(7))
        link.call("JSON.MSET", "small", "$.n", number, "other", "$.n", -number)
        link.call("COPY", "large", "copy", "REPLACE")

    def copies_of(self, node):
        link = Client(node.port, 30)
        try:
            link.call("READONLY")
            return [json.loads(link.call("JSON.GET", key) or "null") for key in KEYS]
        except ReplyError:
            return None
        finally:
            link.close()

    def test_all_copies_are_equal_after_a_node_has_lost_its_disk_and_all_have_been_killed(self):
        self.cluster.start_placed()
        link = self.link(self.nodes[0].standalone_port)
        link.call("JSON.MSET", "large", "$", json.dumps(self.large), "small", "$", '{"list":[]}', "other", "$", "{}")
        self.change(link, 1)
        self.nodes[2].kill()
        self.nodes[2].wipe()
        self.change(link, 2)
        self.nodes[2].start()
        self.cluster.wait_placed()
        self.change(link, 3)
        with self.assertRaisesRegex(ReplyError, "at the root"):
            link.call("JSON.MSET", "small", "$.n", 9, "missing", "$.n", 9)
        for node in self.nodes:
            node.kill()
        self.cluster.start_placed()
        expected = [self.large, {"list": [1, 2, 3], "n": 3}, {"n": -3}, self.large]
        self.until(lambda: all(self.copies_of(node) == expected for node in self.nodes))
        link = self.link(self.nodes[2].standalone_port)
        self.assertEqual(link.call("JSON.MGET", "small", "missing", "other", "large", "$.n"), [b"[3]", None, b"[-3]", b"[]"])


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

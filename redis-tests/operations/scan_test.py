#!/usr/bin/env python3
"""Scans return every element while leads move and nodes restart.

scan_test.py --server PATH [unittest's arguments]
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

NAMES = {b"name:%d" % i for i in range(1500)}
SCANS = (("HSCAN", "{k}hash", 2), ("SSCAN", "{k}set", 1), ("ZSCAN", "{k}zset", 2))


class Scans(MovingLeads):
    holds_leads = False  # one test starts an earlier release

    def page(self, link, words, cursor, found, step=1):
        cursor, items = link.call(*words, cursor, "COUNT", 100)
        self.assertLess(int(cursor), 2**53)
        found += items[::step]
        return cursor

    def finish(self, link, words, cursor, found, step=1):
        while cursor != b"0":
            cursor = self.page(link, words, cursor, found, step)

    def fill_values(self):
        leader = self.leader("{k}")
        leader.call("HSET", "{k}hash", *[word for name in NAMES for word in (name, 1)])
        leader.call("SADD", "{k}set", *NAMES)
        leader.call("ZADD", "{k}zset", *[word for name in NAMES for word in (1, name)])

    def fill_keys(self):
        for node in self.nodes:
            self.replies(self.link(node.port), *[("SET", name, 1) for name in NAMES])

    def copy(self, node):
        link = self.link(node.port)
        link.call("READONLY")
        self.until(lambda: self.read_copy(link, "ZCARD", "{k}zset") == len(NAMES), 60)
        return link

    def test_a_cursor_is_good_on_every_copy(self):
        self.fill_values()
        self.nodes[0].kill()  # it loads the values from its log
        self.nodes[0].start()
        self.cluster.wait_placed()
        self.nodes[1].kill(signal.SIGTERM)  # it gets them from another node
        self.nodes[1].wipe()
        self.nodes[1].start()
        self.cluster.wait_up()
        links = [self.copy(node) for node in self.nodes]
        for *words, step in SCANS:
            found, cursor = [], 0
            for turn in range(100):
                cursor = self.page(links[turn % 3], words, cursor, found, step)
                if cursor == b"0":
                    break
            self.assertEqual(sorted(found), sorted(NAMES))
            # As the last release has them.
            found = []
            self.finish(links[0], words, 2**19 if words[0] == "ZSCAN" else 2**51, found, step)
            self.assertEqual(sorted(found), sorted(NAMES))

    def test_scans_of_all_nodes_return_all_keys(self):
        self.fill_keys()
        first, *others = self.nodes
        found = []
        for node in self.nodes:
            self.finish(self.link(node.port), ["SCAN"], 0, found)
        self.assertEqual(sorted(found), sorted(NAMES))

        # One node after the other, and the last has handed all to those before it.
        found = []
        for node in others:
            self.finish(self.link(node.port), ["SCAN"], 0, found)
        self.rest(first)
        self.finish(self.link(first.port), ["SCAN"], 0, found)
        self.assertEqual(set(found), NAMES)

        # Of a client that does not know the node which takes the lead meanwhile.
        found = []
        cursors = [self.page(self.link(others[0].port), ["SCAN"], 0, found), 0]
        self.resume(first)
        for node, cursor in zip(others, cursors):
            self.finish(self.link(node.port), ["SCAN"], cursor, found)
        self.assertEqual(set(found), NAMES)

    def test_a_scan_goes_on_after_a_restart(self):
        self.fill_keys()
        first, *others = self.nodes
        found, everywhere = [], []
        for node in others:
            self.finish(self.link(node.port), ["SCAN"], 0, found)
        cursor = self.page(self.link(first.port), ["SCAN"], 0, found)
        client, place = self.client(), "0"
        while not everywhere:
            place, everywhere = client.call("CLUSTERSCAN", place, "COUNT", 20)
        first.kill(signal.SIGTERM)
        first.start()
        self.cluster.wait_up()
        while cursor != b"0":
            try:
                cursor = self.page(self.link(first.port), ["SCAN"], cursor, found)
            except ReplyError as error:
                self.assertRegex(str(error), "^TRYAGAIN")
        self.assertEqual(set(found), NAMES)
        self.cluster.wait_placed()
        self.rest(self.leader(place))
        while place != b"0":
            place, keys = client.call("CLUSTERSCAN", place, "COUNT", 100)
            everywhere += keys
        self.assertEqual(sorted(everywhere), sorted(NAMES))


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

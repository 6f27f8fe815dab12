#!/usr/bin/env python3
"""The commands that look into slots, against a Redis or Valkey cluster of one node. What the peer lacks is skipped.

peer_test.py --server PATH --peer PATH [unittest's arguments]
"""
import itertools
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, Cluster, node_port  # noqa: E402
from replicas import Node, await_that  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SLOT = 15495  # of the tag {a}


def reply(link, *words):
    link.send(words)
    answer = link.read_item()
    return f"-{answer}" if isinstance(answer, Exception) else answer


def walk(link, *options):
    cursor, found = b"0", set()
    while True:
        answer = reply(link, "CLUSTERSCAN", cursor, *options)
        if isinstance(answer, str):
            return answer
        cursor = answer[0]
        found.update(answer[1])
        if cursor == b"0":
            return found


class Slots(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cluster = Cluster(SERVER, 1, ("cluster-partitions 64",), (2,))
        cls.addClassCleanup(cluster.stop)
        cluster.start()
        peer = Node(PEER, "--cluster-enabled", "yes")
        peer.port = node_port()
        cls.addClassCleanup(peer.end)
        peer.start()
        peer.ask("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        await_that(lambda: b"cluster_state:ok" in peer.ask("CLUSTER", "INFO"), peer.told)
        cluster.wait_ok()
        cls.links = Client(cluster.nodes[0].port), Client(peer.port)
        for link in cls.links:
            cls.addClassCleanup(link.close)
            for i in range(60):
                link.call("SET", f"key:{i}", i)
                link.call("SADD", f"{{{'aab'[i % 3]}}}:{i}", i)

    def need(self, command):
        if self.links[1].call("COMMAND", "INFO", command) == [None]:
            self.skipTest(f"the peer has no {command}")

    def compare(self, ask, lines):
        for line in lines:
            with self.subTest(line):
                ours, theirs = (ask(link, *line.split()) for link in self.links)
                self.assertTrue(ours == theirs, f"{str(ours)[:200]} != {str(theirs)[:200]}")

    def test_keys_in_a_slot(self):
        slots = (0, SLOT, -1, 16384, "x")
        self.compare(reply, (f"CLUSTER COUNTKEYSINSLOT {slot}" for slot in slots))
        self.compare(reply, (f"CLUSTER GETKEYSINSLOT {slot} {count}" for slot in slots for count in (0, -1, "x")))
        self.compare(lambda *call: set(reply(*call)), [f"CLUSTER GETKEYSINSLOT {SLOT} 9999999999"])

    def test_slot_stats(self):
        self.need("cluster|slot-stats")
        slots = (0, SLOT, 16383, -1, 16384, "x", "")
        orders = ("", "ASC", "desc", "LIMIT 2", "LIMIT 0", "LIMIT 16385", "LIMIT x", "LIMIT", "other")
        lines = [*(f"SLOTSRANGE {first} {last}" for first, last in itertools.product(slots, repeat=2)),
                 *(f"ORDERBY key-count {one} {other}" for one, other in itertools.product(orders, repeat=2)),
                 "SLOTSRANGE 1 2 3", "ORDERBY cpu-usec", "ORDERBY other", "ORDERBY", "other 1"]
        self.compare(reply, (f"CLUSTER SLOT-STATS {line}" for line in lines))

    def test_hot_keys_of_some_slots(self):
        self.need("hotkeys")

        def track(link, *options):
            answer = reply(link, "HOTKEYS", "START", "METRICS", 1, "NET", *options)
            for _ in range(200):
                link.call("GET", "key:1")
                link.call("SCARD", "{a}:0")
            link.call("HOTKEYS", "STOP")
            report = link.call("HOTKEYS", "GET")
            link.call("HOTKEYS", "RESET")
            fields = dict(zip(report[0][::2], report[0][1::2])) if report else {}
            return answer, list(fields), fields.get(b"selected-slots"), sorted(fields.get(b"by-net-bytes", [])[::2])
        self.compare(track, ("", f"SLOTS 1 {SLOT}", f"SAMPLE 2 SLOTS 4 {SLOT} 3 1 2", "SLOTS 1 5", "SLOTS 0", "SLOTS 2 1", "SLOTS 1 x",
                             "SLOTS 1 16384", "SLOTS 2 1 1", "SLOTS 1 1 SLOTS 1 2", "SLOTS", "SLOTS 1 5 6"))

    def test_clusterscan(self):
        self.need("clusterscan")
        self.compare(walk, ("", "COUNT 1", "MATCH key:1*", "MATCH {a}*", "TYPE set", f"SLOT {SLOT}", "SLOT 0",
                            f"MATCH *1 slot {SLOT} TYPE SET COUNT 3", f"MATCH {{b}}* SLOT {SLOT}", "SLOT 16384", "SLOT x", "SLOT",
                            "SLOT 1 SLOT 1", "COUNT 0", "COUNT x", "MATCH", "other 1"))
        self.compare(reply, (f"CLUSTERSCAN {words}" for words in ("", "1", "x", "0-{a}-x", "0-{a}", "0-{a}-0 SLOT 1")))


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    PEER = take_flags(sys.argv, "--peer")[0]
    unittest.main()

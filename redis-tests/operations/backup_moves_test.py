#!/usr/bin/env python3
"""A backup of a cluster whose slots move, or have no leader: it has each key once, or it fails.

backup_moves_test.py --server PATH [unittest's arguments]
"""
import os
import random
import subprocess
import sys
import unittest
from unittest import mock

HERE = os.path.dirname(os.path.abspath(__file__))
UTILS = os.path.join(HERE, "..", "..", "utils")
sys.path[:0] = [os.path.join(HERE, "..", "cluster"), os.path.join(UTILS, "lib")]
import cluster_test  # noqa: E402
from backup import available_keys, one_moment  # noqa: E402
from backup.rdb_stream import BadBackup  # noqa: E402
from copying.link import Address, Login  # noqa: E402
from copying.primaries import Place  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402

STRONG = [b"key:%03d" % number for number in range(100)]
AVAILABLE = [b"cart:%03d" % number for number in range(100)]


def tool(*arguments):
    return [os.path.join(UTILS, "backup"), *arguments, "--server", cluster_test.SERVER]


class Filled(MovingLeads):
    lines = (*MovingLeads.lines, "cluster-available-prefix cart:")

    def setUp(self):
        super().setUp()
        self.nodes.sort(key=lambda node: node.port)  # the order in which they are read
        self.address = Address("127.0.0.1", self.nodes[0].port)
        self.place = Place([self.address], Login())
        client = self.client()
        for key in STRONG + AVAILABLE:
            client.call("SET", key, 1)

    def save_and_check(self, meanwhile, status=0):
        """What the tool says."""
        self.nodes[0].call("SET", self.key_of(self.nodes[0]), random.Random(1).randbytes(300_000))  # more than a pipe holds
        with subprocess.Popen(tool("save", str(self.address), "-"), stdout=subprocess.PIPE, stderr=subprocess.PIPE) as saving:
            data = saving.stdout.read(1000)
            meanwhile()
            self.assertIsNone(saving.poll())
            data += saving.stdout.read()
            told = saving.stderr.read()
        checked = subprocess.run(tool("check", "-"), input=data, stderr=subprocess.PIPE, timeout=60, check=False)
        self.assertEqual((saving.returncode, checked.returncode), (status, status), told + checked.stderr)
        return told + checked.stderr


class Leads(Filled):
    def assert_copied_once(self):
        with mock.patch.object(one_moment, "RETRY_S", 0.5), one_moment.copies_of_one_moment(self.place) as copies:
            data = b"".join(piece for copy in copies for piece in copy)
        self.assertEqual([key for key in STRONG if data.count(key) != 1], [])

    def test_they_may_move_once_the_snapshots_have_begun(self):
        self.assertIn(b"complete: 201 keys in database 0", self.save_and_check(lambda: self.rest(self.nodes[2])))

        with mock.patch.object(one_moment, "_leads_of", return_value=None), self.assertRaisesRegex(BadBackup, "have moved"):
            with one_moment.copies_of_one_moment(self.place):  # as of an earlier release
                self.resume(self.nodes[2])

    def test_it_begins_again_if_they_move_before(self):
        self.rest(self.nodes[2])
        outdated = [self.place.find()]
        begin, find = one_moment._begin, self.place.find

        def begin_late(controls, *others):
            if len(controls) == 2:
                self.resume(self.nodes[2])
            return begin(controls, *others)

        with mock.patch.object(one_moment, "_begin", begin_late), mock.patch.object(one_moment, "PAUSE_MS", 120_000):
            self.assert_copied_once()
        with mock.patch.object(self.place, "find", lambda: outdated.pop() if outdated else find()):
            self.assert_copied_once()


class FourNodes(Filled):
    count = 4
    lines = MovingLeads.lines

    def test_slots_without_a_leader_make_it_fail(self):
        self.rest(self.nodes[2])
        self.rest(self.nodes[3])
        self.nodes[2].kill()
        self.nodes[3].kill()
        self.until(lambda: len(self.leader_ports(self.nodes[0])) < 16384, 60, self.cluster.logs)
        path = os.path.join(self.cluster.folder, "backup")
        saved = subprocess.run(tool("save", str(self.address), path), stderr=subprocess.PIPE, timeout=60, check=False)
        self.assertIn(b"slots have no leader", saved.stderr)
        self.assertEqual((saved.returncode, os.path.exists(path)), (1, False))


class OneCopy(Filled):
    lines = (*Filled.lines, "cluster-copies 1")

    def test_it_fails_if_available_keys_go_to_other_nodes(self):
        def drain():
            self.nodes[2].call("CLUSTER", "DRAIN")
            self.until(lambda: "was drained" in self.nodes[2].log(), 60, self.cluster.logs)
        self.assertRegex(self.save_and_check(drain, status=1), b"slots have moved.*\n.*cut off")

    def drain_many_keys(self):
        leaving = self.nodes[2]
        tag = self.key_of(leaving)
        self.replies(self.link(leaving.port), *(("SET", f"cart:{{{tag}}}{i}", 1) for i in range(10_000)))
        leaving.call("CLUSTER", "DRAIN")
        return leaving

    def test_a_drained_node_is_listed_until_it_has_handed_over_its_available_keys(self):
        leaving = self.drain_many_keys()
        self.until(lambda: len(self.nodes[0].call("CLUSTER", "NODES").splitlines()) == 2, 60, self.cluster.logs)
        self.assertEqual(leaving.figures("INFO", "available")["available_items"], "0")

    def test_it_waits_for_available_keys_that_have_not_followed_their_slots_yet(self):
        leaving = self.drain_many_keys()
        self.until(lambda: all(leaving.port not in self.leader_ports(node).values() for node in self.nodes),
                   60, self.cluster.logs)
        self.assertEqual(available_keys.wait_for_hints(self.place), 0)
        found = available_keys.scan_available(self.place, {0: (b"cart:",)})
        self.assertEqual(len({key for _, keys in found for key in keys}), 10_100)

    def test_it_fails_if_their_only_copy_stays_on_another_node(self):
        tag = self.key_of(self.nodes[2])
        self.nodes[2].kill()
        self.assertEqual(self.client().call("SET", f"cart:{{{tag}}}", 1), "OK")
        self.until(lambda: any(int(node.figures("INFO")["available_hint_bytes"]) for node in self.nodes[:2]),
                   60, self.cluster.logs)
        with mock.patch.object(available_keys, "HINTS_PATIENCE_S", 0.5), self.assertRaisesRegex(BadBackup, "have not reached"):
            available_keys.wait_for_hints(self.place)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

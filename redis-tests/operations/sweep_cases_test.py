#!/usr/bin/env python3
"""utils/bench/sweep.py has a case or an exemption for every command, and its cases work. Nothing is timed.

sweep_cases_test.py --server PATH [unittest's arguments]
"""
import contextlib
import dataclasses
import os
import sys
import unittest

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
sys.path[:0] = [os.path.join(ROOT, "utils", "bench"), os.path.join(ROOT, "redis-tests", "support")]
from cluster_under_test import ReplyError  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from sweeping.case import Case  # noqa: E402
from sweeping.catalog import Catalog  # noqa: E402
from sweeping.setups import ONE, OURS, Launcher  # noqa: E402
from sweeping.templates import SMALL  # noqa: E402
from sweeping.trial import Trial  # noqa: E402

SERVER = os.path.join(ROOT, "build", "dev", "src", "torc-server")
SIZE = dataclasses.replace(SMALL, connection_count=2)
LENGTH_COMMANDS = {"string": "STRLEN", "list": "LLEN", "set": "SCARD", "hash": "HLEN", "zset": "ZCARD", "stream": "XLEN",
                   "array": "ARCOUNT", "vectorset": "VCARD", "trietype0": "FT.SUGLEN"}


def lengths(target):
    """Of all keys. Those of other types count as 1."""
    with contextlib.closing(target.connect(0)) as link:
        return {key: link.call(LENGTH_COMMANDS.get(link.call("TYPE", key), "EXISTS"), key) for key in link.call("KEYS", "*")}


class SweepCases(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.launcher = cls.enterClassContext(Launcher())
        cls.server = cls.launcher.server(OURS, SERVER, "--threads 1")
        cls.catalog = Catalog(cls.server)

    def check(self, target, case):
        with Trial(target, case, SIZE, "resp2") as trial:
            first = lengths(target)
            trial.send(trial.pipelined(3))
            self.assertEqual(lengths(target), first, "the case does not keep its data steady")

    def test_every_command_has_a_case_or_an_exemption(self):
        self.assertEqual(self.catalog.gaps(), [], "see utils/bench/sweeping/")

    def test_the_cases_of_a_server_get_no_error_and_keep_their_data_steady(self):
        for case in (case for case in self.catalog.cases if not case.cluster):
            with self.subTest(case.title):
                self.check(self.server, case)

    def test_the_cases_of_a_cluster_get_no_error_and_keep_their_data_steady(self):
        cluster = self.launcher.cluster(SERVER, (*ONE, "cluster-copies 1"), node_count=1)
        for case in (case for case in self.catalog.cases if case.cluster):
            with self.subTest(case.title):
                self.check(cluster, case)

    def test_a_faulty_case_is_noticed(self):
        self.assertRaisesRegex(ReplyError, "WRONGTYPE", self.check, self.server, Case("LLEN <set>"))
        self.assertRaisesRegex(ReplyError, "WRONGTYPE", self.check, self.server, Case("EXEC", before="MULTI ; LLEN <set>"))
        self.assertRaisesRegex(AssertionError, "steady", self.check, self.server, Case("LPUSH <list> new"))
        self.assertRaisesRegex(AssertionError, "steady", self.check, self.server, Case("LPOP <list>"))


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""What a single server has acknowledged stays, unless it is told otherwise.

defaults_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from replicas import await_that  # noqa: E402
from server_in_folder import FolderTest, run_tests  # noqa: E402
from shipped import CONF  # noqa: E402

SHIPPED = os.path.abspath(os.path.join(CONF, "torc.conf"))


def figure(link, name):
    return link.ask("INFO", "everything").decode().split(f"\n{name}:")[1].split("\r")[0]


class Defaults(FolderTest):
    def test_a_write_survives_a_kill_with_no_file_and_with_the_shipped_one(self):
        for count, config in enumerate((None, SHIPPED, None), 1):
            self.assertEqual(self.start(config=config).ask("INCR", "starts"), count)
            self.stop(signal.SIGKILL)

    def test_no_log_is_kept_where_it_is_not_wanted(self):
        for args in (("--save", ""), ("--appendonly", "no")):
            self.assertEqual(figure(self.start(*args, config=SHIPPED), "aof_enabled"), "0")
            self.stop(signal.SIGKILL)

    def test_the_newer_of_log_and_snapshot_is_loaded(self):
        link = self.start()
        link.ask("SET", "k", "saved")
        link.ask("SAVE")
        link.ask("SET", "k", "logged")
        self.stop(signal.SIGKILL)
        link = self.start("--appendonly", "no")
        self.assertEqual(link.ask("GET", "k"), b"logged")
        link.ask("SET", "k", "saved again")
        link.ask("SAVE")
        self.stop(signal.SIGKILL)
        self.assertEqual(self.start().ask("GET", "k"), b"saved again")

    def test_memory_is_limited_unless_the_limit_is_0(self):
        machine = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE")
        self.assertTrue(0 < int(figure(self.start(config=SHIPPED), "maxmemory")) < machine)
        self.stop()
        self.assertEqual(figure(self.start("--maxmemory", "0"), "maxmemory"), "0")

    def test_a_cluster_does_not_start_with_less_durability_than_a_line_asks_for(self):
        self.assertIn("appendfsync", self.refuses("--cluster-enabled", "yes", "--cluster-durability", "none",
                                                  "--appendfsync", "always"))

    def test_a_replica_keeps_its_data_when_its_primary_returns_with_less(self):
        replica = FolderTest()
        replica.setUp()
        self.addCleanup(replica.doCleanups)
        primary = self.start("--save", "", "--repl-diskless-sync-delay", "0")
        port = str(primary.socket.getpeername()[1])
        primary.ask("SET", "k", "v")
        copy = replica.start("--save", "", "--replicaof", "127.0.0.1", port)
        await_that(lambda: figure(copy, "master_link_status") == "up", replica.told)
        self.stop(signal.SIGKILL)
        self.launch("--save", "", "--port", port)
        replica.wait_told("it has restarted with less data")
        self.assertEqual(copy.ask("GET", "k"), b"v")


if __name__ == "__main__":
    run_tests()

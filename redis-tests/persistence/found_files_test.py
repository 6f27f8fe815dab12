#!/usr/bin/env python3
"""Files that a server finds in its directory when it starts: other servers' logs and snapshots, damaged ones, none.

found_files_test.py --server PATH [unittest's arguments]   Only the standard library is used.

The files are written here, byte by byte, as the servers named in each test write them.
"""
import os
import resource
import shutil
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from server_in_folder import FolderTest, run_tests  # noqa: E402

LOG = ("--appendonly", "yes", "--appendfsync", "always")
MANIFEST = "appendonlydir/appendonly.aof.manifest"


def command(*words):
    parts = [word if isinstance(word, bytes) else str(word).encode() for word in words]
    return b"*%d\r\n" % len(parts) + b"".join(b"$%d\r\n%s\r\n" % (len(part), part) for part in parts)


def text(word):
    return bytes([len(word)]) + word.encode()


def snapshot(keys, fields=b""):
    """An RDB file of Redis 5 with strings, without a checksum."""
    records = b"".join(b"\x00" + text(key) + text(value) for key, value in keys.items())
    return b"REDIS0009" + fields + b"\xfe\x00" + records + b"\xff" + bytes(8)


class LogTest(FolderTest):
    def put_log(self, content):
        """Into the directory of the log, as a base."""
        self.put("appendonlydir/appendonly.aof", content)
        self.put(MANIFEST, b"file appendonly.aof seq 1 type b\n")


class LogsOfOthers(LogTest):
    def test_one_file_of_redis_6(self):
        self.put("appendonly.aof", command("SELECT", 0) + command("SET", "a", 1) + command("SET", "b", 2))
        link = self.start(*LOG)
        self.assertEqual(link.ask("MGET", "a", "b"), [b"1", b"2"])
        self.assertIn("appendonly.aof", self.told())
        self.assertFalse(os.path.exists(self.path("appendonly.aof")))
        link.ask("SET", "c", 3)
        for how in (signal.SIGKILL, signal.SIGTERM):
            self.stop(how)
            self.assertEqual(self.start(*LOG).ask("MGET", "a", "b", "c"), [b"1", b"2", b"3"])

    def test_one_file_that_a_power_loss_kept_from_moving(self):
        os.makedirs(self.path("appendonlydir"))
        self.put(MANIFEST, b"file appendonly.aof seq 1 type b\n")
        self.put("appendonly.aof", command("SET", "a", 1))
        self.assertEqual(self.start(*LOG).ask("GET", "a"), b"1")

    def test_a_snapshot_with_commands_behind_it(self):
        content = snapshot({"a": "1", "b": "2"}) + command("SELECT", 0) + command("SET", "c", 3)
        self.put("appendonly.aof", content)
        self.assertEqual(self.start(*LOG).ask("MGET", "a", "b", "c"), [b"1", b"2", b"3"])
        self.stop()
        self.assertEqual(self.start(*LOG).ask("DBSIZE"), 3)

    def test_a_torn_end_behind_a_snapshot(self):
        self.put_log(snapshot({"a": "1"}) + command("SET", "b", 2) + command("SET", "c", 3)[:-5])
        self.assertEqual(self.start(*LOG).ask("MGET", "a", "b", "c"), [b"1", b"2", None])
        self.stop()
        self.assertEqual(self.start(*LOG).ask("DBSIZE"), 2)

    def test_what_fails_is_told_with_place_and_reason(self):
        self.put_log(command("SET", "a", "x") + command("INCR", "a") + command("SET", "b", 2))
        self.assertEqual(self.start(*LOG, "--hide-user-data-from-log", "no").ask("DBSIZE"), 2)
        self.assertRegex(self.told(), r"appendonly\.aof, offset 27: INCR a: ERR value is not an integer")

    def test_a_database_that_is_not_there(self):
        self.put_log(command("SET", "a", 0) + command("SELECT", 20) + command("SET", "a", 20))
        self.assertIn("databases", self.refuses(*LOG))
        self.assertEqual(self.start(*LOG, "--databases", "32").ask("GET", "a"), b"0")

    def test_names_of_rename_command(self):
        self.put_log(command("PUT", "a", 1) + command("SET", "b", 2))
        self.assertIn("rename-command", self.refuses(*LOG))
        self.put("redis.conf", b"rename-command SET PUT\n")
        self.assertEqual(self.start(*LOG, config="redis.conf").ask("MGET", "a", "b"), [b"1", b"2"])


class FirstLog(FolderTest):
    """`appendonly yes` where only a snapshot was kept before."""

    def test_it_begins_with_the_snapshot(self):
        link = self.start("--save", "3600 1", "--appendonly", "no")
        link.ask("SET", "old", "world")
        link.ask("SAVE")
        self.stop()
        link = self.start(*LOG, "--save", "3600 1")
        self.assertEqual(link.ask("GET", "old"), b"world")
        self.assertIn("There is no append only file yet", self.told())
        link.ask("SET", "new", 1)
        self.stop(signal.SIGKILL)
        os.remove(self.path("dump.rdb"))
        self.assertEqual(self.start(*LOG).ask("MGET", "old", "new"), [b"world", b"1"])

    def test_a_shutdown_waits_for_the_base_of_a_log_that_was_just_switched_on(self):
        link = self.start("--save", "")
        link.ask("SET", "k", "v")
        link.socket.sendall(b"CONFIG SET appendonly yes\r\nSHUTDOWN\r\n")
        self.assertEqual(self.process.wait(30), 0)
        self.assertEqual(self.start("--appendonly", "yes").ask("GET", "k"), b"v")

    def test_a_shutdown_is_refused_if_that_base_cannot_be_written(self):
        link = self.start("--save", "")
        link.ask("SET", "k", os.urandom(200_000))
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (100_000, 100_000))
        link.ask("CONFIG", "SET", "appendonly", "yes")
        with self.assertRaisesRegex(RuntimeError, "Errors trying to SHUTDOWN"):
            link.ask("SHUTDOWN")
        self.assertIn("Writing initial AOF, can't exit", self.told())

    def test_a_file_that_cannot_be_read_stops_the_start(self):
        self.put("dump.rdb", b"REDIS0009 and nonsense")
        self.assertIn("dump.rdb", self.refuses(*LOG))
        self.assertEqual(self.read("dump.rdb"), b"REDIS0009 and nonsense")

    def test_with_nothing_there_it_begins_empty(self):
        link = self.start(*LOG)
        link.ask("SET", "a", 1)
        self.stop(signal.SIGKILL)
        self.assertEqual(self.start(*LOG).ask("DBSIZE"), 1)


@unittest.skipUnless(shutil.which("redis-server"), "redis-server is not installed")
class OnesOwnLog(LogTest):
    def test_a_redis_went_on_in_it(self):
        zeros = bytes(2000)
        for before in ((), ("a",)):
            with self.subTest(written=before):
                link = self.start(*LOG)
                for key in before:
                    link.ask("SET", key, 1)
                self.stop()
                link = self.start(*LOG, binary="redis-server")
                for key in "bcd":
                    link.ask("SET", key, zeros)
                self.stop()
                link = self.start(*LOG)
                self.assertEqual(link.ask("MGET", "b", "c", "d"), [zeros] * 3)
                self.assertEqual(link.ask("DBSIZE"), 3 + len(before))
                link.ask("FLUSHALL")
                self.stop()
                shutil.rmtree(self.path("appendonlydir"))


class EndsWhileLoading(LogTest):
    def test_a_flush_in_a_log_that_cannot_be_read_empties_no_snapshot(self):
        self.put("dump.rdb", snapshot({"precious": "1"}))
        self.put_log(command("SET", "a", 1) + command("FLUSHALL") + command("NOSUCHCOMMAND"))
        self.refuses(*LOG, "--save", "3600 1")
        self.assertEqual(self.read("dump.rdb"), snapshot({"precious": "1"}))

    def test_half_of_a_log_is_not_saved_over_a_snapshot(self):
        self.put("dump.rdb", snapshot({"precious": "1"}))
        self.put_log(command("SET", "a", 1) * 1_000_000)
        self.launch(*LOG, "--save", "3600 1")
        self.wait_told("Loading DB")
        self.stop()
        if "Ready to accept" in self.told():
            self.skipTest("it was loaded before the signal came")
        self.assertEqual(self.read("dump.rdb"), snapshot({"precious": "1"}))


if __name__ == "__main__":
    run_tests()

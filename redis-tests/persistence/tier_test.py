#!/usr/bin/env python3
"""A server with more data than memory: its folder through restarts, kills, damage and a full disk.

tier_test.py --server PATH [unittest's arguments]
"""
import contextlib
import glob
import itertools
import os
import resource
import shutil
import signal
import socket
import sys
import types
import unittest.mock

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import server_in_folder  # noqa: E402
from cluster_under_test import Client, ReplyError  # noqa: E402
from disk_faults import SlowDisks  # noqa: E402
from replicas import await_that  # noqa: E402
from server_under_test import Server  # noqa: E402
from tier_keys import fill, info_of, value_of, wrong_keys  # noqa: E402

MEMORY = 24 << 20
TIER = ("--maxmemory", str(MEMORY), "--maxdisk", "1gb", "--threads", "1", "--appendonly", "no")
SIZE = 20_000
KEYS = range(3000)
KEPT = "are still in the disk tier"


class Tier(server_in_folder.FolderTest):
    def serve(self, *args):
        if os.path.exists(self.path("log")):
            os.remove(self.path("log"))
        self.port = self.start(*args).socket.getpeername()[1]
        link = Client(self.port, 60)
        self.addCleanup(link.close)
        return link

    def filled(self, *args):
        link = self.serve(*TIER, *args)
        fill(link, KEYS, SIZE)
        self.assertGreater(int(info_of(link, "tier")["tier_keys_on_disk"]), len(KEYS) / 2)
        return link

    def assert_whole(self, link):
        self.assertEqual(link.call("DBSIZE"), len(KEYS))
        self.assertEqual(wrong_keys(link, KEYS, SIZE), [])

    def tier_files(self, pattern):
        return glob.glob(self.path("tier/" + pattern))

    def test_a_buffer_that_fills_the_memory_refuses_writes_only_if_it_stays(self):
        link = self.serve(*TIER)
        with socket.create_connection(("127.0.0.1", self.port)) as slow:
            slow.sendall(b"*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n$%d\r\n%s" % (MEMORY + 1, bytes(MEMORY)))
            await_that(lambda: int(info_of(link)["used_memory"]) > MEMORY, self.told)
            fill(link, KEYS[:10], SIZE)

            def is_refused():
                link.send(("SET", "k", "v"))
                return "OOM" in str(link.read_item())
            await_that(is_refused, self.told)
        self.assertEqual(wrong_keys(link, KEYS[:10], SIZE), [])

    def test_a_start_keeps_the_tier_and_does_without_it(self):
        link = self.filled("--threads", "2")
        self.assert_whole(link)
        await_that(lambda: int(info_of(link)["used_memory"]) < 1.1 * MEMORY, self.told)
        info = info_of(link)
        self.assertEqual(info["tier_read_errors"], "0")
        self.assertGreater(float(info["tier_disk_hit_ratio"]), 0.5)
        self.stop()
        self.assert_whole(self.serve(*TIER, "--threads", "2", "--save", ""))
        self.assertIn(KEPT, self.told())
        self.stop()
        self.put(os.path.relpath(self.tier_files("kept-*/tables")[0], self.directory), b"TORCTIER3 and then nonsense")
        link = self.serve(*TIER, "--save", "")
        self.assertIn("What the disk tier has kept cannot be used", self.told())
        self.assertLess(int(info_of(link)["used_memory"]), 1.5 * MEMORY)
        self.assert_whole(link)
        self.stop()
        self.assert_whole(self.serve("--save", ""))
        self.assertIn("of the disk tier is not needed", self.told())

    def test_reads_do_not_fill_the_memory_while_the_disk_takes_no_writes(self):
        machine = types.SimpleNamespace(environment={}, folder=self.directory)
        SlowDisks([machine], self.directory, "/tier/")
        with unittest.mock.patch.dict(os.environ, machine.environment):
            link = self.filled("--threads", "2")
        SlowDisks.set(machine, 20)
        stall_count = int(info_of(link)["tier_write_stalls"])
        for first in range(0, len(KEYS) // 2, 50):
            self.assertEqual(wrong_keys(link, KEYS[first:first + 50], SIZE), [])
            self.assertLess(int(info_of(link)["used_memory"]), 1.5 * MEMORY)
        self.assertGreater(int(info_of(link)["tier_write_stalls"]), stall_count)

    def test_a_kill_loses_no_write_and_brings_no_key_back_from_the_kept_tier(self):
        link = self.filled("--appendonly", "yes", "--auto-aof-rewrite-percentage", "0", "--save", "")
        link.call("BGREWRITEAOF")
        await_that(lambda: info_of(link, "persistence")["aof_rewrites"] == "1", self.told)
        fill(link, KEYS[:500], SIZE, version=1)
        link.call("DEL", *(f"key:{number}" for number in KEYS[500:600]))
        for is_kept in (True, False):
            self.stop(signal.SIGKILL)
            if not is_kept:
                shutil.rmtree(self.path("tier"))
            link = self.serve(*TIER, "--appendonly", "yes")
            self.assertEqual(KEPT in self.told(), is_kept)
            self.assertEqual(wrong_keys(link, KEYS[:500], SIZE, version=1), [])
            self.assertEqual(wrong_keys(link, KEYS[500:], SIZE), list(KEYS[500:600]))
            self.assertEqual(link.call("DBSIZE"), len(KEYS) - 100)

    def test_another_servers_folder_is_not_believed(self):
        link = self.serve(*TIER, "--dbfilename", "other.rdb", "--tier-dir", "other")
        fill(link, KEYS, SIZE, version=1)
        self.stop()
        self.filled()
        self.stop()
        self.assert_whole(self.serve(*TIER, "--tier-dir", "other"))
        self.assertIn("The disk tier does not have this snapshot's keys", self.told())

    def test_a_collection_larger_than_memory_is_refused_and_named(self):
        link = self.filled("--save", "", "--hide-user-data-from-log", "no")
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            for count in KEYS:
                link.call("RPUSH", "huge", value_of(count, SIZE))
        self.wait_told("cannot go to the disk tier, such as 'huge'")
        self.assertEqual(link.call("LLEN", "huge"), count)
        self.assertEqual(wrong_keys(link, range(0, len(KEYS), 10), SIZE), [])

    def damage_all_values(self, link):
        link.call("SAVE")
        for path in self.tier_files("live/*.blob"):
            with open(path, "r+b") as file:
                file.seek(100)
                file.write(bytes(os.path.getsize(path) - 200))

    def test_a_query_that_cannot_read_a_document_fails(self):
        link = self.serve(*TIER)
        link.call("FT.CREATE", "index", "SCHEMA", "n", "NUMERIC")
        for number in KEYS:
            link.call("HSET", f"key:{number}", "n", number, "body", value_of(number, SIZE))
        self.damage_all_values(link)
        for query in (("FT.SEARCH", "index", "@n:[0 500]", "LIMIT", 0, 500), ("FT.AGGREGATE", "index", "*", "LOAD", 1, "body")):
            with self.assertRaisesRegex(ReplyError, "^IOERR"):
                link.call(*query)
        self.assertEqual(link.call("FT.SEARCH", "index", "*", "LIMIT", 0, 0), [len(KEYS)])

    def test_a_replica_that_cannot_read_a_changed_key_takes_a_new_copy(self):
        primary = Server(server_in_folder.SERVER, "--repl-diskless-sync-delay", "0")
        self.addCleanup(primary.stop)
        link = Client(primary.port, 60)
        self.addCleanup(link.close)
        fill(link, KEYS, SIZE)
        copy = self.serve(*TIER, "--replicaof", "127.0.0.1", str(primary.port))
        await_that(lambda: info_of(copy, "replication")["master_link_status"] == "up", self.told)
        self.damage_all_values(copy)
        link.call("EVAL", "for n = 0, 499 do redis.call('PEXPIRE', 'key:' .. n, 1e9) end", 0)
        self.wait_told("Taking a new copy")
        self.assertEqual(link.call("WAIT", 1, 30_000), 1)
        self.assert_whole(copy)
        self.assertEqual(info_of(copy, "keyspace")["db0"].split(",")[1], "expires=500")

    def test_damaged_files_give_errors_until_a_restart(self):
        link = self.filled()
        self.damage_all_values(link)
        link.send(*(("GET", f"key:{number}") for number in KEYS))
        replies = [link.read_item() for _ in KEYS]
        errors = [reply for number, reply in zip(KEYS, replies) if reply != value_of(number, SIZE)]
        self.assertEqual({str(error).split()[0] for error in errors}, {"IOERR"})
        self.assertIn("The disk tier cannot be read", self.told())
        self.stop(signal.SIGKILL)
        self.assert_whole(self.serve(*TIER))

    def test_damage_that_a_compaction_meets_is_named_and_gone_after_a_restart(self):
        small = ("--maxmemory", "10mb", "--maxdisk", "1gb", "--threads", "1", "--save", "", "--maxmemory-policy", "allkeys-lru")
        link = self.serve(*small)
        fill(link, range(30_000), 400)
        link.call("SAVE")
        for first in range(30_000, 500_000, 2000):
            # Again and again, since a compaction may be done with a file already.
            with contextlib.suppress(FileNotFoundError):
                with open(max(self.tier_files("live/*.sst"), key=os.path.getsize), "r+b") as file:
                    file.seek(20_000)
                    file.write(b"damage")
            fill(link, range(first, first + 2000), 400)
            if info_of(link, "tier")["tier_status"] == "failing":
                break
        self.wait_told("A file of the disk tier is damaged")
        self.stop(signal.SIGKILL)
        link = self.serve(*small)
        self.assertNotIn(KEPT, self.told())
        self.assertEqual(wrong_keys(link, range(0, 30_000, 10), 400), [])

    def test_a_read_without_a_descriptor_fails_alone(self):
        self.filled()
        self.stop()
        link = self.serve(*TIER, "--save", "")
        script = "for i = 0, tonumber(ARGV[1]) do redis.call('STRLEN', 'key:' .. i) end"
        link.call("EVAL", script, 0, 9)  # UBSan needs descriptors when it first meets a class
        limits = resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE)
        resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, (3, limits[1]))
        with self.assertRaisesRegex(ReplyError, "^IOERR"):
            link.call("EVAL", script, 0, 1999)
        resource.prlimit(self.process.pid, resource.RLIMIT_NOFILE, limits)
        self.assert_whole(link)
        self.assertEqual(info_of(link, "tier")["tier_status"], "ok")
        self.assertTrue(self.tier_files("kept-*/tables"))

    def test_a_short_reply_over_many_cold_keys_takes_little_memory(self):
        link = self.filled("--save", "")
        keys = [f"key:{number}" for number in KEYS]
        link.call("RPUSH", "ids", *KEYS)
        self.assertEqual(link.call("EXISTS", *keys), len(keys))
        self.assertEqual(len(link.call("SORT", "ids", "BY", "key:*->field", "LIMIT", 0, 1)), 1)
        lengths = "local n = 0 for _, key in ipairs(KEYS) do n = n + redis.call('STRLEN', key) end return n"
        self.assertEqual(link.call("EVAL", lengths, len(keys), *keys), len(keys) * SIZE)
        self.assertEqual(link.call("UNLINK", *keys), len(keys))
        self.assertLess(int(info_of(link)["used_memory_peak"]), 1.5 * MEMORY)

    def test_an_index_that_fills_the_memory_makes_a_cache_evict_its_documents(self):
        link = self.serve("--maxmemory", "10mb", "--maxdisk", "1gb", "--maxmemory-policy", "allkeys-lru", "--save", "")
        link.call("FT.CREATE", "ix", "PREFIX", 1, "doc:", "SCHEMA", "t", "TAG")
        for first in range(0, 6000, 100):
            link.send(*(("HSET", f"doc:{i}", "t", ",".join(f"tag{i}x{j}" for j in range(30))) for i in range(first, first + 100)))
            self.assertEqual([link.read_item() for _ in range(100)], [1] * 100)
        await_that(lambda: int(info_of(link)["evicted_keys"]) > 0, self.told)  # it may begin only after the last write
        await_that(lambda: int(info_of(link)["used_memory"]) < 10.5 * (1 << 20), self.told)
        await_that(lambda: link.call("FT.SEARCH", "ix", "*", "LIMIT", 0, 0) == [link.call("DBSIZE")], self.told)
        self.assertGreater(link.call("DBSIZE"), 300)

    def test_a_full_disk_refuses_writes_until_there_is_room(self):
        link = self.filled("--save", "")
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
        count = len(KEYS)
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            for count in range(len(KEYS), 3 * len(KEYS)):
                link.call("SET", f"key:{count}", value_of(count, SIZE))
        self.wait_told("The disk tier cannot be written")
        self.assertEqual(link.call("DEL", "key:0"), 1)
        self.assertEqual(wrong_keys(link, range(0, count, 10), SIZE), [0])
        resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
        self.wait_told("The disk tier can be written again")
        fill(link, range(count, count + 1000), SIZE)
        self.assertEqual(wrong_keys(link, range(count + 1000), SIZE), [0])
        fill(link, range(count + 1000), SIZE, version=1)
        link.call("SAVE")
        self.stop(signal.SIGKILL)
        self.assertEqual(wrong_keys(self.serve(*TIER, "--save", ""), range(count + 1000), SIZE, version=1), [])
        self.assertIn(KEPT, self.told())

    def test_the_tier_goes_on_after_each_of_many_full_disks(self):
        link = self.filled("--save", "", "--maxmemory-policy", "allkeys-lru")

        def has_status_after_writes(status):
            link.send(*(("SET", f"more:{next(numbers)}", value_of(0, SIZE)) for _ in range(50)))
            for _ in range(50):
                link.read_item()
            return info_of(link, "tier")["tier_status"] == status
        numbers = itertools.count()
        for _ in range(4):
            resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (100_000, resource.RLIM_INFINITY))
            await_that(lambda: has_status_after_writes("failing"), self.told)
            tried = int(info_of(link, "server")["uptime_in_seconds"]) + 2  # by then its first try to go on has failed
            await_that(lambda: int(info_of(link, "server")["uptime_in_seconds"]) >= tried, self.told)
            resource.prlimit(self.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY, resource.RLIM_INFINITY))
            await_that(lambda: info_of(link, "tier")["tier_status"] == "ok", self.told)

    def test_a_lower_maxdisk_evicts_and_a_flush_frees_the_files(self):
        link = self.filled("--save", "")
        link.call("CONFIG", "SET", "maxdisk", "10mb")
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            link.call("SET", "more", 1)
        self.wait_told("writes get OOM")
        link.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        await_that(lambda: int(info_of(link, "tier")["tier_used_bytes"]) <= 10 << 20, self.told)
        self.assertEqual(link.call("DBSIZE") + int(info_of(link, "stats")["evicted_keys"]), len(KEYS))
        with self.assertRaisesRegex(ReplyError, "switched on or off by a restart"):
            link.call("CONFIG", "SET", "maxdisk", 0)
        link.call("FLUSHALL")
        await_that(lambda: int(info_of(link, "tier")["tier_file_bytes"]) < 5 << 20, self.told)

    def test_a_replica_has_a_tier_of_its_own(self):
        link = self.filled("--save", "")
        replica = Server(server_in_folder.SERVER, *TIER, "--replicaof", "127.0.0.1", str(self.port))
        self.addCleanup(replica.stop)
        copy = Client(replica.port, 60)
        self.addCleanup(copy.close)
        await_that(lambda: info_of(copy, "replication")["master_link_status"] == "up", self.told)
        # It falls behind by more than its memory.
        replica.process.send_signal(signal.SIGSTOP)
        try:
            fill(link, KEYS, SIZE, version=1)
        finally:
            replica.process.send_signal(signal.SIGCONT)
        self.assertEqual(link.call("WAIT", 1, 30_000), 1)
        self.assertLess(int(info_of(copy, "memory")["used_memory"]), 1.5 * MEMORY)
        self.assertLess(int(info_of(copy, "tier")["tier_blocking_reads"]), len(KEYS) / 10)
        self.assertEqual(wrong_keys(copy, KEYS, SIZE, version=1), [])

    def test_encrypted_files_show_no_key_and_no_value(self):
        self.put("key", b"ab" * 32)
        os.chmod(self.path("key"), 0o600)
        encrypted = ("--encryption-key-file", self.path("key"))
        self.filled(*encrypted)
        self.stop()
        for path in self.tier_files("*/*"):
            content = self.read(path)
            self.assertFalse(b"key:1" in content or value_of(1, SIZE)[:30] in content, path)
        self.assert_whole(self.serve(*TIER, *encrypted))
        self.assertIn(KEPT, self.told())

    def test_a_client_that_has_sent_all_is_heard_to_the_end(self):
        self.serve(*TIER, "--tier-debug-spill", "all")
        with socket.create_connection(("127.0.0.1", self.port), timeout=30) as client:
            client.sendall(b"INCR n\r\nINCR n\r\nINCR n\r\n")
            client.shutdown(socket.SHUT_WR)
            self.assertEqual(client.makefile("rb").read(), b":1\r\n:2\r\n:3\r\n")

    def test_settings_that_cannot_work_are_refused(self):
        self.assertIn("maxdisk needs maxmemory", self.refuses("--maxdisk", "1gb", "--maxmemory", "0"))
        self.put("file", b"")
        self.assertIn("cannot use tier-dir 'file'", self.refuses(*TIER, "--tier-dir", "file"))
        other = Server(server_in_folder.SERVER, *TIER)
        self.addCleanup(other.stop)
        self.assertIn("another server is using it", self.refuses(*TIER, "--tier-dir", other.directory + "/tier"))


if __name__ == "__main__":
    server_in_folder.run_tests()

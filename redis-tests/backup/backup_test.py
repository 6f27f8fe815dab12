#!/usr/bin/env python3
"""utils/backup: what it saves of a server comes back, and what is damaged does not.

backup_test.py --server PATH [--peer redis-server]
"""
import fcntl
import os
import random
import re
import shutil
import socket
import subprocess
import sys
import tempfile
import threading
import time
import unittest
from unittest import mock

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
sys.path.insert(0, os.path.join(HERE, "..", "..", "utils", "lib"))
import dataset  # noqa: E402
import replicas  # noqa: E402
from backup import pieces, survey  # noqa: E402
from cluster_under_test import Cluster, ClusterClient  # noqa: E402
from copying import link as tool_link  # noqa: E402
from link import Link  # noqa: E402
from redis_cluster import RedisCluster  # noqa: E402
from replicas import NodesTest, await_that, run_tests  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402
from transfers import Transfers  # noqa: E402

BACKUP = os.path.join(HERE, "..", "..", "utils", "backup")
MANUAL = os.path.join(HERE, "..", "..", "conf", "manual", "BACKUP.md")
# In place of the client of an object storage, whose bucket is a folder.
FAKE_AWS = '''#!/bin/bash
from=${3/s3:\\/\\//} to=${4/s3:\\/\\//}
if [[ $2 == mv ]]; then mv "$from" "$to"; else cat "$from" >"$to"; fi
'''
# Runs a program, and says what it syncs and renames.
TRACE_SYNCS = """
import os, runpy, sys
def traced(call, name):
    return lambda *args: (print(call.__name__, name(args[-1])), call(*args))
os.fsync, os.rename = traced(os.fsync, lambda file: os.readlink(f"/proc/self/fd/{file}")), traced(os.rename, str)
sys.argv.pop(0)
runpy.run_path(sys.argv[0], run_name="__main__")
"""


def place(node):
    return f"127.0.0.1:{node.port}"


class Backups(NodesTest):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="torc-backup-test-")
        self.addCleanup(shutil.rmtree, self.folder)
        self.file = os.path.join(self.folder, "backup")
        self.key = os.path.join(self.folder, "key")
        with open(self.key, "w", encoding="ascii") as file:
            file.write("0123456789abcdef" * 4 + "\n")

    def run_tool(self, command, *args, status=0, **options):
        """What it says."""
        done = subprocess.run([BACKUP, command, *args, "--server", replicas.SERVER], stderr=subprocess.PIPE, timeout=60, check=False,
                              **options)
        self.assertEqual(done.returncode, status, done.stderr)
        return done.stderr.decode()

    def filled(self, binary):
        node = self.node(binary)
        dataset.fill(node.link, random.Random(2), keys=5)
        node.ask("FUNCTION", "LOAD", "#!lua name=mine\nredis.register_function('f', function() return 7 end)")
        return node

    def assert_same(self, one, other):
        self.assertEqual(dataset.content(one.link), dataset.content(other.link))
        self.assertEqual(other.ask("FCALL", "f", 0), 7)


class SingleBackupTest(Backups):
    def test_all_types_come_back(self):
        for binary in (replicas.PEER, replicas.SERVER):
            source, target = self.filled(binary), self.node()
            self.run_tool("save", place(source), self.file)
            self.run_tool("restore", self.file, place(target))
            self.assert_same(source, target)

    def test_through_a_pipe_with_a_key(self):
        source, target = self.filled(replicas.PEER), self.node()
        with open(self.file, "wb") as file:
            self.run_tool("save", place(source), "-", "--key-file", self.key, stdout=file)
        with open(self.file, "rb") as file:
            self.run_tool("restore", "-", place(target), "--key-command", f"cat {self.key}", stdin=file)
        self.assert_same(source, target)

    def test_it_has_one_moment_of_a_server_that_is_written_to(self):
        source = self.node()
        source.ask("DEBUG", "POPULATE", 200000)
        done = threading.Event()

        def write():
            link, number = Link(source.port), 0
            while not done.is_set():
                number += 1
                link.ask("MSET", "first", number, "key:100", number, "last", number)
        writer = threading.Thread(target=write)
        writer.start()
        try:
            self.run_tool("save", place(source), self.file)
        finally:
            done.set()
            writer.join()
        target = self.node()
        self.run_tool("restore", self.file, place(target))
        values = target.ask("MGET", "first", "key:100", "last")
        self.assertEqual(len(set(values)), 1, values)
        self.assertLess(int(values[0]), int(source.ask("GET", "last")))

    def test_what_is_damaged_is_refused_and_nothing_deleted(self):
        source, target = self.filled(replicas.PEER), self.node()
        target.ask("SET", "precious", 1)
        for options in ((), ("--key-file", self.key)):
            self.run_tool("save", place(source), self.file, *options)
            with open(self.file, "rb") as file:
                right = file.read()
            flipped = bytearray(right)
            flipped[len(right) // 2] ^= 4
            for wrong, cause in ((right[:-1], "cut off"), (right[:len(right) // 2], "cut off"), (flipped, "damaged"),
                                 (right[1:], "no backup")):
                with open(self.file, "wb") as file:
                    file.write(wrong)
                told = self.run_tool("restore", self.file, place(target), "--replace", *options, status=1)
                self.assertRegex(told, cause)
                self.assertEqual(target.ask("KEYS", "*"), [b"precious"], told)

    def test_a_lost_or_wrong_key_is_named(self):
        source = self.node()
        source.ask("SET", "secret", "Rumpelstiltskin")
        self.run_tool("save", place(source), self.file, "--key-file", self.key)
        with open(self.file, "rb") as file:
            self.assertNotIn(b"Rumpel", file.read())
        self.assertIn("is encrypted", self.run_tool("check", self.file, status=1))
        wrong = ("--key-command", f"tr 0-9 9 < {self.key}")
        self.assertIn("not the key", self.run_tool("check", self.file, *wrong, status=1))
        self.assertIn("failed with status 3", self.run_tool("check", self.file, "--key-command", "exit 3", status=1))
        self.assertIn("1 keys in database 0", self.run_tool("check", self.file, "--key-file", self.key))

    def test_what_the_target_has_is_deleted_only_when_asked(self):
        source, target = self.node(), self.node()
        source.ask("SET", "a", 1)
        target.ask("SET", "b", 1)
        self.run_tool("save", place(source), self.file)
        self.assertIn("--replace", self.run_tool("restore", self.file, place(target), status=1))
        self.assertEqual(target.ask("KEYS", "*"), [b"b"])
        self.run_tool("restore", self.file, place(target), "--replace")
        self.assertEqual(target.ask("KEYS", "*"), [b"a"])

    def test_a_server_that_dies_leaves_no_backup(self):
        source = self.node()
        source.ask("DEBUG", "POPULATE", 300000, "key", 500)
        tool = subprocess.Popen([BACKUP, "save", place(source), self.file], stderr=subprocess.PIPE)
        unfinished = self.file + ".unfinished"
        await_that(lambda: os.path.exists(unfinished) and os.path.getsize(unfinished) > 0, source.told)
        source.kill()
        self.assertIn(b"closed the connection", tool.communicate(timeout=30)[1])
        self.assertEqual(tool.returncode, 1)
        self.assertEqual(os.listdir(self.folder), ["key"])

    def test_the_manuals_uploads_keep_the_last_backup_when_the_server_is_down(self):
        with open(MANUAL, encoding="utf-8") as manual:
            scripts = re.findall(r"\n\n((?:    set .*\n)?    torc-admin backup .* aws .*)", manual.read())
        self.assertGreater(len(scripts), 0)
        os.mkdir(os.path.join(self.folder, "backups"))
        os.symlink(os.path.join(os.path.dirname(BACKUP), "torc-admin"), os.path.join(self.folder, "torc-admin"))
        with open(os.open(os.path.join(self.folder, "aws"), os.O_WRONLY | os.O_CREAT, 0o700), "w", encoding="ascii") as file:
            file.write(FAKE_AWS)
        for script in scripts:
            source = self.node()
            source.ask("SET", "a", 1)
            for is_up in (True, False):
                done = subprocess.run(["bash", "-c", script.replace("127.0.0.1:6379", place(source))], cwd=self.folder, timeout=60,
                                      env={**os.environ, "PATH": self.folder + ":" + os.environ["PATH"]}, check=False)
                self.assertIn("1 keys", self.run_tool("check", os.path.join(self.folder, "backups", "torc"), "--key-file", self.key))
                self.assertEqual(done.returncode == 0, is_up)
                source.kill()

    def test_the_file_is_synced_then_renamed_and_its_folder_synced(self):
        folder = os.path.realpath(self.folder)
        told = subprocess.check_output([sys.executable, "-c", TRACE_SYNCS, BACKUP, "save", place(self.node()), "backup"], cwd=folder,
                                       text=True, timeout=60)
        self.assertEqual(told.splitlines(), [f"fsync {folder}/backup.unfinished", "rename backup", f"fsync {folder}"])

    def test_two_backups_do_not_share_a_file(self):
        source = self.node()
        with open(self.file + ".unfinished", "wb", buffering=0) as other:
            fcntl.flock(other, fcntl.LOCK_EX)
            other.write(bytes(9999))
            self.assertIn("another backup", self.run_tool("save", place(source), self.file, status=1))
            self.assertEqual(os.path.getsize(other.name), 9999)
        self.run_tool("save", place(source), self.file)
        self.run_tool("check", self.file)

    def test_formats_are_read_or_named(self):
        module = b"\xf7\x81" + bytes(8) + b"\x02\x02\x00"
        for content, status, text in ((b"VALKEY080\x16\x01h\x01\x01f\x01v" + b"\xff" * 8, 0, "1 keys"),
                                      (b"VALKEY081\x16\x01h\x01\x01f\x01v" + b"\xff" * 8, 0, "1 keys"),
                                      (b"VALKEY081\x17\x01k", 1, "key 'k' holds a path hash"),
                                      (b"VCS\x01\x01\x00\x01", 1, "rdbcompression yes"),
                                      (b"REDIS0010" + module, 0, "module 'AAAAAAAAA' keeps beside the keys is left out"),
                                      (b"REDIS0099", 1, "version 0099"), (b"REDIS0014\x63\x01k", 1, "key 'k' holds"),
                                      (b"TORCBAK9", 1, "format TORCBAK9")):
            with open(self.file, "wb") as file:
                file.write(content + b"\xff" + bytes(8))
            self.assertIn(text, self.run_tool("check", self.file, status=status))

    @unittest.skipUnless("TORC_VALKEY_9_1" in os.environ, "the variable names a valkey-server")
    def test_a_valkey_whose_fields_have_deadlines(self):
        for diskless in ("yes", "no"):
            source, target = self.node(os.environ["TORC_VALKEY_9_1"], "--repl-diskless-sync", diskless), self.node()
            source.ask("HSETEX", "hash", "EX", 9999, "FIELDS", 1, "a", 1)
            self.run_tool("save", place(source), self.file)
            self.run_tool("restore", self.file, place(target))
            self.assertEqual(*(node.ask("HPEXPIRETIME", "hash", "FIELDS", 1, "a") for node in (source, target)))
            self.run_tool("save", place(target), self.file)
            self.run_tool("restore", self.file, place(source), "--replace")
            self.assertEqual(*(node.ask("HPEXPIRETIME", "hash", "FIELDS", 1, "a") for node in (source, target)))

    def test_a_copy_that_was_begun_for_another_is_not_taken(self):
        source = self.node()
        source.ask("DEBUG", "POPULATE", 500000)
        other, ours = (socket.create_connection(("127.0.0.1", source.port), 60) for _ in range(2))
        with other, ours, other.makefile("rb") as others_lines, ours.makefile("rb") as lines:
            other.sendall(b"PSYNC ? -1\r\n")
            next(line for line in others_lines if line.startswith(b"+FULLRESYNC"))
            ours.sendall(b"SET written-before 1\r\nREPLCONF rdb-only 1\r\nSYNC\r\n")
            size = next(int(line[1:]) for line in lines if line.startswith(b"$"))
            self.assertEqual(lines.read(size).count(b"written-before"), 1)

    def test_a_log_up_to_a_chosen_second(self):
        source, target = self.node(None, "--appendonly", "yes", "--aof-timestamp-enabled", "yes"), self.node()
        source.ask("SET", "a", "right")
        moment = int(time.time()) + 1
        await_that(lambda: time.time() > moment + 1, source.told)
        source.ask("SET", "a", "a mistake")
        source.kill()
        log = os.path.join(source.directory, "appendonlydir")
        self.run_tool("restore", log, place(target), "--until", str(moment))
        self.assertEqual(target.ask("GET", "a"), b"right")
        self.run_tool("restore", log, place(target), "--replace")
        self.assertEqual(target.ask("GET", "a"), b"a mistake")


class ClusterBackupTest(Backups):
    def cluster(self, *lines):
        cluster = Cluster(replicas.SERVER, lines=lines, threads=(1,))
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.wait_ok()
        await_that(cluster.is_settled, cluster.logs)
        return cluster

    def test_from_a_cluster(self):
        cluster, target = self.cluster(), self.node()
        client = ClusterClient([node.port for node in cluster.nodes])
        self.addCleanup(client.close)
        for number in range(1000):
            client.call("SET", f"key:{number}", number)
        for options in ((), ("--key-file", self.key)):
            self.run_tool("save", place(cluster.nodes[1]), self.file, *options)
            self.assertIn("1,000 keys in database 0", self.run_tool("check", self.file, *options))
        self.run_tool("restore", self.file, place(target), "--key-file", self.key)
        values = target.ask("MGET", *[f"key:{number}" for number in range(1000)])
        self.assertEqual(values, [b"%d" % number for number in range(1000)])

    def test_available_keys_come_back_into_a_cluster_and_a_server(self):
        cluster, single = self.cluster("cluster-available-prefix cart:", "cluster-partitions 16"), self.node()
        cluster.wait_placed()
        client = ClusterClient([node.port for node in cluster.nodes])
        self.addCleanup(client.close)
        subprocess.run([BACKUP, "save", place(cluster.nodes[0]), self.file, "--server", "none-is-needed-yet"], timeout=60, check=True)
        far_ms = 4102444800000
        for command in (("SET", "cart:empty", ""), ("SET", "cart:text", "a", "PXAT", far_ms), ("INCRBY", "cart:count", 7),
                        ("SADD", "cart:set", *range(1200)), ("PEXPIREAT", "cart:set", far_ms), ("HSET", "cart:hash", "a", 1, "b", 2),
                        ("HPEXPIREAT", "cart:hash", far_ms, "FIELDS", 1, "b"), ("ZADD", "cart:zset", 0.1, "x", "-inf", "y"),
                        ("SET", "cart:gone", 1), ("DEL", "cart:gone")):
            client.call(*command)
        context = client.call("GETVERSIONS", "cart:text")[0]
        for value in ("", "b c", "a"):
            client.call("SETVERSION", "cart:text", context, value, "KEEPTTL")

        def seen(ask):
            return [ask("GET", "cart:empty"), ask("GET", "cart:text"), ask("PEXPIRETIME", "cart:text"), ask("GET", "cart:count"),
                    sorted(ask("SMEMBERS", "cart:set")), ask("PEXPIRETIME", "cart:set"), ask("HMGET", "cart:hash", "a", "b"),
                    ask("HPEXPIRETIME", "cart:hash", "FIELDS", 2, "a", "b"), ask("ZRANGE", "cart:zset", 0, -1, "WITHSCORES"),
                    ask("EXISTS", "cart:gone"), ask("GET", "strong")]

        def of_cluster(*words):
            return client.call("QUORUM", words[1], "R", "strong", *words)
        client.call("SET", "strong", "s")
        before = seen(of_cluster)
        self.run_tool("save", place(cluster.nodes[0]), self.file)
        self.assertIn("7 keys in database 0", self.run_tool("check", self.file))
        self.assertIn("1 keys with concurrent values", self.run_tool("restore", self.file, place(single)))
        self.assertEqual((seen(single.ask), single.ask("DBSIZE")), (before, 7))
        for command in (("DEL", "strong"), ("SADD", "cart:set", "later"), ("INCR", "cart:count"), ("SET", "cart:gone", 2)):
            client.call(*command)
        self.assertIn("available keys already", self.run_tool("restore", self.file, place(cluster.nodes[1]), status=1))
        self.assertIn("7 keys are restored", self.run_tool("restore", self.file, place(cluster.nodes[1]), "--replace"))
        self.assertEqual(seen(of_cluster), before)
        self.assertCountEqual(client.call("GETVERSIONS", "cart:text")[1], [b"a", b"", b"b c"])

    def test_all_nodes_are_of_one_moment(self):
        cluster, target = self.cluster(), self.node()
        cluster.wait_placed()
        client = ClusterClient([node.port for node in cluster.nodes])
        self.addCleanup(client.close)
        tool = subprocess.Popen([BACKUP, "save", place(cluster.nodes[0]), self.file])
        written = 0
        while tool.poll() is None:
            client.call("SET", f"key:{written}", 1)
            written += 1
        self.assertEqual(tool.returncode, 0)
        self.run_tool("restore", self.file, place(target))
        kept = sorted(int(key[4:]) for key in target.ask("KEYS", "*"))
        self.assertTrue(0 < len(kept) <= written)
        self.assertEqual(kept, list(range(len(kept))))

    def test_no_transaction_is_in_it_in_part(self):
        cluster, target = StandaloneCluster(replicas.SERVER), self.node()
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        with Transfers(cluster) as transfers:
            for _ in range(4):
                transfers.await_more()
                self.run_tool("save", place(cluster.nodes[0]), self.file)
                self.run_tool("restore", self.file, place(target), "--replace")
                self.assertEqual(sum(int(value or 0) for value in target.ask("MGET", *transfers.accounts)), 0)
        self.assertGreater(target.ask("DBSIZE"), 0)

    def test_keys_that_move_meanwhile_are_noticed(self):
        cluster = RedisCluster(replicas.PEER)
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.nodes[0].ask("DEBUG", "POPULATE", 200000)
        tool = subprocess.Popen([BACKUP, "save", place(cluster.nodes[0]), "-"], bufsize=0, stdout=subprocess.PIPE,
                                stderr=subprocess.PIPE)
        first = tool.stdout.read(1000)  # it waits for the rest to be read
        cluster.nodes[0].ask("SET", "key:0", 1)
        cluster.move_slot(cluster.nodes[0].ask("CLUSTER", "KEYSLOT", "key:0"), lambda: None)
        rest, told = tool.communicate(timeout=30)
        self.assertIn(b"slots have moved", told)
        with open(self.file, "wb") as file:
            file.write(first + rest)
        self.assertIn("cut off", self.run_tool("check", self.file, status=1))

    def test_many_small_keys_are_compared_by_their_payloads_whatever_bytes_they_have(self):
        for odd in ((), (b"", b"\r\n", b"a\r\n$1\r\nb", b"\r\n-ERR", b"\r\n:1", b"{", b"-1")):
            source, single, cluster = self.node(), self.node(), self.cluster()
            source.ask("DEBUG", "POPULATE", 2000)
            for number, text in enumerate((b"plain", *odd)):
                source.ask("SET", text, text, "PXAT", 4_000_000_000_000 + number)
                source.ask("HSET", b"hash" + text, text, text)
            self.run_tool("save", place(source), self.file)
            for nodes in ([single], cluster.nodes):
                self.run_tool("restore", self.file, place(nodes[0]))
                if nodes == [single] and not odd:
                    self.assertNotIn("cmdstat_get", single.info("commandstats"))
                copied = {}
                for node in nodes:
                    copied.update(dataset.content(Link(node.port), (0,)))
                self.assertEqual(copied, dataset.content(source.link, (0,)))
            self.assertEqual(single.ask("PEXPIRETIME", "plain"), 4_000_000_000_000)

    def test_a_target_that_refuses_dump_is_compared_by_other_commands(self):
        source, target = self.filled(replicas.SERVER), self.node()
        self.run_tool("save", place(source), self.file)
        target.ask("ACL", "SETUSER", "default", "-dump")
        self.run_tool("restore", self.file, place(target))
        self.assertIn("cmdstat_get", target.info("commandstats"))
        self.assert_same(source, target)

    def test_into_a_cluster(self):
        source = self.node(replicas.PEER)
        for number in range(3000):
            source.link.send("SET", f"key:{number}", number)
        for number in range(3000):
            source.link.read()
        self.run_tool("save", place(source), self.file)
        cluster = self.cluster()
        self.run_tool("restore", self.file, place(cluster.nodes[1]))
        copied = {}
        for node in cluster.nodes:
            copied.update(dataset.content(Link(node.port), (0,)))
        self.assertEqual(copied, dataset.content(source.link, (0,)))


class WholeBackupTest(Backups):
    """All of a backup arrives, or nothing does."""

    def cluster(self, kind, *lines):
        cluster = kind(replicas.SERVER, count=1, lines=("cluster-partitions 16", "cluster-copies 1", *lines), threads=(1,))
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.wait_ok()
        return cluster.nodes[0]

    def assert_refused(self, target, link, cause):
        link.ask("SET", "precious", 1)
        self.assertRegex(self.run_tool("restore", self.file, place(target), "--replace", status=1), cause)
        self.assertEqual(link.ask("KEYS", "*"), [b"precious"])

    def test_the_databases_of_a_standalone_port_come_back_at_either_port(self):
        node = self.cluster(StandaloneCluster, "cluster-available-prefix cart:")
        link, standalone = Link(node.standalone_port), f"127.0.0.1:{node.standalone_port}"
        link.ask("SET", "cart:1", "available")
        for db in (0, 1, 9):
            link.ask("SELECT", db)
            link.ask("HSET", "key", "db", db)
        link.ask("FT.CREATE", "index", "SCHEMA", "db", "NUMERIC")
        link.ask("FT.ALIASADD", "alias", "index")
        before = dataset.content(link)
        for source, target in ((place(node), standalone), (standalone, place(node))):
            self.run_tool("save", source, self.file)
            link.ask("SET", "later", 1)
            self.assertIn("4 keys are restored", self.run_tool("restore", self.file, target, "--replace"))
            self.assertEqual(dataset.content(link), before)
            self.assertEqual(link.ask("FT.SEARCH", "alias", "*", "NOCONTENT"), [1, b"key"])
        link.ask("SELECT", 0)
        link.ask("DEL", "key", "cart:1")
        self.assertIn("2 keys already", self.run_tool("restore", self.file, place(node), status=1))

    def test_what_a_cluster_would_refuse_is_found_before_it_is_emptied(self):
        source, target = self.node(), self.cluster(Cluster, "cluster-available-prefix cart:")
        for commands, cause in (([("RPUSH", "cart:list", 1)], "the type list"),
                                ([("SET", "cart:large", "x" * 600_000)], "512 KB"),
                                ([("FT.CREATE", "all", "SCHEMA", "a", "TAG")], "cover available keys"),
                                ([("SET", "a", 0), ("SELECT", 1), ("SET", "a", 1)], "no database 1; no node has a standalone")):
            for command in (("FLUSHALL",), *commands):
                source.ask(*command)
            self.run_tool("save", place(source), self.file)
            self.assert_refused(target, Link(target.port), cause)

    def test_what_a_server_would_refuse_is_found_before_it_is_emptied(self):
        source, redis = self.node(), self.node(replicas.PEER)
        small = self.node(None, "--maxmemory", "16mb", "--user", "default", "on", "nopass", "+@all", "~p*")
        for command, target, cause in ((("ARSET", "precious", 0, "Redis 7 has no arrays"), redis, "its type is array"),
                                       (("FT.CREATE", "index", "SCHEMA", "a", "TAG"), redis, "not take the index"),
                                       (("SET", "other", 1), small, "NOPERM"),
                                       (("SET", "plenty", os.urandom(17 << 20)), small, "maxmemory")):
            source.ask("FLUSHALL")
            source.ask(*command)
            self.run_tool("save", place(source), self.file)
            self.assert_refused(target, target.link, cause)

    def test_a_backup_is_read_in_small_pieces(self):
        source, said, held = self.filled(replicas.SERVER), [], {}
        for number in range(100):
            source.ask("HSETEX", f"due:{number}", "EX", 9999, "FIELDS", 1, "field", "x" * 5000)
        source.ask("FT.CREATE", "index", "SCHEMA", "a", "TAG")

        def visit(address):
            link = tool_link.Link(address)
            link.ask("SELECT", dataset.DATABASES[-1])
            held[len(held)] = keys = link.ask("KEYS", "due:*")
            self.assertTrue(all(link.ask("HTTL", key, "FIELDS", 1, "field")[0] > 0 for key in keys))
            link.close()
        with mock.patch.object(pieces, "PIECE_BYTES", 400_000), mock.patch.object(pieces, "PROGRESS_S", 0):
            backup = pieces.Pieces(replicas.SERVER, self.folder, said.append)
            self.run_tool("save", place(source), backup.add_file())
            contents = survey.survey(backup, visit)
        self.assertEqual(contents.keys, len(dataset.content(source.link)))
        self.assertEqual((len(contents.functions), len(contents.definitions)), (1, 1))
        self.assertEqual(sum(map(len, held.values())), 100)
        self.assertLess(max(map(len, held.values())), 80)
        self.assertEqual(said[-1], f"100 %: checked {contents.keys:,} keys")

    def test_damage_in_the_last_piece_is_found_before_the_target_is_emptied(self):
        source, target = self.node(), self.node()
        for number in range(24):
            source.ask("SET", number, os.urandom(1 << 20))
        self.run_tool("save", place(source), self.file)
        with open(self.file, "r+b") as file:
            file.seek(-100, os.SEEK_END)
            file.write(bytes(8))
        self.assert_refused(target, target.link, "checksum")


if __name__ == "__main__":
    run_tests(sys.argv[:])

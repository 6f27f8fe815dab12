#!/usr/bin/env python3
"""utils/import: what a server has, and what is written to it meanwhile, arrives in a cluster.

import_test.py --server PATH [--peer redis-server] [-k PATTERN]
"""
import os
import random
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
import dataset  # noqa: E402
import replicas  # noqa: E402
from certificates import Certificates  # noqa: E402
from cluster_under_test import Cluster, ClusterClient  # noqa: E402
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402
from redis_cluster import RedisCluster  # noqa: E402
from replicas import NodesTest, await_that, run_tests  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

IMPORT = os.path.join(HERE, "..", "..", "utils", "import")
MANUAL = os.path.join(HERE, "..", "..", "conf", "manual", "IMPORT.md")

# Servers that are newer than Debian's, where the environment names them.
NEWER = [os.environ[name] for name in ("TORC_REDIS_8_8", "TORC_VALKEY_9_1") if name in os.environ]


class Run:
    """The program, at work."""

    def __init__(self, test, source, target, *options, **environment):
        self.output = tempfile.TemporaryFile()
        self.process = subprocess.Popen([IMPORT, f"127.0.0.1:{source}", f"127.0.0.1:{target}", *options],
                                        stdin=subprocess.DEVNULL, stderr=self.output, env={**os.environ, **environment})
        test.addCleanup(self.end)

    def end(self):
        if self.process.poll() is None:
            self.process.kill()
            self.process.wait()
        self.output.close()

    def told(self):
        return os.pread(self.output.fileno(), 1 << 20, 0).decode()

    def await_told(self, text):
        await_that(lambda: text in self.told() or self.process.poll() is not None, self.told)
        assert text in self.told(), self.told()

    def cut_over(self, is_right=True):
        """`is_right`: the copy was, so that nothing had to be copied again at the end. None: it may have been."""
        self.process.send_signal(signal.SIGUSR1)
        told = self.wait()
        assert is_right is None or ("copied again" in told.partition("changes follow")[2]) != is_right, told
        return told

    def wait(self):
        """What it said; it has to end well."""
        await_that(lambda: self.process.poll() is not None, self.told, 60)
        assert self.process.returncode == 0, self.told()
        assert "clients may move" in self.told(), self.told()
        return self.told()

    def refusal(self):
        assert self.process.wait(30) == 1, self.told()
        return self.told()


class Writer:
    """Writes random commands of all types, until it is told to stop."""

    def __init__(self, test, source, seed):
        self.link, self.rng = Link(source.port), random.Random(seed)
        self.done = threading.Event()
        self.thread = threading.Thread(target=self.write, daemon=True)
        self.written = 0
        self.thread.start()
        test.addCleanup(self.stop, source)

    def write(self):
        try:
            while not self.done.is_set():
                self.link.send(*self.command())
                self.link.read()
                self.written += 1
        except OSError:
            pass  # the test has ended the server

    def stop(self, source):
        """Its last command may be waiting for the end of the pause."""
        self.done.set()
        try:
            source.ask("CLIENT", "UNPAUSE")
        except OSError:
            pass
        self.thread.join()

    def command(self):
        rng = self.rng
        number, word = rng.randrange(300), dataset.word(rng)
        return rng.choice((
            ("SET", f"string:{number}", word), ("APPEND", f"string:{number}", "x"), ("SETEX", f"string:{number}", 9999, word),
            ("LPUSH", f"list:{number}", word), ("RPOP", f"list:{number}"),
            ("LMOVE", f"list:{number}", "list:1", "LEFT", "LEFT"),
            ("SADD", f"set:{number}", word), ("SPOP", f"set:{number}"), ("SUNIONSTORE", f"set:{number}", "set:1", "set:2"),
            ("HSET", f"hash:{number}", word, "x"), ("HINCRBY", f"hash:{number}", "n", 1), ("HDEL", f"hash:{number}", word),
            ("ZADD", f"zset:{number}", rng.random(), word), ("ZPOPMIN", f"zset:{number}"),
            ("XADD", f"stream:{number % 9}", "MAXLEN", 50, "*", "field", word), ("XTRIM", f"stream:{number % 9}", "MAXLEN", 5),
            ("XGROUP", "CREATE", f"stream:{number % 9}", f"group:{number % 2}", 0, "MKSTREAM"),
            ("XREADGROUP", "GROUP", f"group:{number % 2}", "me", "COUNT", 2, "STREAMS", f"stream:{number % 9}", ">"),
            ("DEL", f"string:{number}"), ("UNLINK", f"zset:{number}"), ("RENAME", f"hash:{number}", f"hash:{number + 1}"),
            ("EXPIRE", f"set:{number}", 9999), ("PERSIST", f"set:{number}"), ("PEXPIRE", f"list:{number}", 1),
        ))


def dump_calls(node):
    """Those that named a key of another node included."""
    told = re.search(r"^calls=(\d+),.*rejected_calls=(\d+)", node.info("commandstats").get("cmdstat_dump", ""))
    return int(told[1]) + int(told[2]) if told else 0


def content_of_cluster(cluster):
    found = {}
    for node in cluster.running():
        found.update(dataset.content(Link(node.port), (0,)))
    return found


class IntoCluster(NodesTest):
    """Of three nodes, which the tests of a class share: each replaces what the one before has left."""

    @classmethod
    def setUpClass(cls):
        cls.cluster = Cluster(replicas.SERVER, threads=(1, 2, 1))
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.start()
        cls.cluster.wait_ok()

    def run_import(self, source, *options, also=None, **environment):
        ports = f"{source.port},127.0.0.1:{also.port}" if also else source.port
        return Run(self, ports, self.cluster.nodes[0].port, "--replace", *options, **environment)

    def limit_memory(self, size):
        for node in self.cluster.nodes:
            Link(node.port).ask("CONFIG", "SET", "maxmemory", size)

    def assert_same(self, *sources):
        expected = {}
        for source in sources:
            expected.update(dataset.content(source.link, (0,)))
        copied = content_of_cluster(self.cluster)
        self.assertEqual(expected.keys() ^ copied.keys(), set())
        self.assertGreater(len(expected), 0)
        for place, entry in expected.items():
            self.assertEqual(copied[place], entry, place)


class ClusterImportTest(IntoCluster):
    def written_to_meanwhile(self, source):
        writer = Writer(self, source, 1)
        run = self.run_import(source, "--verify")
        run.await_told("changes follow")
        before = writer.written
        await_that(lambda: writer.written > before + 2000, run.told)
        run.cut_over()
        self.assert_same(source)

    def test_all_types_come_from_a_redis_that_is_written_to(self):
        self.written_to_meanwhile(self.node(replicas.PEER))

    def test_all_types_come_from_its_like(self):
        self.written_to_meanwhile(self.node())

    def test_a_copy_that_is_not_the_same_is_noticed(self):
        source = self.node(replicas.PEER)
        dataset.fill(source.link, random.Random(1), keys=3)
        for db in dataset.DATABASES[1:]:
            source.ask("SELECT", db)
            source.ask("FLUSHDB")
        source.ask("SELECT", 0)
        source.ask("XADD", "stream", "1-1", "a", "b")
        source.ask("SET", "due", 1, "EX", 9999)
        client = ClusterClient([node.port for node in self.cluster.nodes])
        self.addCleanup(client.close)
        run = self.run_import(source, "--verify")
        run.await_told("changes follow")
        harms = (("APPEND", "string:1", "x"), ("RPUSH", "list:1", "x"), ("SADD", "set:1", "more"),
                 ("HSET", "hash:1", "more", "x"), ("ZADD", "zset:1", -1, "more"), ("XADD", "stream", "*", "more", "x"),
                 ("EXPIREAT", "due", 10**10))
        for harm in harms:
            client.call(*harm)
        self.assertIn(f"different keys: {len(harms)}, b'due' for one", run.cut_over(is_right=False))
        self.assert_same(source)
        source.ask("CLIENT", "UNPAUSE")
        run = self.run_import(source)
        run.await_told("changes follow")
        client.call("SET", "too many", 1)
        self.assertIn("all are copied again", run.cut_over(is_right=False))
        self.assert_same(source)

    def test_what_names_no_key_is_followed(self):
        source = self.node(replicas.PEER)
        source.ask("DEBUG", "POPULATE", 3000)
        source.ask("XADD", "stream", "1-1", "a", "b")
        run = self.run_import(source)
        run.await_told("changes follow")
        source.ask("XGROUP", "CREATE", "stream", "group", 0)
        source.ask("XREADGROUP", "GROUP", "group", "me", "STREAMS", "stream", ">")
        run.cut_over()
        self.assert_same(source)

        source.ask("CLIENT", "UNPAUSE")
        run = self.run_import(source)
        run.await_told("changes follow")
        source.ask("FLUSHALL")
        source.ask("SET", "last", 1)
        run.cut_over()
        self.assert_same(source)


class TroubleImportTest(IntoCluster):
    def test_servers_that_fail_on_the_way(self):
        source = self.node(replicas.PEER, "--appendonly", "yes")
        source.ask("DEBUG", "POPULATE", 20000, "key", 10)
        run = self.run_import(source)
        run.await_told("changes follow")
        source.ask("DEL", "key:1")
        source.kill()
        source.start()
        source.ask("SET", "key:2", "after the restart")
        run.await_told("is lost")
        victim = self.cluster.nodes[2]
        victim.kill()
        for number in range(100):
            source.ask("SET", f"key:{number}", "while a node of the cluster is gone")
        run.cut_over(is_right=None)  # a node may not know yet what it leads when its keys are looked for
        self.assert_same(source)
        victim.start()
        self.cluster.wait_ok()
        await_that(self.cluster.is_settled, self.cluster.logs)

    def test_a_failover_at_the_source(self):
        source, replica = self.node(replicas.PEER), self.node(replicas.PEER)
        source.ask("DEBUG", "POPULATE", 3000)
        replica.follow(source)
        run = self.run_import(source, also=replica)
        run.await_told("changes follow")
        source.kill()
        run.await_told("is lost")
        replica.ask("REPLICAOF", "NO", "ONE")
        replica.ask("DEL", "key:1")
        replica.ask("SET", "key:2", "from the new primary")
        run.cut_over()
        self.assert_same(replica)

    def test_a_redis_cluster_whose_slots_move(self):
        sources = RedisCluster(replicas.PEER)
        self.addCleanup(sources.stop)
        sources.start()
        client = ClusterClient(sources.ports)
        for number in range(3000):
            client.call("SET", f"key:{number}", number)
        run = self.run_import(sources.nodes[1])
        run.await_told("changes follow")
        key, taker = "key:0", sources.nodes[1]

        def write_meanwhile():
            before = dump_calls(taker)
            taker.ask("ASKING")
            taker.ask("SET", key, "new")
            await_that(lambda: dump_calls(taker) > before, run.told)
        sources.move_slot(taker.ask("CLUSTER", "KEYSLOT", key), write_meanwhile)
        client.call("DEL", "key:8")
        client.close()
        run.cut_over()
        self.assert_same(*sources.nodes)

    def test_a_large_list_that_grows_all_the_time(self):
        source = self.node(replicas.PEER)
        source.link.send("RPUSH", "list", *[os.urandom(90) for _ in range(50000)])
        source.link.read()
        run = self.run_import(source)
        run.await_told("changes follow")
        # Each key that the test before has left in the cluster is asked for too, and then deleted.
        await_that(lambda: sum(node.call("DBSIZE") for node in self.cluster.nodes) == 1, run.told)
        begun, dumps = time.monotonic(), dump_calls(source)
        while time.monotonic() < begun + 3:
            source.ask("RPUSH", "list", "one more")
        dumps = dump_calls(source) - dumps
        self.assertLessEqual(dumps, 1 + (time.monotonic() - begun) // 2.25)  # 4.5 MB at 2 MB/s
        run.cut_over()
        self.assert_same(source)

    def test_it_waits_for_memory_at_the_target(self):
        source = self.node(replicas.PEER)
        source.ask("DEBUG", "POPULATE", 10000, "key", 100)
        self.addCleanup(self.limit_memory, 0)
        self.limit_memory(1)
        run = self.run_import(source, "--cut-over")
        run.await_told("OOM")
        self.limit_memory(0)
        run.wait()
        self.assert_same(source)

    def test_several_databases_are_refused(self):
        source = self.node(replicas.PEER)
        source.ask("SET", "a", 1)
        source.ask("SELECT", 3)
        source.ask("SET", "a", 1)
        self.assertIn("several databases", self.run_import(source).refusal())


class SingleImportTest(NodesTest):
    def test_several_databases_and_functions_go_to_a_server(self):
        source, target = self.node(replicas.PEER), self.node()
        dataset.fill(source.link, random.Random(3), keys=5)
        source.ask("FUNCTION", "LOAD", "#!lua name=mine\nredis.register_function('f', function() return 7 end)")
        run = Run(self, source.port, target.port)
        run.await_told("changes follow")
        source.ask("SELECT", 4)
        source.ask("SET", "new", "in a database that had no keys")
        source.ask("SELECT", 9)
        source.ask("DEL", "string:1")
        source.ask("SET", "string:2", "only here")
        run.cut_over()
        databases = (*dataset.DATABASES, 4)
        self.assertEqual(dataset.content(target.link, databases), dataset.content(source.link, databases))
        self.assertEqual(target.ask("FCALL", "f", 0), 7)

    def test_swapped_databases_are_followed(self):
        source, target = self.node(replicas.PEER), self.node()
        source.ask("SELECT", 1)
        source.ask("MSET", "a", 1, "b", 1)
        source.ask("SELECT", 0)
        source.ask("MSET", "a", 0, "c", 0)
        run = Run(self, source.port, target.port)
        run.await_told("changes follow")
        source.ask("SWAPDB", 0, 1)
        run.cut_over()
        self.assertEqual(dataset.content(target.link), dataset.content(source.link))

    def test_what_groups_do_is_followed_in_every_format_of_streams(self):
        for binary in (replicas.SERVER, *NEWER):
            source, target = self.node(binary), self.node()
            source.ask("DEBUG", "POPULATE", 5000)  # so that no sample finds the streams

            def send(*commands):
                """A server does not have them all."""
                for command in commands:
                    source.link.send(*command.split())
                    source.link.read()
            changes = ("XREADGROUP GROUP g d STREAMS {} >", "XACK {} g 1-2", "XACKDEL {} g IDS 1 1-3", "XDELEX {} DELREF IDS 1 1-3",
                       "XNACK {} g FATAL IDS 1 1-2", "XCFGSET {} IDMP-DURATION 500")
            keys = [f"stream:{number}" for number in range(len(changes))]
            for key in keys:
                send(*(f"XADD {key} 1-{number} a b" for number in range(1, 5)), f"XADD {key} IDMP producer 1 * a b",
                     f"XGROUP CREATE {key} g 0", f"XREADGROUP GROUP g c COUNT 3 STREAMS {key} >", f"XDEL {key} 1-3")
            run = Run(self, source.port, target.port)
            run.await_told("changes follow")
            send(*(change.format(key) for change, key in zip(changes, keys)))
            run.cut_over()
            for key in keys:
                self.assertEqual(*([node.ask("XINFO", "GROUPS", key)[0][:8], node.ask("XPENDING", key, "g")[:3],
                                    [(entry[0], entry[3]) for entry in node.ask("XPENDING", key, "g", "-", "+", 9)]]
                                   for node in (source, target)), (binary, key))

    def test_a_command_that_is_not_known_is_named_and_all_is_copied_again(self):
        for silent, name in (([("PFDEBUG", "TODENSE", "visitors")], "PFDEBUG"),
                             ([("PFDEBUG", "TODENSE", "visitors"), ("CONFIG", "RESETSTAT")], "CONFIG RESETSTAT")):
            source, target = self.node(replicas.PEER), self.node()
            source.ask("DEBUG", "POPULATE", 5000)
            source.ask("PFADD", "visitors", "a")
            run = Run(self, source.port, target.port)
            run.await_told("changes follow")
            source.ask("MULTI")
            for command in (*silent, ("EXEC",)):
                source.ask(*command)
            self.assertIn(f"has run {name}", run.cut_over(is_right=False))
            self.assertEqual(target.ask("GET", "visitors"), source.ask("GET", "visitors"))
        source.ask("CLIENT", "UNPAUSE")
        run = Run(self, source.port, target.port, "--replace", "--trust", "PFDEBUG")
        run.await_told("changes follow")
        source.ask("PFDEBUG", "ENCODING", "visitors")
        run.cut_over()

    def test_deadlines_of_fields_and_pending_entries_are_compared(self):
        source, target = self.node(), self.node()
        source.ask("HSET", "hash", "a", 1, "b", 2)
        source.ask("HEXPIRE", "hash", 9999, "FIELDS", 1, "b")
        source.ask("XADD", "stream", "1-1", "a", "b")
        source.ask("XGROUP", "CREATE", "stream", "g", 0)
        source.ask("XGROUP", "CREATECONSUMER", "stream", "g", "other")
        source.ask("XREADGROUP", "GROUP", "g", "me", "STREAMS", "stream", ">")
        run = Run(self, source.port, target.port, "--verify")
        run.await_told("changes follow")
        target.ask("HPERSIST", "hash", "FIELDS", 1, "b")
        target.ask("XCLAIM", "stream", "g", "other", 0, "1-1")
        self.assertIn("different keys: 2", run.cut_over(is_right=False))

    @unittest.skipUnless("TORC_VALKEY_9_1" in os.environ, "the variable names a valkey-server")
    def test_the_way_back_to_a_valkey_whose_fields_have_deadlines(self):
        source, target = self.node(), self.node(os.environ["TORC_VALKEY_9_1"])
        rng = random.Random(9)
        values = ["", 7, -300, 1 << 20, 1 << 40, "v" * 70, "ab" * 20_000, rng.randbytes(100), rng.randbytes(20_000)]
        hashes = {f"hash:{count}": [f"f{index}" if index % 2 else index for index in range(count)] for count in (1, 9, 70, 700)}
        for key, names in hashes.items():
            source.ask("HSET", key, *(word for index, name in enumerate(names) for word in (name, values[index % len(values)])))
            for name in names[::3]:
                source.ask("HPEXPIRE", key, 10**7 + rng.randrange(10**rng.randrange(1, 12)), "FIELDS", 1, name)
        run = Run(self, source.port, target.port, "--verify")
        run.await_told("changes follow")
        source.ask("HEXPIRE", "hash:9", 9999, "FIELDS", 1, "f1")
        run.cut_over()
        for key, names in hashes.items():
            self.assertEqual(*([node.ask("HMGET", key, *names), node.ask("HPEXPIRETIME", key, "FIELDS", len(names), *names)]
                               for node in (source, target)))

    def test_a_value_that_the_target_cannot_load_is_named_and_leaves_no_older_one(self):
        source, target = self.node(), self.node(replicas.PEER)
        for db in (1, 0):
            source.ask("SELECT", db)
            source.ask("SET", "key", "older")
        run = Run(self, source.port, target.port)
        run.await_told("changes follow")
        source.ask("DEL", "key")
        source.ask("ARSET", "key", 0, "Redis 7 has no arrays")
        source.ask("EXPIRE", "key", 9999)
        run.process.send_signal(signal.SIGUSR1)
        run.await_told("(its type is array); ask again")
        self.assertIn("1 keys are left out", run.cut_over())
        self.assertEqual(list(dataset.content(target.link)), [(1, b"key")])

    def test_what_the_target_has_is_deleted_only_when_asked(self):
        source, target = self.node(replicas.PEER), self.node()
        source.ask("SET", "a", 1)
        target.ask("SET", "b", 1)
        self.assertIn("--replace", Run(self, source.port, target.port, "--cut-over").refusal())
        self.assertEqual(target.ask("KEYS", "*"), [b"b"])
        empty = self.node()
        self.assertIn("has no keys", Run(self, empty.port, target.port, "--cut-over", "--replace").refusal())
        self.assertIn("are the same", Run(self, target.port, target.port, "--cut-over", "--replace").refusal())
        self.assertEqual(target.ask("KEYS", "*"), [b"b"])
        Run(self, source.port, target.port, "--cut-over", "--replace").wait()
        self.assertEqual(target.ask("KEYS", "*"), [b"a"])

    def test_a_redis_follows_its_like_with_passwords(self):
        source, target = self.node(replicas.PEER), self.node(replicas.PEER, "--requirepass", "two")
        with open(MANUAL, encoding="utf-8") as manual:
            rights = re.search(r"ACL SETUSER import on >password (.*)", manual.read())[1]
        source.ask("ACL", "SETUSER", "import", "on", ">one", *rights.split())
        target.ask("AUTH", "two")
        source.ask("SET", "a", 1)
        self.assertIn("NOAUTH", Run(self, source.port, target.port, "--cut-over").refusal())
        with tempfile.NamedTemporaryFile("w") as file:
            file.write("one\n")
            file.flush()
            Run(self, source.port, target.port, "--cut-over", "--verify", "--from-user", "import", "--from-password-file",
                file.name, TORC_TO_PASSWORD="two").wait()
        self.assertEqual(target.ask("GET", "a"), b"1")

    def test_keys_that_the_target_refuses(self):
        source, target = self.node(replicas.PEER), self.node()
        target.ask("ACL", "SETUSER", "default", "resetkeys", "~ours:*")
        source.ask("MSET", "ours:1", 1, "ours:2", 2, "theirs", 3)
        self.assertIn("b'theirs' for one: NOPERM", Run(self, source.port, target.port, "--cut-over").refusal())
        run = Run(self, source.port, target.port, "--replace")
        run.await_told("changes follow")
        run.process.send_signal(signal.SIGUSR1)
        run.await_told("ask again")
        run.cut_over()
        self.assertEqual(sorted(target.ask("KEYS", "*")), [b"ours:1", b"ours:2"])

    def test_over_tls(self):
        certificates = Certificates()
        self.addCleanup(shutil.rmtree, certificates.folder)
        port = free_port()
        source = self.node(replicas.PEER, "--tls-port", str(port), "--tls-cert-file", certificates["server.crt"],
                           "--tls-key-file", certificates["server.key"], "--tls-ca-cert-file", certificates["ca.crt"])
        source.ask("SET", "a", "x" * 100000)
        target = self.node()
        self.assertIn("certificate", Run(self, port, target.port, "--from-tls").refusal())
        Run(self, port, target.port, "--cut-over", "--from-cacert", certificates["ca.crt"], "--from-cert",
            certificates["client.crt"], "--from-key", certificates["client.key"]).wait()
        self.assertEqual(target.ask("GET", "a"), b"x" * 100000)


class WholeImportTest(NodesTest):
    """From a Torc: all that either of its ports stores."""

    def cluster(self, count):
        cluster = StandaloneCluster(replicas.SERVER, count, ("cluster-partitions 16", f"cluster-copies {count}"), threads=(1,))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        return cluster.nodes[0], Link(cluster.nodes[0].standalone_port)

    def test_databases_of_the_standalone_port_also_when_they_come_later(self):
        (source, ours), (target, theirs) = self.cluster(3), self.cluster(1)
        with open(MANUAL, encoding="utf-8") as manual:
            rights = " ".join(re.findall(r"ACL SETUSER import (?:on >password )?(.*)", manual.read()))
        ours.ask("ACL", "SETUSER", "import", "on", ">one", *rights.split())
        ours.ask("SET", "key", 0)
        options = ("--verify", "--pause", "20", "--from-user", "import")
        run = Run(self, source.port, target.port, *options, TORC_FROM_PASSWORD="one")
        run.await_told("changes follow")
        ours.ask("SELECT", 9)
        ours.ask("MSET", *range(200))
        run.cut_over(is_right=False)
        self.assertEqual(dataset.content(theirs), dataset.content(ours))

        ours.ask("CLIENT", "UNPAUSE")
        theirs.ask("SELECT", 1)
        theirs.ask("SET", "too many", 1)
        self.assertIn("are the same", Run(self, source.standalone_port, source.port, "--replace").refusal())
        run = Run(self, source.port, target.port, "--replace", *options, TORC_FROM_PASSWORD="one")
        run.await_told("changes follow")
        ours.ask("MSET", *range(1, 201))
        run.cut_over()
        self.assertEqual(dataset.content(theirs), dataset.content(ours))

    def test_a_user_with_fewer_rights_is_refused_only_for_what_it_cannot_see(self):
        (source, ours), target = self.cluster(1), self.node()
        ours.ask("ACL", "SETUSER", "default", "-memory|stats", "-config", "-ft._dump")
        ours.ask("SET", "key", 0)
        self.assertIn("dictionaries are not copied", Run(self, source.port, target.port, "--cut-over", "--hold", "0").wait())
        ours.ask("FT.CREATE", "index", "SCHEMA", "a", "TAG")
        self.assertIn("indexes cannot be read", Run(self, source.port, target.port, "--replace").refusal())
        ours.ask("MOVE", "key", 1)
        self.assertIn("only its standalone port shows", Run(self, source.port, target.port, "--replace").refusal())

    def test_indexes_and_dictionaries_follow(self):
        source, (target, theirs) = self.node(), self.cluster(1)

        def send(*commands):
            for command in commands:
                source.ask(*command.split())
        send("HSET doc:1 text shoe", "FT.DICTADD words old stays", "FT.CREATE dropped SCHEMA a TAG",
             "FT.CREATE altered SCHEMA a TAG", "FT.CREATE kept PREFIX 1 doc: SCHEMA text TEXT", "FT.ALIASADD moved dropped",
             "FT.ALIASADD removed kept")
        self.assertIn("not take the index", Run(self, source.port, self.node(replicas.PEER).port).refusal())
        run = Run(self, source.port, target.port, "--pause", "20")
        run.await_told("changes follow")
        send("FT.DICTDEL words old", "FT.DICTADD words new", "FT.ALIASUPDATE moved kept", "FT.DROPINDEX dropped",
             "FT.ALIASDEL removed", "FT.ALTER altered SCHEMA ADD b TAG", "FT.SYNUPDATE kept group shoe sneaker",
             "SELECT 2", "FT.CREATE far SCHEMA a TAG")
        run.cut_over()
        self.assertCountEqual(theirs.ask("FT._DUMP"), source.ask("FT._DUMP"))
        self.assertEqual(theirs.ask("FT.SEARCH", "moved", "sneaker", "NOCONTENT"), [1, b"doc:1"])


if __name__ == "__main__":
    run_tests(sys.argv[:])

#!/usr/bin/env python3
"""standalone-port: every node of a cluster is one Redis with all the data.

standalone_test.py --server PATH [unittest's arguments]
"""
import concurrent.futures
import http.client
import json
import os
import random
import shutil
import signal
import ssl
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from certificates import Certificates  # noqa: E402
from cluster_under_test import Client, ClusterClient, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from once_clients import Relay, Tally, cut_links  # noqa: E402
from paced_load import leader_ports, slot_of  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import SentinelCluster, StandaloneCluster  # noqa: E402

SERVER = "torc-server"
KEYS = [f"key:{i}" for i in range(200)]


class StandaloneTest(unittest.TestCase):
    """The tests of a class share one cluster, whose nodes have one, two and three threads."""

    cluster_type = StandaloneCluster
    lines = ("cluster-partitions 64",)

    @classmethod
    def setUpClass(cls):
        cls.cluster = cls.cluster_type(SERVER, lines=cls.lines)
        cls.addClassCleanup(cls.cluster.stop)
        cls.cluster.hold_leads()
        cls.cluster.start_placed()

    def setUp(self):
        self.a, self.b, self.c = self.all = [self.link(node) for node in self.cluster.nodes]
        self.assertEqual(self.a.call("FLUSHALL"), "OK")

    def tearDown(self):
        self.assertEqual(self.cluster.running(), self.cluster.nodes, self.cluster.logs())

    def link(self, node):
        link = Client(node.standalone_port, 30)
        self.addCleanup(link.close)
        return link

    def until(self, condition, timeout_s=20):
        end = time.monotonic() + timeout_s
        while not condition():
            self.assertLess(time.monotonic(), end, "in vain")
            time.sleep(0.01)  # one step of a bounded poll

    def fill(self):
        self.assertEqual(self.a.call("MSET", *[word for key in KEYS for word in (key, key)]), "OK")

    def refused(self, link, text, *words):
        with self.assertRaisesRegex(ReplyError, text):
            link.call(*words)

    def await_blocked(self, count):
        self.until(lambda: f"blocked_clients:{count}\r".encode() in self.c.call("INFO", "clients"))

    transact = staticmethod(Client.transact)

    @staticmethod
    def scan(links, *options, between=lambda: None):
        """Each call goes to another node."""
        keys, cursor, calls = [], b"0", 0
        while cursor != b"0" or calls == 0:
            cursor, found = links[calls % len(links)].call("SCAN", cursor, *options)
            assert int(cursor) < 2 ** 53
            keys += [key.decode() for key in found]
            calls += 1
            between()
        return keys, calls


class Face(StandaloneTest):
    def test_each_node_says_that_it_is_a_standalone_primary(self):
        self.fill()
        self.b.call("SET", "fleeting", 1, "EX", 100)
        for node, link in zip(self.cluster.nodes, self.all):
            info = link.call("INFO").decode()
            for line in ("redis_mode:standalone", "cluster_enabled:0", "role:master", f"tcp_port:{node.standalone_port}"):
                self.assertIn(f"\r\n{line}\r\n", info)
            self.assertIn("\r\ndb0:keys=201,expires=1,", info)
            self.assertIn(b"standalone", link.call("HELLO"))
            self.assertEqual(link.call("ROLE")[0], b"master")
            self.refused(link, "cluster support disabled", "CLUSTER", "SLOTS")

    def test_info_counts_the_keys_of_a_transaction_that_has_just_replied(self):
        for turn in range(300):
            writer, reader = self.all[turn % 3], self.all[turn // 3 % 3]
            writer.call("MSET", *[word for key in KEYS[:30] for word in (f"{key}:{turn}", 1)])
            self.assertIn(f"\r\ndb0:keys={30 * (turn + 1)},", reader.call("INFO", "keyspace").decode())

    def test_the_cluster_port_stays_as_it_is(self):
        self.fill()
        link = Client(self.cluster.nodes[0].port)
        self.addCleanup(link.close)
        self.refused(link, "^CROSSSLOT", "MGET", *KEYS)
        self.refused(link, "not allowed in cluster mode", "SELECT", 1)
        link.send(*[("GET", key) for key in KEYS])
        self.assertTrue(any(str(link.read_item()).startswith("MOVED ") for _ in KEYS[:50]))
        self.assertEqual(sum(node.call("DBSIZE") for node in self.cluster.nodes), len(KEYS))

    def test_sixteen_databases(self):
        self.assertEqual(self.a.call("CONFIG", "GET", "databases"), [b"databases", b"16"])
        self.refused(self.a, "out of range", "SELECT", 16)
        self.fill()
        self.assertEqual([self.a.call("MOVE", key, 15) for key in KEYS[:20]], [1] * 20)
        self.assertEqual(self.a.call("COPY", KEYS[50], "copy", "DB", 15), 1)
        self.b.call("SELECT", 15)
        self.assertEqual(self.b.call("DBSIZE"), 21)
        self.assertEqual([self.b.call("GET", key) for key in KEYS[:20]], [key.encode() for key in KEYS[:20]])
        self.b.call("FLUSHDB")
        self.assertEqual((self.b.call("DBSIZE"), self.c.call("DBSIZE")), (0, 180))
        self.assertEqual(self.transact(self.c, ("SELECT", 3), ("SET", "k", 1), ("DBSIZE",)), ["OK", "OK", 1])
        self.assertEqual(self.c.call("GET", "k"), b"1")

    def test_keys_lists_more_than_a_node_answers_for_at_once(self):
        keys = [b"many:%d" % i for i in range(40_000)]
        self.a.call("MSET", *[word for key in keys for word in (key, 1)])
        self.assertEqual(sorted(self.b.call("KEYS", "many:*")), sorted(keys))
        self.assertEqual(self.c.call("DBSIZE"), len(keys))

    def test_databases_are_exchanged_at_once(self):
        self.fill()
        self.b.call("SELECT", 1)
        self.b.send(("BLPOP", "jobs", 0))
        self.await_blocked(1)
        replies = self.transact(self.a, ("RPUSH", "jobs", "one", "two"), ("SWAPDB", 0, 1), ("SET", "new", 1), ("KEYS", "*"))
        self.assertEqual(replies, [2, "OK", "OK", [b"new"]])
        self.assertEqual(self.b.read(), [b"jobs", b"one"])
        self.assertEqual((self.b.call("DBSIZE"), self.c.call("DBSIZE")), (len(KEYS) + 1, 1))

    def test_commands_over_the_database_see_each_key_once(self):
        self.fill()
        self.assertCountEqual(self.scan(self.all)[0], KEYS)
        self.assertEqual(self.scan(self.all, "COUNT", 1000)[1], 1)
        self.assertCountEqual(self.scan(self.all, "MATCH", "key:1?", "COUNT", 3)[0], KEYS[10:20])
        self.assertEqual(self.scan(self.all, "TYPE", "list")[0], [])
        self.assertCountEqual(self.b.call("KEYS", "*"), [key.encode() for key in KEYS])
        self.assertGreater(len({self.c.call("RANDOMKEY") for _ in range(100)}), 50)
        self.assertEqual(self.c.call("SCAN", 2 ** 63), [b"0", []])
        self.refused(self.c, "invalid cursor", "SCAN", "x")
        self.c.call("FLUSHALL")
        self.assertEqual((self.a.call("DBSIZE"), self.b.call("RANDOMKEY")), (0, None))

    def test_what_would_be_a_partial_answer_is_refused(self):
        self.refused(self.a, "only one node's part", "SYNC")
        self.refused(self.a, "not supported on standalone-port", "HIMPORT", "DISCARDALL")

    def test_clients_are_the_clusters(self):
        ids = [link.call("CLIENT", "ID") for link in self.all]
        self.assertEqual(len(set(ids)), 3)
        self.c.call("CLIENT", "SETNAME", "far")
        listed = self.a.call("CLIENT", "LIST").decode()
        for client_id in ids:
            self.assertIn(f"id={client_id} ", listed)
        self.assertIn(" name=far ", listed)
        self.b.send(("BLPOP", "one", "two", 0))
        self.await_blocked(1)
        self.assertEqual(self.a.call("CLIENT", "UNBLOCK", ids[1], "ERROR"), 1)
        self.assertRegex(str(self.b.read_item()), "^UNBLOCKED")
        self.assertEqual(self.a.call("CLIENT", "KILL", "ID", ids[2]), 1)
        with self.assertRaises(OSError):
            self.c.read()
        self.assertEqual(self.b.call("CLIENT", "KILL", "ID", ids[1], "SKIPME", "no"), 1)
        with self.assertRaises(OSError):
            self.b.read()

    def test_counts_and_the_slow_log_are_the_clusters(self):
        self.addCleanup(self.a.call, "CONFIG", "SET", "slowlog-log-slower-than", 10_000)
        self.a.call("CONFIG", "RESETSTAT")
        self.a.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
        for key in KEYS[:30]:
            self.b.call("STRLEN", key)
            # The nodes' clocks agree only to the millisecond.
            later = time.monotonic() + 0.005
            self.until(lambda: time.monotonic() > later)
        info = self.c.call("INFO", "stats", "commandstats").decode()
        self.assertRegex(info, r"\ncmdstat_strlen:calls=30,usec=\d+,usec_per_call=\d+\.\d\d,rejected_calls=0,")
        self.assertIn("\nkeyspace_misses:30\r", info)
        name, (_, calls, _, buckets) = self.c.call("LATENCY", "HISTOGRAM", "STRLEN")
        self.assertEqual((name, calls, buckets[-1]), (b"strlen", 30, 30))
        self.assertEqual(buckets[1::2], sorted(set(buckets[1::2])))
        logged = [entry[3][1].decode() for entry in self.c.call("SLOWLOG", "GET", -1) if entry[3][0].upper() == b"STRLEN"]
        self.assertEqual(logged, KEYS[29::-1])
        self.assertNotIn("FORWARD", str(self.c.call("SLOWLOG", "GET", -1)))
        self.assertEqual(len(self.c.call("SLOWLOG", "GET")), 10)

    def test_a_user_that_a_transaction_changes_is_known_at_every_node(self):
        self.addCleanup(self.a.call, "ACL", "DELUSER", "worker")
        for i in range(5):
            self.assertEqual(self.transact(self.a, ("INCR", "count"), ("ACL", "SETUSER", "worker", f"~k{i}")), [i + 1, "OK"])
            self.assertEqual([str(link.call("ACL", "GETUSER", "worker")).count("~k") for link in self.all], [i + 1] * 3)

    def test_a_setting_changes_at_all_nodes_unless_it_names_a_machine(self):
        self.addCleanup(self.a.call, "CONFIG", "SET", "maxmemory", 0, "replica-announce-ip", "")
        self.a.call("CONFIG", "SET", "maxmemory", 10 ** 9, "replica-announce-ip", "10.0.0.1")
        self.assertEqual([link.call("CONFIG", "GET", "maxmemory")[1] for link in self.all], [b"1000000000"] * 3)
        self.assertEqual([link.call("CONFIG", "GET", "replica-announce-ip")[1] for link in self.all], [b"10.0.0.1", b"", b""])

    def test_rights_hold_in_transactions_scripts_and_patterns(self):
        self.a.call("MSET", "secret:1", "hidden", "app:1", "open")
        self.a.call("RPUSH", "app:list", 1)
        self.b.call("ACL", "SETUSER", "app", "on", ">secret", "~app:*", "+@all")
        self.a.call("AUTH", "app", "secret")
        self.refused(self.a, "^NOPERM", "MGET", "app:1", "secret:1")
        self.refused(self.a, "ACL failure", "EVAL", "return redis.call('GET', 'secret:1')", 0)
        self.refused(self.a, "denied", "SORT", "app:list", "GET", "secret:*")
        self.assertEqual(self.a.call("MGET", "app:1", "app:2"), [b"open", None])
        self.a.send(("BLPOP", "app:jobs", 0))
        self.await_blocked(1)
        self.b.call("ACL", "SETUSER", "app", "resetkeys")
        self.b.call("RPUSH", "app:jobs", "job")
        self.assertRegex(str(self.a.read_item()), "^NOPERM")
        self.assertEqual(self.b.call("LLEN", "app:jobs"), 1)


class Definitions(StandaloneTest):
    CREATE = ("FT.CREATE", "i", "PREFIX", 1, "d:", "SCHEMA", "t", "TEXT")

    def at_once(self, links, command):
        for number, link in enumerate(links):
            link.send(command(number))
        return [link.read_item() for link in links]

    def test_changes_at_all_nodes_at_once_all_stay(self):
        self.addCleanup(self.a.call, "FUNCTION", "FLUSH")
        self.addCleanup(self.a.call, "ACL", "DELUSER", "shared")
        self.assertEqual(self.at_once(self.all, lambda _: self.CREATE).count("OK"), 1)
        code = "redis.register_function('f', function() end)"
        loaded = self.at_once(self.all, lambda n: ("FUNCTION", "LOAD", f"#!lua name=l{n}\n{code}"))
        self.assertEqual([isinstance(reply, ReplyError) for reply in loaded].count(False), 1)
        links = self.all + [Client(node.port, 30) for node in self.cluster.nodes]
        for link in links[3:]:
            self.addCleanup(link.close)
        self.assertEqual(self.at_once(links, lambda n: ("FT.ALIASADD", f"a{n}", "i")), ["OK"] * 6)
        self.assertEqual(self.at_once(links, lambda n: ("FT.SYNUPDATE", "i", "group", f"s{n}")), ["OK"] * 6)
        self.assertEqual(self.at_once(links, lambda n: ("FT.DICTADD", "words", f"w{n}")), [1] * 6)
        self.assertEqual(self.at_once(links, lambda n: ("ACL", "SETUSER", "shared", f"~k{n}")), ["OK"] * 6)
        for link in self.all:
            self.until(lambda link=link: str(link.call("ACL", "GETUSER", "shared")).count("~k") == 6)
            kept = [link.call(*words) for words in (("FT.ALIASLIST", "i"), ("FT.SYNDUMP", "i"), ("FT.DICTDUMP", "words"))]
            self.assertEqual([len(reply) for reply in kept], [6, 12, 6])

    def test_a_transaction_sees_the_indexes_and_settings_that_a_single_command_does(self):
        self.addCleanup(self.a.call, "CONFIG", "SET", "hll-sparse-max-bytes", 3000)
        self.a.call("CONFIG", "SET", "hll-sparse-max-bytes", 0)
        self.a.call("PFADD", "outside", 1)
        self.transact(self.a, ("PFADD", "inside", 1), ("PING",))
        self.assertEqual(self.a.call("STRLEN", "inside"), self.a.call("STRLEN", "outside"))
        self.a.call(*self.CREATE)
        self.transact(self.a, *[("HSET", key, "t", "x") for key in ("d:1", "d:2", "d:3", "other")], ("SET", "d:4", 1))
        deleted = self.transact(self.b, *[("FT.DEL", "i", key) for key in ("d:1", "d:1", "d:4", "other")],
                                ("FT.DEL", "no", "d:2"))
        self.assertEqual([deleted[:4], str(deleted[4])], [[1, 0, 0, 0], "Unknown Index name"])
        self.assertEqual(self.c.call("EVAL", "return redis.call('FT.DEL', 'i', 'd:2', 'DD')", 0), 1)
        self.assertEqual(self.a.call("FT.SEARCH", "i", "*", "NOCONTENT"), [1, b"d:3"])

    def test_what_would_miss_a_change_of_its_own_transaction_is_refused(self):
        self.addCleanup(self.a.call, "FUNCTION", "FLUSH")
        loading = ("FUNCTION", "LOAD", "REPLACE", "#!lua name=l\nredis.register_function('f', function() return 1 end)")
        self.assertIn("same transaction", str(self.transact(self.a, loading, ("FCALL", "f", 0))[1]))
        self.assertEqual(self.transact(self.a, loading, ("FCALL", "f", 0)), [b"l", 1])
        self.assertIn("same transaction", str(self.transact(self.a, self.CREATE, ("FT.DEL", "i", "d:1"))[1]))
        self.refused(self.a, "same transaction", "EVAL", "redis.call('FLUSHDB'); return redis.call('FT._LIST')", 0)

    def test_a_flush_drops_indexes_only_at_its_commit_and_in_its_place(self):
        self.a.call(*self.CREATE)
        self.a.call("WATCH", "w")
        self.b.call("SET", "w", 1)
        self.assertIsNone(self.transact(self.a, ("FLUSHDB",)))
        self.assertEqual([link.call("FT._LIST") for link in self.all], [[b"i"]] * 3)
        self.assertEqual(self.transact(self.a, ("FT._LIST",), ("FLUSHDB",), ("FT._LIST",), self.CREATE), [[b"i"], "OK", [], "OK"])
        self.assertEqual([link.call("FT._LIST") for link in self.all], [[b"i"]] * 3)
        self.b.call("EVAL", "redis.call('FLUSHALL')", 0)
        self.assertEqual([link.call("FT._LIST") for link in self.all], [[]] * 3)
        self.assertEqual(self.transact(self.a, self.CREATE, ("FLUSHALL",)), ["OK", "OK"])
        self.assertEqual([link.call("FT._LIST") for link in self.all], [[]] * 3)


class Messages(StandaloneTest):
    def subscriber(self, node, *words):
        link = self.link(node)
        link.call(*words)
        return link

    def test_publish_counts_and_reaches_all_nodes(self):
        links = [self.subscriber(node, "SUBSCRIBE", "news") for node in self.cluster.nodes]
        patterns = [self.subscriber(node, "PSUBSCRIBE", "n*") for node in self.cluster.nodes[:2]]
        sharded = [self.subscriber(node, "SSUBSCRIBE", "part") for node in self.cluster.nodes]
        self.assertEqual(self.b.call("PUBLISH", "news", "one"), 5)
        self.assertEqual(self.transact(self.c, ("SET", "k", 1), ("PUBLISH", "news", "two")), ["OK", 5])
        self.assertEqual(self.a.call("SPUBLISH", "part", "three"), 3)
        for link in links + patterns:
            self.assertEqual([link.read()[-1], link.read()[-1]], [b"one", b"two"])
        self.assertEqual([link.read()[-1] for link in sharded], [b"three"] * 3)
        self.assertEqual(self.a.call("PUBSUB", "NUMSUB", "news", "none"), [b"news", 3, b"none", 0])
        self.assertEqual(self.b.call("PUBSUB", "CHANNELS"), [b"news"])
        self.assertEqual(self.c.call("PUBSUB", "NUMPAT"), 1)

    def test_a_script_publishes_once_and_only_if_it_commits(self):
        link = self.subscriber(self.cluster.nodes[2], "SUBSCRIBE", "out")
        script = "redis.call('PUBLISH', 'out', ARGV[1]) for i = 1, 5 do redis.call('GET', 'k' .. i) end"
        self.b.call("WATCH", "k")
        self.a.call("SET", "k", 1)
        self.assertIsNone(self.transact(self.b, ("EVAL", script, 0, "never")))
        for text in ("first", "second"):
            self.b.call("EVAL", script, 0, text)
        self.assertEqual([link.read()[-1], link.read()[-1]], [b"first", b"second"])

    def test_each_keyspace_event_comes_once_to_every_node(self):
        self.addCleanup(self.a.call, "CONFIG", "SET", "notify-keyspace-events", "")
        self.b.call("CONFIG", "SET", "notify-keyspace-events", "KA")
        links = [self.subscriber(node, "PSUBSCRIBE", "__keyspace@0__:*") for node in self.cluster.nodes]
        expected = {}
        for key in KEYS[:10]:
            self.a.call("SET", key, 1)
            self.b.call("RENAME", key, key + "!")
            self.c.call("PEXPIRE", key + "!", 1000)
            expected[key], expected[key + "!"] = ["set", "rename_from"], ["rename_to", "expire", "expired"]
        for link in links:
            seen = {}
            for _ in range(50):
                _, _, channel, event = link.read()
                seen.setdefault(channel.decode().split("__:")[1], []).append(event.decode())
            self.assertEqual(seen, expected)
            self.assertEqual(link.call("PING"), [b"pong", b""])


class Listening(StandaloneTest):
    def setUp(self):
        # No flush: nodes apply it after its reply, and would invalidate what a test has begun to track.
        self.a, self.b, self.c = self.all = [self.link(node) for node in self.cluster.nodes]

    def track(self, *options):
        """Link a tracks. Its invalidations go to the returned connection, at another node."""
        ear = self.link(self.cluster.nodes[1])
        target = ear.call("CLIENT", "ID")
        ear.call("SUBSCRIBE", "__redis__:invalidate")
        self.assertEqual(self.a.call("CLIENT", "TRACKING", "ON", "REDIRECT", target, *options), "OK")
        return ear

    @staticmethod
    def invalidated(ear, last):
        """The keys that are invalidated until `last` is; None stands for all."""
        keys = []
        while last not in keys:
            keys += ear.read()[2] or [None]
        return keys

    def test_a_cached_key_is_invalidated_whichever_node_leads_it(self):
        ear = self.track("NOLOOP")
        for key in KEYS[:12]:
            self.a.call("MGET", key, "own")
            self.a.call("SET", "own", 1)
            self.c.call("MSET", key, 1, "unread", 1)
            self.assertLessEqual(set(self.invalidated(ear, key.encode())), {key.encode(), None})
        self.a.call("GET", KEYS[0])
        self.c.call("FLUSHALL")
        self.invalidated(ear, None)
        self.assertEqual(self.a.call("KEYS", "*"), [])  # waits until all nodes have applied it

    def test_what_a_client_causes_itself_follows_its_reply(self):
        self.a.call("HELLO", 3)
        self.a.call("CLIENT", "TRACKING", "ON")
        for key in KEYS[-20:]:
            self.assertIsNone(self.a.call("GET", key))
            self.assertEqual(self.a.call("INCR", key), 1)
            self.assertEqual(self.a.read(), [b"invalidate", [key.encode()]])
        self.a.call("SUBSCRIBE", "own")
        self.assertEqual(self.a.call("PUBLISH", "own", "words"), 1)
        self.assertEqual(self.a.read(), [b"message", b"own", b"words"])

    def test_broadcasts_come_from_all_nodes(self):
        ear = self.track("BCAST", "PREFIX", "key:")
        for key in KEYS[:12]:
            self.c.call("SET", key, 1)
            self.invalidated(ear, key.encode())

    def test_a_lost_node_invalidates_everything(self):
        ear = self.track()
        self.a.call("MGET", *KEYS)
        self.cluster.nodes[2].kill()
        self.invalidated(ear, None)
        self.cluster.nodes[2].start()
        self.cluster.wait_placed()

    def test_a_monitor_sees_each_command_of_all_nodes_once(self):
        self.assertEqual(self.a.call("MONITOR"), "OK")
        for key in KEYS[:6]:
            self.b.call("SET", key, 1)
        self.b.call("EVAL", "redis.call('DEL', 'x', 'y')", 0)
        lines = [self.a.read() for _ in range(8)]
        expected = [f'"SET" "{key}" "1"' for key in KEYS[:6]]
        expected += ['"EVAL" "redis.call(\'DEL\', \'x\', \'y\')" "0"', '"DEL" "x" "y"']
        self.assertEqual([line.split("] ")[1] for line in lines], expected)
        self.assertIn(f":{self.b.socket.getsockname()[1]}]", lines[0])
        self.assertIn(" lua]", lines[7])


class Keys(StandaloneTest):
    def test_commands_over_keys_of_all_nodes(self):
        self.fill()
        self.assertEqual(self.b.call("MGET", *KEYS, "none"), [key.encode() for key in KEYS] + [None])
        self.assertEqual(self.c.call("MSETNX", "new", 1, KEYS[7], 2), 0)
        self.assertEqual(self.c.call("EXISTS", "new", KEYS[7], KEYS[7]), 2)
        self.a.call("EXPIRE", KEYS[0], 100)
        self.assertEqual(self.a.call("RENAME", KEYS[0], "renamed"), "OK")
        self.assertIn(self.b.call("TTL", "renamed"), range(80, 101))
        self.assertEqual(self.b.call("DEL", *KEYS), len(KEYS) - 1)

    def test_migrate_takes_keys_of_all_nodes(self):
        server = Server(SERVER)
        self.addCleanup(server.stop)
        target = Client(server.port)
        self.addCleanup(target.close)

        def migration(*words):
            return ("MIGRATE", "127.0.0.1", server.port, "", 0, 10_000, *words)

        self.assertEqual(self.b.call(*migration("KEYS", *KEYS)), "NOKEY")
        self.fill()
        self.a.call("EXPIRE", KEYS[0], 1000)
        self.assertEqual(self.b.call(*migration("COPY", "KEYS", KEYS[1], KEYS[2])), "OK")
        self.refused(self.b, "BUSYKEY", *migration("KEYS", "none", *KEYS))
        self.assertCountEqual(self.c.call("KEYS", "*"), [key.encode() for key in KEYS[1:3]])
        self.assertEqual(target.call("MGET", *KEYS), [key.encode() for key in KEYS])
        self.assertEqual([0 < target.call("TTL", key) <= 1000 for key in KEYS[:2]], [True, False])
        self.refused(self.b, "IOERR", "MIGRATE", "127.0.0.1", free_port(), "", 0, 1000, "KEYS", *KEYS)
        self.assertEqual([self.b.call(*migration("REPLACE", "KEYS", *KEYS)), self.c.call("DBSIZE")], ["OK", 0])

    def test_sort_reads_keys_of_all_nodes(self):
        self.a.call("RPUSH", "ids", *range(20))
        for i in range(20):
            self.a.call("SET", f"weight:{i}", -i)
            self.a.call("HSET", f"object:{i}", "name", f"n{i}")
        self.assertEqual(self.b.call("SORT", "ids", "BY", "weight:*", "GET", "object:*->name", "STORE", "out"), 20)
        self.assertEqual(self.c.call("LRANGE", "out", 0, -1), [b"n%d" % i for i in reversed(range(20))])

    def test_a_transaction_sees_its_own_writes(self):
        self.fill()
        replies = self.transact(self.b, ("SET", "x", 1), ("RENAME", "x", "y"), ("INCR", "y"), ("LPUSH", "y", 1),
                                ("DEL", *KEYS[1:]), ("KEYS", "*"), ("FLUSHALL",), ("SET", "z", 1), ("DBSIZE",))
        self.assertEqual(replies[:3] + replies[4:5] + replies[6:], ["OK", "OK", 2, 199, "OK", "OK", 1])
        self.assertRegex(str(replies[3]), "^WRONGTYPE")
        self.assertCountEqual(replies[5], [b"y", b"key:0"])
        self.assertEqual(self.c.call("KEYS", "*"), [b"z"])

    def test_a_queued_cluster_command_fails_by_itself(self):
        refusal, count = self.transact(self.a, ("CLUSTER", "SLOTS"), ("INCR", "count"))
        self.assertRegex(str(refusal), "cluster support disabled")
        self.assertEqual(count, 1)

    def test_watch_of_keys_on_all_nodes(self):
        for changed in KEYS[:6]:
            self.a.call("WATCH", *KEYS[:6])
            self.b.call("SET", changed, 1)
            self.assertIsNone(self.transact(self.a, ("INCR", "count")))
        self.a.call("MSET", KEYS[0], 2, KEYS[1], 2)
        self.a.call("WATCH", *KEYS[:6])
        self.b.call("SET", KEYS[7], 1)
        self.assertEqual(self.transact(self.a, ("INCR", "count")), [1])
        self.a.call("WATCH", KEYS[0])
        self.b.call("SET", KEYS[0], 3)
        self.a.call("UNWATCH")
        self.assertEqual(self.transact(self.a, ("INCR", "count")), [2])

    def test_waiters_on_all_nodes_are_served_in_their_order(self):
        waiters = [self.link(self.cluster.nodes[i % 3]) for i in range(6)]
        for i, waiter in enumerate(waiters):
            waiter.send(("BLPOP", "high", "middle", "low", 0))
            self.await_blocked(i + 1)
        waiters.pop(0).close()
        self.await_blocked(5)
        self.a.call("RPUSH", "low", *range(7))
        self.assertEqual([waiter.read() for waiter in waiters], [[b"low", b"%d" % i] for i in range(5)])
        self.assertEqual(self.b.call("LLEN", "low"), 2)
        self.assertIsNone(self.c.call("BLMOVE", "none", "low", "LEFT", "LEFT", 0.05))

    def test_a_waiter_that_another_key_wakes_does_not_pass_an_earlier_one(self):
        for turn, (shared, own) in enumerate(zip(KEYS[:30], KEYS[30:])):
            first, second = (self.link(self.cluster.nodes[(turn + i) % 3]) for i in range(2))
            first.send(("BLPOP", shared, 0))
            self.await_blocked(1)
            second.send(("BLPOP", shared, own, 0))
            self.await_blocked(2)
            self.transact(self.a, ("RPUSH", own, "x"), ("RPUSH", shared, "y"))
            self.assertEqual(second.read(), [own.encode(), b"x"])
            self.assertEqual(first.read(), [shared.encode(), b"y"])

    def test_a_blocked_read_of_streams_gets_what_is_new(self):
        self.a.call("XADD", "first", "1-1", "old", 1)
        self.b.send(("XREAD", "BLOCK", 0, "STREAMS", "first", "second", "$", "$"))
        self.await_blocked(1)
        self.c.call("XADD", "second", "2-2", "new", 1)
        self.assertEqual(self.b.read(), [[b"second", [[b"2-2", [b"new", b"1"]]]]])

    def test_a_client_of_the_cluster_port_is_woken_by_a_transaction(self):
        client = ClusterClient([node.port for node in self.cluster.nodes])
        self.addCleanup(client.close)
        for key in KEYS[:6]:
            client.call("DEL", key)
            node = next(node for node in self.cluster.nodes if node.port == client.where[key])
            client.link(node.port).send(("BLPOP", key, 0))
            self.until(lambda: node.figures("INFO", "clients")["blocked_clients"] == "1")
            self.transact(self.a, ("RPUSH", key, "job"), ("INCR", "count"))
            self.assertEqual(client.link(node.port).read(), [key.encode(), b"job"])

    def test_values_longer_than_a_frame_and_many_keys(self):
        value = os.urandom(9 << 20)
        self.assertEqual(self.a.call("MSET", "one", value, "two", value), "OK")
        self.assertEqual(self.b.call("MGET", "one", "two"), [value, value])
        many = [f"many:{i}" for i in range(10_000)]
        self.assertEqual(self.c.call("MSET", *[word for key in many for word in (key, 1)]), "OK")
        self.assertEqual(self.a.call("DEL", *many), len(many))

    def test_transactions_and_their_waits_are_counted(self):
        def total(name):
            return sum(int(node.figures()[f"cluster_stats_{name}"]) for node in self.cluster.nodes)
        before = {name: total(name) for name in ("transactions", "lock_wait_us")}
        for link in self.all:
            link.send(*[("MSET", *[word for key in KEYS[:6] for word in (key, "v")])] * 30)
        self.assertEqual([link.read() for link in self.all for _ in range(30)], ["OK"] * 90)
        self.assertEqual(total("transactions") - before["transactions"], 90)
        self.assertGreater(total("lock_wait_us"), before["lock_wait_us"])

    def test_a_key_of_another_type_does_not_end_the_wait_of_xread(self):
        for link, keys in ((self.a, ["log"]), (self.b, ["other", "log"])):
            link.send(("XREAD", "BLOCK", 0, "STREAMS", *keys, *["$"] * len(keys)))
        self.await_blocked(2)
        self.c.call("SET", "log", "text")
        self.c.call("XADD", "other", "1-1", "field", "value")
        self.assertEqual(self.b.read()[0][0], b"other")
        self.transact(self.c, ("DEL", "log"), ("XADD", "log", "1-1", "field", "value"))
        self.assertEqual(self.a.read()[0][0], b"log")

    def test_a_pause_holds_writes_at_every_node(self):
        self.a.call("CLIENT", "PAUSE", 60_000, "WRITE")
        self.addCleanup(self.a.call, "CLIENT", "UNPAUSE")
        writers = [self.link(node) for node in self.cluster.nodes]
        for writer in writers:
            writer.send(("MSET", "a", "1", "b", "1"))
        self.await_blocked(3)
        self.assertEqual(self.b.call("MGET", "a", "b"), [None, None])
        self.c.call("CLIENT", "UNPAUSE")
        self.assertEqual([writer.read() for writer in writers], ["OK"] * 3)
        self.assertEqual(self.a.call("CLIENT", "PAUSE", 50), "OK")
        self.assertEqual(self.transact(self.b, ("DEL", "a"), ("CLIENT", "PAUSE", 60_000, "WRITE"), ("DEL", "b")), [1, "OK", 1])
        self.b.call("CLIENT", "LIST")  # it reaches every node behind the pause
        for key in KEYS[:20]:
            self.link(self.cluster.nodes[0]).send(("SET", key, "1"))
        self.await_blocked(20)
        self.assertEqual([self.a.call("GET", key) for key in KEYS[:20]], [None] * 20)

    def test_a_client_that_says_farewell_is_heard_to_the_end(self):
        self.a.send(("MSET", "one", 1, "two", 2), ("MSET", "three", 3, "four", 4))
        self.a.socket.shutdown(1)
        self.assertEqual([self.a.read(), self.a.read()], ["OK", "OK"])


class LargeValues(StandaloneTest):
    """A node that leads a value, or has a lease on its copy, can answer without moving it. So another node is asked."""

    lines = (*StandaloneTest.lines, "cluster-copy-lease-reads 0")

    def test_a_large_value_does_not_travel(self):
        self.a.call("SETRANGE", "{large}text", 140 << 20, "x")
        self.assertEqual(self.transact(self.b, ("STRLEN", "{large}text"), ("INCR", "count")), [(140 << 20) + 1, 1])
        leader = leader_ports(self.cluster.nodes[0])[slot_of("large")]
        node = next(node for node in self.cluster.nodes if node.port != leader)
        with self.assertRaisesRegex(ReplyError, "at most 128 MB"):
            self.link(node).call("MGET", "{large}text", "count")
        self.assertEqual(self.c.call("DEL", "{large}text", "count"), 2)


class Scripts(StandaloneTest):
    def test_a_script_is_known_at_every_node(self):
        digest = self.a.call("SCRIPT", "LOAD", "return redis.call('INCR', KEYS[1])")
        self.assertEqual([link.call("EVALSHA", digest, 1, "k") for link in self.all], [1, 2, 3])
        self.b.call("SCRIPT", "FLUSH")
        self.assertEqual(self.c.call("SCRIPT", "EXISTS", digest), [0])
        self.refused(self.a, "^NOSCRIPT", "EVALSHA", digest, 1, "k")
        self.b.call("EVAL", "return redis.call('INCR', KEYS[1])", 1, "k")
        self.assertEqual(self.c.call("EVALSHA", digest, 1, "k"), 5)

    def test_a_script_finds_a_new_key_at_every_call(self):
        self.a.call("MSET", *[word for i in range(100) for word in (KEYS[i], KEYS[i + 1])])
        script = "local key, n = KEYS[1], 0 while true do local to = redis.call('GET', key) " \
                 "if not to then return n end redis.call('DEL', key) key, n = to, n + 1 end"
        self.assertEqual(self.b.call("EVAL", script, 1, KEYS[0]), 100)
        self.assertEqual(self.c.call("DBSIZE"), 0)

    def test_a_wrong_guess_has_no_effect(self):
        script = "if redis.call('EXISTS', 'flag') == 1 then return redis.call('INCR', 'yes') end " \
                 "return redis.call('INCR', 'no')"
        for i in range(6):
            self.a.call(*(("SET", "flag", 1) if i % 2 else ("DEL", "flag")))
            self.assertEqual(self.a.call("EVAL", script, 0), i // 2 + 1)

    def test_a_guess_that_loops_for_ever_is_left(self):
        self.a.call("SET", "n", 5)
        script = "local n = redis.call('INCR', 'n') while n == 1 do end return n"
        self.assertEqual(self.a.call("EVAL", script, 0), 6)

    def test_many_calls_time_and_chance(self):
        script = "local t, r = redis.call('TIME'), math.random(1e9) " \
                 "for i = 1, 3000 do redis.call('SET', 'k' .. i, t[2] .. r) end " \
                 "return {redis.call('GET', 'k1') == t[2] .. r, redis.call('DBSIZE'), r}"
        first, second = self.b.call("EVAL", script, 0), self.b.call("EVAL", script, 0)
        self.assertEqual(first[:2], [1, 3000])
        self.assertNotEqual(first[2], second[2])

    def test_a_script_that_fails_keeps_what_it_wrote_and_one_that_never_ends_nothing(self):
        self.refused(self.a, "not an integer", "EVAL", "redis.call('SET', 'a', 'x') redis.call('INCR', 'a')", 0)
        self.assertEqual(self.b.call("GET", "a"), b"x")
        endless = "redis.call('SET', 'b', 1) while true do pcall(function() while true do end end) end"
        self.refused(self.b, "stopped after 5 seconds", "EVAL", endless, 0)
        self.assertEqual(self.c.call("EXISTS", "b"), 0)

    def test_a_function_over_keys_of_all_nodes(self):
        self.fill()
        code = "#!lua name=l\nredis.register_function('count', function(keys) return redis.call('EXISTS', unpack(keys)) end)"
        self.a.call("FUNCTION", "LOAD", "REPLACE", code)
        self.assertEqual([link.call("FCALL", "count", len(KEYS), *KEYS) for link in self.all], [len(KEYS)] * 3)


class FullMemory(StandaloneTest):
    lines = (*StandaloneTest.lines, "cluster-weight 2")  # else a node whose maxmemory is lowered gives up its leads

    def test_out_of_memory_at_one_participant_leaves_no_half(self):
        self.fill()
        full = self.cluster.nodes[1]
        self.addCleanup(full.call, "CONFIG", "SET", "maxmemory", 0)
        full.call("CONFIG", "SET", "maxmemory", "100kb")
        self.refused(self.a, "^OOM", "MSET", *[word for key in KEYS for word in (key, "new")])
        self.assertRegex(str(self.transact(self.a, *[("SET", key, "new") for key in KEYS])), "^EXECABORT.*OOM")
        self.assertEqual(self.c.call("MGET", *KEYS), [key.encode() for key in KEYS])
        self.assertEqual(self.c.call("DEL", *KEYS), len(KEYS))

    def test_a_script_s_first_write_is_refused_when_memory_is_full(self):
        self.addCleanup(self.a.call, "CONFIG", "SET", "maxmemory", 0)
        self.a.call("CONFIG", "SET", "maxmemory", "100kb")
        for link in self.all:
            self.refused(link, "^OOM", "EVAL", "for _, key in ipairs(KEYS) do redis.call('SET', key, 1) end", 8, *KEYS[:8])
        self.assertEqual(self.c.call("DBSIZE"), 0)


class Failover(StandaloneTest):
    def restart(self, node, how=signal.SIGKILL):
        node.kill(how)
        node.start()
        self.cluster.wait_ok()

    def test_a_cursor_is_good_across_a_failover(self):
        self.fill()
        faults = [lambda: self.restart(self.cluster.nodes[2]), lambda: None, lambda: None]
        keys, _ = self.scan(self.all[:2], between=lambda: faults and faults.pop()())
        self.assertCountEqual(keys, KEYS)
        self.cluster.wait_placed()

    def test_keys_are_counted_and_listed_once_while_they_are_locked_and_their_leads_move(self):
        self.fill()
        counts, is_over = set(), threading.Event()

        def count(link):
            try:
                while not is_over.is_set():
                    link.send(("DBSIZE",), ("KEYS", "key:*"), ("SCAN", 0, "MATCH", "key:*", "COUNT", 1000))
                    counts.update((link.read(), len(link.read()), len(link.read()[1])))
            except (OSError, ReplyError) as error:
                counts.add(repr(error))
        counter = threading.Thread(target=count, args=(self.b,))
        counter.start()
        try:
            for how in (signal.SIGTERM, signal.SIGKILL):
                for _ in range(20):
                    self.fill()
                self.restart(self.cluster.nodes[2], how)
                self.cluster.wait_placed()
        finally:
            is_over.set()
            counter.join()
        self.assertEqual(counts, {len(KEYS)})

    def test_a_node_that_starts_takes_the_settings_of_keys(self):
        self.addCleanup(self.a.call, "CONFIG", "SET", "notify-keyspace-events", "", "hash-max-listpack-entries", 128)
        node = self.cluster.nodes[1]
        self.a.call("CONFIG", "SET", "notify-keyspace-events", "Ex", "hash-max-listpack-entries", 5)
        node.kill(signal.SIGTERM)
        self.a.call("CONFIG", "SET", "hash-max-ziplist-entries", 7)
        node.start()
        self.cluster.wait_placed()
        self.assertEqual(node.call("CONFIG", "GET", "notify-keyspace-events")[1], b"xE")
        self.assertEqual(node.call("CONFIG", "GET", "hash-max-listpack-entries")[1], b"7")
        node.kill(signal.SIGTERM)
        node.start("--hash-max-listpack-entries", "9")
        self.cluster.wait_placed()
        self.assertEqual(node.call("CONFIG", "GET", "hash-max-listpack-entries")[1], b"9")

    def test_watch_of_a_key_that_moves(self):
        self.a.call("MSET", *[word for key in KEYS[::2] for word in (key, 1)])
        node = self.cluster.nodes[1]
        led = [range(first, last + 1) for first, last, leader, *_ in node.call("CLUSTER", "SLOTS") if leader[1] == node.port]
        changes = [key for key in KEYS if any(slot_of(key) in slots for slots in led)][:4]
        before, away, expired, untouched = watchers = [self.link(self.cluster.nodes[0]) for _ in range(4)]
        self.a.call("SET", changes[2], 1, "PX", 700)
        for watcher, key in zip(watchers, changes):
            watcher.call("WATCH", key)
        untouched.call("WATCH", *[key for key in KEYS if key not in changes])
        self.a.call("SET", changes[0], 2)
        node.kill(signal.SIGTERM)
        self.a.call("SET", changes[1], 2)
        node.start()
        self.cluster.wait_placed()
        self.until(lambda: self.a.call("PTTL", changes[2]) == -2)
        for watcher in (before, away, expired):
            self.assertIsNone(self.transact(watcher, ("INCR", "count")))
        self.assertEqual(self.transact(untouched, ("INCR", "count")), [1])

    def test_watch_of_a_key_whose_leader_is_killed_makes_exec_nil(self):
        self.a.call("WATCH", *KEYS)
        self.restart(self.cluster.nodes[1])
        self.a.call("WATCH", *KEYS)
        self.assertIsNone(self.transact(self.a, ("INCR", "count")))
        self.cluster.wait_placed()

    def test_a_blocked_client_of_another_node_goes_on(self):
        waiters = [self.link(self.cluster.nodes[0]) for _ in range(10)]
        for key, waiter in zip(KEYS, waiters):
            waiter.send(("BRPOP", key, 0))
        self.await_blocked(10)
        self.cluster.nodes[2].kill()
        self.assertEqual(self.transact(self.b, *[("LPUSH", key, "job") for key in KEYS[:10]]), [1] * 10)
        self.assertEqual([waiter.read()[1] for waiter in waiters], [b"job"] * 10)
        self.cluster.nodes[2].start()
        self.cluster.wait_placed()

    def test_all_databases_come_back_from_the_log_and_from_other_nodes(self):
        self.a.call("SELECT", 9)
        self.fill()
        self.a.call("COPY", KEYS[0], "{key:0}copy", "DB", 10)
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.nodes[0].wipe()
        self.cluster.start_placed()
        link = self.link(self.cluster.nodes[0])
        self.assertEqual(self.transact(link, ("SELECT", 9), ("DBSIZE",), ("SELECT", 10), ("DBSIZE",)), ["OK", 200, "OK", 1])


class ExactlyOnce(StandaloneTest):
    """Writes within one slot, of clients whose own node is left alone."""

    def play(self, home, strike):
        is_over, rounds = threading.Event(), [0] * 6

        def repeat(number, act):
            while not is_over.is_set():
                self.assertEqual(act(), [])
                rounds[number] += 1

        def tally(number):
            own, link, rng = Tally(f"tally{number}"), self.link(home), random.Random(number)
            return lambda: own.run(link, rng)

        def relay(keys):
            relays, links, rng = [Relay(key) for key in keys], (self.link(home), self.link(home)), random.Random(0)
            return lambda: rng.choice(relays).run(*links)

        def go_on():
            before = list(rounds)
            self.until(lambda: any(run.done() for run in runs) or all(now > then + 2 for now, then in zip(rounds, before)))

        acts = [tally(number) for number in range(4)] + [relay(KEYS[:10]), relay(KEYS[10:20])]
        with concurrent.futures.ThreadPoolExecutor(len(acts)) as pool:
            runs = [pool.submit(repeat, *pair) for pair in enumerate(acts)]
            try:
                go_on()
                strike(go_on)
                go_on()
            finally:
                is_over.set()
            for run in runs:
                run.result()

    def test_links_that_break_while_the_leaders_stay(self):
        def strike(go_on):
            for _ in range(25):
                for node in self.cluster.nodes:
                    cut_links(node)
                go_on()

        self.play(self.cluster.nodes[1], strike)

    def test_a_leader_that_is_killed_and_one_that_stands_still(self):
        home, killed, stopped = self.cluster.nodes

        def strike(go_on):
            killed.kill()
            go_on()
            killed.start()
            self.cluster.wait_ok()
            self.cluster.wait_placed()
            stopped.process.send_signal(signal.SIGSTOP)
            try:
                go_on()
            finally:
                stopped.process.send_signal(signal.SIGCONT)
            self.cluster.wait_ok()
            self.cluster.wait_placed()

        self.play(home, strike)

    def test_receipts_are_no_keys_and_long_ones_do_not_stay(self):
        def used_bytes():
            texts = [node.call("INFO", "memory") for node in self.cluster.nodes]
            return sum(int(text.split(b"used_memory_dataset:")[1].split()[0]) for text in texts)

        before = used_bytes()
        for key in KEYS[:100]:
            self.a.call("SET", key, b"v" * 300_000)
            self.assertEqual(len(self.a.call("GETDEL", key)), 300_000)
        self.assertEqual([self.a.call("DBSIZE"), self.a.call("KEYS", "*"), self.a.call("RANDOMKEY")], [0, [], None])
        self.until(lambda: used_bytes() < before + 20_000_000)


class OtherPorts(StandaloneTest):
    def restart(self, node, *options):
        node.kill(signal.SIGTERM)
        node.options += [str(option) for option in options]
        node.start()
        self.cluster.wait_ok()
        self.cluster.wait_placed()

    def test_the_tls_twin(self):
        files, port = Certificates(), free_port()
        self.addCleanup(shutil.rmtree, files.folder)
        self.restart(self.cluster.nodes[1], "--tls-port", free_port(), "--standalone-tls-port", port,
                     "--tls-cert-file", files["server.crt"], "--tls-key-file", files["server.key"],
                     "--tls-ca-cert-file", files["ca.crt"], "--tls-auth-clients", "no")
        context = ssl.create_default_context(cafile=files["ca.crt"])
        context.check_hostname = False
        link = Client(port, 30)
        link.reader.close()
        link.socket = context.wrap_socket(link.socket)
        link.reader = link.socket.makefile("rb")
        self.addCleanup(link.close)
        self.assertIn(b"standalone", link.call("HELLO"))
        self.assertEqual([link.call("INCR", key) for key in KEYS[:30]], [1] * 30)
        self.assertEqual(link.call("MGET", *KEYS[:30]), [b"1"] * 30)

    def test_http_serves_all_keys_and_the_nodes_own_figures(self):
        port = free_port()
        self.restart(self.cluster.nodes[2], "--http-port", port)
        web = http.client.HTTPConnection("127.0.0.1", port, timeout=30)
        self.addCleanup(web.close)

        def ask(method, path, body=None):
            web.request(method, path, body)
            reply = web.getresponse()
            return reply.status, reply.read()

        for key in KEYS[:30]:
            self.assertEqual(ask("PUT", f"/v1/keys/{key}?write-copies=all", key)[0], 204)
            self.assertEqual(ask("GET", f"/v1/keys/{key}"), (200, key.encode()))
        self.assertEqual(self.a.call("DBSIZE"), 30)
        self.a.call("MSET", "a", 1, "b", 2)
        self.assertIn(b"redis_cluster_enabled 1", ask("GET", "/metrics")[1])
        self.assertIn("cluster_stats_transactions", json.loads(ask("GET", "/v1/status")[1])["cluster"]["info"])
        batch = json.loads(ask("GET", "/v1/keys?" + "&".join(f"key={key}" for key in KEYS[:31]))[1])
        self.assertEqual([one["status"] for one in batch], [200] * 30 + [404])
        self.until(lambda: {ask("GET", f"/v1/keys/{key}?read-copies=1")[0] for key in KEYS[:30]} == {200})


class AcrossSlots(StandaloneTest):
    """cluster-cross-slot, for clients of port."""

    lines = ("cluster-partitions 64", "cluster-cross-slot yes")

    def setUp(self):
        super().setUp()
        self.ports = [Client(node.port, 30) for node in self.cluster.nodes]
        for link in self.ports:
            self.addCleanup(link.close)

    def test_keys_of_several_slots_are_served_and_those_of_one_redirected(self):
        for link in self.ports:
            self.assertEqual(link.call("MSET", *[word for key in KEYS for word in (key, key)]), "OK")
            self.assertEqual(link.call("MGET", *KEYS), [key.encode() for key in KEYS])
            self.assertEqual(link.call("EVAL", "return redis.call('DEL', unpack(KEYS))", len(KEYS), *KEYS), len(KEYS))
        for link in self.ports:
            link.send(("MGET", "{a}1", "{a}2"), ("MULTI",), ("INCR", "a"), ("EXEC",))
        replies = [[str(link.read_item()).split()[0] for _ in range(4)] for link in self.ports]
        self.assertCountEqual(replies, [["[None,", "OK", "QUEUED", "[1]"]] + [["MOVED", "OK", "QUEUED", "MOVED"]] * 2)

    def test_multi_watch_and_blocking(self):
        for link in self.ports:
            link.call("WATCH", *KEYS[:9])
            self.a.call("SET", KEYS[3], 0)
            self.assertIsNone(self.transact(link, ("INCR", "a")))
            link.call("WATCH", KEYS[0])
            self.assertEqual(self.transact(link, ("SET", "a", 1), ("SET", "b", 2)), ["OK", "OK"])
            link.send(("BLPOP", *KEYS[10:20], 0))
            self.await_blocked(1)
            self.a.call("RPUSH", KEYS[15], "job")
            self.assertEqual(link.read(), [KEYS[15].encode(), b"job"])

    def test_a_pipeline_keeps_its_order(self):
        node, link = self.cluster.nodes[2], self.ports[2]
        link.send(*[("GET", key) for key in KEYS])
        own = [key for key in KEYS if link.read_item() is None]
        link.send(*[("SET", key, node.port) for key in own], ("MGET", *own))
        self.assertEqual([link.read() for _ in range(len(own) + 1)][-1], [b"%d" % node.port] * len(own))


class Sentinels(StandaloneTest):
    cluster_type = SentinelCluster
    lines = (*StandaloneTest.lines, "sentinel-master-names cache jobs")

    def master_at(self, link):
        address = link.call("SENTINEL", "get-master-addr-by-name", "cache")
        return address and int(address[1])

    def test_all_name_one_master_and_tell_of_the_next(self):
        self.until(lambda: len({self.master_at(link) for link in self.all}) == 1)
        port = self.master_at(self.a)
        master = next(node for node in self.cluster.nodes if node.standalone_port == port)
        others = [node for node in self.cluster.nodes if node is not master]
        asker, listener = self.link(others[0]), self.link(others[1])
        listed = [dict(zip(fields[::2], fields[1::2])) for fields in asker.call("SENTINEL", "MASTERS")]
        self.assertEqual([(one[b"name"], one[b"flags"]) for one in listed], [(b"cache", b"master"), (b"jobs", b"master")])
        self.assertEqual(int(listed[0][b"port"]), port)
        self.assertCountEqual([int(fields[5]) for fields in asker.call("SENTINEL", "SENTINELS", "cache")],
                              [port, others[1].standalone_port])
        listener.call("SUBSCRIBE", "+switch-master")
        master.kill()
        while (words := listener.read()[2].split())[0] != b"cache":
            pass
        self.assertEqual(int(words[2]), port)
        self.assertIn(int(words[4]), [node.standalone_port for node in others])
        self.until(lambda: self.master_at(asker) in [node.standalone_port for node in others])
        others[1].kill()
        self.until(lambda: self.master_at(asker) is None)
        self.assertIn(b"s_down", asker.call("SENTINEL", "MASTER", "cache")[9])
        for node in (master, others[1]):
            node.start()
        self.cluster.wait_ok()
        self.cluster.wait_placed()

    def sentinel(self, node):
        link = Client(node.sentinel_port, 30)
        self.addCleanup(link.close)
        return link

    def test_the_sentinel_port_is_a_sentinel_and_nothing_else(self):
        first, *others = self.cluster.nodes
        link = self.sentinel(first)
        self.assertIn(b"redis_mode:sentinel", link.call("INFO", "server"))
        self.assertEqual(link.call("ROLE"), [b"sentinel", [b"cache", b"jobs"]])
        self.assertIn(self.master_at(link), [node.standalone_port for node in self.cluster.nodes])
        self.assertCountEqual([int(fields[5]) for fields in link.call("SENTINEL", "SENTINELS", "cache")],
                              [node.sentinel_port for node in others])
        for words in (("GET", "key"), ("PUBLISH", "news", 1), ("MULTI",), ("MONITOR",)):
            self.refused(link, "unknown command", *words)

    def test_info_says_what_a_client_takes_the_standalone_port_for(self):
        self.b.call("CONFIG", "GET", "databases")
        for link, mode in ((self.a, b"sentinel"), (self.b, b"standalone")):
            link.call("SENTINEL", "MASTERS")
            self.assertIn(b"redis_mode:" + mode, link.call("INFO", "server"))

    def test_events_come_from_the_nodes_alone(self):
        self.until(lambda: len({self.master_at(link) for link in self.all}) == 1)
        port = self.master_at(self.a)
        master, other = sorted(self.cluster.nodes, key=lambda node: node.standalone_port != port)[:2]
        everything, events = self.sentinel(other), self.link(other)
        everything.call("PSUBSCRIBE", "*")
        events.call("PSUBSCRIBE", "[-+]*")
        for publisher in (self.link(master), self.link(other), other):
            self.assertEqual(publisher.call("PUBLISH", "news", "cache"), 0)
            self.assertEqual(publisher.call("PUBLISH", "+switch-master", "cache 127.0.0.1 1 127.0.0.1 2"), 0)
        master.kill()
        for listener in (everything, events):
            heard = []
            while len(heard) < 3:
                channel, text = listener.read()[2:]
                if b"cache" in text.split():
                    heard.append((channel, str(port).encode() in text.split()))
            self.assertEqual(heard, [(b"+sdown", True), (b"+odown", True), (b"+switch-master", True)])
        master.start()
        self.cluster.wait_ok()
        self.cluster.wait_placed()

    def test_what_is_not_answered(self):
        self.assertIsNone(self.a.call("SENTINEL", "get-master-addr-by-name", "other"))
        self.refused(self.a, "No such master", "SENTINEL", "MASTER", "other")
        self.refused(self.a, "answers only", "SENTINEL", "FAILOVER", "cache")
        self.refused(self.cluster.nodes[0], "unknown command 'SENTINEL'", "SENTINEL", "MASTERS")
        self.addCleanup(self.a.call, "CONFIG", "SET", "sentinel-master-names", "cache jobs")
        self.a.call("CONFIG", "SET", "sentinel-master-names", "")
        self.until(lambda: self.master_at_or_error() == "unknown")

    def master_at_or_error(self):
        try:
            return self.master_at(self.a)
        except ReplyError as error:
            return str(error).split()[1]


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        SERVER = os.path.abspath(server)
    unittest.main()

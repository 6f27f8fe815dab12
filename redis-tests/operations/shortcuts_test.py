#!/usr/bin/env python3
"""What the standalone port does without a transaction: reads at leased copies, reads in one round, scripts at their leader.

shortcuts_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from hot_keys_test import AroundLeader  # noqa: E402
from server_under_test import take_flags  # noqa: E402

KEYS = [f"key:{i}" for i in range(40)]


class Shortcuts(AroundLeader):
    lines = ("cluster-partitions 16", "cluster-copy-lease-reads 1", "cluster-hot-key-reads 0")
    threads = (1, 2, 2)

    def setUp(self):
        super().setUp()
        self.nodes = [self.leader, *self.others]
        self.links = [self.link(node.standalone_port) for node in self.nodes]
        for link in self.links:
            link.socket.settimeout(60)

    def total(self, name, nodes=None):
        return sum(int(node.figures()[name]) for node in nodes or self.cluster.running())

    def state(self):
        """What may keep a node from its leases: distances, leads and its log."""
        wanted = ("lease", "far_nodes", "lead", "forwarded")
        figures = [{name: value for name, value in node.figures().items() if any(word in name for word in wanted)}
                   for node in self.nodes]
        return f"{figures}\n{self.cluster.logs()}"

    def pipeline(self, link, commands):
        link.send(*commands)
        return [link.read_item() for _ in commands]

    def lease(self, index, *read):
        """Until that node answers the read from its copies. Returns the reply."""
        def counts():
            figures = self.nodes[index].figures()
            return int(figures["cluster_stats_copy_lease_reads"]), figures["cluster_commands_forwarded"]

        def is_leased():
            before = counts()
            replies.append(self.links[index].call(*read))
            after = counts()
            return after[0] > before[0] and after[1] == before[1]
        replies = []
        self.until(is_leased, 60, self.state)
        return replies[-1]

    def lease_queue(self, index, *reads):
        """Until that node runs a MULTI of the reads without locks. Returns the reply."""
        def is_leased():
            before = self.total("cluster_stats_transactions")
            replies.append(self.links[index].transact(*reads))
            return self.total("cluster_stats_transactions") == before
        replies = []
        self.until(is_leased, 60, self.state)
        return replies[-1]


class LeasedCopies(Shortcuts):
    def test_every_kind_of_change_is_seen_by_the_next_read(self):
        large = b"x" * (3 << 20)  # it travels in parts
        for command, value in (
                (("SET", "k", "new"), b"new"), (("MSET", "a", 1, "k", "new", "z", 1), b"new"), (("SET", "k", large), large),
                (("MSET", "a", large, "k", large), large), (("RENAME", "k", "{k}2"), None), (("RENAME", "k", "far"), None),
                (("DEL", *(f"{{k}}{i}" for i in range(200)), "k"), None), (("SWAPDB", 0, 1), None), (("FLUSHALL",), None),
                (("EVAL", "redis.call('SET', 'k', 'new')", 1, "{k}2"), b"new"), (("MOVE", "k", 2), None),
                (("PEXPIRE", "k", 0), None), (("QUORUM", "k", "W", 1, "APPEND", "k", "er"), b"older")):
            with self.subTest(command[0]):
                self.links[0].call("SET", "k", "old")
                self.assertEqual([self.lease(i, "GET", "k") for i in (1, 2)], [b"old"] * 2)
                self.links[2].call(*command)
                self.assertTrue(self.links[1].call("GET", "k") == value)
                self.assertTrue(self.links[2].call("MGET", "k", "missing") == [value, None])

    def test_a_copy_answers_as_its_leader_does(self):
        for link in self.links:
            link.call("SELECT", 3)
        self.pipeline(self.links[0], [
            ("SET", "k", "v", "EX", 1000), ("HSET", "{k}h", "f", 1, "g", 2), ("HPEXPIRE", "{k}h", 1, "FIELDS", 1, "g"),
            ("ZADD", "{k}z", 1, "a"), ("JSON.SET", "{k}j", "$", "[1]"), ("BF.ADD", "{k}b", "x"), ("SET", "{k}e", 1, "PX", 1)])
        self.until(lambda: self.links[0].call("HLEN", "{k}h") == 1 and not self.links[0].call("EXISTS", "{k}e"))
        for read in (("GET", "k"), ("PEXPIRETIME", "k"), ("TYPE", "{k}h"), ("HGETALL", "{k}h"), ("ZRANGE", "{k}z", 0, -1),
                     ("JSON.GET", "{k}j"), ("BF.EXISTS", "{k}b", "x"), ("GET", "{k}e"), ("MGET", "k", "{k}h", "a", "k"),
                     ("EXISTS", "k", "a", "k")):
            self.assertEqual([self.lease(i, *read) for i in (1, 2)], [self.links[0].call(*read)] * 2, read)
        self.assertRaisesRegex(ReplyError, "^WRONGTYPE", self.links[1].call, "GET", "{k}h")
        self.links[1].call("CONFIG", "RESETSTAT")
        for link in self.links:
            self.pipeline(link, [("GET", "k"), ("GET", "{k}e"), ("GET", "k")])
        self.assertRegex(self.links[1].call("INFO", "stats"), rb"keyspace_hits:6\r\nkeyspace_misses:3\r")

    def test_reads_and_writes_of_a_pipeline_keep_their_order(self):
        for index, link in enumerate(self.links):
            link.call("MSET", *(word for key in KEYS for word in (key, 0)))
            self.lease(index, "MGET", *KEYS)
            for count in range(5):
                replies = self.pipeline(link, [(name, key) for key in KEYS for name in ("GET", "INCR", "GET")])
                self.assertEqual([int(reply) for reply in replies], [count, count + 1, count + 1] * len(KEYS))

    def test_the_leader_hears_of_reads_for_its_eviction(self):
        leader = self.links[0]
        leader.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu", "lfu-log-factor", 0, "lfu-decay-time", 0)
        leader.call("SET", "k", "v")
        self.lease(1, "EXISTS", "k", "a")
        before = leader.call("OBJECT", "FREQ", "k")
        self.pipeline(self.links[1], [("GET", "k"), ("TTL", "k")] * 20)
        self.until(lambda: leader.call("OBJECT", "FREQ", "k") == before + 20)

    def test_a_holder_that_was_stopped_or_killed_returns_no_old_value(self):
        holder = self.nodes[1]
        self.links[0].call("SET", "k", "old")
        self.lease(1, "GET", "k")
        holder.process.send_signal(signal.SIGSTOP)
        self.links[0].call("SET", "k", "new")
        self.links[1].send(("GET", "k"))
        holder.process.send_signal(signal.SIGCONT)
        self.assertEqual([self.links[1].read(), self.lease(1, "GET", "k")], [b"new"] * 2)
        holder.kill()
        self.links[0].call("SET", "k", "newer")
        holder.start()
        self.cluster.wait_ok()
        self.links[1] = self.link(holder.standalone_port)
        self.assertEqual([self.links[1].call("GET", "k"), self.lease(1, "GET", "k")], [b"newer"] * 2)


class LeasedQueues(Shortcuts):
    READS = [("GET", key) for key in KEYS]
    several_keys = (("MGET", "key:none", *KEYS),)

    def warm_up(self, index):
        """An MGET within a MULTI needs leases, so with it the node has them afterwards."""
        return self.lease_queue(index, *self.READS, *self.several_keys)[:len(KEYS)]

    def set_all(self, value):
        return "MSET", *(word for key in KEYS for word in (key, value))

    def test_a_multi_of_reads_runs_at_any_node_and_answers_as_a_transaction_does(self):
        for link in self.links:
            link.call("SELECT", 3)
        self.pipeline(self.links[0], [self.set_all(1), ("HSET", "h", "f", 1), ("RPUSH", "l", *range(20_000))])
        reads = [*self.READS, ("HGET", "h", "f"), ("GET", "h"), ("LRANGE", "l", 0, -1), *self.several_keys, ("TYPE", "l")]
        expected = self.links[0].transact(*reads, ("PING",))[:-1]
        self.assertEqual(expected[:len(KEYS) + 1], [b"1"] * (len(KEYS) + 1))
        for index in range(3):
            self.assertEqual(repr(self.lease_queue(index, *reads)), repr(expected))
        self.links[1].call("CONFIG", "RESETSTAT")
        self.links[1].transact(*self.READS, ("GET", "none"))
        self.assertRegex(self.links[1].call("INFO", "stats"), rb"keyspace_hits:40\r\nkeyspace_misses:1\r")

    def test_it_sees_each_acknowledged_write_and_never_half_of_one(self):
        self.links[0].call(*self.set_all("first"))
        for index in 1, 2:
            self.warm_up(index)
        for count in range(30):
            self.links[count % 3].call(*self.set_all(-count))
            self.assertEqual(set(self.links[1 + count % 2].transact(*self.READS)), {b"%d" % -count})
        self.links[0].send(*map(self.set_all, range(1, 100)))
        while (values := set(self.links[1].transact(*self.READS))) != {b"99"}:
            self.assertEqual(len(values), 1, values)

    def test_watches_and_rights_hold(self):
        self.links[0].call(*self.set_all(1))
        self.warm_up(1)
        self.links[1].call("WATCH", "other")
        self.links[0].call("SET", "other", 1)
        self.assertIsNone(self.links[1].transact(*self.READS))
        self.links[1].call("ACL", "SETUSER", "reader", "on", "nopass", "+@all", "~key:*")
        self.links[1].call("AUTH", "reader", "")
        self.assertEqual(self.warm_up(1), [b"1"] * len(KEYS))
        self.pipeline(self.links[1], [("MULTI",), *self.READS])
        self.nodes[1].call("ACL", "SETUSER", "reader", "resetkeys", "~key:1*")
        refused = [str(reply).startswith("NOPERM") for reply in self.links[1].call("EXEC")]
        self.assertEqual(refused, [not key.startswith("key:1") for key in KEYS])

    def test_misses_are_announced_and_hits_count_for_eviction(self):
        leader, listener = self.links[0], self.links[2]
        leader.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lfu", "lfu-log-factor", 0, "lfu-decay-time", 0)
        leader.call("SET", "k", "v")
        self.warm_up(1)
        leader.call("CONFIG", "SET", "notify-keyspace-events", "Em")
        listener.call("SUBSCRIBE", "__keyevent@0__:keymiss")
        before = leader.call("OBJECT", "FREQ", "k")
        self.links[1].transact(("GET", "k"), ("TTL", "k"), ("GET", "none"), ("GET", "k"))
        while listener.read()[2] != b"none":
            pass
        self.until(lambda: leader.call("OBJECT", "FREQ", "k") == before + 2)


class QueuesInOneRound(LeasedQueues):
    count = 4
    lines = (*Shortcuts.lines, "cluster-copies 2")
    several_keys = ()

    def test_resp3_replies_and_large_ones_are_those_of_a_transaction(self):
        self.links[0].call("HSET", "h", "f", 1)
        self.links[0].call("SET", "large", b"x" * (3 << 20))
        replies = self.links[1].transact(*[("GET", "large")] * 6, ("HKEYS", "h"))
        self.assertEqual([len(value) for value in replies], [3 << 20] * 6 + [1])
        self.links[1].call("HELLO", 3)
        reads = [("HGETALL", "h"), ("SMEMBERS", "none"), *self.READS]
        self.assertEqual(self.lease_queue(1, *reads), self.links[1].transact(*reads, ("PING",))[:-1])


class ColdCopies(Shortcuts):
    lines = (*Shortcuts.lines, "maxmemory 40mb", "maxdisk 1gb")

    def test_a_key_on_disk_is_not_taken_for_missing(self):
        value, names = os.urandom(50_000), [f"cold:{i}" for i in range(1000)]
        for first in range(0, len(names), 20):
            writes = [("SET", name, value) for name in names[first:first + 20]]
            self.assertEqual(self.pipeline(self.links[0], writes), ["OK"] * 20)
        self.lease(1, "GET", "k")
        for first in range(0, len(names), 50):
            self.assertTrue(self.links[1].call("GET", names[first]) == value)
            self.assertTrue(self.links[1].call("MGET", *names[first + 1:first + 4]) == [value] * 3)
            for _ in range(2):
                self.assertTrue(self.links[1].transact(*(("GET", name) for name in names[first + 4:first + 7])) == [value] * 3)
        self.assertEqual(self.links[1].call("EXISTS", *names), len(names))


class OneRound(Shortcuts):
    count = 4
    lines = (*Shortcuts.lines, "cluster-copies 2")

    def test_keys_at_rest_take_no_locks_and_keys_that_change_are_read_at_one_instant(self):
        writer, reader = self.links[:2]
        writer.call("MSET", *(word for key in KEYS for word in (key, key)))

        def takes_no_transaction():
            before = self.total("cluster_stats_transactions")
            self.assertEqual(reader.call("MGET", "missing", *KEYS, *KEYS), [None] + [key.encode() for key in KEYS] * 2)
            self.assertEqual(reader.call("EXISTS", "missing", *KEYS, *KEYS), 2 * len(KEYS))
            return self.total("cluster_stats_transactions") == before
        self.until(takes_no_transaction, 60)
        writer.call("DEL", *KEYS)
        writer.send(*(("MSET", *(word for key in KEYS[:6] for word in (key, count))) for count in range(100)))
        while (values := set(reader.call("MGET", *KEYS[:6]))) != {b"99"}:
            self.assertEqual(len(values), 1, values)


class EarlyPrepare(Shortcuts):
    def test_a_write_that_waits_for_a_paused_node_leaves_no_intent_to_hold_up_a_backup(self):
        self.nodes[2].call("CLIENT", "PAUSE", 60_000, "WRITE")
        self.links[0].send(("MSET", *(word for key in KEYS for word in (key, 1))))
        self.until(lambda: self.total("cluster_stats_transaction_conflicts") > 0)
        self.until(lambda: all(b"transactions_prepared:0" in node.call("INFO", "cluster") for node in self.nodes))
        self.nodes[2].call("CLIENT", "UNPAUSE")
        self.assertEqual([self.links[0].read(), self.links[1].call("MGET", *KEYS)], ["OK", [b"1"] * len(KEYS)])


class Scripts(Shortcuts):
    def test_a_script_in_one_slot_is_no_transaction_and_runs_once(self):
        digest = self.links[0].call("SCRIPT", "LOAD", "redis.call('INCR', '{k}undeclared') return redis.call('INCR', KEYS[1])")
        before = self.total("cluster_stats_transactions")
        replies = [link.call("EVALSHA", digest, 1, "k") for link in self.links * 20]
        self.assertEqual(replies, list(range(1, 61)))
        self.assertEqual(self.total("cluster_stats_transactions"), before)
        self.nodes[0].call("SCRIPT", "FLUSH")  # the leader alone forgets it
        self.assertEqual([self.links[1].call("EVALSHA", digest, 1, "k") for _ in range(3)], [61, 62, 63])
        for error in "ERR mine", "NOTRUN mine", "TRIALFAILED", "RAN -mine":
            with self.assertRaisesRegex(ReplyError, f"^{error}$"):
                self.links[1].call("EVAL", "redis.call('INCR', KEYS[1]) return {err = ARGV[1]}", 1, "k", error)
        self.assertEqual(self.links[1].call("GET", "k"), b"67")

    def test_a_script_that_reaches_further_takes_effect_once_and_in_its_place(self):
        for further in "'INCR', 'a'", "'PUBLISH', 'c', 'm'", "'DBSIZE'", "'SELECT', 5", "'COPY', 'k', 'k', 'DB', 5":
            script = f"local n = redis.call('RPUSH', KEYS[1], 1) assert(type(redis.pcall({further})) ~= 'nil') return n"
            for link in self.links:
                replies = self.pipeline(link, [("DEL", "k"), ("EVAL", script, 1, "k"), ("NOSUCH",), ("RPUSH", "k", 2)])
                self.assertEqual((replies[1], type(replies[2]), replies[3]), (1, ReplyError, 2), further)
        self.assertEqual(self.pipeline(self.links[1], [("GET", "a"), ("SELECT", 5), ("LLEN", "k")]), [b"3", "OK", 1])

    def test_a_script_wakes_who_waits_for_its_key(self):
        waiters = self.links[2], self.link(self.nodes[0].port)
        for waiter in waiters:
            waiter.send(("BLPOP", "k", 0))
        self.until(lambda: b"\nblocked_clients:2" in self.links[1].call("INFO", "clients"))
        self.assertEqual(self.links[1].call("EVAL", "return redis.call('RPUSH', KEYS[1], 'x', 'x')", 1, "k"), 2)
        self.assertEqual([waiter.read() for waiter in waiters], [[b"k", b"x"]] * 2)

    def test_a_script_that_scans_all_keys_gets_few_pages_and_can_unpack_each(self):
        script = """local cursor, count, pages = '0', 0, 0
            repeat
              local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1])
              cursor, count, pages = page[1], count + select('#', unpack(page[2])), pages + 1
            until cursor == '0'
            return {count, pages}"""
        for tag in "k", "k", "k", "a", "b", "c":
            self.links[0].call("MSET", *(word for _ in range(4000) for word in (f"{{{tag}}}{os.urandom(8).hex()}", 1)))
        self.links[0].call("MSET", *(word for key in KEYS for word in (key, 1)))
        for pattern, matching in ("key:*", len(KEYS)), ("{*", 24_000), ("none", 0):
            count, pages = self.links[1].call("EVAL", script, 0, pattern)
            self.assertEqual(count, matching)
            self.assertLess(pages, 25)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

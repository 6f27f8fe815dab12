#!/usr/bin/env python3
"""Transactions over partitions in the corners where such designs go wrong, and with input that nobody should send.

standalone_traps.py --server PATH [--large] [unittest's arguments]

`--large` also sends the largest input, which takes a minute and 3 GB. Traps that need a fault at one message of the protocol are
in test/sim/driver/driver_test.cc, and one that needs the last release is in upgrade_test.py.
"""
import collections
import concurrent.futures
import os
import sys
import time
import unittest

import standalone_test
from cache_load import slot_of
from moving_leads import MovingLeads
from server_under_test import take_flags
from standalone_test import KEYS, StandaloneTest
from transfers import Transfers

IS_LARGE = "--large" in sys.argv
# Runs ARGV[1] on its keys, keeps their locks until somebody listens to a channel, then appends to the first and returns it.
# The call in the loop is one that is not made on a guess, so each turn takes a round.
HOLDER = """
for _, key in ipairs(KEYS) do redis.call(ARGV[1], key) end
while redis.call('PUBLISH', 'let go', 1) == 0 do redis.call('COMMAND', 'COUNT') end
redis.call('APPEND', KEYS[1], '+')
return redis.call('GET', KEYS[1])
"""


class Traps(StandaloneTest):
    def figure(self, name):
        return sum(int(node.figures()["cluster_stats_" + name]) for node in self.cluster.nodes)

    def hold(self, link, command, *keys):
        """Returns once the script has its locks, which shows in that another transaction has met them."""
        before = self.figure("transaction_conflicts")
        link.send(("EVAL", HOLDER, len(keys), *keys, command))
        probes = []

        def is_met():
            probes.append(self.link(self.cluster.nodes[2]))
            probes[-1].send(("EXISTS", keys[0], *KEYS[:8]))
            return self.figure("transaction_conflicts") > before
        self.until(is_met)

    def let_go(self):
        self.link(self.cluster.nodes[2]).call("SUBSCRIBE", "let go")

    def assert_no_lock_is_left(self):
        began = time.monotonic()
        self.assertEqual(self.c.call("FLUSHALL"), "OK")
        self.assertLess(time.monotonic() - began, 5)

    def sum_of_accounts(self, link):
        return sum(int(value or 0) for value in link.call("MGET", *Transfers.accounts))


class Locks(Traps):
    def test_two_transactions_that_take_the_same_keys_in_opposite_order(self):
        script = "local n = 0 for _, key in ipairs(ARGV) do n = n + redis.call('INCR', key) end return n"

        def count(link, keys):
            return [link.call("EVAL", script, 0, *keys) for _ in range(100)]
        before = self.figure("transaction_conflicts")
        with concurrent.futures.ThreadPoolExecutor() as pool:
            sums = sum(pool.map(count, self.all[:2], (KEYS[:6], KEYS[5::-1])), [])
        self.assertEqual(sorted(sums), [6 * n for n in range(1, 201)])
        self.assertGreater(self.figure("transaction_conflicts"), before)

    def test_a_long_transaction_starved_by_short_ones(self):
        with Transfers(self.cluster) as transfers:
            for _ in range(3):
                transfers.await_more()
                replies = self.transact(self.a, *[("INCRBY", account, 0) for account in transfers.accounts])
                self.assertEqual(sum(replies), 0)
        self.assertEqual(transfers.errors, [])

    def test_fifty_clients_on_ten_hot_keys_all_get_their_turns(self):
        links = [self.link(self.cluster.nodes[i % 3]) for i in range(50)]
        for link in links:
            link.send(*[words for _ in range(8) for words in (("MULTI",), *[("INCR", key) for key in KEYS[:10]], ("EXEC",))])
        turns = [[link.read() for _ in range(8 * 12)][11::12] for link in links]
        self.assertEqual(sorted(counts for own in turns for counts in own), [[n] * 10 for n in range(1, 401)])
        self.assertLess(max(own[0][0] for own in turns), 200, "somebody's first turn came after half of all")

    def test_a_pipeline_whose_write_meets_an_old_lock(self):
        """The key's leader has its forwarder send the write again. The read behind it would pass the shared lock."""
        def forwarded():
            return sum(int(node.figures()["cluster_commands_forwarded"]) for node in self.cluster.nodes)
        keys, nodes = KEYS[10:70], {node.port: node for node in self.cluster.nodes}
        leaders = MovingLeads.leader_ports(self.cluster.nodes[0])
        links = [self.link(nodes[leaders[slot_of(key)]]) for key in keys]
        self.hold(self.a, "GET", "held", *keys)
        before = forwarded()
        for link, key in zip(links, keys):
            link.send(("APPEND", key, "x"), ("GET", key))
        self.until(lambda: forwarded() >= before + len(keys))
        self.let_go()
        self.assertEqual([[link.read(), link.read()] for link in links], [[1, b"x"]] * len(keys))
        self.assertEqual(self.a.read(), b"+")

    def test_a_key_that_expires_while_locked(self):
        self.a.call("SET", "brief", "value", "PX", 1000)
        self.a.call("SET", "{brief}later", "value", "PX", 1200)
        self.hold(self.a, "GET", "brief")
        self.until(lambda: self.b.call("GET", "{brief}later") is None)
        self.let_go()
        self.assertEqual([self.a.read(), self.b.call("GET", "brief")], [b"value+", None])

    def test_a_key_that_is_evicted_while_locked(self):
        self.addCleanup(self.c.call, "CONFIG", "SET", "maxmemory", 0, "maxmemory-policy", "noeviction")
        self.a.call("MSET", "held", "value", "{held}other", "value")
        self.hold(self.a, "GET", "held")
        self.b.call("CONFIG", "SET", "maxmemory-policy", "allkeys-random", "maxmemory", 1)
        self.until(lambda: self.b.call("GET", "{held}other") is None)
        # Without the policy, the other nodes' last demands for room would evict for a moment more.
        self.b.call("CONFIG", "SET", "maxmemory", 0, "maxmemory-policy", "noeviction")
        self.let_go()
        self.assertEqual([self.a.read(), self.b.call("GET", "held")], [b"value+", b"value+"])

    def test_flushall_beside_a_prepare(self):
        with Transfers(self.cluster) as transfers:
            for _ in range(10):
                transfers.await_more(20)
                self.assertEqual(self.a.call("FLUSHALL"), "OK")
                self.assertEqual(self.sum_of_accounts(self.b), 0)
        self.assertEqual((transfers.errors, self.sum_of_accounts(self.b)), ([], 0))

    def test_a_client_that_disconnects_while_it_holds_locks(self):
        self.a.call("MSET", "one", "1", "two", "2")
        gone = self.link(self.cluster.nodes[1])
        number = gone.call("CLIENT", "ID")
        self.hold(gone, "DEL", "one", "two")
        self.assertEqual(self.a.call("CLIENT", "KILL", "ID", number), 1)
        self.assertEqual(self.a.call("MGET", "one", "two"), [b"1", b"2"])
        self.assert_no_lock_is_left()


class Restarts(Traps):
    def test_a_checkpoint_in_the_middle(self):
        def checkpoints():
            return min(node.log().count("the log begins anew") for node in self.cluster.nodes)

        def fill_log():
            self.a.call("MSET", *[word for key in KEYS[:10] for word in (key, os.urandom(300_000))])
            return checkpoints() > 0
        with Transfers(self.cluster) as transfers:
            transfers.await_more()
            self.until(fill_log, 60)
            for node in self.cluster.nodes:
                node.kill()
        self.cluster.start_placed()
        self.assertEqual(self.sum_of_accounts(self.link(self.cluster.nodes[0])), 0)

    def test_no_lock_outlives_a_failover_by_more_than_a_second(self):
        self.fill()
        self.hold(self.a, "DEL", *KEYS)
        self.cluster.nodes[0].kill()
        self.assertEqual(self.b.call("MSET", *[word for i in range(200) for word in (f"free:{i}", 1)]), "OK")
        began = time.monotonic()
        self.assertEqual(self.b.call("MGET", *KEYS), [key.encode() for key in KEYS])
        self.assertLess(time.monotonic() - began, 1)
        self.cluster.nodes[0].start()
        self.cluster.wait_placed()


class Quorums(Traps):
    lines = ("cluster-partitions 16", "cluster-available-prefix cart:", "write-copies 1")

    def test_w_1_and_available_keys_inside_a_transaction(self):
        self.assertEqual(self.a.call("SET", "cart:1", "kept"), "OK")
        self.refused(self.a, "available", "MSET", "cart:1", 1, "plain", 1)
        self.refused(self.a, "available", "EVAL", "return redis.call('SET', 'cart:1', 1)", 0)
        self.assertRegex(str(self.transact(self.a, ("SET", "plain", 1), ("SET", "cart:1", 1))), "^EXECABORT")
        self.assertEqual([self.a.call("GET", "cart:1"), self.a.call("GET", "plain")], [b"kept", None])
        # A transaction waits for majorities all the same, so the loss of a disk leaves no half.
        with Transfers(self.cluster, self.cluster.nodes[:2]) as transfers:
            transfers.await_more()
            self.cluster.nodes[2].kill()
            self.cluster.nodes[2].wipe()
            transfers.await_more()
        self.assertEqual(self.sum_of_accounts(self.a), 0)
        self.cluster.nodes[2].start()


class Changes(Traps):
    lines = ("cluster-partitions 16", "cluster-changes-memory 32mb")

    def test_changes_come_in_whole_transactions_from_nodes_that_have_some_partitions(self):
        for _ in range(2):
            self.cluster.add().start()
        self.cluster.wait_placed()
        place, names, values = "$", collections.Counter(), {}

        def follow():
            nonlocal place
            for node in self.cluster.running():
                place, changes = node.call("CHANGES", place, "COUNT", 50)
                told = collections.Counter(words[2].decode() for _, words in changes if words[0] == b"SET")
                self.assertLessEqual(set(told.values()), {2})
                self.assertEqual(sum(int(words[2]) for _, words in changes if words[0] == b"INCRBY"), 0)
                names.update(told)
                values.update((words[1], words[2]) for _, words in changes if words[0] == b"SET")
            return len(names)
        follow()
        with Transfers(self.cluster, self.cluster.nodes[:2]) as transfers:
            self.until(lambda: follow() > 300)
            self.cluster.nodes[2].kill()
            goal = len(transfers.names) + 300
            self.until(lambda: follow() > goal)
        self.until(lambda: follow() >= len(transfers.names))
        self.assertEqual(names, {name: 2 for name in transfers.names})
        self.assertEqual(self.a.call("MGET", *values), list(values.values()))
        self.cluster.nodes[2].start()


class BadInput(Traps):
    def longest_wait_beside(self, link, *commands):
        """The last reply to the commands, and the longest that others had to wait meanwhile."""
        longest = 0
        with concurrent.futures.ThreadPoolExecutor() as pool:
            done = pool.submit(lambda: (link.send(*commands), [link.read_item() for _ in commands][-1])[1])
            while not done.done():
                for other, key in zip(self.all[1:] * 3, KEYS):
                    began = time.monotonic()
                    other.call("INCR", key)
                    longest = max(longest, time.monotonic() - began)
        print(f"{self.id().split('.')[-1]}: others waited for {longest:.2f} s at most", file=sys.stderr)
        return done.result(), longest

    def test_a_transaction_over_100_000_keys(self):
        count = 100_000 if IS_LARGE else 10_000
        reply, waited = self.longest_wait_beside(self.a, ("MULTI",), *[("SET", f"many:{i}", i) for i in range(count)], ("EXEC",))
        self.assertEqual(reply, ["OK"] * count)
        self.assertLess(waited, 3)
        self.assert_no_lock_is_left()

    @unittest.skipUnless(IS_LARGE, "needs --large")
    def test_a_transaction_of_500_mb(self):
        value = b"v" * 5_000_000
        reply, waited = self.longest_wait_beside(self.a, ("MULTI",), *[("SET", f"big:{i}", value) for i in range(100)], ("EXEC",))
        self.assertRegex(str(reply), "at most 128 MB.*Nothing was changed")
        self.assertLess(waited, 3)
        self.assertEqual(self.a.call("KEYS", "big:*"), [])
        self.assert_no_lock_is_left()

    def intersect(self, count):
        for first in range(0, count, 20_000):
            for name, shift in (("left", 0), ("right", count // 2)):
                self.a.call("SADD", name, *[f"m{i + shift}" for i in range(first, first + 20_000)])
        reply, waited = self.longest_wait_beside(self.a, ("SINTERSTORE", "both", "left", "right"))
        self.assertEqual(self.b.call("SCARD", "both"), reply if isinstance(reply, int) else 0)
        self.assertLess(waited, 3)
        self.assert_no_lock_is_left()
        return reply

    @unittest.skipUnless(IS_LARGE, "needs --large")
    def test_sinterstore_of_two_sets_of_a_million(self):
        self.assertEqual(self.intersect(1_000_000), 500_000)

    @unittest.skipUnless(IS_LARGE, "needs --large")
    def test_sinterstore_of_two_sets_of_5_million(self):
        self.assertRegex(str(self.intersect(5_000_000)), "at most 16 MB.*Nothing was changed")

    @unittest.skipUnless(IS_LARGE, "needs --large")
    def test_a_script_that_never_ends(self):
        for turn in ("n = n + redis.call('INCR', 'next:' .. n)", "redis.call('GET', 'next:1')", "redis.call('INCR', 'next:1')"):
            reply, waited = self.longest_wait_beside(self.a, ("EVAL", f"local n = 0 while true do {turn} end", 0))
            self.assertRegex(str(reply), "Nothing was changed")
            self.assertLess(waited, 3)
            self.assertEqual(self.a.call("KEYS", "next:*"), [])
            self.assert_no_lock_is_left()

    def test_a_cursor_from_yesterday(self):
        self.fill()
        old = self.a.call("SCAN", 0, "COUNT", 50)[0]
        self.a.call("FLUSHALL")
        self.fill()
        for cursor in (old, 2 ** 53 - 1, 2 ** 64 - 1):
            seen = []
            while cursor != b"0":
                cursor, found = self.b.call("SCAN", cursor)
                seen += found
            self.assertEqual(len(seen), len(set(seen)))
        self.refused(self.b, "invalid cursor", "SCAN", "yesterday")


if __name__ == "__main__":
    argv = [word for word in sys.argv if word != "--large"]
    for server in take_flags(argv, "--server"):
        standalone_test.SERVER = os.path.abspath(server)
    unittest.main(argv=argv)

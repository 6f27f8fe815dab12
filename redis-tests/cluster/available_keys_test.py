#!/usr/bin/env python3
"""Available keys are seen, flushed and evicted like other keys.

available_keys_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

import standalone_test
from standalone_test import StandaloneTest
from cluster_under_test import Client, ClusterClient, ReplyError
from server_under_test import take_flags

CARTS = [f"cart:{i}" for i in range(1500)]
STRONG = [f"user:{i}" for i in range(300)]


class AvailableTest(StandaloneTest):
    """Each node lacks a third of the keys. A write is at the leader when it is acknowledged."""

    lines = ("cluster-partitions 8", "cluster-copies 2", "cluster-balance no",
             "cluster-available-prefix cart:")

    def write(self, keys):
        self.assertEqual(self.a.call("MSET", *[word for key in keys for word in (key, key)]), "OK")

    def at_ports(self):
        links = [Client(node.port, 30) for node in self.cluster.nodes]
        for link in links:
            self.addCleanup(link.close)
        return links

    def configure(self, name, value):
        for node in self.cluster.nodes:
            self.addCleanup(node.call, "CONFIG", "SET", *node.call("CONFIG", "GET", name))
            node.call("CONFIG", "SET", name, value)

    def copies(self):
        return sum(len(node.call("CLUSTER", "SCANAVAILABLE", 0, "COUNT", 10_000)[1]) for node in self.cluster.running())


class Seen(AvailableTest):
    def test_each_key_is_counted_and_listed_once(self):
        self.write(CARTS)
        self.assertIn(self.b.call("RANDOMKEY").decode(), CARTS)
        self.write(STRONG)
        self.c.call("EXPIRE", CARTS[0], 1000)
        every, ports = sorted(CARTS + STRONG), self.at_ports()
        self.until(lambda: self.b.call("DBSIZE") == len(every))
        self.assertEqual(sum(link.call("DBSIZE") for link in ports), len(every))
        self.until(lambda: f"db0:keys={len(every)},expires=1,".encode() in self.a.call("INFO", "keyspace"))
        for links in ([self.c], ports):
            self.assertEqual(sorted(key.decode() for link in links for key in link.call("KEYS", "*")), every)
            self.assertEqual(sorted(key for link in links for key in self.scan([link])[0]), every)
        self.assertEqual({ports[0].call("RANDOMKEY")[:5] for _ in range(300)}, {b"cart:", b"user:"})
        slot = ports[0].call("CLUSTER", "KEYSLOT", CARTS[0])
        self.assertEqual([key for link in ports for key in link.call("CLUSTER", "GETKEYSINSLOT", slot, 10)].count(b"cart:0"), 1)
        self.assertGreater(self.a.call("MEMORY", "USAGE", CARTS[1]), 12)

    def test_the_average_time_to_live_is_shown(self):
        for key in CARTS[:100]:
            self.a.call("SET", key, 1, "EX", 1000)
        for link in (self.a, self.at_ports()[0]):
            average_ms = int(link.call("INFO", "keyspace").split(b"avg_ttl=")[1].split()[0])
            self.assertAlmostEqual(average_ms, 950_000, delta=51_000)

    def test_commands_take_keys_of_all_slots(self):
        carts, strong = CARTS[:50], STRONG[:50]
        self.write(carts)
        self.write(strong)
        self.assertEqual(self.a.call("MGET", *carts, "cart:none", *strong),
                         [*map(str.encode, carts), None, *map(str.encode, strong)])
        self.assertEqual(self.a.call("EXISTS", *carts, *carts), 100)
        self.a.send(*[words for key in carts for words in (("SET", key, 1), ("MGET", key, "cart:none"),
                                                           ("MSET", key, 2, "cart:other", 2), ("GET", key))])
        self.assertEqual([self.a.read() for _ in range(200)], ["OK", [b"1", None], "OK", b"2"] * 50)
        self.assertEqual(self.a.call("DEL", *carts, *strong, carts[0]), 100)
        self.refused(self.a, "CROSSSLOT", "SUNION", *carts)
        self.refused(self.at_ports()[0], "CROSSSLOT", "MGET", *carts)

    def test_each_event_comes_once(self):
        self.configure("notify-keyspace-events", "EA")
        self.c.call("PSUBSCRIBE", "__keyevent@0__:*")
        for key in CARTS[:12]:
            self.a.call("SET", key, 1, "PX", 300)
        self.b.call("HSETEX", "cart:hash", "PX", 300, "FIELDS", 1, "f", 1)
        expected = [(event, key) for key in CARTS[:12] for event in ("set", "expire", "expired")]
        expected += [(event, "cart:hash") for event in ("hset", "hexpire", "hexpired", "del")]
        told = [self.c.read()[2:] for _ in expected]
        self.assertCountEqual([(channel.decode().split(":")[1], key.decode()) for channel, key in told], expected)
        self.until(lambda: self.copies() == 0)
        self.a.call("SET", "cart:last", 1)
        self.assertEqual(self.c.read()[3], b"cart:last")

    def test_a_cached_key_is_invalidated_wherever_it_is_written(self):
        for number, key in enumerate(CARTS[:18]):
            node = self.cluster.nodes[number % 3]
            readers = [self.link(node), self.at_ports()[number % 3]]
            for reader in readers[:]:
                reader.call("HELLO", 3)
                reader.call("CLIENT", "TRACKING", "ON")
                try:
                    self.assertIsNone(reader.call("GET", key))
                except ReplyError as error:
                    self.assertRegex(str(error), "^MOVED")
                    readers.pop()
            self.all[number // 6].call("SET", key, "new")
            for reader in readers:
                self.assertEqual(reader.read(), [b"invalidate", [key.encode()]])

    def test_conditions_need_their_directive(self):
        self.refused(self.a, "cluster-available-conditions", "SET", "cart:1", 1, "NX")
        self.configure("cluster-available-conditions", "yes")
        self.assertEqual([self.a.call("SET", "cart:1", value, "NX") for value in (1, 2)], ["OK", None])
        self.refused(self.a, "one would be lost", "APPEND", "cart:2", "a")
        self.refused(self.a, "would stay behind", "SWAPDB", 0, 1)
        self.refused(self.a, "hand out the same member", "SPOP", "cart:2")

    def test_a_read_of_all_copies_takes_keys_of_all_slots(self):
        self.write(CARTS[:30])
        for node in self.cluster.nodes:
            link = self.link(node)
            link.call("CLIENT", "QUORUM", "R", "strong")
            self.assertEqual(link.call("MGET", *CARTS[:30]), [key.encode() for key in CARTS[:30]])

    def test_changes_come_from_each_copy_for_those_who_ask(self):
        self.configure("cluster-changes-memory", "100kb")
        places, told = {}, {}

        def read(*options):
            for node in self.cluster.nodes:
                try:
                    places[options], changes = node.call("CHANGES", places.get(options, "$"), *options)
                except ReplyError as error:
                    return str(error)
                told.setdefault(options, []).extend(b" ".join(words).decode() for _, words in changes)
            return told[options]

        self.until(lambda: read() == read("WITHAVAILABLE") == [])
        for words in (("INCRBY", "cart:n", 2), ("ZINCRBY", "cart:z", 1.5, "m"), ("DEL", "cart:z"), ("SET", "user:1", "v")):
            self.b.call(*words)
        expected = sorted(["SET cart:n 2", "ZADD cart:z 1.5 m", "DEL cart:z"] * 2 + ["SET user:1 v"])
        self.until(lambda: sorted(read("WITHAVAILABLE")) == expected)
        self.assertEqual(read(), ["SET user:1 v"])
        self.b.call("SADD", "cart:many", *range(3000))
        self.assertRegex(read("WITHAVAILABLE"), "^GAP")

    def test_a_flush_removes_all_copies_if_it_may(self):
        for links in ([self.b], self.at_ports()):
            self.write(CARTS)
            self.until(lambda: self.copies() == 2 * len(CARTS))
            self.assertEqual({link.call("FLUSHDB") for link in links}, {"OK"})
            self.until(lambda: self.copies() == 0)
        self.write(CARTS[:10])
        self.assertIn("available keys", str(self.transact(self.a, ("FLUSHALL",))))
        self.refused(self.a, "available key", "EVAL", "return redis.call('FLUSHALL')", 0)
        self.assertEqual([self.a.call("FLUSHALL"), self.a.call("EXISTS", *CARTS[:10])], ["OK", 0])


class Stalled(AvailableTest):
    def test_a_write_that_was_sent_again_does_not_undo_later_ones(self):
        keys, stalled, together = CARTS[:100], self.cluster.nodes[2], self.link(self.cluster.nodes[0])

        def set_all(value):
            together.send(("MSET", *(word for key in keys for word in (key, value))))
            for link in (self.a, self.b):
                link.send(*(("SET", key, value) for key in keys))
            self.assertEqual({together.read(), *(link.read() for link in (self.a, self.b) for _ in keys)}, {"OK"})

        set_all("first")
        stalled.process.send_signal(signal.SIGSTOP)
        try:
            os.waitid(os.P_PID, stalled.process.pid, os.WSTOPPED)
            set_all("stale")
            set_all("last")
        finally:
            stalled.process.send_signal(signal.SIGCONT)
        self.until(lambda: all(node.figures("INFO")["available_all_nodes_reached"] == "1" for node in self.cluster.nodes))
        self.until(lambda: set(self.c.call("MGET", *keys)) == {b"last"})


class Full(AvailableTest):
    # Without a weight the copies would move to the node with the largest maxmemory.
    lines = (*AvailableTest.lines, "maxmemory-policy volatile-ttl", "cluster-weight 2")

    def test_writes_that_add_nothing_are_not_refused(self):
        self.configure("maxmemory-policy", "noeviction")
        self.configure("maxmemory", "60mb")
        for i in range(400):
            self.assertEqual(self.b.call("SET", CARTS[i % 8], b"v" * 200_000), "OK")

    def test_a_forwarded_write_is_told_that_memory_is_full(self):
        self.configure("maxmemory-policy", "noeviction")
        self.configure("maxmemory", "1mb")
        self.cluster.nodes[0].call("CONFIG", "SET", "maxmemory", 0)
        errors = set()
        for key in CARTS[36:44]:  # one in each partition
            try:
                self.a.call("SET", key, "v")
            except ReplyError as error:
                errors.add(str(error).split()[0])
        self.assertEqual(errors, {"OOM"})

    def test_the_policy_chooses_among_keys_of_both_kinds(self):
        client = ClusterClient([node.port for node in self.cluster.nodes], 30)
        self.addCleanup(client.close)
        lasting, late, early = CARTS[:20], [*CARTS[20:30], *STRONG[:10]], STRONG[10:110]
        self.write(lasting)
        for key in late + early:
            client.call("SET", key, 1, "EX", 9000 if key in late else 1000)
        limit = max(int(node.figures("INFO")["used_memory"]) for node in self.cluster.nodes) + (24 << 20)
        self.configure("maxmemory", limit)
        for i in range(4000):
            self.assertEqual(client.call("SET", f"cart:large:{i}", b"v" * 20_000, "EX", 5000), "OK")
        self.assertEqual(self.a.call("EXISTS", *lasting), len(lasting))
        self.assertGreater(self.a.call("EXISTS", *late), len(late) // 2)
        self.assertLess(self.a.call("EXISTS", *early), len(early) // 2)
        self.assertLess(self.a.call("DBSIZE"), 2500)
        self.assertGreater(self.a.call("DBSIZE"), 200)
        for node in self.cluster.nodes:
            self.until(lambda node=node: int(node.figures("INFO")["used_memory"]) <= limit)


if __name__ == "__main__":
    standalone_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [standalone_test.SERVER])[0])
    unittest.main(verbosity=2)

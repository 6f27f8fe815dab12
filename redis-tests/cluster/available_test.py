#!/usr/bin/env python3
"""Keys that every node of a cluster reads and writes while it is cut in two (cluster-available-prefix).

available_test.py --server PATH [unittest's arguments]

The nodes live on hosts of their own, whose links can be cut: without the right to make network namespaces it ends with
status 77.
"""
import os
import signal
import subprocess
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import Client, Cluster, ReplyError
from network_hosts import OWN_NETWORK, Hosts, ip, run_in_own_network
from server_under_test import take_flags

LINES = ("cluster-partitions 64", "cluster-available-prefix cart: count:")


class Available(ClusterTest):
    lines = LINES

    def setUp(self):
        super().setUp()
        self.links = [self.link(node.port) for node in self.cluster.nodes]

    def error_of(self, link, *words):
        with self.assertRaises(ReplyError) as caught:
            link.call(*words)
        return str(caught.exception)

    def test_every_node_reads_and_writes(self):
        for i, link in enumerate(self.links):
            self.assertEqual(link.call("SADD", "cart:ann", f"item:{i}"), 1)
            self.assertEqual(link.call("INCR", "count:visits") > 0, True)
        items = {b"item:0", b"item:1", b"item:2"}
        for link in self.links:
            self.until(lambda link=link: set(link.call("SMEMBERS", "cart:ann")) == items)
            self.until(lambda link=link: link.call("GET", "count:visits") == b"3")
        first, second, _ = self.links
        self.assertEqual(first.call("DEL", "cart:ann"), 1)
        self.until(lambda: second.call("EXISTS", "cart:ann") == 0)

    def test_commands_reply_as_they_do_elsewhere(self):
        link = self.links[0]
        for words, reply in [
            (("SET", "cart:s", "5", "EX", 100), "OK"),
            (("INCRBY", "cart:s", 3), 8),
            (("TTL", "cart:s"), 100),
            (("PERSIST", "cart:s"), 1),
            (("TTL", "cart:s"), -1),
            (("GET", "cart:s"), b"8"),
            (("TYPE", "cart:s"), "string"),
            (("TYPE", "cart:none"), "none"),
            (("GET", "cart:none"), None),
            (("HSET", "cart:h", "a", 1, "b", 2), 2),
            (("HSET", "cart:h", "a", 3), 0),
            (("HINCRBY", "cart:h", "a", 4), 7),
            (("HGETALL", "cart:h"), [b"a", b"7", b"b", b"2"]),
            (("HDEL", "cart:h", "a", "c"), 1),
            (("HEXPIRE", "cart:h", 100, "FIELDS", 2, "a", "b"), [-2, 1]),
            (("HTTL", "cart:h", "FIELDS", 1, "b"), [100]),
            (("HPERSIST", "cart:h", "FIELDS", 2, "b", "b"), [1, -1]),
            (("HPEXPIREAT", "cart:h", 1, "FIELDS", 1, "b"), [2]),
            (("EXISTS", "cart:h"), 0),
            (("ZADD", "cart:z", 2, "two", 1, "one", 3.5, "more"), 3),
            (("ZRANGE", "cart:z", 0, -1, "WITHSCORES"), [b"one", b"1", b"two", b"2", b"more", b"3.5"]),
            (("ZRANGE", "cart:z", 0, 0, "REV"), [b"more"]),
            (("ZSCORE", "cart:z", "two"), b"2"),
            (("ZREM", "cart:z", "two"), 1),
            (("EXPIRE", "cart:z", -1), 1),
            (("EXISTS", "cart:z"), 0),
            (("SADD", "cart:m", "x", "x", "y"), 2),
            (("SISMEMBER", "cart:m", "x"), 1),
            (("SREM", "cart:m", "x"), 1),
            (("SCARD", "cart:m"), 1),
        ]:
            self.assertEqual(link.call(*words), reply, words)

    def test_versions_stay_side_by_side_until_a_client_merges_them(self):
        first, second, third = self.links
        context, values = first.call("GETVERSIONS", "cart:v")
        self.assertEqual(values, [])
        first.call("SETVERSION", "cart:v", context, "one")
        second.call("SETVERSION", "cart:v", context, "two")
        self.until(lambda: sorted(third.call("GETVERSIONS", "cart:v")[1]) == [b"one", b"two"])
        context, values = third.call("GETVERSIONS", "cart:v")
        self.assertEqual(third.call("GET", "cart:v"), values[0])
        for wrong in ("", "zz", context[:-1], context[:-2], context[::-1], third.call("GETVERSIONS", "cart:other")[0]):
            self.assertIn("the context is damaged", self.error_of(third, "SETVERSION", "cart:v", wrong, "x"))
        third.call("SETVERSION", "cart:v", context, "both", "EX", 100)
        self.until(lambda: first.call("GETVERSIONS", "cart:v")[1] == [b"both"])
        self.assertGreater(first.call("TTL", "cart:v"), 0)
        self.assertIn("only available keys", self.error_of(self.client(), "GETVERSIONS", "strong"))

    def test_what_needs_agreement_is_refused_with_the_reason(self):
        link = self.links[0]
        for words in [("LPUSH", "cart:l", 1), ("XADD", "cart:x", "*", "a", 1), ("WATCH", "cart:l"),
                      ("EVAL", "return 1", 1, "cart:l"), ("SET", "cart:lock", 1, "NX"), ("BLPOP", "cart:l", 1)]:
            self.assertIn("which nodes change without agreement", self.error_of(link, *words))
        link.call("SADD", "cart:m", 1)
        self.assertIn("WRONGTYPE", self.error_of(link, "HGET", "cart:m", "f"))
        self.assertIn("both available keys and others", self.error_of(link, "MGET", "{cart:}a", "cart:{cart:}"))
        link.call("MULTI")
        self.assertIn("transactions do not work on available keys", self.error_of(link, "GET", "cart:m"))
        self.assertIn("EXECABORT", self.error_of(link, "EXEC"))
        value = b"v" * (1 << 20)
        self.assertIn("up to 512 KB", self.error_of(link, "SET", "cart:large", value))

    def test_nothing_acknowledged_is_lost_when_all_are_killed(self):
        for i in range(300):
            link = self.links[i % 3]
            self.assertEqual(link.call("SET", f"cart:{i}", i), "OK")
            self.assertGreater(link.call("INCR", "count:all"), 0)
        for _ in range(2):
            self.restart_all()
            links = [self.link(node.port) for node in self.cluster.nodes]
            for link in links:
                self.until(lambda link=link: link.call("GET", "count:all") == b"300")
                for i in range(300):
                    self.until(lambda link=link, i=i: link.call("GET", f"cart:{i}") == str(i).encode())

    def test_each_preset_shows_at_another_node_what_was_acknowledged(self):
        self.cluster.wait_placed()
        for writes, reads in ((2, 2), (3, 1), (1, 3)):
            for link in self.links:
                link.call("CLIENT", "QUORUM", "W", writes, "R", reads)
            for i in range(100):
                self.links[i % 3].call("SET", "cart:n", i)
                self.assertEqual(self.links[(i + 1) % 3].call("GET", "cart:n"), b"%d" % i, (writes, reads))

    def test_a_write_waits_for_a_second_copy_until_the_others_count_as_away(self):
        self.cluster.wait_placed()
        first, *others = self.cluster.nodes
        self.links[0].call("CONFIG", "SET", "long-command-slice-us", 1)
        self.links[0].send(*(("RPUSH", key, *range(2000)) for key in range(30)))
        led_here = [self.links[0].read_item() for _ in range(30)].index(2000)
        for node in others:
            node.process.send_signal(signal.SIGSTOP)
        try:
            for node in others:
                os.waitid(os.P_PID, node.process.pid, os.WSTOPPED)  # on a busy machine its threads answer for a while yet
            self.assertEqual(self.links[0].call("QUORUM", "cart:1", "W", 1, "SET", "cart:1", "at once"), "OK")
            self.assertEqual(first.figures("INFO")["available_quorums_missed"], "0")
            self.links[0].send(("SET", "cart:1", "alone"), ("LPOS", led_here, "none"))  # also if the next command yields
            self.assertEqual(self.links[0].read(), "OK")
            self.assertEqual(first.figures("INFO")["available_quorums_missed"], "1")
        finally:
            for node in others:
                node.process.send_signal(signal.SIGCONT)
        self.assertEqual(self.links[1].call("CLUSTER", "REPAIR"), "OK")
        self.until(lambda: self.links[1].call("GET", "cart:1") == b"alone")

    def test_a_long_command_on_a_large_set_causes_no_failover(self):
        self.cluster.wait_placed()
        link = Client(self.cluster.nodes[0].port, 120)
        self.addCleanup(link.close)
        before = [node.figures()["cluster_stats_elections_won"] for node in self.cluster.nodes]
        self.assertEqual(link.call("SADD", "cart:large", *range(30_000)), 30_000)
        link.send(*[("SCARD", "cart:large")] * 20, ("DEL", "cart:large"))
        self.assertEqual([link.read() for _ in range(21)], [30_000] * 20 + [1])
        self.assertEqual([node.figures()["cluster_stats_elections_won"] for node in self.cluster.nodes], before)

    def test_a_log_that_has_grown_is_written_anew(self):
        folder = os.path.join(self.cluster.nodes[0].folder, "clusterdir")
        value = b"v" * 500_000

        def size():
            sizes = []
            for name in os.listdir(folder):
                try:
                    sizes.append(os.path.getsize(os.path.join(folder, name)))
                except FileNotFoundError:  # just now
                    pass
            return sum(sizes)

        self.links[0].call("SET", "cart:first", "stays")
        for i in range(150):
            self.assertEqual(self.links[0].call("SET", "cart:large", value + b"%d" % i), "OK")
        self.until(lambda: size() < 10_000_000, 30)
        self.restart_all()
        link = self.link(self.cluster.nodes[0].port)
        self.until(lambda: link.call("GET", "cart:large") == value + b"149")
        self.assertEqual(link.call("GET", "cart:first"), b"stays")

    def test_info_says_what_is_available(self):
        self.links[0].call("SET", "cart:1", 1)
        told = self.links[0].call("INFO", "available").decode()
        self.assertIn("available_prefixes:cart: count:", told)
        self.assertIn("available_items:1\r\n", told)

    def test_a_prefix_is_not_taken_away_from_its_keys(self):
        self.links[0].call("SET", "cart:1", 1)
        node = self.cluster.nodes[0]
        with open(self.cluster.config, encoding="utf-8") as file:
            text = file.read()

        def start_with(prefixes):
            with open(self.cluster.config, "w", encoding="utf-8") as file:
                file.write(text.replace(LINES[1], prefixes))
            node.kill()
            node.start()
            node.process.wait(30)
            self.assertNotEqual(node.process.returncode, 0)
            return node.log()

        self.assertIn("which no cluster-available-prefix begins", start_with(""))
        self.assertEqual(start_with("cluster-available-prefix count:").count("has the available key"), 2)


class Demo(unittest.TestCase):
    def test_it_ends_with_one_right_cart(self):
        demo = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "utils", "demo", "cart")
        told = subprocess.check_output([demo, "--server", cluster_test.SERVER], text=True, env={**os.environ, OWN_NETWORK: ""})
        self.assertEqual(told.count("[None, 4, 6]"), 3, told)
        self.assertRegex(told, "Friday, Monday|Monday, Friday")


class Cut(ClusterTest):
    """Two nodes on one side, one on the other."""

    hosts = None

    @classmethod
    def setUpClass(cls):
        cls.hosts = Hosts(3)
        cls.addClassCleanup(cls.hosts.close)

    def setUp(self):
        self.begin()

    def begin(self, *lines):
        self.cluster = Cluster(cluster_test.SERVER, 3, (*LINES, *lines), hosts=self.hosts)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.cluster.wait_ok()
        self.links = [self.link(node.port) for node in self.cluster.nodes]

    def apart(self, lonely):
        others = [i for i in range(3) if i != lonely]
        for other in others:
            self.hosts.cut(lonely, other)
            self.hosts.cut(other, lonely)
        # Each side knows that it is not all: nobody waits for the others any more.
        for link in self.links:
            self.until(lambda link=link: "available_all_nodes_reached:0" in self.info(link), 30)

    def together(self, lonely):
        for other in range(3):
            if other != lonely:
                self.hosts.heal(lonely, other)
                self.hosts.heal(other, lonely)

    @staticmethod
    def info(link):
        return link.call("INFO", "available").decode()

    def test_both_sides_shop_and_one_right_cart_comes_out(self):
        links = self.links
        links[0].call("SADD", "cart:ann", "bread", "milk")
        links[0].call("SET", "count:items", 2)
        self.until(lambda: set(links[2].call("SMEMBERS", "cart:ann")) == {b"bread", b"milk"})
        self.until(lambda: links[2].call("GET", "count:items") == b"2")
        self.apart(2)
        expected = {b"milk"}
        for i in range(50):
            for side in (0, 2):
                self.assertEqual(links[side].call("SADD", "cart:ann", f"{side}:{i}"), 1)
                links[side].call("INCR", "count:items")
                expected.add(f"{side}:{i}".encode())
        with self.assertRaisesRegex(ReplyError, "within reach|out of reach"):
            links[0].call("CLUSTER", "POLICY", "PREFIX", "count:", "STRONG")
        self.assertEqual(links[2].call("SREM", "cart:ann", "bread"), 1)
        self.assertEqual(links[0].call("SREM", "cart:ann", "0:7"), 1)
        expected.remove(b"0:7")
        self.assertEqual([links[side].call("SCARD", "cart:ann") for side in (0, 2)], [51, 51])
        self.together(2)
        for link in links:
            self.until(lambda link=link: set(link.call("SMEMBERS", "cart:ann")) == expected, 30)
            self.until(lambda link=link: link.call("GET", "count:items") == b"102", 30)

    def test_a_flush_on_one_side_takes_what_that_side_had_and_nothing_comes_back(self):
        self.cluster.wait_placed()
        *most, alone = self.links
        keys = [f"cart:{i}" for i in range(50)]
        for key in keys:
            alone.call("QUORUM", key, "W", "all", "SADD", key, "before")
        self.apart(2)
        alone.call("SADD", keys[0], "meanwhile")
        self.until(lambda: sum(link.call("DBSIZE") for link in most) == len(keys), 30)
        for link in most:
            link.call("FLUSHALL")
        self.together(2)
        for link in self.links:
            self.until(lambda link=link: [link.call("SMEMBERS", key) for key in keys] == [[b"meanwhile"]] + [[]] * 49, 30)

    def test_an_eviction_on_one_side_stays_and_so_does_a_write_on_the_other(self):
        self.cluster.wait_placed()
        *most, alone = self.links
        keys = [f"cart:{i}" for i in range(100)]
        for key in keys:
            alone.call("QUORUM", key, "W", "all", "HSET", key, "before", b"v" * 300_000)
        self.apart(2)
        for key in keys:
            alone.call("HSET", key, "meanwhile", 1)
        self.until(lambda: sum(link.call("DBSIZE") for link in most) == len(keys), 30)
        for node in self.cluster.nodes[:2]:
            node.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru",
                      "maxmemory", int(node.figures("INFO")["used_memory"]) - (20 << 20))
        self.until(lambda: sum(most[0].call("EXISTS", key) for key in keys) < 90, 30)
        for node in self.cluster.nodes[:2]:
            node.call("CONFIG", "SET", "maxmemory-policy", "noeviction", "maxmemory", 0)
        evicted = [key for key in keys if not most[0].call("EXISTS", key)]
        self.together(2)
        for link in self.links:
            self.until(lambda link=link: all(link.call("HKEYS", key) == [b"meanwhile"] for key in evicted), 30)

    def test_strong_keys_keep_the_promises_of_the_table(self):
        """That of conf/manual/CONSISTENCY.md; moves_test.py has the writes with W 1 that are undone."""
        self.cluster.wait_placed()
        client = self.client()
        client.call("QUORUM", "k", "W", "all", "SET", "k", "before")
        ports = [node.port for node in self.cluster.nodes]
        lonely = next(i for i, port in enumerate(ports) if port != client.where["k"])
        alone, most = self.links[lonely], self.client([node for node in self.cluster.nodes if node.port != ports[lonely]])
        self.until(lambda: self.read_copy(alone, "QUORUM", "k", "R", "eventual", "GET", "k") == b"before")
        self.apart(lonely)
        for writes in (1, "majority", "all"):
            self.assertEqual(most.call("QUORUM", "k", "W", writes, "SET", "k", "after"), "OK")
            self.assertIsNone(self.read_copy(alone, "QUORUM", "k", "W", writes, "SET", "k", "lost"))
        for reads in (("strong",), ("session",), ("eventual", "MAXAGE", 100)):
            self.until(lambda reads=reads: most.call("QUORUM", "k", "R", *reads, "GET", "k") == b"after")
            self.assertIsNone(self.read_copy(alone, "QUORUM", "k", "R", *reads, "GET", "k"))
        self.assertEqual(most.call("GET", "k"), b"after")
        self.assertEqual(alone.call("QUORUM", "k", "R", "eventual", "GET", "k"), b"before")
        self.together(lonely)
        self.until(lambda: self.read_copy(alone, "QUORUM", "k", "R", "eventual", "GET", "k") == b"after", 30)

    def test_a_node_without_a_copy_stands_in_and_hands_back(self):
        self.cluster.stop()
        self.begin("cluster-copies 1")

        def owner():
            for i, link in enumerate(self.links):
                try:
                    link.call("SADD", "cart:bob", "bread")
                    return i
                except ReplyError as error:
                    self.assertIn("MOVED", str(error))
            raise AssertionError("nobody has the key")

        lonely = owner()
        other = self.links[(lonely + 1) % 3]
        self.apart(lonely)
        self.assertEqual(other.call("SADD", "cart:bob", "milk"), 1)
        self.assertEqual(other.call("SMEMBERS", "cart:bob"), [b"milk"])
        self.assertEqual(self.links[lonely].call("SADD", "cart:bob", "eggs"), 1)
        holder = self.cluster.nodes[(lonely + 1) % 3]
        holder.kill()
        holder.start("--cluster-hint-memory", "1")
        self.cluster.wait_up()
        other = self.link(holder.port)
        self.until(lambda: self.read_copy(other, "SMEMBERS", "cart:bob") == [b"milk"], 30)
        with self.assertRaisesRegex(ReplyError, "^OOM .* cluster-hint-memory"):
            other.call("SADD", "cart:bob", "tea")
        self.together(lonely)
        self.until(lambda: set(self.links[lonely].call("SMEMBERS", "cart:bob")) == {b"bread", b"eggs", b"milk"}, 30)
        self.until(lambda: "available_items:0\r\n" in self.info(other), 30)


if __name__ == "__main__":
    if not run_in_own_network():
        print("no network namespaces here")
        sys.exit(77)
    ip("link", "set", "lo", "up")
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

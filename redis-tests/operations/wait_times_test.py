#!/usr/bin/env python3
"""The time that a request has waited is in SLOWLOG, LATENCY, the percentiles and the report, with its cause.

wait_times_test.py --server PATH [unittest's arguments]
"""
import os
import re
import socket
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from admin_test import admin  # noqa: E402
from cluster_under_test import Client  # noqa: E402
from free_ports import free_port  # noqa: E402
from replicas import Node, await_that  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
WAIT_MS = 100
KEYS = [f"key:{number}" for number in range(6)]  # of several shards and nodes
SLOW_SCRIPT = f"local from = os.clock() while os.clock() - from < {2 * WAIT_MS / 1000} do end"


def let_time_pass():
    later = time.monotonic() + 1.5 * WAIT_MS / 1000
    await_that(lambda: time.monotonic() > later, str)


class Watched(unittest.TestCase):
    """`self.port` is where clients are, and `self.operator` is connected to it."""

    def link(self, port=None):
        link = Client(port or self.port, 60)
        self.addCleanup(link.close)
        return link

    def await_waiting(self, cause, count=1, link=None):
        link = link or self.operator
        await_that(lambda: link.call("CLIENT", "LIST").count(b" wait=" + cause.encode()) >= count,
                   lambda: link.call("CLIENT", "LIST").decode())

    def logged(self, cause):
        """The arguments of the entries for waits of that cause, and their microseconds."""
        note = re.compile(rb"\(waited \d+ ms: %b\)" % cause.encode())
        return [([words[0].upper(), *words[1:-1]], us) for _, _, us, words, *_ in self.operator.call("SLOWLOG", "GET", -1)
                if note.fullmatch(words[-1])]

    def is_everywhere(self, cause, *words):
        words = [str(word).encode() for word in words]
        durations = [us for logged, us in self.logged(cause) if logged == words]
        self.assertGreaterEqual(max(durations, default=0), WAIT_MS * 1000, self.operator.call("SLOWLOG", "GET", -1))
        info = self.operator.call("INFO", "latencystats", "waitstats")
        longest_us = re.search(rb"usec_%b:p50=.*p100=([\d.]+)" % words[0].lower(), info)[1]
        self.assertGreaterEqual(float(longest_us), WAIT_MS * 1000)
        self.assertGreaterEqual(int(re.search(rb"waitstat_%b:calls=\d+,usec=(\d+)" % cause.encode(), info)[1]), WAIT_MS * 1000)
        self.assertIn(b"wait-" + cause.encode(), [event[0] for event in self.operator.call("LATENCY", "LATEST")])

    def watch(self):
        self.operator = self.link()
        self.operator.call("CONFIG", "SET", "latency-monitor-threshold", WAIT_MS, "latency-tracking-info-percentiles", "50 100",
                           "slowlog-max-len", 10_000)

    def check_fills(self):
        self.operator.call("POOL", "SET", "cache", "prefix", "key:", "fill-wait", 2 * WAIT_MS)
        filler, waiter = self.link(), self.link()

        def has_waited(key):
            """An overloaded machine may come too late for the lease."""
            filler.call("SET", key, "v", "PX", 20)  # readers wait for a key that has expired
            await_that(lambda: not filler.call("EXISTS", key), str)
            self.assertEqual([filler.call("GET", key), waiter.call("GET", key)], [None, None])
            return any(words[1] == key.encode() and us >= WAIT_MS * 1000 for words, us in self.logged("fill"))
        for key in KEYS:
            await_that(lambda: has_waited(key), lambda: str(self.operator.call("SLOWLOG", "GET", -1)))
            self.is_everywhere("fill", "GET", key)
        self.assertRegex(admin("report", f"127.0.0.1:{self.port}")[1], r"\nfill +\d+ +[\d,.]+ ms")


class OneThread(Watched):
    threads = 1

    def setUp(self):
        self.memcached_port = free_port()
        self.node = Node(SERVER, "--threads", str(self.threads), "--memcached-port", str(self.memcached_port))
        self.addCleanup(self.node.end)
        self.node.start()
        self.port = self.node.port
        self.watch()

    def pause_while(self, send, count=1):
        self.operator.call("CLIENT", "PAUSE", 600_000, "WRITE")
        send()
        self.await_waiting("pause", count)
        let_time_pass()
        self.operator.call("CLIENT", "UNPAUSE")

    def test_a_fill(self):
        self.check_fills()

    def test_a_call_that_has_waited_counts_once(self):
        for threshold_us in (0, 10_000):
            self.operator.call("CONFIG", "SET", "slowlog-log-slower-than", threshold_us)
            self.operator.call("CONFIG", "RESETSTAT")
            self.operator.call("SLOWLOG", "RESET")
            links = {key: self.link() for key in KEYS}
            self.pause_while(lambda: [link.send(("SET", key, "v")) for key, link in links.items()], len(KEYS))
            self.assertEqual([link.read() for link in links.values()], ["OK"] * len(KEYS))
            self.assertEqual(self.operator.call("LATENCY", "HISTOGRAM", "SET")[1][1], len(KEYS))
            median_us = re.search(rb"usec_set:p50=([\d.]+)", self.operator.call("INFO", "latencystats"))[1]
            self.assertGreaterEqual(float(median_us), WAIT_MS * 1000)
            self.assertEqual(sum(entry[3][0] == b"SET" for entry in self.operator.call("SLOWLOG", "GET", -1)), len(KEYS))
            for key in KEYS:
                self.is_everywhere("pause", "SET", key, "v")

    def test_the_limit_of_a_user(self):
        self.operator.call("ACL", "SETUSER", "slow", "on", ">hush", "~*", "+@all", "max-requests=2", "over-limit=wait")
        link = self.link()
        link.call("AUTH", "slow", "hush")
        await_that(lambda: link.call("GET", "k") or any(us >= WAIT_MS * 1000 for _, us in self.logged("user-limit")), str)
        await_that(lambda: link.call("AUTH", "slow", "hush") and [b"AUTH"] in [words for words, _ in self.logged("user-limit")],
                   str)
        self.assertNotIn("hush", str(self.operator.call("SLOWLOG", "GET", -1)))
        self.assertIn(b"waitstat_user-limit:", self.operator.call("INFO", "waitstats"))

    def test_a_subcommand(self):
        link = self.link()
        self.pause_while(lambda: link.send(("FUNCTION", "FLUSH")))
        self.assertEqual(link.read(), "OK")
        self.assertEqual(self.logged("pause")[0][0], [b"FUNCTION", b"FLUSH"])
        median_us = re.search(rb"usec_function\|flush:p50=([\d.]+)", self.operator.call("INFO", "latencystats"))[1]
        self.assertGreaterEqual(float(median_us), WAIT_MS * 1000)

    def test_a_client_that_gives_up(self):
        link = self.link()
        self.operator.call("CLIENT", "PAUSE", 600_000, "WRITE")
        link.send(("SET", "k", "v"))
        self.await_waiting("pause")
        let_time_pass()
        link.close()
        await_that(lambda: self.logged("pause"), str)
        self.is_everywhere("pause", "SET", "k", "v")

    def test_the_memcached_port(self):
        with socket.create_connection(("127.0.0.1", self.memcached_port), 60) as client:
            self.pause_while(lambda: client.sendall(b"set item 0 0 1\r\nv\r\n"))
            self.assertEqual(client.recv(100), b"STORED\r\n")
        self.assertIn(b"item", self.logged("pause")[0][0])

    def test_the_log(self):
        self.operator.call("CONFIG", "SET", "appendonly", "yes", "appendfsync", "always", "slowlog-log-slower-than", 1000)
        link = self.link()
        for key in KEYS:
            self.operator.call("SLOWLOG", "RESET")
            await_that(lambda: link.call("SET", key, "v" * (8 << 20)) and self.logged("commit"), str, 120)

    def test_blocking_is_no_wait(self):
        link = self.link()
        self.assertIsNone(link.call("BLPOP", "list", 2 * WAIT_MS / 1000))
        link.send(("BLPOP", "list", 0), ("PING",))
        await_that(lambda: b"blocked_clients:1" in self.operator.call("INFO", "clients"), str)
        self.assertEqual(self.operator.call("LPUSH", "list", "v"), 1)
        self.assertEqual([link.read(), link.read()], [[b"list", b"v"], "PONG"])
        if self.threads == 1:
            self.assertNotIn(b"waitstat_", self.operator.call("INFO", "waitstats"))


class TwoThreads(OneThread):
    threads = 2


class StandalonePort(Watched):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 8",), threads=(2, 1, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.hold_leads()
        self.cluster.start_placed()
        self.port = self.cluster.nodes[0].standalone_port
        self.watch()

    def test_fills_scripts_and_other_nodes(self):
        self.check_fills()
        link = self.link()
        for keys in ([], KEYS, *([key] for key in KEYS)):
            words = ["EVAL", SLOW_SCRIPT + " for _, key in ipairs(KEYS) do redis.call('INCR', key) end", len(keys), *keys]
            link.call(*words)
            entries = [(us, logged[2:3 + len(keys)]) for _, _, us, logged, *_ in self.operator.call("SLOWLOG", "GET", -1)]
            self.assertTrue(any(us >= WAIT_MS * 1000 and logged == [str(word).encode() for word in words[2:]]
                                for us, logged in entries), (keys, entries))
        for node in self.cluster.nodes[1:]:
            node.call("CLIENT", "PAUSE", 600_000, "WRITE")
        links = [self.link() for _ in range(30)]
        for number, other in enumerate(links):
            other.send(("SET", f"other:{number}", "v"))
        self.await_waiting("other-node", link=self.link(self.cluster.nodes[0].port))
        let_time_pass()
        for node in self.cluster.nodes[1:]:
            node.call("CLIENT", "UNPAUSE")
        self.assertEqual([other.read() for other in links], ["OK"] * len(links))
        _, words = max((us, words) for words, us in self.logged("other-node") if words[0] == b"SET")
        self.is_everywhere("other-node", *(word.decode() for word in words))
        self.assertTrue(self.logged("pause"))


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(warnings="ignore")

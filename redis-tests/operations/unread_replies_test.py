#!/usr/bin/env python3
"""Replies cost no key, and those that nobody reads are bounded.

unread_replies_test.py --server PATH [unittest's arguments]
"""
import concurrent.futures
import os
import socket
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError, encoded  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
MB = 1 << 20
PAGE = b"p" * MB
PAGES = [f"page:{i}" for i in range(8)]
ONE_PAGE = b"$%d\r\n%s\r\n" % (MB, PAGE)
ALL_PAGES = b"*%d\r\n" % len(PAGES) + ONE_PAGE * len(PAGES)


def number_in(link, name):
    return int(link.call("INFO", "everything").split(f"\n{name}:".encode())[1].split()[0])


def receives(link, expected):
    """Whether these bytes come next. It takes them as fast as they come, and in little memory: new pages may be so slow
    that the server takes it for a client that does not read."""
    room, at = bytearray(64 << 10), 0
    while at < len(expected):
        count = link.socket.recv_into(room, min(len(expected) - at, len(room)))
        if count == 0:
            raise ConnectionError("the server closed the connection")
        if not expected.startswith(memoryview(room)[:count], at):
            return False
        at += count
    return True


class Readers:
    """For a server or a cluster at `ports`, with little room beside its keys."""

    def fill(self):
        self.control = self.link(self.ports[0])
        for first in range(0, 2000, 20):
            self.control.send(*(("SET", f"small:{i}", b"s" * 10_000) for i in range(first, first + 20)))
            self.assertEqual({self.control.read() for _ in range(20)}, {"OK"})
        for page in PAGES:
            self.control.call("SET", page, PAGE)

    def limit(self, free_bytes):
        used = max(number_in(self.link(port), "used_memory") for port in self.ports)
        self.control.call("CONFIG", "SET", "maxmemory-policy", "allkeys-lru", "maxmemory", used + free_bytes)

    def tearDown(self):
        self.assertEqual(self.control.call("DBSIZE"), 2000 + len(PAGES))

    def test_a_long_pipeline_of_large_reads_is_answered(self):
        for port in self.ports[-2:]:
            link = self.link(port)
            link.send(*(("GET", PAGES[i % len(PAGES)]) for i in range(200)))
            self.assertTrue(all(receives(link, ONE_PAGE) for _ in range(200)))
            self.assertEqual(link.call("PING"), "PONG")

    def read_in_a_crowd(self, read_count=1, meanwhile=lambda: None):
        links = [self.link(self.ports[-1]) for _ in range(16)]
        ready = threading.Barrier(len(links) + 1)

        def ask(link):
            ready.wait()
            link.send(*[("MGET", *PAGES)] * read_count)
            return all(receives(link, ALL_PAGES) for _ in range(read_count))
        with concurrent.futures.ThreadPoolExecutor(len(links)) as pool:
            results = pool.map(ask, links)
            ready.wait()
            meanwhile()
            self.assertEqual(set(results), {True})

    def test_a_crowd_of_large_reads_is_answered(self):
        self.read_in_a_crowd()

    def test_a_read_beyond_the_allowance_gets_an_error(self):
        for port in self.ports[-2:]:
            link = self.link(port)
            with self.assertRaisesRegex(ReplyError, "larger than the limits"):
                link.call("MGET", *[PAGES[0]] * 600)
            self.assertEqual(link.call("GET", PAGES[0]), PAGE)


class OneThread(Readers, LinkedCase):
    threads = 1

    def setUp(self):
        server = Server(SERVER, "--threads", str(self.threads), "--enable-debug-command", "yes")
        self.addCleanup(server.stop)
        self.ports = [server.port] * 2
        self.fill()
        self.limit(2 * MB)

    def test_clients_that_do_not_read_are_closed_once_the_account_is_spent(self):
        share = number_in(self.control, "mem_clients_unread_share")
        for _ in range(8):
            self.link(self.ports[0]).send(*[("GET", PAGES[0])] * 100)
        self.until(lambda: number_in(self.control, "evicted_clients") > 0)
        self.until(lambda: number_in(self.control, "mem_clients_unread") < 2 * share)
        self.assertEqual(self.control.call("GET", PAGES[1]), PAGE)

    def test_clients_that_wait_behind_slow_commands_are_not_taken_for_ones_that_do_not_read(self):
        self.read_in_a_crowd(3, lambda: [self.control.call("DEBUG", "SLEEP", 0.6) for _ in range(6)])

    def test_one_client_may_send_its_whole_pipeline_before_it_reads(self):
        link = self.link(self.ports[0])
        link.send(*[("GET", PAGES[0])] * 60, *[("EXISTS", "x" * 1000)] * 1000)
        self.until(lambda: number_in(self.control, "mem_clients_unread") > 4 * MB)
        self.assertEqual([link.read() for _ in range(1060)], [PAGE] * 60 + [0] * 1000)

    def test_a_monitor_that_does_not_read_is_closed(self):
        self.link(self.ports[0]).call("MONITOR")

        def is_closed():
            self.control.send(*[("EXISTS", "x" * 10_000)] * 100)
            self.assertEqual({self.control.read() for _ in range(100)}, {0})
            return number_in(self.control, "evicted_clients") == 1
        self.until(is_closed, 120)

    def test_a_large_request_that_stores_nothing_evicts_nothing(self):
        self.assertEqual([self.control.call("PUBLISH", "news", PAGE * 8), self.control.call("EXISTS", PAGE * 8)], [0, 0])

    def test_the_reply_of_a_write_is_never_dropped(self):
        self.control.call("CONFIG", "SET", "maxmemory", 0)
        for _ in range(40):
            self.control.call("RPUSH", "jobs", PAGE)
        self.limit(2 * MB)
        with self.assertRaisesRegex(ReplyError, "larger than the limits"):
            self.control.call("MGET", *PAGES * 10)
        self.assertEqual(self.control.call("LPOP", "jobs", 40), [PAGE] * 40)


class Threads(OneThread):
    threads = 4


class Nodes(Readers, LinkedCase):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 16", "cluster-weight 2"), threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.hold_leads()
        self.cluster.start_placed()
        self.ports = [node.standalone_port for node in self.cluster.nodes]
        self.fill()
        self.limit(40 * MB)


class SlowLine(LinkedCase):
    """`timeout` is for clients that are idle."""

    def setUp(self):
        server = Server(SERVER, "--timeout", "1")
        self.addCleanup(server.stop)
        self.port = server.port

    def while_idlers_are_closed(self, step):
        """Repeats the step for as long as it takes to close three idle clients, one after the other."""
        for _ in range(3):
            idler = self.link(self.port).socket
            idler.settimeout(0.05)
            while True:
                step()
                try:
                    self.assertEqual(idler.recv(1), b"")
                    break
                except TimeoutError:
                    pass

    def test_a_client_that_sends_a_value_is_not_idle(self):
        link, request = self.link(self.port), bytearray(encoded(("SET", "slow", PAGE)))

        def send_some():
            link.socket.sendall(request[:100])
            del request[:100]
        self.while_idlers_are_closed(send_some)
        link.socket.sendall(request)
        self.assertEqual(link.read(), "OK")

    def test_a_client_that_receives_a_value_is_not_idle(self):
        link = self.link(self.port)
        link.socket.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 256 << 10)
        link.call("SETRANGE", "large", 200 * MB - 1, "x")
        link.send(("GET", "large"))
        sizes = []
        self.while_idlers_are_closed(lambda: sizes.append(len(link.reader.read(MB))))
        self.assertEqual(link.reader.read(len(b"$%d\r\n\r\n" % (200 * MB)) + 200 * MB - sum(sizes))[-3:], b"x\r\n")


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

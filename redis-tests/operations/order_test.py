#!/usr/bin/env python3
"""Order and atomicity are Redis's, with any threads and on every port.

order_test.py --server PATH [unittest's arguments]
"""
import concurrent.futures
import os
import socket
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError, encoded  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from shipped import ShippedCluster, replies  # noqa: E402

SERVER = None
CHAIN = [f"link:{i}" for i in range(8)]


class Pipelines:
    """For a case that has `ports`, of which the first is the writer's."""

    def beside_writer(self, commands_of, check, rounds=150):
        """Calls `check` with a link to each port, for as long as the pipelines are written."""
        writer, readers = self.link(self.ports[0]), [self.link(port) for port in self.ports]
        replies(writer, *commands_of(0))

        def write():
            for number in range(1, rounds):
                replies(writer, *commands_of(number))

        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            writing = pool.submit(write)
            while not writing.done():
                for reader in readers:
                    check(reader)
            writing.result()

    def assert_falling(self, values):
        numbers = [int(value) for value in values]
        self.assertEqual(numbers, sorted(numbers, reverse=True))

    def read_backwards(self, reader):
        self.assert_falling([reader.call("GET", key) for key in reversed(CHAIN)][::-1])

    def test_no_write_is_seen_before_an_earlier_one(self):
        self.beside_writer(lambda n: [("SET", key, 4 * n + i) for i in range(4) for key in CHAIN], self.read_backwards)

    def test_nor_by_a_command_that_reads_both(self):
        def check(reader):
            self.assert_falling(reader.call("MGET", *CHAIN))
            self.assert_falling(reader.transact(*(("GET", key) for key in CHAIN)))

        self.beside_writer(lambda n: [("SET", key, n) for key in CHAIN], check)

    def test_nor_among_scripts_transactions_and_writes_of_several_keys(self):
        self.beside_writer(lambda n: [
            ("SET", CHAIN[0], n), ("MSET", CHAIN[1], n, CHAIN[2], n), ("MULTI",), ("SET", CHAIN[3], n), ("EXEC",),
            ("EVAL", "return redis.call('SET', KEYS[1], ARGV[1])", 1, CHAIN[4], n), ("GET", "other"),
            *(("SET", key, n) for key in CHAIN[5:])], self.read_backwards)

    def test_pipelines_that_cross_end_in_an_order_that_one_server_could_have(self):
        one, other = self.link(self.ports[0]), self.link(self.ports[-1])
        for _ in range(100):
            one.send(*(("SET", key, 1) for key in CHAIN))
            other.send(*(("SET", key, 2) for key in reversed(CHAIN)))
            for _ in CHAIN:
                one.read(), other.read()
            self.assert_falling(one.call("MGET", *CHAIN))

    def test_a_writer_that_blocks_or_reads_no_replies_holds_no_key(self):
        blocked, deaf, reader = (self.link(self.ports[i]) for i in (0, 0, -1))
        reader.call("SET", "large", b"x" * (1 << 20))
        blocked.send(*(("SET", key, "blocked") for key in CHAIN), ("BLPOP", "never", 0), ("SET", CHAIN[0], "late"))
        self.until(lambda: reader.call("MGET", *CHAIN) == [b"blocked"] * len(CHAIN))
        deaf.send(*(("SET", key, "deaf") for key in CHAIN), *[("GET", "large")] * 100, ("SET", "last", 1))
        self.until(lambda: reader.call("MGET", *CHAIN) == [b"deaf"] * len(CHAIN))

    def test_what_was_sent_before_closing_runs(self):
        reader = self.link(self.ports[-1])
        reader.call("DEL", *CHAIN)
        for i in range(30):
            # A transaction has the keys locked meanwhile.
            reader.send(("MULTI",), *(("INCRBY", key, 0) for key in CHAIN), ("EXEC",))
            with socket.create_connection(("127.0.0.1", self.ports[i % len(self.ports)])) as sender:
                sender.sendall(encoded(*(("INCR", key) for key in CHAIN)))
            for _ in range(len(CHAIN) + 2):
                reader.read()
        self.until(lambda: reader.call("MGET", *CHAIN) == [b"30"] * len(CHAIN))


class Threads(Pipelines, LinkedCase):
    def setUp(self):
        server = Server(SERVER, "--threads", "4")
        self.addCleanup(server.stop)
        self.ports = [server.port] * 4

    def limited(self):
        link = self.link(self.ports[0])
        link.call("ACL", "SETUSER", "shop", "on", "nopass", "~*", "+@all", "max-requests=20", "over-limit=refuse")
        link.call("AUTH", "shop", "any")
        return link

    def test_a_limit_refuses_a_transaction_as_a_whole(self):
        link, counters = self.limited(), [("INCR", key) for key in CHAIN]
        outcomes = [[replies(link, command)[0] for command in (("MULTI",), *counters, ("EXEC",))][-1] for _ in range(10)]
        outcomes += [link.transact(*counters) for _ in range(10)]
        committed = sum(isinstance(outcome, list) for outcome in outcomes)
        self.assertTrue(0 < committed < len(outcomes), outcomes)
        self.assertEqual(self.link(self.ports[0]).call("MGET", *CHAIN), [b"%d" % committed] * len(CHAIN))

    def test_scripts_in_a_transaction_have_all_free_memory(self):
        fill = "return redis.call('SET', KEYS[1], string.rep('v', 10000))"
        self.link(self.ports[0]).call("CONFIG", "SET", "maxmemory", "1gb")
        queue = [("EVAL", fill, 1, f"key:{number}") for number in range(200)]
        self.assertEqual(self.link(self.ports[0]).transact(*queue), ["OK"] * len(queue))

    def test_a_limit_never_refuses_select(self):
        link = self.limited()
        self.until(lambda: isinstance(replies(link, ("GET", "k"))[0], ReplyError))
        self.assertEqual(replies(link, *[("SELECT", 3), ("WATCH", "k")] * 50), ["OK"] * 100)


class Standalone(Pipelines, LinkedCase):
    @classmethod
    def setUpClass(cls):
        cls.cluster = ShippedCluster(SERVER, "webapp.conf", "cluster-available-prefix cart:")
        cls.addClassCleanup(cls.cluster.stop)
        cls.ports = [node.standalone_port for node in cls.cluster.nodes]

    def test_no_key_expires_inside_a_transaction(self):
        links = [self.link(self.ports[0]) for _ in range(12)]
        self.cluster.nodes[1].call("CLIENT", "PAUSE", 300, "WRITE")
        for i, link in enumerate(links):
            link.send(("MULTI",), ("PSETEX", f"fresh:{i}", 100, 0), ("RENAMENX", f"fresh:{i}", f"limit:{i}"),
                      ("INCR", f"limit:{i}"), ("PTTL", f"limit:{i}"), ("EXEC",))
        for link in links:
            self.assertEqual([link.read() for _ in range(6)][-1], ["OK", 1, 1, 100])

    def test_a_command_in_a_transaction_knows_the_indexes_and_the_memory_limit(self):
        link, spread = self.link(self.ports[0]), ("MSET", "a", 1, "b", 2)
        replies(link, ("FT.CREATE", "ix", "PREFIX", 1, "doc:", "SCHEMA", "t", "TAG"), ("HSET", "doc:1", "t", "x"))
        self.assertEqual(link.transact(("FT.DEL", "ix", "doc:1"), spread), [1, "OK"])
        link.call("CONFIG", "SET", "maxmemory", "200mb")
        self.assertIn("OOM", str(link.transact(("BF.RESERVE", "big", 0.01, 300_000_000), spread)))

    def test_sort_does_not_take_an_available_key_for_missing(self):
        link = self.link(self.ports[0])
        replies(link, ("RPUSH", "ids", 1), ("SET", "cart:1", "milk"))
        for option in ("GET", "BY"):
            self.assertRaisesRegex(ReplyError, "available keys", link.call, "SORT", "ids", option, "cart:*")

    def test_a_shard_message_reaches_every_standalone_port_once(self):
        subscribers = [self.link(port) for port in self.ports]
        for subscriber in subscribers:
            subscriber.call("SSUBSCRIBE", "news")
        # One node leads the channel, and the others forward.
        for number, node in enumerate(self.cluster.nodes * 2):
            text = b"%d" % number
            self.link(node.port).call("SPUBLISH", "news", text)
            self.assertEqual([subscriber.read() for subscriber in subscribers], [[b"smessage", b"news", text]] * 3)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

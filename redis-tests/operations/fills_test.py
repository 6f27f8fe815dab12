#!/usr/bin/env python3
"""One fill for each miss: fill-wait, grace, and the SET that follows a DEL; on one server, with threads and in a cluster.

fills_test.py --server PATH [unittest's arguments]
"""
import os
import select
import socket
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from free_ports import free_port  # noqa: E402
from pool_case import PoolCase, pools_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402

# Under `long:` and `graced:` a reader that waits in vain fails its test, since its socket gives up first.
REPLY_TIMEOUT_S = 30
RULES = ("pool long prefix long: fill-wait 60000", "pool brief prefix brief: fill-wait 300",
         "pool graced prefix graced: fill-wait 60000 grace 600 stale-ttl 60000")
KEY_COUNT = 6  # so that some lie at other shards and nodes


def has_reply(link):
    return bool(select.select([link.socket], [], [], 0)[0])


class Fills:
    """Runs on `self.ports`, which all see the same keys."""

    def links(self, count):
        links = [self.link(self.ports[i % len(self.ports)]) for i in range(count)]
        for link in links:
            link.socket.settimeout(REPLY_TIMEOUT_S)
        return links

    def send_waiting(self, link, *command):
        """Returns once the read has found another's lease twice, so it has not been answered the first time."""
        admin = self.link(self.ports[0])
        before = pools_of(admin)["long"]["fill_waits"]
        link.send(command)
        self.until(lambda: pools_of(admin)["long"]["fill_waits"] > before + 1)

    def check_readers_wait_for_the_first(self):
        first, writer, *others = self.links(14)
        for number in range(KEY_COUNT):
            key = f"long:wait{number}"
            self.expired(writer, key)
            self.assertIsNone(first.call("GET", key))
            self.assertIsNone(first.call("GET", key))
            for link in others:
                self.send_waiting(link, "GET", key)
            self.assertFalse(any(map(has_reply, others)))
            writer.call("SET", key, number)
            self.assertEqual([link.read() for link in others], [b"%d" % number] * len(others))

    def check_mget_takes_all_leases_and_waits_only_without_one(self):
        first, second, third = self.links(3)
        keys = [f"long:many{number}" for number in range(KEY_COUNT)]
        self.expired(first, "long:own", *keys)
        self.assertEqual(first.call("MGET", *keys), [None] * KEY_COUNT)
        self.assertEqual(third.call("MGET", "long:own", *keys), [None] * (KEY_COUNT + 1))
        self.send_waiting(second, "MGET", *reversed(keys))
        first.call("MSET", *(word for key in keys for word in (key, "v")))
        self.assertEqual(second.read(), [b"v"] * KEY_COUNT)

    def check_who_cannot_wait_gets_nil(self):
        first, other = self.links(2)
        for number in range(KEY_COUNT):
            key = f"long:shared{number}"
            self.expired(first, key)
            first.call("GET", key)
            self.assertEqual([other.call("EXISTS", key), other.call("EVAL", "return redis.call('GET', KEYS[1])", 1, key)],
                             [0, None])
            other.send(("MULTI",), ("GET", key), ("EXEC",), ("GET", key), ("ECHO", "behind"))
            self.assertEqual([other.read() for _ in range(5)], ["OK", "QUEUED", [None], None, b"behind"])
            self.send_waiting(other, "GET", key)
            other.send(("SET", key, "v"))
            self.assertEqual([other.read(), other.read()], [None, "OK"])

    def check_readers_that_leave_hold_up_nobody(self):
        first, leaver, half, stayer = self.links(4)
        self.expired(first, "long:left")
        first.call("GET", "long:left")
        for link in (leaver, half, stayer):
            self.send_waiting(link, "GET", "long:left")
        leaver.close()
        half.socket.shutdown(socket.SHUT_WR)
        self.assertIsNone(half.read())
        first.call("SET", "long:left", "v")
        self.assertEqual(stayer.read(), b"v")

    def check_nobody_waits_for_a_key_that_was_never_set(self):
        links = self.links(6)
        before = pools_of(links[0])["long"]["fill_waits"]
        self.assertEqual([link.call("GET", "long:ban") for link in links], [None] * 6)
        self.assertEqual(pools_of(links[0])["long"]["fill_waits"], before)

    def check_a_reader_takes_over_from_one_that_disconnects(self):
        for number in range(KEY_COUNT):
            first, second = self.links(2)
            key = f"long:orphan{number}"
            self.expired(first, key)
            first.call("GET", key)
            self.send_waiting(second, "GET", key)
            first.call("QUIT") if number % 2 else first.close()
            self.assertIsNone(second.read())

    def check_a_key_that_nobody_fills_stops_making_readers_wait(self):
        links = self.links(12)
        self.expired(links[0], "brief:never")
        began = time.monotonic()
        self.assertEqual([link.call("GET", "brief:never") for link in links], [None] * 12)
        self.assertGreater(time.monotonic() - began, 0.25)
        before = pools_of(links[0])["brief"]["fill_waits"]
        self.assertEqual([link.call("GET", "brief:never") for link in links], [None] * 12)
        self.assertEqual(pools_of(links[0])["brief"]["fill_waits"], before)

    def expired(self, link, *keys):
        for key in keys:
            link.call("SET", key, "old", "PX", 1)
            self.until(lambda: link.call("EXISTS", key) == 0)

    def check_grace(self):
        first, other, writer = self.links(3)
        for number in range(KEY_COUNT):
            key = f"graced:{number}"
            self.expired(writer, key)
            self.assertIsNone(first.call("GET", key))
            self.assertEqual([other.call("GET", key), other.call("MGET", key), other.call("TTL", key)], [b"old", [b"old"], -2])
            first.call("SET", key, "new")
            self.assertEqual([other.call("GET", key), other.call("TTL", key)], [b"new", -1])

    def check_a_deletion_ends_grace_and_bounds_the_stale_fill(self):
        first, other, deleter = self.links(3)
        deletions = (("DEL", "KEY"), ("UNLINK", "KEY", "elsewhere"), ("GETDEL", "KEY"), ("DELMATCH", "graced:gone*"),
                     ("POOL", "FLUSH", "graced"), ("FLUSHDB",), ("FLUSHALL",), ("EXPIRE", "KEY", 0),
                     ("SUNIONSTORE", "KEY", "none"))
        for number, deletion in enumerate(deletions):
            key = f"graced:gone{number}"
            self.expired(deleter, key)
            self.assertIsNone(first.call("GET", key))
            deleter.call(*(key if word == "KEY" else word for word in deletion))
            self.assertIsNone(other.call("GET", key), deletion)
            first.call("SET", key, "stale", "EX", 9000)
            self.assertIn(other.call("TTL", key), range(1, 61), deletion)
            deleter.call("DEL", key)
            other.call("SET", key, "lock", "NX", "EX", 9000)
            self.assertGreater(other.call("TTL", key), 8000)

    def test_fills(self):
        self.ports = self.start()
        for name in sorted(name for name in dir(Fills) if name.startswith("check_")):
            with self.subTest(name):
                getattr(self, name)()


class OneThread(Fills, PoolCase):
    def start(self):
        return [self.single(*RULES).port]

    def test_memcached_clients_wait_too(self):
        port = free_port()
        self.ports = [self.single("threads 2", f"memcached-port {port}", *RULES).port]
        link = self.link(self.ports[0])
        with socket.create_connection(("127.0.0.1", port), REPLY_TIMEOUT_S) as waiter, waiter.makefile("rb") as reader:
            for number in range(KEY_COUNT):
                self.expired(link, f"long:{number}")
                link.call("GET", f"long:{number}")
                before = pools_of(link)["long"]["fill_waits"]
                waiter.sendall(b"get long:%d\r\n" % number)
                self.until(lambda: pools_of(link)["long"]["fill_waits"] > before + 1)
                link.call("SET", f"long:{number}", "v")
                self.assertEqual([reader.readline() for _ in range(3)], [b"VALUE long:%d 0 1\r\n" % number, b"v\r\n", b"END\r\n"])

    def test_keys_that_are_missed_and_never_filled_take_bounded_memory(self):
        node = self.single(*RULES)
        link = self.link(node.port)
        before = int(node.info("memory")["used_memory"])
        for start in range(0, 300_000, 1000):
            link.call("MGET", *(f"long:{number}" for number in range(start, start + 1000)))
        self.assertLess(int(node.info("memory")["used_memory"]) - before, 8 << 20)


class Threads(Fills, PoolCase):
    def start(self):
        return [self.single("threads 3", *RULES).port]


class Cluster(Fills, PoolCase):
    def start(self):
        return self.start_cluster(*RULES)

    def test_readers_wait_through_a_failover(self):
        self.ports = self.start()[:2]
        first, other = self.links(2)
        keys = [f"long:{number}" for number in range(12)]
        waiters = self.links(len(keys))
        self.expired(first, *keys)
        for key, link in zip(keys, waiters):
            first.call("GET", key)
            self.send_waiting(link, "GET", key)
        self.cluster.nodes[2].kill()
        for key in keys:
            other.call("SET", key, "v")
        # Leases are lost with their leader, so a reader may get the new one.
        self.assertLessEqual({link.read() for link in waiters}, {b"v", None})


if __name__ == "__main__":
    PoolCase.server = os.path.abspath((take_flags(sys.argv, "--server") or [PoolCase.server])[0])
    side_by_side.main()

#!/usr/bin/env python3
"""memcached's flush_all with a delay, through restarts, full memory and a failover.

delayed_flush_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import struct
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "memcached"))
from protocol_test import PortCase, store  # noqa: E402
from replicas import await_that  # noqa: E402
import server_in_folder  # noqa: E402
from wire import SASL_AUTH, SET, MemcachedCluster, packet  # noqa: E402

FLUSH_KEY = b"torc flush_all"
KEYS = [b"key:%d" % i for i in range(40)]
WRITE_ALL = b"".join(store(key, b"v") for key in KEYS)
READ_ALL = b"get %s\r\n" % b" ".join(KEYS)


class DelayedFlush(PortCase):
    def test_it_runs_at_its_time_after_a_kill_and_only_once(self):
        _, wire = self.serve("--appendonly", "yes")
        began = time.time()
        self.assertEqual(wire.ask(WRITE_ALL + b"flush_all 4\r\n"), b"STORED\r\n" * len(KEYS) + b"OK\r\n")
        self.stop(signal.SIGKILL)
        _, wire = self.serve("--appendonly", "yes")
        await_that(lambda: wire.ask(READ_ALL) == b"END\r\n", self.told)
        self.assertGreater(time.time(), began + 2.9)
        wire.ask(store(b"later", b"v"))
        self.stop(signal.SIGKILL)
        self.assertEqual(self.serve("--appendonly", "yes")[0].ask("KEYS", "*"), [b"later"])

    def test_only_a_user_who_may_flush_orders_one_and_it_needs_no_password(self):
        link, wire = self.serve()
        link.ask("ACL", "SETUSER", "app", "on", ">pass", "~*", "+@all", "-flushdb")
        link.ask("CONFIG", "SET", "requirepass", "secret")
        app = self.wire(self.port)
        self.assertEqual(app.ask(store(b"auth", b"app pass") + store(b"k", FLUSH_KEY)), b"STORED\r\n" * 2)
        self.assertIn(b"NOPERM", app.ask(b"flush_all 2\r\n"))
        login, forged = self.wire(self.port).ask_binary(
            packet(SASL_AUTH, b"PLAIN", b"\0app\0pass") + packet(SET, FLUSH_KEY, b"1", struct.pack(">II", 0, 0)))
        self.assertEqual((login.status, forged.status != 0), (0, True))
        self.assertIn(b"no permissions", link.ask("ACL", "DRYRUN", "app", "RENAME", "k", FLUSH_KEY))
        link.ask("ACL", "SETUSER", "app", "+flushdb", "-keys")
        self.assertEqual(app.ask(b"flush_all 1000\r\nflush_all 1\r\n"), b"OK\r\n" * 2)
        await_that(lambda: link.ask("DBSIZE") == 0, self.told)

    def test_no_policy_evicts_it(self):
        link, wire = self.serve()
        for policy in ("lru", "lfu", "random", "s3fifo"):
            self.assertEqual(link.ask("CONFIG", "SET", "maxmemory", 0, "maxmemory-policy", f"allkeys-{policy}"), b"OK")
            wire.ask(b"flush_all\r\nflush_all 1000\r\n" + WRITE_ALL)
            link.ask("CONFIG", "SET", "maxmemory", 1)
            await_that(lambda: link.ask("DBSIZE") <= 1, self.told)
            self.assertEqual(link.ask("KEYS", "*"), [FLUSH_KEY], policy)

    def test_a_cluster_runs_it_without_the_node_that_took_it(self):
        cluster = MemcachedCluster(server_in_folder.SERVER)
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        slot = cluster.nodes[0].call("CLUSTER", "KEYSLOT", FLUSH_KEY)
        port = next(row[2][1] for row in cluster.nodes[0].call("CLUSTER", "SLOTS") if row[0] <= slot <= row[1])
        leader, other, _ = sorted(cluster.nodes, key=lambda node: node.port != port)
        self.assertEqual(self.wire(leader.memcached_port).ask(WRITE_ALL + b"flush_all 3\r\n"),
                         b"STORED\r\n" * len(KEYS) + b"OK\r\n")
        leader.kill()
        wire = self.wire(other.memcached_port)
        await_that(lambda: wire.ask(READ_ALL) == b"END\r\n" and wire.stats().get("curr_items") == "0", cluster.logs)

    def test_it_takes_available_keys_along_if_flushes_do(self):
        cluster = MemcachedCluster(server_in_folder.SERVER, ("cluster-available-prefix cart:",))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        node = cluster.nodes[0]
        node.call("SET", "cart:1", 1)
        wire = self.wire(node.memcached_port)
        self.assertEqual(wire.ask(b"flush_all 2\r\n"), b"OK\r\n")
        await_that(lambda: node.call("GET", "cart:1") is None and wire.stats().get("curr_items") == "0", cluster.logs)

    def test_it_is_refused_where_its_key_would_be_an_available_one(self):
        cluster = MemcachedCluster(server_in_folder.SERVER, ("cluster-available-prefix torc",))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        self.assertRegex(self.wire(cluster.nodes[0].memcached_port).ask(b"flush_all 3\r\n"), b"_ERROR .*available")


if __name__ == "__main__":
    server_in_folder.run_tests()

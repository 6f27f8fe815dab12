#!/usr/bin/env python3
"""Clients that know no cluster: any node answers for all keys (cluster-forward yes).

forward_test.py --server PATH [unittest's arguments]
"""
import os
import shutil
import signal
import sys
import threading
import time
import unittest

import cluster_test
from certificates import Certificates
from cluster_test import ClusterTest
from cluster_under_test import Client, Cluster, ReplyError, node_port
from server_under_test import take_flags


class Forward(ClusterTest):
    lines = ("cluster-partitions 64", "cluster-forward yes", "cluster-databases 2", "cluster-secret of-a-test")

    def setUp(self):
        super().setUp()
        self.links = [self.link(node.port) for node in self.cluster.nodes]

    def key_of(self, place, prefix="at"):
        """A key that the node at this place leads."""
        slots = self.links[place].call("CLUSTER", "SLOTS")
        port = self.cluster.nodes[place].port
        for i in range(10_000):
            slot = self.links[place].call("CLUSTER", "KEYSLOT", f"{prefix}:{i}")
            if any(row[0] <= slot <= row[1] and row[2][1] == port for row in slots):
                return f"{prefix}:{i}"
        raise AssertionError("the node leads nothing")

    def error_of(self, link, *words):
        with self.assertRaises(ReplyError) as caught:
            link.call(*words)
        return str(caught.exception)

    def test_any_node_answers_for_all_keys(self):
        for place, link in enumerate(self.links):
            commands = [("SET", f"key:{i}", f"{place}:{i}") for i in range(500)]
            link.send(*commands)
            self.assertEqual([link.read() for _ in commands], ["OK"] * 500)
        for link in self.links:  # in the order in which it was asked, whoever knows it
            link.send(*[("GET", f"key:{i}") for i in range(500)])
            self.assertEqual([link.read() for _ in range(500)], [f"2:{i}".encode() for i in range(500)])
        told = self.links[0].call("CLUSTER", "INFO").decode()
        forwarded = int(told.split("cluster_commands_forwarded:")[1].split()[0])
        self.assertGreater(forwarded, 300)

        value = b"v" * 3_000_000
        key = self.key_of(1)
        self.assertEqual(self.links[0].call("SET", key, value), "OK")
        self.assertEqual(self.links[2].call("GET", key), value)

    def test_himport_runs_behind_a_forwarded_command_and_is_not_forwarded_itself(self):
        first, own, other = self.links[0], self.key_of(0), self.key_of(1)
        first.call("HIMPORT", "PREPARE", "fields", "a")
        first.send(("SET", other, 1), ("HIMPORT", "SET", own, "fields", 2), ("HGET", own, "a"))
        self.assertEqual([first.read_item() for _ in range(3)], ["OK", "OK", b"2"])
        self.assertRegex(self.error_of(first, "HIMPORT", "SET", other, "fields", 2), "^MOVED")

    def test_what_a_session_says_goes_along(self):
        first, key = self.links[0], self.key_of(1)
        first.send(("SET", key, 0), ("SELECT", 1), ("SET", key, 1), ("GET", key), ("SELECT", 0), ("GET", key))
        self.assertEqual([first.read() for _ in range(6)], ["OK", "OK", "OK", b"1", "OK", b"0"])
        first.send(("CLIENT", "REPLY", "SKIP"), ("SET", key, 2), ("GET", key))
        self.assertEqual(first.read(), b"2")
        # Whoever may not do it here may not do it there, nor by a script.
        first.call("ACL", "SETUSER", "few", "on", "nopass", "~may:*", "+get", "+set", "+eval")
        few = self.link(self.cluster.nodes[0].port)
        self.until(lambda: b"few" in self.links[1].call("ACL", "USERS"))
        few.call("AUTH", "few", "x")
        self.assertIn("NOPERM", self.error_of(few, "GET", key))
        mine = self.key_of(1, "may")
        self.assertEqual(few.call("SET", mine, 1), "OK")
        write = "return redis.call('DEL', KEYS[1])"
        self.assertIn("permissions", self.error_of(few, "EVAL", write, 1, mine))
        self.assertEqual(few.call("GET", mine), b"1")
        self.assertEqual(first.call("EVAL", write, 1, mine), 1)

    def test_transactions_run_where_their_keys_are(self):
        first, second = self.links[0], self.links[1]
        key, here = self.key_of(1), self.key_of(0)
        first.send(("MULTI",), ("SET", key, 1), ("INCR", key), ("EXEC",))
        self.assertEqual([first.read() for _ in range(4)], ["OK", "QUEUED", "QUEUED", ["OK", 2]])
        first.call("WATCH", key)
        first.send(("MULTI",), ("INCR", key), ("EXEC",))
        self.assertEqual([first.read() for _ in range(3)], ["OK", "QUEUED", [3]])
        first.call("WATCH", key)
        second.call("SET", key, 10)
        first.send(("MULTI",), ("INCR", key), ("EXEC",))
        self.assertEqual([first.read() for _ in range(3)], ["OK", "QUEUED", None])
        # One that is over watches nothing any more.
        first.call("WATCH", key)
        first.call("UNWATCH")
        second.call("SET", key, 20)
        first.send(("MULTI",), ("INCR", key), ("EXEC",))
        self.assertEqual([first.read() for _ in range(3)], ["OK", "QUEUED", [21]])
        first.call("WATCH", key)
        self.assertIn("CROSSSLOT", self.error_of(first, "WATCH", here))
        first.call("MULTI")
        first.call("SET", here, 1)
        self.assertIn("CROSSSLOT", self.error_of(first, "EXEC"))
        first.call("MULTI")
        self.assertIn("CROSSSLOT", self.error_of(first, "MSET", here, 1, key, 1))
        self.assertIn("EXECABORT", self.error_of(first, "EXEC"))
        self.assertEqual(second.call("GET", key), b"21")

    def test_who_waits_for_a_key_holds_up_nobody(self):
        key = self.key_of(1)
        waiting = [self.link(self.cluster.nodes[0].port) for _ in range(3)]
        for link in waiting:
            link.send(("BLPOP", key, 0))

        def blocked():
            return self.links[1].call("INFO", "clients").split(b"blocked_clients:")[1].split()[0]

        self.until(lambda: blocked() == b"3")
        self.assertEqual(self.links[0].call("SET", self.key_of(1, "other"), 1), "OK")
        waiting.pop().close()  # gone here, gone there
        self.until(lambda: blocked() == b"2")
        self.links[2].call("RPUSH", key, "a", "b", "c")
        self.assertEqual(sorted(link.read()[1] for link in waiting), [b"a", b"b"])
        self.assertEqual(self.links[1].call("LLEN", key), 1)
        self.assertEqual(waiting[0].call("BLPOP", key, 0), [key.encode(), b"c"])

    def test_a_client_that_leaves_at_once_is_no_fault_of_the_leader(self):
        key = self.key_of(1)
        node = self.cluster.nodes[0]
        logged = len(node.log())
        for _ in range(50):
            link = self.link(node.port)
            link.send(("BLPOP", key, 0))
            link.close()
        self.assertEqual(self.link(node.port).call("BLPOP", key, 0.01), None)
        self.assertNotIn("can't be forwarded", node.log()[logged:])

    def test_only_nodes_speak_for_others(self):
        link = self.link(self.cluster.nodes[0].port)
        self.assertIn("for the nodes", self.error_of(link, "CLUSTER", "FORWARD", "FOR", "default", 0, 2, 0, 0))
        challenge = link.call("CLUSTER", "FORWARD", "HELLO")
        self.assertNotEqual(challenge, self.links[0].call("CLUSTER", "FORWARD", "HELLO"))
        self.assertIn("cluster-secret", self.error_of(link, "CLUSTER", "FORWARD", "PROOF", "0" * 32))
        with self.assertRaises(ConnectionError):
            link.call("PING")

    def test_pipelines_keep_their_order_while_nodes_are_restarted(self):
        """One client writes each key three times in a pipeline and reads it, while what nodes lead moves to others and back."""
        self.wait_for_copies()
        counts, closed, over = [0], [], threading.Event()
        writes = [(f"key:{i}", j) for i in range(64) for j in range(3)]

        def write():
            link = Client(self.cluster.nodes[0].port, 20)
            while not over.is_set():
                link.send(*[("SET", key, counts[0] + j) for key, j in writes], *[("GET", f"key:{i}") for i in range(64)])
                try:
                    replies = [link.read_item() for _ in range(len(writes) + 64)]
                except ConnectionError:  # nobody knows how much was written: again
                    closed.append(time.monotonic())
                    link.close()
                    link = Client(self.cluster.nodes[0].port, 20)
                    continue
                if replies != ["OK"] * len(writes) + [str(counts[0] + 2).encode()] * 64:
                    closed.append(replies)
                    break
                counts[0] += 3
            link.close()

        thread = threading.Thread(target=write)
        thread.start()
        try:
            for node in self.cluster.nodes[1:]:
                self.until(lambda before=counts[0]: counts[0] > before + 10, 30)
                node.kill(signal.SIGTERM)
                self.until(lambda before=counts[0]: counts[0] > before + 10, 30)
                node.start()
                self.cluster.wait_ok()
                self.wait_for_copies()
        finally:
            over.set()
            thread.join(30)
        # A machine that is busy with other things may cost a connection for each restart.
        self.assertLessEqual(len(closed), 2, closed)
        self.assertGreater(counts[0], 40)

    def test_a_killed_node_costs_its_clients_no_more_than_a_connection(self):
        """Each client writes to keys of its own; what was acknowledged is there."""
        self.wait_for_copies()
        port, over = self.cluster.nodes[0].port, threading.Event()
        told, errors = [0] * 8, []

        def write(which):
            link = Client(port)
            while not over.is_set():
                try:
                    self.assertEqual(link.call("SET", f"mine:{which}", told[which] + 1), "OK")
                    told[which] += 1
                except ConnectionError:  # nobody knows whether it was written: again
                    link.close()
                    link = Client(port)
                except ReplyError as error:
                    errors.append(str(error))
            link.close()

        threads = [threading.Thread(target=write, args=(i,)) for i in range(8)]
        for thread in threads:
            thread.start()
        try:
            self.until(lambda: min(told) > 20)
            self.cluster.nodes[1].kill()
            began = time.monotonic()
            before = list(told)
            self.until(lambda: all(now > then + 20 for now, then in zip(told, before)))
            self.assertLess(time.monotonic() - began, 5)
        finally:
            over.set()
            for thread in threads:
                thread.join(20)
        self.assertEqual(errors, [])
        for which, value in enumerate(told):
            self.assertEqual(self.links[0].call("GET", f"mine:{which}"), str(value).encode())


class Encrypted(unittest.TestCase):
    def test_nodes_that_encrypt_forward_over_their_tls_ports(self):
        made = Certificates()
        self.addCleanup(shutil.rmtree, made.folder)
        cluster = Cluster(cluster_test.SERVER, 3, ("tls-cluster yes", f"tls-cert-file {made['server.crt']}",
                                                   f"tls-key-file {made['server.key']}", f"tls-ca-cert-file {made['ca.crt']}",
                                                   *Forward.lines))
        self.addCleanup(cluster.stop)
        ports = [node_port() for _ in cluster.nodes]
        for node, port in zip(cluster.nodes, ports):
            node.start("--tls-port", str(port))
        cluster.wait_ok()
        links = [Client(node.port) for node in cluster.nodes]
        for i in range(50):
            self.assertEqual(links[0].call("SET", f"key:{i}", i), "OK")
        for link, port in zip(links[1:], ports[1:]):
            self.assertIn(f"laddr=127.0.0.1:{port} ", link.call("CLIENT", "LIST").decode())
            link.close()
        links[0].close()


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

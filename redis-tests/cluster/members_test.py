#!/usr/bin/env python3
"""Nodes that come and go while a cluster serves.

members_test.py --server PATH [unittest's arguments]
"""
import os
import shutil
import signal
import socket
import ssl
import subprocess
import sys
import time
import unittest

import cluster_test
from certificates import Certificates
from cluster_test import KEYS, ClusterTest
from cluster_under_test import Client, Cluster, ReplyError
from free_ports import BUS_OFFSET
from server_under_test import take_flags


def rows(port):
    """CLUSTER NODES by port, as that node sees it; each a list of words."""
    client = Client(port)
    try:
        lines = [line.split(" ") for line in client.call("CLUSTER", "NODES").decode().splitlines()]
        return {int(words[1].split("@")[0].rsplit(":", 1)[1]): words for words in lines}
    finally:
        client.close()


def has_slots(row):
    return len(row) > 8


class Members(ClusterTest):
    def test_a_new_node_joins_and_gets_its_share(self):
        self.fill(self.client())
        node = self.cluster.add()
        node.start()
        first = self.cluster.nodes[0].port
        self.until(lambda: node.port in rows(first) and has_slots(rows(first)[node.port]), 30)
        self.until(lambda: rows(first)[node.port][1].startswith("127.0.0.1:"))
        self.cluster.wait_ok()
        self.check(self.client())

    def test_no_node_leads_again_before_it_has_had_time_to_catch_up(self):
        self.cluster.add().start()  # three vote on the topology, and this one does not
        self.cluster.wait_up()
        self.cluster.wait_placed()
        for node in self.cluster.nodes:
            other = next(other.port for other in self.cluster.nodes if other is not node)
            node.kill(signal.SIGTERM)
            self.until(lambda node=node, other=other: not has_slots(rows(other)[node.port]))
            began = time.monotonic()
            node.start()
            self.until(lambda node=node, other=other: has_slots(rows(other)[node.port]))
            self.assertGreaterEqual(time.monotonic() - began, 0.2)
            self.cluster.wait_placed()

    def test_a_drained_node_leaves_and_its_data_stays(self):
        node = self.cluster.add()
        node.start()
        first = self.cluster.nodes[0]
        self.until(lambda: node.port in rows(first.port) and has_slots(rows(first.port)[node.port]), 30)
        client = self.client()
        self.fill(client)
        name = rows(first.port)[first.port][0]
        self.assertEqual(self.link(node.port).call("CLUSTER", "DRAIN", name), "OK")

        def is_gone():
            self.fill(client)  # goes on meanwhile
            return first.port not in rows(node.port)

        self.until(is_gone, 60)
        self.until(lambda: "may be stopped" in first.log())
        first.kill()
        self.cluster.nodes.remove(first)
        self.cluster.wait_ok()
        self.check(self.client())

    def test_who_listens_to_a_partition_is_told_when_it_leaves(self):
        node = self.cluster.add()
        node.start()
        first = self.cluster.nodes[0].port
        self.until(lambda: node.port in rows(first) and has_slots(rows(first)[node.port]), 30)
        self.wait_for_copies()  # what it leads now it keeps
        client = self.client()
        for i in range(1000):  # a key that the node leads
            client.call("SET", f"key:{i}", i)
            if client.where[f"key:{i}"] == node.port:
                key = f"key:{i}"
                break
        listener, reader, watcher = (self.link(node.port) for _ in range(3))
        told, ioredis = self.link(node.port), self.link(node.port)
        ioredis.call("CLIENT", "SETNAME", "ioredis-cluster(ssubscriber)")
        for link in (listener, ioredis):
            self.assertEqual(link.call("SSUBSCRIBE", key), [b"ssubscribe", key.encode(), 1])
        told.call("SUBSCRIBE", "__redis__:invalidate")
        listeners = self.link(node.port).call("CLIENT", "LIST", "TYPE", "pubsub").decode().splitlines()
        name = next(line for line in listeners if " sub=1 " in line).split(" ")[0].removeprefix("id=")
        self.assertEqual(reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", name), "OK")
        self.assertEqual(reader.call("GET", key), key.split(":")[1].encode())
        self.assertEqual(watcher.call("WATCH", key), "OK")
        self.assertEqual(self.link(first).call("CLUSTER", "DRAIN", rows(first)[node.port][0]), "OK")
        self.assertEqual(listener.read(), [b"sunsubscribe", key.encode(), 0])
        self.assertRaises(ConnectionError, ioredis.read)
        self.assertEqual(told.read(), [b"message", b"__redis__:invalidate", [key.encode()]])
        watcher.call("MULTI")
        with self.assertRaisesRegex(ReplyError, "MOVED"):
            watcher.call("GET", key)

    def test_the_copies_of_a_node_that_does_not_come_back_are_made_anew(self):
        self.cluster.add().start()
        first, last = self.cluster.nodes[0], self.cluster.nodes[-1]
        self.until(lambda: last.port in rows(first.port) and has_slots(rows(first.port)[last.port]), 30)
        self.fill(self.client())
        name = rows(first.port)[last.port][0]
        link = self.link(first.port)
        with self.assertRaisesRegex(ReplyError, "CLUSTER DRAIN"):
            link.call("CLUSTER", "FORGET", name)
        last.kill()
        self.cluster.nodes.remove(last)

        def forget():
            try:
                return link.call("CLUSTER", "FORGET", name) == "OK"
            except ReplyError:
                return False  # nobody has noticed yet

        self.until(forget)
        self.until(lambda: last.port not in rows(first.port), 60)
        self.cluster.wait_ok()
        self.wait_for_copies()
        self.cluster.nodes[1].kill()
        self.cluster.wait_ok()
        self.check(self.client())

    def test_a_survivor_goes_on_alone_if_told_to_and_others_join_it(self):
        self.wait_for_copies()
        for node in self.cluster.nodes:  # or the survivor may lack what both others have
            self.assertEqual(self.link(node.port).call("CONFIG", "SET", "write-copies", "all"), "OK")
        self.fill(self.client())
        survivor, *others = self.cluster.nodes
        for node in self.cluster.nodes:
            node.kill()
        survivor.start("--unsafe-recover")
        self.cluster.wait_ok()
        self.check(self.client())
        survivor.kill()
        survivor.start()  # for good
        self.cluster.wait_ok()
        for node in others:
            node.start()
        for node in others:
            self.until(lambda node=node: node.port in rows(survivor.port) and has_slots(rows(survivor.port)[node.port]),
                       30)
        self.cluster.wait_ok()
        self.check(self.client())

    def test_links_to_the_others_are_shown(self):
        first, *others = self.cluster.nodes
        names = {rows(first.port)[node.port][0].encode() for node in others}
        # They are looked at ten times a second, and a cluster may be founded between two looks.
        self.until(lambda: {link[link.index(b"node") + 1] for link in first.call("CLUSTER", "LINKS")} == names,
                   shown=lambda: str(first.call("CLUSTER", "LINKS")))
        self.until(lambda: int(first.figures("INFO")["cluster_connections"]) == len(first.call("CLUSTER", "LINKS")))
        self.until(lambda: int(first.figures("INFO")["mem_cluster_links"]) > 0)


class Announced(ClusterTest):
    lines = (*ClusterTest.lines, "bind 127.0.0.1 -::1", "cluster-announce-hostname cache.example",
             "cluster-announce-client-ipv4 192.0.2.4", "cluster-announce-client-ipv6 2001:db8::6", "cluster-announce-client-port 6380",
             "cluster-slot-stats-enabled yes")

    def test_slots_are_counted_if_the_file_says_so(self):
        node = self.cluster.nodes[0]
        self.until(lambda: "cpu-usec" in str(node.call("CLUSTER", "SLOT-STATS", "ORDERBY", "key-count", "LIMIT", 1)))

    def test_clients_are_told_the_announced_address_of_their_kind(self):
        self.cluster.wait_placed()
        node = next(node for node in self.cluster.nodes[1:] if not self.leads(node, "k"))
        link = self.link(node.port)

        def moved():
            link.send(("GET", "k"))
            return str(link.read_item())

        self.until(lambda: all(run[2][:2] == [b"192.0.2.4", 6380] for run in link.call("CLUSTER", "SLOTS")))
        self.assertEqual(moved(), "MOVED 7629 192.0.2.4:6380")
        self.assertEqual(link.call("CLUSTER", "SLOTS")[0][2][3], [b"hostname", b"cache.example"])
        self.assertIn(b" 192.0.2.4:6380@%d,cache.example myself" % (node.port + BUS_OFFSET), link.call("CLUSTER", "NODES"))
        over_ipv6 = subprocess.run(["redis-cli", "-h", "::1", "-p", str(node.port), "GET", "k"], capture_output=True, check=False)
        if over_ipv6.returncode == 0:  # not every machine has it
            self.assertIn(b"MOVED 7629 2001:db8::6:6380", over_ipv6.stdout)
        for kind, endpoint in (("hostname", b"cache.example"), ("unknown-endpoint", None)):
            link.call("CONFIG", "SET", "cluster-preferred-endpoint-type", kind)
            self.until(lambda endpoint=endpoint: link.call("CLUSTER", "SLOTS")[0][2][0] == endpoint)
            self.until(lambda endpoint=endpoint: moved() == f"MOVED 7629 {(endpoint or b'').decode()}:6380")
        self.assertRaisesRegex(ReplyError, "Hostnames", link.call, "CONFIG", "SET", "cluster-announce-hostname", "a b")

    @staticmethod
    def leads(node, key):
        try:
            return node.call("GET", key) is None
        except ReplyError:
            return False


class Encrypted(unittest.TestCase):
    """Nodes that speak TLS to one another, beside clients that do and others that don't."""

    def test_nodes_with_certificates_are_a_cluster_and_a_stranger_is_not_let_in(self):
        made = Certificates()
        self.addCleanup(shutil.rmtree, made.folder)
        lines = ("tls-cluster yes", f"tls-cert-file {made['server.crt']}", f"tls-key-file {made['server.key']}",
                 f"tls-ca-cert-file {made['ca.crt']}", *ClusterTest.lines)
        cluster = Cluster(cluster_test.SERVER, 3, lines)
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.wait_ok()
        port = cluster.nodes[0].port
        with self.assertRaises((ssl.SSLError, OSError)):
            self.speak(port + BUS_OFFSET, made, "stranger")
        self.speak(port + BUS_OFFSET, made, "client")
        cluster.nodes[2].kill()
        cluster.wait_ok()

    @staticmethod
    def speak(port, made, name):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(made["ca.crt"])
        context.load_cert_chain(made[name + ".crt"], made[name + ".key"])
        with socket.create_connection(("127.0.0.1", port), timeout=10) as plain:
            with context.wrap_socket(plain) as link:
                link.settimeout(0.5)
                try:
                    if link.recv(1) == b"":  # TLS 1.3 tells of a refusal with the first read
                        raise ConnectionError("closed")
                except TimeoutError:
                    pass  # it waits for a greeting


class Created(unittest.TestCase):
    """What charts, images and CI do: nodes without a list, and redis-cli."""

    def redis_cli(self, *words):
        done = subprocess.run(["redis-cli", *words], check=False, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              timeout=60)
        self.assertEqual(done.returncode, 0, done.stdout.decode())
        return done.stdout.decode()

    def test_redis_cli_creates_a_cluster_and_adds_a_node(self):
        cluster = Cluster(cluster_test.SERVER, 6, ClusterTest.lines, (1,), has_list=False)
        self.addCleanup(cluster.stop)
        cluster.start()
        cluster.wait_up()
        addresses = [f"127.0.0.1:{node.port}" for node in cluster.nodes]
        shown = self.redis_cli("--cluster", "create", *addresses, "--cluster-replicas", "1", "--cluster-yes")
        self.assertIn("All 16384 slots covered", shown)
        cluster.wait_placed()  # redis-cli adds no node while the nodes differ about who leads what
        cluster.add().start()
        cluster.wait_up()
        self.redis_cli("--cluster", "add-node", f"127.0.0.1:{cluster.nodes[-1].port}", addresses[0])
        cluster.wait_ok()


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""What people type to set up a cluster: it works, or --check-config and the log name the cause.

directives_test.py --server PATH [unittest's arguments]
"""
import contextlib
import os
import signal
import socket
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import Cluster, ReplyError  # noqa: E402
from free_ports import BUS_OFFSET, node_port  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class Typed(cluster_test.ClusterTest):
    def setUp(self):
        pass

    def make(self, count, *lines):
        cluster = Cluster(cluster_test.SERVER, count, ["cluster-partitions 4", *lines], (1,), has_list=False)
        self.addCleanup(cluster.stop)
        return cluster

    def says(self, node, words):
        self.until(lambda: words in node.log(), 30, node.log)


class Lists(Typed):
    def test_commas_urls_and_a_duplicate_mean_the_same_list(self):
        cluster = self.make(3)
        a, b, c = (f"127.0.0.1:{node.port}" for node in cluster.nodes)
        for node, words in zip(cluster.nodes, ([f"{a},{b},", c], [f"redis://{a} redis://{b}/0", f"rediss://{c}/"], [a, b, b, c])):
            node.start("--cluster-nodes", *words)
        cluster.wait_placed(30)

    def test_lists_that_form_no_cluster_are_explained(self):
        rotated, twice, alone = self.make(2), self.make(1), self.make(1)
        a, b = (f"127.0.0.1:{node.port}" for node in rotated.nodes)
        rotated.nodes[0].start("--cluster-nodes", a, b)
        rotated.nodes[1].start("--cluster-nodes", b, a)
        twice.nodes[0].start("--cluster-nodes", *(f"{host}:{twice.nodes[0].port}" for host in ("127.0.0.1", "127.1")))
        alone.start()
        self.says(rotated.nodes[0], "the same list in the same order")
        self.says(twice.nodes[0], "are the same node")
        self.says(alone.nodes[0], "belongs to no cluster")

    def test_check_config_names_the_cause(self):
        cluster = self.make(1)
        for line, status, words in (("cluster-announce-ip 127.0.0.1:7001", 1, "cluster-announce-port"),
                                    ("cluster-announce-ip " + "a" * 64, 1, "cluster-announce-hostname"),
                                    ("cluster-announce-ip [::1]", 0, "is fine"),
                                    ("cluster-announce-ip 0.0.0.0", 0, "not one to connect to"),
                                    ("cluster-nodes 0.0.0.0:7001", 0, "not one to connect to"),
                                    ("cluster-nodes http://a:7001", 1, "write host:port"),
                                    ("cluster-join redis://user:word@a:7001", 1, "write host:port"),
                                    ("cluster-nodes 192.0.2.1:7001", 0, "only loopback addresses"),
                                    ("cluster-nodes 127.0.0.1:7001\ncluster-enabled no", 0, "without 'cluster-enabled yes'"),
                                    ("port 60000", 1, "above 65535"),
                                    ("port 7001\ncluster-port 7001", 1, "a port of its own"),
                                    ("cluster-zone " + "z" * 513, 1, "at most 512"),
                                    ("cluster-available-prefix cart:*", 0, "literally"),
                                    ("cluster-preferred-endpoint-type hostname", 0, "cluster-announce-hostname is not set")):
            with self.subTest(line):
                done = subprocess.run([cluster_test.SERVER, "--check-config", cluster.config, "-"], input=line, cwd=cluster.folder,
                                      stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=60, check=False)
                self.assertIn(words, done.stdout)
                self.assertEqual(done.returncode, status)


class Addresses(Typed):
    def publish(self, outer, inner):
        listener = socket.create_server(("127.0.0.1", outer))
        self.addCleanup(listener.close)
        self.addCleanup(listener.shutdown, socket.SHUT_RDWR)

        def copy(source, sink):
            with source, contextlib.suppress(OSError):
                while data := source.recv(65536):
                    sink.sendall(data)
                sink.shutdown(socket.SHUT_RDWR)

        def serve():
            while True:
                try:
                    near = listener.accept()[0]
                except OSError:
                    return
                far = socket.socket()
                far.connect_ex(("127.0.0.1", inner))
                for pair in (near, far), (far, near):
                    pair[0].setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
                for pair in (near, far), (far, near):
                    threading.Thread(target=copy, args=pair, daemon=True).start()
        threading.Thread(target=serve, daemon=True).start()

    def test_nodes_behind_mapped_ports_announce_the_listed_ones(self):
        cluster = self.make(2)
        outers = [node_port() for _ in cluster.nodes]
        for node, outer in zip(cluster.nodes, outers):
            self.publish(outer + BUS_OFFSET, node.port + BUS_OFFSET)
            node.start("--cluster-nodes", *(f"127.0.0.1:{port}" for port in outers))
        cluster.wait_ok()
        self.until(lambda: {run[2][1] for run in cluster.nodes[0].call("CLUSTER", "SLOTS")} == set(outers), 30, cluster.logs)

    def test_one_node_with_all_slots_serves_and_tells_its_zone(self):
        cluster = self.make(1, "availability-zone east")
        node = cluster.nodes[0]
        node.start()
        cluster.wait_up()
        node.call("CLUSTER", "ADDSLOTSRANGE", 0, 9999)
        node.call("CLUSTER", "ADDSLOTSRANGE", 10000, 16383)
        cluster.wait_ok(30)
        self.assertEqual(node.call("SET", "k", 1), "OK")
        self.assertEqual(node.call("CLUSTER", "SLOTS")[0][2][:2], [b"127.0.0.1", node.port])
        self.assertEqual(node.call("CLUSTER", "SLOTS")[0][2][3], [b"availability-zone", b"east"])
        node.call("CONFIG", "SET", "availability-zone", "west")
        self.assertEqual(node.figures("INFO", "server")["availability_zone"], "west")
        self.assertEqual(node.call("HELLO")[-2:], [b"availability_zone", b"west"])
        self.until(lambda: node.call("CLUSTER", "SHARDS")[0][3][0][-2:] == [b"availability-zone", b"west"], 30)

    def test_a_node_that_joined_keeps_its_host_at_a_restart_and_says_why_it_returns_after_a_drain(self):
        cluster = self.make(2, "cluster-copies 1")
        first, joined = cluster.nodes
        seed = f"127.0.0.1:{first.port}"
        first.start("--cluster-nodes", seed)
        joined.start("--cluster-join", seed)
        cluster.wait_placed()
        joined.kill()
        joined.start("--cluster-join", seed)
        seen = []
        self.until(lambda: seen.append(first.call("CLUSTER", "NODES")) or cluster.is_ok(joined), 30)
        self.assertEqual([text for text in seen if b" :" in text], [])
        subprocess.run(["redis-cli", "--cluster", "backup", seed, cluster.folder], check=True, capture_output=True, timeout=60)
        self.assertEqual(sum(name.endswith(".rdb") for name in os.listdir(cluster.folder)), 2)
        joined.call("CLUSTER", "DRAIN")
        self.says(joined, "it may be stopped")
        joined.kill(signal.SIGTERM)
        joined.start("--cluster-join", seed)
        self.until(lambda: "has joined again" in joined.log() or joined.log().count("It stays out") == 2, 30, joined.log)


class Files(Typed):
    def test_lines_may_end_in_a_carriage_return(self):
        cluster = self.make(1)
        with open(cluster.config, "w", encoding="ascii", newline="") as file:
            file.write("# from another editor\rbind 127.0.0.1\rrequirepass secret\r")
        cluster.start()
        cluster.wait_up()
        self.assertRaisesRegex(ReplyError, "NOAUTH", cluster.nodes[0].call, "PING")

    def test_rewrite_leaves_to_an_included_file_what_that_says(self):
        cluster = self.make(1)
        node, included = cluster.nodes[0], os.path.join(cluster.folder, "secrets.conf")

        def restart(password):
            with open(included, "w", encoding="ascii") as file:
                file.write(f"requirepass {password}\nmasterauth hidden\nuser app on >hidden +@all\ntimeout 50\n")
            node.kill()
            node.start()
            self.until(lambda: node.log().count("Ready to accept") == node.log().count("is starting") > len(links), 30, node.log)
            links.append(self.link(node.port))
            links[-1].call("AUTH", password)
            return links[-1]

        links = []
        with open(cluster.config, "w", encoding="ascii") as file:
            file.write(f"bind 127.0.0.1\ntimeout 10\ninclude {included}\n")
        link = restart("hidden")
        link.call("CONFIG", "SET", "timeout", 0)
        link.call("ACL", "SETUSER", "other", "on", ">x")
        link.call("CONFIG", "REWRITE")
        with open(cluster.config, encoding="ascii") as file:
            self.assertNotRegex(file.read(), "hidden|user app|user default")
        link = restart("new")
        self.assertEqual(link.call("CONFIG", "GET", "timeout")[1], b"0")
        self.assertEqual(link.call("ACL", "USERS"), [b"app", b"default", b"other"])
        link.call("ACL", "DELUSER", "app")
        self.assertRaisesRegex(ReplyError, "secrets.conf", link.call, "CONFIG", "REWRITE")


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

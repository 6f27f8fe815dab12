#!/usr/bin/env python3
"""Load balancers: their PROXY headers, sound and faulty, and conf/haproxy.cfg. The addresses in the headers are only text.

proxy_protocol_test.py --server PATH [unittest's arguments]
"""
import contextlib
import os
import shutil
import socket
import ssl
import struct
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from certificates import Certificates  # noqa: E402
from cluster_under_test import Client, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from probes import says_yes  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import SentinelCluster, StandaloneCluster, find_haproxy  # noqa: E402

BALANCER = "127.0.0.2"
LINE = b"PROXY TCP4 192.0.2.7 192.0.2.1 4711 6379\r\n"
V4 = bytes([192, 0, 2, 7, 192, 0, 2, 1]) + struct.pack("!HH", 4711, 6379)
V6 = socket.inet_pton(socket.AF_INET6, "2001:db8::7") + bytes(16) + struct.pack("!HH", 4711, 6379)
PROBE = b"GET /livez HTTP/1.0\r\n\r\n"


def block(body, family=0x11, command=0x21):
    return b"\r\n\r\n\0\r\nQUIT\n" + struct.pack("!BBH", command, family, len(body)) + body


class Connecting(unittest.TestCase):
    def connect(self, port, sent=b"", source=BALANCER):
        link = socket.create_connection(("127.0.0.1", port), 30, (source, 0))
        self.addCleanup(link.close)
        link.sendall(sent)
        return link

    def until(self, condition):
        end = time.monotonic() + 60
        while not condition():
            self.assertLess(time.monotonic(), end)
            time.sleep(0.05)  # one step of a bounded poll

    def address_of(self, link, before=b""):
        link.sendall(before + b"CLIENT INFO\r\n")
        with link.makefile("rb") as lines:
            return next(line for line in lines if line.startswith(b"id=")).split()[1].decode().removeprefix("addr=")


class OneServer(Connecting):
    def setUp(self):
        self.http_port = free_port()
        server = Server(SERVER, "--threads", "2", "--protected-mode", "no", "--proxy-protocol-from", BALANCER + "/31",
                        "--http-port", str(self.http_port))
        self.addCleanup(server.stop)
        self.port, self.admin = server.port, Client(server.port, 30)
        self.addCleanup(self.admin.close)

    def test_the_client_is_shown_on_every_thread(self):
        for header, shown in ((LINE, "192.0.2.7:4711"), (block(V4), "192.0.2.7:4711"), (block(V4.ljust(4080)), "192.0.2.7:4711"),
                              (b"PROXY TCP6 2001:db8::7 ::1 4711 1\r\n", "[2001:db8::7]:4711"),
                              (block(V6, 0x21), "[2001:db8::7]:4711"), (b"PROXY UNKNOWN".ljust(105) + b"\r\n", BALANCER),
                              (block(b"", 0, 0x20), BALANCER), (block(V4, command=0x20), BALANCER)):
            for cut in (0, 9):
                self.assertIn(shown, self.address_of(self.connect(self.port, header[:cut]), header[cut:]))
        self.connect(self.port, LINE + b"AUTH nobody wrong\r\n").recv(100)
        self.assertIn("addr=192.0.2.7:4711", str(self.admin.call("ACL", "LOG")))

    def test_a_faulty_header_is_named_and_nothing_after_it_runs(self):
        for header, fault in ((b"", b"missing"), (LINE.replace(b"4711", b"65536"), b"malformed"), (block(V4[:-1]), b"malformed"),
                              (LINE.replace(b"TCP4", b"TCP6"), b"malformed"), (block(V4, command=0x31), b"malformed"),
                              (b"PROXY UNKNOWN".ljust(106) + b"\r\n", b"too long"), (block(V4.ljust(4081)), b"too long")):
            self.assertIn(b"PROXY header is " + fault, self.connect(self.port, header + b"SET k v\r\n").recv(200))
        self.assertEqual(self.admin.call("DBSIZE"), 0)

    def test_a_header_that_is_cut_or_late_is_refused_and_a_probe_is_not(self):
        probe, cut = self.connect(self.port), self.connect(self.port, LINE[:-1])
        for link in (probe, cut):
            link.shutdown(socket.SHUT_WR)
        self.assertEqual(probe.recv(200), b"")
        self.assertIn(b"is incomplete", cut.recv(200))
        self.admin.call("CONFIG", "SET", "maxclients", 1)
        late = self.connect(self.port, LINE[:-1])
        self.assertIn(b"maxclients", self.connect(self.port).recv(200))
        self.assertIn(b"is incomplete", late.recv(200))

    def test_a_header_may_come_with_the_first_command_of_an_idle_client(self):
        idle, idle_http, cut = self.connect(self.port), self.connect(self.http_port), self.connect(self.port, LINE[:-1])
        self.assertIn(b"is incomplete", cut.recv(200))  # the time for a header that has begun is over
        self.assertEqual(self.address_of(idle, block(V4)), "192.0.2.7:4711")
        idle_http.sendall(block(V4) + PROBE)
        self.assertIn(b" 200 ", idle_http.recv(200))

    def test_an_idle_client_without_a_header_has_the_limits_of_any_other(self):
        self.admin.call("CONFIG", "SET", "maxclients", 2)
        idle = self.connect(self.port)
        self.assertIn(b"max number of clients", self.connect(self.port, LINE).recv(200))
        self.assertEqual(self.address_of(idle, LINE), "192.0.2.7:4711")
        self.admin.call("CONFIG", "SET", "maxclients", 100, "timeout", 1)
        self.assertEqual(self.connect(self.port).recv(200), b"")

    def test_the_http_port_answers_with_a_header_and_without(self):
        for header in (b"", LINE, block(V4), block(b"", 0, 0x20), block(V4 + b"\x04\0\x03abc")):
            for cut in (0, 1, 9):
                link = self.connect(self.http_port, (header + PROBE)[:cut])
                self.admin.call("PING")  # so that the two parts arrive apart
                link.sendall((header + PROBE)[cut:])
                self.assertIn(b" 200 ", link.recv(200))
        link = self.connect(self.http_port, b"P")
        self.admin.call("PING")
        link.sendall(b"UT /v1/keys/k HTTP/1.1\r\nHost: 127.0.0.1\r\nContent-Length: 1\r\n\r\nv")
        self.assertIn(b" 20", link.recv(200))
        self.assertEqual(self.admin.call("GET", "k"), b"v")
        self.assertIn(b" 400 ", self.connect(self.http_port, LINE + PROBE, "127.0.0.4").recv(200))

    def test_only_listed_addresses_are_believed(self):
        link = self.connect(self.port, LINE, "127.0.0.4")
        for stranger in (link, self.connect(self.port, block(V4), "127.0.0.4")):
            self.assertRegex(stranger.recv(200), b"unknown command 'PROXY'.*proxy-protocol-from")
        self.assertIn("127.0.0.4:", self.address_of(link))
        with self.assertRaisesRegex(ReplyError, "is no IP address"):
            self.admin.call("CONFIG", "SET", "proxy-protocol-from", "balancer")
        self.admin.call("CONFIG", "SET", "proxy-protocol-from", "::1 127.0.0.4")
        self.assertEqual(self.address_of(self.connect(self.port, LINE, "127.0.0.4")), "192.0.2.7:4711")
        self.admin.call("CONFIG", "SET", "proxy-protocol-from", "")
        self.assertIn("127.0.0.4:", self.address_of(self.connect(self.port, source="127.0.0.4")))

    def test_protected_mode_judges_the_client(self):
        self.admin.call("CONFIG", "SET", "protected-mode", "yes")
        self.assertIn(b"-DENIED", self.connect(self.port, LINE).recv(200))
        self.assertIn(b" 403 ", self.connect(self.http_port, LINE).recv(200))

    def test_tls_begins_after_the_header(self):
        files, port = Certificates(), free_port()
        self.addCleanup(shutil.rmtree, files.folder)
        self.admin.call("CONFIG", "SET", "tls-cert-file", files["server.crt"], "tls-key-file", files["server.key"],
                        "tls-auth-clients", "no", "tls-port", port)
        context = ssl.create_default_context(cafile=files["ca.crt"])
        for header in (LINE, block(V4)):
            with context.wrap_socket(self.connect(port, header), server_hostname="server") as link:
                self.assertEqual(self.address_of(link), "192.0.2.7:4711")


class PortsOfNodes(Connecting):
    def test_where_a_header_is_optional_its_address_is_not_believed(self):
        cluster = SentinelCluster(SERVER, lines=("cluster-partitions 8", "sentinel-master-names mymaster",
                                                 "proxy-protocol-from 127.0.0.0/8", "protected-mode no"), threads=(2,))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        node = cluster.nodes[0]
        for header in (b"", LINE, block(V4)):
            self.assertIn(BALANCER, self.address_of(self.connect(node.port), header))
            self.assertEqual(self.connect(node.sentinel_port, header + b"PING\r\n").recv(100), b"+PONG\r\n")


@unittest.skipUnless(find_haproxy(), "haproxy is not installed")
class BehindHaproxy(Connecting):
    def start(self, *lines):
        cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 8", *lines))
        self.addCleanup(cluster.stop)
        cluster.open_probes()
        cluster.start_placed()
        return cluster

    @staticmethod
    def ask(port, *command):
        client = Client(port, 30)
        try:
            return client.call(*command)
        except (OSError, ReplyError) as error:
            return error
        finally:
            client.close()

    def test_a_node_that_is_cut_off_gets_clients_only_while_no_other_serves(self):
        cluster = self.start("cluster-secret " + "a" * 32)
        port = cluster.start_proxy()
        *others, lonely = cluster.nodes
        lonely.kill()
        lonely.start("--cluster-secret", "b" * 32)
        cluster.wait_up()
        self.until(lambda: self.ask(lonely.standalone_port, "PING") == "PONG" and not says_yes(lonely, "/servez"))
        self.until(lambda: all(self.ask(port, "SET", "k", i) == "OK" for i in range(6)))
        for node in others:
            node.kill()
        self.until(lambda: all(self.ask(port, "PING") == "PONG" for _ in range(6)))

    def nodes_reached(self, cluster):
        """By six new connections, none of which may fail."""
        lines = [self.ask(cluster.port, "CLIENT", "INFO") for _ in range(6)]
        self.assertEqual([line for line in lines if not isinstance(line, bytes)], [])
        return {node for node in cluster.nodes if any(b" laddr=127.0.0.1:%d " % node.standalone_port in line for line in lines)}

    def wait_for_preferred(self, cluster, nodes):
        self.until(lambda: [{node} for node in nodes if says_yes(node, "/leadz")] == [self.nodes_reached(cluster)])
        leader, = self.nodes_reached(cluster)
        self.assertEqual(leader.call("SET", "k", 1), "OK")
        return leader

    def test_new_clients_go_to_the_leader_of_one_partition_while_it_has_room(self):
        cluster = self.start("cluster-partitions 1", "cluster-balance no")
        cluster.start_proxy()
        leader = self.wait_for_preferred(cluster, cluster.nodes)
        with contextlib.closing(Client(cluster.port, 30)) as client:
            leader.call("CONFIG", "SET", "cluster-scale-cpu", 1)
            self.until(lambda: client.call("EVAL", "for i = 1, 1e6 do end", 1, "k") is None
                       and len(self.nodes_reached(cluster)) == 3)
            self.assertEqual(client.call("GET", "k"), b"1")
        leader.call("CONFIG", "SET", "cluster-scale-cpu", 100)
        leader = self.wait_for_preferred(cluster, cluster.nodes)
        leader.kill()
        self.assertNotIn(leader, self.nodes_reached(cluster))
        self.wait_for_preferred(cluster, [node for node in cluster.nodes if node is not leader])

    def test_no_node_of_several_partitions_is_preferred(self):
        cluster = self.start()
        cluster.start_proxy()
        self.assertEqual([node for node in cluster.nodes if says_yes(node, "/leadz")], [])
        self.assertEqual(len(self.nodes_reached(cluster)), 3)

    def test_the_standalone_port_takes_headers_and_nodes_need_none(self):
        for option in ("send-proxy", "send-proxy-v2", "send-proxy-v2 check-send-proxy"):
            cluster = self.start("proxy-protocol-from 127.0.0.1")
            port = cluster.start_proxy(server_options=option)
            for count in range(1, 4):
                link = self.connect(port, b"INCR k\r\n", "127.0.0.9")
                self.assertEqual(link.recv(100), b":%d\r\n" % count)
                self.assertEqual(self.address_of(link), "%s:%d" % link.getsockname())
            self.assertNotIn("PROXY", cluster.logs())
            cluster.stop()


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

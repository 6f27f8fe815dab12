#!/usr/bin/env python3
"""Servers that know one another by DNS names, while addresses change and name servers fail. Needs network namespaces.

names_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import subprocess
import sys
import tempfile
import time
import unittest
from collections.abc import Callable

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ADDRESSES, Client, Cluster, Node, ReplyError  # noqa: E402
from name_servers import NameServer, resolving_by  # noqa: E402
from network_hosts import NOBODY, ip, run_in_own_network  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SERVER = ""
# Packets to these get lost. The system prefers them to OWN.
SILENT = ["2001:db8::2", "2001:db8::3", "192.0.2.2", "192.0.2.3"]
OWN = "192.0.2.1"
STANDALONE = 1000  # above a node's port
KEYS = [f"key{i}" for i in range(40)]


def setUpModule() -> None:
    ip("link", "set", "lo", "up")
    ip("link", "add", "near", "type", "veth", "peer", "name", "far")
    for link in ("near", "far"):
        ip("link", "set", link, "up")
    ip("address", "add", f"{OWN}/24", "dev", "near")
    has_ipv6 = subprocess.run(["ip", "address", "add", "2001:db8::1/64", "dev", "near", "nodad"], check=False).returncode == 0
    for address in SILENT:
        if has_ipv6 or ":" not in address:
            ip("neighbour", "add", address, "lladdr", NOBODY, "dev", "near")


class Named(unittest.TestCase):
    def setUp(self) -> None:
        self.zone: dict[str, list[str] | None] = {}
        self.name_servers = [NameServer(address, self.zone) for address in ("127.0.53.1", "127.0.53.2")]
        for server in self.name_servers:
            self.addCleanup(server.close)
        self.folder = self.enterContext(tempfile.TemporaryDirectory())
        self.nodes: list[Node] = []

    def write(self, name: str, *lines: str) -> str:
        path = os.path.join(self.folder, name)
        with open(path, "w", encoding="ascii") as file:
            file.writelines(line + "\n" for line in lines)
        return path

    def start(self, count: int, *lines: str, timeout_s: int = 30) -> None:
        """Node i is node<i>.test. The resolver waits `timeout_s` for each name server."""
        resolv_conf = self.write("resolv.conf", *(f"nameserver {server.address}" for server in self.name_servers),
                                 "search .", f"options timeout:{timeout_s} attempts:5")
        config = self.write("torc.conf", "protected-mode no", 'save ""', *lines)
        for i in range(count):
            node = Node(SERVER, 7001 + i, os.path.join(self.folder, str(i)), config, 1 + i % 2, resolving_by(resolv_conf))
            self.addCleanup(node.kill)
            self.nodes.append(node)
            self.run_at(i, OWN, self.zone.get(f"node{i}.test") or [OWN])

    def run_at(self, i: int, address: str, published: list[str]) -> None:
        node = self.nodes[i]
        node.kill()
        self.zone[f"node{i}.test"] = published
        ADDRESSES[node.port] = ADDRESSES[node.port + STANDALONE] = address
        node.start("--bind", address, "--cluster-announce-ip", f"node{i}.test")
        self.until(lambda: node.call("PING") == "PONG")

    def until(self, condition: Callable[[], bool]) -> None:
        end, last_error = time.monotonic() + 100, None
        while time.monotonic() < end:
            try:
                if condition():
                    return
            except (OSError, ReplyError) as error:
                last_error = error
            time.sleep(0.05)  # one step of a bounded poll
        self.fail("\n".join([str(last_error), *(node.log()[-3000:] for node in self.nodes)]))

    def silence(self, count: int) -> None:
        for i, server in enumerate(self.name_servers):
            server.is_silent = i < count


class InCluster(Named):
    def form(self, *lines: str, timeout_s: int = 30) -> None:
        self.start(3, "cluster-enabled yes", "cluster-nodes node0.test:7001 node1.test:7002 node2.test:7003",
                   "cluster-secret of-a-test", "cluster-partitions 8", f"standalone-port +{STANDALONE}", *lines,
                   timeout_s=timeout_s)
        self.until(self.all_lead)

    def all_lead(self) -> bool:
        return all(Cluster.is_ok(node) and node.figures()["cluster_size"] == "3" for node in self.nodes)

    def check_served(self, *nodes: Node) -> None:
        """Through each of them, keys of all nodes are written and read."""
        def serves(node: Node) -> bool:
            client = Client(node.port + STANDALONE, 60)
            try:
                return all(client.call("SET", key, node.port) == "OK" and
                           int(client.call("GET", key)) == node.port for key in KEYS)
            finally:
                client.close()
        for node in nodes or self.nodes:
            self.until(lambda: serves(node))

    def test_it_forms_and_serves_although_most_addresses_are_silent(self) -> None:
        self.zone.update({f"node{i}.test": [*SILENT, OWN] for i in range(3)})
        self.form()
        self.check_served()

    def test_names_without_an_answer_hold_up_neither_others_nor_the_shutdown(self) -> None:
        absent = [f"absent{i}.test" for i in range(8)]
        self.zone.update(dict.fromkeys(absent))
        self.form("cluster-join " + " ".join(f"{name}:7000" for name in absent))
        self.check_served()
        process = self.nodes[0].process
        self.nodes[0].kill(signal.SIGTERM)
        self.assertEqual(process.returncode, 0, self.nodes[0].log())

    def test_it_serves_through_changes_of_address_and_the_loss_of_a_name_server(self) -> None:
        self.form(timeout_s=3)
        self.check_served()
        for i, silent_count in ((0, 0), (1, 1)):
            self.silence(silent_count)
            self.run_at(i, f"127.0.1.{i + 1}", [f"127.0.1.{i + 1}"])
            self.until(self.all_lead)
            self.check_served()

    def test_links_are_opened_while_no_name_server_answers(self) -> None:
        self.form()
        self.silence(2)
        self.check_served()


class SingleServers(Named):
    def setUp(self) -> None:
        super().setUp()
        self.zone["node0.test"] = [*SILENT, OWN]
        self.start(2, "repl-timeout 3600", "save 3600 1")

    def test_a_replica_follows_its_primary_to_another_address_and_without_name_servers(self) -> None:
        primary, replica = self.nodes

        def check_follows_and_stop(value: bytes) -> None:
            primary.call("SET", "k", value)
            self.until(lambda: replica.call("GET", "k") == value)
            primary.kill(signal.SIGTERM)
        replica.call("REPLICAOF", "node0.test", primary.port)
        check_follows_and_stop(b"first")
        self.run_at(0, "127.0.1.1", ["127.0.1.1", *SILENT])
        check_follows_and_stop(b"moved")
        self.silence(2)
        self.run_at(0, "127.0.1.1", [])
        check_follows_and_stop(b"remembered")

    def test_migrate_gets_past_silent_addresses_and_name_servers(self) -> None:
        target, source = self.nodes
        for silent_count in (0, 2):
            self.silence(silent_count)
            source.call("SET", "k", silent_count)
            self.assertEqual(source.call("MIGRATE", "node0.test", target.port, "k", 0, 20000, "REPLACE"), "OK")
            self.assertEqual(int(target.call("GET", "k")), silent_count)

    def test_bind_takes_the_address_of_a_name_that_this_machine_has(self) -> None:
        node = self.nodes[0]
        node.kill()
        node.start("--bind", "node0.test")
        self.until(lambda: node.call("PING") == "PONG")


if __name__ == "__main__":
    if not run_in_own_network() or subprocess.run([*resolving_by(os.devnull), "true"], check=False).returncode != 0:
        print("no network and mount namespaces here")
        sys.exit(77)
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""Who causes the load: totals by client and by user, and the hot keys of a whole cluster.

noisy_client_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError, encoded  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from replicas import Node  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
USER = "shop:a=b,c"
GETS = [("GET", f"key:{number}") for number in range(200)]
LOGIN = [("AUTH", USER, "any"), ("CLIENT", "SETNAME", "noisy")]
# What a client of LOGIN and GETS causes.
NOISE = {b"tot-net-in": len(encoded(*LOGIN, *GETS)), b"tot-net-out": 5 * len(LOGIN + GETS), b"tot-cmds": len(LOGIN + GETS)}


def as_map(flat):
    return dict(zip(flat[::2], flat[1::2]))


def usage(link, user=USER):
    return as_map(as_map(link.call("ACL", "USAGE"))[user.encode()])


def noise_of(clients, connections):
    return {b"connections": connections, **{name: clients * figure for name, figure in NOISE.items()}}


def run(link, commands):
    link.send(*commands)
    return [link.read() for _ in commands]


class NoisyClient(LinkedCase):
    def start_cluster(self, *lines):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 16", "cluster-hot-key-reads 0", *lines),
                                         threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        return [node.standalone_port for node in self.cluster.nodes]

    def check_totals(self, admin, ports):
        noisy = [self.link(port) for port in ports]
        for link in noisy:
            run(link, LOGIN + GETS)
        lines = [dict(field.split(b"=", 1) for field in line.split()) for line in admin.call("CLIENT", "LIST").splitlines()]
        shown = [{name: int(line[name]) for name in NOISE} for line in lines if line[b"name"] == b"noisy"]
        self.assertEqual(shown, [NOISE] * len(ports))
        self.assertEqual(usage(admin), noise_of(len(ports), len(ports)))
        noisy[0].close()
        self.until(lambda: usage(admin) == noise_of(len(ports), len(ports) - 1))
        return noisy[1:]

    def test_a_users_totals_outlast_connections_logins_and_a_reload(self):
        with tempfile.NamedTemporaryFile("w") as users:
            users.write(f"user {USER} on nopass ~* +@all\n")
            users.flush()
            node = Node(SERVER, "--threads", "3", "--aclfile", users.name)
            self.addCleanup(node.end)
            node.start()
            admin = self.link(node.port)
            stays, _ = self.check_totals(admin, [node.port] * 3)
            stays.call("RESET")
            before = usage(admin), usage(admin, "default")
            run(stays, GETS)
            admin.call("ACL", "SETUSER", USER, "-@admin")
            admin.call("ACL", "LOAD")
        self.assertEqual(usage(admin), {**before[0], b"connections": 0})
        self.assertGreater(usage(admin, "default")[b"tot-cmds"], before[1][b"tot-cmds"] + len(GETS))

    def test_a_killed_client_counts_and_its_user_may_go_at_once(self):
        node = Node(SERVER)
        self.addCleanup(node.end)
        node.start()
        admin = self.link(node.port)
        admin.call("ACL", "SETUSER", USER, "on", "nopass", "~*", "+@all")
        run(self.link(node.port), LOGIN + GETS)
        replies = run(admin, [("CLIENT", "KILL", "USER", USER), ("ACL", "USAGE"), ("ACL", "DELUSER", USER)])
        self.assertEqual(as_map(as_map(replies[1])[USER.encode()]), noise_of(1, 0))
        self.assertEqual(list(as_map(admin.call("ACL", "USAGE"))), [b"default"])

    def test_a_forwarded_command_counts_once_where_its_client_is(self):
        ports = self.start_cluster()
        admin = self.link(ports[1])
        admin.call("ACL", "SETUSER", USER, "on", "nopass", "~*", "+@all", "-@admin")
        noisy = self.check_totals(admin, ports)
        with self.assertRaisesRegex(ReplyError, "^NOPERM"):
            noisy[0].call("ACL", "USAGE")

    def test_any_node_names_the_hot_keys_of_all(self):
        links = [self.link(port) for port in self.start_cluster()]
        self.assertIsNone(links[0].call("HOTKEYS", "GET"))
        links[0].call("HOTKEYS", "START", "METRICS", 3, "CPU", "NET", "SIZE", "COUNT", 12)
        with self.assertRaisesRegex(ReplyError, "already in progress"):
            links[1].call("HOTKEYS", "START", "METRICS", 1, "NET")
        keys = [b"key:%02d" % number for number in range(20)]
        for rank, key in enumerate(keys):
            links[0].call("SET", key, "x" * 100)
            for link in links:
                run(link, [("GET", key)] * 10 * (len(keys) - rank))
        links[2].call("HELLO", 3)
        for link in links:
            report = as_map(link.call("HOTKEYS", "GET")[0])
            self.assertEqual(report[b"by-net-bytes"][::2], keys[:12])
            self.assertGreater(report[b"by-net-bytes"][1], 3 * 200 * 100)
            self.assertEqual((report[b"tracking-active"], report[b"selected-slots"]), (1, [[0, 16383]]))

        self.cluster.nodes[1].kill()
        self.assertEqual(links[2].call("HOTKEYS", "STOP"), "OK")
        self.assertEqual(as_map(links[0].call("HOTKEYS", "GET")[0])[b"tracking-active"], 0)
        links[0].call("HOTKEYS", "RESET")
        self.assertEqual([links[2].call("HOTKEYS", word) for word in ("GET", "STOP")], [None, None])

    def test_the_hottest_key_of_all_may_be_the_hottest_of_no_node(self):
        links = [self.link(port) for port in self.start_cluster("cluster-available-prefix cart:", "cluster-copy-lease-reads 0")]
        links[0].call("HOTKEYS", "START", "METRICS", 1, "NET", "COUNT", 1)
        run(links[0], [("GET", f"key:{number:02}") for number in range(40)] * 200)
        for link in links:
            run(link, [("GET", "cart:1")] * 100)
        self.assertEqual(as_map(links[1].call("HOTKEYS", "GET")[0])[b"by-net-bytes"][::2], [b"cart:1"])

    def test_keys_count_wherever_and_however_they_are_used(self):
        """At leased copies, as available keys, and in commands over several nodes by the clients of two threads."""
        port = self.start_cluster("cluster-available-prefix cart:", "cluster-copy-lease-reads 1")[1]
        links = [self.link(port) for _ in range(4)]
        links[0].call("HOTKEYS", "START", "METRICS", 2, "NET", "SIZE", "COUNT", 64)
        keys = [b"key:%d" % number for number in range(16)]
        commands = [("MSET", *(word for key in keys for word in (key, "v"))), ("MGET", *keys),
                    *(("GET", key) for key in keys), ("GET", "cart:1"), ("GET", "cart:2")] * 5
        for _ in range(20):
            for link in links:
                link.send(*commands)
            for link in links:
                self.assertEqual([link.read() for _ in commands][-3], b"v")
        named = as_map(links[0].call("HOTKEYS", "GET")[0])[b"by-net-bytes"][::2]
        self.assertEqual(sorted(named), sorted(keys + [b"cart:1", b"cart:2"]))


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    side_by_side.main()

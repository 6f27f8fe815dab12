#!/usr/bin/env python3
"""Only who proves to be a node becomes one, a password holds on all nodes, and names of keys are secrets.

privacy_test.py --server PATH [unittest's arguments]
"""
import os
import pathlib
import sys
import unittest
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from shipped import ShippedCluster, replies, shipped  # noqa: E402

SERVER = None
TOKEN, OWN = "sess:token-of-another", "shop:cart"


class Names:
    """For a case that has `port`, where `self.admin` is connected."""

    def shop(self, port=None):
        self.admin.call("ACL", "SETUSER", "shop", "on", "nopass", "~shop:*", "&*", "+@all")
        link = self.link(port or self.port)
        link.call("AUTH", "shop", "any")
        return link

    def write_both(self):
        self.assertEqual([self.admin.call("SET", key, "v") for key in (TOKEN, OWN)], ["OK"] * 2)

    def test_lists_have_only_the_keys_that_the_user_may_read(self):
        shop = self.shop()
        self.write_both()
        self.assertEqual(replies(shop, ("KEYS", "*"), ("SCAN", 0, "COUNT", 10000)), [[OWN.encode()], [b"0", [OWN.encode()]]])
        self.assertEqual(set(replies(shop, *[("RANDOMKEY",)] * 20)) - {None}, {OWN.encode()})
        self.assertEqual(shop.call("EVAL", "return redis.call('KEYS', '*')", 0), [OWN.encode()])
        self.assertEqual(shop.transact(("KEYS", "*")), [[OWN.encode()]])

    def test_so_do_events_invalidations_and_monitors(self):
        self.admin.call("CONFIG", "SET", "notify-keyspace-events", "KEA")
        self.addCleanup(self.admin.call, "CONFIG", "SET", "notify-keyspace-events", "")
        listener, tracker, monitor = self.shop(), self.shop(), self.shop()
        listener.call("PSUBSCRIBE", "__key*")
        replies(tracker, ("HELLO", 3), ("CLIENT", "TRACKING", "ON", "BCAST"))
        monitor.call("MONITOR")
        self.write_both()
        self.assertEqual([listener.read()[2:] for _ in range(2)],
                         [[b"__keyspace@0__:shop:cart", b"set"], [b"__keyevent@0__:set", b"shop:cart"]])
        self.assertEqual(tracker.read(), [b"invalidate", [OWN.encode()]])
        self.assertRegex(monitor.read(), r'\] "SET"$')

    def test_so_do_reports(self):
        self.admin.call("CONFIG", "SET", "slowlog-log-slower-than", 0)
        self.admin.call("HOTKEYS", "START", "METRICS", 1, "NET")
        self.write_both()
        shop, reports = self.shop(), [("SLOWLOG", "GET", 100), ("HOTKEYS", "GET"), ("INFO", "everything")]
        self.assertIn(TOKEN, str(replies(self.admin, *reports)))
        self.assertNotIn(TOKEN, str(replies(shop, *reports)))
        self.assertRaisesRegex(ReplyError, "NOPERM", shop.call, "CHANGES", "$")


class Single(Names, LinkedCase):
    def setUp(self):
        self.server = shipped(SERVER, "torc.conf")
        self.addCleanup(self.server.stop)
        self.port, self.admin = self.server.port, self.link(self.server.port)

    def test_files_are_for_the_owner_alone(self):
        self.write_both()
        self.admin.call("SAVE")
        made = [path for path in pathlib.Path(self.server.directory).rglob("*") if path.name != "log"]
        self.assertGreater(len(made), 2)
        self.assertEqual([path for path in made if path.stat().st_mode & 0o077], [])

    def test_secrets_leave_the_process_list(self):
        server = Server(SERVER, "--requirepass", "hush-1", "--masterauth", "hush-2", "--user", "u", "on", ">hush-3", "--hz", "42")
        self.addCleanup(server.stop)
        listed = pathlib.Path(f"/proc/{server.process.pid}/cmdline").read_text()
        self.assertNotIn("hush", listed)
        self.assertIn("--hz\x0042", listed)
        self.assertEqual(self.link(server.port).call("AUTH", "hush-1"), "OK")


class Cache(Names, LinkedCase):
    def setUp(self):
        self.cluster = ShippedCluster(SERVER, "cache.conf")
        self.addCleanup(self.cluster.stop)
        self.port, self.admin = self.cluster.port, self.link(self.cluster.port)

    def test_the_lists_of_cluster_clients_and_the_metrics_have_no_foreign_name(self):
        self.write_both()
        replies(self.admin, *(("SET", f"page:{i}", "v") for i in range(300)))
        slot = self.cluster.nodes[0].call("CLUSTER", "KEYSLOT", TOKEN)
        for node in self.cluster.nodes:
            self.assertNotIn(TOKEN, str(replies(self.shop(node.port), ("CLUSTER", "GETKEYSINSLOT", slot, 10), ("KEYS", "*"))))
            with urllib.request.build_opener(urllib.request.ProxyHandler({})).open(
                    f"http://127.0.0.1:{node.http_port}/metrics") as page:
                metrics = page.read().decode()
            self.assertIn('prefix="page:*"', metrics)
            self.assertNotIn("sess:", metrics)


def has_members_key(node):
    """Nodes get it a moment after the cluster has formed."""
    files = filter(pathlib.Path.is_file, pathlib.Path(node.folder, "clusterdir").rglob("*"))
    try:
        return any(b"member-key" in path.read_bytes() for path in files)
    except FileNotFoundError:  # it was replaced meanwhile
        return False


class Password(LinkedCase):
    def setUp(self):
        self.cluster = ShippedCluster(SERVER, "cluster.conf")
        self.addCleanup(self.cluster.stop)
        self.until(lambda: all(map(has_members_key, self.cluster.nodes)))
        self.admin = self.link(self.cluster.port)
        self.admin.call("CONFIG", "SET", "requirepass", "first")

    def logins(self, password):
        return [replies(self.link(node.standalone_port), ("AUTH", password))[0] == "OK" for node in self.cluster.nodes[:3]]

    def size(self):
        link = self.link(self.cluster.nodes[1].port)
        return replies(link, ("AUTH", "first"), ("CLUSTER", "NODES"))[1].count(b"\n")

    def test_it_holds_on_all_nodes_and_on_one_that_was_down_while_it_changed(self):
        self.assertEqual(self.logins("first"), [True] * 3)
        self.cluster.nodes[0].kill()
        self.until(lambda: replies(self.admin, ("CONFIG", "SET", "requirepass", "second")) == ["OK"])
        self.cluster.nodes[0].start()
        self.cluster.wait_up()
        self.until(lambda: self.logins("second") == [True] * 3)
        self.assertEqual(self.logins("first"), [False] * 3)

    def test_a_node_joins_only_if_it_knows_it(self):
        newcomer, founders = self.cluster.add(), [f"127.0.0.1:{node.port}" for node in self.cluster.nodes[:3]]
        newcomer.start("--cluster-nodes", *founders)
        self.until(lambda: "the other does not know it" in self.cluster.nodes[1].log())
        self.assertEqual(self.size(), 3)
        newcomer.kill()
        newcomer.start("--cluster-nodes", *founders, "--requirepass", "first")
        self.until(lambda: self.size() == 4)

    def test_nobody_gets_round_it_as_a_forwarding_node(self):
        link = self.link(self.cluster.nodes[1].port)
        challenge = str(link.call("CLUSTER", "FORWARD", "HELLO")).rstrip("'")
        cluster_id = challenge[challenge.index("@"):]
        self.assertRaisesRegex(ReplyError, "WRONGPASS", link.call, "CLUSTER", "FORWARD", "PROOF", cluster_id)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""Users and functions, which all nodes of a cluster have in common.

texts_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import Cluster, ReplyError
from server_under_test import take_flags


class Texts(ClusterTest):
    def test_all_nodes_have_the_same_users_and_functions(self):
        links = [self.link(node.port) for node in self.cluster.nodes]
        code = "#!lua name=lib\nredis.register_function('f', function() return 42 end)"
        self.assertEqual(links[0].call("ACL", "SETUSER", "ann", "on", ">secret", "+@all", "~*", "&*"), "OK")
        self.assertEqual(links[0].call("FUNCTION", "LOAD", code), b"lib")
        # Clients of Redis Cluster tell every node.
        for link in links[1:]:
            self.until(lambda link=link: link.call("FUNCTION", "LIST") != [])
            self.assertEqual(link.call("FUNCTION", "LOAD", code), b"lib")
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start()
        self.cluster.wait_ok()
        links = [self.link(node.port) for node in self.cluster.nodes]

        def logs_in(link, password):
            try:
                return link.call("AUTH", "ann", password) == "OK"
            except ReplyError:
                return False

        for link in links:
            self.until(lambda link=link: logs_in(link, "secret"))
            self.assertEqual(link.call("FCALL", "f", 0), 42)
        self.assertEqual(links[2].call("ACL", "SETUSER", "ann", "resetpass", ">other"), "OK")
        dump = links[1].call("FUNCTION", "DUMP")
        self.assertEqual(links[1].call("FUNCTION", "DELETE", "lib"), "OK")
        for node in self.cluster.nodes:
            link = self.link(node.port)
            self.until(lambda link=link: logs_in(link, "other"))
            self.assertFalse(logs_in(link, "secret"))
            self.until(lambda link=link: link.call("FUNCTION", "LIST") == [])
        self.assertEqual(links[0].call("FUNCTION", "RESTORE", dump), "OK")
        self.until(lambda: links[2].call("FUNCTION", "LIST") != [])
        self.assertEqual(links[2].call("FUNCTION", "RESTORE", dump), "OK")

    def test_a_thousand_changes_at_once_reach_all_nodes(self):
        link = self.link(self.cluster.nodes[0].port)
        names = [f"many{i}" for i in range(1000)]
        link.send(*[("ACL", "SETUSER", name, "on") for name in names])
        self.assertEqual([link.read() for _ in names], ["OK"] * len(names))
        for node in self.cluster.nodes:
            self.until(lambda node=node: len([name for name in node.call("ACL", "USERS") if name.startswith(b"many")]) == 1000)
        self.assertEqual(link.call("ACL", "DELUSER", *names), len(names))

    def test_changes_on_their_way_count_for_the_limit(self):
        link = self.link(self.cluster.nodes[0].port)
        codes = [f"#!lua name=big{i}\nredis.register_function('big{i}', function() end) --" + "x" * 900_000 for i in range(8)]
        link.send(*[("FUNCTION", "LOAD", code) for code in codes])
        replies = [link.read_item() for _ in codes]
        self.assertRegex(str(replies[-1]), "at most 4 MB")
        self.assertEqual(link.call("FUNCTION", "FLUSH"), "OK")

    def change(self, node, version):
        link = self.link(node.port)
        link.call("FUNCTION", "LOAD", "REPLACE", f"#!lua name=one\nredis.register_function('f{version}', function() end)")
        link.call("ACL", "SETUSER", "ann", "reset", "on", f">secret{version}", "+ping")
        for other in self.cluster.running():
            self.until(lambda other=other: other.call("ACL", "GETUSER", "ann") == link.call("ACL", "GETUSER", "ann"))

    def start_and_ask_at_once(self, node, version):
        node.start()
        self.cluster.wait_up()
        link = self.link(node.port)
        link.send(("FUNCTION", "LIST"), ("AUTH", "ann", f"secret{version}"))
        self.assertIn(f"b'f{version}'", str(link.read()))
        self.assertEqual(link.read(), "OK")

    def test_the_first_client_of_a_node_finds_what_changed_while_it_was_down(self):
        for version, node in enumerate(self.cluster.nodes):
            self.wait_for_copies()
            node.kill()
            self.change(self.cluster.running()[0], version)
            self.start_and_ask_at_once(node, version)

    def test_the_first_client_of_a_node_that_lost_its_disk_finds_them(self):
        first, last = self.cluster.nodes[0], self.cluster.nodes[-1]
        self.wait_for_copies()
        last.kill()
        last.wipe()
        self.change(first, 1)
        self.start_and_ask_at_once(last, 1)

    def test_a_node_that_starts_before_the_others_has_its_last_change(self):
        self.wait_for_copies()
        self.change(self.cluster.nodes[0], 1)
        for node in self.cluster.nodes:
            node.kill()
        for node in self.cluster.nodes:
            self.start_and_ask_at_once(node, 1)
            node.kill()


class Alone(unittest.TestCase):
    def test_a_node_that_says_ok_after_a_start_has_its_functions(self):
        cluster = Cluster(cluster_test.SERVER, 1, ["cluster-partitions 1"], (1,))
        self.addCleanup(cluster.stop)
        node = cluster.nodes[0]
        node.start()
        cluster.wait_ok()
        for version in range(10):
            node.call("FUNCTION", "LOAD", "REPLACE", f"#!lua name=one\nredis.register_function('get', function() return {version} end)")
            node.kill()
            node.start()
            cluster.wait_ok()
            self.assertEqual(node.call("FCALL", "get", 1, "key"), version)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""Users in a cluster's files and users changed by commands: the later change holds across restarts.

edited_users_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import Client, Cluster, ReplyError  # noqa: E402
from server_under_test import take_flags  # noqa: E402

ADMIN = "user admin on >admin ~* &* +@all"


def ask(node, login, *command):
    """The reply, or the error, after AUTH with `login`; None while the node is down."""
    try:
        link = Client(node.port, 60)
    except OSError:
        return None
    try:
        link.send(("AUTH", *login.split()), command)
        admitted, reply = link.read_item(), link.read_item()
        return reply if admitted == "OK" else admitted
    finally:
        link.close()


class Users(cluster_test.ClusterTest):
    def setUp(self):
        self.cluster = Cluster(cluster_test.SERVER, self.count, ["cluster-partitions 4"], (1,))
        self.addCleanup(self.cluster.stop)
        self.first = self.cluster.nodes[0]
        self.acl_file = os.path.join(self.cluster.folder, "users.acl")

    def write_users(self, *lines):
        with open(self.acl_file, "w", encoding="ascii") as file:
            file.writelines(line + "\n" for line in (ADMIN, *lines))

    def start(self, nodes, *options):
        for node in nodes:
            node.kill(signal.SIGTERM)
            node.start(*options)
        for node in nodes:
            self.until(lambda of=node: b"state:ok" in (ask(of, "admin admin", "CLUSTER", "INFO") or b""), 60, node.log)

    def admin(self, *command):
        reply = ask(self.first, "admin admin", *command)
        self.assertNotIsInstance(reply, ReplyError)
        return reply

    def await_logins(self, works, fails=()):
        def seen():
            return [[login for login in (*works, *fails) if ask(node, login, "PING") == "PONG"] for node in self.cluster.nodes]
        self.until(lambda: seen() == [list(works)] * self.count, 30, lambda: str(seen()) + self.cluster.logs())

    def says(self, words, times=1):
        self.until(lambda: self.first.log().count(words) >= times, 30, self.first.log)


class ThreeNodes(Users):
    def test_a_new_requirepass_holds_and_an_old_one_undoes_nothing(self):
        admin = ("--" + ADMIN,)
        self.start(self.cluster.nodes, *admin, "--requirepass", "first")
        self.admin("ACL", "SETUSER", "default", ">second", "-flushall")
        self.start([self.first], *admin, "--requirepass", "first")
        self.await_logins(["first", "second"])
        self.start([self.first], *admin, "--requirepass", "third")
        self.await_logins(["third"], ["first", "second"])
        self.assertIn("NOPERM", str(ask(self.first, "third", "FLUSHALL")))
        # Its file is not edited yet.
        self.start(self.cluster.nodes[1:2], *admin, "--requirepass", "first")
        self.await_logins(["third"], ["first"])
        self.assertEqual([ask(node, "third", "CONFIG", "GET", "requirepass")[1] for node in self.cluster.nodes], [b"third", b"", b""])
        self.start([self.first], *admin)
        self.says("NOT as requirepass")
        self.await_logins(["third"], ["default any"])

    def test_an_edited_aclfile_holds_when_all_nodes_start_together(self):
        self.write_users()
        self.start(self.cluster.nodes, "--aclfile", self.acl_file)
        self.write_users("user app on >first +@all", "user former on >x +@all")
        self.admin("ACL", "LOAD")
        self.admin("ACL", "SETUSER", "made", "on", ">y", "+ping")
        self.write_users("user app on >second +@all")
        for node in self.cluster.nodes:
            node.kill()
        self.start(self.cluster.nodes, "--aclfile", self.acl_file)
        self.await_logins(["app second", "made y"], ["app first", "former x"])


class OneNode(Users):
    count = 1

    def test_what_acl_save_has_written_is_no_edit(self):
        self.write_users("user app on >first +@all")
        self.start([self.first], "--aclfile", self.acl_file)
        self.admin("ACL", "SETUSER", "app", "resetpass", ">second")
        self.admin("ACL", "SAVE")
        self.admin("ACL", "SETUSER", "app", "resetpass", ">third")
        self.start([self.first], "--aclfile", self.acl_file)
        self.await_logins(["app third"], ["app second"])

    def test_a_node_that_cannot_tell_an_edit_says_what_overrides_its_file(self):
        self.write_users("user app on >first +@all")
        self.start([self.first], "--aclfile", self.acl_file)
        self.admin("ACL", "SETUSER", "app", ">second")
        self.write_users("user app on >third +@all")
        os.truncate(os.path.join(self.first.folder, "clusterdir", "users"), len(ADMIN))
        self.start([self.first], "--aclfile", self.acl_file)
        self.says("# Cluster: the users 'app' are as commands have left them")
        self.admin("ACL", "LOAD")
        self.await_logins(["app third"], ["app first"])

    def test_a_password_of_config_set_lasts_after_config_rewrite(self):
        with open(self.cluster.config, "a", encoding="ascii") as file:
            file.write(f"{ADMIN}\nrequirepass first\n")
        self.start([self.first])
        self.admin("ACL", "SETUSER", "default", ">second")
        self.admin("CONFIG", "SET", "requirepass", "third")
        self.admin("CONFIG", "REWRITE")
        self.start([self.first])
        self.await_logins(["third"], ["first", "second"])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""Holds `safe` and `cluster_may_stop` against really stopping each node, in various clusters that lose one node after another.

safety_test.py --server PATH [unittest's arguments]
"""
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cache_case  # noqa: E402
from probes import health_of, says_yes  # noqa: E402


class Shapes(cache_case.CacheTest):
    def judge_shape(self, copies, roles, *lines):
        """The first nodes are lost for good until the cluster is not safe."""
        self.make(f"cluster-copies {copies}", "cluster-replace-after 3600", *lines, count=len(roles.split()))
        for node, role in zip(self.nodes, roles.split()):
            node.options += ["--cluster-node-role", role]
        self.cluster.start()
        self.wait_at_rest()
        self.fill(self.client())
        while self.judge_each_stop(copies):
            lost = self.cluster.running()[0]
            name = lost.call("CLUSTER", "MYID")
            self.kill_and_notice(lost)
            self.cluster.running()[0].call("CLUSTER", "FORGET", name)
            self.wait_at_rest()
        self.assertIn("add nodes", health_of(self.cluster.running()[0])["findings"][0]["remedy"])

    def all_say(self, **wanted):
        return all(node.figures()[f"cluster_{name}"] == str(value)
                   for node in self.cluster.running() for name, value in wanted.items())

    def wait_at_rest(self):
        running = self.cluster.running()
        self.wait(lambda: all(says_yes(node, "/readyz") for node in running) and self.all_say(
            state="ok", partitions_moving=0, nodes_gone=0, known_nodes=len(running)) and not any(
                finding["state"] == "catching_up" for node in running for finding in health_of(node)["findings"]))

    def kill_and_notice(self, node):
        node.kill()
        self.wait(lambda: self.all_say(nodes_gone=1))

    def judge_each_stop(self, copies):
        """Returns whether the cluster is safe."""
        running = self.cluster.running()
        voters = [node for node in running if "reader" not in node.options]
        is_safe = len(voters) >= max(copies, 3)
        for node in running:
            may_stop = len(voters) >= 3 or node not in voters
            self.wait(lambda: self.all_say(health="safe" if is_safe else "at_risk") and says_yes(node, "/stopz") == may_stop)
            self.kill_and_notice(node)
            if may_stop:
                self.check(self.client())
                self.fill(self.client())
            else:
                self.wait(lambda: self.all_say(health="down"))
            node.start()
            self.wait_at_rest()
        return is_safe

    def test_two_copies(self):
        self.judge_shape(2, "full full full full")

    def test_two_copies_that_heal(self):
        self.judge_shape(2, "full full full", "cluster-on-quorum-loss best-copy")

    def test_two_copies_and_a_witness_node(self):
        self.judge_shape(2, "witness full full")

    def test_two_copies_and_a_reader(self):
        self.judge_shape(2, "full full reader")

    def test_three_copies(self):
        self.judge_shape(3, "full full full full")

    def test_four_copies(self):
        self.judge_shape(4, "full full full full")


if __name__ == "__main__":
    cache_case.main()

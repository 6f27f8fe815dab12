#!/usr/bin/env python3
"""Most copies of some partitions are lost for good: CLUSTER RECOVER and --unsafe-recover.

recover_test.py --server PATH [unittest's arguments]
"""
import os
import re
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
import shifted_clock  # noqa: E402
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from probes import recovery_plan  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class Lost(cluster_test.ClusterTest):
    count = 5
    lines = ("cluster-partitions 32", "write-copies all")
    threads = (1, 2)

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        self.nodes = self.cluster.nodes
        self.assertEqual(self.nodes[0].call("ACL", "SETUSER", "app", "on", "nopass"), "OK")
        self.fill(self.client())

    def wait(self, condition):
        self.until(condition, 90, lambda: self.cluster.states() + self.cluster.logs())

    def lose(self, nodes):
        for node in nodes:
            node.kill()

    def confirm(self, node):
        """Returns the plan."""
        def is_confirmed():
            self.plan, command = recovery_plan(node)
            try:
                return command is not None and node.call(*command) == "OK"
            except ReplyError:  # another group has been found down since
                return False
        self.wait(is_confirmed)
        self.cluster.wait_ok()
        return self.plan

    def wait_safe(self):
        self.wait(lambda: all(node.figures()["cluster_health"] == "safe" for node in self.cluster.running()))


class Recovery(Lost):
    def test_partitions_go_on_from_their_last_copy_and_old_members_do_no_harm(self):
        self.assertEqual(recovery_plan(self.nodes[0]), ("No partition has lost its quorum: there is nothing to recover.\n", None))
        self.assertRaisesRegex(ReplyError, "not the token", self.nodes[0].call, "CLUSTER", "RECOVER", "CONFIRM", "")
        self.lose(self.nodes[3:])
        plan = self.confirm(self.nodes[0])
        self.assertLess(len(re.findall(r"^partition \d+ \(slots \d+-\d+\): continues from the copy of", plan, re.M)), 32)
        self.assertNotIn("NO COPY", plan)
        self.check(self.client())
        self.fill(self.client(), "later")
        for node in self.nodes[3:]:
            node.start()
        self.cluster.wait_up()
        self.cluster.wait_placed()
        self.restart_all()
        self.check(self.client())
        self.check(self.client(), "later")

    def test_one_survivor_has_the_topology_and_begins_the_rest_empty(self):
        survivor = self.nodes[2]
        copies = self.link(survivor.port)
        copies.call("READONLY")
        held = [i for i in range(cluster_test.KEYS) if self.read_copy(copies, "EXISTS", f"key:{i}") is not None]
        self.lose([node for node in self.nodes if node is not survivor])
        plan = self.confirm(survivor)
        self.assertIn("NO COPY IS LEFT", plan)
        self.assertIn("topology: continues", plan)
        client = self.client()
        self.assertEqual([i for i in range(cluster_test.KEYS) if client.call("EXISTS", f"key:{i}")], held)
        self.fill(client, "later")
        survivor.kill()
        survivor.start()
        for node in self.nodes[:2]:
            node.wipe()
            node.start()
        self.cluster.wait_up()
        self.cluster.wait_placed()
        self.wait_safe()
        survivor.kill()
        self.check(self.client(), "later")
        self.assertIn(b"app", self.nodes[0].call("ACL", "USERS"))

    def test_the_flag_recovers_what_is_down_and_leaves_the_rest_alone(self):
        self.lose(self.nodes[3:])
        self.nodes[0].kill(signal.SIGTERM)
        self.nodes[0].start("--unsafe-recover")
        self.cluster.wait_up()
        self.cluster.wait_placed()
        self.check(self.client())


class LastNode(cluster_test.ClusterTest):
    """A cluster of one, as a recovery may leave it."""
    count = 1
    lines = ("cluster-partitions 8",)

    def test_a_node_that_joins_with_a_wrong_clock_goes_by_the_cluster_s_time(self):
        first, joiner = self.cluster.nodes[0], self.cluster.add()
        clock = shifted_clock.ShiftedClock(shifted_clock.build(self.cluster.folder), os.path.join(joiner.folder, "clock"))
        clock.set(3600)
        joiner.environment = clock.environment
        joiner.start()
        self.cluster.wait_up()
        self.until(lambda: joiner.figures()["cluster_size"] == "2" and self.cluster.is_ok(joiner), 60, self.cluster.logs)
        self.assertAlmostEqual(int(joiner.call("TIME")[0]), int(first.call("TIME")[0]), delta=60)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    side_by_side.main()

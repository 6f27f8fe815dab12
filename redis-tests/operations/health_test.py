#!/usr/bin/env python3
"""What a cluster says of itself, by CLUSTER INFO, CLUSTER HEALTH, probes, metrics and its log, and what it does about bad disks.

health_test.py --server PATH [unittest's arguments]
"""
import json
import os
import resource
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
import side_by_side  # noqa: E402
from cluster_under_test import Client, Cluster  # noqa: E402
from disk_faults import SlowDisks, set_full  # noqa: E402
from probes import get, health_of, open_probes, says_yes  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class Probed(cluster_test.ClusterTest):
    lines = ("cluster-partitions 16",)

    def setUp(self):
        self.cluster = Cluster(cluster_test.SERVER, self.count, self.lines, (1, 2))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        self.prepare()
        for node in self.nodes:
            open_probes(node)
        self.cluster.start()
        self.wait_safe()
        self.fill(self.client())

    def prepare(self):
        """Before the first start."""

    def wait(self, condition):
        self.until(condition, 90, lambda: self.cluster.states() + self.cluster.logs())

    def wait_safe(self):
        self.wait(lambda: all(says_yes(node, "/readyz") and says_yes(node, "/stopz") and health_of(node)["findings"] == []
                              for node in self.cluster.running()))

    def state_of(self, node, asked):
        return {line["address"]: line["state"] for line in health_of(asked)["nodes"]}.get(f"127.0.0.1:{node.port}")


class Rollouts(Probed):
    def test_empty_disks_gated_by_readiness_lose_nothing(self):
        for node in self.nodes:
            node.kill(signal.SIGTERM)
            node.wipe()
            node.start()
            self.wait(lambda node=node: says_yes(node, "/readyz"))
        self.check(self.client())

    def test_a_failure_makes_the_others_indispensable_but_not_unready(self):
        first, second, third = self.nodes
        third.kill()
        self.wait(lambda: get(first, "/stopz")[0] == get(second, "/stopz")[0] == 503)
        self.assertIn("would be down without this node", get(first, "/stopz")[1])
        self.wait(lambda: first.figures()["cluster_partitions_at_risk"] == "16")
        self.assertEqual((health_of(first)["state"], self.state_of(third, first)), ("at_risk", "gone"))
        second.kill()
        self.wait(lambda: first.figures()["cluster_partitions_down"] == "16")
        self.assertEqual((first.figures()["cluster_state"], get(first, "/readyz")[0]), ("fail", 200))
        self.assertEqual(json.loads(get(first, "/v1/status")[1])["cluster"]["health"]["state"], "down")
        self.assertIn("\nredis_cluster_nodes_gone 2\n", get(first, "/metrics")[1])
        self.wait(lambda: "CLUSTER RECOVER" in first.log())
        for node in (second, third):
            node.start()
        self.wait_safe()
        self.wait(lambda: "all partitions are safe again" in first.log())

    def test_a_cold_start_in_order_of_readiness_comes_up(self):
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            node.start()
            self.wait(lambda node=node: says_yes(node, "/readyz"))
        self.check(self.client())

    def test_a_node_that_serves_nothing_tells_the_balancer(self):
        survivor, *lost = self.nodes
        self.wait(lambda: says_yes(survivor, "/servez"))
        for node in lost:
            node.kill()
        self.wait(lambda: get(survivor, "/servez")[0] == 503)
        self.assertIn("reaches no partition", get(survivor, "/servez")[1])
        self.assertTrue(says_yes(survivor, "/readyz"))
        lost[0].start()
        self.wait(lambda: says_yes(survivor, "/servez"))

    def test_an_empty_node_is_not_ready_while_its_partitions_are_down(self):
        survivor, *lost = self.nodes
        for node in lost:
            node.kill()
            node.wipe()
        for node in lost:
            node.start()
        self.wait(lambda: survivor.figures()["cluster_state"] == "fail" and "CLUSTER RECOVER" in lost[0].log())
        self.assertEqual([get(node, "/readyz")[0] for node in lost] + [get(survivor, "/stopz")[0]], [503] * 3)


class FiveNodes(Probed):
    count = 5
    lines = ("cluster-partitions 32", "cluster-replace-after 2")

    def test_nodes_that_hold_needed_copies_stay_listed(self):
        rest, gone = self.nodes[:3], self.nodes[3:]
        for node in gone:
            node.kill()
        self.wait(lambda: sum("Bring it back if you can" in finding["remedy"] for finding in health_of(rest[0])["findings"]) == 2)
        self.wait(lambda: all(node.figures()["cluster_partitions_at_risk"] == "0" for node in rest))
        for node in rest:
            self.assertEqual(node.figures()["cluster_state"], "fail")
            self.assertEqual(node.call("CLUSTER", "NODES").count(b"master,fail "), 2)
            self.assertNotIn("has left the cluster", node.log())
        gone[0].start()
        self.wait(lambda: "has left the cluster" in rest[0].log())
        self.wait_safe()
        self.check(self.client())

    def test_a_node_with_a_full_disk_is_replaced(self):
        full, other, *rest = self.nodes
        client = self.client()
        for i in range(32):
            client.call("SET", f"large:{i}", b"v" * 10_000)
        set_full(full, True)
        self.fill(client)
        self.wait(lambda: self.state_of(full, other) == "failing")
        self.wait(lambda: "\nredis_cluster_disk_failing 1\n" in get(full, "/metrics")[1])
        self.assertIn("\nredis_aof_last_write_status 0\n", get(full, "/metrics")[1])
        self.assertEqual(get(full, "/readyz")[0], 503)
        self.wait(lambda: other.figures()["cluster_health"] == "safe")
        other.kill()
        self.fill(self.client(rest), "later")
        set_full(full, False)
        self.wait(lambda: says_yes(full, "/readyz") and full.call("DBSIZE") > 0)
        self.check(self.client())


class AvailableKeys(Probed):
    lines = (*Probed.lines, "cluster-available-prefix cart:")

    def test_a_node_that_cannot_write_them_down_sends_clients_on(self):
        full = self.nodes[0]
        resource.prlimit(full.process.pid, resource.RLIMIT_FSIZE, (1, resource.RLIM_INFINITY))
        self.assertEqual(self.nodes[1].call("SADD", "cart:1", "book"), 1)

        def is_sent_on():
            link = Client(full.port, 2)
            try:
                link.send(("SMEMBERS", "cart:1"))
                return str(link.read_item()).startswith("MOVED ")
            except TimeoutError:  # it came between the write and its failure
                return False
            finally:
                link.close()
        self.wait(is_sent_on)
        self.assertEqual(self.client([full]).call("SMEMBERS", "cart:1"), [b"book"])


class Slow(Probed):
    def prepare(self):
        self.disks = SlowDisks(self.nodes[:1], self.cluster.folder)

    def test_a_node_with_a_slow_disk_leads_nothing_until_it_is_quick_again(self):
        slow, other, _ = self.nodes
        client = self.client()
        client.link_timeout_s = 30
        self.disks.set(slow, 100)

        def has_given_up_its_leads():
            for i in range(10):
                client.call("SET", f"key:{i}", i)
            return self.state_of(slow, other) == "slow" and slow.call("DBSIZE") == 0
        self.wait(has_given_up_its_leads)
        self.disks.set(slow, 0)
        self.wait(lambda: slow.call("DBSIZE") > 0)
        self.wait_safe()


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    side_by_side.main()

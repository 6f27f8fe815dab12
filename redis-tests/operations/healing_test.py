#!/usr/bin/env python3
"""cluster-on-quorum-loss: partitions that go on by themselves when most of their copies are lost.

healing_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cache_case  # noqa: E402
from cluster_test import KEYS  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from probes import get, health_of, says_yes  # noqa: E402

ALL = set(range(KEYS))
RECOVERED, EMPTIED = "cluster_stats_partitions_recovered", "cluster_stats_partitions_emptied"


class OneCopy(cache_case.CacheTest):
    def begin(self, *lines):
        """Returns the last node, and the numbers of its keys."""
        self.make("cluster-copies 1", "cluster-replace-after 4", *lines)
        self.start()
        client, node = self.client(), self.nodes[2]
        self.check(client)
        return node, {i for i in ALL if client.where[f"key:{i}"] == node.port}

    def wait_healed(self):
        self.wait(lambda: all(node.figures()["cluster_known_nodes"] == "2" and self.cluster.is_ok(node) for node in self.nodes[:2]))

    def test_a_lost_node_takes_only_its_share_and_brings_nothing_stale_back(self):
        lost, share = self.begin("cluster-on-quorum-loss best-copy")
        self.nodes[1].call("CONFIG", "SET", "cluster-on-quorum-loss", "wait")
        lost.kill()
        self.wait(lambda: self.logged("cluster-on-quorum-loss differs") and b",fail " in self.nodes[0].call("CLUSTER", "NODES"))
        self.assertEqual((self.nodes[0].figures()["cluster_state"], self.total(EMPTIED)), ("fail", 0))
        self.nodes[1].call("CONFIG", "SET", "cluster-on-quorum-loss", "best-copy")
        self.wait_healed()
        self.assertEqual(self.kept(), ALL - share)
        self.assertEqual((self.total(RECOVERED), self.total(EMPTIED)), (0, cache_case.PARTITIONS // 3), self.cluster.logs())
        self.assertRegex("".join(get(node, "/metrics")[1] for node in self.nodes[:2]), r"\ntorc_cluster_partitions_emptied_total [1-9]")
        self.assertTrue(self.logged("have lost their quorum, and go on"))
        lost.start()
        self.wait_whole()
        self.assertEqual(self.kept(), ALL - share)

    def test_a_node_that_wakes_after_its_partitions_went_on_answers_nothing_for_them(self):
        sleeper, share = self.begin("cluster-on-quorum-loss empty", "cluster-durability none")
        key = f"key:{min(share)}"
        reader, writer = self.link(sleeper.port), self.link(sleeper.port)
        sleeper.process.send_signal(signal.SIGSTOP)
        self.wait_healed()
        self.client(self.nodes[:2]).call("SET", key, "new")
        # If both partitions moved back while the commands wait, it would rightly answer them.
        for node in self.nodes[:2]:
            node.call("CONFIG", "SET", "cluster-move-rate", "1kb")
        for number in (min(share), max(share)):
            self.client(self.nodes[:2]).call("SET", f"{{key:{number}}}ballast", os.urandom(2 << 20))
        reader.send(("GET", key))
        writer.send(("SET", f"key:{max(share)}", "late"))
        sleeper.process.send_signal(signal.SIGCONT)
        for link in (reader, writer):
            with self.assertRaises((ReplyError, OSError)):
                self.fail(f"it has answered {link.read()!r}\n{sleeper.log()}")
        for node in self.nodes[:2]:
            node.call("CONFIG", "SET", "cluster-move-rate", 0)
        self.wait_whole()
        self.assertEqual(self.client().call("GET", key), b"new")
        self.assertEqual(self.kept(), ALL - share)


class Waits(cache_case.CacheTest):
    def set_everywhere(self, name, value):
        for node in self.cluster.running():
            self.assertEqual(node.call("CONFIG", "SET", name, value), "OK")

    def test_healing_and_replacing_each_have_their_own_and_follow_config_set(self):
        self.make("cluster-copies 1", "cluster-on-quorum-loss empty", "cluster-replace-after 3600")
        self.nodes[2].options += ["--cluster-heal-after", "4"]
        self.start()
        self.nodes[2].kill()
        self.wait(lambda: self.nodes[0].figures()["cluster_health"] == "down")
        self.set_everywhere("cluster-heal-after", 4)
        self.cluster.wait_ok()
        self.fill(self.client())
        self.assertEqual(self.total("cluster_nodes_gone"), 2)
        self.set_everywhere("cluster-replace-after", 1)
        self.wait(lambda: self.total("cluster_nodes_gone") == 0)
        self.check(self.client())

    def test_nothing_heals_before_the_lost_node_is_fenced_by_its_own_setting(self):
        self.make("cluster-copies 1", "cluster-on-quorum-loss empty", "cluster-heal-after 1", "cluster-replace-after 8")
        self.nodes[2].options += ["--cluster-heal-after", "3600"]
        self.start()
        self.nodes[2].kill()
        self.wait(lambda: "Bring it back if you can" in str(health_of(self.nodes[0])))
        self.assertEqual(self.total(EMPTIED), 0)

    def test_a_full_cache_of_three_keeps_its_keys_until_a_third_node_joins(self):
        self.make("cluster-copies 2", "cluster-durability none", "cluster-on-quorum-loss best-copy", "cluster-heal-after 10",
                  "cluster-replace-after 1", "maxmemory 48mb", "maxmemory-policy allkeys-lru")
        self.start()
        client = self.client()
        for i in range(2500):
            client.call("SET", f"large:{i}", "x" * 32_000)
        self.wait_whole()
        before = sum(node.call("DBSIZE") for node in self.nodes)
        self.assertLess(before, 2500)
        known = [len(node.log()) for node in self.nodes]  # a node that was slow to start has had the same finding
        self.nodes.pop().kill()
        # The log has a finding once it has lasted for two seconds, which is beyond cluster-replace-after.
        self.wait(lambda: any("copies are not rebuilt on two nodes" in node.log()[at:] for node, at in zip(self.nodes, known)))
        self.cluster.wait_ok()
        self.assertGreater(sum(node.call("DBSIZE") for node in self.nodes), 0.9 * before)
        self.assertEqual([(health_of(node)["state"], says_yes(node, "/stopz")) for node in self.nodes], [("at_risk", False)] * 2)
        self.cluster.add().start()
        self.wait(lambda: health_of(self.nodes[0])["findings"] == [])
        self.assertGreater(sum(node.call("DBSIZE") for node in self.nodes), 0.75 * before)


class ThreeCopies(cache_case.CacheTest):
    def restart_most(self, choice):
        self.make("cluster-durability none", f"cluster-on-quorum-loss {choice}", "cluster-replace-after 3600", "write-copies all")
        self.start()
        self.restart(self.nodes[:2])
        self.wait_whole()

    def test_best_copy_goes_on_with_all_keys(self):
        self.restart_most("best-copy")
        self.assertEqual((self.kept(), self.total(RECOVERED), self.total(EMPTIED)), (ALL, cache_case.PARTITIONS, 0))

    def test_empty_goes_on_with_none(self):
        self.restart_most("empty")
        self.assertEqual((self.kept(), self.total(RECOVERED), self.total(EMPTIED)), (set(), 0, cache_case.PARTITIONS))


if __name__ == "__main__":
    cache_case.main()

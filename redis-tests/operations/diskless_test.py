#!/usr/bin/env python3
"""cluster-durability none: nodes that write nothing, and are new ones after each restart.

diskless_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cache_case  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from probes import open_probes, says_yes  # noqa: E402

NONE = "cluster-durability none"
# So that a test ends only if nothing waits for it.
NEVER = "cluster-replace-after 3600"
READ_ONLY = "/proc"  # also for root


class Diskless(cache_case.CacheTest):
    def test_nothing_is_written_and_a_rollout_by_readiness_loses_nothing(self):
        self.make(NONE, NEVER, "cluster-available-prefix cart:")
        self.nodes[0].options += ["--dir", READ_ONLY]
        self.start()
        client = self.client()
        self.assertEqual(self.nodes[0].call("ACL", "SETUSER", "app", "on", "nopass"), "OK")
        self.assertEqual(self.nodes[0].call("SADD", "cart:1", "apple"), 1)
        with self.assertRaisesRegex(ReplyError, "needs 'cluster-durability os'"):
            self.nodes[1].call("CONFIG", "SET", "appendonly", "yes")
        for _ in range(70):  # more than a log on disk holds before its first checkpoint
            client.call("SET", "large", "x" * (1 << 20))
        self.assertEqual([os.listdir(node.folder) for node in self.nodes], [["log"]] * 3)
        for node, how in zip(self.nodes, (signal.SIGKILL, signal.SIGTERM, signal.SIGKILL)):
            before = node.call("CLUSTER", "MYID")
            node.kill(how)
            node.start()
            self.wait(lambda node=node: says_yes(node, "/readyz"))
            self.assertNotEqual(node.call("CLUSTER", "MYID"), before)
        self.check(self.client())
        self.wait_whole()
        self.assertIn(b"app", self.nodes[2].call("ACL", "USERS"))
        self.assertEqual(self.nodes[2].call("SMEMBERS", "cart:1"), [b"apple"])
        self.assertEqual([node.log().count("EMPTY") for node in self.nodes], [1] * 3)
        self.assertNotRegex("".join(node.log() for node in self.nodes), "clusterdir|folder")
        self.assertEqual([os.listdir(node.folder) for node in self.nodes], [["log"]] * 3)

    def test_when_all_restart_the_cluster_begins_empty_and_says_so(self):
        self.make(NONE, NEVER)
        self.start()
        self.restart(self.nodes)
        self.wait_whole()
        self.assertEqual(self.kept(), set())
        self.assertEqual([node.log().count("created anew, EMPTY") for node in self.nodes], [2] * 3)

    def test_successors_do_not_vote_in_the_place_of_the_lost(self):
        self.make(NONE, NEVER)
        self.start()
        last, *others = self.nodes
        self.restart(others)
        self.cluster.wait_up()
        self.wait(lambda: all(node.figures()["cluster_partitions_down"] == str(cache_case.PARTITIONS) for node in self.nodes))
        self.assertFalse(any(says_yes(node, "/readyz") for node in others))
        # Now all have restarted, although the cluster has never been without a node.
        self.restart([last])
        self.wait_whole()
        self.assertEqual(self.kept(), set())
        self.assertTrue(self.logged("all nodes have restarted"))

    def test_a_sole_founder_returns_to_the_nodes_that_were_added(self):
        self.make(NONE, NEVER, count=1)
        founder = self.nodes[0]
        founder.start()
        for _ in range(2):
            open_probes(self.cluster.add())
            self.nodes[-1].start()
        self.wait_whole()
        self.fill(self.client())
        for options in ((), ("--cluster-join", *(f"127.0.0.1:{node.port}" for node in self.nodes[1:]))):
            founder.kill()
            founder.start(*options)
            self.wait_whole()
            self.check(self.client())

    def test_added_nodes_that_slept_through_a_restart_of_the_founders_join_their_new_cluster(self):
        self.make(NONE, NEVER, count=1)
        founder = self.nodes[0]
        founder.start()
        for _ in range(2):
            open_probes(self.cluster.add())
            self.nodes[-1].start()
        self.wait_whole()
        self.fill(self.client())
        for node in self.nodes[1:]:
            node.process.send_signal(signal.SIGSTOP)
        founder.kill()
        founder.start()
        self.wait(lambda: founder.log().count("created anew") == 2)
        for node in self.nodes[1:]:
            node.process.send_signal(signal.SIGCONT)
        self.wait(lambda: all("starts anew" in node.log() for node in self.nodes[1:]))
        self.wait_whole()
        self.assertEqual(self.kept(), set())

    def test_among_nodes_with_disks_it_may_join_but_not_bootstrap(self):
        self.make(NEVER)
        odd = self.nodes[2]
        for node in self.nodes:
            node.start("--cluster-durability", "none" if node is odd else "os")
        self.wait(lambda: "differs in cluster-durability" in odd.log())
        self.restart([odd])
        self.wait_whole()
        self.fill(self.client())
        odd.kill()
        odd.start("--cluster-durability", "none")
        self.wait_whole()
        self.wait(lambda: "some nodes have cluster-durability none" in self.nodes[0].log())
        self.assertRaisesRegex(ReplyError, "cluster-durability is none", odd.call, "WAITAOF", 1, 0, 0)
        client = self.client()
        key = next(key for key in map(str, range(100)) if client.call("SET", key, 1) and client.where[key] != odd.port)
        link = self.link(client.where[key])
        link.socket.settimeout(60)
        link.call("SET", key, 2)
        self.assertEqual(link.call("WAITAOF", 1, 1, 0), [1, 1])
        self.assertEqual(link.call("WAITAOF", 1, 2, 500), [1, 1])
        self.restart(self.nodes)  # with its disk again, which is out of date
        self.wait_whole()
        self.check(self.client())

    def test_other_levels_name_the_way_out_of_a_read_only_dir(self):
        self.make("cluster-durability mem", count=1)
        self.nodes[0].start("--dir", READ_ONLY)
        self.assertEqual(self.nodes[0].process.wait(60), 1)
        self.assertIn("with cluster-durability none it uses no disk", self.nodes[0].log())


if __name__ == "__main__":
    cache_case.main()

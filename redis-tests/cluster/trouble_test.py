#!/usr/bin/env python3
"""What operators and machines get wrong: each is refused, survived or waited for, with a line in the log that says what to do.

trouble_test.py --server PATH [unittest's arguments]
"""
import glob
import os
import resource
import shutil
import signal
import sys
import unittest

import cluster_test
from cluster_test import ClusterTest
from cluster_under_test import Cluster, ReplyError
from server_under_test import take_flags


def data_of(node):
    return os.path.join(node.folder, "clusterdir")


class Trouble(ClusterTest):
    lines = ("cluster-partitions 16",)
    threads = (1,)

    def says(self, node, words):
        self.until(lambda: words in node.log(), 30, node.log)

    def copy_data(self, node, to):
        node.process.send_signal(signal.SIGSTOP)
        shutil.copytree(data_of(node), to)
        # As in the image of a disk, files keep their numbers.
        os.remove(os.path.join(to, "place"))
        os.link(os.path.join(data_of(node), "place"), os.path.join(to, "place"))
        node.process.send_signal(signal.SIGCONT)


class PowerCut(Trouble):
    """At `mem` a killed node trusts its log no more than one whose machine has lost power; an earlier copy is what the disk had."""
    lines = (*Trouble.lines, "cluster-durability mem")

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        for node in self.cluster.nodes:
            self.copy_data(node, data_of(node) + ".synced")

    @staticmethod
    def cut(node):
        node.kill()
        for votes in glob.glob(os.path.join(data_of(node), "votes*")):
            shutil.copy(votes, data_of(node) + ".synced")
        node.wipe()
        os.rename(data_of(node) + ".synced", data_of(node))

    def test_a_node_gets_again_what_it_had_acknowledged(self):
        self.fill(self.client())
        node = self.cluster.nodes[0]
        self.cut(node)
        node.start()
        self.says(node, "went down before its disk had all")
        self.cluster.wait_placed()
        self.cluster.nodes[1].kill()
        self.check(self.client())
        self.fill(self.client())

    def test_nodes_that_may_have_forgotten_wait_for_the_longest_log(self):
        for node in self.cluster.nodes:
            node.call("CONFIG", "SET", "write-copies", "all")
        self.fill(self.client())
        longest, *others = self.cluster.nodes
        longest.kill()
        for node in others:
            self.cut(node)
        for node in others:
            node.start()
        self.cluster.wait_up()
        client = self.client(others)
        client.timeout_s = 2.5
        self.assertRaises((OSError, ReplyError), client.call, "GET", "key:0")
        longest.start()
        self.check(self.client())


class Strangers(Trouble):
    lines = (*Trouble.lines, "cluster-secret ours")

    def test_nodes_that_do_not_belong_stay_out(self):
        self.fill(self.client())
        other = Cluster(cluster_test.SERVER, 1, self.lines, self.threads)
        self.addCleanup(other.stop)
        other.start()
        other.wait_ok()
        other.nodes[0].kill(signal.SIGTERM)
        members = list(self.cluster.nodes)
        wrong_secret, wrong_size, wrong_disk = (self.cluster.add() for _ in range(3))
        os.rename(data_of(other.nodes[0]), data_of(wrong_disk))
        wrong_secret.start("--cluster-secret", "theirs")
        wrong_size.start("--cluster-partitions", "32")
        wrong_disk.start()
        self.says(wrong_secret, "cluster-secret")
        self.says(wrong_size, "cluster-partitions 16")
        self.says(wrong_disk, "another cluster")
        self.check(self.client(members))
        self.assertEqual([(node.figures()["cluster_known_nodes"], node.figures()["cluster_state"]) for node in members],
                         [("3", "ok")] * 3)

    def test_of_two_processes_with_one_folder_one_ends(self):
        first = self.cluster.nodes[0]
        twin = self.cluster.add()
        self.copy_data(first, data_of(twin))
        self.fill(self.client())
        twin.start()
        self.says(twin, "this node runs already")
        self.assertEqual(twin.process.wait(30), 1)
        self.cluster.wait_placed()
        self.check(self.client())

    def test_a_node_whose_disk_is_full_leads_nothing_until_there_is_room(self):
        full = self.cluster.nodes[0]
        resource.prlimit(full.process.pid, resource.RLIMIT_FSIZE, (1 << 20, resource.RLIM_INFINITY))
        client = self.client()
        for i in range(20):
            client.call("SET", f"large:{i}", b"v" * 100_000)
        self.says(full, "log cannot be written")
        self.fill(client)
        self.until(lambda: full.call("DBSIZE") == 0)
        resource.prlimit(full.process.pid, resource.RLIMIT_FSIZE, (resource.RLIM_INFINITY,) * 2)
        self.cluster.wait_placed()
        self.restart_all()
        self.check(self.client())


class Founding(Trouble):
    def setUp(self):
        self.cluster = Cluster(cluster_test.SERVER, 3, self.lines, self.threads)
        self.addCleanup(self.cluster.stop)

    def test_a_file_that_differs_is_named_and_more_copies_than_nodes_wait_for_nodes(self):
        odd, *others = self.cluster.nodes
        for node in others:
            node.start("--cluster-copies", "5")
        odd.start()
        self.says(odd, "cluster-copies")
        odd.kill()
        odd.start("--cluster-copies", "5")
        self.fill(self.client())
        self.says(odd, "add nodes")

    def test_a_node_says_whom_it_waits_for(self):
        node = self.cluster.nodes[0]
        node.start()
        self.says(node, f"waiting for 127.0.0.1:{self.cluster.nodes[1].port}, 127.0.0.1:{self.cluster.nodes[2].port}")
        self.assertRaisesRegex(ReplyError, "CLUSTERDOWN", node.call, "GET", "k")
        for weight in (0, 10**9):
            self.assertRaisesRegex(ReplyError, "between 1 and 1000", node.call, "CONFIG", "SET", "cluster-weight", weight)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

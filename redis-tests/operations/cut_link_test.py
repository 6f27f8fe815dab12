#!/usr/bin/env python3
"""The link between two of three nodes is cut. Needs network namespaces.

cut_link_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import Cluster, ReplyError  # noqa: E402
from network_hosts import Hosts, run_in_own_network  # noqa: E402
from paced_load import leader_ports, slot_of  # noqa: E402
from probes import health_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402


class CutLink(cluster_test.ClusterTest):
    def setUp(self):
        self.hosts = Hosts(3)
        self.addCleanup(self.hosts.close)
        self.cluster = Cluster(cluster_test.SERVER, 3, ["cluster-partitions 16", "cluster-forward yes"], (1,), hosts=self.hosts)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.cluster.wait_placed()

    def test_the_third_node_leads_for_both_until_the_link_is_back(self):
        first, second, third = self.cluster.nodes
        client = self.client([third])
        self.fill(client)
        for link in ((0, 1), (1, 0)):
            self.hosts.cut(*link)
        self.until(lambda: third.call("DBSIZE") == cluster_test.KEYS, 60, self.cluster.logs)
        self.until(lambda: all(node.figures()["cluster_size"] == "1" for node in (first, second)), 60, self.cluster.logs)
        for node in (first, second):
            self.check(self.client([node]))
        self.assertEqual(sorted(node["state"] for node in health_of(third)["nodes"]), ["slow", "slow", "well"])
        for link in ((0, 1), (1, 0)):
            self.hosts.heal(*link)
        self.cluster.wait_placed()


class Transactions(cluster_test.ClusterTest):
    def setUp(self):
        self.hosts = Hosts(3)
        self.addCleanup(self.hosts.close)
        self.cluster = StandaloneCluster(cluster_test.SERVER, 3, ["cluster-partitions 16"], (1, 2), hosts=self.hosts)
        self.addCleanup(self.cluster.stop)
        self.cluster.hold_leads()
        self.cluster.start_placed()

    def cut(self):
        """Returns a link to each node, and a key of each end of the cut."""
        cluster = self.cluster
        links = [self.link(node.standalone_port) for node in cluster.nodes]
        for link in links:
            link.socket.settimeout(60)
        leaders = leader_ports(self.link(cluster.nodes[2].port))
        keys = [next(key for key in map(str, range(999)) if leaders[slot_of(key)] == node.port) for node in cluster.nodes[:2]]
        for link in ((0, 1), (1, 0)):
            self.hosts.cut(*link)
        return links, keys

    def test_commands_in_one_slot_go_by_the_third_node_until_the_link_is_back(self):
        (link, _, third), (near, far) = self.cut()

        def is_answered():
            try:
                return link.call("EXISTS", far) == 0
            except ReplyError as error:
                self.assertIn("CLUSTERDOWN", str(error))
                return False
        self.until(is_answered, 60, self.cluster.logs)
        jobs = "{%s}jobs" % far
        exchanges = [(("SET", far, 1), "OK"), (("INCR", near), 1), (("INCR", far), 2), (("GET", far), b"2"),
                     (("EVAL", "return redis.call('INCR', KEYS[1])", 1, far), 3),
                     (("MULTI",), "OK"), (("INCR", far), "QUEUED"), (("EXEC",), [4]), (("QUORUM", far, "W", "majority", "INCR", far), 5)]
        link.send(*(words for words, _ in exchanges))
        self.assertEqual([link.read() for _ in exchanges], [reply for _, reply in exchanges])
        link.send(("BLPOP", jobs, 0))
        third.call("RPUSH", jobs, "job")
        self.assertEqual(link.read(), [jobs.encode(), b"job"])
        self.assertEqual(third.call("GET", far), b"5")

        def is_forwarded():
            before = self.cluster.nodes[0].figures()["cluster_commands_forwarded"]
            link.call("INCR", far)
            return self.cluster.nodes[0].figures()["cluster_commands_forwarded"] != before
        self.assertFalse(is_forwarded())
        for ends in ((0, 1), (1, 0)):
            self.hosts.heal(*ends)
        self.until(is_forwarded, 60, self.cluster.logs)

    def test_two_leaders_that_cannot_reach_each_other_end_them_by_the_third_node(self):
        cluster = self.cluster
        links, keys = self.cut()
        # From the third node, and then from both ends of the cut.
        for value, link in enumerate(reversed(links)):
            self.assertEqual(link.call("MSET", keys[0], value, keys[1], value), "OK")
            self.assertEqual(links[2].call("MGET", *keys), [b"%d" % value] * 2)
        self.until(lambda: all(b"\ndb0:keys=2," in link.call("INFO", "keyspace") for link in links))
        self.until(lambda: all(node.figures("INFO", "cluster")["transactions_prepared"] == "0" for node in cluster.nodes))


if __name__ == "__main__":
    if not run_in_own_network():
        print("no network namespaces here")
        sys.exit(77)
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

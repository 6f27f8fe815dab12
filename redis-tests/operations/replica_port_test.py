#!/usr/bin/env python3
"""With cluster-replica-port, clients find the copies as replicas, and still every node as a primary.

replica_port_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import Cluster  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SLOT = 7629  # of the key "k"


class ReplicaPorts(cluster_test.ClusterTest):
    def setUp(self):
        self.cluster = Cluster(cluster_test.SERVER, 3, ["cluster-partitions 8"], (1,))
        self.addCleanup(self.cluster.stop)
        self.ports = {node.port: free_port() for node in self.cluster.nodes}
        for node in self.cluster.nodes:
            node.start("--cluster-replica-port", str(self.ports[node.port]))
        self.cluster.wait_placed()

    def names_all_others(self):
        running = {node.port for node in self.cluster.running()}
        return all({each[1] for each in replicas} == {self.ports[port] for port in running - {primary[1]}}
                   for _, _, primary, *replicas in self.cluster.nodes[0].call("CLUSTER", "SLOTS"))

    def test_copies_are_named_and_read_until_their_node_fails(self):
        first = self.cluster.nodes[0]
        self.until(self.names_all_others, 30)
        self.client().call("SET", "k", "v")
        runs = first.call("CLUSTER", "SLOTS")
        self.assertEqual(len({node[2] for run in runs for node in run[2:]}), 6)
        for replica in next(run[3:] for run in runs if run[0] <= SLOT <= run[1]):
            link = self.link(replica[1])
            link.call("READONLY")
            self.until(lambda of=link: self.read_copy(of, "GET", "k") == b"v", 30)
        for shard in first.call("CLUSTER", "SHARDS"):
            roles = [node[node.index(b"role") + 1] for node in shard[3]]
            self.assertEqual(roles, [b"master", b"replica", b"replica"])
        self.cluster.nodes[2].kill()
        self.until(self.names_all_others, 30)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

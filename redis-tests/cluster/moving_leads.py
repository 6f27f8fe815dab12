"""A cluster whose leads a test moves, in order and without a fault."""
from cluster_test import ClusterTest
from cluster_under_test import Client


class MovingLeads(ClusterTest):
    lines = ("cluster-partitions 16",)
    threads = (1, 2)

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        self.nodes = self.cluster.nodes

    def link(self, port):
        link = Client(port, 60)
        self.addCleanup(link.close)
        return link

    @staticmethod
    def leader_ports(node):
        """By slot, as this node sees it."""
        return {slot: row[2][1] for row in node.call("CLUSTER", "SLOTS") for slot in range(row[0], row[1] + 1)}

    def leader(self, key):
        asked = self.cluster.running()[0]
        port = self.leader_ports(asked)[asked.call("CLUSTER", "KEYSLOT", key)]
        return next(node for node in self.nodes if node.port == port)

    def key_of(self, node, prefix="at"):
        ports = self.leader_ports(node)
        keys = (f"{prefix}:{i}" for i in range(1000))
        return next(key for key in keys if ports[node.call("CLUSTER", "KEYSLOT", key)] == node.port)

    def rest(self, node):
        """Returns when all nodes know that others lead what it has led."""
        def is_known(other):
            ports = self.leader_ports(other)
            return len(ports) == 16384 and node.port not in ports.values()

        node.call("CLUSTER", "DRAIN", "FOR", "restart")
        self.until(lambda: all(map(is_known, self.cluster.running())), 60, self.cluster.logs)

    def resume(self, node):
        node.call("CLUSTER", "DRAIN", "CANCEL")
        self.cluster.wait_placed()

    @staticmethod
    def replies(link, *commands):
        link.send(*commands)
        return [link.read_item() for _ in commands]

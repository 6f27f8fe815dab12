"""Three nodes with a disk tier, and more keys than their memory holds."""
from disk_faults import SlowDisks
from linked_case import LinkedCase
from standalone_cluster import StandaloneCluster

MEMORY = 48 << 20
SIZE = 20_000
KEYS = range(6000)
AVAILABLE = ("cluster-available-prefix key:",)


class TierCase(LinkedCase):
    server = "torc-server"

    def start(self, *lines, partitions=64, may_be_slow=False):
        self.cluster = StandaloneCluster(self.server, lines=(f"cluster-partitions {partitions}", f"maxmemory {MEMORY}", *lines),
                                         threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        if may_be_slow:
            SlowDisks(self.nodes[:1], self.nodes[0].folder, "/tier/")
        self.cluster.start_placed()
        return self.link(self.nodes[0].standalone_port)

    def figure(self, node, name):
        return int(node.figures("INFO")[name])

"""Servers of redis-server's kind on loopback: one by itself, or several as a Redis Cluster."""
from cluster_under_test import node_port
from replicas import Node, await_that

SLOT_COUNT = 16384


class RedisCluster:
    def __init__(self, binary, count=3, *args):
        self.nodes = [Node(binary, *args) for _ in range(count)]
        if count > 1:
            for node in self.nodes:
                node.port = node_port()
                node.config = []
                node.args += ["--cluster-enabled", "yes", "--cluster-require-full-coverage", "no"]

    @property
    def ports(self):
        return [node.port for node in self.nodes]

    def start(self):
        for node in self.nodes:
            node.start()
        count = len(self.nodes)
        if count == 1:
            return
        for index, node in enumerate(self.nodes):
            node.ask("CLUSTER", "ADDSLOTSRANGE", index * SLOT_COUNT // count, (index + 1) * SLOT_COUNT // count - 1)
            node.ask("CLUSTER", "SET-CONFIG-EPOCH", index + 1)
            node.ask("CLUSTER", "MEET", "127.0.0.1", self.nodes[0].port)
        for node in self.nodes:
            await_that(lambda: f"cluster_slots_ok:{SLOT_COUNT}".encode() in node.ask("CLUSTER", "INFO")
                       and b"cluster_state:ok" in node.ask("CLUSTER", "INFO"), node.told)

    def add_replicas(self, each):
        """So many for each primary of a cluster that has started. Returns when all have caught up."""
        pairs = []
        for primary in [*self.nodes] * each:
            replica = Node(primary.binary, *primary.args)
            replica.port = node_port()
            self.nodes.append(replica)
            pairs.append((primary.ask("CLUSTER", "MYID"), replica))
            replica.start()
            replica.ask("CLUSTER", "MEET", "127.0.0.1", primary.port)
        for name, replica in pairs:
            await_that(lambda: name in replica.ask("CLUSTER", "NODES"), replica.told)
            replica.ask("CLUSTER", "REPLICATE", name)
        for _, replica in pairs:
            replica.await_link()

    def move_slot(self, slot, before_end):
        """From the first node to the second, with its keys. `before_end` is called while these have moved and the slot has not."""
        giver, taker = self.nodes[:2]
        ids = [node.ask("CLUSTER", "MYID") for node in (giver, taker)]
        taker.ask("CLUSTER", "SETSLOT", slot, "IMPORTING", ids[0])
        giver.ask("CLUSTER", "SETSLOT", slot, "MIGRATING", ids[1])
        keys = giver.ask("CLUSTER", "GETKEYSINSLOT", slot, 1000)
        giver.ask("MIGRATE", "127.0.0.1", taker.port, "", 0, 5000, "KEYS", *keys)
        before_end()
        for node in (taker, giver):
            node.ask("CLUSTER", "SETSLOT", slot, "NODE", ids[1])

    def stop(self):
        for node in self.nodes:
            node.end()

"""The caches that availability.py compares, each with what its operator does for planned work."""
import abc
import os
import random
import signal
import time
from typing import Any, Sequence

from cluster_loads import ROOT
from waiting import drain, until

import replicas
from cluster_under_test import Client
from free_ports import node_port
from probes import open_probes, says_yes
from redis_cluster import RedisCluster
from sentinels import Sentinel
from standalone_cluster import StandaloneCluster

Route = tuple[int, ...]  # the first and last slot, then their ports
Node = Any  # of cluster_under_test or of replicas
LAST_SLOT = 16383
PATIENCE_S = 300
# Far below Valkey's defaults of 30 and 15 seconds.
VALKEY_DOWN_AFTER_MS = 1000


def ask(port: int, *words: object) -> Any:
    link = Client(port, 5)
    try:
        return link.call(*words)
    finally:
        link.close()


class Cache(abc.ABC):
    def __init__(self) -> None:
        self.nodes: list[Node] = []
        self.absent: Node = None  # it is down, or about to stop
        self.chance = random.Random(1)

    def present(self) -> list[Node]:
        return [node for node in self.nodes if node is not self.absent]

    def is_full(self) -> bool:
        return all(b"\nevicted_keys:0\r" not in ask(node.port, "INFO", "stats") for node in self.primaries())

    def port_of(self, node: Node) -> int:
        return int(node.port)

    @abc.abstractmethod
    def start(self) -> None: ...

    @abc.abstractmethod
    def stop(self) -> None: ...

    @abc.abstractmethod
    def routes(self) -> list[Route]: ...

    @abc.abstractmethod
    def primaries(self) -> list[Node]: ...

    @abc.abstractmethod
    def hand_over(self, node: Node) -> None:
        """Prepares its planned stop."""

    @abc.abstractmethod
    def take_back(self, node: Node) -> None:
        """After its start or its hang. Returns when another node may fail."""

    @abc.abstractmethod
    def join(self) -> None: ...

    @abc.abstractmethod
    def drain(self) -> None:
        """Removes what join() has added."""


class TorcCache(Cache):
    """conf/cache.conf. Clients use the standalone ports of all nodes that are ready, as behind a balancer."""

    def __init__(self, binary: str, megabytes: int, lines: Sequence[str]) -> None:
        super().__init__()
        own = ("cluster-nodes", "port", "standalone-port", "http-port")
        with open(os.path.join(ROOT, "conf", "cache.conf"), encoding="utf-8") as file:
            shipped = [line for line in file.read().splitlines() if not line.startswith(own)]
        self.cluster = StandaloneCluster(binary, lines=[*shipped, f"maxmemory {megabytes}mb", *lines], threads=(1,))
        self.nodes = list(self.cluster.nodes)

    def port_of(self, node: Node) -> int:
        return int(node.standalone_port)

    def start(self) -> None:
        for node in self.nodes:
            open_probes(node)
        self.cluster.start_placed()
        self.cluster.wait_witnesses()

    def stop(self) -> None:
        self.cluster.stop(keep="TORC_TEST_FOLDER" in os.environ)

    def routes(self) -> list[Route]:
        return [(0, LAST_SLOT, *map(self.port_of, self.present()))]

    def primaries(self) -> list[Node]:
        return self.nodes

    def hand_over(self, node: Node) -> None:
        until(lambda: says_yes(node, "/stopz"), "/stopz")

    def take_back(self, node: Node) -> None:
        until(lambda: says_yes(node, "/readyz") and says_yes(node, "/servez"), "/readyz")
        self.absent = None
        self.cluster.wait_placed(PATIENCE_S)

    def join(self) -> None:
        self.absent = node = self.cluster.add()
        self.nodes.append(node)
        open_probes(node)
        node.start()
        self.take_back(node)

    def drain(self) -> None:
        node = self.nodes.pop()
        drain(node)
        node.kill(signal.SIGTERM)
        self.cluster.wait_placed(PATIENCE_S)


class ValkeyCache(Cache):
    def __init__(self, binary: str, megabytes: int) -> None:
        super().__init__()
        self.binary = binary
        self.args = ["--maxmemory", f"{megabytes}mb", "--maxmemory-policy", "allkeys-lfu", "--repl-diskless-load", "swapdb"]

    def stop(self) -> None:
        for node in self.nodes:
            node.end()

    def primaries(self) -> list[Node]:
        return [node for node in self.present() if ask(node.port, "ROLE")[0] == b"master"]

    def await_replica(self, node: Node) -> None:
        until(lambda: ask(node.port, "ROLE")[3:4] == [b"connected"], "a replica's link")

    def take_back(self, node: Node) -> None:
        self.await_replica(node)
        self.absent = None


class SentinelCache(ValkeyCache):
    """A primary, two replicas and three Sentinels, which never fail. A third replica joins."""

    def __init__(self, binary: str, megabytes: int) -> None:
        super().__init__(binary, megabytes)
        self.sentinels: list[Node] = []

    def start(self) -> None:
        for _ in range(3):
            self.join()
        for _ in range(3):
            self.sentinels.append(Sentinel(self.binary, self.nodes[0].port, VALKEY_DOWN_AFTER_MS, 5 * VALKEY_DOWN_AFTER_MS))
        self.await_sentinels()

    def await_sentinels(self) -> None:
        until(lambda: all(b"slaves=2,sentinels=3" in ask(one.port, "INFO") for one in self.sentinels), "all Sentinels")

    def stop(self) -> None:
        for sentinel in self.sentinels:
            sentinel.end()
        super().stop()

    def routes(self) -> list[Route]:
        """By the Sentinel that knows the latest failover."""
        def told(port: int) -> tuple[int, int]:
            fields = ask(port, "SENTINEL", "MASTER", "cache")
            _, primary = ask(port, "SENTINEL", "GET-MASTER-ADDR-BY-NAME", "cache")
            return int(fields[fields.index(b"config-epoch") + 1]), int(primary)
        return [(0, LAST_SLOT, max(told(sentinel.port) for sentinel in self.sentinels)[1])]

    def hand_over(self, node: Node) -> None:
        """A failover that Sentinel gives up is asked for again, as an operator would. One under way refuses the request."""
        def has_ended() -> bool:
            if self.routes()[0][2] == node.port:
                ask(self.sentinels[0].port, "SENTINEL", "FAILOVER", "cache", "COORDINATED")
            return all(b":%d," % node.port not in ask(one.port, "INFO", "sentinel") for one in self.sentinels)
        until(has_ended, "a failover's end")

    def take_back(self, node: Node) -> None:
        until(lambda: ask(node.port, "REPLICAOF", "127.0.0.1", self.routes()[0][2]), "a node's return")
        super().take_back(node)

    def join(self) -> None:
        primaries = self.primaries()
        node = replicas.Node(self.binary, *self.args)
        self.nodes.append(node)
        node.config = [os.path.join(node.directory, "server.conf")]  # Sentinel has it rewritten
        with open(node.config[0], "w", encoding="ascii"):
            node.start()
        for primary in primaries:
            node.follow(primary)

    def drain(self) -> None:
        node = next(node for node in self.nodes if node not in self.primaries())
        self.nodes.remove(node)
        node.end()
        for sentinel in self.sentinels:
            ask(sentinel.port, "SENTINEL", "RESET", "cache")
        self.await_sentinels()


class ValkeyClusterCache(ValkeyCache):
    """Three primaries with a replica each. A fourth pair joins, by atomic slot migration (Valkey 9)."""

    MOVED_SLOTS = ((0, 1364), (5461, 6825), (10922, 12286))

    def start(self) -> None:
        cluster = RedisCluster(self.binary, 3, *self.args, "--cluster-node-timeout", str(VALKEY_DOWN_AFTER_MS),
                               "--cluster-allow-replica-migration", "no")
        self.nodes = cluster.nodes
        cluster.start()
        cluster.add_replicas(1)

    def routes(self) -> list[Route]:
        return [(first, last, primary[1]) for first, last, primary, *_ in ask(self.present()[0].port, "CLUSTER", "SLOTS")]

    def owner_of(self, slot: int) -> int:
        return next((port for first, last, port in self.routes() if first <= slot <= last), 0)

    def hand_over(self, node: Node) -> None:
        ask(int(ask(node.port, "ROLE")[2][0][1]), "CLUSTER", "FAILOVER")
        self.await_replica(node)

    def move(self, first: int, last: int, port: int) -> None:
        name = ask(port, "CLUSTER", "MYID")
        until(lambda: ask(self.owner_of(first), "CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", first, last, "NODE", name), "a move")
        until(lambda: self.owner_of(first) == port, "a move's end")

    def join(self) -> None:
        for _ in range(2):
            node = replicas.Node(self.binary, *self.nodes[0].args)
            node.port = node_port()
            self.nodes.append(node)
            node.start()
            ask(node.port, "CLUSTER", "MEET", "127.0.0.1", self.nodes[0].port)

        def knows_all(node: Node) -> bool:
            told = ask(node.port, "CLUSTER", "INFO") + ask(node.port, "CLUSTER", "NODES")
            return b"known_nodes:8" in told and b"cluster_state:ok" in told and b"handshake" not in told
        until(lambda: all(map(knows_all, self.nodes)), "the nodes' meeting")
        primary, replica = self.nodes[-2:]
        ask(replica.port, "CLUSTER", "REPLICATE", ask(primary.port, "CLUSTER", "MYID"))
        self.await_replica(replica)
        for first, last in self.MOVED_SLOTS:
            self.move(first, last, primary.port)

    def drain(self) -> None:
        for first, last in self.MOVED_SLOTS:
            self.move(first, last, self.owner_of(last + 1))
        time.sleep(1)  # for clients to learn of it
        names = [ask(node.port, "CLUSTER", "MYID") for node in self.nodes[-2:]]
        for _ in names:
            self.nodes.pop().end()
        for name in names:
            ask(self.nodes[0].port, "CLUSTER", "FORGET", name)

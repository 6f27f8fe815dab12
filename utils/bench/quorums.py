#!/usr/bin/env python3
"""What each level of CLIENT QUORUM costs: latency of one client's requests, and CPU time of all nodes.

utils/bench/quorums.py SERVER [--rounds 7] [--requests 4000]

Three nodes of SERVER on this machine with three copies. One client sends one request after the other to the node that leads
the key, or, for reads from a copy, to another one; then the same with an available key. The levels take turns, and the medians of the rounds count.
"""
import argparse
import os
import statistics
import sys
import time
from dataclasses import dataclass, field

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_cost import cpu_s  # noqa: E402
from cluster_under_test import Client, Cluster, ClusterClient  # noqa: E402

KEY = "key"
VALUE = b"v" * 100


@dataclass
class Level:
    name: str
    link: Client
    words: tuple[object, ...]
    p50_us: list[float] = field(default_factory=list)
    p99_us: list[float] = field(default_factory=list)
    cpu_us: list[float] = field(default_factory=list)

    def run(self, pids: list[int], count: int) -> None:
        taken: list[float] = []
        before = cpu_s(pids)
        for _ in range(count):
            begun = time.perf_counter()
            self.link.call(*self.words)
            taken.append((time.perf_counter() - begun) * 1e6)
        time.sleep(0.1)  # what is still under way to copies costs as well
        self.cpu_us.append((cpu_s(pids) - before) / count * 1e6)
        taken.sort()
        self.p50_us.append(taken[count // 2])
        self.p99_us.append(taken[count * 99 // 100])


def level(port: int, writes: str, reads: str, words: tuple[object, ...]) -> Level:
    link = Client(port, 30)
    link.call("CLIENT", "QUORUM", "W", writes, "R", *reads.split())
    name = f"SET, W {writes}" if words[0] == "SET" else f"GET, R {reads}"
    return Level(name if words[1] == KEY else "available " + name, link, words)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=7)
    parser.add_argument("--requests", type=int, default=4000)
    options = parser.parse_args()
    cluster = Cluster(os.path.abspath(options.server), lines=("cluster-available-prefix cart:",), threads=(1,))
    try:
        cluster.start()
        cluster.wait_ok()
        client = ClusterClient([node.port for node in cluster.nodes])
        client.call("SET", KEY, VALUE)
        leader = client.where[KEY]
        other = next(node.port for node in cluster.nodes if node.port != leader)
        levels = [level(leader, writes, "majority", ("SET", KEY, VALUE)) for writes in ("1", "majority", "all")]
        levels += [level(leader, "majority", "majority", ("GET", KEY))]
        levels += [level(other, "majority", reads, ("GET", KEY)) for reads in ("session", "1 MAXAGE 100", "1")]
        levels += [level(leader, writes, "1", ("SET", "cart:1", VALUE)) for writes in ("1", "majority", "all")]
        levels += [level(other, "majority", reads, ("GET", "cart:1")) for reads in ("1", "majority")]
        pids = [node.process.pid for node in cluster.nodes]
        for _ in range(options.rounds):
            for each in levels:
                each.run(pids, options.requests)
        print("| | p50, µs | p99, µs | CPU of three nodes, µs |\n|---|---|---|---|")
        for each in levels:
            print(f"| {each.name} | {statistics.median(each.p50_us):.0f} | {statistics.median(each.p99_us):.0f} | "
                  f"{statistics.median(each.cpu_us):.0f} |")
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

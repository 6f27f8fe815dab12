#!/usr/bin/env python3
"""What writes of available keys cost beside strong ones, and how they fare while the cluster is cut.

utils/bench/available_cost.py SERVER [--rounds 5] [--requests 300000] [--sizes]

Three nodes, three copies, W majority. First the CPU time of all nodes for a SET: at 30,000 a second over all slots (cluster_load.cc),
and as fast as 50 clients can write to one slot of each node (redis-benchmark). Then, in network namespaces (which take root), the rate of SETs at two nodes at once, with the network whole and
with one of the two cut off from the others. Rounds alternate, and the medians count.

--sizes instead gives a node's memory for each of 300,000 strings of 100 bytes and of a million members, and the longest that
another client waits while one SADD adds those.
"""
import argparse
import contextlib
import os
import select
import statistics
import subprocess
import sys
import time

from cluster_cost import cpu_s
from cluster_loads import load

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import ADDRESSES, Client, Cluster, Node  # noqa: E402
from network_hosts import Hosts, run_in_own_network  # noqa: E402
from replicas import await_that  # noqa: E402

LINKS_OF_LAST = ((0, 2), (2, 0), (1, 2), (2, 1))


def begin_writing(node: Node, prefix: str, requests: int, *more: str) -> subprocess.Popen[str]:
    return subprocess.Popen(["redis-benchmark", "-h", ADDRESSES[node.port], "-p", str(node.port), "-n", str(requests), "-r", "100000",
                             "--csv", *more, "SET", prefix + "{tag}:__rand_int__", "v" * 100], stdout=subprocess.PIPE, text=True)


def rate_of(writers: subprocess.Popen[str]) -> float:
    return float(writers.communicate(timeout=600)[0].splitlines()[-1].split(",")[1].strip('"'))


def cost_us(cluster: Cluster, prefix: str, requests: int, pipeline: int) -> float:
    pids = [node.process.pid for node in cluster.nodes]
    before = cpu_s(pids)
    rate_of(begin_writing(cluster.nodes[0], prefix, requests, "--cluster", "-P", str(pipeline)))
    time.sleep(0.3)  # what is still under way to copies costs as well
    return (cpu_s(pids) - before) / requests * 1e6


def compare(name: str, rounds: list[list[float]]) -> None:
    strong, available = (statistics.median(of_kind) for of_kind in zip(*rounds[1:]))  # the first warms up
    print(f"CPU of three nodes for a SET, {name}: strong {strong:.2f} µs, available {available:.2f} µs, "
          f"ratio {available / strong:.2f}", flush=True)


def spread_cost_us(cluster: Cluster) -> float:
    pids = [node.process.pid for node in cluster.nodes]
    before = cpu_s(pids)
    with load(cluster, 100_000, 30_000, 0) as figures:
        time.sleep(3)  # the length of a round
    return (cpu_s(pids) - before) / figures["answered"] * 1e6


def measure_spread(server: str, round_count: int) -> None:
    with contextlib.ExitStack() as stack:
        clusters = [Cluster(server, lines=lines, threads=(1,)) for lines in ((), ("cluster-available-prefix key",))]
        for cluster in clusters:
            stack.callback(cluster.stop)
            cluster.start()
            cluster.wait_placed()
        compare("all slots", [[spread_cost_us(cluster) for cluster in clusters] for _ in range(round_count + 1)])


def rates(cluster: Cluster, hosts: Hosts, requests: int, is_cut: bool) -> list[float]:
    for link in LINKS_OF_LAST if is_cut else ():
        hosts.cut(*link)
    reached = "0" if is_cut else "1"
    await_that(lambda: all(node.figures("INFO")["available_all_nodes_reached"] == reached for node in cluster.nodes), cluster.logs)
    writers = [begin_writing(cluster.nodes[i], "cart:", requests) for i in (0, 2)]
    found = [rate_of(of_side) for of_side in writers]
    for link in LINKS_OF_LAST if is_cut else ():
        hosts.heal(*link)
    cluster.wait_placed()
    return found


def measure(cluster: Cluster, hosts: Hosts, options: argparse.Namespace) -> None:
    for pipeline, requests in ((16, options.requests), (1, options.requests // 5)):
        rounds = [[cost_us(cluster, prefix, requests, pipeline) for prefix in ("user:", "cart:")] for _ in range(options.rounds + 1)]
        compare(f"three slots, pipeline {pipeline}", rounds)
    rounds = [rates(cluster, hosts, options.requests // 5, False) + rates(cluster, hosts, options.requests // 5, True)
              for _ in range(options.rounds)]
    medians = [statistics.median(of_kind) for of_kind in zip(*rounds)]
    for side, whole, cut in zip(("two nodes", "one node"), medians[:2], medians[2:]):
        print(f"SETs a second on the side of {side}: whole {whole:,.0f}, cut {cut:,.0f}, ratio {cut / whole:.2f}")


def sizes(server: str, prefix: str) -> list[float]:
    """Bytes of a string, bytes of a member, and the longest wait in seconds."""
    strings, members = 300_000, 1_000_000
    cluster = Cluster(server, 1, ("cluster-available-prefix cart:",), threads=(1,))

    def used_bytes() -> int:
        time.sleep(6)  # buffers are given back after a while
        return int(cluster.nodes[0].figures("INFO")["used_memory"])

    try:
        cluster.start()
        cluster.wait_ok()
        writer, other = (Client(cluster.nodes[0].port, 60) for _ in range(2))
        used = [used_bytes()]
        for first in range(0, strings, 1000):
            writer.send(*(("SET", f"{prefix}{i:07}", "v" * 100) for i in range(first, first + 1000)))
            for _ in range(1000):
                writer.read()
        used.append(used_bytes())
        writer.send(("SADD", prefix + "set", *(f"item:{i:07}" for i in range(members))))
        longest_s = 0.0
        while not select.select([writer.socket], [], [], 0.001)[0]:
            begun = time.monotonic()
            other.call("GET", prefix + "0000001")
            longest_s = max(longest_s, time.monotonic() - begun)
        writer.read()
        writer.close()
        used.append(used_bytes())
        return [(used[1] - used[0]) / strings, (used[2] - used[1]) / members, longest_s]
    finally:
        cluster.stop()


def measure_sizes(server: str, round_count: int) -> None:
    rounds = [[sizes(server, prefix) for prefix in ("user:", "cart:")] for _ in range(round_count)]
    for kind, of_kind in zip(("strong", "available"), zip(*rounds)):
        strings, members, waits_s = zip(*of_kind)
        print(f"{kind}: a string {statistics.median(strings):.0f} bytes, a member {statistics.median(members):.0f} bytes, "
              f"longest wait {statistics.median(waits_s):.2f} s ({min(waits_s):.2f} to {max(waits_s):.2f})")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=300_000)
    parser.add_argument("--sizes", action="store_true")
    options = parser.parse_args()
    if options.sizes:
        measure_sizes(os.path.abspath(options.server), options.rounds)
        return
    if not run_in_own_network():
        sys.exit("network namespaces are not permitted: run this as root")
    hosts = Hosts(3)
    cluster = Cluster(os.path.abspath(options.server), lines=("cluster-available-prefix cart:",), threads=(1,), hosts=hosts)
    try:
        measure_spread(cluster.binary, options.rounds)
        cluster.start()
        cluster.wait_placed()
        measure(cluster, hosts, options)
    finally:
        cluster.stop()
        hosts.close()


if __name__ == "__main__":
    main()

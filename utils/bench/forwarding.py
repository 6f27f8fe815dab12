#!/usr/bin/env python3
"""What a command costs that a node forwards (cluster-forward yes), beside one sent to the node that leads its key.

utils/bench/forwarding.py SERVER [--rounds 5] [--requests 400000]

Three nodes of SERVER on this machine; redis-benchmark sends 100-byte values of one slot from 50 clients. Direct and forwarded
runs alternate. What counts is the CPU time of all nodes together, the median of the rounds.
"""
import argparse
import os
import statistics
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_cost import cpu_s  # noqa: E402
from cluster_under_test import Client, Cluster  # noqa: E402

TAG = "{slot}"


def cost_us(pids: list[int], port: int, pipeline: int, requests: int, words: list[str]) -> float:
    before = cpu_s(pids)
    subprocess.run(["redis-benchmark", "-p", str(port), "-n", str(requests), "-r", "100000", "-P", str(pipeline), "-q", *words],
                   check=True, stdout=subprocess.DEVNULL)
    time.sleep(0.3)  # what is still under way to copies costs as well
    return (cpu_s(pids) - before) / requests * 1e6


def leader_of(key: str, port: int) -> int:
    """The port of the node that leads the key's slot, as the one at `port` sees it."""
    client = Client(port)
    slot = client.call("CLUSTER", "KEYSLOT", key)
    rows = client.call("CLUSTER", "SLOTS")
    client.close()
    return next(row[2][1] for row in rows if row[0] <= slot <= row[1])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=400_000)
    options = parser.parse_args()
    cluster = Cluster(os.path.abspath(options.server), lines=("cluster-forward yes",), threads=(1,))
    try:
        cluster.start()
        cluster.wait_ok()
        leader = leader_of(TAG, cluster.nodes[0].port)
        other = next(node.port for node in cluster.nodes if node.port != leader)
        pids = [node.process.pid for node in cluster.nodes]
        commands = {"SET": ["SET", f"{TAG}:__rand_int__", "v" * 100], "GET": ["GET", f"{TAG}:__rand_int__"]}
        print("| | direct, µs | forwarded, µs | ratio |\n|---|---|---|---|")
        for pipeline in (16, 1):
            requests = options.requests if pipeline > 1 else options.requests // 8
            for name, words in commands.items():
                direct, forwarded = [], []
                for _ in range(options.rounds + 1):  # the first warms up
                    direct.append(cost_us(pids, leader, pipeline, requests, words))
                    forwarded.append(cost_us(pids, other, pipeline, requests, words))
                direct_us, forwarded_us = statistics.median(direct[1:]), statistics.median(forwarded[1:])
                print(f"| {name}, pipeline {pipeline} | {direct_us:.2f} | {forwarded_us:.2f} | "
                      f"{forwarded_us / direct_us:.2f} |", flush=True)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

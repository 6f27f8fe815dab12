#!/usr/bin/env python3
"""What the order of a pipeline's writes costs: the servers' CPU time for SETs at a pipeline of 16, by pipeline-order.

pipeline_order.py [--server PATH] [--rounds 5] [--requests 400000]
"""
import argparse
import os
import statistics
import subprocess
import sys
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.path.insert(0, str(ROOT / "redis-tests" / "support"))
from cluster_under_test import Client  # noqa: E402
from server_under_test import Server  # noqa: E402
from shipped import ShippedCluster  # noqa: E402

ORDERS = ("relaxed", "writes", "strict")


def cpu_ns(pids: list[int]) -> int:
    return sum(int(file.read_text().split()[0]) for pid in pids for file in Path(f"/proc/{pid}/task").glob("*/schedstat"))


def measure(name: str, port: int, pids: list[int], options: argparse.Namespace) -> None:
    link = Client(port, 60)
    load = ["redis-benchmark", "-p", str(port), "-t", "set", "-P", "16", "-c", "50", "-d", "64", "-r", "200000", "-q",
            "-n", str(options.requests)]
    subprocess.run(load, check=True, capture_output=True)
    costs: dict[str, list[float]] = {order: [] for order in ORDERS}
    for _ in range(options.rounds):
        for order in ORDERS:
            link.call("CONFIG", "SET", "pipeline-order", order)
            before = cpu_ns(pids)
            subprocess.run(load, check=True, capture_output=True)
            costs[order].append((cpu_ns(pids) - before) / options.requests)
    link.close()
    ratios = {order: statistics.median(cost / base for cost, base in zip(costs[order], costs["relaxed"])) for order in ORDERS}
    print(f"{name}: relaxed {statistics.median(costs['relaxed']):.0f} ns for each SET;",
          ", ".join(f"{order} {ratios[order]:.2f} times that" for order in ORDERS[1:]), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--server", default=str(ROOT / "build/release/src/torc-server"))
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=400_000)
    options = parser.parse_args()
    options.server = os.path.abspath(options.server)
    for threads in ("1", "4"):
        server = Server(options.server, "--threads", threads)
        try:
            measure(f"threads {threads}", server.port, [server.process.pid], options)
        finally:
            server.stop()
    cluster = ShippedCluster(options.server, "webapp.conf", threads=(1,))
    try:
        measure("standalone port", cluster.port, [node.process.pid for node in cluster.nodes], options)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""How much longer a SET takes in a cluster of three than on a single server, in round trips between its nodes.

utils/bench/added_latency.py SERVER [--delays-us 0 100 250 1000] [--requests 2000] [--rounds 3]

As root. Each node has a network namespace of its own. With a delay, packets between nodes go through this program, which
holds each for so long, and adds some time of its own; clients reach the nodes directly. One client, one request after the
other. A round trip is a PING from one node's host to another node. Medians of the rounds' medians.
"""
import argparse
import collections
import csv
import fcntl
import multiprocessing
import os
import select
import statistics
import struct
import subprocess
import time
from collections.abc import Sequence
from multiprocessing.sharedctypes import Synchronized

from failover import Cluster, Node, key_led_by
from network_hosts import NETWORK, Hosts, ip, run_in_own_network

LINE = "line"
TUNSETIFF, TUN_WITHOUT_INFO = 0x400454CA, 0x1001
NODES = 3


def hold_packets(device: int, delay_s: "Synchronized[float]") -> None:
    held: collections.deque[tuple[float, bytes]] = collections.deque()
    while True:
        wait_s = max(0.0, held[0][0] - time.monotonic()) if held else None
        if select.select([device], [], [], wait_s)[0]:
            packet = os.read(device, 1 << 16)
            held.append((time.monotonic() + delay_s.value, packet))
        while held and held[0][0] <= time.monotonic():
            os.write(device, held.popleft()[1])


def lay_line() -> int:
    """What the hosts send each other by way of this one comes out of the device, and goes on when it is written to it."""
    device = os.open("/dev/net/tun", os.O_RDWR)
    fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH", LINE.encode(), TUN_WITHOUT_INFO))
    ip("link", "set", LINE, "up")
    for name, value in (("ip_forward", "1"), ("conf/all/rp_filter", "0"), (f"conf/{LINE}/rp_filter", "0")):
        with open(f"/proc/sys/net/ipv4/{name}", "w", encoding="ascii") as file:
            file.write(value)
    ip("route", "add", "default", "dev", LINE, "table", "7")
    ip("rule", "add", "iif", "hosts", "table", "7")
    return device


def route_by_line(hosts: Hosts, wanted: bool) -> None:
    for sender in range(NODES):
        for receiver in set(range(NODES)) - {sender}:
            way = ("via", f"{NETWORK}.254") if wanted else ("dev", "eth0")
            ip("route", "replace", hosts.address(receiver), *way, host=hosts.enter(sender))


def p50_us(host: int, node: Node, requests: int, words: Sequence[str], enter: Sequence[str] = ()) -> float:
    lines = subprocess.run([*enter, "redis-benchmark", "-h", Hosts.address(host), "-p", str(node.port), "-c", "1", "-n", str(requests),
                            "--csv", *words], check=True, capture_output=True, text=True).stdout.splitlines()
    return float(next(csv.DictReader(lines))["p50_latency_ms"]) * 1000


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--delays-us", type=int, nargs="+", default=[0, 100, 250, 1000], help="each way")
    parser.add_argument("--requests", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if not run_in_own_network():
        parser.error("it takes root")
    hosts = Hosts(NODES)
    delay_s = multiprocessing.Value("d", 0.0)
    line = multiprocessing.Process(target=hold_packets, args=(lay_line(), delay_s), daemon=True)
    line.start()
    cluster = Cluster(os.path.abspath(options.server), NODES, threads=(1,), hosts=hosts)
    alone = Cluster(cluster.binary, 1, ["cluster-enabled no", "save ''"], (1,), hosts=hosts)
    try:
        cluster.start()
        alone.start()
        cluster.wait_placed()
        alone.wait_up()
        write = ("SET", key_led_by(cluster.nodes[0]), "v" * 64)
        print("| round trip, µs | single server | cluster | added, in round trips |\n|---|---|---|---|")
        for delay_us in options.delays_us:
            delay_s.value = delay_us / 1e6
            route_by_line(hosts, delay_us > 0)
            rounds = [(p50_us(1, cluster.nodes[1], options.requests, ["PING"], hosts.enter(0)),
                       p50_us(0, alone.nodes[0], options.requests, write), p50_us(0, cluster.nodes[0], options.requests, write))
                      for _ in range(options.rounds)]
            trip_us, alone_us, cluster_us = (statistics.median(column) for column in zip(*rounds))
            print(f"| {trip_us:,.0f} | {alone_us:,.0f} | {cluster_us:,.0f} | {(cluster_us - alone_us) / trip_us:.2f} |", flush=True)
    finally:
        cluster.stop()
        alone.stop()
        line.kill()
        hosts.close()


if __name__ == "__main__":
    main()

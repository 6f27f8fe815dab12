#!/usr/bin/env python3
"""How much longer a SET takes in a cluster of three than on a single server, in round trips between its nodes.

utils/bench/added_latency.py SERVER [--delays-us 0 100 250 1000] [--requests 2000] [--rounds 3] [--standalone]

As root. Each node has a network namespace of its own. With a delay, packets between nodes go through this program, which
holds each for so long, and adds some time of its own; clients reach the nodes directly. One client, one request after the
other. A round trip is a PING from one node's host to another node. Medians of the rounds' medians.

With --standalone, the round trips of commands on standalone-port: how their latency grows from the first delay to the last.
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

from failover import Cluster, key_led_by
from network_hosts import NETWORK, Hosts, ip, run_in_own_network

LINE = "line"
TUNSETIFF, TUN_WITHOUT_INFO = 0x400454CA, 0x1001
NODES = 3
STANDALONE_PORT = 8001  # each node has a network of its own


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


def p50_us(host: int, port: int, requests: int, words: Sequence[str], enter: Sequence[str] = ()) -> float:
    lines = subprocess.run([*enter, "redis-benchmark", "-h", Hosts.address(host), "-p", str(port), "-c", "1", "-n", str(requests),
                            "-r", "100000", "--csv", *words], check=True, capture_output=True, text=True).stdout.splitlines()
    return float(next(csv.DictReader(lines))["p50_latency_ms"]) * 1000


def count_trips(cluster: Cluster, delay_s: "Synchronized[float]", options: argparse.Namespace) -> None:
    own, second, third = (f"{{{key_led_by(node)}}}:__rand_int__" for node in cluster.nodes)
    loads = {"GET, forwarded": ["GET", second], "SET, forwarded": ["SET", second, "v"],
             "MGET over three nodes": ["MGET", own, second, third], "INFO": ["INFO"],
             "MSET over the client's node and another": ["MSET", own, "v", second, "v"],
             "MSET over two other nodes": ["MSET", second, "v", third, "v"],
             "MSET over three nodes": ["MSET", own, "v", second, "v", third, "v"]}

    def latencies_us(delay_us: int) -> list[float]:
        delay_s.value = delay_us / 1e6
        return [p50_us(1, cluster.nodes[1].port, options.requests, ["PING"], cluster.hosts.enter(0)),
                *(p50_us(0, STANDALONE_PORT, options.requests, words) for words in loads.values())]

    route_by_line(cluster.hosts, True)
    rounds = [[far - near for near, far in zip(latencies_us(options.delays_us[0]), latencies_us(options.delays_us[-1]))]
              for _ in range(options.rounds)]
    trip_us, *added_us = (statistics.median(column) for column in zip(*rounds))
    for name, added in zip(loads, added_us):
        print(f"| {name} | {added / trip_us:.1f} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--delays-us", type=int, nargs="+", default=[0, 100, 250, 1000], help="each way")
    parser.add_argument("--requests", type=int, default=2000)
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--standalone", action="store_true")
    options = parser.parse_args()
    if not run_in_own_network():
        parser.error("it takes root")
    hosts = Hosts(NODES)
    delay_s = multiprocessing.Value("d", 0.0)
    line = multiprocessing.Process(target=hold_packets, args=(lay_line(), delay_s), daemon=True)
    line.start()
    lines = [f"standalone-port {STANDALONE_PORT}"] if options.standalone else []
    cluster = Cluster(os.path.abspath(options.server), NODES, lines, (1,), hosts=hosts)
    alone = Cluster(cluster.binary, 1, ["cluster-enabled no", "save ''"], (1,), hosts=hosts)
    try:
        cluster.start()
        alone.start()
        cluster.wait_placed()
        alone.wait_up()
        if options.standalone:
            return count_trips(cluster, delay_s, options)
        write = ("SET", key_led_by(cluster.nodes[0]), "v" * 64)
        print("| round trip, µs | single server | cluster | added, in round trips |\n|---|---|---|---|")
        for delay_us in options.delays_us:
            delay_s.value = delay_us / 1e6
            route_by_line(hosts, delay_us > 0)
            rounds = [(p50_us(1, cluster.nodes[1].port, options.requests, ["PING"], hosts.enter(0)),
                       p50_us(0, alone.nodes[0].port, options.requests, write),
                       p50_us(0, cluster.nodes[0].port, options.requests, write))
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

#!/usr/bin/env python3
"""What a cluster of three nodes takes beside its data: memory, traffic between nodes, and CPU while nobody asks.

utils/bench/cluster_footprint.py SERVER [--keys 1000000] [--seconds 20]

Each node has a copy of every key. A standalone server with the same keys is what their memory is compared with. Values
have 64 bytes, keys 16, and they are spread over all slots.
"""
import argparse
import binascii
import os
import re
import subprocess
import sys
import time

from cluster_loads import fill
from suite.cpu_time import threads_cpu_ns

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client, Cluster  # noqa: E402
from free_ports import BUS_OFFSET  # noqa: E402

VALUE_BYTES = 64
# What a SET is between nodes without any frame around it: its name, key and value.
SET_BYTES = 3 + 16 + VALUE_BYTES
SLOTS = 16384
TURNS_PER_S = 100
# Until groups have fallen silent, and memory that was used for the load alone has been given back.
SETTLE_S = 20
UNUSED_S = 150  # then copies are compared only once an hour


def resident_mb(pid: int) -> float:
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        return int(re.findall(r"VmRSS:\s+(\d+)", file.read())[0]) / 1024


def bus_bytes(ports: list[int]) -> int:
    """Sent so far over all open connections between nodes."""
    lines = subprocess.run(["ss", "-tinH"], check=True, capture_output=True, text=True).stdout.splitlines()
    total = 0
    for addresses, details in zip(lines[::2], lines[1::2]):
        ends = {int(end.rsplit(":", 1)[1]) for end in addresses.split()[3:5]}
        if ends & set(ports):
            total += sum(int(sent) for sent in re.findall(r"bytes_sent:(\d+)", details))
    return total


class EvenLoad:
    """SETs and GETs of keys in all slots, a few at a time."""

    def __init__(self, ports: list[int]) -> None:
        self.clients = {port: Client(port) for port in ports}
        self.owner = [0] * SLOTS
        for first, last, primary, *_ in self.clients[ports[0]].call("CLUSTER", "SLOTS"):
            self.owner[first:last + 1] = [primary[1]] * (last + 1 - first)
        self.sent = 0

    def turn(self, sets: int, gets: int) -> None:
        """So many requests, and their replies."""
        asked: dict[int, list[tuple[str, ...]]] = {}
        for i in range(sets + gets):
            self.sent += 1
            key = f"key:{self.sent * 7919 % 1_000_000:012}"
            port = self.owner[binascii.crc_hqx(key.encode(), 0) % SLOTS]
            asked.setdefault(port, []).append(("SET", key, "x" * VALUE_BYTES) if i < sets else ("GET", key))
        for port, commands in asked.items():
            self.clients[port].send(*commands)
        for port, commands in asked.items():
            for _ in commands:
                self.clients[port].read()


def standalone(server: str, keys: int) -> tuple[float, float]:
    """Memory of an empty server in MB, and bytes for each key."""
    alone = Cluster(server, 1, ["cluster-enabled no", "save ''"], (1,))
    try:
        node = alone.nodes[0]
        node.start()
        alone.wait_up()
        empty = resident_mb(node.process.pid)
        fill(node, keys)
        time.sleep(SETTLE_S)
        return empty, (resident_mb(node.process.pid) - empty) * 2**20 / node.call("DBSIZE")
    finally:
        alone.stop()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=int, default=20)
    options = parser.parse_args()
    server = os.path.abspath(options.server)
    empty_mb, alone_bytes = standalone(server, options.keys)
    cluster = Cluster(server, threads=(1,))
    try:
        cluster.start()
        cluster.wait_ok()
        pids = [node.process.pid for node in cluster.nodes]
        ports = [node.port for node in cluster.nodes]
        bus = [port + BUS_OFFSET for port in ports]

        load = EvenLoad(ports)

        def observe(name: str, sets: int, gets: int) -> None:
            """Prints figures of `seconds`, with so many requests a second at an even pace."""
            sent, cpu, begun = bus_bytes(bus), sum(map(threads_cpu_ns, pids)), time.monotonic()
            turns = options.seconds * TURNS_PER_S
            for turn in range(turns):
                if sets + gets > 0:
                    load.turn(sets // TURNS_PER_S, gets // TURNS_PER_S)
                time.sleep(max(0.0, begun + (turn + 1) / TURNS_PER_S - time.monotonic()))  # the pace of the load
            passed = time.monotonic() - begun
            data = sets * options.seconds * SET_BYTES * 2  # each SET goes to two other nodes
            print(f"{name}: {(bus_bytes(bus) - sent - data) / passed / 3 / 1000:.1f} KB/s beside the data and "
                  f"{(sum(map(threads_cpu_ns, pids)) - cpu) / 1e9 / passed / 3 * 100:.2f} % of a core for each node")

        time.sleep(SETTLE_S)
        idle_mb = sum(map(resident_mb, pids)) / 3
        print(f"memory of a node without keys: {idle_mb - empty_mb:.1f} MB more than an empty server's")
        observe("nobody asks", 0, 0)
        observe("2000 requests/s over all partitions, 200 of them SETs", 200, 1800)
        observe("2000 SET/s", 2000, 0)
        fill(cluster, options.keys)
        time.sleep(SETTLE_S)
        keys = sum(node.call("DBSIZE") for node in cluster.nodes)
        full = sum(map(resident_mb, pids)) / 3 - idle_mb
        print(f"memory for each of {keys} keys: {full * 2**20 / keys:.1f} bytes, standalone {alone_bytes:.1f}")
        observe("nobody asks, and copies are compared", 0, 0)
        time.sleep(UNUSED_S)
        observe("nobody has asked for minutes", 0, 0)
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

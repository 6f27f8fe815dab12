#!/usr/bin/env python3
"""What a request costs in a cluster: CPU time of all its processes, with keys over all slots.

utils/bench/cluster_cost.py SERVER [--redis redis-server]... [--pipeline 16]... [--rounds 5] [--requests 300000]

Three nodes of SERVER, as they are by default and as conf/cache.conf has them, beside a Redis Cluster of each --redis in two
shapes: three primaries with one replica each and no log, and with two replicas each and a log. No log is synced. SETs and GETs
of a million keys with 100-byte values come from 48 connections. The clusters take turns, and the medians count.
It builds the generator `load` first, unless TORC_LOAD names one.
"""
import argparse
import collections
import contextlib
import glob
import os
import re
import statistics
import subprocess
import sys
import time
from collections.abc import Iterator
from dataclasses import dataclass

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
sys.path.insert(0, os.path.join(ROOT, "redis-tests", "support"))
from cluster_under_test import Client, Cluster  # noqa: E402
from redis_cluster import RedisCluster  # noqa: E402

LOAD = os.environ.get("TORC_LOAD", os.path.join(ROOT, "build", "bench", "utils", "bench", "load"))
TICKS_PER_S = os.sysconf("SC_CLK_TCK")
CONNECTIONS = 48
# What is still under way to copies costs as well.
SETTLE_S = 0.3


@dataclass
class Contender:
    name: str
    pids: list[int]
    port: int
    is_ours: bool


def cpu_s(pids: list[int]) -> float:
    """Of all threads so far, and of children that have ended (redis-server rewrites its log in one)."""
    total = 0
    for pid in pids:
        with open(f"/proc/{pid}/stat", encoding="ascii") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        total += sum(map(int, fields[11:15]))
    return total / TICKS_PER_S


def ticks_by_thread(pids: list[int]) -> collections.Counter[str]:
    """By name. The first shard runs on a process's first thread."""
    ticks: collections.Counter[str] = collections.Counter()
    for pid in pids:
        for path in glob.glob(f"/proc/{pid}/task/*/stat"):
            with contextlib.suppress(FileNotFoundError, ProcessLookupError), open(path, encoding="ascii") as file:
                thread, name, rest = re.split(r" \(|\) ", file.read())
                is_shard = int(thread) == pid or name.startswith("torc-shard")
                ticks["shards" if is_shard else name] += sum(map(int, rest.split()[11:13]))
    return ticks


def await_children(pids: list[int]) -> None:
    """A rewrite of the log counts when it has ended, and would slow the next cluster's turn."""
    end = time.monotonic() + 120
    for pid in pids:
        while True:
            with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
                if not file.read():
                    break
            if time.monotonic() > end:
                raise TimeoutError(f"a child of process {pid} does not end")
            time.sleep(0.05)  # one step of a bounded poll


def send(contender: Contender, requests: int, *arguments: object) -> None:
    """One generator for each primary, with the keys of its slots. A redirection is an error."""
    client = Client(contender.port)
    slots = collections.defaultdict(list)
    for first, last, primary, *_ in client.call("CLUSTER", "SLOTS"):
        slots[primary[1]].append(f"{first}-{last}")
    client.close()
    common = ("--connections", CONNECTIONS // len(slots), "--requests", requests // len(slots), "--value-size", 100, *arguments)
    loads = [subprocess.Popen([LOAD, "--port", str(port), "--slots", ",".join(ranges), *map(str, common)],
                              stdout=subprocess.DEVNULL) for port, ranges in slots.items()]
    if any([load.wait() for load in loads]):
        raise SystemExit(f"error: the load on {contender.name} has failed")
    time.sleep(SETTLE_S)
    await_children(contender.pids)


@contextlib.contextmanager
def ours(name: str, options: argparse.Namespace, *lines: str) -> Iterator[Contender]:
    cluster = Cluster(os.path.abspath(options.server), lines=lines, threads=(options.threads,))
    try:
        cluster.hold_leads()
        cluster.start()
        cluster.wait_ok()
        if "cluster-copies 2" in lines:
            cluster.wait_witnesses()
        cluster.wait_placed()
        yield Contender(name, [node.process.pid for node in cluster.nodes], cluster.nodes[0].port, True)
    finally:
        cluster.stop()


@contextlib.contextmanager
def theirs(name: str, binary: str, replicas: int, *arguments: str) -> Iterator[Contender]:
    cluster = RedisCluster(binary, 3, *arguments)
    try:
        cluster.start()
        cluster.add_replicas(replicas)
        pids = [node.process.pid for node in cluster.nodes]
        yield Contender(f"{os.path.basename(binary)}, {name}", pids, cluster.ports[0], False)
    finally:
        cluster.stop()


def measure(contenders: list[Contender], command: str, pipeline: int, options: argparse.Namespace) -> None:
    costs_us: list[list[float]] = [[] for _ in contenders]
    threads: list[collections.Counter[str]] = [collections.Counter() for _ in contenders]
    for turn in range(options.rounds):
        for index, contender in list(enumerate(contenders))[::-1 if turn % 2 else 1]:
            before, ticks_before = cpu_s(contender.pids), ticks_by_thread(contender.pids)
            send(contender, options.requests, "--mix", command, "--pipeline", pipeline, "--keys", options.keys,
                 "--seed", turn + 1)
            costs_us[index].append((cpu_s(contender.pids) - before) / options.requests * 1e6)
            threads[index] += ticks_by_thread(contender.pids) - ticks_before
    print(f"{command}, pipeline {pipeline}: µs of CPU (least to most)")
    for contender, costs, ticks in zip(contenders, costs_us, threads):
        shares = ", ".join(f"{name} {count / ticks.total():.0%}" for name, count in ticks.most_common())
        print(f"  {contender.name:46}{statistics.median(costs):7.2f} ({min(costs):.2f} to {max(costs):.2f})"
              f"  {shares if contender.is_ours else ''}".rstrip(), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=300_000, help="of each round")
    parser.add_argument("--pipeline", type=int, action="append", help="by default 1 and 16")
    parser.add_argument("--redis", action="append", help="by default redis-server")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--threads", type=int, default=1, help="of each node of SERVER")
    options = parser.parse_args()
    if "TORC_LOAD" not in os.environ:
        for step in (("--preset", "bench"), ("--build", "--preset", "bench", "--target", "load")):
            subprocess.run(["cmake", *step], cwd=ROOT, check=True, stdout=sys.stderr)
    clusters = [ours("Torc, three copies and a log", options),
                ours("Torc, two copies and a witness, no log", options, "cluster-copies 2", "cluster-durability none")]
    for binary in options.redis or ["redis-server"]:
        clusters += [theirs("three copies and a log", binary, 2, "--appendonly", "yes", "--appendfsync", "no"),
                     theirs("two copies, no log", binary, 1)]
    with contextlib.ExitStack() as stack:
        contenders = [stack.enter_context(cluster) for cluster in clusters]
        for contender in contenders:
            # A tenth more, since primaries do not have exactly as many keys each.
            send(contender, options.keys * 11 // 10, "--mix", "SET", "--order", "sequential", "--pipeline", 64,
                 "--keys", options.keys)
        for command in ("SET", "GET"):
            for pipeline in options.pipeline or (1, 16):
                measure(contenders, command, pipeline, options)


if __name__ == "__main__":
    main()

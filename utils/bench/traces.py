#!/usr/bin/env python3
"""Hits at equal resident memory, beside Valkey and memcached (TRACES.md).

utils/bench/traces.py --ours SERVER --peer valkey-server --traces FOLDER [--loads NAME …] [--only-ours]
utils/bench/traces.py --ours SERVER --cluster [MEGABYTES_OF_A_NODE]

FOLDER has the files that TRACES.md names.
"""
import argparse
import contextlib
import itertools
import lzma
import os
import random
import re
import socket
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ProcessPoolExecutor
from dataclasses import dataclass

from cluster_footprint import resident_mb

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from free_ports import free_port  # noqa: E402
from read_through import BATCH, VALUE_BYTES_MAX, Application, MemcachedApplication, Outcome, Request, zipf  # noqa: E402
from server_under_test import Server  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

MB = 1 << 20
REQUESTS_MAX = 600_000
# By name: how a key is stored, for struct. None: lines of time, key and size.
TRACES = {"web07": ">i", "web12": ">i", "orm-busy": ">i", "scarab-recs": ">q", "request": None}
# By name: the TTLs that its keys have, in seconds.
TTL_LOADS = {"ttl-3": (3,), "ttl-mixed": (2, 4, 3600)}
TTL_READS_PER_S = 25_000
WARM_ROUNDS = 5
SHIPPED_POLICY = "allkeys-s3fifo"


@dataclass
class Load:
    requests: list[Request]
    reads_per_s: int = 0  # 0: as fast as it goes


@dataclass
class Run:
    outcome: Outcome
    resident_mb: float


def published_sizes(folder: str) -> list[int]:
    """The mean size of a value in each of Twitter's clusters."""
    with open(os.path.join(folder, "2020Mar.md"), encoding="utf-8") as file:
        cells = [line.split("|")[5].strip() for line in file if re.match(r"\|\s*cluster\d", line)]
    return [int(cell) for cell in cells if cell.isdigit() and int(cell) > 0]


def load_of(name: str, folder: str) -> Load:
    rng, means = random.Random(1), published_sizes(folder)
    known: dict[int, Request] = {}

    def request(key: int, size: int = 0) -> Request:
        if key not in known:
            size = size or max(int(rng.choice(means) * rng.uniform(0.5, 1.5)), 1)
            known[key] = (b"key:%012d" % len(known), min(size, VALUE_BYTES_MAX), rng.choice(TTL_LOADS.get(name, (0,))))
        return known[key]
    if name in TTL_LOADS:
        return Load([request(rank) for rank in itertools.islice(zipf(100_000, 0.9, 2), 250_000)], TTL_READS_PER_S)
    with lzma.open(os.path.join(folder, name + ".trace.xz")) as file:
        content = file.read()
    if (form := TRACES[name]) is None:
        return Load([request(int(key), int(size)) for _, key, size in map(bytes.split, content.splitlines())])
    return Load([request(key) for key, in itertools.islice(struct.iter_unpack(form, content), REQUESTS_MAX)])


@contextlib.contextmanager
def memcached(limit_mb: float) -> Iterator[tuple[int, int]]:
    port = free_port()
    command = ["memcached", "-u", "nobody", "-l", "127.0.0.1", "-p", str(port), "-t", "1", "-m", str(max(round(limit_mb), 2))]
    with subprocess.Popen(command) as process:
        try:
            deadline = time.monotonic() + 20
            while time.monotonic() < deadline:
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.01)  # one step of a bounded poll
            yield port, process.pid
        finally:
            process.kill()


@contextlib.contextmanager
def redis_like(binary: str, policy: str, limit_mb: float) -> Iterator[tuple[int, int]]:
    threads = ("--threads", "1") if policy == SHIPPED_POLICY else ()
    server = Server(binary, "--maxmemory", str(int(limit_mb * MB)), "--maxmemory-policy", policy, *threads)
    try:
        yield server.port, server.process.pid
    finally:
        server.stop()


def base_mb_of(load: Load) -> int:
    return max(sum(size for _, size, _ in set(load.requests)) // MB // 16, 8)


def play(load: Load, application: Application, when_warm: Callable[[], object],
         now_and_then: Callable[[], object] = lambda: None) -> Outcome:
    """The first quarter warms the cache, and does not count."""
    began, batches = time.monotonic(), itertools.count(1)

    def after_batch() -> None:
        count = next(batches)
        if count % 20 == 0:
            now_and_then()
        if load.reads_per_s:
            time.sleep(max(began + count * BATCH / load.reads_per_s - time.monotonic(), 0))
    warming = len(load.requests) // 4
    application.run(load.requests[:warming], after_batch)
    when_warm()
    return application.run(load.requests[warming:], after_batch)


def replay(load: Load, binary: str, policy: str, limit_mb: float) -> Run:
    """Resident memory is the mean once the cache is warm."""
    with memcached(limit_mb) if policy == "memcached" else redis_like(binary, policy, limit_mb) as (port, pid):
        application = MemcachedApplication(port) if policy == "memcached" else Application(port)
        resident: list[float] = []
        outcome = play(load, application, resident.clear, lambda: resident.append(resident_mb(pid)))
        return Run(outcome, sum(resident) / len(resident))


def at_resident(load: Load, binary: str, policy: str, wanted_mb: float) -> Run:
    """Looks for the limit that gives this resident memory, or up to 4 % more."""
    limit_mb, runs = wanted_mb - (3 if policy == "memcached" else 13), []
    for _ in range(3):
        runs.append(run := replay(load, binary, policy, limit_mb))
        if 0.99 <= run.resident_mb / wanted_mb <= 1.04 or (limit_mb <= 2 and run.resident_mb > wanted_mb):
            break
        limit_mb = max(limit_mb + 1.015 * wanted_mb - run.resident_mb, 2)
    return min(runs, key=lambda run: (run.resident_mb < 0.99 * wanted_mb, abs(run.resident_mb - wanted_mb)))


def cell(run: Run) -> str:
    return (f"{100 * run.outcome.misses / run.outcome.reads:.1f} / {100 * run.outcome.missed_bytes / run.outcome.read_bytes:.0f}"
            f" in {run.resident_mb:.0f}")


def compare(options: argparse.Namespace, name: str) -> tuple[list[str], list[float]]:
    """Rows of misses, and our misses ÷ those of the best peer."""
    load = load_of(name, options.traces)
    base_mb = base_mb_of(load)
    ours = [replay(load, options.ours, SHIPPED_POLICY, base_mb * times) for times in (1, 2, 4)]
    peers = () if options.only_ours else ("allkeys-lfu", "allkeys-lru", "memcached")
    rows, ratios = [], []
    for times, run in zip((1, 2, 4), ours):
        others = [at_resident(load, options.peer, policy, run.resident_mb) for policy in peers]
        cells = [name, str(base_mb * times), *map(cell, (run, *others))]
        # memcached takes a megabyte for each size class in use, whatever its limit.
        if rivals := [other for other in others if other.resident_mb <= 1.15 * run.resident_mb]:
            ratios.append(run.outcome.misses / min(other.outcome.misses for other in rivals))
            cells.append(f"{ratios[-1]:.2f}")
        rows.append(f"| {' | '.join(cells)} |")
    return rows, ratios


def hits_of_rounds(port: int) -> Iterator[float]:
    """In percent. Each call plays the same reads."""
    rng = random.Random(1)
    keys = [(b"key:%d" % rank, int(rng.lognormvariate(7, 1)) % 60_000 + 1, 0) for rank in range(400_000)]
    reads = (keys[rank] for rank in zipf(len(keys), 0.9, 3))
    application = Application(port)
    while True:
        yield 100 * application.run(itertools.islice(reads, 200_000)).hit_ratio


def compare_cluster(binary: str, node_mb: int) -> None:
    """Three nodes with one copy beside a server with the memory of all three; then one is killed, and comes back empty."""
    cluster = StandaloneCluster(binary, threads=(1,), lines=(
        "cluster-copies 1", "cluster-durability none", "cluster-on-quorum-loss best-copy", "cluster-heal-after 8",
        f"maxmemory {node_mb}mb", f"maxmemory-policy {SHIPPED_POLICY}"))
    try:
        cluster.start_placed()
        rounds = hits_of_rounds(cluster.nodes[0].standalone_port)
        ours = list(itertools.islice(rounds, WARM_ROUNDS))
        killed = time.monotonic()
        cluster.nodes[2].kill()
        cluster.nodes[2].start()
        cluster.wait_ok()
        cluster.wait_placed()
        while time.monotonic() < killed + 60:
            ours.append(next(rounds))
    finally:
        cluster.stop()
    with redis_like(binary, SHIPPED_POLICY, 3 * node_mb) as (port, _):
        single = list(itertools.islice(hits_of_rounds(port), len(ours)))
    for when, at in (("before the kill", WARM_ROUNDS - 1), ("a minute after it", -1)):
        print(f"{when}: cluster {ours[at]:.1f} % hits, single server {single[at]:.1f} %")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ours", required=True)
    parser.add_argument("--peer", default="valkey-server")
    parser.add_argument("--traces")
    parser.add_argument("--loads", nargs="+", choices=[*TRACES, *TTL_LOADS], default=[*TTL_LOADS, *TRACES])
    parser.add_argument("--only-ours", action="store_true")
    parser.add_argument("--cluster", nargs="?", type=int, const=48)
    options = parser.parse_args()
    options.ours = os.path.abspath(options.ours)
    if options.cluster:
        return compare_cluster(options.ours, options.cluster)
    if options.traces is None:
        parser.error("--traces or --cluster is needed")
    with ProcessPoolExecutor(3) as pool:
        results = list(pool.map(compare, itertools.repeat(options), options.loads))
    print("| load | maxmemory | Torc | Valkey LFU | Valkey LRU | memcached | Torc ÷ best |\n|---|---|---|---|---|---|---|")
    print("\n".join(row for rows, _ in results for row in rows))
    if ratios := [ratio for _, of_load in results for ratio in of_load]:
        print(f"\nMean of Torc ÷ best: {sum(ratios) / len(ratios):.2f}")


if __name__ == "__main__":
    main()

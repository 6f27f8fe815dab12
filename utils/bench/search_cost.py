#!/usr/bin/env python3
"""What indexes cost: memory, building, writes and queries, and how long other clients wait meanwhile.

utils/bench/search_cost.py SERVER [--documents 100000 1000000] [--kvrocks PROGRAM] [--cluster]

One server with one thread. A document is a hash with eight words of 5,000, a tag that ten documents share, and a number. CPU is
the server's, for pipelined requests. The wait is the 99.9th percentile of another client's requests: in turn a PING, an HSET of a
document and, once the index is built, a tag query. --kvrocks runs the tag and range queries there too.
"""
import argparse
import concurrent.futures
import itertools
import os
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterable

from cluster_cost import cpu_s

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client  # noqa: E402
from free_ports import free_port  # noqa: E402
from replicas import await_that  # noqa: E402
from server_under_test import Server  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

Words = tuple[object, ...]
REQUESTS = 20_000
PROBES: list[Words] = [("PING",), ("HSET", "doc:1", "n", 0), ("HSET", "doc:1", "n", 1), ("FT.SEARCH", "i", "@tag:{t1}")]
SHORT_QUERIES: dict[str, Callable[[int], Words]] = {
    "tag query, ten results, µs": lambda number: ("FT.SEARCH", "i", f"@tag:{{t{number // 10}}}"),
    "range query, ten results, µs": lambda number: ("FT.SEARCH", "i", f"@n:[{number} {number + 9}]")}
LONG_QUERIES: dict[str, Words] = {
    "all are sorted": ("FT.SEARCH", "i", "*", "SORTBY", "tag"),
    "all words are scored": ("FT.SEARCH", "i", "word*"),
    "all are grouped by tag": ("FT.AGGREGATE", "i", "*", "GROUPBY", 1, "@tag", "REDUCE", "AVG", 1, "@n", "LIMIT", 0, 10)}


def pipelined(link: Client, commands: Iterable[Words]) -> None:
    waiting = list(commands)
    for start in range(0, len(waiting), 200):
        link.send(*waiting[start:start + 200])
        for _ in waiting[start:start + 200]:
            link.read()


def document(rng: random.Random, number: int) -> Words:
    text = " ".join(f"word{rng.randrange(5000)}" for _ in range(8))
    return ("HSET", f"doc:{number}", "text", text, "tag", f"t{number // 10}", "n", number)


def used_bytes(link: Client) -> int:
    return int(link.call("INFO", "memory").split(b"used_memory:")[1].split()[0])


def wait_of_others_ms(port: int, work: Callable[[], object], probes: list[Words]) -> float:
    other = Client(port, 600)
    waits: list[float] = []
    turns = itertools.cycle(probes)
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(work)
        while not waits or not running.done():
            began = time.monotonic()
            other.call(*next(turns))
            waits.append(time.monotonic() - began)
        running.result()
    other.close()
    return sorted(waits)[len(waits) * 999 // 1000] * 1000


def cost_us(link: Client, pids: list[int], count: int, make: Callable[[int], Words], requests: int = REQUESTS) -> float:
    rng, before = random.Random(2), cpu_s(pids)
    pipelined(link, (make(rng.randrange(count - 10)) for _ in range(requests)))
    return (cpu_s(pids) - before) / requests * 1e6


def measure(port: int, pids: list[int], count: int) -> dict[str, float]:
    link, rng = Client(port, 600), random.Random(1)
    pipelined(link, (document(rng, number) for number in range(count)))
    figures = {"HSET without an index, µs": cost_us(link, pids, count, lambda number: document(rng, number))}
    bytes_before, cpu_before = used_bytes(link), cpu_s(pids)
    link.call("FT.CREATE", "i", "SCHEMA", "text", "TEXT", "tag", "TAG", "n", "NUMERIC")
    figures["others wait while it is built, ms"] = wait_of_others_ms(port, lambda: link.call(*PROBES[-1]), PROBES[:-1])
    figures["building, with those requests, µs a document"] = (cpu_s(pids) - cpu_before) / count * 1e6
    figures["index, bytes a document"] = (used_bytes(link) - bytes_before) / count
    figures["HSET of all fields, µs"] = cost_us(link, pids, count, lambda number: document(rng, number))
    figures.update({name: cost_us(link, pids, count, make) for name, make in SHORT_QUERIES.items()})
    figures["one word, the best ten, µs"] = cost_us(link, pids, count, lambda n: ("FT.SEARCH", "i", f"word{n % 5000}"), 2000)
    for name, query in LONG_QUERIES.items():
        figures[f"others wait while {name}, ms"] = wait_of_others_ms(port, lambda: pipelined(link, [query] * 3), PROBES)
    return figures


def measure_server(program: str, count: int) -> dict[str, float]:
    server = Server(program, "--threads", "1")
    cores = os.sched_getaffinity(0)
    try:
        # Else the waits are mostly the scheduler's.
        os.sched_setaffinity(server.process.pid, {min(cores)})
        os.sched_setaffinity(0, {max(cores)})
        return measure(server.port, [server.process.pid], count)
    finally:
        os.sched_setaffinity(0, cores)
        server.stop()


def measure_cluster(program: str, count: int) -> dict[str, float]:
    cluster = StandaloneCluster(program, lines=(), threads=(1,))
    try:
        cluster.start_placed()
        return measure(cluster.nodes[0].standalone_port, [node.process.pid for node in cluster.nodes], count)
    finally:
        cluster.stop()


def measure_kvrocks(program: str, count: int) -> dict[str, float]:
    """It has no TEXT fields. The second of two runs counts, when its caches are warm."""
    port, rng = free_port(), random.Random(1)
    with tempfile.TemporaryDirectory(prefix="kvrocks-") as folder:
        process = subprocess.Popen([program, "--port", str(port), "--bind", "127.0.0.1", "--dir", folder, "--workers", "1"],
                                   stdout=subprocess.DEVNULL)
        try:
            ping = ["redis-cli", "-p", str(port), "PING"]
            await_that(lambda: subprocess.run(ping, check=False, capture_output=True).returncode == 0, lambda: "Kvrocks")
            link = Client(port, 600)
            link.call("FT.CREATE", "i", "ON", "HASH", "PREFIX", 1, "doc:", "SCHEMA", "tag", "TAG", "n", "NUMERIC")
            pipelined(link, (document(rng, number) for number in range(count)))
            if any(link.call(*make(50))[0] != 10 for make in SHORT_QUERIES.values()):
                raise SystemExit("error: Kvrocks does not find ten documents")
            return {f"Kvrocks: {name}": cost_us(link, [process.pid], count, make) for name, make in 2 * [*SHORT_QUERIES.items()]}
        finally:
            process.kill()
            process.wait()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--documents", type=int, nargs="+", default=[100_000, 1_000_000])
    parser.add_argument("--kvrocks")
    parser.add_argument("--cluster", action="store_true", help="three nodes instead, at the standalone port of one")
    arguments = parser.parse_args()
    columns = []
    for count in arguments.documents:
        columns.append((measure_cluster if arguments.cluster else measure_server)(os.path.abspath(arguments.server), count))
        if arguments.kvrocks:
            columns[-1].update(measure_kvrocks(arguments.kvrocks, count))
    print("| documents | " + " | ".join(f"{count:,}" for count in arguments.documents) + " |")
    for name in columns[0]:
        print(f"| {name} | " + " | ".join(f"{column[name]:.2f}" for column in columns) + " |")


if __name__ == "__main__":
    main()

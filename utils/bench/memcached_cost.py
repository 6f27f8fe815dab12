#!/usr/bin/env python3
"""What memcached-port costs beside memcached: CPU time for a get and a set, and memory for an item.

utils/bench/memcached_cost.py [--ours SERVER] [--items 1000000] [--value-size 100] [--requests 200000] [--rounds 5]

Both servers have one worker thread and take turns on one core; this program has another. CPU time is that of all threads,
user and system, and Torc does not spin. 50 connections send a pipeline each, and then read the replies. Memory is the growth of
the resident set. Keys have 16 bytes.
"""
import argparse
import contextlib
import os
import random
import socket
import statistics
import struct
import subprocess
import sys
import time
from collections.abc import Callable, Iterator
from typing import NamedTuple

from suite.cpu_time import threads_cpu_ns
from suite.process import WITHOUT_SPINNING, Failure, Server, free_port, in_turn

CONNECTIONS = 50
NAMES = ("Torc", "memcached")


class Running(NamedTuple):
    pid: int
    port: int


class Request(NamedTuple):
    """How it is written for a key, and the size of its reply."""
    write: Callable[[bytes], bytes]
    reply_bytes: int


def requests_for(value: bytes) -> dict[str, Request]:
    size = b"%d" % len(value)

    def binary(opcode: int, key: bytes, extras: bytes = b"", body: bytes = b"") -> bytes:
        return struct.pack(">BBHB3xI12x", 0x80, opcode, len(key), len(extras), len(extras + key + body)) + extras + key + body
    return {
        "text set": Request(lambda key: b"set %s 0 0 %s\r\n%s\r\n" % (key, size, value), 8),
        "text get": Request(lambda key: b"get %s\r\n" % key, 34 + len(size + value)),
        "meta set": Request(lambda key: b"ms %s %s F1 T86400\r\n%s\r\n" % (key, size, value), 4),
        "meta get": Request(lambda key: b"mg %s v f\r\n" % key, 10 + len(size + value)),
        "binary set": Request(lambda key: binary(1, key, struct.pack(">II", 1, 86400), value), 24),
        "binary get": Request(lambda key: binary(0, key), 28 + len(value)),
    }


@contextlib.contextmanager
def started(name: str, ours: str, core: int) -> Iterator[Running]:
    port = free_port()
    if name == "Torc":
        with Server(name, os.path.abspath(ours), WITHOUT_SPINNING, f"--threads 1 --memcached-port {port}", core) as server:
            yield Running(server.pid, port)
        return
    command = ["taskset", "-c", str(core), "memcached", "-l", "127.0.0.1", "-p", str(port), "-t", "1", "-m", "16384"]
    with subprocess.Popen(command + (["-u", "root"] if os.geteuid() == 0 else [])) as process:
        try:
            for _ in range(1000):
                with socket.socket() as probe:
                    if probe.connect_ex(("127.0.0.1", port)) == 0:
                        break
                time.sleep(0.01)  # one step of a bounded poll
            yield Running(process.pid, port)
        finally:
            process.kill()


def cpu_ns_per_request(server: Running, request: Request, numbers: list[int], pipeline: int) -> float:
    pipelines = [b"".join(request.write(b"key:%012d" % number) for number in numbers[at:at + pipeline])
                 for at in range(0, len(numbers) - pipeline + 1, pipeline)]
    with contextlib.ExitStack() as stack:
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", server.port), 10)) for _ in range(CONNECTIONS)]
        readers = [stack.enter_context(link.makefile("rb")) for link in links]
        before_ns = threads_cpu_ns(server.pid)
        for at in range(0, len(pipelines), CONNECTIONS):
            turn = pipelines[at:at + CONNECTIONS]
            for link, requests in zip(links, turn):
                link.sendall(requests)
            for reader in readers[:len(turn)]:
                replies = reader.read(pipeline * request.reply_bytes)
                last = replies[-request.reply_bytes:]
                if not last.startswith((b"STORED", b"VA", b"HD")) and (last[:1], last[6:8]) != (b"\x81", b"\0\0"):
                    raise Failure(f"an unexpected reply: {replies[:200]!r}")
        spent_ns = threads_cpu_ns(server.pid) - before_ns
    return spent_ns / (len(pipelines) * pipeline)


def resident_bytes(server: Running) -> int:
    """Without the pages of its program."""
    with open(f"/proc/{server.pid}/statm", encoding="ascii") as file:
        _, resident, of_files = map(int, file.read().split()[:3])
    return (resident - of_files) * os.sysconf("SC_PAGE_SIZE")


def row(what: str, figures: dict[str, float]) -> str:
    ours, peer = (figures[name] for name in NAMES)
    return f"| {what} | {ours:,.0f} | {peer:,.0f} | {ours / peer:.2f} |"


def measure(options: argparse.Namespace, protocol: str, core: int) -> None:
    requests = requests_for(b"v" * options.value_size)
    rng = random.Random(1)
    items = options.items // 100 * 100
    with contextlib.ExitStack() as stack:
        servers = {name: stack.enter_context(started(name, options.ours, core)) for name in NAMES}
        grown = {}
        for name, server in servers.items():
            before_bytes = resident_bytes(server)
            cpu_ns_per_request(server, requests[f"{protocol} set"], list(range(items)), 100)
            grown[name] = (resident_bytes(server) - before_bytes) / items
        print(row(f"{protocol}: bytes for an item", grown), flush=True)
        for kind in (f"{protocol} get", f"{protocol} set"):
            for pipeline in (1, 16):
                costs: dict[str, list[float]] = {name: [] for name in NAMES}
                for _, name in in_turn(options.rounds, NAMES):
                    numbers = rng.choices(range(items), k=options.requests // (4 if pipeline == 1 else 1))
                    costs[name].append(cpu_ns_per_request(servers[name], requests[kind], numbers, pipeline))
                medians = {name: statistics.median(costs[name]) for name in NAMES}
                print(row(f"{kind}, pipeline {pipeline}: ns", medians), flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ours", default="build/bench/src/torc-server")
    parser.add_argument("--items", type=int, default=1_000_000)
    parser.add_argument("--value-size", type=int, default=100)
    parser.add_argument("--requests", type=int, default=200_000, help="of one measurement; a quarter without a pipeline")
    parser.add_argument("--rounds", type=int, default=5)
    options = parser.parse_args()
    cores = sorted(os.sched_getaffinity(0))
    os.sched_setaffinity(0, {cores[-1]})
    print("Text items are bare, meta items have flags and a TTL, and binary ones a CAS value as well.\n")
    print("| | Torc | memcached | ratio |\n|---|---|---|---|")
    for protocol in ("text", "meta", "binary"):
        measure(options, protocol, cores[0])


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))

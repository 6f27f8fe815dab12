#!/usr/bin/env python3
"""What indexes cost: memory, building, writes and queries, and how long other clients wait meanwhile.

utils/bench/search_cost.py SERVER [--documents 100000 1000000]

One server with one thread. A document is a hash with eight words of 5,000, a tag that ten documents share, and a number. CPU is
the server's, for pipelined requests. The wait is the 99.9th percentile of another client's PINGs.
"""
import argparse
import concurrent.futures
import os
import random
import sys
import time
from collections.abc import Callable, Iterable

from cluster_cost import cpu_s

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client  # noqa: E402
from server_under_test import Server  # noqa: E402

Words = tuple[object, ...]
REQUESTS = 20_000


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


def wait_of_others_ms(port: int, work: Callable[[], object]) -> float:
    other = Client(port, 600)
    waits: list[float] = []
    with concurrent.futures.ThreadPoolExecutor(1) as pool:
        running = pool.submit(work)
        while not waits or not running.done():
            began = time.monotonic()
            other.call("PING")
            waits.append(time.monotonic() - began)
        running.result()
    other.close()
    return sorted(waits)[len(waits) * 999 // 1000] * 1000


def measure(server: Server, count: int) -> dict[str, float]:
    link, rng = Client(server.port, 600), random.Random(1)

    def cost_us(make: Callable[[int], Words], requests: int = REQUESTS) -> float:
        before = cpu_s([server.process.pid])
        pipelined(link, (make(rng.randrange(count - 10)) for _ in range(requests)))
        return (cpu_s([server.process.pid]) - before) / requests * 1e6

    pipelined(link, (document(rng, number) for number in range(count)))
    figures = {"HSET without an index, µs": cost_us(lambda number: document(rng, number))}
    bytes_before, cpu_before = used_bytes(link), cpu_s([server.process.pid])
    link.call("FT.CREATE", "i", "SCHEMA", "text", "TEXT", "tag", "TAG", "n", "NUMERIC")
    everything = ("FT.SEARCH", "i", "*", "SORTBY", "tag")
    figures["others wait while it is built, ms"] = wait_of_others_ms(server.port, lambda: link.call(*everything))
    figures["building, with those PINGs, µs a document"] = (cpu_s([server.process.pid]) - cpu_before) / count * 1e6
    figures["index, bytes a document"] = (used_bytes(link) - bytes_before) / count
    figures["HSET of all fields, µs"] = cost_us(lambda number: document(rng, number))
    figures["tag query, ten results, µs"] = cost_us(lambda number: ("FT.SEARCH", "i", f"@tag:{{t{number // 10}}}"))
    figures["range query, ten results, µs"] = cost_us(lambda number: ("FT.SEARCH", "i", f"@n:[{number} {number + 9}]"))
    figures["one word, the best ten, µs"] = cost_us(lambda number: ("FT.SEARCH", "i", f"word{number % 5000}"), 2000)
    figures["others wait while all are sorted, ms"] = wait_of_others_ms(server.port, lambda: pipelined(link, [everything] * 3))
    return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--documents", type=int, nargs="+", default=[100_000, 1_000_000])
    arguments = parser.parse_args()
    columns = []
    for count in arguments.documents:
        server = Server(os.path.abspath(arguments.server), "--threads", "1")
        try:
            columns.append(measure(server, count))
        finally:
            server.stop()
    print("| documents | " + " | ".join(f"{count:,}" for count in arguments.documents) + " |")
    for name in columns[0]:
        print(f"| {name} | " + " | ".join(f"{column[name]:.1f}" for column in columns) + " |")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""What JSON costs: memory beside the compact text, and instructions of reads and writes as callgrind counts them.

utils/bench/json_cost.py --server PATH [--memory-only]

The goals: memory of at most the text's size from 1 KB; JSON.GET of a path at most twice HGET; and a change of one field as cheap
in a document of 10 MB as in a small one.
"""
import argparse
import contextlib
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Iterator, Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client, node_port  # noqa: E402
from instructions_guard import CLIENTS, NUMBER, REQUESTS, callgrind, counted, load, mark, with_slow_clock  # noqa: E402

CHANCE = random.Random(1)


def text_of(value: object) -> str:
    return json.dumps(value, separators=(",", ":"))


def record(number: int) -> dict[str, object]:
    return {"id": number, "name": f"customer {number}", "active": number % 2 == 0, "balance": CHANCE.randrange(10**6) / 100,
            "tags": ["new", "paid"], "address": {"city": "Lisbon", "zip": "1100-148"}, "visits": 7, "note": None}


# Each makes a document of so many parts.
SHAPES: dict[str, Callable[[int], object]] = {
    "records": lambda count: [record(i) for i in range(count)],
    "doubles": lambda count: [CHANCE.random() for _ in range(count)],
    "long strings": lambda count: ["x" * CHANCE.randrange(100, 300) for _ in range(count)],
    "wide object": lambda count: {f"name:{i}": i for i in range(count)},
}


@contextlib.contextmanager
def running(command: Sequence[str], folder: str,
            env: dict[str, str] | None = None) -> Iterator[tuple[subprocess.Popen[bytes], int]]:
    port = node_port()
    process = subprocess.Popen([*command, "--port", str(port), "--bind", "127.0.0.1", "--dir", folder, "--save", "", "--hz", "1",
                                "--threads", "1"], stdout=subprocess.DEVNULL, env=env)
    try:
        end = time.monotonic() + 60
        while subprocess.run(["redis-cli", "-e", "-p", str(port), "GET", "k"], check=False, capture_output=True).returncode != 0:
            if process.poll() is not None or time.monotonic() > end:
                raise SystemExit("error: the server does not start")
            time.sleep(0.1)  # one step of a bounded poll
        yield process, port
    finally:
        process.terminate()
        process.wait()


def report_memory(server: str, folder: str) -> None:
    sizes = (1_000, 3_000, 10_000, 100_000, 1_000_000)
    print(f"{'MEMORY USAGE / text':22}" + "".join(f"{size:10}" for size in sizes))
    with running([server], folder) as (_, port):
        client = Client(port, timeout_s=60)
        for name, make in SHAPES.items():
            part_bytes = len(text_of(make(200))) / 200
            ratios = []
            for size in sizes:
                # Several sizes, so that no one size class of the allocator decides.
                texts = [text_of(make(round(size * factor / part_bytes))) for factor in (1, 1.1, 1.2, 1.3)]
                used = 0
                for text in texts:
                    client.call("JSON.SET", "k", "$", text)
                    used += client.call("MEMORY", "USAGE", "k")
                ratios.append(used / sum(map(len, texts)))
            print(f"{name:22}" + "".join(f"{ratio:10.2f}" for ratio in ratios), flush=True)


def report_instructions(server: str, folder: str) -> None:
    commands = {
        "HGET": ["HGET", "hash", "name"],
        "JSON.GET $.name": ["JSON.GET", "one", "$.name"],
        "JSON.GET $.address.city": ["JSON.GET", "one", "$.address.city"],
        "JSON.GET, 1 of 6,000 members": ["JSON.GET", "wide", f"$.{NUMBER}"],
        "JSON.SET of a field, 150 bytes": ["JSON.SET", "one", "$.name", f'"{NUMBER}"'],
        "JSON.SET of a field, 4 KB": ["JSON.SET", "few", "$[15].name", f'"{NUMBER}"'],
        "JSON.SET of a field, 100 KB": ["JSON.SET", "some", "$[350].name", f'"{NUMBER}"'],
        "JSON.SET of a field, 10 MB": ["JSON.SET", "many", "$[35000].name", f'"{NUMBER}"'],
    }
    with running([*callgrind(folder), server], folder, with_slow_clock(folder)) as (process, port):
        clients = [Client(port, timeout_s=60) for _ in range(CLIENTS)]
        clients[0].call("HSET", "hash", *(word for name, value in record(1).items() for word in (name, str(value))))
        documents = {"one": record(1), "few": SHAPES["records"](28), "some": SHAPES["records"](700),
                     "many": SHAPES["records"](70_000), "wide": {f"{i:012}": i for i in range(6_000)}}
        for key, value in documents.items():
            clients[0].call("JSON.SET", key, "$", text_of(value))
        for command in commands.values():
            clients[0].call(*(word.replace(NUMBER, "0" * 12) for word in command))
            mark(port)
            load(process, clients, command, CHANCE)
            mark(port)
    counts = [total // REQUESTS for total in counted(folder)[1::2]]
    print(f"\n{'':32}instructions   / HGET")
    for name, count in zip(commands, counts, strict=True):
        print(f"{name:32}{count:12}{count / counts[0]:9.2f}")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--memory-only", action="store_true", help="needs no valgrind")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="json-cost-") as folder:
        report_memory(os.path.abspath(options.server), folder)
        if not options.memory_only:
            report_instructions(os.path.abspath(options.server), folder)


if __name__ == "__main__":
    main()

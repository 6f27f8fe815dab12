#!/usr/bin/env python3
"""The CPU time of each hot command at pipeline 16, beside redis-server.

utils/bench/hot_commands.py SERVER [--redis redis-server] [--rounds 5] [--only LCS ...] [--load PATH] [--bare PATH]

`load` sends from 50 clients on one core, and the servers have the other. Rounds alternate, and the medians count. The bare
responder gets the same requests and says +OK: no server can be cheaper, so it bounds the ratio.
Transactions and messages to subscribers are measured by compare.py sessions.
"""
import argparse
import json
import os
import random
import statistics
import subprocess
import sys
import time

import instructions_guard
from instructions_guard import NUMBER
from suite.cpu_time import threads_cpu_ns

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from free_ports import free_port  # noqa: E402
from replicas import Node  # noqa: E402

TOOLS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "build", "bench", "utils", "bench")
KEYS = 100_000
# With how many requests a round. In this order: some find what those before them have written.
COMMANDS: dict[str, tuple[list[str], int]] = {name: (words, 200_000) for name, words in instructions_guard.COMMANDS.items()} | {
    "SPOP": (["SPOP", f"set:{NUMBER}"], 200_000),
    "LRANGE of 100": (["LRANGE", "words", "0", "99"], 50_000),
    "ZRANGE of 100": (["ZRANGE", "ranks", "0", "99"], 50_000),
    "LCS of 1,000 bytes": (["LCS", "text:1", "text:2"], 200),
    "SORT ALPHA of 1,000": (["SORT", "words", "ALPHA"], 2000),
}


def fill(node: Node) -> None:
    chance = random.Random(1)
    words = [f"user:{chance.randrange(1 << 40):x}" for _ in range(1000)]
    node.ask("RPUSH", "words", *words)
    node.ask("ZADD", "ranks", *[part for rank, word in enumerate(words) for part in (rank, word)])
    for key in ("text:1", "text:2"):
        node.ask("SET", key, "".join(chance.choices("abcdefghijklmnopqrstuvwxyz ", k=1000)))


def cost_ns(load: str, server: tuple[int, int], words: list[str], requests: int, seed: int) -> float:
    """`server`: its port and its process."""
    port, pid = server
    line = " ".join(word.replace(NUMBER, "__number__").replace(" ", "\t") for word in words)
    before_ns = threads_cpu_ns(pid)
    report = subprocess.run(["taskset", "-c", "0", load, "--port", str(port), "--pipeline", "16", "--connections",
                             str(min(50, requests // 64)), "--requests", str(requests), "--keys", str(KEYS), "--seed", str(seed),
                             "--command", line], check=True, stdout=subprocess.PIPE).stdout
    return (threads_cpu_ns(pid) - before_ns) / int(json.loads(report)["requests"])


def start_bare(program: str, port: int) -> subprocess.Popen[bytes]:
    process = subprocess.Popen([program, "--port", str(port)], stdout=subprocess.DEVNULL)
    while subprocess.run(["redis-cli", "-p", str(port), "PING"], check=False, capture_output=True).returncode != 0:
        if process.poll() is not None:
            raise SystemExit("error: the bare responder does not start")
        time.sleep(0.05)  # one step of a poll that its start or its end ends
    return process


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", nargs="+", default=[""], help="beginnings of names")
    parser.add_argument("--load", default=os.path.join(TOOLS, "load"))
    parser.add_argument("--bare", default=os.path.join(TOOLS, "bare_responder"))
    options = parser.parse_args()
    bare_port = free_port()
    bare = start_bare(options.bare, bare_port)
    nodes = [Node(os.path.abspath(options.server)), Node(options.redis)]
    try:
        for node in nodes:
            node.start()
            fill(node)
        servers = [*((node.port, node.process.pid) for node in nodes), (bare_port, bare.pid)]
        for _, pid in servers:
            os.sched_setaffinity(pid, {1})
        print("| command | Torc, ns | redis-server, ns | ratio | the bare responder's ratio |\n|---|---|---|---|---|")
        for name, (words, requests) in COMMANDS.items():
            if not name.startswith(tuple(options.only)):
                continue
            rounds = [[cost_ns(options.load, server, words, requests, seed + 1) for server in servers]
                      for seed in range(options.rounds)]
            ours, theirs, _ = (statistics.median(of_server) for of_server in zip(*rounds))
            ratio, bound = (statistics.median(costs[1] / costs[side] for costs in rounds) for side in (0, 2))
            print(f"| {name} | {ours:,.0f} | {theirs:,.0f} | {ratio:.1f} | {bound:.1f} |", flush=True)
    finally:
        bare.kill()
        bare.wait()
        for node in nodes:
            node.end()


if __name__ == "__main__":
    main()

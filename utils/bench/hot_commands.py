#!/usr/bin/env python3
"""The CPU time of each hot command at pipeline 16, beside redis-server.

utils/bench/hot_commands.py SERVER [--redis redis-server] [--rounds 5] [--only LCS ...]

redis-benchmark sends from 50 clients on one core, and the servers have the other. Rounds alternate, and the medians count.
Transactions and messages to subscribers are measured by compare.py sessions.
"""
import argparse
import os
import random
import statistics
import subprocess
import sys

import instructions_guard
from instructions_guard import NUMBER
from suite.cpu_time import threads_cpu_ns

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from replicas import Node  # noqa: E402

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


def cost_ns(node: Node, words: list[str], requests: int) -> float:
    def calls() -> int:
        return int(node.info("commandstats").get(f"cmdstat_{words[0].lower()}", "calls=0").split(",")[0].split("=")[1])
    before_calls, before_ns = calls(), threads_cpu_ns(node.process.pid)
    subprocess.run(["taskset", "-c", "0", "redis-benchmark", "-p", str(node.port), "-P", "16", "-c", str(min(50, requests // 64)), "-n",
                    str(requests), "-r", str(KEYS), "-q", *words], check=True, stdout=subprocess.DEVNULL)
    return (threads_cpu_ns(node.process.pid) - before_ns) / (calls() - before_calls)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--only", nargs="+", default=[""], help="beginnings of names")
    options = parser.parse_args()
    nodes = [Node(os.path.abspath(options.server)), Node(options.redis)]
    try:
        for node in nodes:
            node.start()
            os.sched_setaffinity(node.process.pid, {1})
            fill(node)
        print("| command | Torc, ns | redis-server, ns | ratio |\n|---|---|---|---|")
        for name, (words, requests) in COMMANDS.items():
            if not name.startswith(tuple(options.only)):
                continue
            rounds = [[cost_ns(node, words, requests) for node in nodes] for _ in range(options.rounds)]
            ours, theirs = (statistics.median(of_server) for of_server in zip(*rounds))
            ratio = statistics.median(of_theirs / of_ours for of_ours, of_theirs in rounds)
            print(f"| {name} | {ours:,.0f} | {theirs:,.0f} | {ratio:.1f} |", flush=True)
    finally:
        for node in nodes:
            node.end()


if __name__ == "__main__":
    main()

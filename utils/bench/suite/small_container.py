"""What clients wait, by the clock, while the log is rewritten and all of the server's threads share one core."""

import argparse
import statistics
import threading
import time

from .process import Bench, Server, in_turn, note
from .report import print_table

HELP = "latency during BGREWRITEAOF under writes, all threads of the server on one core; and without a rewrite"
LOG = "--appendonly yes --auto-aof-rewrite-percentage 0"
LOOK_S = 0.1


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.set_defaults(rounds=3, seconds=8)
    parser.add_argument("--millions", type=float, default=5)
    parser.add_argument("--rate", type=float, default=40_000, help="SETs offered per second (default 40000)")
    parser.add_argument("--pipeline", type=int, default=16)
    parser.add_argument("--servers", nargs="+", choices=("ours", "peer"), default=["ours", "peer"])


def run(bench: Bench, options: argparse.Namespace) -> dict[str, list[dict[str, float]]]:
    keys = int(options.millions * 1_000_000)
    rounds: dict[str, list[dict[str, float]]] = {}
    for name in options.servers:
        with bench.start(name, extra=LOG, ready_s=60) as server:
            bench.fill(server, keys)
            for _, kind in in_turn(options.rounds, ("quiet", "rewriting")):
                with Rewrites(server, kind == "rewriting") as rewrites:
                    report = bench.load(server, mix="SET=1", keys=keys, rate=options.rate, pipeline=options.pipeline,
                                        seconds=options.seconds, warmup=0.5)
                result = {**report["latency_us"], "rewrites": rewrites.count, "memory": rewrites.memory_ratio}
                note(f"{name}, {kind}: {result}")
                rounds.setdefault(f"{name}, {kind}", []).append(result)
    columns = ("p50", "p99", "p999", "max", "rewrites", "memory")
    print_table("Waiting, in µs: medians of the rounds (memory: the server's peak against before, without children)", ("", *columns),
                [(name, *(statistics.median(result[column] for result in results) for column in columns))
                 for name, results in rounds.items()])
    return rounds


class Rewrites:
    """While the block runs one rewrite follows the other, if `wanted`; its end waits for that of the last."""

    def __init__(self, server: Server, wanted: bool) -> None:
        self.server, self.wanted = server, wanted
        self.count = 0
        self.memory_ratio = 1.0
        self.over = threading.Event()
        self.thread = threading.Thread(target=self.run)

    def __enter__(self) -> "Rewrites":
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.over.set()
        self.thread.join()

    def run(self) -> None:
        before = self.server.rss_bytes()
        while True:
            is_idle = b"aof_rewrite_in_progress:0" in self.server.command("INFO persistence", timeout_s=60)
            if is_idle and self.over.is_set():
                return
            if is_idle and self.wanted:
                self.server.command("BGREWRITEAOF", timeout_s=60)
                self.count += 1
            self.memory_ratio = max(self.memory_ratio, self.server.rss_bytes() / before)
            time.sleep(LOOK_S)  # one step of a poll that the load ends

#!/usr/bin/env python3
"""What a replica costs its primary: the first copy, and each write from then on.

utils/bench/replication_cost.py SERVER [--redis redis-server] [--keys 1000000] [--rounds 5] [--requests 2000000] [--load 0]

Both servers hold the same keys with values of 100 bytes, and get a replica of their own kind: `copy` is the time until that
follows, `memory` the primary's peak meanwhile, its children's included, against before, and `stall` the most CPU time that its
serving thread spent while a PING waited (probe.h); `control` is the same for as long again (10 s at most), once the replica follows.
With --load so many writes a second go on. Then redis-benchmark writes from 50
clients, pipeline 16, with and without the replica: the primary's CPU time per SET. Rounds alternate, and the medians count.
"""
import argparse
import os
import random
import statistics
import subprocess
import sys
import threading
import time
from dataclasses import dataclass, field

from cluster_loads import load

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from link import Link  # noqa: E402
from replicas import Node, await_that  # noqa: E402

CONTROL_S_MAX = 10
TICKS_PER_S = os.sysconf("SC_CLK_TCK")


def family(pid: int) -> list[int]:
    """A process and its children."""
    try:
        with open(f"/proc/{pid}/task/{pid}/children", encoding="ascii") as file:
            return [pid, *map(int, file.read().split())]
    except OSError:
        return [pid]


def memory_mb(pid: int) -> float:
    total = 0
    for member in family(pid):
        try:
            with open(f"/proc/{member}/smaps_rollup", encoding="ascii") as file:
                total += next(int(line.split()[1]) for line in file if line.startswith("Pss:"))
        except (OSError, StopIteration):  # it has just ended
            pass
    return total / 1024


class Peak(threading.Thread):
    """Looks at the memory until it is told to end."""

    def __init__(self, pid: int) -> None:
        super().__init__(daemon=True)
        self.pid = pid
        self.highest_mb = 0.0
        self.done = threading.Event()

    def run(self) -> None:
        while not self.done.wait(0.02):
            self.highest_mb = max(self.highest_mb, memory_mb(self.pid))


class Load(threading.Thread):
    """Writes to keys that there are, so many a second."""

    BATCH = 50

    def __init__(self, node: Node, keys: int, per_s: int) -> None:
        super().__init__(daemon=True)
        self.node, self.keys, self.per_s = node, keys, per_s
        self.done = threading.Event()

    def run(self) -> None:
        link = Link(self.node.port)
        begun, sent = time.monotonic(), 0
        while not self.done.is_set():
            values = [word for _ in range(self.BATCH) for word in (f"key:{random.randrange(self.keys)}", "w" * 100)]
            link.ask("MSET", *values)
            sent += self.BATCH
            self.done.wait(max(0.0, sent / self.per_s - (time.monotonic() - begun)))


@dataclass
class Figures:
    copy_s: list[float] = field(default_factory=list)
    memory: list[float] = field(default_factory=list)
    stall_ms: list[float] = field(default_factory=list)
    control_ms: list[float] = field(default_factory=list)
    alone_us: list[float] = field(default_factory=list)
    followed_us: list[float] = field(default_factory=list)


class Contestant:
    def __init__(self, binary: str, keys: int) -> None:
        self.binary = binary
        self.keys = keys
        self.figures = Figures()
        self.primary = Node(binary)
        self.primary.start()
        self.primary.ask("DEBUG", "POPULATE", keys, "key", 100)

    def cpu_s(self) -> float:
        with open(f"/proc/{self.primary.process.pid}/stat", encoding="ascii") as file:
            fields = file.read().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / TICKS_PER_S

    def set_us(self, requests: int) -> float:
        before = self.cpu_s()
        subprocess.run(["redis-benchmark", "-p", str(self.primary.port), "-t", "set", "-n", str(requests), "-r", "100000", "-d",
                        "100", "-P", "16", "-q"], check=True, stdout=subprocess.DEVNULL)
        time.sleep(0.2)  # what is still under way to the replica costs as well
        return (self.cpu_s() - before) / requests * 1e6

    def round(self, requests: int, load_per_s: int) -> None:
        self.figures.alone_us.append(self.set_us(requests))
        replica = Node(self.binary)
        try:
            replica.start()
            before_mb = memory_mb(self.primary.process.pid)
            peak = Peak(self.primary.process.pid)
            watchers: list[Peak | Load] = [peak]
            if load_per_s > 0:
                watchers.append(Load(self.primary, self.keys, load_per_s))
            for watcher in watchers:
                watcher.start()
            with load(self.primary, 1, 0, 1, [self.primary]) as probe:
                begun = time.monotonic()
                replica.ask("REPLICAOF", "127.0.0.1", self.primary.port)
                await_that(lambda: replica.info()["master_link_status"] == "up", replica.told, 600)
                self.figures.copy_s.append(time.monotonic() - begun)
            highest_mb = peak.highest_mb
            with load(self.primary, 1, 0, 1, [self.primary]) as control:
                time.sleep(min(self.figures.copy_s[-1], CONTROL_S_MAX))  # the length of the run
            self.figures.control_ms.append(control["stall_ms"])
            for watcher in watchers:
                watcher.done.set()
                watcher.join()
            self.figures.memory.append(highest_mb / before_mb)
            self.figures.stall_ms.append(probe["stall_ms"])
            self.figures.followed_us.append(self.set_us(requests))
        finally:
            replica.end()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=5)
    parser.add_argument("--requests", type=int, default=2_000_000)
    parser.add_argument("--load", type=int, default=0)
    options = parser.parse_args()
    contestants = [Contestant(os.path.abspath(options.server), options.keys), Contestant(options.redis, options.keys)]
    try:
        for _ in range(options.rounds):
            for contestant in contestants:
                contestant.round(options.requests, options.load)
    finally:
        for contestant in contestants:
            contestant.primary.end()
    print(f"{'':12}{'copy s':>10}{'memory':>10}{'stall ms':>10}{'control':>10}{'µs/SET':>10}{'followed':>10}{'ratio':>10}")
    for name, contestant in zip(("Torc", "redis-server"), contestants):
        figures = contestant.figures
        ratio = statistics.median(b / a for a, b in zip(figures.alone_us, figures.followed_us))
        medians = [statistics.median(values) for values in (figures.copy_s, figures.memory, figures.stall_ms, figures.control_ms,
                                                            figures.alone_us, figures.followed_us)]
        print(f"{name:12}" + "".join(f"{value:10.2f}" for value in (*medians, ratio)))
        print(f"{'  worst':32}{max(figures.stall_ms):10.2f}{max(figures.control_ms):10.2f}")


if __name__ == "__main__":
    main()

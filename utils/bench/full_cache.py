#!/usr/bin/env python3
"""A cluster of three nodes as a cache that is always full.

utils/bench/full_cache.py SERVER [PART ...] [--megabytes 200] [--threads 1] [--line DIRECTIVE ...]

  writers  values of 200 bytes, 100 KB and 1 MB from many clients, as fast as they go: refusals and memory
  rate     one client warms the cache at a standalone port: its rate when memory is full, and while there is room
  moves    a node is killed and started again, loses its disk, joins and is drained: the share of the keys that stays
  hits     the hit ratio beside a single server's with as many keys, also just after a failover
  large    one value of 400 MB, without maxmemory: memory, and the longest wait of small writes meanwhile
  witness  a million keys with two copies and a witness, against three copies
  comeback a node is killed in a checkpoint, so it begins one when it starts, and returns as a new member; only by name
  soak     values of 100 bytes to 1 MB for --minutes while nodes are killed, replaced, added and drained; only by name.
           With --cgroup, a memory cgroup in which it may make others, each node gets 1.33 times its maxmemory and 20 MB.

`used` is the most that INFO told of any node, asked 50 times a second, and `resident` the kernel's peak, both as parts
of maxmemory.
"""
import argparse
import itertools
import multiprocessing
import os
import random
import sys
import threading
import time
from typing import Any, Callable

from cluster_footprint import SETTLE_S, resident_mb

import waiting

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cache_load import MB, Pipelines, UsedMemory, key_count, peak_resident_bytes, run_all  # noqa: E402
from cache_load import slot_of, used_bytes, write  # noqa: E402
from cluster_under_test import Client, Cluster, Node  # noqa: E402
from free_ports import free_port  # noqa: E402

PATIENCE_S = 600
PARTITION_SLOTS = 16


class Run:
    """Within `with`: a running cluster."""

    def __init__(self, options: argparse.Namespace, *lines: str, count: int = 3, is_cache: bool = True) -> None:
        self.limit = options.megabytes * MB
        cache = [f"maxmemory {self.limit}", "maxmemory-policy allkeys-lru"] if is_cache else []
        self.cluster = Cluster(options.server, count, [*cache, *options.line, *lines], (options.threads,))
        self.used = UsedMemory(self.cluster)
        self.resident = 0

    def __enter__(self) -> "Run":
        self.cluster.start()
        self.cluster.wait_placed(PATIENCE_S)
        return self

    def __exit__(self, *_: object) -> None:
        self.cluster.stop()

    def measure(self, name: str, work: Callable[[], Any]) -> None:
        began = time.monotonic()
        with UsedMemory(self.cluster) as used:
            result = work()
        resident = max(peak_resident_bytes(node) for node in self.cluster.running())
        print(f"{name}: {result}, {time.monotonic() - began:.1f} s, used {used.peak_bytes / self.limit:.3f}, "
              f"resident {resident / self.limit:.2f}", flush=True)

    def fill(self, share: float, goes_on: Callable[[int], bool] = lambda _: True) -> dict[str, int]:
        return dict(write(self.cluster, share * self.limit, lambda: 32_000, 3, 8, goes_on=goes_on))

    def measure_move(self, name: str, change: Callable[[], None]) -> None:
        def work() -> str:
            before = key_count(self.cluster)
            change()
            self.cluster.wait_placed(PATIENCE_S)
            time.sleep(2)  # evictions would come in this time
            return f"{key_count(self.cluster) / before:.3f} of {before} keys"
        self.measure(name, work)

    def join(self) -> Node:
        node = self.cluster.add()
        node.options = ["--cluster-nodes", "", "--cluster-join", f"127.0.0.1:{self.cluster.running()[0].port}"]
        return node

    def drain(self, node: Node) -> None:
        waiting.drain(node)
        node.kill()


def rate(options: argparse.Namespace) -> None:
    for size, depth in ((1000, 100), (10_000, 500), (100_000, 50), (1_000_000, 4)):
        run, port = Run(options), free_port()
        run.cluster.nodes[0].options += ["--standalone-port", str(port)]
        with run:
            link, serial, value = Client(port, PATIENCE_S), itertools.count(), os.urandom(size)

            def megabytes_per_s(share: float) -> float:
                began, rounds = time.monotonic(), 1 + int(share * run.limit / size / depth)
                for _ in range(rounds):
                    link.send(*[("SET", f"page:{next(serial)}", value) for _ in range(depth)])
                    for _ in range(depth):
                        link.read()
                return rounds * depth * size / MB / (time.monotonic() - began)
            with_room, _, full = megabytes_per_s(0.5), megabytes_per_s(1), megabytes_per_s(2)
            print(f"{depth} x {size} bytes: {with_room:.0f} MB/s with room, {full / with_room:.2f} of that when full")


def writers(options: argparse.Namespace) -> None:
    for size, clients, depth, turns in ((200, 4, 64, 1.2), (100_000, 48, 1, 5), (1_000_000, 24, 1, 5)):
        with Run(options) as run:
            def work() -> str:
                replies = write(run.cluster, turns * run.limit, lambda: size, clients, depth)
                failovers = sum(node.log().count("out of reach") for node in run.cluster.nodes)
                moved = sum(int(node.figures()["cluster_stats_bytes_moved"]) for node in run.cluster.nodes)
                return (f"{dict(replies)}, {key_count(run.cluster)} keys, {failovers} times out of reach, "
                        f"{moved // MB} MB sent again")
            run.measure(f"{clients} clients, {size} bytes", work)


def moves(options: argparse.Namespace) -> None:
    with Run(options) as run:
        last = run.cluster.nodes[-1]
        run.measure("full", lambda: run.fill(2))
        for name, loses_disk in (("restart", False), ("refill", True)):
            last.kill()
            if loses_disk:
                last.wipe()
            run.measure("one node down", lambda: run.fill(0.5))
            run.measure_move(name, last.start)
        joined = run.join()
        run.measure_move("join", joined.start)
        run.measure_move("drain", lambda: run.drain(joined))


def comeback(options: argparse.Namespace) -> None:
    with Run(options, "cluster-replace-after 4") as run:
        last = run.cluster.nodes[-1]
        checkpoint = os.path.join(last.folder, "clusterdir", "temp-base")
        run.measure("full", lambda: run.fill(1.1))
        run.fill(3, lambda _: not os.path.exists(checkpoint))
        last.kill()
        if not os.path.exists(checkpoint):
            raise SystemExit("the node was killed outside of a checkpoint: it needs a disk, and perhaps more megabytes")
        run.measure("one node down", lambda: run.fill(0.5))
        time.sleep(8)  # until the others have given it up
        run.measure_move("comeback", last.start)


def hit_ratio(pipelines: Pipelines, keys: list[str], value: bytes) -> float:
    """Each key is read, and written if it is missing."""
    hit_count = 0
    for first in range(0, len(keys), 500):
        batch = keys[first:first + 500]
        missed = [key for key, reply in zip(batch, pipelines.call([("GETRANGE", key, 0, 0) for key in batch])) if not reply]
        pipelines.call([("SET", key, value) for key in missed])
        hit_count += len(batch) - len(missed)
    return hit_count / len(keys)


def hits(options: argparse.Namespace) -> None:
    value = bytes(4000)
    held = options.megabytes * MB // len(value)
    weights = list(itertools.accumulate(rank ** -0.8 for rank in range(1, 10 * held)))
    chance = random.Random(1)
    warm, steady, *after = ([f"key:{i}" for i in chance.choices(range(len(weights)), cum_weights=weights, k=count * held)]
                            for count in (5, 3, 1, 1, 1))

    def ratios(cluster: Cluster, fail: Callable[[], None]) -> tuple[str, int]:
        pipelines = Pipelines(cluster)
        hit_ratio(pipelines, warm, value)
        before, count = hit_ratio(pipelines, steady, value), key_count(cluster)
        fail()
        later = " ".join(f"{hit_ratio(pipelines, keys, value):.4f}" for keys in after)
        return f"{before:.4f} with {count} keys; then {later}", count

    with Run(options) as run:
        text, count = ratios(run.cluster, run.cluster.nodes[0].kill)
        print(f"cluster, with a failover: {text}", flush=True)
    for name, key_goal in (("the same maxmemory", 0), ("as many keys", count)):
        lines = ["cluster-enabled no", "save ''", "maxmemory-policy allkeys-lru"]
        alone = Cluster(options.server, 1, lines, (1,), has_list=False)
        try:
            alone.start()
            alone.wait_up()
            node = alone.nodes[0]
            Pipelines(alone).call([("SET", f"key:{i}", value) for i in range(key_goal)])
            node.call("CONFIG", "SET", "maxmemory", used_bytes(node) if key_goal else options.megabytes * MB)
            node.call("FLUSHALL")
            print(f"single server, {name}: {ratios(alone, lambda: None)[0]}", flush=True)
        finally:
            alone.stop()


def large(options: argparse.Namespace) -> None:
    size = 400 * MB
    with Run(options, is_cache=False) as run:
        before = max(peak_resident_bytes(node) for node in run.cluster.nodes)
        worst_s = {"its partition": 0.0, "others": 0.0}
        ended = threading.Event()
        small = [f"small:{i}" for i in range(3000)]
        others = [key for key in small if slot_of(key) // PARTITION_SLOTS != slot_of("large") // PARTITION_SLOTS]

        def write_small(name: str, keys: list[str]) -> None:
            pipelines = Pipelines(run.cluster)
            for key in itertools.takewhile(lambda _: not ended.is_set(), itertools.cycle(keys)):
                began = time.monotonic()
                pipelines.call([("SET", key, 1)])
                worst_s[name] = max(worst_s[name], time.monotonic() - began)

        # A process of its own, so that making the request does not hold up the threads that time theirs.
        writer = multiprocessing.Process(target=Pipelines(run.cluster).call, args=([("SET", "large", bytes(size))],))

        def await_copies() -> None:
            writer.join()
            end = time.monotonic() + 30
            while time.monotonic() < end and not all(size < used_bytes(node) < 1.5 * size for node in run.cluster.nodes):
                time.sleep(0.1)  # one step of a bounded poll
            ended.set()

        writer.start()
        run_all([await_copies, lambda: write_small("its partition", ["{large}small"]), lambda: write_small("others", others)])
        peaks = " ".join(f"{(peak_resident_bytes(node) - before) / size:.2f}" for node in run.cluster.nodes)
        waits = ", ".join(f"{seconds:.2f} s in {name}" for name, seconds in worst_s.items())
        print(f"{Pipelines(run.cluster).call([('STRLEN', 'large')])[0] // MB} MB: resident {peaks} times the value; "
              f"a small write waits at most {waits}", flush=True)


def witness(options: argparse.Namespace) -> None:
    sums = []
    for copies in (3, 2):
        with Run(options, f"cluster-copies {copies}", is_cache=False) as run:
            if copies == 2:
                run.cluster.wait_witnesses(PATIENCE_S)
            write(run.cluster, 100 * 1_000_000, lambda: 100, 2, 500)
            time.sleep(SETTLE_S)  # until the groups are silent
            sums.append((sum(used_bytes(node) for node in run.cluster.nodes) / MB,
                         sum(resident_mb(node.process.pid) for node in run.cluster.nodes)))
    for i, name in enumerate(("used", "resident")):
        print(f"{name}: three copies {sums[0][i]:.0f} MB, two and a witness {sums[1][i]:.0f} MB: {sums[1][i] / sums[0][i]:.2f}")


def confine(node: Node, parent: str, limit: int) -> None:
    """Its processes begin in a cgroup of their own."""
    folder = os.path.join(parent, f"torc-{node.port}")
    os.mkdir(folder)
    name = "memory.max" if os.path.exists(os.path.join(folder, "memory.max")) else "memory.limit_in_bytes"
    with open(os.path.join(folder, name), "w", encoding="ascii") as file:
        file.write(str(int(1.33 * limit) + 20 * MB))
    node.enter = ("sh", "-c", 'echo $$ > "$0/cgroup.procs" && exec "$@"', folder)


def expire_together(cluster: Cluster) -> None:
    """Many keys with one deadline, which falls into the following events."""
    pipelines, deadline = Pipelines(cluster), int(time.time()) + 30
    for first in range(0, 200_000, 2000):
        pipelines.call([("SET", f"due:{i}", 1, "EXAT", deadline) for i in range(first, first + 2000)])
    pipelines.close()


def strike(run: Run, chance: random.Random, start: Callable[[Node], None]) -> str:
    """One event; the cluster has three or four nodes before and after it."""
    running = run.cluster.running()
    node = chance.choice(running)
    kind = chance.choice(("kill", "replace", "add" if len(running) == 3 else "drain") * 5 + ("expire",))
    if kind == "expire":
        expire_together(run.cluster)
    elif kind == "add":
        start(run.join())
    elif kind == "drain":
        run.drain(running[-1])
    else:
        run.resident = max(run.resident, peak_resident_bytes(node))
        node.kill()
        if kind == "replace":
            node.wipe()
        time.sleep(chance.uniform(0, 10))  # for so long it is away
        node.start()
    end, is_placed = time.monotonic() + PATIENCE_S, False
    while not is_placed:
        is_placed = run.cluster.is_placed()
        for gone in run.cluster.nodes:
            if gone.process is not None and gone.process.poll() is not None:
                raise RuntimeError(f"{kind}: a node has ended by itself, with {gone.process.returncode}\n{gone.log()[-4000:]}")
        if time.monotonic() > end:
            raise TimeoutError(f"{kind}: the copies do not come to rest\n{run.cluster.states()}")
    return kind


def soak(options: argparse.Namespace) -> None:
    run, chance, ended = Run(options), random.Random(1), threading.Event()

    def start(node: Node) -> None:
        if options.cgroup:
            confine(node, options.cgroup, run.limit)
        node.start()

    def load() -> None:
        began = time.monotonic()
        clients = 6

        def goes_on(written: int) -> bool:
            return not ended.wait(max(began + written * clients / options.rate / MB - time.monotonic(), 0))
        replies = write(run.cluster, float("inf"), lambda: int(10 ** chance.uniform(2, 6)), clients, 4, goes_on=goes_on)
        print(f"replies: {dict(replies)}", flush=True)

    writer = threading.Thread(target=load)
    try:
        for node in run.cluster.nodes:
            start(node)
        run.cluster.wait_placed(PATIENCE_S)
        writer.start()
        end = time.monotonic() + 60 * options.minutes
        with run.used:
            while time.monotonic() < end:
                time.sleep(chance.uniform(5, 15))  # between two events
                kind = strike(run, chance, start)
                run.resident = max(run.resident, *(peak_resident_bytes(node) for node in run.cluster.running()))
                print(f"{time.strftime('%T')} {kind}: {sum(node.call('DBSIZE') for node in run.cluster.running())} keys, "
                      f"used {run.used.peak_bytes / run.limit:.3f}, resident {run.resident / run.limit:.2f}", flush=True)
    finally:
        ended.set()
        if writer.is_alive():
            writer.join()
        run.cluster.stop()
        for node in run.cluster.nodes:
            if node.enter:
                os.rmdir(node.enter[-1])


def main() -> None:
    parts = {part.__name__: part for part in (writers, rate, moves, hits, large, witness, comeback, soak)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("parts", nargs="*", default=list(parts)[:-2])
    parser.add_argument("--megabytes", type=int, default=200)
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--minutes", type=float, default=60)
    parser.add_argument("--rate", type=float, default=20, help="of the soak's writes, in MB a second")
    parser.add_argument("--cgroup")
    parser.add_argument("--line", action="append", default=[])
    options = parser.parse_args()
    options.server = os.path.abspath(options.server)
    for name in options.parts:
        if name not in parts:
            parser.error(f"there is no part {name}")
        parts[name](options)


if __name__ == "__main__":
    main()

#!/usr/bin/python3
"""What it costs to clear a prefix: django-redis's delete_pattern beside a peer, and DELMATCH.

utils/bench/invalidation.py [--ours SERVER] [--peer SERVER] [--keys N] [--rounds N]

Needs Debian's python3-django-redis, and the target cluster_load of the preset bench. A single server has one core, and the
clients the others. The cluster has three nodes of one thread, with a log, on all cores. For delete_pattern the servers take
turns, and the times are medians.
"""
import argparse
import contextlib
import os
import select
import statistics
import sys
import time
from types import SimpleNamespace
from typing import Any

from django.conf import settings  # type: ignore[import]
from django.utils.module_loading import import_string  # type: ignore[import]

from cluster_loads import load
from suite.process import REDIS_STYLE, Failure, Server, in_turn

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "../../redis-tests/support"))
from cluster_under_test import Client  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

RARE = 1000
BATCH = 1000


def fill(port: int, prefix: str, count: int) -> None:
    """With the names that Django gives its keys."""
    with contextlib.closing(Client(port, 60)) as link:
        for start in range(0, count, BATCH):
            numbers = range(start, min(start + BATCH, count))
            link.send(*(("SET", f":1:{prefix}:{number}", "v" * 64) for number in numbers))
            for _ in numbers:
                link.read()


def delete_pattern_s(port: int) -> float:
    fill(port, "rare", RARE)
    cache = import_string("django_redis.cache.RedisCache")(f"redis://127.0.0.1:{port}", {})
    began = time.monotonic()
    if cache.delete_pattern("rare:*") != RARE:
        raise Failure("delete_pattern has missed keys")
    return time.monotonic() - began


def delmatch(port: int, prefix: str, count: int) -> tuple[float, list[float]]:
    """Its seconds, and the milliseconds that each GET of another client has taken meanwhile."""
    with contextlib.closing(Client(port, 600)) as link, contextlib.closing(Client(port, 60)) as other:
        waits_ms: list[float] = []
        began = time.monotonic()
        link.send(("DELMATCH", f":1:{prefix}:*"))
        while not select.select([link.socket], [], [], 0.001)[0]:
            asked = time.monotonic()
            other.call("GET", f"other:{len(waits_ms)}")
            waits_ms.append(1000 * (time.monotonic() - asked))
        if link.read() != count:
            raise Failure("DELMATCH has missed keys")
        return time.monotonic() - began, waits_ms


def held_ms(port: int, servers: list[Any], keys: int) -> str:
    """The CPU time of a serving thread between a PING and its answer (probe.h), during a DELMATCH of all: 99.9 %, worst."""
    fill(port, "page", keys)
    with load(servers[0], 0, 0, 0, servers) as figures, contextlib.closing(Client(port, 600)) as link:
        link.call("DELMATCH", ":1:page:*")
    return f"{figures['stall_p999_ms']:.1f}, {figures['stall_ms']:.1f}"


def measure(ports: dict[str, int], servers: dict[str, list[Any]], keys: int, rounds: int) -> None:
    for port in ports.values():
        fill(port, "page", keys)
    seconds: dict[str, list[float]] = {name: [] for name in ports}
    for _, name in in_turn(rounds, ports):
        seconds[name].append(delete_pattern_s(ports[name]))
    print(f"| | delete_pattern of {RARE:,}, s | times faster | DELMATCH of {RARE:,}, s | of {keys:,}, s | "
          "GET meanwhile: p99, worst, ms | CPU before a PING is answered: p99.9, worst, ms |")
    print("|---|---|---|---|---|---|---|")
    for name, port in ports.items():
        median_s = statistics.median(seconds[name])
        cells = [name, f"{median_s:.2f}", f"{statistics.median(seconds['peer']) / median_s:.0f}", "", "", "", ""]
        if name != "peer":
            fill(port, "rare", RARE)
            few_s, _ = delmatch(port, "rare", RARE)
            all_s, waits_ms = delmatch(port, "page", keys)
            waits_ms = sorted(waits_ms or [0.0])
            cells[3:] = [f"{few_s:.2f}", f"{all_s:.1f}", f"{waits_ms[len(waits_ms) * 99 // 100]:.1f}, {waits_ms[-1]:.1f}",
                         held_ms(port, servers[name], keys)]
        print("| " + " | ".join(cells) + " |", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ours", default="build/bench/src/torc-server")
    parser.add_argument("--peer", default="valkey-server")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    settings.configure()
    ours = os.path.abspath(options.ours)
    with contextlib.ExitStack() as stack:
        cluster = StandaloneCluster(ours, lines=(), threads=(1,))
        stack.callback(cluster.stop)
        cluster.start_placed()
        server_core, *other_cores = sorted(os.sched_getaffinity(0))
        os.sched_setaffinity(0, other_cores or [server_core])
        single = stack.enter_context(Server("ours", ours, REDIS_STYLE, "--threads 1", server_core))
        measure({"peer": stack.enter_context(Server("peer", options.peer, REDIS_STYLE, core=server_core)).port,
                 "one server": single.port, "cluster": cluster.nodes[0].standalone_port},
                {"one server": [SimpleNamespace(port=single.port, process=single)], "cluster": cluster.nodes},
                options.keys, options.rounds)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(f"error: {failure}")

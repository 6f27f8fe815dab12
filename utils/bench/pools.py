#!/usr/bin/env python3
"""What pools do for unmodified frameworks, beside another server that has none (POOLS.md).

utils/bench/pools.py --ours SERVER --peer valkey-server [fills] [sharing] [neighbour]

It needs the libraries that `utils/check clients` installs.
"""
import argparse
import contextlib
import os
import random
import re
import shutil
import subprocess
import sys
import threading
from collections.abc import Callable, Iterator

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "..", "redis-tests", folder) for folder in ("support", "ecosystem")]
from cluster_under_test import Client, ReplyError  # noqa: E402
from libraries import modules, npm_ci  # noqa: E402
from server_under_test import Server  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

RUNNERS = {".py": "/usr/bin/python3", ".rb": "ruby", ".php": "php", ".js": "node"}
READERS = {"Django": ["fill.py"], "Rails": ["fill.rb"], "Laravel": ["fill.php"], "ioredis, grace": ["fill.js"],
           "Rails, shared connections": ["fill.rb", "shared"]}
KEEPERS = {"Sidekiq": ["jobs.rb"], "BullMQ": ["jobs.js", "jobs"], "sessions": ["jobs.js", "sessions"], "Symfony": ["tags.php"]}
FILL_SECONDS = 16
KEPT_COUNT = 1000
LIMIT_MB = 64
# A port, and what kills a node that is not that port's.
Target = tuple[int, Callable[[], None]]


def run(program: str, *words: object) -> str:
    command = [RUNNERS[os.path.splitext(program)[1]], os.path.join(HERE, "pool_clients", program), *map(str, words)]
    return subprocess.run(command, env={**os.environ, "NODE_PATH": modules()}, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                          text=True, timeout=300, check=False).stdout


@contextlib.contextmanager
def single(binary: str, *lines: str) -> Iterator[Target]:
    server = Server(binary, *(word for line in lines for word in ("--" + line).split()))
    try:
        yield server.port, lambda: None
    finally:
        server.stop()


@contextlib.contextmanager
def web_cluster(binary: str, key: str, *lines: str) -> Iterator[Target]:
    """conf/webapp.conf but for its addresses. The node that is killed leads the key."""
    with open(os.path.join(HERE, "..", "..", "conf", "webapp.conf"), encoding="utf-8") as file:
        shipped = re.findall(r"^(?:pool|maxmemory|cluster-(?:copies|durability|on-quorum-loss)).*", file.read(), re.M)
    cluster = StandaloneCluster(binary, lines=(*shipped, *lines), threads=(1,))
    try:
        cluster.start_placed()
        leaders = []
        for node in cluster.nodes:
            with contextlib.suppress(ReplyError):
                node.call("EXISTS", key)
                leaders.append(node)
        yield next(node for node in cluster.nodes if node is not leaders[0]).standalone_port, leaders[0].kill
    finally:
        cluster.stop()


def count_fills(name: str, target: Target, kills: bool) -> str:
    port, kill = target
    timer = threading.Timer(FILL_SECONDS / 2, kill if kills else lambda: None)
    timer.start()
    program, *words = READERS[name]
    out = run(program, port, 200, FILL_SECONDS, *words)
    timer.join()
    times = sorted(map(float, re.findall(r"^fill (\S+)$", out, re.M)))
    if not times or re.search(r"^(?!fill |read |$)", out, re.M):
        raise SystemExit(f"error: {name}: {out[-2000:]}")
    # A value lives for a second, so fills that are further apart than 0.7 s follow different expiries.
    expiries = 1 + sum(later - earlier > 0.7 for earlier, later in zip(times, times[1:]))
    reads = sorted(map(float, re.findall(r"^read (\S+)$", out, re.M)))
    tail = f", p99 {reads[len(reads) * 99 // 100]:.1f} ms" if reads else ""
    return f"{len(times)} ÷ {expiries} = {len(times) / expiries:.2f}{tail}"


def fills(ours: str, peer: str) -> None:
    print("| fills ÷ expiries | the peer | one server | cluster | cluster, the key's leader killed |")
    for name in READERS:
        key = ":1:page" if name == "Django" else "page"
        words = " grace 10" if name.endswith("grace") else " expire-early 50" * (name == "Rails")
        rule = "pool cache db 1 fill-wait 1000" + words
        cells = []
        for setup, kills in ((single(peer), False), (single(ours, rule), False), (web_cluster(ours, key, rule), False),
                             (web_cluster(ours, key, rule), True)):
            with setup as target:
                cells.append(count_fills(name, target, kills))
        print(f"| {name} | {' | '.join(cells)} |", flush=True)


def flood(port: int, first: int, megabytes: int) -> int:
    """Returns how many writes were refused."""
    refused = 0
    with contextlib.closing(Client(port, 60)) as link:
        link.call("SELECT", 1)
        for start in range(first, first + megabytes * 100, 20):
            link.send(*(("SET", f"page:{number}", b"v" * 10486) for number in range(start, start + 20)))
            for _ in range(20):
                try:
                    link.read()
                except ReplyError:
                    refused += 1
    return refused


def share(label: str, target: Target) -> None:
    """The jobs and sessions come when the cache has filled all memory."""
    port, kill = target
    refused = flood(port, 0, 2 * LIMIT_MB)
    outs = {name: run(*words, port, "put", KEPT_COUNT) for name, words in KEEPERS.items()}
    refused += flood(port, 10**6, 9 * LIMIT_MB)
    kill()
    refused += flood(port, 2 * 10**6, 9 * LIMIT_MB)
    cells = []
    for name, words in KEEPERS.items():
        out = run(*words, port, "count", KEPT_COUNT)
        warns = re.search(r"evict|warning", outs[name] + out, re.I)
        cells.append((re.findall(r"^found (\d+)", out, re.M) or ["fails"])[-1] + (", warns" if warns else ""))
    print(f"| {label} | {' | '.join(cells)} | {refused} |", flush=True)


def sharing(ours: str, peer: str) -> None:
    print(f"| of {KEPT_COUNT} | {' | '.join(KEEPERS)} | refused writes of the cache |")
    limit = f"maxmemory {LIMIT_MB}mb"
    for policy in ("allkeys-lru", "noeviction"):
        with single(peer, limit, f"maxmemory-policy {policy}") as target:
            share(f"the peer, {policy}", target)
    with web_cluster(ours, "page", limit) as target:
        share("webapp.conf, a node killed", target)


def hit_percent(port: int, scans: bool) -> float:
    """Reads by Zipf's law over 60,000 values of 1 KB; the neighbour writes two new ones for each."""
    wanted = random.Random(1).choices(range(60_000), [(rank + 1) ** -0.9 for rank in range(60_000)], k=300_000)
    hits = 0
    with contextlib.closing(Client(port, 60)) as link:
        for start in range(0, len(wanted), 100):
            keys = [f"page:{number}" for number in wanted[start:start + 100]]
            missed = [key for key, value in zip(keys, link.call("MGET", *keys)) if value is None]
            hits += 100 - len(missed) if start >= len(wanted) // 2 else 0
            written = missed + [f"scan:{start}:{number}" for number in range(200 if scans else 0)]
            link.send(*(("SET", key, b"v" * 1000) for key in written))
            for _ in written:
                link.read()
    return 100 * hits / (len(wanted) / 2)


def neighbour(ours: str, peer: str) -> None:
    print("| hits | alone | beside a scan |")
    lines = ("maxmemory 32mb", "maxmemory-policy allkeys-lru")
    for label, binary, more in (("the peer", peer, ()), ("a pool of 70 %", ours, ("pool pages prefix page: min 70% max 70%",))):
        cells = []
        for scans in (False, True):
            with single(binary, *lines, *more) as (port, _):
                cells.append(f"{hit_percent(port, scans):.1f} %")
        print(f"| {label} | {' | '.join(cells)} |", flush=True)


def full_path(program: str) -> str:
    return os.path.abspath(shutil.which(program) or program)


def main() -> None:
    cases = {case.__name__: case for case in (fills, sharing, neighbour)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ours", required=True, type=full_path)
    parser.add_argument("--peer", required=True, type=full_path)
    parser.add_argument("cases", nargs="*", metavar="CASE")
    options = parser.parse_args()
    if reason := npm_ci():
        raise SystemExit(f"error: {reason}")
    for name in options.cases or cases:
        cases[name](options.ours, options.peer)


if __name__ == "__main__":
    main()

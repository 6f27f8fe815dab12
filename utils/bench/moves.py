#!/usr/bin/env python3
"""What clients notice, and what it costs, when partitions move between the nodes of a cluster.

utils/bench/moves.py SERVER [wipe] [checkpoint] [restart] [join] [clients] [cost] [large] [link] [--keys 10000000] [--line DIRECTIVE ...]

  wipe     one of three nodes is killed, loses its disk and is filled again, under 50,000 writes a second
  checkpoint  the same writes while the nodes write checkpoints
  restart  each node is stopped and started in turn, under 30,000 requests a second, half of them writes
  join     a fourth node comes, under 30,000 writes and as many reads a second; the same load before and after
  clients  the same while ioredis, node-redis, redis-py and redis-benchmark write, too: their errors
  cost     a node comes while nobody asks: CPU time of all nodes for each key that moves, against SAVE and a start from the file
  large    a sorted set of half as many members as there would be keys moves to a node that has lost its disk
  link     a node comes whose link takes 1 Gbit/s (as root, and not together with others)

`stall` is the CPU time of a node's serving thread between a PING and its answer (probe.h); `pause` the longest that a request
for a partition took which had to be sent to another node; p50, p99 and worst are of all other requests.
TORC_LOAD_SHARE=0.1 offers a tenth of the requests.
"""
import argparse
import glob
import os
import signal
import subprocess
import sys
import time

from cluster_cost import cpu_s
from cluster_loads import ROOT, fill, load
from cluster_under_test import Cluster, ClusterClient, Node
from network_hosts import Hosts, run_in_own_network

PROGRAMS = os.path.join(ROOT, "redis-tests", "ecosystem", "cluster")
sys.path.insert(0, PROGRAMS)
from cluster_clients_test import Program, modules, need_modules  # noqa: E402

PATIENCE_S = 600
CONTROL_S = 30
RECORD_BYTES = 84  # a key and its value as they travel


def show(name: str, figures: dict[str, float]) -> None:
    print(f"{name}: " + ", ".join(f"{what} {value}" for what, value in figures.items() if value or what == "errors"), flush=True)


def bytes_moved(cluster: Cluster) -> int:
    return sum(int(node.figures().get("cluster_stats_bytes_moved", 0)) for node in cluster.running())


def rest(cluster: Cluster) -> None:
    """Until the nodes have nothing to do: filling them leaves each with a new base of its log to write."""
    pids = [node.process.pid for node in cluster.running()]
    end = time.monotonic() + PATIENCE_S
    while time.monotonic() < end:
        before = cpu_s(pids)
        time.sleep(1)  # the length of one measurement
        if cpu_s(pids) - before < 0.15 * len(pids):  # they go on comparing their copies
            return
    raise TimeoutError("the nodes stay busy")


def control(cluster: Cluster, keys: int, sets: int, gets: int, probed: list[Node]) -> None:
    with load(cluster, keys, sets, gets, probed) as figures:
        time.sleep(CONTROL_S)  # the length of the run
    show("  while nothing moves", figures)


def placed_after_s(cluster: Cluster) -> float:
    began = time.monotonic()
    cluster.wait_placed(PATIENCE_S)
    return time.monotonic() - began


def refill(cluster: Cluster, lost: Node, keys: int, sets: int) -> None:
    others = [node for node in cluster.nodes if node is not lost]
    control(cluster, keys, sets, 0, others)
    with load(cluster, keys, sets, 0, others) as figures:
        lost.kill()
        lost.wipe()
        cluster.wait_ok()
        lost.start()
        cluster.wait_up()
        with load(cluster, keys, 0, 1, [lost]) as there:
            seconds = placed_after_s(cluster)
    show(f"  full again after {seconds:.1f} s", {**figures, "stall_there_ms": there["stall_ms"]})


def wipe(cluster: Cluster, keys: int) -> None:
    refill(cluster, cluster.nodes[-1], keys, 50_000)
    print(f"  keys: {sum(node.call('DBSIZE') for node in cluster.nodes)}")


def checkpoint(cluster: Cluster, keys: int) -> None:
    def await_writing(wanted: bool) -> float:
        began = time.monotonic()
        while bool(glob.glob(os.path.join(cluster.folder, "*", "clusterdir", "temp-base*"))) != wanted:
            if time.monotonic() > began + PATIENCE_S:
                raise TimeoutError("no checkpoint begins or ends")
            time.sleep(0.02)  # one step of a bounded poll
        return time.monotonic() - began
    for name, ends_with_one in (("until one begins", True), ("while they are written", False)):
        with load(cluster, keys, 50_000, 0) as figures:
            seconds = await_writing(ends_with_one)
        show(f"  {name}, {seconds:.1f} s", figures)


def restart(cluster: Cluster, keys: int) -> None:
    with load(cluster, keys, 15_000, 15_000) as figures:
        for node in cluster.nodes:
            node.kill(signal.SIGTERM)
            node.start()
            cluster.wait_up(PATIENCE_S)
            node.call("PING")
            print(f"  a start takes {cpu_s([node.process.pid]) / keys * 1e9:.0f} ns of CPU time for each key")
            cluster.wait_placed(PATIENCE_S)
    show("  all restarted", figures)


def join(cluster: Cluster, keys: int) -> None:
    control(cluster, keys, 30_000, 30_000, [])
    before = bytes_moved(cluster)
    with load(cluster, keys, 30_000, 30_000) as figures:
        cluster.add().start()
        seconds = placed_after_s(cluster)
    least = keys * 3 / len(cluster.nodes) * RECORD_BYTES
    show(f"  in place after {seconds:.1f} s, {(bytes_moved(cluster) - before) / least:.3f} x the least was sent", figures)
    rest(cluster)
    control(cluster, keys, 30_000, 30_000, [])


def clients(cluster: Cluster, keys: int) -> None:
    need_modules()
    environment = dict(os.environ, TORC_TEST_PORTS=",".join(str(node.port) for node in cluster.nodes), NODE_PATH=modules(),
                       TORC_TEST_OVER=os.path.join(cluster.folder, "over"), TORC_TEST_ONLY_WRITES="1")
    programs = {name: Program([runner, os.path.join(PROGRAMS, name)], environment)
                for runner, name in (("node", "ioredis.js"), ("node", "node_redis.js"), ("/usr/bin/python3", "redis_py.py"))}
    try:
        for program in programs.values():
            program.await_calm(0)
        programs["redis-benchmark"] = Program(["redis-benchmark", "--cluster", "-p", str(cluster.nodes[0].port), "-t", "set", "-q",
                                               "-c", str(len(cluster.nodes)), "-n", "10000000"], environment)
        with load(cluster, keys, 30_000, 30_000):
            cluster.add().start()
            cluster.wait_placed(PATIENCE_S)
        for name, program in programs.items():
            errors = [line for _, line in program.lines if line.startswith("- ") or ("Error" in line and "MOVED" not in line.upper())]
            state = "runs" if program.process.poll() is None else f"has ended with {program.process.returncode}: {program.lines[-1][1][-100:]!r}"
            print(f"  {name}: {len(errors)} errors, {state}", *errors[:1])
    finally:
        for program in programs.values():
            program.end()


def by_file_s(cluster: Cluster, keys: int) -> float:
    """CPU time of a single server for saving so many keys, and of another for loading them."""
    alone = Cluster(cluster.binary, 1, ["cluster-enabled no", "save ''", "enable-debug-command yes"], (1,))
    try:
        node = alone.nodes[0]
        node.start()
        alone.wait_up()
        node.call("DEBUG", "POPULATE", keys, "key:0000", 64)
        before = cpu_s([node.process.pid])
        node.call("SAVE")
        saving_s = cpu_s([node.process.pid]) - before
        node.kill()
        node.start()
        alone.wait_up()
        while node.figures("INFO", "persistence")["loading"] != "0":
            time.sleep(0.05)  # one step of a poll that the load ends
        print(f"  a single server's start takes {cpu_s([node.process.pid]) / keys * 1e9:.0f} ns of CPU time for each key")
        return saving_s + cpu_s([node.process.pid])
    finally:
        alone.stop()


def cost(cluster: Cluster, keys: int) -> None:
    moved = keys * 3 // (len(cluster.nodes) + 1)
    file_s = by_file_s(cluster, moved)
    before = cpu_s([node.process.pid for node in cluster.nodes])
    cluster.add().start()
    seconds = placed_after_s(cluster)
    moving_s = cpu_s([node.process.pid for node in cluster.nodes]) - before
    print(f"  {moved} keys in {seconds:.1f} s: {moving_s / moved * 1e9:.0f} ns each, by a file {file_s / moved * 1e9:.0f}, "
          f"ratio {moving_s / file_s:.2f}")


def large(cluster: Cluster, keys: int) -> None:
    client = ClusterClient([node.port for node in cluster.nodes])
    add = "for i = ARGV[1], ARGV[1] + 999 do redis.call('ZADD', KEYS[1], i, 'member:' .. i) end"
    for first in range(0, keys // 2, 1000):
        client.call("EVAL", add, 1, "large", first, key="large")
    refill(cluster, next(node for node in cluster.nodes if node.port == client.where["large"]), 1000, 1000)
    print(f"  members: {client.call('ZCARD', 'large')}")


def link(cluster: Cluster, _keys: int) -> None:
    subprocess.run("tc qdisc add dev host3 root tbf rate 1gbit burst 1mb latency 20ms".split(), check=True)
    cluster.add().start()
    seconds = placed_after_s(cluster)
    sent = bytes_moved(cluster)
    print(f"  {sent / 1e6:.0f} MB in {seconds:.1f} s from its start until all is in place: {sent * 8 / seconds / 1e7:.0f} % of the link")


def main() -> None:
    plays = {play.__name__: play for play in (wipe, checkpoint, restart, join, clients, cost, large, link)}
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("plays", nargs="+", choices=plays, help="one after the other, on the same cluster")
    parser.add_argument("--keys", type=int, default=10_000_000)
    parser.add_argument("--line", action="append", default=[], help="for the nodes' config file")
    options = parser.parse_args()
    if "link" in options.plays and (len(options.plays) > 1 or not run_in_own_network()):
        parser.error("link takes root, and a run of its own")
    hosts = Hosts(4) if "link" in options.plays else None
    cluster = Cluster(os.path.abspath(options.server), lines=options.line, threads=(1,), hosts=hosts)
    try:
        cluster.start()
        cluster.wait_placed()
        if set(options.plays) - {"large"}:
            fill(cluster, options.keys)
        for name in options.plays:
            print(name, flush=True)
            rest(cluster)
            plays[name](cluster, options.keys)
    finally:
        cluster.stop()
        if hosts is not None:
            hosts.close()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Whether time and memory for a key stay the same when there are very many: the same work at two sizes.

utils/bench/many_keys.py SERVER server --keys 15e6 150e6       needs 18 GB of memory
utils/bench/many_keys.py SERVER cluster --keys 5e6 50e6        three nodes with three copies and a log; 14 GB

Keys have 16 bytes and values 8. `CPU` is that of all servers and tools, `peak` the largest resident memory of one server
during the step, and `pause` the most CPU time of a serving thread between a PING and its answer (probe.h). Needs the target
cluster_load of the preset bench.
"""
import argparse
import contextlib
import functools
import os
import resource
import signal
import subprocess
import sys
import time
from typing import Iterator, Sequence

import waiting
from cluster_cost import cpu_s
from cluster_loads import ROOT, fill, load

from cache_load import key_count, peak_resident_bytes, used_bytes
from cluster_under_test import Cluster, Node

PATIENCE_S = 3600
IDLE_BYTES = 20 << 20
VALUE_BYTES = 8
PROBE_MS = 5  # a pause may be so much longer than it is found
until = functools.partial(waiting.until, what="the end of a step", seconds=PATIENCE_S)


class Run:
    def __init__(self, cluster: Cluster, keys: int, restores: bool) -> None:
        self.cluster, self.keys, self.restores = cluster, keys, restores
        self.backup = os.path.join(cluster.folder, "backup")
        self.probes = contextlib.ExitStack()
        self.pauses: list[dict[str, float]] = []

    def cpu_s(self) -> float:
        ended = resource.getrusage(resource.RUSAGE_CHILDREN)
        return float(cpu_s([node.process.pid for node in self.cluster.running()]) + ended.ru_utime + ended.ru_stime)

    def probe(self, node: Node) -> None:
        until(lambda: node.call("INFO", "server"))
        self.pauses.append(self.probes.enter_context(load(node, 0, 0, 0, [node], PROBE_MS)))

    @contextlib.contextmanager
    def step(self, name: str, probed: Sequence[Node]) -> Iterator[None]:
        self.pauses = []
        for node in self.cluster.running():
            with open(f"/proc/{node.process.pid}/clear_refs", "w", encoding="ascii") as file:
                file.write("5")  # resets the peak
        with self.probes:
            for node in probed:
                self.probe(node)
            began, cpu_before = time.monotonic(), self.cpu_s()
            yield
            seconds, cpu = time.monotonic() - began, self.cpu_s() - cpu_before
        used, peak = (max(map(of, self.cluster.running())) / self.keys for of in (used_bytes, peak_resident_bytes))
        print(f"| {name} | {self.keys:,} | {seconds:.1f} | {cpu / self.keys * 1e9:.0f} | {used:.1f} | {peak:.1f} | "
              f"{max(one['stall_ms'] for one in self.pauses):.1f} |", flush=True)

    def start(self, node: Node, *options: str) -> None:
        node.start(*options)
        self.probe(node)

    def admin(self, *words: str) -> None:
        program = os.path.join(ROOT, "utils", "torc-admin")
        done = subprocess.run([sys.executable, "-B", program, *words, "--server", self.cluster.binary],
                              stderr=subprocess.PIPE, text=True, check=False)
        if done.returncode != 0:
            raise RuntimeError(done.stderr[-2000:])

    def back_up_flush_and_restore(self) -> None:
        nodes = self.cluster.running()
        address = f"127.0.0.1:{nodes[0].port}"
        with self.step("backup", nodes):
            self.admin("backup", address, self.backup)
        with self.step("FLUSHALL, until the memory is free", nodes):
            most = max(map(used_bytes, nodes))
            for node in nodes:
                node.call("FLUSHALL")
            until(lambda: max(map(used_bytes, nodes)) < most / 20 + IDLE_BYTES)
        if not self.restores:
            return
        with self.step("restore", nodes):
            self.admin("restore", self.backup, address)
        until(lambda: key_count(self.cluster) == self.keys)


def of_server(run: Run) -> None:
    server, replica = run.cluster.nodes[0], run.cluster.add()
    server.start()
    with run.step("fill", [server]):
        fill(server, run.keys, VALUE_BYTES)
    with run.step("BGSAVE", [server]):
        server.call("BGSAVE")
        until(lambda: server.figures("INFO", "persistence")["rdb_changes_since_last_save"] == "0")
    server.kill()
    with run.step("restart", []):
        run.start(server)
        until(lambda: server.call("DBSIZE") == run.keys)
    with run.step("a replica joins", [server]):
        run.start(replica, "--replicaof", "127.0.0.1", str(server.port))
        until(lambda: replica.call("DBSIZE") == run.keys)
    replica.kill()
    run.back_up_flush_and_restore()


def of_cluster(run: Run) -> None:
    cluster = run.cluster
    *others, last = cluster.nodes

    def await_whole() -> None:
        cluster.wait_placed(PATIENCE_S)
        until(lambda: key_count(cluster) == run.keys)
    cluster.start()
    cluster.wait_placed()
    with run.step("fill", cluster.nodes):
        fill(cluster, run.keys, VALUE_BYTES)
    last.kill(signal.SIGTERM)
    with run.step("restart", others):
        run.start(last)
        await_whole()
    last.kill()
    last.wipe()
    with run.step("refill", others):
        run.start(last)
        await_whole()
    with run.step("join", cluster.running()):
        run.start(cluster.add())
        await_whole()
    run.back_up_flush_and_restore()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("what", choices=("server", "cluster"))
    parser.add_argument("--keys", type=float, nargs="+", required=True)
    parser.add_argument("--without-restore", action="store_true", help="which takes longer than all other steps")
    options = parser.parse_args()
    count, lines, play = (3, [], of_cluster) if options.what == "cluster" else (1, ["cluster-enabled no", "save ''"], of_server)
    print("| | keys | seconds | CPU, ns a key | used afterwards, bytes a key | peak, bytes a key | pause, ms |")
    print("|---" * 7 + "|")
    for keys in options.keys:
        cluster = Cluster(os.path.abspath(options.server), count, lines, threads=(1,))
        try:
            play(Run(cluster, int(keys), not options.without_restore))
        except BaseException:
            print(cluster.logs(), file=sys.stderr)
            raise
        finally:
            cluster.stop()


if __name__ == "__main__":
    main()

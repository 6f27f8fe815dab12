#!/usr/bin/env python3
"""How long a cluster of three does without a node: the time from kill -9 of a node to each client's next write.

utils/bench/failover.py SERVER [--kills 20] [--suspend | --stop] [--load 2000]
utils/bench/failover.py SERVER --calm 3600 [--niceness 0]

One client for each node writes to a key that the node leads, a command at a time. A node is killed (or suspended, which
nobody is told of, or stopped in order, by SIGTERM), and what counts is the longest pause between two acknowledged writes of the clients concerned.
Meanwhile --load writes a second go to all partitions (cluster_load.cc), and the slowest of these is told as well.

With --calm nobody is struck: for so many seconds a loop spins on every core beside the load, and elections are counted.
"""
import argparse
import os
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_loads import load  # noqa: E402
from cluster_under_test import Cluster, ClusterClient, Client, Node, ReplyError  # noqa: E402


class Writer(threading.Thread):
    """Writes to one key all the time; the time of each acknowledgement."""

    def __init__(self, ports: list[int], key: str) -> None:
        super().__init__()
        self.ports, self.key = ports, key
        self.acknowledged: list[float] = []
        self.stopping = False

    def run(self) -> None:
        client = ClusterClient(self.ports, timeout_s=30)
        client.link_timeout_s = 0.25
        while not self.stopping:
            try:
                client.call("SET", self.key, "x")
                self.acknowledged.append(time.monotonic())
                time.sleep(0.002)  # a steady trickle, no flood
            except (OSError, ReplyError):
                pass
        client.close()

    def longest_pause_s(self, since: float) -> float:
        times = [since] + [at for at in self.acknowledged if at >= since]
        return max(b - a for a, b in zip(times, times[1:]))


def key_led_by(node: Node) -> str:
    """Some key that the node serves itself."""
    for i in range(10000):
        client = Client(node.port)
        try:
            client.call("GET", f"key:{i}")
            return f"key:{i}"
        except (OSError, ReplyError):
            continue
        finally:
            client.close()
    raise RuntimeError("the node leads nothing")


def strike(cluster: Cluster, node: Node, suspend: bool, how: signal.Signals) -> float:
    writer = Writer([other.port for other in cluster.nodes], key_led_by(node))
    writer.start()
    while len(writer.acknowledged) < 10:
        time.sleep(0.01)  # one step of a bounded poll
    struck = time.monotonic()
    if suspend:
        assert node.process is not None
        node.process.send_signal(signal.SIGSTOP)
    else:
        node.kill(how)
    deadline = struck + 30
    while not any(at > struck + 0.02 for at in writer.acknowledged[-50:]) and time.monotonic() < deadline:
        time.sleep(0.01)  # one step of a bounded poll
    time.sleep(0.1)  # a first write that comes through is not yet all of it
    writer.stopping = True
    writer.join()
    if suspend:
        assert node.process is not None
        node.process.send_signal(signal.SIGCONT)
    else:
        node.start()
    cluster.wait_placed()
    return writer.longest_pause_s(struck)


def idle_and_all_ticks() -> tuple[int, int]:
    with open("/proc/stat", encoding="ascii") as file:
        ticks = [int(word) for word in file.readline().split()[1:9]]
    return ticks[3] + ticks[4], sum(ticks)


def calm(cluster: Cluster, seconds: int, writes: int, niceness: int) -> None:
    def elections() -> int:
        return sum(int(node.figures()["cluster_stats_elections_won"]) for node in cluster.nodes)
    spin = f"import time\nend = time.monotonic() + {seconds}\nwhile time.monotonic() < end: pass"
    before, (idle_before, all_before) = elections(), idle_and_all_ticks()
    with load(cluster, 100_000, writes, 0) as figures:
        spinners = [subprocess.Popen(["nice", "-n", str(niceness), sys.executable, "-c", spin]) for _ in os.sched_getaffinity(0)]
        for spinner in spinners:
            spinner.wait()
    idle, ticks = idle_and_all_ticks()
    print(f"{seconds} s, cores {1 - (idle - idle_before) / (ticks - all_before):.1%} busy: {elections() - before} elections, "
          f"{figures['errors']:.0f} error replies to {figures['answered']:.0f} writes, the slowest took {figures['worst_ms']:.0f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--kills", type=int, default=20)
    parser.add_argument("--suspend", action="store_true")
    parser.add_argument("--stop", action="store_true")
    parser.add_argument("--load", type=int, default=2000)
    parser.add_argument("--calm", type=int, metavar="SECONDS")
    parser.add_argument("--niceness", type=int, default=0, help="of the spinning loops")
    options = parser.parse_args()
    how = signal.SIGTERM if options.stop else signal.SIGKILL
    cluster = Cluster(os.path.abspath(options.server), threads=(1,))
    try:
        cluster.start()
        print(f"up after {cluster.wait_ok():.2f} s")
        cluster.wait_placed()
        if options.calm:
            calm(cluster, options.calm, options.load, options.niceness)
            return
        one, slowest, errors = [], [], 0.0
        for i in range(options.kills):
            with load(cluster, 100_000, options.load, 0) as figures:
                one.append(strike(cluster, cluster.nodes[i % 3], options.suspend, how) * 1000)
            slowest.append(figures["pause_worst_ms"])
            errors += figures["errors"]
        # The load has no time-out: it waits for a suspended node.
        for name, pauses in [("one key", sorted(one))] + ([] if options.suspend else [("slowest partition", sorted(slowest))]):
            p50, p99 = pauses[len(pauses) // 2], pauses[(len(pauses) * 99 - 1) // 100]
            print(f"{name}, {len(pauses)} times: p50 {p50:.0f} ms, p99 {p99:.0f} ms, worst {pauses[-1]:.0f} ms")
        print(f"error replies: {errors:.0f}")
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

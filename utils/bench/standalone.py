#!/usr/bin/env python3
"""What commands over several nodes cost on standalone-port, beside a forwarded GET and SET.

utils/bench/standalone.py SERVER [--rounds 3] [--requests 20000] [--jobs 2000]

Three nodes of SERVER on this machine, one thread each; redis-benchmark sends to one of them from 50 clients, without pipelining,
with 100-byte values. What counts is the CPU time of all nodes together, the median of the rounds, in each of which all loads run.

With --jobs, so many jobs go through BullMQ and through Sidekiq instead, with and without a hash tag for all their keys. That
needs bullmq in NODE_PATH, and Debian's ruby-sidekiq and ruby-redis-namespace.
"""
import argparse
import os
import statistics
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from application_loads import Jobs  # noqa: E402
from cluster_cost import cpu_s  # noqa: E402
from forwarding import cost_us, leader_of  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

KEY = "key:__rand_int__"
VALUE = "v" * 100
LIMITER = "local n = redis.call('INCR', KEYS[1]) if n == 1 then redis.call('EXPIRE', KEYS[1], 60) end return n"


def loads(tag: str) -> dict[str, list[str]]:
    """`tag`: of a slot that another node leads."""
    return {"GET, forwarded": ["GET", tag + KEY],
            "SET, forwarded": ["SET", tag + KEY, VALUE],
            "MGET of ten keys": ["MGET"] + [KEY] * 10,
            "MSET of two keys": ["MSET", KEY, VALUE, KEY, VALUE],
            "a script of two calls on one key": ["EVAL", LIMITER, "1", "rate:__rand_int__"],
            "MSET of the same ten keys by all clients": ["MSET"] + [word for i in range(10) for word in (f"hot:{i}", VALUE)]}


def measure_jobs(pids: list[int], port: int, tag: str, count: int, rounds: int) -> None:
    print("| CPU for a job, µs | any keys | one hash tag |\n|---|---|---|")
    for runner, program in (("node", "bullmq.js"), ("ruby", "sidekiq.rb")):
        costs: dict[str, list[float]] = {"jobs": [], tag: []}
        for name in list(costs) * rounds:
            before = cpu_s(pids)
            Jobs(runner, program, name).work([port], count)
            costs[name].append((cpu_s(pids) - before) / count * 1e6)
        print(f"| {program} |", *[f"{statistics.median(runs):.0f} |" for runs in costs.values()], flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--requests", type=int, default=20_000)
    parser.add_argument("--jobs", type=int)
    options = parser.parse_args()
    cluster = StandaloneCluster(os.path.abspath(options.server), lines=(), threads=(1,))
    try:
        cluster.start_placed()
        node = cluster.nodes[0]
        tag = next(f"{{{i}}}" for i in range(100) if leader_of(f"{{{i}}}", node.port) != node.port)
        pids = [one.process.pid for one in cluster.nodes]
        if options.jobs:
            return measure_jobs(pids, node.standalone_port, tag, options.jobs, options.rounds)
        results: dict[str, list[tuple[float, float]]] = {name: [] for name in loads(tag)}
        for _ in range(options.rounds):
            for name, words in loads(tag).items():
                requests = options.requests // (10 if "same" in name else 1)
                began = time.monotonic()
                cost = cost_us(pids, node.standalone_port, 1, requests, words)
                results[name].append((cost, requests / (time.monotonic() - began - 0.3)))
        print("| | CPU, µs | a second |\n|---|---|---|")
        for name, runs in results.items():
            cost, rate = (statistics.median(column) for column in zip(*runs))
            print(f"| {name} | {cost:.0f} | {rate:,.0f} |")
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

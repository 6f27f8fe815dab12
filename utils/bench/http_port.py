#!/usr/bin/env python3
"""What the HTTP port costs: GETs beside those over RESP, and a scrape of /metrics on a large data set.

utils/bench/http_port.py get|scrape [--ours SERVER] [--load GENERATOR] [--threads N]

All threads of the server share one core, and the generator has another. `get` alternates between the protocols: 50 connections,
no pipelining, values of 64 bytes. `scrape` counts the CPU time of all shards together, an upper bound for any one shard.
"""
import argparse
import http.client
import re
import statistics
import sys

from suite.cpu_time import threads_cpu_ns
from suite.process import REDIS_STYLE, Bench, Failure, Server, free_port, in_turn

GET_KEYS = 100_000
SCRAPES = 200
NOT_SHARDS = ("torc-http", "jemalloc_bg_thd")  # the latter returns memory to the system after the fill


def measure_gets(bench: Bench, server: Server, http_port: int, rounds: int) -> None:
    bench.fill(server, GET_KEYS)
    settings = {"RESP": {}, "HTTP": {"http": True, "port": http_port}}
    reports: dict[str, list[dict]] = {name: [] for name in settings}
    for _, name in in_turn(rounds, settings):
        reports[name].append(bench.load(server, keys=GET_KEYS, seconds=1, **settings[name]))
    print("| | GETs per second | server CPU per GET, µs | server busy |\n|---|---|---|---|")
    for name, runs in reports.items():
        rate, cpu_ns, busy = (statistics.median(run[figure] for run in runs)
                              for figure in ("rate_per_s", "server_cpu_ns_per_request", "server_busy"))
        print(f"| {name} | {rate:,.0f} | {cpu_ns / 1000:.2f} | {busy:.0%} |")
    ratios = [ours["rate_per_s"] / resp["rate_per_s"] for ours, resp in zip(reports["HTTP"], reports["RESP"])]
    print(f"HTTP / RESP: median {statistics.median(ratios):.2f}, {min(ratios):.2f} to {max(ratios):.2f}")


def measure_scrapes(bench: Bench, server: Server, http_port: int, keys: int) -> None:
    bench.fill(server, keys, command="SET __key__ __value__ EX 100000")
    client = http.client.HTTPConnection("127.0.0.1", http_port, timeout=30)
    costs_ms = []
    for _ in range(SCRAPES):
        before_ns = threads_cpu_ns(server.pid, NOT_SHARDS)
        client.request("GET", "/metrics")
        text = client.getresponse().read().decode()
        costs_ms.append((threads_cpu_ns(server.pid, NOT_SHARDS) - before_ns) / 1e6)
        if f'redis_db_keys{{db="db0"}} {keys}\n' not in text:
            raise Failure(f"/metrics does not show {keys} keys: {re.findall('.*db0.*', text) or text}")
    client.close()
    print(f"CPU time of all shards per scrape at {keys:,} keys: first {costs_ms[0]:.2f} ms, "
          f"median {statistics.median(costs_ms):.2f} ms, worst of {SCRAPES} {max(costs_ms):.2f} ms")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("what", choices=("get", "scrape"))
    parser.add_argument("--ours", default="build/bench/src/torc-server")
    parser.add_argument("--load", default="build/bench/utils/bench/load")
    parser.add_argument("--threads", type=int, default=1)
    parser.add_argument("--rounds", type=int, default=9, help="of get")
    parser.add_argument("--keys", type=int, default=10_000_000, help="of scrape")
    parser.add_argument("--server-core", type=int, default=0)
    parser.add_argument("--load-core", type=int, default=1)
    parser.add_argument("--priority", type=int, default=0, help="nice value of server and generator")
    parser.set_defaults(ours_args=REDIS_STYLE, peer="", peer_args="", bare="")
    options = parser.parse_args()
    bench = Bench(options)
    http_port = free_port()
    with bench.start("ours", f"--http-port {http_port} --threads {options.threads}") as server:
        if options.what == "get":
            measure_gets(bench, server, http_port, options.rounds)
        else:
            measure_scrapes(bench, server, http_port, options.keys)


if __name__ == "__main__":
    try:
        main()
    except Failure as failure:
        sys.exit(str(failure))

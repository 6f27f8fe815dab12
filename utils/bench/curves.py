#!/usr/bin/env python3
"""What POOL CURVE predicts, beside servers that have the memory (TRACES.md).

utils/bench/curves.py --ours SERVER --traces FOLDER [--loads NAME …] [--policies POLICY …]

FOLDER has the files that TRACES.md names.
"""
import argparse
import itertools
import os
import sys

from traces import MB, SHIPPED_POLICY, TRACES, TTL_LOADS, Load, base_mb_of, load_of, play

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client  # noqa: E402
from read_through import Application, zipf  # noqa: E402
from server_under_test import Server  # noqa: E402

POINTS = {0.5: 1, 2: 3, 4: 4}  # of the curve, by multiples of maxmemory


def measure(load: Load, binary: str, policy: str, limit_mb: float) -> tuple[float, list[list[bytes]]]:
    """The hit ratio, and the curve of the same reads."""
    server = Server(binary, "--maxmemory", str(int(limit_mb * MB)), "--maxmemory-policy", policy, "--threads", "1")
    try:
        link = Client(server.port)
        outcome = play(load, Application(server.port), when_warm=lambda: link.call("CONFIG", "RESETSTAT"))
        return outcome.hit_ratio, link.call("POOL", "CURVE")
    finally:
        server.stop()


def row_of(load: Load, binary: str, policy: str, limit_mb: int) -> str:
    _, curve = measure(load, binary, policy, limit_mb)
    cells = [policy, str(limit_mb)]
    for times, point in POINTS.items():
        real, _ = measure(load, binary, policy, limit_mb * times)
        _, predicted, error = map(float, curve[point])
        cells.append(f"{100 * predicted:.1f} ± {100 * error:.1f} / {100 * real:.1f}")
    return " | ".join(cells)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    names = ["zipf", *TTL_LOADS, *TRACES]
    parser.add_argument("--ours", required=True)
    parser.add_argument("--traces", required=True)
    parser.add_argument("--loads", nargs="+", choices=names, default=names)
    parser.add_argument("--policies", nargs="+", default=[SHIPPED_POLICY])
    options = parser.parse_args()
    options.ours = os.path.abspath(options.ours)
    print("| load | policy | maxmemory | half | twice | four times |\n|---|---|---|---|---|---|")
    for name in options.loads:
        if name == "zipf":
            load = Load([(b"key:%d" % rank, 1000, 0) for rank in itertools.islice(zipf(200_000, 0.85, 1), 800_000)])
        else:
            load = load_of(name, options.traces)
        for policy in options.policies:
            print(f"| {name} | {row_of(load, options.ours, policy, 24 if name == 'zipf' else base_mb_of(load))} |", flush=True)


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Runs faults.py against a server with a known bug in its driver (src/node/driver_bug.h), until it finds it; then the same
without a bug. Prints a table.

planted.py --server build/dev/redis-tests/torc-server-planted [--rounds 10] [--seconds 60] [--bug NAME]

    cmake --build --preset dev --target torc-server-planted
"""
import argparse
import json
import os
import subprocess
import sys
import time

FAULTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults.py")
# Each with the faults that bring it out. The place is its number in the server.
BUGS = {
    "none": ["--all", "--cuts"],
    "reply before commit": ["--cuts"],
    "read not held": ["--cuts"],
    "undo skipped": ["--cuts"],
    "log held back": ["--all"],
    "replayed twice": ["--all"],
}


def play(options, bug, seed):
    """What the checker said, and its figures; nothing found: no words."""
    environment = {**os.environ, "TORC_DRIVER_BUG": str(list(BUGS).index(bug))}
    command = [sys.executable, FAULTS, "--server", options.server, "--seconds", str(options.seconds), "--seed", str(seed),
               "--partitions", "64", *BUGS[bug]]
    run = subprocess.run(command, env=environment, capture_output=True, text=True, check=False)
    lines = run.stdout.splitlines()
    figures = next((json.loads(line) for line in lines if line.startswith('{"seconds"')), None)
    violation = next((line.split(" ", 1)[1] for line in lines if line.startswith("VIOLATION")), "")
    crash = next((line for line in run.stderr.splitlines() if "check failed" in line.lower()), "")
    return violation or crash, figures


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--rounds", type=int, default=10, help="at most, for each bug")
    parser.add_argument("--seconds", type=float, default=60, help="of a round; it ends when something is found")
    parser.add_argument("--bug", choices=list(BUGS))
    options = parser.parse_args()
    missed = False
    print("| bug | round | seconds | first sign |\n|---|---|---|---|", flush=True)
    for bug in [options.bug] if options.bug else BUGS:
        began = time.monotonic()
        for seed in range(1, options.rounds + 1):
            sign, _ = play(options, bug, seed)
            if sign:
                break
        missed |= bool(sign) == (bug == "none")
        print(f"| {bug} | {seed} | {time.monotonic() - began:.0f} | {sign or 'nothing'} |", flush=True)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Shows that the simulator finds every planted bug, and prints the table of PLANTED_BUGS.md.

Each bug of node/driver_bug.h and cluster/planted_bug.h needs a row there, which names its workload. A seed finds the bug
if it breaks a rule with the bug, says the same when it is played again, and breaks none without the bug. The row's seed
is tried first. Another compiler may give it another trace, so seeds are then played from 1 on, in turn with those that
have its last digit, which often chooses the scene. Exits 1 if a bug is not found.
"""

import argparse
import os
import re
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from itertools import chain, count, islice
from pathlib import Path

HERE = Path(__file__).resolve().parent
SOURCE = HERE.parents[2] / "src"
HEADERS = {"node/driver_bug.h": 0, "cluster/planted_bug.h": 100}  # with what TORC_DRIVER_BUG adds to their numbers
SEED_SECONDS_MAX = 300
SIGN_LENGTH_MAX = 70


def bugs() -> Iterator[tuple[int, str]]:
    for header, offset in HEADERS.items():
        names = re.findall(r"^  (k\w+),", (SOURCE / header).read_text(), re.MULTILINE)
        yield from ((offset + i, name) for i, name in enumerate(names) if name not in ("kNone", "kCount"))


def rows() -> dict[str, tuple[str, int]]:
    """Workload and seed, by the name of the bug."""
    found = re.findall(r"^\| \d+ \| `(k\w+)` \| `(\w+)` \| (\d+)", (HERE / "PLANTED_BUGS.md").read_text(), re.MULTILINE)
    return {name: (workload, int(seed)) for name, workload, seed in found}


def play(program: str, bug: int, workload: str, seed: int) -> str:
    """The rule that the seed breaks, or the check that fails; empty if there is none."""
    done = subprocess.run([program, "1", str(seed), workload], env={**os.environ, "TORC_DRIVER_BUG": str(bug)},
                          capture_output=True, text=True, errors="replace", timeout=SEED_SECONDS_MAX)
    if done.returncode == 0:
        return ""
    said = re.search(rf"^seed {seed}: (.*)", done.stdout, re.MULTILINE) or re.search("(check failed: .*)", done.stderr)
    if said is None and done.returncode > 0:
        sys.exit(f"{program} ended with status {done.returncode}: {done.stderr[-500:]}")
    return said[1] if said else f"ended by signal {-done.returncode}"


def findings(program: str, bug: int, workload: str, seeds: Iterator[int], seconds: float) -> Iterator[tuple[int, str]]:
    deadline = time.monotonic() + seconds
    for seed in seeds:
        if time.monotonic() > deadline:
            return
        sign = play(program, bug, workload, seed)
        if not sign:
            continue
        if play(program, bug, workload, seed) != sign:
            sys.exit(f"Seed {seed} of {workload} with bug {bug} says something else when it is played again.")
        if without := play(program, 0, workload, seed):
            sys.exit(f"Seed {seed} of {workload} fails without any planted bug: {without}")
        yield seed, sign


def shortened(sign: str) -> str:
    sign = re.split(r" \(| of group \d", sign)[0].replace("|", "/")
    return sign if len(sign) <= SIGN_LENGTH_MAX else sign[:sign.rfind(" ", 0, SIGN_LENGTH_MAX)] + " …"


def main() -> int:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("program", help="sim_driver_planted")
    parser.add_argument("--findings", type=int, help="play from seed 1 on, until so many seeds have found the bug")
    parser.add_argument("--seconds", type=float, default=600, help="at most so long for each bug (600)")
    parser.add_argument("--bug", type=int, action="append", help="only the bug with this number")
    arguments = parser.parse_args()
    table = rows()
    for _, name in bugs():
        if name not in table:
            sys.exit(f"PLANTED_BUGS.md has no row for {name}.")
    chosen = [(number, name) for number, name in bugs() if not arguments.bug or number in arguments.bug]

    def search(bug: tuple[int, str]) -> list[tuple[int, str]]:
        workload, known = table[bug[1]]
        seeds = count(1) if arguments.findings else chain.from_iterable(zip(count(known, 10), count(1)))
        return list(islice(findings(arguments.program, bug[0], workload, seeds, arguments.seconds), arguments.findings or 1))

    missed = 0
    print("| number | bug | workload | seed | first sign |\n|---|---|---|---|---|")
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        for (number, name), found in zip(chosen, pool.map(search, chosen)):
            missed += not found
            print(f"| {number} | `{name}` | `{table[name][0]}` | {', '.join(str(seed) for seed, _ in found)} |",
                  shortened(found[0][1]) if found else "NOT FOUND", "|", flush=True)
    return 1 if missed else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Plays faults.py for hours, with all its kinds of faults and a new seed each time, and prints one table at the end.

long_proof.py --server PATH [--hours 8] [--clusters 1] [--round 120] [--partitions 1024] [--members | --available]
              [--operators] [--pause SECONDS] [--keep build/long_proof]

Each round is a cluster of its own, of the next kind in KINDS. What failed is kept: a round's output with its seed, its logs,
and its nodes' folders. A file `rounds` has the figures of each, so that a run that is ended, is told as well; with
the same --keep the next run adds to it. Exit code 1: a round lost a write, showed an anomaly, or did not come to its end.

It is for machines that others use, too: it runs at the lowest priority. Then nodes may take each other for dead because nobody
lets them run, which costs time, never a write.
"""
import argparse
import json
import os
import random
import signal
import subprocess
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from operators import KINDS as OPERATOR_KINDS  # noqa: E402

FAULTS = os.path.join(os.path.dirname(os.path.abspath(__file__)), "faults.py")
KINDS = {
    "kills and pauses": ["--all"],
    "cuts": ["--cuts"],
    "clocks": ["--jumps"],
    "all at once": ["--all", "--cuts", "--jumps"],
    "all, two copies and a witness": ["--all", "--cuts", "--jumps", "--copies", "2"],
    "all, five nodes": ["--all", "--cuts", "--jumps", "--nodes", "5", "--threads", "1", "2"],
    "all, any node answers": ["--all", "--cuts", "--jumps", "--forward"],
}
# What a round may take beyond its time: until the cluster is up, and is whole again.
GRACE_S = 240
COLUMNS = ("rounds", "hours", "writes", "reads", "unanswered", "kills", "stops", "wipes", "pauses", "cuts", "jumps",
           "joins", "drains", "weights", "losses", *OPERATOR_KINDS, "lost", "anomalies", "unfinished")


class Proof:
    def __init__(self, options):
        self.options = options
        self.end = time.monotonic() + options.hours * 3600
        self.lock = threading.Lock()
        self.chance = random.SystemRandom()
        self.record = os.path.join(options.keep, "rounds")
        self.next = 0
        self.running = set()
        self.is_over = False

    def take(self):
        with self.lock:
            self.next += 1
            return list(KINDS)[(self.next - 1) % len(KINDS)], self.chance.randrange(1 << 30)

    def play(self):
        while time.monotonic() < self.end and not self.is_over:
            kind, seed = self.take()
            output = os.path.join(self.options.keep, f"{seed}.log")
            command = [sys.executable, FAULTS, "--server", self.options.server, "--seconds", str(self.options.round), "--seed",
                       str(seed), "--partitions", str(self.options.partitions), "--pause", str(self.options.pause),
                       *KINDS[kind], *(f"--{flag}" for flag in ("members", "available", "operators") if getattr(self.options, flag))]
            began = time.monotonic()
            with open(output, "w", encoding="utf-8") as file:
                file.write(" ".join(command) + "\n")
                file.flush()
                code = self.run(command, file)
            if not self.is_over:
                self.note(kind, seed, code, output, time.monotonic() - began)

    def run(self, command, file):
        """In a folder of its own below `keep`: there its nodes' folders stay if it fails."""
        environment = {**os.environ, "TORC_TEST_FOLDER": self.options.keep}
        with subprocess.Popen(command, stdout=file, stderr=subprocess.STDOUT, env=environment) as process:
            self.running.add(process)
            try:
                return process.wait(self.options.round + GRACE_S)
            except subprocess.TimeoutExpired:
                process.terminate()  # it ends its nodes
                return None
            finally:
                self.running.discard(process)

    def note(self, kind, seed, code, output, seconds):
        with open(output, encoding="utf-8", errors="replace") as file:
            figures = next((json.loads(line) for line in file if line.startswith('{"seconds"')), None)
        row = {"kind": kind, "seed": seed, "rounds": 1, "unfinished": int(figures is None)}
        row.update(figures or {"seconds": round(seconds, 1)})
        with self.lock, open(self.record, "a", encoding="utf-8") as file:
            file.write(json.dumps(row) + "\n")
        if code == 0:
            os.remove(output)
        else:
            print(f"{kind}, seed {seed}: {'not finished' if figures is None else 'FAILED'}, see {output}", flush=True)


def print_table(record):
    """One line for each kind, and the sum. Whether all went well."""
    sums = {}
    with open(record, encoding="utf-8") as file:
        for line in file:
            row = json.loads(line)
            for kind in (row["kind"], "sum"):
                total = sums.setdefault(kind, dict.fromkeys(COLUMNS, 0))
                total["hours"] += row["seconds"] / 3600
                for name in COLUMNS:
                    total[name] += row.get(name, 0) if name != "hours" else 0
    print("| faults | " + " | ".join(COLUMNS) + " |\n|---|" + "---|" * len(COLUMNS))
    for kind in [*(kind for kind in KINDS if kind in sums), "sum"]:
        cells = [f"{value:,.2f}" if name == "hours" else f"{value:,}" for name, value in sums[kind].items()]
        print(f"| {kind} | " + " | ".join(cells) + " |")
    return not any(sums["sum"][name] for name in ("lost", "anomalies", "unfinished"))


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default="torc-server")
    parser.add_argument("--hours", type=float, default=8)
    parser.add_argument("--clusters", type=int, default=1, help="at the same time")
    parser.add_argument("--round", type=float, default=120, help="seconds of faults in each cluster")
    parser.add_argument("--partitions", type=int, default=1024, help="fewer take less of a busy machine")
    parser.add_argument("--members", action="store_true", help="nodes come and go in all rounds")
    parser.add_argument("--available", action="store_true", help="available keys in all rounds")
    parser.add_argument("--operators", action="store_true", help="operators' faults in all rounds")
    parser.add_argument("--pause", type=float, default=0, help="as for faults.py: many clusters on few cores")
    parser.add_argument("--keep", default="build/long_proof", help="the folder for what failed, and for the figures")
    options = parser.parse_args()
    options.server, options.keep = os.path.abspath(options.server), os.path.abspath(options.keep)
    os.makedirs(options.keep, exist_ok=True)
    os.nice(19)
    proof = Proof(options)
    signal.signal(signal.SIGTERM, signal.default_int_handler)
    signal.signal(signal.SIGINT, signal.default_int_handler)
    players = [threading.Thread(target=proof.play, daemon=True) for _ in range(options.clusters)]
    for player in players:
        player.start()
    try:
        for player in players:
            player.join()
    except KeyboardInterrupt:
        print("ended early")
        proof.is_over = True
        for process in list(proof.running):
            process.terminate()
            process.wait()
    return 0 if os.path.exists(proof.record) and print_table(proof.record) else 1


if __name__ == "__main__":
    sys.exit(main())

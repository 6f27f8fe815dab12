#!/usr/bin/env python3
"""What a GET of another shard's key costs, counted on a machine with few cores, and a model fitted to the counts.

utils/bench/shard_model.py SERVER [--load build/bench/utils/bench/load]

Counted, at 1 to 8 threads: instructions of all threads (callgrind), the share of requests that hop, parcels, and their bytes.
The model: instructions = local + hop * share of hops + parcel * parcels for each request, by least squares. What it says of
more threads is no measurement, and it knows nothing of what a cache line from another core costs.
"""
import argparse
import dataclasses
import os
import subprocess
import tempfile
import time

from instructions_guard import MARK_FUNCTION, Client, counted, mark, node_port

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
THREADS = (1, 2, 3, 4, 6, 8)
PIPELINES = (16, 1)
KEYS = 20_000
REQUESTS = 40_000
LINE_BYTES = 64
# The parcel's own fields, its place in the ring, and the ring's two ends.
LINES_OF_PARCEL = 7


@dataclasses.dataclass
class Count:
    """For each request."""
    instructions: float
    hops: float
    parcels: float  # both ways
    hop_bytes: float

    def lines_of_hop(self) -> float:
        """That one core writes and another reads."""
        return (self.hop_bytes / LINE_BYTES + self.parcels * LINES_OF_PARCEL) / self.hops


def sums(client: Client) -> list[int]:
    fields = [field.partition("=") for line in client.call("INFO", "all").decode().splitlines() if "hops_out=" in line
              for field in line.split(",")]
    return [sum(int(value) for name, _, value in fields if name == wanted) for wanted in ("hops_out", "parcels", "hop_bytes")]


def connect(process: subprocess.Popen[bytes], port: int) -> Client:
    end = time.monotonic() + 60
    while process.poll() is None and time.monotonic() < end:
        try:
            return Client(port, timeout_s=60)
        except OSError:
            time.sleep(0.1)  # one step of a bounded poll
    raise SystemExit("error: the server does not start under valgrind")


def count(server: str, load: str, threads: int) -> dict[int, Count]:
    """By pipeline."""
    port = node_port()
    common = [load, "--port", str(port), "--keys", str(KEYS), "--requests", str(REQUESTS)]
    figures = []
    with tempfile.TemporaryDirectory(prefix="instructions-") as folder:
        with subprocess.Popen(["valgrind", "--tool=callgrind", "--quiet", f"--callgrind-out-file={folder}/out",
                               f"--dump-before={MARK_FUNCTION}", server, "--port", str(port), "--dir", folder, "--save", "",
                               "--hz", "1", "--busy-poll-us", "0", "--threads", str(threads)], stdout=subprocess.DEVNULL) as process:
            try:
                client = connect(process, port)
                subprocess.run([*common, "--mix", "SET=1", "--order", "sequential", "--pipeline", "16"], check=True, capture_output=True)
                for pipeline in PIPELINES:
                    before = sums(client)
                    mark(port)
                    subprocess.run([*common, "--pipeline", str(pipeline)], check=True, capture_output=True)
                    mark(port)
                    figures.append([now - then for now, then in zip(sums(client), before)])
            finally:
                process.terminate()
        totals = counted(folder)
    return {pipeline: Count(*(figure / REQUESTS for figure in (totals[2 * i + 1], *figures[i])))
            for i, pipeline in enumerate(PIPELINES)}


def fit(counts: list[Count]) -> list[float]:
    """The three weights, from the normal equations."""
    rows = [[1.0, one.hops, one.parcels, one.instructions] for one in counts]
    system = [[sum(row[i] * row[j] for row in rows) for j in range(4)] for i in range(3)]
    for i in range(3):
        system[i] = [value / system[i][i] for value in system[i]]
        for other in set(range(3)) - {i}:
            system[other] = [value - system[other][i] * of_i for value, of_i in zip(system[other], system[i])]
    return [row[3] for row in system]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--load", default=os.path.join(ROOT, "build", "bench", "utils", "bench", "load"))
    options = parser.parse_args()
    counts = {threads: count(os.path.abspath(options.server), options.load, threads) for threads in THREADS}
    for pipeline in PIPELINES:
        local, hop, parcel = fit([counts[threads][pipeline] for threads in THREADS[1:]])
        alone = counts[1][pipeline].instructions
        print(f"pipeline {pipeline}: one thread {alone:,.0f}; fitted: local {local:,.0f}, a hop {hop:,.0f} more, a parcel {parcel:,.0f}")
        print("| threads | instructions | model | hops | parcels | lines of a hop |\n|---|---|---|---|---|---|")
        for threads in THREADS[1:]:
            one = counts[threads][pipeline]
            print(f"| {threads} | {one.instructions:,.0f} | {local + hop * one.hops + parcel * one.parcels:,.0f} | {one.hops:.2f} | "
                  f"{one.parcels:.3f} | {one.lines_of_hop():.1f} |")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""What the disk tier costs: memory, reads and writes of the disk, CPU, and the time of a restart.

utils/bench/tier_cost.py SERVER [--memory 100] [--times 20] [--values 256 1024] [--kvrocks PROGRAM]

One server with one thread and so many MB of maxmemory is filled with --times as many bytes of keys and values, which do not
compress. CPU is that of all the server's threads, with 50 requests in flight; Zipf(0.99) with 90 % GET is measured after as many
requests again. The kernel's cache has the files, so reads are counted and not timed. --kvrocks runs the Zipf load there too, with
the same memory for its block cache and write buffers.
"""
import argparse
import bisect
import itertools
import os
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Iterable, Iterator
from contextlib import contextmanager

from cluster_cost import cpu_s

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client  # noqa: E402
from free_ports import free_port  # noqa: E402
from standalone_cluster import answers  # noqa: E402
from tier_keys import info_of  # noqa: E402

KEY_BYTES = 12
IN_FLIGHT = 50
NOISE = random.Random(1).randbytes(1 << 24)
END = b"+PONG\r\n"


def get(number: int) -> bytes:
    return b"*2\r\n$3\r\nGET\r\n$12\r\nk:%010d\r\n" % number


def put(number: int, size: int) -> bytes:
    at = number * 7919 % (len(NOISE) - size)
    return b"*3\r\n$3\r\nSET\r\n$12\r\nk:%010d\r\n$%d\r\n%s\r\n" % (number, size, NOISE[at:at + size])


def run(link: Client, requests: Iterable[bytes], in_flight: int = IN_FLIGHT) -> None:
    requests = iter(requests)
    while batch := b"".join(itertools.islice(requests, in_flight)):
        link.socket.sendall(batch + b"*1\r\n$4\r\nPING\r\n")
        replies = b""
        while not replies.endswith(END):
            more = link.socket.recv(1 << 20)
            replies += more
            if not more or replies.startswith(b"-"):
                raise SystemExit(f"error: the server answers {replies[:100]!r}")


def zipf(count: int, size: int, request_count: int, seed: int) -> list[bytes]:
    rng = random.Random(seed)
    sums = list(itertools.accumulate(rank**-0.99 for rank in range(1, count + 1)))
    numbers = (bisect.bisect(sums, rng.random() * sums[-1]) * 1_000_003 % count for _ in range(request_count))
    return [get(number) if rng.random() < 0.9 else put(number, size) for number in numbers]


def zipf_rate(link: Client, pid: int, count: int, size: int) -> float:
    request_count = max(count // 4, 300_000)
    requests = zipf(count, size, 2 * request_count, 2)
    run(link, requests[:request_count])
    before = cpu_s([pid])
    run(link, requests[request_count:])
    return request_count / (cpu_s([pid]) - before) / 1000


@contextmanager
def serving(command: list[str], port: int) -> Iterator[tuple[Client, int]]:
    with subprocess.Popen(command, stdout=subprocess.DEVNULL) as process:
        try:
            while not answers(port):
                if process.poll() is not None:
                    raise SystemExit(f"error: {command[0]} has ended")
                time.sleep(0.005)
            yield Client(port, 3600), process.pid
        finally:
            process.kill()


def reads_for_each(link: Client, requests: list[bytes], per: str | None = None) -> float:
    before = info_of(link, "tier")
    run(link, requests)
    after = info_of(link, "tier")
    count = len(requests) if per is None else int(after[per]) - int(before[per])
    return (int(after["tier_disk_reads"]) - int(before["tier_disk_reads"])) / count


def peak_rss(pid: int) -> int:
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        return next(int(line.split()[1]) << 10 for line in file if line.startswith("VmHWM"))


def measure_torc(server: str, memory: int, count: int, size: int) -> dict[str, float]:
    rng = random.Random(3)
    figures: dict[str, float] = {"keys, millions": count / 1e6}
    with tempfile.TemporaryDirectory() as folder:
        port = free_port()
        command = [server, "--port", str(port), "--dir", folder, "--save", "", "--threads", "1", "--maxmemory", str(memory),
                   "--maxdisk", "1000gb"]
        with serving(command, port) as (link, pid):
            run(link, (put(number, size) for number in range(count)), 1000)
            figures["CPU to write a key, µs"] = cpu_s([pid]) / count * 1e6
            cold = [get(rng.randrange(count)) for _ in range(20_000)]
            figures["reads for a cold GET"] = reads_for_each(link, cold, "tier_loaded_keys")
            figures["reads for a miss"] = reads_for_each(link, [get(count + number) for number in range(20_000)])
            figures["Zipf, thousand requests for a CPU second"] = zipf_rate(link, pid, count, size)
            figures["write amplification"] = float(info_of(link, "tier")["tier_write_amplification"])
            figures["peak RSS / maxmemory"] = peak_rss(pid) / memory
            link.call("SAVE")
            link.call("CONFIG", "SET", "maxmemory", 1)
            while (info := info_of(link, "memory", "tier"))["tier_keys_in_memory"] != "0":
                time.sleep(0.1)
            figures["memory for a cold key, bytes"] = (int(info["used_memory"]) - int(info["used_memory_startup"])) / count
        for name, tier in (("kept", "tier"), ("loaded", "another")):
            with serving([*command, "--tier-dir", tier], port) as (link, pid):
                figures[f"start with the tier {name}, CPU seconds"] = cpu_s([pid])
                if link.call("DBSIZE") != count:
                    raise SystemExit("error: keys are missing after a restart")
    return figures


def measure_kvrocks(program: str, memory: int, count: int, size: int) -> float:
    with tempfile.TemporaryDirectory() as folder:
        port = free_port()
        megabytes = memory >> 20
        command = [program, "--port", str(port), "--dir", folder, "--workers", "1", "--rocksdb.block_cache_size",
                   str(megabytes * 3 // 4), "--rocksdb.write_buffer_size", str(max(megabytes // 16, 1)),
                   "--rocksdb.write_options.disable_wal", "yes"]
        with serving(command, port) as (link, pid):
            run(link, (put(number, size) for number in range(count)), 1000)
            return zipf_rate(link, pid, count, size)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--memory", type=int, default=100, metavar="MB")
    parser.add_argument("--times", type=int, default=20)
    parser.add_argument("--values", type=int, nargs="+", default=[256, 1024], metavar="BYTES")
    parser.add_argument("--kvrocks")
    options = parser.parse_args()
    memory = options.memory << 20
    columns = []
    for size in options.values:
        count = memory * options.times // (KEY_BYTES + size)
        columns.append(measure_torc(os.path.abspath(options.server), memory, count, size))
        if options.kvrocks:
            columns[-1]["Zipf on Kvrocks, likewise"] = measure_kvrocks(options.kvrocks, memory, count, size)
    print("| bytes of a value | " + " | ".join(str(size) for size in options.values) + " |")
    for name in columns[0]:
        print(f"| {name} | " + " | ".join(f"{column[name]:.2f}" for column in columns) + " |")


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""What the disk tier costs. One server with one thread is filled with --times as many bytes as its maxmemory.

utils/bench/tier_cost.py MODE SERVER [--memory MB] [--times 20] [--values 256 1024]

size     memory, reads and writes of the disk, and KEYS and FLUSHALL over all keys
restart  the time until the first reply, with the tier kept and with all keys loaded from the snapshot
latency  GETs of hot keys: alone, beside 5,000 SETs a second of hot keys, and beside as many of new keys, which spill
zipf     requests for a CPU second of all threads: Zipf(0.99), 90 % GET, 50 in flight; the median of three rounds after one to
         warm up. Needs --cgroup, a cgroup's folder in which it may make one with a memory limit. Each server gets
         1.15 x maxmemory + 40 MB, the kernel's cache included. --kvrocks and --memcached name programs to compare with
"""
import argparse
import getpass
import multiprocessing
import os
import random
import statistics
import tempfile
import time

from cluster_cost import cpu_s
from tier_load import KEY_BYTES, MEMCACHED, RESP, Protocol, memory_group, serving

from cluster_under_test import Client
from free_ports import free_port
from tier_keys import info_of

Figures = dict[str, float]
HOT_KEYS = 1000
WRITES_PER_S = 5000
ROUND_S = 4


def reads_for_each(link: Client, requests: list[bytes], per: str | None = None) -> float:
    before = info_of(link, "tier")
    RESP.run(link, requests)
    after = info_of(link, "tier")
    count = len(requests) if per is None else int(after[per]) - int(before[per])
    return (int(after["tier_disk_reads"]) - int(before["tier_disk_reads"])) / count


def peak_rss_mb(pid: int) -> float:
    with open(f"/proc/{pid}/status", encoding="ascii") as file:
        return next(int(line.split()[1]) / 1024 for line in file if line.startswith("VmHWM"))


def write_steadily(port: int, numbers: list[int], size: int) -> None:
    link = Client(port, 60)
    began = time.monotonic()
    for index, number in enumerate(numbers):
        time.sleep(max(began + index / WRITES_PER_S - time.monotonic(), 0))
        RESP.run(link, [RESP.put(number, size)])


def p99_us(link: Client) -> float:
    times: list[float] = []
    end = time.perf_counter() + ROUND_S
    while (began := time.perf_counter()) < end:
        RESP.run(link, [RESP.get(len(times) % HOT_KEYS)])
        times.append(time.perf_counter() - began)
        time.sleep(0.0002)
    return statistics.quantiles(times, n=100)[-1] * 1e6


class Run:
    def __init__(self, options: argparse.Namespace, value_bytes: int, folder: str) -> None:
        self.options = options
        self.value_bytes = value_bytes
        self.folder = folder
        self.count = (options.memory << 20) * options.times // (KEY_BYTES + value_bytes)
        self.port = free_port()
        self.torc = [os.path.abspath(options.server), "--port", str(self.port), "--dir", folder, "--save", "", "--threads", "1",
                     "--maxmemory", f"{options.memory}mb", "--maxdisk", "1000gb", "--maxmemory-policy", options.policy,
                     "--value-compression", "no"]

    def size(self) -> Figures:
        rng = random.Random(3)
        absent = range(self.count, self.count + 20_000)
        with serving(self.torc, self.port) as (link, pid):
            RESP.fill(link, self.count, self.value_bytes)
            figures = {"CPU to write a key, µs": cpu_s([pid]) / self.count * 1e6}
            cold = [RESP.get(rng.randrange(self.count)) for _ in absent]
            figures["reads for a cold GET"] = reads_for_each(link, cold, "tier_loaded_keys")
            figures["reads for a miss"] = reads_for_each(link, [RESP.get(number) for number in absent])
            figures["reads for a new key"] = reads_for_each(link, [RESP.put(number, self.value_bytes) for number in absent])
            figures["write amplification"] = float(info_of(link, "tier")["tier_write_amplification"])
            if self.options.overwrites:
                numbers = (rng.randrange(self.count) for _ in range(self.count * self.options.overwrites))
                RESP.run(link, (RESP.put(number, self.value_bytes) for number in numbers))
                figures["the same after the overwrites"] = float(info_of(link, "tier")["tier_write_amplification"])
            figures["peak RSS, MB"] = peak_rss_mb(pid)
            link.call("CONFIG", "SET", "maxmemory", 1)
            while (info := info_of(link, "memory", "tier"))["tier_keys_in_memory"] != "0":
                time.sleep(0.1)
            figures["memory for a cold key, bytes"] = (int(info["used_memory"]) - int(info["used_memory_startup"])) / absent.stop
            if link.call("DBSIZE") != absent.stop:
                raise SystemExit("error: keys are missing")
            for command in (("KEYS", "none"), ("FLUSHALL",)):
                began = time.monotonic()
                link.send(command)
                print(f"{command[0]}: {link.read_item()}")
                figures[f"{command[0]}, ms"] = (time.monotonic() - began) * 1000
        return figures

    def restart(self) -> Figures:
        with serving(self.torc, self.port) as (link, _):
            RESP.fill(link, self.count, self.value_bytes)
            link.call("SAVE")
            figures = {"on disk, GB": int(info_of(link, "tier")["tier_file_bytes"]) / (1 << 30)}
        for name, tier in (("kept", "tier"), ("loaded", "another")):
            began = time.monotonic()
            with serving([*self.torc, "--tier-dir", tier], self.port) as (link, pid):
                figures[f"start with the tier {name}, s"] = time.monotonic() - began
                figures[f"peak RSS with the tier {name}, MB"] = peak_rss_mb(pid)
                if link.call("DBSIZE") != self.count:
                    raise SystemExit("error: keys are missing after a restart")
        return figures

    def latency(self) -> Figures:
        rounds: dict[str, list[float]] = {}
        step = ROUND_S * WRITES_PER_S
        with serving(self.torc, self.port) as (link, pid):
            RESP.fill(link, self.count, self.value_bytes)
            RESP.fill(link, HOT_KEYS, self.value_bytes)
            for first in range(self.count, self.count + 3 * step, step):
                busy_s = 0.0
                while (before_s := busy_s) + 0.05 < (busy_s := cpu_s([pid])) or not before_s:  # until compactions have ended
                    time.sleep(1)
                for name, numbers in (("alone", []), ("beside writes in memory", [i % HOT_KEYS for i in range(step)]),
                                      ("beside writes that spill", list(range(first, first + step)))):
                    writer = multiprocessing.Process(target=write_steadily, args=(self.port, numbers, self.value_bytes))
                    writer.start()
                    rounds.setdefault(f"p99 {name}, µs", []).append(p99_us(link))
                    writer.join()
        return {name: statistics.median(values) for name, values in rounds.items()}

    def zipf_at(self, name: str, command: list[str], protocol: Protocol) -> Figures:
        step = max(self.count // 8, 150_000)
        requests = protocol.zipf(self.count, self.value_bytes, 4 * step)
        rates = []
        with (memory_group(self.options.cgroup, int(self.options.memory * 1.15 + 40) << 20) as join,
              serving(command, self.port, protocol, join) as (link, pid)):
            protocol.fill(link, self.count, self.value_bytes)
            for start in range(0, len(requests), step):
                before = cpu_s([pid])
                protocol.run(link, requests[start:start + step])
                rates.append(step / (cpu_s([pid]) - before) / 1000)
            sample = range(0, self.count, self.count // 1000)
            found = sum(protocol.run(link, [protocol.get(number)]) > self.value_bytes for number in sample)
        return {f"{name}: thousand requests for a CPU second": statistics.median(rates[1:]),
                f"{name}: keys that it still has, %": found * 100 / len(sample)}

    def zipf(self) -> Figures:
        memory, port = self.options.memory, str(self.port)
        figures = self.zipf_at("Torc", self.torc, RESP)
        if self.options.kvrocks:
            command = [self.options.kvrocks, "--port", port, "--dir", self.folder, "--workers", "1",
                       "--rocksdb.block_cache_size", str(memory * 3 // 4),
                       "--rocksdb.write_buffer_size", str(max(memory // 16, 1)), "--rocksdb.write_options.disable_wal", "yes"]
            figures |= self.zipf_at("Kvrocks", command, RESP)
        if self.options.memcached:
            command = [self.options.memcached, "-u", getpass.getuser(), "-l", "127.0.0.1", "-p", port, "-t", "1",
                       "-m", str(memory),
                       "-o", f"ext_path={self.folder}/extstore:{3 * memory * self.options.times}m,ext_item_size=128"]
            figures |= self.zipf_at("memcached", command, MEMCACHED)
        return figures


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("mode", choices=("size", "restart", "latency", "zipf"))
    parser.add_argument("server")
    parser.add_argument("--memory", type=int, default=100, metavar="MB")
    parser.add_argument("--times", type=int, default=20)
    parser.add_argument("--values", type=int, nargs="+", default=[256, 1024], metavar="BYTES")
    parser.add_argument("--overwrites", type=int, default=0, help="for size: random SETs after the fill, for each key")
    parser.add_argument("--policy", default="noeviction", help="maxmemory-policy")
    for name in ("--cgroup", "--kvrocks", "--memcached"):
        parser.add_argument(name)
    options = parser.parse_args()
    if options.mode == "zipf" and not options.cgroup:
        parser.error("zipf needs --cgroup")
    columns = []
    for value_bytes in options.values:
        with tempfile.TemporaryDirectory() as folder:
            run = Run(options, value_bytes, folder)
            columns.append({"keys, millions": run.count / 1e6, **getattr(run, options.mode)()})
    print("| bytes of a value | " + " | ".join(str(size) for size in options.values) + " |")
    for name in columns[0]:
        print(f"| {name} | " + " | ".join(f"{column[name]:.2f}" for column in columns) + " |")


if __name__ == "__main__":
    main()

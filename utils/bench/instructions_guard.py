#!/usr/bin/env python3
"""Whether the main commands take more instructions than they did: user space, pipeline 16, counted by callgrind.

utils/bench/instructions_guard.py SERVER [--update | --cluster | --available | --tier | --replicated | --scripts |
                                          --pools | --beside FORMER]

Compares with instructions.json beside it, and fails if a command takes 2 % more in the best of three tries.
A SET over all slots of a cluster of three is counted at its leader and at a follower. It may take 5 % more, since it depends on
how the threads of three processes meet.
--update writes the new figures there.
--cluster compares a GET with that of a cluster's only node instead, which has one partition like the single server.
--available compares SET and GET on such a node: without available keys, beside them, and on them.
--tier compares them on a single server: without a limit, with maxmemory, and with a disk tier too.
--replicated compares only that SET.
--scripts compares a one-key EVAL with 1, 2 and 4 threads instead, with and without a pipeline. It counts all threads.
--pools compares SET and GET without rules, and with 1 and 100 pools, of which the last has the keys.
--beside compares with another build instead, as a single server and as such a node, and fails at 1 % more.
"""
import argparse
import glob
import json
import os
import random
import signal
import struct
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable, Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client, Cluster, Node, encoded, node_port  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
RECORDED = os.path.join(HERE, "instructions.json")
TOLERANCE = 1.02
TOLERANCE_BESIDE = 1.01
TOLERANCE_REPLICATED = 1.05
REQUESTS = 20_000
CLIENTS = 50
PIPELINE = 16
KEYS = 5_000
TRIES = 3
# The server's clock is slowed about as much as callgrind slows the server.
SLOWER = 20
# So long after a write a node cuts its turns by the clock.
SLICED_S = 1 * SLOWER
NODE = ("--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-nodes", "127.0.0.1:{port}", "--cluster-partitions", "1")
# callgrind writes down what it has counted whenever this runs.
MARK = "LOLWUT"
MARK_FUNCTION = "*Lolwut*"

NUMBER = "__rand_int__"
KEY = f"key:{NUMBER}"
VALUE = "v" * 64
COMMANDS: dict[str, list[str]] = {
    "SET": ["SET", KEY, VALUE],
    "GET": ["GET", KEY],
    "EXPIRE": ["EXPIRE", KEY, "10000"],
    "INCR": ["INCR", f"counter:{NUMBER}"],
    "MSET of ten": ["MSET", *[word for _ in range(10) for word in (KEY, VALUE)]],
    "LPUSH": ["LPUSH", f"list:{NUMBER}", VALUE],
    "LPOP": ["LPOP", f"list:{NUMBER}"],
    "SADD": ["SADD", f"set:{NUMBER}", f"member:{NUMBER}"],
    "HSET": ["HSET", f"hash:{NUMBER}", "field", VALUE],
    "HGETALL": ["HGETALL", f"hash:{NUMBER}"],
    "ZADD": ["ZADD", f"zset:{NUMBER}", NUMBER, f"member:{NUMBER}"],
    "XADD": ["XADD", f"stream:{NUMBER}", "*", "field", VALUE],
    "EVAL of a GET": ["EVAL", "return redis.call('GET', KEYS[1])", "1", KEY],
}


def load(server: subprocess.Popen[bytes], clients: list[Client], command: list[str], chance: random.Random,
         pipeline: int = PIPELINE) -> None:
    """Not redis-benchmark, whose seed is the time XOR its pid: two runs in a row often get the same, and the second adds no member."""
    def request() -> list[str]:
        return [word.replace(NUMBER, f"{chance.randrange(KEYS):012}") if NUMBER in word else word for word in command]

    for _ in range(REQUESTS // (CLIENTS * pipeline)):
        batches = [encoded(*(request() for _ in range(pipeline))) for _ in clients]
        # The server finds all of them ready together, however fast or busy the machine is.
        server.send_signal(signal.SIGSTOP)
        try:
            os.waitpid(server.pid, os.WUNTRACED)
            for client, batch in zip(clients, batches):
                client.socket.sendall(batch)
        finally:
            server.send_signal(signal.SIGCONT)
        for client in clients:
            for _ in range(pipeline):
                client.read()


def mark(port: int) -> None:
    client = Client(port, timeout_s=60)
    client.call(MARK)
    client.close()


def counted(folder: str) -> list[int]:
    """Instructions between the marks so far."""
    totals = []
    for path in sorted(glob.glob(os.path.join(folder, "out.*")), key=lambda name: int(name.rsplit(".", 1)[1])):
        with open(path, encoding="utf-8", errors="replace") as file:
            totals += [int(line.split()[1]) for line in file if line.startswith("totals:")]
    return totals


def with_slow_clock(folder: str) -> dict[str, str]:
    """Under callgrind a pipeline outlasts its connection's turn and is parsed again, more often the slower the machine is."""
    library = os.path.join(folder, "slow_clock.so")
    subprocess.run(["g++", "-std=c++23", "-O2", "-shared", "-fPIC", f"-DSLOWER={SLOWER}", "-o", library,
                    os.path.join(HERE, "slow_clock.cc")], check=True)
    return {**os.environ, "LD_PRELOAD": library}


def callgrind(folder: str) -> list[str]:
    return ["valgrind", "--tool=callgrind", "--quiet", f"--callgrind-out-file={folder}/out", f"--dump-before={MARK_FUNCTION}"]


def measure(server: str, names: Sequence[str] = tuple(COMMANDS), more: Sequence[str] = (), rest_s: int = 0,
            pipeline: int = PIPELINE) -> dict[str, int]:
    """`more`: arguments of the server, in which {port} stands for its port. `rest_s`: the pause before each counted load."""
    port = node_port()
    with tempfile.TemporaryDirectory(prefix="instructions-") as folder:
        process = subprocess.Popen(
            [*callgrind(folder), server, "--port", str(port), "--dir", folder, "--save", "", "--hz", "1",
             *(word.format(port=port) for word in more)],
            stdout=subprocess.DEVNULL, env=with_slow_clock(folder))
        try:
            end = time.monotonic() + 60
            while subprocess.run(["redis-cli", "-e", "-p", str(port), "GET", "k"], check=False, capture_output=True).returncode != 0:
                if process.poll() is not None or time.monotonic() > end:
                    raise SystemExit("error: the server does not start under valgrind")
                time.sleep(0.1)  # one step of a bounded poll
            clients = [Client(port, timeout_s=60) for _ in range(CLIENTS)]
            chance = random.Random(1)
            for command in (COMMANDS[name] for name in names):
                if more and command[0] == "MSET":
                    command = [word.replace("key:", "{one}:") for word in command]
                load(process, clients, command, chance, pipeline)  # then nearly all keys are there
                time.sleep(rest_s)
                mark(port)
                load(process, clients, command, chance, pipeline)
                mark(port)
        finally:
            process.terminate()
            process.wait()
        totals = counted(folder)
    return {name: round(totals[2 * i + 1] / REQUESTS) for i, name in enumerate(names)}


def leads_all(node: Node) -> bool:
    runs = node.call("CLUSTER", "SLOTS")
    return sum(last - first + 1 for first, last, leader, *_ in runs if leader[1] == node.port) == 16384


def slow_down(path: str, in_ns: int) -> None:
    """In place: the processes have the file mapped."""
    with open(os.open(path, os.O_WRONLY | os.O_CREAT), "wb") as file:
        clocks = (time.CLOCK_MONOTONIC, time.CLOCK_BOOTTIME)
        file.write(struct.pack("qq", *(time.clock_gettime_ns(clock) + in_ns for clock in clocks)))


def measure_replicated(server: str) -> dict[str, int]:
    """One node leads all partitions, and the third is not counted. The cluster forms before clocks are slowed."""
    cluster = Cluster(server, lines=("hz 1",), threads=(1,))
    leader, follower, third = cluster.nodes
    try:
        times = os.path.join(cluster.folder, "slow-from")
        slow_down(times, 1 << 60)
        environment = {**with_slow_clock(cluster.folder), "TORC_SLOW_FROM": times}
        for node in cluster.nodes:
            node.environment = environment
            node.enter = () if node is third else (*callgrind(node.folder), "--instr-atstart=no")
            node.start()
        cluster.wait_ok()
        for node in (follower, third):
            node.call("CLUSTER", "DRAIN", "FOR", "restart")
        end = time.monotonic() + 120
        while not leads_all(leader):
            if time.monotonic() > end:
                raise SystemExit("error: the leads do not come to one node")
            time.sleep(0.2)  # one step of a bounded poll
        slow_down(times, 10_000_000)
        for node in (leader, follower):
            subprocess.run(["callgrind_control", "--instr=on", str(node.process.pid)], check=True, capture_output=True)
        clients = [Client(leader.port, timeout_s=60) for _ in range(CLIENTS)]
        chance = random.Random(1)
        for _ in range(2):  # after the first nearly all keys are there
            load(leader.process, clients, COMMANDS["SET"], chance)
            for node in (leader, follower):
                mark(node.port)
        return {f"SET at a {role}": round(counted(node.folder)[1] / REQUESTS)
                for role, node in (("leader", leader), ("follower", follower))}
    finally:
        cluster.stop()


def grown(now: dict[str, int], before: dict[str, int], tolerance: float = TOLERANCE) -> list[str]:
    return [name for name, count in now.items() if count > before.get(name, 0) * tolerance]


def least(first: dict[str, int], second: dict[str, int]) -> dict[str, int]:
    return {name: min(count, second[name]) for name, count in first.items()}


def report(now: dict[str, int], before: dict[str, int], tolerance: float) -> bool:
    """Prints both, and returns whether none has grown."""
    worse = grown(now, before, tolerance)
    for name, count in now.items():
        ratio = f"{count / before[name]:7.3f}" if name in before else ""
        print(f"{name:18} {before.get(name, 0):7} {count:7}{ratio}{'  more than before' if name in worse else ''}", flush=True)
    return not worse


def compare(server: str, former: str, more: Sequence[str]) -> bool:
    """Both get as many tries."""
    before, now = measure(former, more=more), measure(server, more=more)
    for _ in range(1, TRIES):
        if grown(now, before, TOLERANCE_BESIDE):
            before, now = least(before, measure(former, more=more)), least(now, measure(server, more=more))
    print("node" if more else "single server")
    return report(now, before, TOLERANCE_BESIDE)


def compare_threads(server: str) -> None:
    name = "EVAL of a GET"
    for pipeline in (1, PIPELINE):
        counts = {threads: measure(server, (name,), ("--threads", str(threads), "--busy-poll-us", "0"), pipeline=pipeline)[name]
                  for threads in (1, 2, 4)}
        for threads, count in counts.items():
            print(f"pipeline {pipeline:2}, threads {threads}{count:7}{count / counts[1]:7.2f}", flush=True)


def compare_available(server: str) -> None:
    plain = measure(server, ("SET", "GET"), NODE, SLICED_S)
    for name, prefix in (("strong, beside available keys", "cart:"), ("available", "key:")):
        counts = measure(server, ("SET", "GET"), (*NODE, "--cluster-available-prefix", prefix), SLICED_S)
        for command, count in counts.items():
            print(f"{command}, {name:30}{plain[command]:7}{count:7}{count / plain[command]:7.2f}", flush=True)


def compare_tier(server: str) -> None:
    more: list[str] = []
    for setting in (("--threads", "1"), ("--maxmemory", "1gb"), ("--maxdisk", "1gb")):
        more += setting
        print(f"{' '.join(more):45}", measure(server, ("SET", "GET"), more), flush=True)


def compare_pools(server: str) -> None:
    plain = measure(server, ("SET", "GET"))
    for count in (1, 100):
        prefixes = [*(f"k{number}:" for number in range(1, count)), "key:"]
        rules = [word for number, prefix in enumerate(prefixes) for word in ("--pool", f"p{number}", "prefix", prefix)]
        for command, taken in measure(server, ("SET", "GET"), rules).items():
            print(f"{command}, {count:3} rules{plain[command]:7}{taken:7}{taken / plain[command]:7.3f}", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    instead = parser.add_mutually_exclusive_group()
    instead.add_argument("--update", action="store_true")
    instead.add_argument("--cluster", action="store_true")
    instead.add_argument("--available", action="store_true")
    instead.add_argument("--tier", action="store_true")
    instead.add_argument("--replicated", action="store_true")
    instead.add_argument("--pools", action="store_true")
    instead.add_argument("--scripts", action="store_true")
    instead.add_argument("--beside", metavar="FORMER")
    options = parser.parse_args()
    server = os.path.abspath(options.server)
    if options.cluster:
        for name, more, rest_s in (("single server", (), 0), ("node", NODE, SLICED_S)):
            counts = [measure(server, ("SET", "GET"), more, rest_s)["GET"] for _ in range(TRIES)]
            print(f"{name:16}{min(counts):7}, at most {max(counts)}", flush=True)
        return
    if options.available:
        return compare_available(server)
    if options.tier:
        return compare_tier(server)
    if options.pools:
        return compare_pools(server)
    if options.scripts:
        return compare_threads(server)
    if options.beside:
        verdicts = [compare(server, os.path.abspath(options.beside), more) for more in ((), NODE)]
        if not all(verdicts):
            raise SystemExit("error: these take more instructions")
        return
    before: dict[str, int] = {}
    if not options.update:
        with open(RECORDED, encoding="ascii") as file:
            before = json.load(file)
    parts: list[tuple[Callable[[str], dict[str, int]], float]] = [(measure, TOLERANCE),
                                                                  (measure_replicated, TOLERANCE_REPLICATED)]
    figures: dict[str, int] = {}
    verdicts = []
    for count, tolerance in parts[1:] if options.replicated else parts:
        now = count(server)
        for _ in range(1, TRIES):
            if grown(now, before, tolerance):
                now = least(now, count(server))
        figures |= now
        verdicts.append(report(now, before, tolerance))
    if options.update:
        with open(RECORDED, "w", encoding="ascii") as file:
            json.dump(figures, file, indent=2)
            file.write("\n")
    elif not all(verdicts):
        raise SystemExit("error: these take more instructions. If that is worth it: --update, and say why in the commit")


if __name__ == "__main__":
    main()

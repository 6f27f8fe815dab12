#!/usr/bin/env python3
"""Whether the main commands take more instructions than they did: user space, pipeline 16, counted by callgrind.

utils/bench/instructions_guard.py SERVER [--update | --cluster]

Compares with instructions.json beside it, and fails if a command takes 2 % more. --update writes the new figures there.
On a busy machine fewer requests are ready together, and each takes a little more: the best of three tries counts.
--cluster compares a GET with that of a cluster's only node instead, which has one partition like the single server.
"""
import argparse
import glob
import json
import os
import random
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client, encoded, node_port  # noqa: E402

RECORDED = os.path.join(os.path.dirname(os.path.abspath(__file__)), "instructions.json")
TOLERANCE = 1.02
REQUESTS = 20_000
CLIENTS = 50
PIPELINE = 16
KEYS = 5_000
TRIES = 3
# So long after a write a node cuts its turns by the clock, which under callgrind is after each batch.
SLICED_S = 1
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


def load(clients: list[Client], command: list[str], chance: random.Random) -> None:
    """Not redis-benchmark, whose seed is the time XOR its pid: two runs in a row often get the same, and the second adds no member."""
    def request() -> list[str]:
        return [word.replace(NUMBER, f"{chance.randrange(KEYS):012}") if NUMBER in word else word for word in command]

    for _ in range(REQUESTS // (CLIENTS * PIPELINE)):
        # Encoded beforehand, so that they are ready together.
        batches = [encoded(*(request() for _ in range(PIPELINE))) for _ in clients]
        for client, batch in zip(clients, batches):
            client.socket.sendall(batch)
        for client in clients:
            for _ in range(PIPELINE):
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


def measure(server: str, names: Sequence[str] = tuple(COMMANDS), more: Sequence[str] = ()) -> dict[str, int]:
    """`more`: arguments of the server, in which {port} stands for its port."""
    port = node_port()
    with tempfile.TemporaryDirectory(prefix="instructions-") as folder:
        process = subprocess.Popen(
            ["valgrind", "--tool=callgrind", "--quiet", f"--callgrind-out-file={folder}/out",
             f"--dump-before={MARK_FUNCTION}", server, "--port", str(port), "--dir", folder, "--save", "", "--hz", "1",
             *(word.format(port=port) for word in more)],
            stdout=subprocess.DEVNULL)
        try:
            end = time.monotonic() + 60
            while subprocess.run(["redis-cli", "-e", "-p", str(port), "GET", "k"], check=False, capture_output=True).returncode != 0:
                if process.poll() is not None or time.monotonic() > end:
                    raise SystemExit("error: the server does not start under valgrind")
                time.sleep(0.1)  # one step of a bounded poll
            clients = [Client(port, timeout_s=60) for _ in range(CLIENTS)]
            chance = random.Random(1)
            for command in (COMMANDS[name] for name in names):
                load(clients, command, chance)  # then nearly all keys are there
                if more:
                    time.sleep(SLICED_S)
                mark(port)
                load(clients, command, chance)
                mark(port)
        finally:
            process.terminate()
            process.wait()
        totals = counted(folder)
    return {name: round(totals[2 * i + 1] / REQUESTS) for i, name in enumerate(names)}


def grown(now: dict[str, int], before: dict[str, int]) -> list[str]:
    return [name for name, count in now.items() if count > before.get(name, 0) * TOLERANCE]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--update", action="store_true")
    parser.add_argument("--cluster", action="store_true")
    options = parser.parse_args()
    if options.cluster:
        node = ["--bind", "127.0.0.1", "--cluster-enabled", "yes", "--cluster-nodes", "127.0.0.1:{port}", "--cluster-partitions", "1"]
        for name, more in (("single server", []), ("node", node)):
            counts = [measure(os.path.abspath(options.server), ("SET", "GET"), more)["GET"] for _ in range(TRIES)]
            print(f"{name:16}{min(counts):7}, at most {max(counts)}", flush=True)
        return
    before: dict[str, int] = {}
    if not options.update:
        with open(RECORDED, encoding="ascii") as file:
            before = json.load(file)
    now = measure(os.path.abspath(options.server))
    for _ in range(1, TRIES):
        if grown(now, before):
            now = {name: min(count, now[name]) for name, count in measure(os.path.abspath(options.server)).items()}
    if options.update:
        with open(RECORDED, "w", encoding="ascii") as file:
            json.dump(now, file, indent=2)
            file.write("\n")
        return
    worse = grown(now, before)
    for name, count in now.items():
        print(f"{name:14} {before.get(name, 0):7} {count:7}{'  more than before' if name in worse else ''}")
    if worse:
        raise SystemExit("error: these take more instructions. If that is worth it: --update, and say why in the commit")


if __name__ == "__main__":
    main()

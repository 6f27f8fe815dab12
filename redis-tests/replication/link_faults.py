#!/usr/bin/env python3
"""Cuts the link, and kills or restarts either side, in the middle of partial and full copies, while a client writes.

link_faults.py --server PATH [--rounds 100] [--seed N] [--threads 2]

After each round both servers must have the same data, and there must have been no full copy where the backlog sufficed.
"""
import argparse
import contextlib
import itertools
import math
import os
import random
import select
import socket
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from link import Link  # noqa: E402
from replicas import Node, await_that  # noqa: E402

FAULTS = ("cut", "restart replica", "kill replica", "restart primary", "kill primary")
KEEP_THEIR_PLACE = FAULTS[:2]
BEHIND_BYTES = 30_000


class Relay(threading.Thread):
    """Between a replica and its primary. Of what the primary sends, it passes on only `budget` bytes."""

    def __init__(self, target):
        super().__init__(daemon=True)
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port, self.target = self.listener.getsockname()[1], target
        self.lock = threading.Lock()
        self.budget, self.cuts = math.inf, 0

    def allow(self, budget, cuts=0):
        with self.lock:
            self.budget = budget
            self.cuts += cuts

    def run(self):
        while True:
            with self.listener.accept()[0] as replica, contextlib.suppress(OSError), \
                    socket.create_connection(("127.0.0.1", self.target)) as primary:
                self.pump(replica, primary, self.cuts)

    def pump(self, replica, primary, cuts):
        while cuts == self.cuts:
            ready = select.select([replica, primary] if self.budget else [replica], [], [], 0.01)[0]
            with self.lock:
                for source in ready if cuts == self.cuts else ():
                    data = source.recv(min(self.budget, 65536) if source is primary else 65536)
                    if not data:
                        return
                    (replica if source is primary else primary).sendall(data)
                    self.budget -= len(data) if source is primary else 0


class Writer(threading.Thread):
    """Sends what shows in the data if it is done twice, not at all, or in another database. It rests while its lock is taken."""

    def __init__(self, port, seed):
        super().__init__(daemon=True)
        self.port, self.rng = port, random.Random(seed)
        self.lock, self.done = threading.Lock(), threading.Event()

    def run(self):
        while not self.done.wait(0.01):
            with contextlib.suppress(OSError):
                link = Link(self.port)
                while not self.done.wait(0.005):
                    with self.lock:
                        self.write(link, self.rng.randrange(500))

    def write(self, link, n):
        commands = [("SELECT", n % 3), ("INCR", f"count:{n}"), ("MULTI",), ("LPUSH", f"list:{n}", self.rng.randbytes(200)),
                    ("LTRIM", f"list:{n}", 0, 3), ("HINCRBY", "hash", n, 1), ("EXEC",), ("SADD", "set", n, n + 1), ("SPOP", "set"),
                    ("EVAL", "return redis.call('ZINCRBY', KEYS[1], 1, ARGV[1])", 1, "zset", n)]
        for command in commands:
            link.send(*command)
        for _ in commands:
            link.read()


def play(primary, replica, relay, writer, copy, fault, rng):
    def offset():
        return int(primary.info()["master_repl_offset"])

    def full_copies():
        return int(primary.info("stats")["sync_full"])

    def all_copies():
        return full_copies() + int(primary.info("stats")["sync_partial_ok"])
    relay.allow(0, cuts=1)
    copies, goal = full_copies(), offset() + BEHIND_BYTES
    if copy == "full":
        replica.ask("REPLICAOF", "NO", "ONE")
        replica.ask("SET", "its", "own")
        replica.ask("REPLICAOF", "127.0.0.1", relay.port)
    await_that(lambda: offset() > goal, primary.told)
    relay.allow(rng.randrange(1000, BEHIND_BYTES))
    await_that(lambda: relay.budget == 0, replica.told)
    assert (full_copies() > copies) == (copy == "full"), "the fault would strike another kind of copy"
    if fault != "cut":
        node = primary if fault.endswith("primary") else replica
        if fault.startswith("restart"):
            node.link.send("SHUTDOWN", "SAVE", "NOW")
            node.process.wait(30)
        node.kill()
        node.start()
    connections = all_copies()
    relay.allow(math.inf, cuts=1)
    await_that(lambda: all_copies() > connections, replica.told)
    replica.await_link()
    with writer.lock:
        replica.await_all_of(primary)
        assert replica.ask("DEBUG", "DIGEST") == primary.ask("DEBUG", "DIGEST"), "the data differs\n" + replica.told()
    if copy == "partial" and fault in KEEP_THEIR_PLACE:
        assert full_copies() == copies, "a needless full copy\n" + primary.told()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--rounds", type=int, default=100)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--threads", default="2")
    options = parser.parse_args()
    rng = random.Random(options.seed)
    settings = (os.path.abspath(options.server), "--threads", options.threads, "--repl-backlog-size", "64mb")
    primary = Node(*settings)
    relay, writer = Relay(primary.port), Writer(primary.port, options.seed)
    replica = Node(*settings, "--replicaof", "127.0.0.1", str(relay.port))
    try:
        primary.start()
        primary.ask("DEBUG", "POPULATE", 5000)
        primary.ask("SAVE")
        relay.start()
        writer.start()
        replica.start()
        replica.await_link()
        kinds = list(itertools.product(("partial", "full"), FAULTS))
        for number in range(options.rounds):
            if number % len(kinds) == 0:
                rng.shuffle(kinds)
            kind = kinds[number % len(kinds)]
            print(number, *kind, flush=True)
            play(primary, replica, relay, writer, *kind, rng)
    finally:
        writer.done.set()
        primary.end()
        replica.end()
    print(f"{options.rounds} rounds: the same data each time, and no needless full copy")


if __name__ == "__main__":
    main()

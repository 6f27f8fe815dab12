#!/usr/bin/env python3
"""gets and cas by every node's memcached-port, under the faults of cluster/standalone_faults.py.

cas_faults.py --server PATH [--seconds 15] [--seed N]

Clients read a key and store a new value on condition of its CAS. Each value is a name of its own with that of the value which it
replaces, and a version number, which is in the flags too. Redis clients write the same value again, which takes its CAS away. It
fails unless

  - the values of a key form one chain: no two writes have replaced the same one;
  - no write that was answered with EXISTS is ever seen;
  - no read returns a version older than one that was read or acknowledged before it began;
  - a CAS value of a key always stands for the same value, and later versions have greater ones.
"""
import argparse
import bisect
import collections
import itertools
import os
import random
import sys
import threading
import time

from wire import MemcachedCluster, Wire

from cluster_under_test import Client, ReplyError

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
from standalone_faults import Run  # noqa: E402

KEYS = [b"register:%d" % i for i in range(4)]
REWRITE = "redis.call('SET', KEYS[1], redis.call('GET', KEYS[1]))"
Seen = collections.namedtuple("Seen", "began ended version name parent cas")


class CasRun(Run):
    def __init__(self, cluster, seed):
        super().__init__(cluster, seed)
        self.seen = {key: [] for key in KEYS}
        self.losers = set()
        self.stored = 0

    def swap(self, wire, key, name):
        began = time.monotonic()
        reply = wire.ask(b"gets %s\r\n" % key)
        if reply.startswith(b"SERVER_ERROR "):
            return self.refused(reply[13:].decode())
        _, _, flags, _, cas, version, old, parent, _ = reply.split()
        self.seen[key].append(Seen(began, time.monotonic(), int(version), old, parent, int(cas)))
        if flags not in (b"0", version):
            self.faults.append(f"the flags of another version: {reply}")
        version, began = int(version) + 1, time.monotonic()
        value = b"%d %s %s" % (version, name, old)
        reply = wire.ask(b"cas %s %d 0 %d %s\r\n%s\r\n" % (key, version, len(value), cas, value))
        if reply == b"STORED\r\n":
            self.stored += 1
            self.seen[key].append(Seen(began, time.monotonic(), version, name, old, None))
        elif reply == b"EXISTS\r\n":
            self.losers.add(name)
        else:
            self.refused(reply[13:].decode())

    def client(self, number, _act=None):
        rng, node = random.Random(self.seed * 100 + number), self.cluster.nodes[number % len(self.cluster.nodes)]
        names = (b"%d.%d" % (number, count) for count in itertools.count())
        while not self.is_over:
            try:
                wire, link = Wire(node.memcached_port, 60), Client(node.standalone_port, 60)
                while not self.is_over:
                    self.swap(wire, rng.choice(KEYS), next(names))
                    if rng.random() < 0.1:
                        link.call("EVAL", REWRITE, 1, rng.choice(KEYS))
            except (OSError, ReplyError):
                time.sleep(0.05)  # one step of a bounded poll
            except ValueError as error:
                self.faults.append(f"a reply that is no item: {error}")
                return

    def play(self, seconds):
        threads = [threading.Thread(target=self.client, args=(number,)) for number in range(6)]
        for thread in threads:
            thread.start()
        rng, end = random.Random(self.seed), time.monotonic() + seconds
        try:
            while time.monotonic() < end and not self.faults:
                time.sleep(rng.uniform(0.2, 1))
                self.strike(rng)
        finally:
            self.is_over = True
            for thread in threads:
                thread.join()


def check(history, losers):
    names, versions = {}, {}
    for seen in history:
        if names.setdefault(seen.version, seen.name) != seen.name or seen.name in losers:
            yield f"{seen} has lost to another write"
        if names.setdefault(seen.version - 1, seen.parent) != seen.parent:
            yield f"{seen} does not follow {names[seen.version - 1]}"
        if seen.cas is not None and versions.setdefault(seen.cas, seen.version) != seen.version:
            yield f"{seen} repeats a CAS value"
    by_cas = [version for _, version in sorted(versions.items())]
    if by_cas != sorted(by_cas):
        yield "CAS values do not grow with the versions"
    by_end = sorted(history, key=lambda seen: seen.ended)
    ends, newest = [seen.ended for seen in by_end], list(itertools.accumulate((seen.version for seen in by_end), max, initial=0))
    for seen in history:
        if seen.version < newest[bisect.bisect_left(ends, seen.began)]:
            yield f"{seen} is older than what was known before"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("--seconds", type=float, default=15)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    options = parser.parse_args()
    cluster = MemcachedCluster(options.server)
    try:
        cluster.start_placed()
        link = Client(cluster.nodes[0].standalone_port, 60)
        for key in KEYS:
            link.call("SET", key, "0 first none")
        run = CasRun(cluster, options.seed)
        run.play(options.seconds)
        faults = run.faults + [fault for history in run.seen.values() for fault in check(history, run.losers)]
        if not run.stored or not run.losers:
            faults.append("no write has won, or none has lost")
        print(f"seed {options.seed}: {run.stored} stored, {len(run.losers)} lost the race, "
              f"{sum(run.strikes.values()) // 2} nodes struck, {len(faults)} faults")
        if faults:
            print("\n".join(faults[:20]), cluster.logs(), sep="\n")
        return 1 if faults else 0
    finally:
        cluster.stop()


if __name__ == "__main__":
    sys.exit(main())

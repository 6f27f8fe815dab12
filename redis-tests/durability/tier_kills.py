#!/usr/bin/env python3
"""Kills one node or all of a cluster that has most of its keys on disk, while it spills, compacts and writes checkpoints.

tier_kills.py --server PATH [--kills 200] [--seed N]

A key must hold what its last acknowledged SET or DEL has left, or what a later one without a reply would have. Now and then a
node comes back without its tier's folder. In the end each node's copies are read too.
"""
import argparse
import contextlib
import os
import random
import shutil
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402
from tier_keys import fill, value_of  # noqa: E402

KEYS = range(4000)
SIZE = 20_000
BATCH = 20


class Writer:
    def __init__(self, rng: random.Random) -> None:
        self.rng = rng
        self.possible: dict[int, set[int | None]] = {number: {0} for number in KEYS}  # versions; None: deleted
        self.version = 0
        self.acknowledged = 0

    def check(self, number: int, value: bytes | None) -> None:
        if value not in (None if version is None else value_of(number, SIZE, version) for version in self.possible[number]):
            raise AssertionError(f"key:{number} is {str(value)[:60]}, and none of the versions {self.possible[number]}")

    def write(self, link: Client) -> None:
        """Each write returns the value that it replaces."""
        self.version += 1
        writes = {number: self.rng.choice((self.version,) * 4 + (None,)) for number in self.rng.sample(KEYS, BATCH)}
        for number, version in writes.items():
            self.possible[number].add(version)
        link.send(*(("GETDEL", f"key:{number}") if version is None else
                    ("GETSET", f"key:{number}", value_of(number, SIZE, version)) for number, version in writes.items()))
        for number, version in writes.items():
            self.check(number, link.read())
            self.possible[number] = {version}
            self.acknowledged += 1

    def read_all(self, link: Client) -> None:
        for number in KEYS:
            self.check(number, link.call("GET", f"key:{number}"))


def kill_once(cluster: StandaloneCluster, writer: Writer, rng: random.Random) -> None:
    victims = cluster.nodes if rng.random() < 0.3 else [rng.choice(cluster.nodes)]
    link = Client(rng.choice(cluster.nodes).standalone_port, 60)
    with contextlib.suppress(OSError, ReplyError):
        writer.write(link)  # it may wait for an election
    killer = threading.Timer(rng.random(), lambda: [node.process.kill() for node in victims])
    killer.start()
    try:
        while killer.is_alive():
            writer.write(link)
    except (OSError, ReplyError):
        pass
    finally:
        killer.join()
        link.close()
    for node in victims:
        node.kill()
        if rng.random() < 0.15:
            shutil.rmtree(os.path.join(node.folder, "tier"))
        node.start()
    cluster.wait_ok()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--kills", type=int, default=200)
    parser.add_argument("--seed", type=int, default=1)
    options = parser.parse_args()
    rng = random.Random(options.seed)
    writer = Writer(rng)
    cluster = StandaloneCluster(os.path.abspath(options.server), threads=(1, 2, 1),
                                lines=("cluster-partitions 16", "maxmemory 32mb", "maxdisk 1gb"))
    try:
        cluster.start_placed()
        fill(Client(cluster.nodes[0].standalone_port, 60), KEYS, SIZE)
        for _ in range(options.kills):
            kill_once(cluster, writer, rng)
        cluster.wait_placed()
        writer.read_all(Client(cluster.nodes[0].standalone_port, 60))
        for node in cluster.nodes:
            copies = Client(node.port, 60)
            copies.call("READONLY")
            writer.read_all(copies)
        logs = "".join(node.log() for node in cluster.nodes)
        if "joins empty" in logs:
            raise AssertionError("a node could not use its files")
        print(f"{options.kills} kills, {writer.acknowledged} acknowledged writes, {logs.count('behind a base')} checkpoints, "
              f"{logs.count('still in the disk tier')} starts with a kept tier: nothing lost, nothing back")
    except BaseException:
        print(cluster.logs(), file=sys.stderr)
        raise
    finally:
        cluster.stop()


if __name__ == "__main__":
    main()

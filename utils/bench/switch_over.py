#!/usr/bin/env python3
"""From a redis-server to SERVER by REPLICAOF, and back to a fresh redis-server, while a client writes.

utils/bench/switch_over.py SERVER [--redis redis-server] [--keys 1000000] [--writes 20000]

Keys and writes are those of import_live.py. `pause` is what clients see: from the last write that the old primary answered to the
first one that the new primary does. Then every key of the two is compared.
"""
import argparse
import multiprocessing
import os
import time

import import_live
from copying.link import Address, Login
from copying.primaries import Place
from copying.target import Target
from replicas import Node, await_that

CAUGHT_UP_BYTES = 100_000


def addresses(node: Node) -> list[Address]:
    return [Address("127.0.0.1", node.port)]


def switch(old: Node, new: Node, options: argparse.Namespace) -> str:
    def has_caught_up() -> bool:
        told = new.info()
        behind_bytes = int(old.info()["master_repl_offset"]) - int(told["slave_repl_offset"])
        return told["master_link_status"] == "up" and behind_bytes < CAUGHT_UP_BYTES
    count, last = multiprocessing.Value("q", 0), multiprocessing.Value("d", 0.0)
    writer = multiprocessing.Process(target=import_live.write_on, args=(addresses(old), options.keys, options.writes, count, last))
    writer.start()
    try:
        begun = time.monotonic()
        new.ask("REPLICAOF", "127.0.0.1", old.port)
        await_that(has_caught_up, new.told, 600)
        old.ask("CLIENT", "PAUSE", 3_600_000, "WRITE")
        new.await_all_of(old)
        new.ask("REPLICAOF", "NO", "ONE")
        new.ask("SET", "first", "write")
        ended, written, last_write = time.monotonic(), count.value, last.value
    finally:
        writer.kill()
    new.ask("DEL", "first")
    wrong = import_live.count_different(Place(addresses(old), Login()), Place(addresses(new), Login()))
    return (f"{written / (last_write - begun):,.0f} writes/s: {ended - begun:.1f} s, pause {ended - last_write:.3f} s, "
            f"{wrong} of {new.ask('DBSIZE'):,} keys lost or different")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--writes", type=int, default=20_000)
    options = parser.parse_args()
    first, ours, last = nodes = Node(options.redis), Node(os.path.abspath(options.server)), Node(options.redis)
    try:
        for node in nodes:
            node.start()
        import_live.fill(Target(Place(addresses(first), Login())), options.keys)
        print("there:", switch(first, ours, options), flush=True)
        first.kill()
        print("back:", switch(ours, last, options))
    finally:
        for node in nodes:
            node.end()


if __name__ == "__main__":
    main()

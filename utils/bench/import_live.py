#!/usr/bin/env python3
"""What utils/import does with servers that are written to all the time.

utils/bench/import_live.py SERVER [--redis redis-server] [--source-nodes 1] [--keys 1000000] [--writes 20000]

A redis-server, or a Redis Cluster (--source-nodes 3), gets keys of all types: half of them are strings of 100 bytes, the others
have ten members each. A client writes so many times a second, in batches, while utils/import follows into a cluster of three
nodes of SERVER and cuts over as soon as it can. `pause` is what clients see: from the last write that the source answered
to the moment when they may move. Then every key is compared: none may be missing, too many or different.
"""
import argparse
import multiprocessing
import os
import random
import subprocess
import sys
import time
from multiprocessing.sharedctypes import Synchronized

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "lib"), os.path.join(HERE, "..", "..", "redis-tests", "support")]
from cluster_under_test import Cluster  # noqa: E402
from copying.compare import different  # noqa: E402
from copying.copier import Copier  # noqa: E402
from copying.link import Address, Link, Login, pack, scan  # noqa: E402
from copying.primaries import Place  # noqa: E402
from copying.target import Target  # noqa: E402
from redis_cluster import RedisCluster  # noqa: E402

MEMBERS = 10
BATCH_S = 0.01
FILL_KEYS = 1000
VALUE = b"v" * 100


def write_to(number: int, member: int) -> tuple[bytes, bytes]:
    """A key, and a command that changes it. Its type is up to its number."""
    kind = number % 10
    if kind == 5:
        key = b"hash:%d" % number
        return key, pack("HSET", key, b"field:%d" % member, b"%d" % random.randrange(10**9))
    if kind == 6:
        key = b"list:%d" % number
        return key, pack("LPUSH", key, b"%d" % random.randrange(10**9))
    if kind == 7:
        key = b"set:%d" % number
        return key, pack("SADD", key, b"member:%d" % member)
    if kind == 8:
        key = b"zset:%d" % number
        return key, pack("ZADD", key, random.random(), b"member:%d" % member)
    if kind == 9:
        key = b"stream:%d" % number
        return key, pack("XADD", key, "MAXLEN", MEMBERS, "*", "field", b"%d" % member)
    key = b"string:%d" % number
    if member == 0 and kind == 4:
        return key, pack("UNLINK", key)
    return key, pack("SET", key, VALUE, "EX", 86400) if kind == 3 else pack("SET", key, b"%d" % member + VALUE)


def fill(source: Target, keys: int) -> None:
    for start in range(0, keys, FILL_KEYS):
        numbers = range(start, min(keys, start + FILL_KEYS))
        source.write(0, [write_to(number, member) for number in numbers
                         for member in range(1, 1 + MEMBERS if number % 10 > 4 else 2)])
        if source.finish():
            raise RuntimeError(source.trouble)


def write_on(known: list[Address], keys: int, writes_per_s: int, count: "Synchronized[int]",
             last: "Synchronized[float]") -> None:
    """Until it is ended."""
    source = Target(Place(known, Login()))
    due = time.monotonic()
    while True:
        batch = [write_to(random.randrange(keys), random.randrange(MEMBERS)) for _ in range(int(writes_per_s * BATCH_S))]
        source.write(0, batch)
        if again := source.finish():
            raise RuntimeError(f"{len(again)} writes failed: {source.trouble}")
        count.value += len(batch)
        last.value = time.monotonic()
        due = max(due + BATCH_S, last.value - 1)  # what it could not write in a second it does not make up for
        time.sleep(max(0.0, due - last.value))


def count_different(source: Place, target: Place) -> int:
    ours, theirs = (sum(Link(address).ask("DBSIZE") for address in place.find().addresses) for place in (source, target))
    wrong = abs(ours - theirs)
    for address in source.find().addresses:
        copier = Copier(Link(address), Target(target))
        for keys in scan(Link(address), 0):
            wrong += len(different(copier, 0, keys))
    return wrong


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--redis", default="redis-server")
    parser.add_argument("--source-nodes", type=int, default=1)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--writes", type=int, default=20_000)
    options = parser.parse_args()
    source = RedisCluster(options.redis, options.source_nodes)
    target = Cluster(os.path.abspath(options.server), threads=(1,))
    count, last = multiprocessing.Value("q", 0), multiprocessing.Value("d", 0.0)
    known = [Address("127.0.0.1", port) for port in source.ports]
    writer = multiprocessing.Process(target=write_on, args=(known, options.keys, options.writes, count, last))
    try:
        source.start()
        target.start()
        target.wait_ok()
        fill(Target(Place(known, Login())), options.keys)
        writer.start()
        begun = time.monotonic()
        subprocess.run([os.path.join(HERE, "..", "import"), str(known[0]), f"127.0.0.1:{target.nodes[0].port}", "--cut-over",
                        "--hold", "3600"], check=True)
        ended = time.monotonic()
        writer.terminate()
        wrong = count_different(Place(known, Login()), Place([Address("127.0.0.1", target.nodes[0].port)], Login()))
        print(f"{options.keys:,} keys, {count.value / (last.value - begun):,.0f} writes/s: {ended - begun:.1f} s, "
              f"pause {ended - last.value:.2f} s, {wrong} keys lost or different")
    finally:
        if writer.is_alive():
            writer.kill()
        source.stop()
        target.stop()


if __name__ == "__main__":
    main()

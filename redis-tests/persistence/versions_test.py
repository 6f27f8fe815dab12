#!/usr/bin/env python3
"""Data of all types that a Redis wrote, by snapshot, by log and by a log that was rewritten: the server starts with the same.

versions_test.py --server PATH [--peer redis-server]... [--keys N] [--seed N]   Only the standard library is used.

The peers may be of any version from 3.2 on; each gets the types and commands that it has. One of 7.0 or later is then started
with what the server wrote. All keys are read through a client and compared.
"""
import argparse
import os
import random
import shutil
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from dataset import DATABASES, fill, value_of, word  # noqa: E402
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402

# Deadlines in a log may count from its load.
SLACK_MS = 20_000


class Server:
    """In a folder that outlives it."""

    def __init__(self, binary, directory, *args):
        self.binary = binary
        port = free_port()
        with open(os.path.join(directory, "log"), "ab") as log:
            self.process = subprocess.Popen(
                [os.path.abspath(binary) if os.sep in binary else binary, "--port", str(port), "--bind", "127.0.0.1",
                 "--dir", directory, "--save", "", *args], stdout=log, stderr=log, cwd=directory)
        deadline = time.monotonic() + 60
        while True:
            try:
                self.link = Link(port)
                if b"\nloading:0" in self.link.ask("INFO", "persistence"):
                    break
            except OSError:
                pass
            if self.process.poll() is not None or time.monotonic() > deadline:
                with open(os.path.join(directory, "log"), errors="replace", encoding="utf-8") as log:
                    raise SystemExit(f"{binary} does not come up:\n{log.read()[-3000:]}")
            time.sleep(0.01)  # one step of a bounded poll
        info = self.link.ask("INFO", "server").decode()
        self.version = tuple(int(part) for part in info.split("redis_version:")[1].split("\r")[0].split(".")[:2])

    def __enter__(self):
        return self

    def __exit__(self, *_):
        if self.process.poll() is None:
            self.process.terminate()
        self.process.wait(60)

    def knows(self, command):
        return self.link.ask("COMMAND", "INFO", command)[0] is not None


def fill_streams(link, rng):
    for number in range(12):
        key = f"stream:{number}"
        length = rng.choice((1, 5, 150, 400))
        for entry in range(1, length + 1):
            link.ask("XADD", key, f"{entry}-1", "same", word(rng), *(("other", word(rng)) if rng.randrange(3) == 0 else ()))
        for group in range(rng.randrange(3)):
            link.ask("XGROUP", "CREATE", key, f"g{group}", rng.choice(("0", "$", "3-1")))
            for consumer in ("ann", "bob"):
                link.ask("XREADGROUP", "GROUP", f"g{group}", consumer, "COUNT", rng.randrange(1, 60), "STREAMS", key, ">")
            link.ask("XACK", key, f"g{group}", "2-1", "4-1", "5-1")
        link.ask("XDEL", key, *(f"{rng.randrange(1, length + 1)}-1" for _ in range(3)))
        if rng.randrange(3) == 0:
            link.ask("XTRIM", key, "MAXLEN", *rng.choice((("~",), ("=",), ())), length // 2 + 1)


# Each has its own way into a log. Those that a server does not know are left out.
OTHERS = (
    ("SETEX", "o:setex", 5000, "v"), ("PSETEX", "o:psetex", 5_000_000, "v"), ("INCRBYFLOAT", "o:float", "1.25"),
    ("APPEND", "o:append", "x" * 3000), ("SETRANGE", "o:range", 5000, "end"), ("SETBIT", "o:bits", 70001, 1),
    ("BITFIELD", "o:field", "SET", "u8", "#3", 200), ("PFADD", "o:hll", *range(2000)), ("PFADD", "o:hll2", "a", "b"),
    ("PFMERGE", "o:hlls", "o:hll", "o:hll2"), ("GEOADD", "o:geo", 13.36, 38.11, "Palermo", 15.08, 37.5, "Catania"),
    ("RPUSH", "o:list", 3, 1, 2), ("SORT", "o:list", "STORE", "o:sorted"), ("LINSERT", "o:list", "BEFORE", 1, "new"),
    ("SADD", "o:set", *range(40)), ("SPOP", "o:set", 7), ("SPOP", "o:set"), ("ZADD", "o:zset", "XX", "CH", 1, "nobody"),
    ("ZADD", "o:zset", 1, "a", 2, "b"), ("ZUNIONSTORE", "o:union", 2, "o:zset", "o:geo", "WEIGHTS", 2, 1),
    ("HINCRBYFLOAT", "o:hash", "f", "0.1"), ("RENAME", "o:append", "o:renamed"), ("MOVE", "o:range", 9),
    ("EVAL", "redis.call('SET', KEYS[1], ARGV[1]); redis.call('EXPIRE', KEYS[1], 5000)", 1, "o:eval", "by a script"),
    ("MULTI",), ("SET", "o:multi", 1), ("INCR", "o:multi"), ("EXPIRE", "o:multi", 5000), ("EXEC",),
    ("GETEX", "o:float", "EX", 5000), ("COPY", "o:geo", "o:copied"), ("LMOVE", "o:list", "o:moved", "LEFT", "RIGHT"),
    ("ZPOPMIN", "o:union"), ("HEXPIRE", "o:hash", 5000, "FIELDS", 1, "f"),
    ("FUNCTION", "LOAD", "#!lua name=lib\nredis.register_function('f', function() return 1 end)"),
    ("ARSET", "o:array", 5_000_000_000, "short", "x" * 100, -7, "1.0", "0.125", ""), ("ARRING", "o:ring", 5000, *range(6000)),
)
# What an older Redis cannot read.
READ_SINCE = {"HEXPIRE": (7, 4), "ARSET": (8, 8), "ARRING": (8, 8)}


def write_all(server, reader_version, rng, keys):
    fill(server.link, rng, keys)
    server.link.ask("SELECT", 0)
    if server.knows("XGROUP"):
        fill_streams(server.link, rng)
    for command in OTHERS:
        if server.knows(command[0]) and reader_version >= READ_SINCE.get(command[0], ()):
            server.link.ask(*command)


def stream_of(link, key):
    groups = []
    for told in link.ask("XINFO", "GROUPS", key):
        group = dict(zip(told[::2], told[1::2]))
        pending = [[entry[0], entry[1], entry[3]] for entry in link.ask("XPENDING", key, group[b"name"], "-", "+", 10**6)]
        groups.append((group[b"name"], group[b"last-delivered-id"], pending))
    told = link.ask("XINFO", "STREAM", key)
    return link.ask("XRANGE", key, "-", "+"), dict(zip(told[::2], told[1::2]))[b"last-generated-id"], groups


def content(server, field_deadlines):
    """{(database, key): (type, value, deadlines of fields), …, "libraries": …} and {(database, key): deadline}"""
    link, found, deadlines = server.link, {}, {}
    for database in DATABASES:
        link.ask("SELECT", database)
        for key in link.ask("KEYS", "*"):
            kind = link.ask("TYPE", key)
            value = stream_of(link, key) if kind == b"stream" else value_of(link, key)
            fields = sorted(link.ask("HKEYS", key)) if kind == b"hash" and field_deadlines else []
            found[database, key] = (kind, value, link.ask("HPEXPIRETIME", key, "FIELDS", len(fields), *fields) if fields else [])
            left_ms = link.ask("PTTL", key)
            deadlines[database, key] = None if left_ms < 0 else time.time() * 1000 + left_ms
    if server.version >= (7, 0):
        found["libraries"] = link.ask("FUNCTION", "LIST", "WITHCODE")
    return found, deadlines


def compare(what, left, right):
    (one, one_deadlines), (other, other_deadlines) = left, right
    for place in sorted(one.keys() | other.keys(), key=str):
        if place in one and place in other and one[place] == other[place]:
            continue
        if place == "libraries" and not one.get(place) and not other.get(place):
            continue
        raise SystemExit(f"{what}: {place} differs:\n{one.get(place)!r:.800}\n{other.get(place)!r:.800}")
    for place, deadline in one_deadlines.items():
        same = deadline == other_deadlines[place] or None not in (deadline, other_deadlines[place])
        if not same or (deadline and abs(deadline - other_deadlines[place]) > SLACK_MS):
            raise SystemExit(f"{what}: {place} expires at {deadline} and at {other_deadlines[place]}")
    print(f"{what}: {len(one)} keys are the same", flush=True)


def with_rewrite(server):
    """Half of the log is rewritten, the rest comes behind it."""
    server.link.ask("BGREWRITEAOF")
    deadline = time.monotonic() + 60
    while b"aof_rewrite_in_progress:1" in (info := server.link.ask("INFO", "persistence")) or b"scheduled:1" in info:
        if time.monotonic() > deadline:
            raise SystemExit("the log is not rewritten")
        time.sleep(0.01)  # one step of a bounded poll
    server.link.ask("SELECT", 1)
    for number in range(100):
        server.link.ask("HSET", "behind", number, "the rewrite")


def pass_on(source, target, target_version, way, options):
    """What one server wrote in this way, the other starts with."""
    by_log = way != "snapshot"
    args = ("--appendonly", "yes" if by_log else "no", "--auto-aof-rewrite-percentage", "0")
    directory = tempfile.mkdtemp(prefix="torc-versions-")
    try:
        with Server(source, directory, *args) as one:
            version = ".".join(map(str, one.version))
            write_all(one, target_version, random.Random(options.seed), options.keys)
            if way == "rewritten log":
                with_rewrite(one)
            if not by_log:
                one.link.ask("SAVE")
            field_deadlines = one.version >= (7, 4) and target_version >= (7, 4)
            written = content(one, field_deadlines)
        with Server(target, directory, *args) as other:
            compare(f"{os.path.basename(source)} {version}, {way} → {os.path.basename(target)}", written,
                    content(other, field_deadlines))
    finally:
        shutil.rmtree(directory)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--peer", action="append")
    parser.add_argument("--keys", type=int, default=4, help="of each type and database")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    for peer in options.peer or ["redis-server"]:
        directory = tempfile.mkdtemp(prefix="torc-versions-")
        with Server(peer, directory) as server:
            version = server.version
        shutil.rmtree(directory)
        for way in ("snapshot", "log", "rewritten log"):
            pass_on(peer, options.server, (8, 8), way, options)
            if version >= (7, 0):
                pass_on(options.server, peer, version, way, options)


if __name__ == "__main__":
    main()

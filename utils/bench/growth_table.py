#!/usr/bin/env python3
"""What grows with the job, beside redis-server: each row at two sizes, ten times apart or nearly so.

utils/bench/growth_table.py [--ours SERVER] [--peer SERVER] [--cluster] [--only N,N] [--limit SECONDS]

A cell is "Torc / redis-server" in milliseconds of the server's CPU time, on all its threads; with "stall" the longest that
another client's PING took meanwhile, with "MB" what the peak of memory grew by. `growth` is the larger size's figure over the
smaller's: much more than the ratio of the sizes is more than the job. Servers run on free ports of this machine and end with
their row.

With --cluster Torc is three nodes with one partition, and the figures are its leader's. Keys of one command have a common hash tag.
The starts, and the jobs that need several databases, are left out.
"""
import argparse
import itertools
import os
import signal
import socket
import sys
import tempfile
import threading
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

from suite.cpu_time import threads_cpu_ns
from suite.process import allow_open_files

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
sys.path.insert(0, os.path.join(ROOT, "redis-tests", "support"))
from cluster_under_test import Cluster  # noqa: E402
from link import Link  # noqa: E402
from server_under_test import Server  # noqa: E402

Words = tuple[object, ...]


def encoded(*words: object) -> bytes:
    parts = [b"*%d\r\n" % len(words)]
    for word in words:
        data = word if isinstance(word, bytes) else str(word).encode()
        parts.append(b"$%d\r\n%s\r\n" % (len(data), data))
    return b"".join(parts)


class Figure:
    """What one job took. Which of the three counts is the row's to say."""

    cpu_ms = 0.0
    stall_ms = 0.0
    peak_mb = 0.0


class Pinger(threading.Thread):
    """Asks the server for a PONG every millisecond; the longest that one took."""

    def __init__(self, port: int) -> None:
        super().__init__(daemon=True)
        self.link = Link(port)
        self.longest_ms = 0.0
        self.done = threading.Event()

    def run(self) -> None:
        while not self.done.wait(0.001):
            asked = time.monotonic()
            self.link.ask("PING")
            self.longest_ms = max(self.longest_ms, (time.monotonic() - asked) * 1000)


class Leader:
    """In place of a Server: the node that leads the only partition of a cluster of three."""

    def __init__(self, binary: str, *args: str) -> None:
        self.cluster = Cluster(binary, lines=("cluster-partitions 1",), threads=(1,))
        try:
            for node in self.cluster.nodes:
                node.start(*args)
            self.cluster.wait_ok()
            self.port = self.cluster.nodes[0].call("CLUSTER", "SLOTS")[0][2][1]
            self.process = next(node.process for node in self.cluster.nodes if node.port == self.port)
        except BaseException:
            self.stop()
            raise

    def stop(self) -> None:
        self.cluster.stop()


@dataclass
class Program:
    binary: str
    kind: type[Server] | type[Leader] = Server


class Contestant:
    """A server with its figures."""

    def __init__(self, program: Program, *args: str) -> None:
        self.server = program.kind(program.binary, "--maxclients", "12000", *args)
        self.pid = self.server.process.pid
        self.link = Link(self.server.port)
        self.link.socket.settimeout(600)
        self.dump = b""

    def cpu_ms(self) -> float:
        return threads_cpu_ns(self.pid) / 1e6

    def memory_mb(self, name: str) -> float:
        with open(f"/proc/{self.pid}/status", encoding="ascii") as file:
            return next(int(line.split()[1]) for line in file if line.startswith(name)) / 1024

    @contextmanager
    def measured(self) -> Iterator[Figure]:
        figure = Figure()
        with open(f"/proc/{self.pid}/clear_refs", "w", encoding="ascii") as file:
            file.write("5")  # the peak begins anew
        before_mb = self.memory_mb("VmRSS")
        pinger = Pinger(self.server.port)
        pinger.start()
        before_ms = self.cpu_ms()
        try:
            yield figure
            figure.cpu_ms = self.cpu_ms() - before_ms
        finally:
            pinger.done.set()
            pinger.join()
        figure.stall_ms = pinger.longest_ms
        figure.peak_mb = self.memory_mb("VmHWM") - before_mb

    def pipeline(self, commands: Iterable[Words], batch: int = 500) -> None:
        """Sends them all; an error among the replies is an error."""
        pending: list[bytes] = []

        def flush() -> None:
            self.link.socket.sendall(b"".join(pending))
            for _ in pending:
                reply = self.link.read()
                if isinstance(reply, RuntimeError):
                    raise reply
            pending.clear()

        for words in commands:
            pending.append(encoded(*words))
            if len(pending) == batch:
                flush()
        flush()

    def connect(self, count: int) -> list[socket.socket]:
        sockets = [socket.create_connection(("127.0.0.1", self.server.port)) for _ in range(count)]
        deadline = time.monotonic() + 60
        while b"connected_clients:%d\r" % (count + 1) not in self.link.ask("INFO", "clients"):
            if time.monotonic() > deadline:
                raise RuntimeError("the clients do not connect")
            time.sleep(0.01)  # one step of a bounded poll
        return sockets

    def wait_blocked(self, count: int) -> None:
        deadline = time.monotonic() + 120
        while b"blocked_clients:%d\r" % count not in self.link.ask("INFO", "clients"):
            if time.monotonic() > deadline:
                raise RuntimeError("the clients do not wait")
            time.sleep(0.01)  # one step of a bounded poll

    def close(self) -> None:
        self.link.socket.close()
        self.server.stop()


# --- The rows: each prepares a server and has it do the job, of this size.

Job = Callable[[Program, int], Figure]


def job(prepare: Callable[[Contestant, int], object], work: Callable[[Contestant, int], object],
        *args: str) -> Job:
    """What `prepare` returns lives as long as the work goes on."""
    def run(program: Program, size: int) -> Figure:
        server = Contestant(program, *args)
        try:
            kept = prepare(server, size)
            with server.measured() as figure:
                work(server, size)
            del kept
            return figure
        finally:
            server.close()
    return run


def nothing(_server: Contestant, _size: int) -> None:
    pass


def start_with(option: str, lines: Callable[[int], Iterable[str]]) -> Job:
    """Up to the first answer of a server that reads this file."""
    def run(program: Program, size: int) -> Figure:
        with tempfile.NamedTemporaryFile("w", prefix="growth-") as file:
            file.writelines(lines(size))
            file.flush()
            server = Contestant(program, option, file.name)
            figure = Figure()
            figure.cpu_ms = server.cpu_ms()
            server.close()
            return figure
    return run


def users(size: int) -> Iterator[str]:
    digest = "0123456789abcdef" * 4
    yield "user default on nopass ~* &* +@all\n"
    yield from (f"user worker:{i:09} on #{digest} ~tenant:{i:09}:* &* -@all +get +set\n" for i in range(size))


def fill(server: Contestant, size: int, command: str, key: str, of_one: Callable[[int], Words],
         per_command: int = 500) -> None:
    server.pipeline(((command, key, *itertools.chain.from_iterable(
        of_one(i) for i in range(begin, min(size, begin + per_command)))) for begin in range(0, size, per_command)), 20)


def ask_about_clients(server: Contestant, _size: int) -> None:
    for i in range(20):
        for words in (("CLIENT", "INFO"), ("CLIENT", "LIST", "ID", 1), ("CLIENT", "KILL", "ID", 10**12), ("INFO",),
                      ("MEMORY", "STATS"), ("ACL", "SETUSER", "somebody", "on", f"~{i}")):
            server.link.ask(*words)


def waiting(server: Contestant, count: int, words: Callable[[int], Words]) -> list[socket.socket]:
    clients = server.connect(count)
    for i, client in enumerate(clients):
        client.sendall(encoded(*words(i)))
    server.wait_blocked(count)
    return clients


def workers_of_group(server: Contestant, count: int) -> list[socket.socket]:
    server.link.ask("XGROUP", "CREATE", "s", "g", "$", "MKSTREAM")
    return waiting(server, count, lambda i: ("XREADGROUP", "GROUP", "g", f"c{i}", "COUNT", 1, "BLOCK", 0, "STREAMS", "s", ">"))


def ten_keys(i: int) -> Words:
    return ("BLPOP", *(f"q:{{{i}}}:{j}" for j in range(10)), 0)


VALUE = b"v" * (4 << 20)


def mset(server: Contestant, count: int) -> None:
    server.link.socket.sendall(b"*%d\r\n$4\r\nMSET\r\n" % (2 * count + 1))
    for i in range(count):
        server.link.socket.sendall(b"$7\r\n{k}%04d\r\n$%d\r\n" % (i, len(VALUE)))
        server.link.socket.sendall(VALUE)
        server.link.socket.sendall(b"\r\n")
    assert server.link.read() == b"OK"


def push_all(server: Contestant, count: int) -> None:
    assert server.link.ask("RPUSH", "l", *range(count)) == count


def many_groups(server: Contestant, count: int) -> None:
    server.pipeline(("XADD", "s", f"{i}-1", "f", "v") for i in range(1, 5001))
    server.pipeline(("XGROUP", "CREATE", "s", f"g{i}", 0) for i in range(count))
    server.link.ask("XREADGROUP", "GROUP", "g7", "c", "COUNT", 5000, "STREAMS", "s", ">")


def acknowledge(server: Contestant, _count: int) -> None:
    server.pipeline(("XACK", "s", "g7", f"{i}-1") for i in range(1, 5001))


def small_hyperloglogs(server: Contestant, count: int) -> None:
    server.pipeline(("PFADD", f"{{h}}{i}", i, i + 1, i + 2) for i in range(count))


def libraries(server: Contestant, count: int) -> None:
    server.pipeline(("FUNCTION", "LOAD", f"#!lua name=l{i}\nredis.register_function('f{i}', function() return {i} end)")
                    for i in range(count))
    server.dump = server.link.ask("FUNCTION", "DUMP")


def one_library(server: Contestant, count: int) -> None:
    functions = "\n".join(f"redis.register_function('f{i}', f)" for i in range(count))
    server.link.ask("FUNCTION", "LOAD", "#!lua name=all\nlocal f = function() return 1 end\n" + functions)


SORT_SCRIPT = """local t, x = {}, 1
for i = 1, ARGV[1] do x = (x * 16807) % 2147483647; t[i] = x end
table.sort(t)"""
SLOW_SCRIPT = "local x = 0 for i = 1, 60000 do x = x + i end return x"


def subscribers(server: Contestant, count: int) -> list[Link]:
    link = Link(server.server.port)
    for begin in range(0, count, 1000):
        link.send("SUBSCRIBE", *(f"channel:{i}" for i in range(begin, min(count, begin + 1000))))
        for _ in range(begin, min(count, begin + 1000)):
            link.read()
    return [link]


def selectors(server: Contestant, count: int) -> None:
    server.link.ask("ACL", "SETUSER", "u", *(f"(+get ~{i}:*)" for i in range(count)))


def one_key_each(server: Contestant, count: int) -> None:
    server.pipeline(words for i in range(count) for words in (("SELECT", i), ("SET", "k", "v")))


def repeat(times: int, *words: object) -> Callable[[Contestant, int], object]:
    return lambda server, _size: [server.link.ask(*words) for _ in range(times)]


def read_all(*words: object) -> Callable[[Contestant, int], object]:
    """Reads the reply without a look at it: that would take Python longer than the server."""
    def work(server: Contestant, _size: int) -> None:
        server.link.send(*words)
        server.link.send("ECHO", "the end of it")
        tail = b""
        while not tail.endswith(b"the end of it\r\n"):
            tail = tail[-20:] + server.link.socket.recv(1 << 20)
    return work


def long_string(server: Contestant, size: int) -> None:
    server.link.ask("SETRANGE", "k", size, "v")


def filled(command: str, of_one: Callable[[int], Words]) -> Callable[[Contestant, int], object]:
    return lambda server, size: fill(server, size, command, "k", of_one)


def with_long_part(*words: object) -> Callable[[Contestant, int], object]:
    return lambda server, size: server.link.ask(*words, b"v" * size)


def stream_of(script: str) -> Callable[[Contestant, int], object]:
    def prepare(server: Contestant, size: int) -> None:
        server.link.ask("XGROUP", "CREATE", "k", "g", 0, "MKSTREAM")
        server.pipeline(numbered(script, size))
    return prepare


def numbered(script: str, times: int) -> Iterator[Words]:
    """Commands, separated by `;`, so many times; `#` counts from 1."""
    return (tuple(words.replace("#", str(i + 1)).split()) for i in range(times) for words in script.split(";"))


@dataclass
class Row:
    number: int
    what: str
    sizes: tuple[int, int]
    job: Job
    figure: str = "cpu_ms"
    in_cluster: bool = True
    at_peer: bool = True


def small_changes(of: str, size: int, prepare: Callable[[Contestant, int], object], script: str) -> Row:
    """The job is the same at both sizes, so its growth should be 1."""
    names = ", ".join(dict.fromkeys(words.split()[0] for words in script.split(";")))
    return Row(17, f"500 × {names}; {of}", (size, 10 * size),
               job(prepare, lambda server, _size: server.pipeline(numbered(script, 500), 10)))


def sketch_changes(of: str, size: int, create: str, script: str) -> Row:
    """`create` has `#` for the size. The first 20,000 rounds bring the pages into being. redis-server has no sketches."""
    def prepare(server: Contestant, size: int) -> None:
        server.link.ask(*create.replace("#", str(size)).split())
        server.pipeline(numbered(script.replace("new", "old"), 20_000))
    names = ", ".join(words.split()[0] for words in script.split(";"))
    return Row(18, f"20,000 × {names}; {of}", (size, 100 * size),
               job(prepare, lambda server, _size: server.pipeline(numbered(script, 20_000), 10)), at_peer=False)


ROWS = [
    Row(1, "start with an ACL file of N users", (20_000, 200_000), start_with("--aclfile", users), in_cluster=False),
    Row(2, "N connections: 20 × CLIENT INFO, LIST ID, KILL, INFO, MEMORY STATS, ACL SETUSER", (1_000, 10_000),
        job(lambda server, size: server.connect(size), ask_about_clients)),
    Row(3, "N clients wait for one list, then N RPUSH", (1_000, 10_000),
        job(lambda server, size: waiting(server, size, lambda _: ("BLPOP", "q", 0)),
            lambda server, size: server.pipeline(("RPUSH", "q", i) for i in range(size)))),
    Row(3, "N consumers of a group wait, then N XADD", (1_000, 10_000),
        job(workers_of_group, lambda server, size: server.pipeline(("XADD", "s", "*", "f", i) for i in range(size)))),
    Row(4, "FLUSHALL, N clients wait for ten keys each", (1_000, 10_000),
        job(lambda server, size: waiting(server, size, ten_keys), repeat(1, "FLUSHALL"))),
    Row(4, "SWAPDB, N clients wait for ten keys each", (1_000, 10_000),
        job(lambda server, size: waiting(server, size, ten_keys), repeat(1, "SWAPDB", 0, 1)), in_cluster=False),
    Row(5, "MSET of N values of 4 MB", (10, 100), job(nothing, mset)),
    Row(5, "MSET of N values of 4 MB: stall", (10, 100), job(nothing, mset), "stall_ms"),
    Row(5, "MSET of N values of 4 MB: MB", (10, 100), job(nothing, mset), "peak_mb"),
    Row(5, "MGET of N values of 4 MB: stall", (10, 100),
        job(mset, lambda server, size: read_all("MGET", *(f"{{k}}{i:04}" for i in range(size)))(server, size)), "stall_ms"),
    Row(5, "RPUSH of N elements", (100_000, 1_000_000), job(nothing, push_all)),
    Row(6, "WATCH of N keys", (3_000, 30_000),
        job(nothing, lambda server, size: server.link.ask("WATCH", *(f"{{w}}{i}" for i in range(size))))),
    Row(7, "ZADD of 300,000 to N members", (1_000_000, 8_000_000),
        job(lambda server, size: fill(server, size, "ZADD", "z", lambda i: (i * 7919 % 1000003, f"m{i}")),
            lambda server, size: server.pipeline(("ZADD", "z", i * 7919 % 1000003, f"n{i}") for i in range(300_000)))),
    Row(8, "SORT STORE of N", (300_000, 3_000_000),
        job(lambda server, size: fill(server, size, "RPUSH", "l", lambda i: (i * 7919 % 10000019,)),
            repeat(1, "SORT", "l", "STORE", "{l}to"))),
    Row(8, "SORT STORE of N: MB", (300_000, 3_000_000),
        job(lambda server, size: fill(server, size, "RPUSH", "l", lambda i: (i * 7919 % 10000019,)),
            repeat(1, "SORT", "l", "STORE", "{l}to")), "peak_mb"),
    Row(9, "100 × PFCOUNT of N small HyperLogLogs", (10, 100),
        job(small_hyperloglogs,
            lambda server, size: repeat(100, "PFCOUNT", *(f"{{h}}{i}" for i in range(size)))(server, size))),
    Row(10, "XACK of 5,000 entries, N groups", (1_000, 10_000), job(many_groups, acknowledge)),
    Row(10, "N × XGROUP CREATE", (1_000, 10_000), job(nothing, many_groups)),
    Row(11, "FUNCTION RESTORE of N libraries", (1_000, 10_000),
        job(libraries, lambda server, size: server.link.ask("FUNCTION", "RESTORE", server.dump, "FLUSH"))),
    Row(11, "a library of N functions", (1_000, 10_000), job(nothing, one_library)),
    Row(12, "start with N user lines in the config", (3_000, 30_000),
        start_with("--include", lambda size: itertools.islice(users(size), 1, None)), in_cluster=False),
    Row(13, "table.sort of N in a script", (100_000, 1_000_000),
        job(nothing, lambda server, size: server.link.ask("EVAL", SORT_SCRIPT, 0, size))),
    Row(14, "100 × SPOP s 1000 of N", (200_000, 2_000_000),
        job(lambda server, size: fill(server, size, "SADD", "s", lambda i: (f"m{i}",)), repeat(100, "SPOP", "s", 1000))),
    Row(14, "PUBSUB CHANNELS of N", (10_000, 100_000), job(subscribers, read_all("PUBSUB", "CHANNELS"))),
    Row(14, "N × ACL SETUSER", (1_000, 10_000),
        job(nothing, lambda server, size: server.pipeline(
            ("ACL", "SETUSER", f"u{i}", "on", ">secret", "~a:*", "+@read") for i in range(size)))),
    Row(14, "a user with N selectors", (1_000, 10_000), job(nothing, selectors)),
    Row(14, "INFO all with N databases", (1_000, 10_000), job(one_key_each, repeat(10, "INFO", "all"), "--databases", "10001"),
        in_cluster=False),
    Row(15, "HGETALL of N fields: stall", (100_000, 1_000_000),
        job(lambda server, size: fill(server, size, "HSET", "h", lambda i: (f"f{i}", i)), read_all("HGETALL", "h")),
        "stall_ms"),
    Row(15, "LRANGE of N elements: stall", (100_000, 1_000_000),
        job(lambda server, size: fill(server, size, "RPUSH", "l", lambda i: (f"e{i}",)), read_all("LRANGE", "l", 0, -1)),
        "stall_ms"),
    Row(15, "XRANGE of N entries: stall", (100_000, 1_000_000),
        job(lambda server, size: server.pipeline(("XADD", "s", f"{i}-1", "f", i) for i in range(1, size + 1)),
            read_all("XRANGE", "s", "-", "+")), "stall_ms"),
    Row(15, "KEYS * of N: stall", (100_000, 1_000_000),
        job(lambda server, size: server.pipeline(("SET", f"key:{i}", i) for i in range(size)), read_all("KEYS", "*")),
        "stall_ms"),
    Row(16, "N pipelined scripts of half a millisecond: stall", (100, 1_000),
        job(nothing, lambda server, size: server.pipeline((("EVAL", SLOW_SCRIPT, 0) for _ in range(size)), size)),
        "stall_ms"),
    small_changes("a string of N bytes", 1_600_000, long_string, "SETBIT k # 1;SETRANGE k # v;APPEND k v;BITFIELD k INCRBY u8 # 1"),
    small_changes("a string of N bytes", 1_600_000, long_string, "EXPIRE k 999#;APPEND k v;PERSIST k"),
    small_changes("a list of N", 50_000, filled("RPUSH", lambda i: (f"e{i}",)), "RPUSH k v;LPOP k;LSET k # v"),
    small_changes("a set of N", 50_000, filled("SADD", lambda i: (f"m{i}",)), "SADD k new#;SPOP k"),
    small_changes("a hash of N", 50_000, filled("HSET", lambda i: (f"f{i}", i)), "HSET k new# v;HDEL k f#"),
    small_changes("a sorted set of N", 50_000, filled("ZADD", lambda i: (i, f"m{i}")), "ZADD k # new#;ZPOPMIN k"),
    small_changes("a stream of N pending entries", 10_000, stream_of("XADD k 1-# f v;XREADGROUP GROUP g c STREAMS k >"),
                  "XADD k * f v;XREADGROUP GROUP g c STREAMS k >;XACK k g 1-#"),
    small_changes("a stream of N groups", 2_000, stream_of("XGROUP CREATE k g# 0"), "XGROUP CREATECONSUMER k g# c"),
    small_changes("a group of N consumers", 2_000, stream_of("XGROUP CREATECONSUMER k g c#"),
                  "XADD k * f v;XREADGROUP GROUP g c# STREAMS k >"),
    small_changes("a list with an element of N bytes", 1_600_000, with_long_part("RPUSH", "k"), "RPUSH k v;RPOP k"),
    small_changes("a set with a member of N bytes", 1_600_000, with_long_part("SADD", "k"), "SADD k new#;SREM k new#"),
    small_changes("a hash with a value of N bytes", 1_600_000, with_long_part("HSET", "k", "long"), "HSET k new# v;HDEL k new#"),
    small_changes("a sorted set with a member of N bytes", 1_600_000, with_long_part("ZADD", "k", 0), "ZADD k # new#;ZPOPMAX k"),
    small_changes("a stream with an entry of N bytes", 1_600_000, with_long_part("XADD", "k", "1-0", "f"),
                  "XADD k 1-# f v;XDEL k 1-#"),
    sketch_changes("a Bloom filter of N", 100_000, "BF.RESERVE k 0.01 #", "BF.ADD k new#"),
    sketch_changes("a cuckoo filter of N", 100_000, "CF.RESERVE k #", "CF.ADD k new#"),
    sketch_changes("a count-min sketch of width N", 10_000, "CMS.INITBYDIM k # 5", "CMS.INCRBY k new# 1"),
    sketch_changes("a top-k sketch of width N", 5_000, "TOPK.RESERVE k 10 # 5 0.9", "TOPK.ADD k new#"),
]


def cell(row: Row, size: int, options: argparse.Namespace) -> list[float]:
    programs = [Program(options.ours, Leader if options.cluster else Server)] + ([Program(options.peer)] if row.at_peer else [])
    return [getattr(row.job(program, size), row.figure) for program in programs]


def print_row(row: Row, options: argparse.Namespace) -> None:
    cells = []
    figures = []
    for size in row.sizes:
        try:
            both = cell(row, size, options)
            figures.append(both[0])
            cells.append(f"{size:,}: " + " / ".join(f"{figure:,.1f}" for figure in both))
        except (OSError, RuntimeError, AssertionError, ValueError) as failure:
            cells.append(f"{size:,}: {type(failure).__name__} {failure}")
    growth = f"{figures[1] / max(figures[0], 0.1):.1f}" if len(figures) == 2 else ""
    print(f"| {row.number} | {row.what} | {' | '.join(cells)} | {growth} |", flush=True)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__.split("\n", maxsplit=1)[0])
    parser.add_argument("--ours", default=os.path.normpath(os.path.join(ROOT, "build", "release", "src", "torc-server")))
    parser.add_argument("--peer", default="redis-server")
    parser.add_argument("--cluster", action="store_true", help="Torc is the leader in a cluster of three nodes")
    parser.add_argument("--only", type=lambda text: {int(number) for number in text.split(",")}, metavar="N,N",
                        help="these rows only")
    parser.add_argument("--limit", type=int, default=3600, help="the whole run ends after so many seconds")
    return parser.parse_args(arguments)


def give_up(number: int, _frame: object) -> None:
    # An exception: servers are ended on the way out.
    raise SystemExit("the time limit is over" if number == signal.SIGALRM else f"signal {number}")


def main(arguments: list[str]) -> None:
    options = parse(arguments)
    options.ours = os.path.abspath(options.ours)
    for number in (signal.SIGALRM, signal.SIGTERM, signal.SIGINT):
        signal.signal(number, give_up)
    signal.alarm(options.limit)
    allow_open_files()
    print("| # | job | Torc / redis-server | the larger size | growth |\n|---|---|---|---|---|")
    for row in ROWS:
        if (options.only is None or row.number in options.only) and (row.in_cluster or not options.cluster):
            print_row(row, options)


if __name__ == "__main__":
    main(sys.argv[1:])

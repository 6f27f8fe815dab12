#!/usr/bin/env python3
"""What an application pays that changes only its server's address: the CPU time of all server processes for one request.

utils/bench/drop_in.py SERVER PEER [--former SERVER] [--setups NAME...] [--cases NAME...]

peer    one PEER; only if it is named
pair    PEER (valkey-server or redis-server) with one replica and no log
proxy   twemproxy (nutcracker, if it is on PATH) before three of PEER, without replicas
single  one SERVER
cache   three nodes of SERVER, set as in conf/cache.conf
copies  three nodes with three copies and a log
five    five nodes, likewise; only if it is named
tags    as copies, with a cluster-key-tag for the queues; only if it is named
one     as copies, with one partition; only if it is named
leader  as one, with all clients at the leader; only if it is named
former  as copies, with the server of --former

All are up at once and take turns. The connections are spread over the standalone ports, and each sends its next request when it
has the last reply. Each node has one thread. Figures are medians of the rounds.
"""
import argparse
import contextlib
import hashlib
import itertools
import os
import random
import select
import shutil
import socket
import statistics
import subprocess
import sys
import time
from collections.abc import Callable, Sequence
from dataclasses import dataclass

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client, encoded  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import Server  # noqa: E402
from standalone_cluster import StandaloneCluster, answers  # noqa: E402
from suite.cpu_time import threads_cpu_ns  # noqa: E402

KEY_COUNT = 200_000
VALUE = "v" * 100
BULK = f"$100\r\n{VALUE}\r\n"
TAGS = ("cluster-key-tag bull:*: q:*:",)
ONE = ("cluster-partitions 1", "cluster-balance no")
CACHE = ("cluster-durability none", "cluster-copies 2", "cluster-on-quorum-loss best-copy", "maxmemory 1gb",
         "maxmemory-policy allkeys-lru")
LIMITER = "if redis.call('INCR', KEYS[1]) == 1 then redis.call('PEXPIRE', KEYS[1], 60000) end return 1"
# Adds a job and takes it. As in BullMQ, the job's own key is not declared.
JOB = """local id = redis.call('INCR', KEYS[1])
redis.call('HSET', ARGV[1] .. id, 'data', ARGV[2])
redis.call('LPUSH', KEYS[2], id)
redis.call('XADD', KEYS[4], 'MAXLEN', '~', 1000, '*', 'event', 'added')
id = redis.call('RPOPLPUSH', KEYS[2], KEYS[3])
redis.call('LREM', KEYS[3], -1, id)
return redis.call('DEL', ARGV[1] .. id)"""
# How an object cache clears one of its groups.
CLEAR = """local cursor, count = '0', 0
repeat
  local page = redis.call('SCAN', cursor, 'MATCH', ARGV[1])
  for _, name in ipairs(page[2]) do count = count + redis.call('DEL', name) end
  cursor = page[1]
until cursor == '0'
return count"""

Request = tuple[list[tuple[object, ...]], str]  # the commands, and replies of the right length


def key() -> str:
    return f"key:{random.randrange(KEY_COUNT):012}"


def get() -> Request:
    return [("GET", key())], BULK


def put() -> Request:
    return [("SET", key(), VALUE, "EX", 3600)], "+OK\r\n"


def get_many(count: int = 10) -> Request:
    return [("MGET", *(key() for _ in range(count)))], f"*{count}\r\n" + BULK * count


def put_many() -> Request:
    return [("MSET", *(word for _ in range(10) for word in (key(), VALUE)))], "+OK\r\n"


def pipeline(requests: list[Request]) -> Request:
    return [command for commands, _ in requests for command in commands], "".join(reply for _, reply in requests)


def script(text: str, *words: object, reply: str = ":1\r\n") -> Request:
    return [("EVALSHA", hashlib.sha1(text.encode()).hexdigest(), *words)], reply


def limiter() -> Request:
    return script(LIMITER, 1, f"limit:{random.randrange(10_000)}")


def tagged() -> Request:
    name = key()
    return ([("MULTI",), ("SET", name, VALUE, "EX", 3600), ("SADD", f"tag:{random.randrange(100)}", name), ("EXEC",)],
            "+OK\r\n+QUEUED\r\n+QUEUED\r\n*2\r\n+OK\r\n:1\r\n")


def job(queue: str) -> Request:
    return script(JOB, 4, *(queue + part for part in ("id", "wait", "active", "events")), queue, VALUE)


def page() -> Request:
    kinds: list[Callable[[], Request]] = [get, get_many, put, limiter, tagged]
    return random.choices(kinds, (75, 15, 7, 2, 1))[0]()


def clear() -> Request:
    group: list[Request] = [([("SET", f"group:{i}", VALUE)], "+OK\r\n") for i in range(50)]
    return pipeline([*group, script(CLEAR, 0, "group:*", reply=":50\r\n")])


def query() -> Request:
    hit = "$9\r\ndoc:00000\r\n*2\r\n$4\r\ntext\r\n$8\r\nword0000\r\n"
    return [("FT.SEARCH", "docs", f"word{random.randrange(1000):04}")], "*21\r\n:10\r\n" + hit * 10


@dataclass
class Case:
    make: Callable[[], Request]
    not_for: tuple[str, ...] = ("proxy",)
    connection_count: int = 48
    preparation: Sequence[tuple[object, ...]] = ()


CASES = {
    "page": Case(page),
    "GET": Case(get, ()),
    "lone-GET": Case(get, (), 1),
    "16-GETs": Case(lambda: pipeline([get() for _ in range(16)]), ()),
    "MGET-10": Case(get_many, ()),
    "MGET-100": Case(lambda: get_many(100), ()),
    "SET": Case(put, ()),
    "16-SETs": Case(lambda: pipeline([put() for _ in range(16)]), ()),
    "MSET-10": Case(put_many, ()),
    "16-MSETs": Case(lambda: pipeline([put_many() for _ in range(16)]), (), 1),
    "limiter": Case(limiter),
    "tagged": Case(tagged),
    "job": Case(lambda: job("q:mail:")),
    "job-in-slot": Case(lambda: job("q:{mail}:")),
    "clear": Case(clear, connection_count=1),
    "query": Case(query, ("peer", "pair", "proxy"), preparation=[
        ("FT.CREATE", "docs", "PREFIX", 1, "doc:", "SCHEMA", "text", "TEXT"),
        *(("HSET", f"doc:{i:05}", "text", f"word{i % 1000:04}") for i in range(10_000))]),
}
FIGURES = ("CPU of all processes, µs", "CPU of the busiest, µs", "median wait, µs")


@dataclass
class Setup:
    pids: list[int]
    ports: list[int]

    def cpu_us(self) -> list[float]:
        """What each process has used so far, once the copies have done their part of the last request."""
        time.sleep(0.02)
        return [threads_cpu_ns(pid) / 1000 for pid in self.pids]


def wait_for(condition: Callable[[], bool], what: str) -> None:
    end = time.monotonic() + 30
    while not condition():
        if time.monotonic() > end:
            sys.exit(f"{what} does not come up")
        time.sleep(0.02)


def start(name: str, options: argparse.Namespace, stack: contextlib.ExitStack) -> Setup:
    def server(binary: str, *words: str) -> Server:
        started = Server(binary, *words)
        stack.callback(started.stop)
        return started

    if name in ("single", "peer"):
        single = server(options.peer) if name == "peer" else server(options.server, "--threads", "1")
        return Setup([single.process.pid], [single.port])
    if name == "pair":
        primary = server(options.peer, "--repl-diskless-sync-delay", "0")
        replica = server(options.peer, "--replicaof", "127.0.0.1", str(primary.port))
        with contextlib.closing(Client(replica.port)) as client:
            wait_for(lambda: b"master_link_status:up" in client.call("INFO"), "The replica")
        return Setup([primary.process.pid, replica.process.pid], [primary.port])
    if name == "proxy":
        shards, port = [server(options.peer) for _ in range(3)], free_port()
        config = os.path.join(shards[0].directory, "proxy.yml")
        with open(config, "w", encoding="ascii") as file:
            file.write(f"pool:\n  listen: 127.0.0.1:{port}\n  redis: true\n  servers:\n")
            file.writelines(f"   - 127.0.0.1:{shard.port}:1\n" for shard in shards)
        words = ["nutcracker", "-c", config, "-o", os.devnull, "-a", "127.0.0.1", "-s", str(free_port())]
        proxy = stack.enter_context(subprocess.Popen(words))
        stack.callback(proxy.kill)
        wait_for(lambda: answers(port), "twemproxy")
        return Setup([proxy.pid, *(shard.process.pid for shard in shards)], [port])
    cluster = StandaloneCluster(options.former if name == "former" else options.server, 5 if name == "five" else 3,
                                {"cache": CACHE, "tags": TAGS, "one": ONE, "leader": ONE}.get(name, ()), threads=(1,))
    stack.callback(cluster.stop)
    cluster.start_placed()
    leader_port = cluster.nodes[0].call("CLUSTER", "SLOTS")[0][2][1]
    entries = [node for node in cluster.nodes if name != "leader" or node.port == leader_port]
    return Setup([node.process.pid for node in cluster.nodes], [node.standalone_port for node in entries])


def send_all(setup: Setup, commands: Sequence[tuple[object, ...]]) -> None:
    with contextlib.closing(Client(setup.ports[0], 60)) as client:
        for batch in (commands[first:first + 500] for first in range(0, len(commands), 500)):
            client.send(*batch)
            for _ in batch:
                client.read()


def load(links: list[socket.socket], requests: list[tuple[bytes, int]], seconds: float) -> list[float]:
    """Returns how long each request has waited. Raises RuntimeError at a wrong or missing reply."""
    following, end, waits = itertools.cycle(requests), time.monotonic() + seconds, []
    awaited: dict[int, tuple[socket.socket, int, float]] = {}

    def send(link: socket.socket) -> None:
        request, reply_bytes = next(following)
        awaited[link.fileno()] = link, reply_bytes, time.monotonic()
        link.sendall(request)

    with select.epoll() as poll:
        for link in links:
            poll.register(link, select.EPOLLIN)
            send(link)
        while awaited:
            if not (ready := poll.poll(30)):
                raise RuntimeError("no reply")
            for descriptor, _ in ready:
                link, left, sent_at = awaited.pop(descriptor)
                got = link.recv(65536)
                if not got or len(got) > left or b"-" in got:
                    raise RuntimeError(got[-120:])
                if len(got) < left:
                    awaited[descriptor] = link, left - len(got), sent_at
                    continue
                now = time.monotonic()
                waits.append(now - sent_at)
                if now < end:
                    send(link)
    return waits


def measure(setup: Setup, case: Case, requests: list[tuple[bytes, int]], seconds: float) -> tuple[float, ...]:
    """Returns the FIGURES."""
    with contextlib.ExitStack() as stack:
        ports = itertools.islice(itertools.cycle(setup.ports), case.connection_count)
        links = [stack.enter_context(socket.create_connection(("127.0.0.1", port))) for port in ports]
        for link in links:
            link.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        load(links, requests, 0.5)  # while the others had their turns, the groups went to sleep
        before = setup.cpu_us()
        waits = load(links, requests, seconds)
        used_us = [(now - was) / len(waits) for now, was in zip(setup.cpu_us(), before)]
    return sum(used_us), max(used_us), statistics.median(waits) * 1e6


def compare(case: Case, setups: dict[str, Setup], options: argparse.Namespace) -> dict[str, list[str]]:
    """Returns the cells of the FIGURES, by set-up."""
    requests = [(bytes(encoded(*commands)), len(reply)) for commands, reply in (case.make() for _ in range(6000))]
    runs: dict[str, list[tuple[float, ...]]] = {name: [] for name in setups if name not in case.not_for}
    for name in runs:
        send_all(setups[name], case.preparation)
    cells = {name: [""] * len(FIGURES) for name in setups}
    for number in range(options.rounds):
        for name in sorted(runs, reverse=number % 2 == 1):
            try:
                runs[name].append(measure(setups[name], case, requests, options.seconds))
                cells[name] = [f"{statistics.median(column):,.1f}" for column in zip(*runs[name])]
            except RuntimeError as error:
                print(f"{name}: {error}", file=sys.stderr)
                cells[name] = ["fails"] * len(FIGURES)
                del runs[name]
    return cells


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for program in "server", "peer", "--former":
        parser.add_argument(program, type=lambda path: os.path.abspath(shutil.which(path) or path))
    usual = ["pair", *(["proxy"] if shutil.which("nutcracker") else []), "single", "cache", "copies"]
    parser.add_argument("--setups", nargs="+", choices=[*usual, "peer", "five", "tags", "one", "leader"], default=usual)
    parser.add_argument("--cases", nargs="+", choices=list(CASES), default=list(CASES))
    parser.add_argument("--seconds", type=float, default=1.5)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    random.seed(1)
    with contextlib.ExitStack() as stack:
        setups = {name: start(name, options, stack) for name in options.setups + (["former"] if options.former else [])}
        for name, setup in setups.items():
            send_all(setup, [("SET", f"key:{i:012}", VALUE) for i in range(KEY_COUNT)])
            send_all(setup, [("SCRIPT", "LOAD", text) for text in (LIMITER, JOB, CLEAR) if name != "proxy"])
        rows = {name: compare(CASES[name], setups, options) for name in options.cases}
    for index, figure in enumerate(FIGURES):
        print(f"\n| {figure} | {' | '.join(setups)} |\n|{'---|' * (len(setups) + 1)}")
        for name, cells in rows.items():
            print(f"| {name} | {' | '.join(cell[index] for cell in cells.values())} |")


if __name__ == "__main__":
    main()

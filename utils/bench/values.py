#!/usr/bin/env python3
"""What packing gains on real values, beside Valkey and memcached (COMPRESSION.md).

utils/bench/values.py memory FOLDER [--ours SERVER] [--peer valkey-server] [--sets NAME …] [--fraction 1.25]
utils/bench/values.py hits FOLDER NAME [--ours SERVER] [--peer valkey-server] [--share 0.2] [--pipelines 1 16]

FOLDER has a file NAME.resp for each set of values, as `redis-cli --pipe` takes it, with one command for each key:
`SET key value`, `HSET key field value …` or `JSON.SET key $ document`. Valkey, which has no JSON commands of its own, gets
documents as strings. Every server has one worker thread. The exit status is 1 if a figure could not be taken.
"""
import argparse
import contextlib
import itertools
import json
import os
import pathlib
import random
import statistics
import sys
import time
from collections.abc import Iterator
from typing import Any, NamedTuple

from cluster_footprint import resident_mb
from suite.cpu_time import process_cpu_ns
from suite.process import REDIS_STYLE, WITHOUT_SPINNING, Failure, Server, in_turn, program
from traces import MB, memcached
from waiting import until

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client, ReplyError, encoded  # noqa: E402
from read_through import BATCH, Application, Request, zipf  # noqa: E402

Command = list[bytes]
READ_COMMANDS = {b"SET": b"GET", b"HSET": b"HGETALL", b"JSON.SET": b"JSON.GET"}
# Pipelines are short, so that client buffers add little to a server's memory.
PIPELINE_BYTES_MAX = 32 << 10
MEMCACHED_LIMIT_MB = 16384
# RSS that falls by less than this share counts as steady.
RSS_TOLERANCE = 0.002
REPLY_TIMEOUT_S = 60
ZIPF_EXPONENT = 0.99
# Servers take short turns, so that whatever disturbs the machine disturbs them alike.
TURN_READS = 500
WITHOUT_PACKING = "Torc without packing"


class Footprint(NamedTuple):
    """The growth of a server's RSS once it is at rest, and its INFO memory then."""
    loaded_mb: float
    read_back_mb: float
    stats: dict[str, int]


def is_supported(command: Command) -> bool:
    if command[0] == b"HSET":
        return len(command) >= 4 and len(command) % 2 == 0
    return (command[0], len(command)) in ((b"SET", 3), (b"JSON.SET", 4))


def read_set(path: pathlib.Path) -> list[Command]:
    commands: list[Command] = []
    with path.open("rb") as file:
        while head := file.readline():
            try:
                command = [file.read(int(file.readline()[1:]) + 2)[:-2] for _ in range(int(head[1:]))]
            except ValueError:
                command = []
            if not command or not is_supported(command):
                raise Failure(f"command {len(commands) + 1} of {path} is not a plain SET, HSET or JSON.SET in RESP")
            commands.append(command)
    if not commands or len({command[1] for command in commands}) < len(commands):
        raise Failure(f"{path} is empty, or has a key twice")
    return commands


def value_bytes(command: Command) -> int:
    return sum(map(len, command[2:])) if command[0] == b"HSET" else len(command[-1])


def pipelines(commands: list[Command]) -> Iterator[list[Command]]:
    pipeline, size_bytes = [], 0
    for command in commands:
        pipeline.append(command)
        size_bytes += value_bytes(command)
        if size_bytes >= PIPELINE_BYTES_MAX or len(pipeline) == BATCH:
            yield pipeline
            pipeline, size_bytes = [], 0
    if pipeline:
        yield pipeline


def connected(port: int) -> contextlib.closing[Client]:
    return contextlib.closing(Client(port, REPLY_TIMEOUT_S))


def memory_stats(client: Client) -> dict[str, int]:
    """The whole numbers of INFO memory."""
    fields = (line.partition(":") for line in client.call("INFO", "memory").decode().splitlines())
    return {name: int(value) for name, _, value in fields if value.isdigit()}


def load(server: Server, commands: list[Command]) -> None:
    refusals = []
    with connected(server.port) as client:
        for pipeline in pipelines(commands):
            client.send(*pipeline)
            refusals += [reply for reply in (client.read_item() for _ in pipeline) if isinstance(reply, ReplyError)]
    if refusals:
        raise Failure(f"{server.name} refused {len(refusals):,} of {len(commands):,} writes: {refusals[0]}")


def is_as_written(command: Command, reply: Any) -> bool:
    """A hash may return its fields in any order, and a document may spell its numbers and escapes in another way."""
    if reply is None or isinstance(reply, ReplyError):
        return False
    if command[0] == b"HSET":
        return sorted(zip(reply[::2], reply[1::2])) == sorted(zip(command[2::2], command[3::2]))
    return reply == command[-1] or (command[0] == b"JSON.SET" and json.loads(reply) == json.loads(command[-1]))


def read_back(server: Server, commands: list[Command]) -> None:
    with connected(server.port) as client:
        for pipeline in pipelines(commands):
            client.send(*((READ_COMMANDS[command[0]], command[1]) for command in pipeline))
            for command in pipeline:
                if not is_as_written(command, reply := client.read_item()):
                    raise Failure(f"{server.name} returns another value for {command[1]!r}: {repr(reply)[:100]}")


def wait_for_rest(server: Server, rest_s: float) -> dict[str, int]:
    """Returns INFO memory once nothing has been packed, and RSS has not fallen, for `rest_s`."""
    stats: dict[str, int] = {}
    since, mark_mb = time.monotonic(), resident_mb(server.pid)

    def is_at_rest() -> bool:
        nonlocal stats, since, mark_mb
        former, stats, now_mb = stats, memory_stats(client), resident_mb(server.pid)
        is_packing = stats.get("packing_in_progress", 0) or stats.get("packed_keys", 0) != former.get("packed_keys", 0)
        if is_packing or now_mb < mark_mb * (1 - RSS_TOLERANCE):
            since, mark_mb = time.monotonic(), now_mb
        mark_mb = max(mark_mb, now_mb)
        return time.monotonic() - since >= rest_s
    with connected(server.port) as client:
        until(is_at_rest, f"{server.name} at rest")
    return stats


def footprint(server: Server, commands: list[Command], rest_s: float) -> Footprint:
    empty_mb = resident_mb(server.pid)
    load(server, commands)
    stats = wait_for_rest(server, rest_s)
    loaded_mb = resident_mb(server.pid) - empty_mb
    read_back(server, commands)
    return Footprint(loaded_mb, resident_mb(server.pid) - empty_mb, stats)


def memcached_growth_mb(commands: list[Command]) -> float | None:
    """None if it cannot hold the set: it has only strings, of up to 1 MB, under short keys without blanks."""
    if any(name != b"SET" or len(key) > 250 or key.split() != [key] for name, key, *_ in commands):
        return None
    with memcached(MEMCACHED_LIMIT_MB) as (port, pid), contextlib.closing(Application(port)) as link:
        empty_mb = resident_mb(pid)
        for pipeline in pipelines(commands):
            link.socket.sendall(b"".join(b"set %s 0 0 %d\r\n%s\r\n" % (key, len(value), value) for _, key, value in pipeline))
            if any(link.line() != b"STORED\r\n" for _ in pipeline):
                return None
        return resident_mb(pid) - empty_mb


def print_row(*cells: str) -> None:
    print(f"| {' | '.join(cells)} |", flush=True)


def print_head(*columns: str) -> None:
    print_row(*columns)
    print("|---" * len(columns) + "|")


def packing_cells(stats: dict[str, int], key_count: int) -> list[str]:
    if not stats.get("packed_stored_bytes"):
        return ["0 %", "", ""]
    return [f"{100 * stats.get('packed_keys', 0) / key_count:.0f} %",
            f"{stats.get('packed_plain_bytes', 0) / stats['packed_stored_bytes']:.2f}",
            f"{stats.get('packing_dictionaries', 0)} in {stats.get('packing_dictionary_bytes', 0) / 1024:,.0f} KB"]


def compare_memory(options: argparse.Namespace, name: str) -> float:
    """Prints the row of one set, and returns Valkey's growth ÷ Torc's."""
    commands = read_set(options.folder / f"{name}.resp")
    with Server("Valkey", options.peer, REDIS_STYLE) as server:
        peer = footprint(server, [[b"SET", words[1], words[3]] if words[0] == b"JSON.SET" else words for words in commands],
                         options.rest_s)
    limit = f"--maxmemory {int(options.fraction * peer.stats['used_memory'])} --maxmemory-policy noeviction"
    with Server("Torc", options.ours, WITHOUT_SPINNING, f"--threads 1 {limit} {options.ours_args}") as server:
        ours = footprint(server, commands, options.rest_s)
    if min(ours.loaded_mb, peer.loaded_mb) <= 0:
        raise Failure("the set is too small to show in RSS")
    memcached_mb = memcached_growth_mb(commands)
    print_row(name, f"{len(commands):,}", f"{sum(map(value_bytes, commands)) / len(commands):,.0f}",
              "" if memcached_mb is None else f"{memcached_mb:.1f}", f"{peer.loaded_mb:.1f}", f"{ours.loaded_mb:.1f}",
              f"**{peer.loaded_mb / ours.loaded_mb:.2f}**", f"{ours.read_back_mb:.1f}", *packing_cells(ours.stats, len(commands)))
    return peer.loaded_mb / ours.loaded_mb


def measure_memory(options: argparse.Namespace) -> None:
    """The growth of RSS for each set. Torc's maxmemory is near what Valkey uses, since it packs only when memory is wanted."""
    if not (names := options.sets or sorted(path.stem for path in options.folder.glob("*.resp"))):
        raise Failure(f"{options.folder} has no file NAME.resp")
    print(f"Growth of RSS in MB. Torc's maxmemory is {options.fraction:g} times Valkey's used_memory.\n")
    print_head("set", "keys", "mean bytes", "memcached", "Valkey", "Torc", "Valkey ÷ Torc", "Torc after reading all",
               "keys packed", "plain ÷ stored", "dictionaries")
    ratios, failures = {}, []
    for name in names:
        try:
            ratios[name] = compare_memory(options, name)
        except (Failure, OSError) as failure:
            failures.append(f"{name}: {failure}")
    if counted := [ratio for name, ratio in ratios.items() if name not in options.controls]:
        without = "".join(f", without {name}" for name in names if name in options.controls or name not in ratios)
        print(f"\nGeometric mean of Valkey ÷ Torc{without}: {statistics.geometric_mean(counted):.2f}", flush=True)
    if failures:
        raise Failure("\n".join(failures))


class SetApplication(Application):
    """After a miss it stores the key's value from the set."""

    def __init__(self, port: int, values: dict[bytes, bytes]) -> None:
        super().__init__(port)
        self.values = values

    def fill(self, requests: list[Request]) -> None:
        self.socket.sendall(encoded(*((b"SET", key, self.values[key]) for key, _, _ in requests)))
        for _ in requests:
            if (reply := self.line()) != b"+OK\r\n":
                raise Failure(f"a SET was refused: {reply!r}")


class Cache:
    """A server under the Zipf load. Every cache gets the same reads."""

    def __init__(self, server: Server, limit_bytes: int, values: dict[bytes, bytes]) -> None:
        requests = [(key, len(value), 0) for key, value in values.items()]
        random.Random(1).shuffle(requests)
        self.server, self.limit_bytes, self.empty_mb = server, limit_bytes, resident_mb(server.pid)
        self.application = SetApplication(server.port, values)
        self.reads = (requests[rank] for rank in zipf(len(requests), ZIPF_EXPONENT, 1))
        self.begin_counting()

    def packed_reads(self) -> int:
        with connected(self.server.port) as client:
            return memory_stats(client).get("packed_reads", 0)

    def begin_counting(self) -> None:
        self.read_count = self.miss_count = 0
        self.former_packed_reads = self.packed_reads()

    def play(self, read_count: int, depth: int) -> None:
        for _ in range(read_count // depth):
            outcome = self.application.run(itertools.islice(self.reads, depth))
            self.read_count += outcome.reads
            self.miss_count += outcome.misses

    def cells(self) -> list[str]:
        with connected(self.server.port) as client:
            return [f"{self.limit_bytes / MB:.1f}", f"{resident_mb(self.server.pid) - self.empty_mb:.1f}",
                    f"{client.call('DBSIZE'):,}", f"{100 * (1 - self.miss_count / self.read_count):.1f} %",
                    f"{100 * (self.packed_reads() - self.former_packed_reads) / self.read_count:.0f} %"]


def play_in_turns(caches: dict[str, Cache], read_count: int, depth: int) -> dict[str, float]:
    """Returns each server's CPU time for a read, in ns, including what it does in the background during the others' turns."""
    before = {name: (process_cpu_ns(cache.server.pid), cache.read_count) for name, cache in caches.items()}
    for _, name in in_turn(max(read_count // TURN_READS, 1), caches):
        caches[name].play(TURN_READS, depth)
    return {name: (process_cpu_ns(cache.server.pid) - before[name][0]) / (cache.read_count - before[name][1])
            for name, cache in caches.items()}


@contextlib.contextmanager
def started_caches(options: argparse.Namespace, values: dict[bytes, bytes], core: int) -> Iterator[dict[str, Cache]]:
    ours = f"--threads 1 --busy-poll-us 0 --maxmemory-policy {options.our_policy or options.policy} {options.ours_args}"
    peer = f"--maxmemory-policy {options.policy}"
    with contextlib.ExitStack() as stack:
        caches = {}
        for name, binary, times, arguments in (
                ("Torc", options.ours, 1, ours), (WITHOUT_PACKING, options.ours, 1, f"{ours} --value-compression no"),
                ("Valkey", options.peer, 1, peer),
                (f"Valkey with {options.times:g} times the memory", options.peer, options.times, peer)):
            limit_bytes = int(times * options.share * sum(map(len, values.values())))
            server = stack.enter_context(Server(name, binary, REDIS_STYLE, f"--maxmemory {limit_bytes} {arguments}", core))
            caches[name] = Cache(server, limit_bytes, values)
            stack.callback(caches[name].application.close)
        yield caches


def measure_hits(options: argparse.Namespace) -> None:
    """A full cache of one set of strings under a Zipf load: GET, and SET after a miss."""
    commands = read_set(options.folder / f"{options.name}.resp")
    if any(command[0] != b"SET" for command in commands):
        raise Failure(f"{options.name} is not a set of strings")
    cores = sorted(os.sched_getaffinity(0))
    os.sched_setaffinity(0, {cores[-1]})
    with started_caches(options, {key: value for _, key, value in commands}, cores[0]) as caches:
        play_in_turns(caches, options.warming * len(commands), BATCH)
        for cache in caches.values():
            cache.begin_counting()
        costs = [play_in_turns(caches, options.reads, depth) for depth in options.pipelines]
        print(f"{options.name}: {len(commands):,} keys, Zipf({ZIPF_EXPONENT}); Torc with {options.our_policy or options.policy}, "
              f"Valkey with {options.policy}.\nCPU is that of all threads for a read, with the SET after a miss; "
              f"in brackets, ÷ that of {WITHOUT_PACKING}.\n")
        print_head("server", "maxmemory, MB", "growth of RSS, MB", "keys", "hits", "reads that unpack",
                   *(f"CPU ns, pipeline {depth}" for depth in options.pipelines))
        for name, cache in caches.items():
            print_row(name, *cache.cells(), *(f"{ns[name]:,.0f} ({ns[name] / ns[WITHOUT_PACKING]:.2f})" for ns in costs))


def parsed_options() -> argparse.Namespace:
    common = argparse.ArgumentParser(add_help=False)
    common.add_argument("folder", type=pathlib.Path)
    common.add_argument("--ours", type=program, default="build/release/src/torc-server")
    common.add_argument("--ours-args", default="", help="more arguments for Torc, as in --ours-args='--value-compression lz4'")
    common.add_argument("--peer", type=program, default=os.environ.get("TORC_VALKEY_9_1", "valkey-server"))
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    measurements = parser.add_subparsers(required=True, dest="measurement")

    memory = measurements.add_parser("memory", parents=[common], description=measure_memory.__doc__)
    memory.set_defaults(measure=measure_memory)
    memory.add_argument("--sets", nargs="+", metavar="NAME", help="default: all")
    memory.add_argument("--controls", nargs="*", metavar="NAME", default=["random-bytes"], help="sets left out of the mean")
    memory.add_argument("--fraction", type=float, default=1.25, help="Torc's maxmemory ÷ Valkey's used_memory")
    memory.add_argument("--rest-s", type=float, default=5, help="how long a server must be at rest before its RSS counts")

    hits = measurements.add_parser("hits", parents=[common], description=measure_hits.__doc__)
    hits.set_defaults(measure=measure_hits)
    hits.add_argument("name")
    hits.add_argument("--share", type=float, default=0.2, help="maxmemory ÷ the bytes of all values")
    hits.add_argument("--times", type=float, default=2.5, help="the larger Valkey's maxmemory ÷ that of the others")
    hits.add_argument("--policy", default="allkeys-lfu")
    hits.add_argument("--our-policy", help="default: as --policy")
    hits.add_argument("--warming", type=int, default=15, help="reads that do not count ÷ keys")
    hits.add_argument("--reads", type=int, default=200_000, help="at each depth of pipeline")
    hits.add_argument("--pipelines", nargs="+", type=int, choices=range(1, BATCH + 1), metavar="DEPTH", default=[1, 16])
    return parser.parse_args()


def main() -> None:
    options = parsed_options()
    try:
        options.measure(options)
    except (Failure, OSError) as failure:
        sys.exit(str(failure))


if __name__ == "__main__":
    main()

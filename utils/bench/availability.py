#!/usr/bin/env python3
"""The share of requests that a full cache answers rightly within 10 ms, with a fault or planned work every minute.

utils/bench/availability.py SERVER [--peer valkey-server] [--events 60] [--rate N]

Needs the target availability_load of the preset bench. With a peer, Torc, Valkey with Sentinel and Valkey Cluster run at the
same time, and take turns with their events. A kill, a hang and a restart always hit a primary.
"""
import argparse
import collections
import concurrent.futures
import contextlib
import itertools
import os
import signal
import subprocess
import threading
import time
from dataclasses import dataclass
from typing import Iterator, NamedTuple

from availability_caches import Cache, Route, SentinelCache, TorcCache, ValkeyClusterCache
from cluster_loads import PROGRAM
from waiting import until

from cluster_under_test import ReplyError

# In this order each fault hits three nodes as often as four.
EVENTS = ("kill", "hang", "restart", "join", "kill", "hang", "restart", "drain")
EXCUSED_S = {"kill": 0.5, "hang": 1.0}
IN_TIME_S = 0.01
AWAY_S = 5
ROUTES_S = 0.1
WRITE_PERCENT = 10
KEYS_PER_MEGABYTE = 10_000


class Fault(NamedTuple):
    due: float
    port: int
    kind: str
    requests: int


@dataclass
class Event:
    kind: str
    began: float
    port: int = 0  # of the node that is down
    back: float = 0
    ended: float = 0

    def excuses(self, fault: Fault) -> bool:
        return self.began <= fault.due < self.began + EXCUSED_S.get(self.kind, 0)

    def has_taken_node_of(self, fault: Fault) -> bool:
        return fault.port == self.port and self.began - IN_TIME_S <= fault.due < self.back


class Load:
    """Its figures are set when running() has ended."""

    def __init__(self, cache: Cache, keys: int) -> None:
        self.cache, self.keys = cache, keys
        self.faults: list[Fault] = []
        self.requests = self.reads = self.hits = 0

    @contextlib.contextmanager
    def running(self, write_percent: int, rate: int, in_flight: int, seconds_max: int) -> Iterator[None]:
        program = os.path.join(os.path.dirname(PROGRAM), "availability_load")
        is_over = threading.Event()
        with subprocess.Popen([program, *map(str, (self.keys, write_percent, rate, in_flight, seconds_max))], text=True,
                              stdin=subprocess.PIPE, stdout=subprocess.PIPE) as process:
            guide = threading.Thread(target=self._tell_routes, args=(process, is_over))
            guide.start()
            try:
                yield
            finally:
                is_over.set()
                guide.join()
                *faults, totals = map(str.split, process.communicate()[0].splitlines())
        self.faults = [Fault(int(due_ms) / 1000, int(port), kind, int(count)) for due_ms, port, kind, count in faults]
        self.requests, self.reads, self.hits = map(int, totals)

    def _tell_routes(self, process: subprocess.Popen[str], is_over: threading.Event) -> None:
        assert process.stdin is not None
        told: list[Route] = []
        while not is_over.is_set():
            with contextlib.suppress(OSError, ReplyError):
                if (routes := self.cache.routes()) != told:
                    process.stdin.writelines(" ".join(map(str, route)) + "\n" for route in routes)
                    process.stdin.flush()
                    told = routes
            is_over.wait(ROUTES_S)


def take_down(cache: Cache, event: Event) -> None:
    node = cache.chance.choice(cache.primaries())
    if event.kind == "restart":
        cache.hand_over(node)
        cache.absent = node
        time.sleep(3 * ROUTES_S)  # for its clients to leave
        node.kill(signal.SIGTERM)
    else:
        cache.absent = node
        event.port, event.began = cache.port_of(node), time.monotonic()
        node.process.send_signal(signal.SIGSTOP if event.kind == "hang" else signal.SIGKILL)
        time.sleep(AWAY_S)
    event.back = time.monotonic()
    if event.kind == "hang":
        node.process.send_signal(signal.SIGCONT)
    else:
        node.start()
    cache.take_back(node)


def play(load: Load, options: argparse.Namespace, first_after_s: float) -> list[Event]:
    events: list[Event] = []
    with load.running(WRITE_PERCENT, options.rate, 0, options.events * (options.every + 600)):
        began = time.monotonic()
        for number, kind in zip(range(options.events), itertools.cycle(options.kinds)):
            time.sleep(max(1, began + first_after_s + number * options.every - time.monotonic()))
            events.append(Event(kind, time.monotonic()))
            if kind == "join":
                load.cache.join()
            elif kind == "drain":
                load.cache.drain()
            else:
                take_down(load.cache, events[-1])
            events[-1].ended = time.monotonic()
        time.sleep(max(1, began + options.events * options.every - time.monotonic()))
    return events


def report(name: str, load: Load, events: list[Event], options: argparse.Namespace) -> None:
    def share(faults: list[Fault], requests: float) -> str:
        return f"{100 - 100 * sum(fault.requests for fault in faults) / requests:.3f} %"

    def counted(faults: list[Fault]) -> str:
        kinds = collections.Counter[str]()
        for fault in faults:
            kinds[fault.kind] += fault.requests
        return ", ".join(f"{count:,} {kind}" for kind, count in sorted(kinds.items())) or "none"
    unexcused = [fault for fault in load.faults if not any(event.excuses(fault) for event in events)]
    at_live = [fault for fault in unexcused if not any(event.has_taken_node_of(fault) for event in events)]
    requests = load.requests - options.rate * sum(EXCUSED_S.get(event.kind, 0) for event in events)
    at_down = sum(fault.requests for fault in unexcused) - sum(fault.requests for fault in at_live)
    print(f"{name}: {load.requests:,} requests, {load.hits / load.reads:.1%} hits\n"
          f"  of all: {share(load.faults, load.requests)} ({counted(load.faults)})\n"
          f"  without the first 0.5 s after a kill and 1 s after a hang: {share(unexcused, requests)}\n"
          f"  and without those to a node that is down: {share(at_live, requests - at_down)} ({counted(at_live)})")
    for event, end in zip(events, [event.began for event in events[1:]] + [time.monotonic()]):
        faults = [fault for fault in at_live if event.began - IN_TIME_S <= fault.due < end - IN_TIME_S]
        tenths = collections.Counter[str]()
        for fault in faults:
            tenths[f"{fault.due - event.began:.1f}"] += fault.requests
        worst = "".join(f"; {count} at {tenth} s" for tenth, count in tenths.most_common(options.details))
        print(f"    {event.kind}, whole after {event.ended - event.began:.0f} s: {counted(faults)}{worst}", flush=True)


def fill_and_saturate(load: Load) -> int:
    """Returns the requests that it answers in a second."""
    with load.running(100, 0, 1000, 600):
        until(load.cache.is_full, "a full cache")
    with load.running(WRITE_PERCENT, 0, 32, 60):
        time.sleep(3)  # the length of the measurement
    return load.requests // 3


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server")
    parser.add_argument("--peer", help="Valkey 9 or later")
    parser.add_argument("--only", metavar="NAME", help="of the caches, as the report names them")
    parser.add_argument("--events", type=int, default=60)
    parser.add_argument("--every", type=int, default=60, metavar="SECONDS")
    parser.add_argument("--kinds", nargs="+", choices=sorted(set(EVENTS)), default=EVENTS)
    parser.add_argument("--rate", type=int, help="requests a second to each cache (half of what Torc answers to 32 clients)")
    parser.add_argument("--megabytes", type=int, default=200, help="maxmemory of a node of Torc; the others hold as much data")
    parser.add_argument("--line", action="append", default=[], help="for Torc's config file")
    parser.add_argument("--details", type=int, default=3, help="the worst tenths of a second that are shown for each event")
    options = parser.parse_args()
    caches: dict[str, Cache] = {"Torc": TorcCache(os.path.abspath(options.server), options.megabytes, options.line)}
    if options.peer:
        caches["Valkey with Sentinel"] = SentinelCache(options.peer, options.megabytes * 3 // 2)
        caches["Valkey Cluster"] = ValkeyClusterCache(options.peer, options.megabytes // 2)
    loads = {name: Load(cache, KEYS_PER_MEGABYTE * options.megabytes) for name, cache in caches.items()
             if options.only in (None, name)}
    if not loads:
        parser.error(f"--only takes one of: {', '.join(caches)}")
    with contextlib.ExitStack() as stack, concurrent.futures.ThreadPoolExecutor() as threads:
        for name, load in loads.items():
            stack.callback(load.cache.stop)
            load.cache.start()
            most = fill_and_saturate(load)
            options.rate = options.rate or most // 2
            print(f"{name} takes {most:,} requests a second, and gets {options.rate:,}", flush=True)
        plays = [threads.submit(play, load, options, 3 + place * options.every / len(loads))
                 for place, load in enumerate(loads.values())]
        concurrent.futures.wait(plays)
        for (name, load), played in zip(loads.items(), plays):
            if played.exception() is None:
                report(name, load, played.result(), options)
        for played in plays:
            played.result()


if __name__ == "__main__":
    main()

"""Copies of all nodes of a Torc cluster that are of one moment: writes wait until each node has begun its snapshot, which takes no
time without a fork. So no backup has a write without those that were acknowledged before it, or a part of a transaction."""
from __future__ import annotations

import re
import time
from collections import deque
from contextlib import ExitStack, closing, contextmanager
from typing import Iterator, Sequence

from backup.rdb_stream import BadBackup, expect_line, open_for_copy, read_copy
from copying.link import Address, Link, pack
from copying.primaries import Place, Primaries

PAUSE_MS = 500  # then writes go on by themselves
POLL_S = 0.001
TRIES = 10
RETRY_S = 3  # a node begins a snapshot when its last one has ended


@contextmanager
def copies_of_one_moment(source: Place) -> Iterator[list[Iterator[bytes]]]:
    """A snapshot has what its node led when it began, so leads may move once all have begun."""
    for _ in range(TRIES):
        primaries = source.find_all_led()
        addresses = primaries.addresses
        with ExitStack() as stack:
            controls = [stack.enter_context(closing(Link(address, source.login))) for address in addresses]
            links = [stack.enter_context(closing(open_for_copy(address, source.login))) for address in addresses]
            leads = _leads_of(controls)
            end = time.monotonic() + PAUSE_MS / 1000
            began = _begin(controls, links, addresses, end) if leads is None or _is_each_led_once(leads) else None
            if began is not None:
                copies = [read_copy(link, address) for link, address in zip(links, addresses)]
                if began < end and _leads_of(controls) == leads:
                    yield copies
                    if leads is None:
                        refuse_if_moved(source, primaries)
                    return
                for copy in copies:  # else the next try would wait for these snapshots, or get them from an earlier release
                    deque(copy, maxlen=0)
        time.sleep(RETRY_S)
    raise BadBackup("the nodes are busy with other snapshots or with a failover, and do not begin theirs together: take it again")


def refuse_if_moved(source: Place, before: Primaries) -> None:
    """Keys of a slot that has moved may have been on no node when that was read."""
    if source.find().leaders != before.leaders:
        raise BadBackup("slots have moved from node to node meanwhile, so keys may be missing: take it again")


def _leads_of(controls: list[Link]) -> list[bytes] | None:
    """Each node's partitions and terms; None if one runs a release without `INFO leads`. The slot map will not do: during a
    hand-over it names a node that has stopped serving."""
    leads = [control.ask("INFO", "leads") for control in controls]
    return leads if all(leads) else None


def _is_each_led_once(leads: list[bytes]) -> bool:
    count = int(re.findall(rb"^partitions:(\d+)", leads[0], re.M)[0])
    return sorted(map(int, re.findall(rb"^partition(\d+):", b"".join(leads), re.M))) == list(range(count))


def _has_prepared(control: Link) -> bool:
    return re.search(rb"transactions_prepared:[1-9]", control.ask("INFO", "cluster")) is not None


def _begin(controls: list[Link], links: list[Link], addresses: Sequence[Address], end: float) -> float | None:
    """The time by which all snapshots had begun; None if none was asked for. The pause runs out after `end`."""
    try:
        for control in controls:
            control.ask("CLIENT", "PAUSE", PAUSE_MS, "WRITE")
        # A paused node prepares no transaction, and those that are prepared end by themselves.
        for control in controls:
            while _has_prepared(control):
                if time.monotonic() >= end:
                    return None
                time.sleep(POLL_S)
        for link in links:
            link.send(pack("PSYNC", "?", -1))
        for link, address in zip(links, addresses):
            expect_line(link, b"+FULLRESYNC", address)
        return time.monotonic()
    finally:
        for control in controls:
            control.ask("CLIENT", "UNPAUSE")

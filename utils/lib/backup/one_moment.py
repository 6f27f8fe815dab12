"""Copies of all nodes of a Torc cluster that are of one moment: writes wait until each node has begun its snapshot, which takes no
time without a fork. So no backup has a write without those that were acknowledged before it, or a part of a transaction."""
from __future__ import annotations

import re
import time
from contextlib import ExitStack, closing, contextmanager
from typing import Iterator, Sequence

from backup.rdb_stream import BadBackup, expect_line, open_for_copy, read_copy
from copying.link import Address, Link, Login, pack

PAUSE_MS = 500  # then writes go on by themselves
POLL_S = 0.001
TRIES = 10
RETRY_S = 3  # a node begins a snapshot when its last one has ended


@contextmanager
def copies_of_one_moment(addresses: Sequence[Address], login: Login) -> Iterator[list[Iterator[bytes]]]:
    for _ in range(TRIES):
        with ExitStack() as stack:
            controls = [stack.enter_context(closing(Link(address, login))) for address in addresses]
            links = [stack.enter_context(closing(open_for_copy(address, login))) for address in addresses]
            if _begin(controls, links, addresses):
                yield [read_copy(link, address) for link, address in zip(links, addresses)]
                return
        time.sleep(RETRY_S)
    raise BadBackup("the nodes are busy with other snapshots or with a failover, and do not begin theirs together: take it again")


def _has_prepared(control: Link) -> bool:
    return re.search(rb"transactions_prepared:[1-9]", control.ask("INFO", "cluster")) is not None


def _begin(controls: list[Link], links: list[Link], addresses: Sequence[Address]) -> bool:
    end = time.monotonic() + PAUSE_MS / 1000
    try:
        for control in controls:
            control.ask("CLIENT", "PAUSE", PAUSE_MS, "WRITE")
        # A paused node prepares no transaction, and those that are prepared end by themselves.
        for control in controls:
            while _has_prepared(control):
                if time.monotonic() >= end:
                    return False
                time.sleep(POLL_S)
        for link in links:
            link.send(pack("PSYNC", "?", -1))
        for link, address in zip(links, addresses):
            expect_line(link, b"+FULLRESYNC", address)
        return time.monotonic() < end
    finally:
        for control in controls:
            control.ask("CLIENT", "UNPAUSE")

"""Who leads which keys: a single server leads all, a node of a cluster its slots."""
from __future__ import annotations

import time
from binascii import crc_hqx
from dataclasses import dataclass
from typing import Iterable

from copying.link import Address, Link, Login, ReplyError

SLOT_COUNT = 16384
ANSWER_S = 3  # then another one is asked
FAILOVER_S = 5
POLL_S = 0.1


def slot_of(key: bytes) -> int:
    """By what stands between the first { and the next }, if anything does."""
    start = key.find(b"{")
    if start >= 0:
        end = key.find(b"}", start + 1)
        if end > start + 1:
            key = key[start + 1:end]
    return crc_hqx(key, 0) % SLOT_COUNT


class Primaries:
    def __init__(self, leaders: list[Address | None], is_cluster: bool, told_by: Address) -> None:
        self.told_by = told_by
        self.leaders = leaders  # by slot; None: nobody at present
        self.is_cluster = is_cluster
        self.addresses = sorted({leader for leader in leaders if leader is not None})

    def leader_of(self, key: bytes) -> Address | None:
        return self.leaders[slot_of(key)]


@dataclass
class Place:
    """A server, or a cluster; some of its addresses are enough."""
    known: list[Address]
    login: Login

    def find(self) -> Primaries:
        """An OSError: nobody there knows one."""
        found = find_primaries(self.known, self.login)
        # First those that answer: others may hang, and each costs time.
        self.known = list(dict.fromkeys([found.told_by, *found.addresses, *self.known]))
        return found

    def find_all_led(self) -> Primaries:
        """The same, once every slot has a leader."""
        end = time.monotonic() + FAILOVER_S
        while None in (found := self.find()).leaders:
            if time.monotonic() > end:
                raise ConnectionError(f"{found.leaders.count(None):,} slots have no leader: see CLUSTER HEALTH")
            time.sleep(POLL_S)
        return found


def find_primaries(known: Iterable[Address], login: Login) -> Primaries:
    """Asks the first of these servers that answers; a replica names its primary. An OSError: none knows one."""
    failure: Exception = ConnectionError("no server is known")
    waiting, asked = list(known), set()
    while waiting:
        address = waiting.pop(0)
        if address in asked:
            continue
        asked.add(address)
        try:
            link = Link(address, login, ANSWER_S)
            try:
                found = _ask_cluster(link) or _ask_single(link)
            finally:
                link.close()
        except OSError as error:
            failure = ConnectionError(f"{address}: {error}")
        except ReplyError as error:
            if str(error).startswith(("NOAUTH", "WRONGPASS", "NOPERM", "ERR")):
                raise
            failure = ConnectionError(f"{address}: {error}")
        else:
            if isinstance(found, Primaries):
                return found
            waiting.insert(0, found)
            failure = ConnectionError(f"{address} is a replica of {found}, which is no primary")
    raise failure


def _ask_cluster(link: Link) -> Primaries | None:
    try:
        ranges = link.ask("CLUSTER", "SLOTS")
    except ReplyError as error:
        if "cluster support disabled" in str(error):
            return None
        raise
    leaders: list[Address | None] = [None] * SLOT_COUNT
    for first, last, (host, port, *_), *_ in ranges:
        leader = Address(host.decode() if host else link.address.host, port)
        leaders[first:last + 1] = [leader] * (last + 1 - first)
    return Primaries(leaders, is_cluster=True, told_by=link.address)


def _ask_single(link: Link) -> Primaries | Address:
    role = link.ask("ROLE")
    if role[0] == b"slave":
        return Address(role[1].decode(), role[2])
    return Primaries([link.address] * SLOT_COUNT, is_cluster=False, told_by=link.address)

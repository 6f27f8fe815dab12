"""The first pass over a backup: what it has, and whether a target would take it. Nothing is changed at the target."""
from __future__ import annotations

import math
from contextlib import closing, suppress
from dataclasses import dataclass, field
from typing import Callable, Sequence

from backup import available_keys
from backup.dumped_keys import DumpedKeys
from backup.pieces import Pieces, batches_of
from copying.available import Rules, Siblings
from copying.copier import ELSEWHERE, VALUE_BYTES_MAX
from copying.definitions import Definitions, definitions_of
from copying.link import Address, Counts, Link, ReplyError, count_keys, databases_of, info_of, pack
from copying.migration import add
from copying.ports import with_database
from copying.primaries import FAILOVER_S, Place
from copying.target import Refusal, Target
from operating.node import polls

UNUSED_SUFFIX = b"\0torc-backup:trial"
CALM_POLLS = 4  # a server sees a new maxmemory at its next tick


@dataclass
class Contents:
    counts: Counts = field(default_factory=dict)
    functions: set[bytes] = field(default_factory=set)  # from FUNCTION DUMP
    definitions: Definitions = field(default_factory=dict)
    siblings: Siblings = field(default_factory=dict)
    pools: dict[bytes, list[bytes]] = field(default_factory=dict)  # from POOL LIST, by name

    @property
    def keys(self) -> int:
        return sum(keys for keys, _ in self.counts.values())


def survey(pieces: Pieces, visit: Callable[[Address], None] = lambda _: None) -> Contents:
    """Reads all of it. `visit` gets the server of each piece."""
    contents = Contents()
    with closing(pieces.servers()) as servers:
        for server in servers:
            contents.siblings |= available_keys.take_siblings(server)
            with closing(Link(server)) as link:
                contents.counts = add([contents.counts, count_keys(link)])
                contents.definitions |= definitions_of(link)
                with suppress(ReplyError):  # a redis-server may stand in
                    contents.pools |= {rule[0]: rule for rule in link.ask("POOL", "LIST")}
                if link.ask("FUNCTION", "LIST"):
                    contents.functions.add(link.ask("FUNCTION", "DUMP"))
            visit(server)
            pieces.show(f"checked {contents.keys:,} keys")
    return contents


def _bytes_of_keys(memory: dict[str, str]) -> int:
    return sum(int(text.rpartition("bytes=")[2]) for name, text in memory.items() if name.startswith("mem_keys_"))


def least_packed_bytes(pieces: Pieces) -> int:
    """What the keys take under value-compression auto, less a tenth: a server with all of them may find better dictionaries."""
    sizes = []

    def weigh(server: Address) -> None:
        with closing(Link(server)) as link:
            link.ask("CONFIG", "SET", "value-compression", "auto", "maxmemory-policy", "noeviction",
                     "maxmemory", int(info_of(link, "memory")["used_memory"]) * 3 // 2)
            calm_polls = 0
            for _ in polls(math.inf):
                memory = info_of(link, "memory")
                calm_polls = calm_polls + 1 if memory["packing_in_progress"] == "0" else 0
                if calm_polls == CALM_POLLS:
                    return sizes.append(_bytes_of_keys(memory))
    survey(pieces, weigh)
    return sum(sizes) * 9 // 10


class Trial:
    """Offers each key to the target by a RESTORE whose deadline has passed: a server checks the user's rights and decodes the
    value, and stores nothing."""

    def __init__(self, place: Place, rules: Rules) -> None:
        self.place = place  # moves to the standalone port when a database needs that
        self.rules = rules
        self.least_bytes = 0  # of memory or disk that one copy of the keys takes

    def offer(self, server: Address) -> None:
        dumped_bytes = 0
        with closing(Link(server)) as link:
            for db in sorted(databases_of(link)):
                self.place = with_database(self.place, db)
                with closing(Target(self.place)) as target:
                    for keys in batches_of(link, db, target):
                        if prefixes := self.rules.get(db, ()):
                            available_keys.refuse_unfit(server, db, [key for key in keys if key.startswith(prefixes)])
                            keys = [key for key in keys if not key.startswith(prefixes)]
                        if (dumped := DumpedKeys.read(link, db, keys)) and dumped.are_acceptable(target):
                            dumped_bytes += dumped.least_bytes()
                        else:
                            dumped_bytes += self._offer(link, target, db, keys)
            self.least_bytes += min(dumped_bytes, _bytes_of_keys(info_of(link, "memory")))

    @staticmethod
    def _offer(link: Link, target: Target, db: int, keys: Sequence[bytes]) -> int:
        """Returns the bytes of the keys and their values."""
        def refuse(key: bytes, why: object) -> None:
            raise Refusal(f"the target does not take the key {key!r} of database {db}: "
                          f"{why} (its type is {link.ask('TYPE', key)})")

        def refusals(names: Sequence[bytes], suffix: bytes) -> dict[bytes, str]:
            commands = [(key + suffix, pack("RESTORE", key + suffix, 1, payloads[key], "ABSTTL")) for key in names]
            for _ in polls(FAILOVER_S):
                replies = zip(names, target.read(db, commands))
                errors = {key: str(reply) for key, reply in replies if isinstance(reply, ReplyError)}
                if not any(why.startswith(ELSEWHERE) for why in errors.values()):
                    break
            return errors
        payloads = {key: target.own_form(payload) if isinstance(payload, bytes) else payload
                    for key, payload in zip(keys, link.ask_all(pack("DUMP", key) for key in keys)) if payload}
        for key, payload in payloads.items():
            if len(payload) > VALUE_BYTES_MAX:
                refuse(key, "its value takes more than 512 MB")
        refused = refusals(list(payloads), b"")
        # The value of a key that exists is not looked at. The user needs no right to the other name.
        busy = [key for key, why in refused.items() if why.startswith("BUSYKEY")]
        refused |= {key: why for key, why in refusals(busy, UNUSED_SUFFIX).items() if not why.startswith("NOPERM")}
        for key, why in refused.items():
            if not why.startswith(("BUSYKEY", "OOM")):  # a full target may be emptied
                refuse(key, why)
        return sum(len(key) + len(payload) for key, payload in payloads.items())

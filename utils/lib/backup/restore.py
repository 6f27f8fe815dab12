"""Writes a backup into a server or a cluster that nobody else writes to. It is read twice: first to check it and the target, then
to copy and compare it, piece by piece."""
from __future__ import annotations

import time
from contextlib import closing, suppress
from typing import Callable

from backup import available_keys
from backup.dumped_keys import NO_DEADLINE, DumpedKeys
from backup.pieces import Pieces, batches_of
from backup.survey import Contents, Trial, least_packed_bytes, survey
from copying.available import Rules, describe_strong, rules_of, write_siblings
from copying.compare import different
from copying.copier import Copier
from copying.definitions import copy_definitions, find_unfit, restore_functions
from copying.link import Address, Link, ReplyError, count_keys, info_of
from copying.migration import count_all
from copying.ports import nodes_of, with_all_keys, with_database
from copying.primaries import FAILOVER_S, Place
from copying.target import RETRY_S, Refusal, Target
from operating.node import Node, polls


class Restore:
    """`replace`: the target may be emptied. `say` is told what an operator should know."""

    def __init__(self, target: Place, replace: bool, say: Callable[[str], None]) -> None:
        self.replace, self.say = replace, say
        self.rules: Rules = rules_of(target)
        self.nodes = nodes_of(target) if self.rules else target  # where available keys are listed
        self.place = with_all_keys(target)  # where strong keys go
        self.keys_restored = 0
        self._refuse_unless_empty()

    def run(self, pieces: Pieces) -> int:
        """Returns how many keys were copied; every one is compared."""
        contents = self._check(pieces)
        for functions in contents.functions:  # the one step that may yet be refused, as a whole
            restore_functions(self.place, functions)
        self._empty()
        evicted = self._count_evicted()
        for name in copy_definitions(contents.definitions, self.place, {}, self.replace):
            self.say(f"the target has {name} already, and keeps its own")
        with closing(pieces.servers()) as servers, closing(Target(self.place)) as target:
            for server in servers:
                available_keys.take_siblings(server)
                if self.rules:
                    self.keys_restored += available_keys.move_into(server, self.nodes, self.rules)
                self._copy(server, target, lambda trouble: pieces.show(
                    f"restored {self.keys_restored:,} of {contents.keys:,} keys{trouble}"))
            if strong := write_siblings(target, contents.siblings):
                self.say(describe_strong(strong))
        # In a cluster a flush drops indexes some time after its reply.
        copy_definitions(contents.definitions, self.place, {}, replace=False)
        if lost := sum(max(0, count - evicted.get(address, count)) for address, count in self._count_evicted().items()):
            raise Refusal(f"the target has evicted {lost:,} keys meanwhile: it has too little memory for this backup")
        self._restore_pools(contents.pools)
        return self.keys_restored

    def _restore_pools(self, rules: dict[bytes, list[bytes]]) -> None:
        """After the keys, so that no ceiling evicts one before it is compared."""
        for name, rule in rules.items():
            try:
                with closing(Link(self.place.find().addresses[0], self.place.login)) as link:
                    own = {known[0]: known for known in link.ask("POOL", "LIST")}.get(name, rule)
                    if own == rule or self.replace:
                        link.ask("POOL", "SET", *rule)
                    else:
                        self.say(f"the target has the pool {name.decode()} already, and keeps its own")
            except ReplyError as error:
                raise Refusal(f"all keys are restored, but the target does not take the pool {name.decode()}: {error}") from error

    def _check(self, pieces: Pieces) -> Contents:
        trial = Trial(self.place, self.rules)
        contents = survey(pieces, trial.offer)
        self.place = with_database(with_all_keys(trial.place), max((name.db for name in contents.definitions), default=0))
        for name, why in find_unfit(contents.definitions, self.place).items():
            raise Refusal(f"the target does not take {name}: {why}")
        room, packs = _room_of(self.nodes)
        least_bytes = trial.least_bytes
        if room is not None and least_bytes > room and packs:
            self.say("the keys fit only if they pack well, so the backup is read once more to find out")
            least_bytes = min(least_bytes, least_packed_bytes(pieces))
        if room is not None and least_bytes > room:
            raise Refusal(f"the keys take at least {least_bytes:,} bytes, and the target's maxmemory and maxdisk allow {room:,}")
        self._refuse_unless_empty()
        return contents

    def _count_held(self) -> int:
        return sum(keys for keys, _ in count_all(self.place).values())

    def _refuse_unless_empty(self) -> None:
        if self.replace:
            return
        if next(available_keys.scan_available(self.nodes, self.rules), None):
            raise Refusal("the target has available keys already; --replace deletes them first")
        if held := self._count_held():
            raise Refusal(f"the target has {held:,} keys already; --replace deletes them first")

    def _empty(self) -> None:
        if not self.replace:
            return
        for address in self.place.find().addresses if self._count_held() else []:
            with closing(Link(address, self.place.login)) as link:
                link.ask("FLUSHALL")
        available_keys.delete_all(self.nodes, self.rules)

    def _count_evicted(self) -> dict[Address, int]:
        counts = {}
        for address in self.place.find().addresses:
            with suppress(OSError), closing(Link(address, self.place.login)) as link:
                counts[address] = int(info_of(link, "stats").get("evicted_keys", 0))
        return counts

    def _copy(self, server: Address, target: Target, show: Callable[[str], None]) -> None:
        with closing(Link(server)) as link:
            copier = Copier(link, target)
            for db, (count, without_deadline) in sorted(count_keys(link).items()):
                batches = batches_of(link, db, target)
                in_doubt = [keys for keys in batches if not _write(copier, db, keys, count > without_deadline)]
                while copier.again:
                    show(f", {target.trouble}")
                    time.sleep(RETRY_S)
                    keys, copier.again = list(copier.again), set()
                    copier.turn(db, keys)
                    copier.flush()
                for (_, key), why in target.refused.items():
                    raise Refusal(f"the target does not take the key {key!r} of database {db}: {why}")
                for keys in in_doubt:
                    _compare(copier, db, keys)
                self.keys_restored += sum(map(len, batches))
        show("")


def _write(copier: Copier, db: int, keys: list[bytes], has_deadlines: bool) -> bool:
    """Returns whether the target has shown that it has them all. Those that it has not taken yet are in `copier.again`."""
    if dumped := DumpedKeys.read(copier.link, db, keys):
        deadlines = dumped.deadlines_at(copier.link) if has_deadlines else NO_DEADLINE * len(keys)
        if dumped.write(copier.target, deadlines):
            return dumped.are_the_same(copier.target, deadlines)
    copier.turn(db, keys)
    copier.flush()
    return False


def _compare(copier: Copier, db: int, keys: list[bytes]) -> None:
    """A key may expire between two looks, or be without a leader."""
    for _ in polls(FAILOVER_S):
        if not (keys := list(different(copier, db, keys))):
            return
    raise Refusal(f"{len(keys):,} keys of database {db} are not what they were, {min(keys)!r} for one")


def _room_of(place: Place) -> tuple[int | None, bool]:
    """The most bytes that a Torc can hold, or None if no limit is known; and whether it packs values."""
    try:
        primaries = nodes_of(place).find()
        node = Node(primaries.told_by, place.login)
        info, cluster = node.fields("INFO"), node.fields("CLUSTER", "INFO") if primaries.is_cluster else {}
    except (Refusal, ReplyError):  # a port or a right is lacking
        return None, False
    memory, disk = int(info.get("maxmemory", 0)), int(info.get("tier_limit_bytes", 0))
    packs = info.get("value_compression", "no") != "no"
    if "torc_version" not in info or memory == 0:
        return None, packs
    if not cluster:
        return memory + disk, packs
    return int(cluster.get("cluster_data_max_bytes", 0)) + disk * int(cluster["cluster_known_nodes"]) or None, packs

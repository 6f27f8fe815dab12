"""Compares keys of a source with their copies, as clients see them."""
from __future__ import annotations

from contextlib import closing
from typing import Callable, Iterator, NamedTuple, Sequence

from copying.copier import Copier, check
from copying.link import Address, Link, Login, Reply, ReplyError, pack, scan

SAMPLES = 100
SAMPLE_BYTES_MAX = 200_000
KEYS_AT_ONCE = 1000
BYTES_AT_ONCE = 2 << 20  # in the source's memory; as replies they take many times as much here
PENDING_COMPARED = 100  # the first entries of each group; of the others, how many each consumer has


class Question(NamedTuple):
    command: tuple[str, ...]
    arguments: tuple[str | int, ...] = ()  # behind the key
    meaning: Callable[[Reply], object] = lambda reply: reply  # without order and spelling that do not matter


def pairs(flat: list[bytes]) -> list[tuple[bytes, bytes]]:
    return list(zip(flat[::2], flat[1::2]))


def fields(flat: Reply) -> dict[bytes, Reply]:
    return dict(pairs(flat))


def stream_state(description: Reply) -> object:
    """What every version tells in XINFO STREAM FULL, and keeps in a DUMP."""
    stream = fields(description)
    groups = [(group[b"name"], group[b"last-delivered-id"], group[b"pel-count"], group[b"pending"],
               [(consumer[b"name"], consumer[b"pel-count"]) for consumer in map(fields, group[b"consumers"])])
              for group in map(fields, stream[b"groups"])]
    return stream[b"last-generated-id"], groups


# By type: what tells the value.
QUESTIONS = {
    "none": [Question(("EXISTS",))],
    "string": [Question(("GET",))],
    "list": [Question(("LRANGE",), (0, -1))],
    "set": [Question(("SMEMBERS",), (), frozenset)],
    "hash": [Question(("HGETALL",), (), fields)],
    "zset": [Question(("ZRANGE",), (0, -1, "WITHSCORES"), lambda flat: [(name, float(score)) for name, score in pairs(flat)])],
    "array": [Question(("ARSCAN",), (0, 2**64 - 2)), Question(("ARNEXT",))],
    "MBbloom--": [Question(("BF.CARD",))],
    "trietype0": [Question(("FT.SUGLEN",))],
    "vectorset": [Question(("VCARD",)), Question(("VDIM",))],
    "stream": [Question(("XRANGE",), ("-", "+")),
               Question(("XINFO", "STREAM"), ("FULL", "COUNT", PENDING_COMPARED), stream_state)],
}
DEADLINE = Question(("PEXPIRETIME",))
TYPE = Question(("TYPE",))


def different(copier: Copier, db: int, keys: Sequence[bytes]) -> set[bytes]:
    """Which of them are not the same at the target. Of a type that is not known here, only the name is compared."""
    copier.flush()
    return {key for some in _groups_of(copier, db, keys) for key in _different_in_group(copier, db, some)}


def _groups_of(copier: Copier, db: int, keys: Sequence[bytes]) -> Iterator[list[bytes]]:
    """A group ends with the key that takes it to BYTES_AT_ONCE. A source that tells no sizes gets one group."""
    group: list[bytes] = []
    group_bytes = 0
    for key, size in zip(keys, copier.ask(db, [pack("MEMORY", "USAGE", key) for key in keys])):
        group.append(key)
        group_bytes += size if isinstance(size, int) else 0
        if group_bytes >= BYTES_AT_ONCE:
            yield group
            group, group_bytes = [], 0
    if group:
        yield group


def _different_in_group(copier: Copier, db: int, keys: Sequence[bytes]) -> set[bytes]:
    kinds = [check(kind) for kind in copier.ask(db, [pack("TYPE", key) for key in keys])]
    asked = [(key, question) for key, kind in zip(keys, kinds) for question in QUESTIONS.get(kind, [TYPE])]
    if copier.has_deadlines:
        asked += [(key, DEADLINE) for key in keys]
    packed = [(key, pack(*question.command, key, *question.arguments)) for key, question in asked]
    ours = copier.ask(db, [command for _, command in packed])
    theirs = copier.target.read(db, packed)
    wrong = {key for (key, question), mine, other in zip(asked, ours, theirs) if not _same(question, mine, other)}
    hashes = {key: mine[::2] for (key, question), mine in zip(asked, ours) if question in QUESTIONS["hash"] and key not in wrong}
    return wrong | _with_other_field_deadlines(copier, db, hashes)


def _with_other_field_deadlines(copier: Copier, db: int, hashes: dict[bytes, list[bytes]]) -> set[bytes]:
    """`hashes`: the fields of each. A server that does not know the command has no such deadlines."""
    if not copier.has_field_deadlines:
        return set()
    packed = [(key, pack("HPEXPIRETIME", key, "FIELDS", len(names), *names)) for key, names in hashes.items() if names]
    ours = copier.ask(db, [command for _, command in packed])
    theirs = copier.target.read(db, packed)

    def deadlines(reply: Reply) -> list[tuple[int, int]]:
        return [] if isinstance(reply, ReplyError) else [(index, at_ms) for index, at_ms in enumerate(reply) if at_ms > 0]
    return {key for (key, _), mine, other in zip(packed, ours, theirs) if deadlines(mine) != deadlines(other)}


def _same(question: Question, ours: Reply, theirs: Reply) -> bool:
    if isinstance(ours, ReplyError) or isinstance(theirs, ReplyError):
        return False
    return ours == theirs or question.meaning(ours) == question.meaning(theirs)


class Checker:
    """For one primary. Says which keys are not the same, and remembers them until they are."""

    def __init__(self, copier: Copier) -> None:
        self.copier = copier
        self.keys_compared = 0
        self.suspects: set[tuple[int, bytes]] = set()  # database and key; most were just being changed

    def compare_all(self, address: Address, login: Login, databases: set[int]) -> Iterator[None]:
        with closing(Link(address, login)) as link:
            for db in sorted(databases):
                for keys in scan(link, db):
                    self.suspects |= {(db, key) for key in different(self.copier, db, keys)}
                    self.keys_compared += len(keys)
                    yield

    def recheck(self) -> None:
        self.suspects = self._different(self.suspects)

    def find_wrong(self, databases: set[int]) -> set[bytes]:
        """Among those and some others, while nobody writes."""
        for db in databases:
            keys = list({key for key in self.copier.ask(db, [pack("RANDOMKEY")] * SAMPLES) if key})
            sizes = self.copier.ask(db, [pack("MEMORY", "USAGE", key) for key in keys])
            self.suspects |= {(db, key) for key, size in zip(keys, sizes) if isinstance(size, int) and size < SAMPLE_BYTES_MAX}
        self.keys_compared = max(self.keys_compared, len(self.suspects))
        self.recheck()
        self.recheck()  # a key may have expired between two looks
        return {key for _, key in self.suspects}

    def _different(self, places: set[tuple[int, bytes]]) -> set[tuple[int, bytes]]:
        found = set()
        for db in {db for db, _ in places}:
            keys = [key for at, key in places if at == db]
            for start in range(0, len(keys), KEYS_AT_ONCE):
                found |= {(db, key) for key in different(self.copier, db, keys[start:start + KEYS_AT_ONCE])}
        return found

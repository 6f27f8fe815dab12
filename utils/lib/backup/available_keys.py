"""A Torc cluster's available keys (conf/manual/AVAILABLE.md). They are in no snapshot, so they travel as clients see them."""
from __future__ import annotations

from contextlib import closing, contextmanager, suppress
from typing import Iterator, NamedTuple, Sequence

from backup.one_moment import refuse_if_moved
from backup.rdb_stream import BadBackup
from copying.available import Rules, Siblings, Words, ask, read_siblings
from copying.compare import DEADLINE, QUESTIONS, pairs
from copying.link import SCAN_KEYS, Address, Link, Login, Reply, ReplyError, databases_of, scan
from copying.primaries import Place
from copying.target import Refusal, Target
from operating.node import Node, polls

MEMBERS_AT_ONCE = 500
MEMBER_BYTES_MAX = 512 << 10
READ_TRIES = 3
HINTS_PATIENCE_S = 10
# In each database of a backup: a hash with the concurrent values of strings, in hexadecimal, that of GET first.
SIBLINGS = b"\0torc-backup:siblings"
# By type: how a value is written.
WRITES = {"string": "SET", "set": "SADD", "hash": "HSET", "zset": "ZADD"}


class Value(NamedTuple):
    kind: str
    members: list[tuple[bytes | float, ...]]  # the words that write each; a string is one
    deadline_ms: int = -1
    field_deadlines_ms: tuple[tuple[bytes, int], ...] = ()


@contextmanager
def staying(place: Place) -> Iterator[None]:
    """Fails at its end if they may have been missed: they follow their slot to a new node only bit by bit. Leads may move among
    the nodes that have a copy."""
    def copies_of(address: Address) -> bytes:
        with closing(Link(address, place.login)) as link:
            return bytes(link.ask("INFO", "copies"))  # empty from earlier releases
    primaries = place.find_all_led()
    before = list(map(copies_of, primaries.addresses))
    yield
    if not all(before) or before != list(map(copies_of, primaries.addresses)):
        refuse_if_moved(place, primaries)


def wait_for_hints(place: Place) -> int:
    """Waits while nodes hand over what they keep for others, as after a move. Returns the bytes that stay, as they do while an
    owner is down; fails if a slot has no other owner that could have them."""
    primaries = place.find()
    asked, addresses = Node(primaries.told_by, place.login), primaries.addresses
    with suppress(ReplyError):  # the user may lack the right
        addresses = [node.address for node in asked.listed().values()]

    def hint_bytes() -> int:
        total = 0
        for address in addresses:
            with suppress(ConnectionError):
                total += int(Node(address, place.login).fields("INFO", "available").get("available_hint_bytes", 0))
        return total
    left = hint_bytes()
    while left > 0 and any((now := hint_bytes()) < left for _ in polls(HINTS_PATIENCE_S)):
        left = now
    with suppress(ReplyError):
        if left > 0 and asked.fields("CLUSTER", "INFO")["cluster_copies"] == "1":
            raise BadBackup(f"{left:,} bytes of available keys have not reached their node yet: take it again")
    return left


def scan_available(place: Place, rules: Rules) -> Iterator[tuple[int, list[bytes]]]:
    """Keys with their database, some at a time; each as often as it has copies."""
    for address in place.find().addresses:
        with closing(Link(address, place.login)) as link:
            for db in rules:
                for keys in scan(link, db, ("CLUSTER", "SCANAVAILABLE")):
                    yield from ((db, keys[at:at + SCAN_KEYS]) for at in range(0, len(keys), SCAN_KEYS))


def members_of(kind: str, reply: Reply) -> list[tuple[bytes | float, ...]]:
    if kind == "string":
        return [(reply,)]
    if kind == "set":
        return sorted((member,) for member in reply)
    return sorted(pairs(reply)) if kind == "hash" else [(float(score), name) for name, score in pairs(reply)]


def read_values(server: Target, db: int, keys: Sequence[bytes], tries: int = READ_TRIES) -> dict[bytes, Value]:
    """Those that are there."""
    kinds = [(key, kind) for key, kind in zip(keys, ask(server, db, [("TYPE", key) for key in keys])) if kind != "none"]
    for key, kind in kinds:
        if kind not in WRITES:
            raise Refusal(f"{key!r} has the prefix of available keys, and the type {kind}, which this program cannot copy as one")
    replies = ask(server, db, [(*question.command, key, *question.arguments)
                               for key, kind in kinds for question in (*QUESTIONS[kind], DEADLINE)])
    values, changed = {}, []
    for (key, kind), reply, deadline_ms in zip(kinds, replies[::2], replies[1::2]):
        if isinstance(reply, ReplyError):
            changed.append(key)
        elif reply not in (None, []) and deadline_ms != -2:
            values[key] = Value(kind, members_of(kind, reply), deadline_ms)
    fields = {key: [field for field, _ in value.members] for key, value in values.items() if value.kind == "hash"}
    deadlines = ask(server, db, [("HPEXPIRETIME", key, "FIELDS", len(names), *names) for key, names in fields.items()])
    for (key, names), reply in zip(fields.items(), deadlines):
        if isinstance(reply, ReplyError) or -2 in reply:
            del values[key]
            changed.append(key)
        else:
            values[key] = values[key]._replace(field_deadlines_ms=tuple((name, at) for name, at in zip(names, reply) if at > 0))
    if changed and tries == 1:
        raise Refusal(f"the available key {changed[0]!r} loses fields, or changes its type, each time that it is read: try again")
    return values | (read_values(server, db, changed, tries - 1) if changed else {})


def write_values(server: Target, db: int, values: dict[bytes, Value]) -> None:
    commands: list[Words] = []
    for key, value in values.items():
        for at in range(0, len(value.members), MEMBERS_AT_ONCE):
            commands.append((WRITES[value.kind], key, *(word for words in value.members[at:at + MEMBERS_AT_ONCE] for word in words)))
        commands += [("HPEXPIREAT", key, at_ms, "FIELDS", 1, field) for field, at_ms in value.field_deadlines_ms]
        if value.deadline_ms > 0:
            commands.append(("PEXPIREAT", key, value.deadline_ms))
    ask(server, db, commands)


def gather(source: Place, rules: Rules, scratch: Address) -> None:
    """All of them into an empty server."""
    with closing(Target(source)) as cluster, closing(Target(Place([scratch], Login()))) as into:
        for db, keys in scan_available(source, rules):
            keys = [key for key, has in zip(keys, ask(into, db, [("EXISTS", key) for key in keys])) if not has]
            # The node that is read gets what the others have.
            ask(cluster, db, [("QUORUM", key, "R", "strong", "EXISTS", key) for key in keys])
            values = read_values(cluster, db, keys)
            write_values(into, db, values)
            siblings = read_siblings(cluster, [(db, key) for key, value in values.items() if value.kind == "string"])
            ask(into, db, [("HSET", SIBLINGS, key, " ".join(value.hex() for value in found)) for (_, key), found in siblings.items()])


def take_siblings(scratch: Address) -> Siblings:
    """Out of a server that has loaded a backup, which then has only keys of the user's."""
    siblings: Siblings = {}
    with closing(Link(scratch)) as link:
        for db in databases_of(link):
            link.ask("SELECT", db)
            for key, values in pairs(link.ask("HGETALL", SIBLINGS)):
                siblings[db, key] = [bytes.fromhex(value) for value in values.decode().split(" ")]
            link.ask("DEL", SIBLINGS)
    return siblings


def refuse_unfit(scratch: Address, db: int, keys: Sequence[bytes]) -> None:
    """Of a server that has loaded a backup: keys that would be available ones, and cannot be."""
    if not keys:
        return
    with closing(Target(Place([scratch], Login()))) as server:
        for key, value in read_values(server, db, keys).items():
            if any(isinstance(word, bytes) and len(word) > MEMBER_BYTES_MAX for words in value.members for word in words):
                raise Refusal(f"{key!r} would be an available key, and has a string, field or member of more than 512 KB")


def delete_all(place: Place, rules: Rules) -> None:
    with closing(Target(place)) as cluster:
        for db, keys in scan_available(place, rules):
            ask(cluster, db, [words for key in keys for words in (("QUORUM", key, "R", "strong", "EXISTS", key), ("DEL", key))])


def move_into(scratch: Address, target: Place, rules: Rules) -> int:
    """Takes out of a server what is available at the target, writes it there and compares it. Returns how many keys."""
    count = 0
    with closing(Link(scratch)) as link, closing(Target(Place([scratch], Login()))) as source, \
            closing(Target(target)) as cluster:
        for db in sorted(databases_of(link) & set(rules)):
            for keys in scan(link, db):
                values = read_values(source, db, [key for key in keys if key.startswith(rules[db])])
                write_values(cluster, db, values)
                wrong = list(values)
                for _ in range(READ_TRIES):  # something may expire between two looks
                    ours, theirs = read_values(source, db, wrong), read_values(cluster, db, wrong)
                    wrong = [key for key in wrong if ours.get(key) != theirs.get(key)]
                if wrong:
                    raise Refusal(f"the available key {wrong[0]!r} is not what it was")
                ask(source, db, [("DEL", key) for key in values])
                count += len(values)
    return count

"""What a copy has to know of a Torc cluster's available keys (conf/manual/AVAILABLE.md): which they are, and their siblings."""
from __future__ import annotations

from contextlib import closing
from typing import Any, Collection, Sequence

from copying.link import Link, Reply, ReplyError, has_available_keys, pack
from copying.ports import nodes_of
from copying.primaries import Place
from copying.target import PASSING, Refusal, Target

Words = tuple[Any, ...]  # a command whose second word is its key
Rules = dict[int, tuple[bytes, ...]]  # prefixes, by database
Siblings = dict[tuple[int, bytes], list[bytes]]  # by database and key; the value that GET returns first


def rules_of(place: Place) -> Rules:
    with closing(Link(place.find().told_by, place.login)) as link:
        if not has_available_keys(link):
            return {}
    with closing(Link(nodes_of(place).find().told_by, place.login)) as link:
        rules: Rules = {}
        for _, db, _, prefix, *_ in link.ask("CLUSTER", "POLICY"):
            rules[db] = (*rules.get(db, ()), prefix)
        return rules


def ask(server: Target, db: int, commands: Sequence[Words]) -> list[Reply]:
    """The only error among the replies is WRONGTYPE."""
    replies = server.read(db, [(words[1], pack(*words)) for words in commands])
    for words, reply in zip(commands, replies):
        if isinstance(reply, ReplyError) and not str(reply).startswith("WRONGTYPE"):
            raise Refusal(f"{words[0]} of the available key {words[1]!r} is refused: {reply}")
    return replies


def read_siblings(source: Target, places: Collection[tuple[int, bytes]]) -> Siblings:
    """Of those among these keys that have some."""
    siblings: Siblings = {}
    for db in {db for db, _ in places}:
        keys = [key for at, key in places if at == db]
        for key, reply in zip(keys, ask(source, db, [("GETVERSIONS", key) for key in keys])):
            if not isinstance(reply, ReplyError) and len(reply[1]) > 1:
                siblings[db, key] = reply[1]
    return siblings


def write_siblings(target: Target, siblings: Siblings) -> int:
    """Of keys that the target has. Values that are written with one context stay side by side, and the last one wins. Returns how
    many of the keys are strong there."""
    strong = 0
    for db in {db for db, _ in siblings}:
        keys = [key for at, key in siblings if at == db]
        versions = target.read(db, [(key, pack("GETVERSIONS", key)) for key in keys])
        commands: list[Words] = []
        for key, reply, deadline_ms in zip(keys, versions, ask(target, db, [("PEXPIRETIME", key) for key in keys])):
            if isinstance(reply, ReplyError):
                if str(reply).startswith((*PASSING, "NOPERM")):
                    raise reply
                strong += 1
            elif deadline_ms != -2:
                deadline = ("PXAT", deadline_ms) if deadline_ms > 0 else ()
                commands += [("SETVERSION", key, reply[0], value, *deadline) for value in reversed(siblings[db, key])]
        ask(target, db, commands)
    return strong


def describe_strong(count: int) -> str:
    return f"{count:,} keys with concurrent values are not available keys at the target: each gets the value that GET returned"

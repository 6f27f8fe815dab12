"""What a server keeps beside its keys: functions, and of a Torc its indexes, with aliases and synonyms, and dictionaries."""
from __future__ import annotations

import time
from contextlib import closing
from typing import NamedTuple

from copying.available import Rules, rules_of
from copying.link import Link, Reply, ReplyError, info_of, pack
from copying.ports import is_standalone_port
from copying.primaries import FAILOVER_S, Place
from copying.target import PASSING, RETRY_S

Command = tuple[bytes, ...]


class Name(NamedTuple):
    db: int
    kind: str  # "index" or "dictionary"
    name: bytes

    def __str__(self) -> str:
        return f"the {self.kind} {self.name!r} of database {self.db}"


Definitions = dict[Name, list[Command]]  # the commands that make each; FT.CREATE comes first


def restore_functions(target: Place, functions: bytes) -> None:
    """`functions`: from FUNCTION DUMP."""
    for address in target.find().addresses:
        with closing(Link(address, target.login)) as link:
            link.ask("FUNCTION", "RESTORE", functions, "REPLACE")


def definitions_of(link: Link) -> Definitions:
    """Of all databases. Raises a ReplyError if the user may not read them."""
    try:
        dumped = link.ask("FT._DUMP")
    except ReplyError as error:
        if str(error).startswith("ERR unknown command"):
            return {}
        raise
    definitions: Definitions = {}
    for db, *words in dumped:
        kind = "dictionary" if words[0] == b"FT.DICTADD" else "index"
        definitions.setdefault(Name(db, kind, words[2 if words[0] == b"FT.ALIASUPDATE" else 1]), []).append(tuple(words))
    return definitions


def find_unfit(definitions: Definitions, target: Place) -> dict[Name, str]:
    """Those that the target is known to refuse, with the reason. Changes nothing."""
    if not definitions:
        return {}
    with closing(Link(target.find().told_by, target.login)) as link:
        listed = link.ask_all([pack("FT._LIST")])[0]
    if isinstance(listed, ReplyError):
        return dict.fromkeys(definitions, str(listed))
    rules = rules_of(target)
    return {name: "it would cover available keys" for name, commands in definitions.items()
            if name.kind == "index" and _covers_available_keys(name.db, commands[0], rules)}


def copy_definitions(wanted: Definitions, target: Place, copied: Definitions, replace: bool) -> list[Name]:
    """`copied`: what was wanted the last time; what of it has gone is removed. An index that the target has of its own stays,
    unless it is to be replaced: returns those."""
    for name, commands in copied.items():
        _remove_outdated(target, name, commands, wanted.get(name, []))
    staying = []
    for name, commands in wanted.items():
        if commands == copied.get(name):
            continue
        if name.kind == "index":
            is_there = name.name in _ask(target, name.db, (b"FT._LIST",))
            is_foreign = is_there and name not in copied
            if is_foreign and replace:
                _ask(target, name.db, (b"FT.DROPINDEX", name.name))
            elif is_foreign:
                staying.append(name)
            if not is_there or (is_foreign and replace):
                _ask(target, name.db, _for_target(commands[0], target))
        for command in commands[1 if name.kind == "index" else 0:]:
            _ask(target, name.db, command)
    return staying


def _remove_outdated(target: Place, name: Name, old: list[Command], new: list[Command]) -> None:
    def of(commands: list[Command], verb: bytes) -> list[Command]:
        return [command for command in commands if command[0] == verb]

    def synonyms(commands: list[Command]) -> set[tuple[bytes, bytes]]:
        return {(command[2], word) for command in of(commands, b"FT.SYNUPDATE") for word in command[4:]}
    if old == new:
        return
    if name.kind == "dictionary":
        if gone := set(old[0][2:]).difference(*(command[2:] for command in new)):
            _ask(target, name.db, (b"FT.DICTDEL", name.name, *gone))
    elif name.name not in _ask(target, name.db, (b"FT._LIST",)):
        return
    elif old[:1] != new[:1] or not synonyms(old) <= synonyms(new):
        _ask(target, name.db, (b"FT.DROPINDEX", name.name))
    else:
        for _, alias, _ in set(of(old, b"FT.ALIASUPDATE")) - set(new):
            _ask(target, name.db, (b"FT.ALIASDEL", alias))


def _options_of(create: Command) -> tuple[list[bytes], list[int]]:
    """The prefixes of an FT.CREATE, and the places of its SKIPINITIALSCAN."""
    prefixes, skips, at = list[bytes](), [], 2
    while at < len(create) and (word := create[at].upper()) != b"SCHEMA":
        if word in (b"PREFIX", b"STOPWORDS"):
            end = at + 2 + int(create[at + 1])
            prefixes += create[at + 2:end] if word == b"PREFIX" else ()
            at = end
        else:
            skips += [at] if word == b"SKIPINITIALSCAN" else []
            at += 2 if word in (b"FILTER", b"LANGUAGE_FIELD", b"SCORE_FIELD", b"PAYLOAD_FIELD") else 1
    return prefixes or [b""], skips


def _covers_available_keys(db: int, create: Command, rules: Rules) -> bool:
    return any(prefix.startswith(rule) or rule.startswith(prefix) for prefix in _options_of(create)[0]
               for rule in rules.get(db, ()))


def _for_target(create: Command, target: Place) -> Command:
    """A cluster refuses SKIPINITIALSCAN. It makes no difference for keys that are all written anew."""
    skips, primaries = _options_of(create)[1], target.find()
    with closing(Link(primaries.told_by, target.login)) as link:
        is_cluster = primaries.is_cluster or is_standalone_port(info_of(link, "cluster"))
    return tuple(word for at, word in enumerate(create) if not (is_cluster and at in skips))


def _ask(target: Place, db: int, command: Command) -> Reply:
    """Always of the same node, which knows its own changes first. Waits for a failover."""
    end = time.monotonic() + FAILOVER_S
    while True:
        try:
            with closing(Link(target.find().told_by, target.login)) as link:
                if db:
                    link.ask("SELECT", db)
                return link.ask(*command)
        except ReplyError as error:
            if not str(error).startswith(PASSING) or time.monotonic() > end:
                raise
        time.sleep(RETRY_S)

"""Copies what a server has into another one, or into a cluster, while nobody writes to either."""
from __future__ import annotations

import time
from contextlib import closing
from typing import Callable

from backup import available_keys
from copying.follower import Follower
from copying.link import Address, Link, Login, ReplyError
from copying.migration import copy_functions, count_all, count_keys
from copying.primaries import Place, find_primaries
from copying.target import Refusal, Target

SLICE_S = 0.5
WORDS_APART_S = 10


def make_room(target: Place, replace: bool) -> None:
    """The target has to be empty, unless it may be emptied."""
    rules = available_keys.rules_of(target)
    if replace:
        available_keys.delete_all(target, rules)
    elif next(available_keys.scan_available(target, rules), None):
        raise Refusal("the target has available keys already; --replace deletes them first")
    held = sum(keys for keys, _ in count_all(target).values())
    if held and not replace:
        raise Refusal(f"the target has {held:,} keys already; --replace deletes them first")
    for address in target.find().addresses:
        if held:
            with closing(Link(address, target.login)) as link:
                link.ask("FLUSHALL")


def copy_indexes(source: Link, target: Place) -> None:
    """Their definitions; a cluster's nodes share them. An index of the same name stays."""
    try:
        commands = source.ask("FT._DUMP")
    except ReplyError:  # a server without indexes
        return
    for db, *words in commands:
        with closing(Link(target.find().addresses[0], target.login)) as link:
            if db:
                link.ask("SELECT", db)
            if words[0] != b"FT.CREATE" or words[1] not in link.ask("FT._LIST"):
                link.ask(*words)


def copy_into(source: Address, target: Place, say: Callable[[str], None]) -> int:
    """How many keys were copied; every one is compared. `say` is told from time to time how far it is."""
    rules = available_keys.rules_of(target)
    siblings = available_keys.take_siblings(source)
    moved = available_keys.move_into(source, target, rules, siblings) if rules else 0
    if strong := sum(not key.startswith(rules.get(db, ())) for db, key in siblings):
        say(f"{strong:,} keys with concurrent values are not available keys at the target: each gets the value that GET returned")
    follower = Follower(source, Login(), find_primaries([source], Login()), Target(target.known, target.login))
    copy_functions(follower, target)
    copy_indexes(follower.link, target)
    total = sum(keys for keys, _ in count_keys(follower.link).values())
    next_word = time.monotonic() + WORDS_APART_S

    def work(done: Callable[[], str]) -> None:
        nonlocal next_word
        follower.work(time.monotonic() + SLICE_S)
        if time.monotonic() > next_word:
            next_word = time.monotonic() + WORDS_APART_S
            trouble = f", {follower.target.trouble}" if follower.copier.again else ""
            say(f"{done()} of {total:,} keys{trouble}")

    follower.copy_all(sweep=False)
    while follower.jobs or follower.behind:
        work(lambda: f"copied {follower.keys_scanned:,}")
    refused = follower.target.refused
    if refused:
        raise Refusal(f"the target does not take {len(refused):,} keys, {follower.describe_refused()}")
    follower.compare_all()
    while follower.jobs:
        work(lambda: f"compared {follower.checker.keys_compared:,}")
    if wrong := follower.find_wrong():
        raise Refusal(f"{len(wrong):,} keys are not what they were, {min(wrong)!r} for one")
    follower.close()
    return moved + follower.keys_scanned

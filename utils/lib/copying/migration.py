"""All keys of a server or a cluster, followed into another one until its clients can move there."""
from __future__ import annotations

import functools
import re
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from typing import Callable, Collection, Iterable, TypeVar

from copying.available import describe_strong, read_siblings, write_siblings
from copying.definitions import Definitions, copy_definitions, definitions_of, find_unfit, restore_functions
from copying.follower import Follower
from copying.link import Address, Counts, Link, ReplyError, count_keys, info_of
from copying.ports import nodes_of, with_all_keys, with_database
from copying.primaries import Place
from copying.target import LacksDatabase, Refusal, Target

REFRESH_S = 1.0
SETTLE_PART = 0.7  # of the pause; the rest is for comparing
COMPARE_S = 2.0  # which may take longer all the same
CATCH_UP_S = 0.05
FOLLOWERS_MAX = 256
Result = TypeVar("Result")


def add(counts: Iterable[Counts]) -> Counts:
    total: Counts = {}
    for count in counts:
        for db, (keys, lasting) in count.items():
            before = total.get(db, (0, 0))
            total[db] = (before[0] + keys, before[1] + lasting)
    return total


def count_all(place: Place) -> Counts:
    counts = []
    for address in place.find().addresses:
        with closing(Link(address, place.login)) as link:
            counts.append(count_keys(link))
    return add(counts)


def modules_of(link: Link) -> set[str]:
    """Without those that Redis and Valkey always have, which keep nothing beside the keys, and those that a Torc has built in."""
    if "torc_version" in info_of(link, "server"):
        return set()
    names = re.findall(rb"^module:name=([^,]+)", link.ask("INFO", "modules"), re.M)
    return {name.decode(errors="replace") for name in names} - {"vectorset", "lua"}


class Migration:
    """`say` is told what an operator should know. `trusted`: see SilentCalls. `without_unfit`: indexes that the target does not
    take are left out."""

    def __init__(self, source: Place, target: Place, replace: bool, say: Callable[[str], None], trusted: Collection[str] = (),
                 without_unfit: bool = False) -> None:
        self.source, self.target, self.say, self.trusted = with_all_keys(source), with_all_keys(target), say, trusted
        self.replace, self.without_unfit = replace, without_unfit
        self.followers: dict[Address, Follower] = {}
        self.pool = ThreadPoolExecutor(FOLLOWERS_MAX)
        self.moved: set[bytes] = set()  # keys whose primary has to be found
        self.next_refresh = 0.0
        self.functions = b""
        self.definitions: Definitions = {}  # the source's, as they were last seen
        self.definitions_copied: Definitions = {}
        self.with_siblings: set[tuple[int, bytes]] = set()  # database and key
        self._say_once = functools.cache(say)
        self.keys_total = 0
        self.paused_s = 0.0  # how long writes had to wait at the last cut-over
        self.tried_s = 0.0  # how long clients may have felt the last try
        held = sum(keys for keys, _ in count_all(self.target).values())
        self.may_have_others = held > 0
        self.primaries = self.source.find()
        if held and not replace:
            raise Refusal(f"the target has {held:,} keys already; with --replace it gets exactly those of the source")
        if self._run_ids(source) & self._run_ids(target):
            raise Refusal("the source and the target are the same")
        self.target = with_database(self.target, max(count_all(self.source), default=0))
        self.refresh()
        if not self.followers:
            raise Refusal("the source does not let itself be followed")
        if held and not self.keys_total:
            raise Refusal("the source has no keys: --replace would delete all of the target's")
        if modules := {name for names in self._each(lambda follower: modules_of(follower.link)).values() for name in names}:
            say(f"what these modules of the source keep beside the keys, such as indexes, is not copied: {', '.join(sorted(modules))}")
        self._copy_definitions(next(iter(self.followers.values())))

    @staticmethod
    def _run_ids(place: Place) -> set[str]:
        with suppress(Refusal):
            place = nodes_of(place)
        found = set()
        for address in place.find().addresses:
            with closing(Link(address, place.login)) as link:
                found.add(info_of(link, "server").get("run_id", ""))
        return found - {""}

    def count_source(self) -> Counts:
        """Those that can be asked."""
        return add(self._each(lambda follower: count_keys(follower.link)).values())

    def refresh(self) -> None:
        """Follows the primaries that the source has now."""
        self.next_refresh = time.monotonic() + REFRESH_S
        was_cluster = self.primaries.is_cluster
        try:
            self.primaries = self.source.find()
        except OSError as error:
            self.say(f"the source cannot be reached: {error}")
            return
        for address in set(self.followers) - set(self.primaries.addresses):
            is_same_port = self.primaries.is_cluster == was_cluster
            self._lose(address, "is not a primary any more" if is_same_port else "is not followed at this port any more")
        for address in self.primaries.addresses:
            if address in self.followers:
                self.followers[address].primaries = self.primaries
                continue
            try:
                self.followers[address] = Follower(address, self.source.login, self.primaries, Target(self.target), self.trusted)
            except OSError as error:
                self.say(f"{address}: {error}")
            else:
                self.followers[address].copy_all(sweep=self.may_have_others)
        self.may_have_others = True  # for those that come later
        self.keys_total = sum(keys for keys, _ in self.count_source().values())

    def work(self, seconds: float) -> None:
        """Copies, or waits, for so long."""
        until = time.monotonic() + seconds
        if time.monotonic() >= self.next_refresh or self.moved:
            self.refresh()
        self._each(lambda follower: follower.work(until))
        for follower in self.followers.values():
            self.moved |= follower.copier.elsewhere
            follower.copier.elsewhere.clear()
            while follower.unknown:
                name = follower.unknown.pop()
                self.say(f"the source has run {name.upper().replace('|', ' ')}, after which this program cannot tell what has "
                         f"changed: all keys are copied again (see --trust '{name}')")
        for key in list(self.moved):
            leader = self.primaries.leader_of(key)
            if leader in self.followers:
                self.followers[leader].changed.add(key)
                self.moved.remove(key)
        time.sleep(max(0.0, until - time.monotonic()))  # when nobody is there to be followed

    def cut_over(self, pause_s: float, hold_s: float, without_refused: bool = False) -> str:
        """Stops writes at the source, copies what is left and compares.

        Empty: clients may move, and the source takes no writes for another `hold_s`. Otherwise what kept it from that, and the
        source goes on as before.
        """
        begun = time.monotonic()
        problem = self._try_cut_over(pause_s)
        if not problem and self.refused and not without_refused:  # among the last changes
            problem = "the target does not take some keys"
        if not problem:
            count = len(self.followers)
            self._each(lambda follower: follower.pause(hold_s))
            problem = "" if len(self.followers) == count else "a source was lost"
        if problem:
            self._each(Follower.resume)
        self.tried_s = time.monotonic() - begun
        return problem

    def _try_cut_over(self, pause_s: float) -> str:
        large_s = max(self._each(Follower.copy_resting).values(), default=0)
        if large_s > SETTLE_PART * pause_s:
            return (f"writes would have to wait for {large_s / SETTLE_PART:.1f} s, and --pause allows {pause_s:g}: "
                    "large values change all the time")
        begun = time.monotonic()
        count = len(self.followers)
        self._each(lambda follower: follower.pause(pause_s + COMPARE_S))
        settled = self._each(lambda follower: follower.settle(begun + SETTLE_PART * pause_s))
        problem = "a source was lost" if len(settled) < count else next(filter(None, settled.values()), "")
        try:
            problem = problem or self._find_difference()
        except (OSError, ReplyError) as error:
            problem = str(error)
        self.paused_s = time.monotonic() - begun
        return problem or ("comparing took too long" if self.paused_s > pause_s + COMPARE_S else "")

    def _find_difference(self) -> str:
        if (wider := with_all_keys(self.source)) is not self.source:
            self.source, self.next_refresh = wider, 0
            return "the source has keys in another database now: all are copied again, from its standalone port"
        self.target = with_all_keys(self.target)
        self.copy_beside_keys()
        self._copy_siblings()
        ours, theirs = self.count_source(), count_all(self.target)
        for db in sorted(ours.keys() | theirs.keys()):
            lasting, copied = ours.get(db, (0, 0))[1], theirs.get(db, (0, 0))[1]
            if not 0 <= lasting - copied <= sum(at == db for at, _ in self.refused):
                for follower in self.followers.values():
                    follower.target.move_to(self.target)
                    follower.copy_all(sweep=True)
                return f"database {db} has {lasting:,} keys without a deadline, and its copy {copied:,}: all are copied again"
        wrong = {key for keys in self._each(Follower.find_wrong).values() for key in keys}
        return f"different keys: {len(wrong):,}, {min(wrong)!r} for one; they are copied again" if wrong else ""

    def copy_beside_keys(self) -> None:
        """All primaries have the same. Redis has functions since 7.0."""
        for follower in list(self.followers.values())[:1]:
            if follower.copier.version >= (7, 0) and (functions := follower.link.ask("FUNCTION", "DUMP")) != self.functions:
                restore_functions(self.target, functions)
                self.functions = functions
            self._copy_definitions(follower)

    def _copy_definitions(self, follower: Follower) -> None:
        try:
            definitions = definitions_of(follower.link)
        except ReplyError as error:
            if not str(error).startswith("NOPERM"):
                raise
            if int(info_of(follower.link, "search").get("search_number_of_indexes", 0)) and not self.without_unfit:
                raise Refusal(f"the source's indexes cannot be read: {error}; --without-refused leaves them out") from None
            return self._say_once(f"indexes and dictionaries are not copied: {error}")
        if definitions == self.definitions:
            return
        self.target = with_database(self.target, max((name.db for name in definitions), default=0))
        unfit = find_unfit(definitions, self.target)
        for name, why in unfit.items():
            if not self.without_unfit:
                raise Refusal(f"the target does not take {name}: {why}; --without-refused leaves it out")
            self._say_once(f"{name} is left out: {why}")
        wanted = {name: commands for name, commands in definitions.items() if name not in unfit}
        staying = copy_definitions(wanted, self.target, self.definitions_copied, self.replace)
        for name in staying:
            self._say_once(f"the target has {name} already, and keeps its own")
        self.definitions = definitions
        self.definitions_copied = {name: commands for name, commands in wanted.items() if name not in staying}

    def _copy_siblings(self) -> None:
        """Read anew, while nobody writes: a key may have changed at another node since a follower saw it."""
        for follower in self.followers.values():
            self.with_siblings |= follower.copier.with_siblings
        with closing(Target(self.source)) as source, closing(Target(self.target)) as target:
            if strong := write_siblings(target, read_siblings(source, self.with_siblings)):
                self._say_once(describe_strong(strong))

    def catch_up(self) -> None:
        """As far as can be while the source goes on."""
        self.tried_s = 0.0
        self.copy_beside_keys()
        before = self.behind + 1
        while self.behind < before:
            before = self.behind
            self.work(CATCH_UP_S)
        self._each(lambda follower: follower.checker.recheck())

    def compare_all(self) -> None:
        for follower in self.followers.values():
            follower.compare_all()

    @property
    def is_busy(self) -> bool:
        """Whether there is more to do than to follow what changes."""
        return not self.followers or any(follower.jobs for follower in self.followers.values())

    @property
    def settle_s(self) -> float:
        return max((follower.settle_s for follower in self.followers.values()), default=0)

    @property
    def keys_done(self) -> int:
        return sum(follower.keys_scanned for follower in self.followers.values())

    @property
    def keys_copied(self) -> int:
        """Some more than once."""
        return sum(follower.copier.keys_copied for follower in self.followers.values())

    @property
    def keys_compared(self) -> int:
        return sum(follower.checker.keys_compared for follower in self.followers.values())

    @property
    def resting(self) -> int:
        return sum(len(follower.resting) for follower in self.followers.values())

    @property
    def trouble(self) -> str:
        return next((follower.target.trouble for follower in self.followers.values() if follower.copier.again), "")

    @property
    def behind(self) -> int:
        return sum(follower.behind for follower in self.followers.values())

    @property
    def refused(self) -> dict[tuple[int, bytes], str]:
        """Database and key of what the target does not take, and why."""
        return {place: why for follower in self.followers.values() for place, why in follower.target.refused.items()}

    def describe_refused(self) -> str:
        return next(follower.describe_refused() for follower in self.followers.values() if follower.target.refused)

    def _each(self, do: Callable[[Follower], Result]) -> dict[Address, Result]:
        """Does it with all at the same time. Those that were lost meanwhile are missing."""
        running = {address: self.pool.submit(do, follower) for address, follower in self.followers.items()}
        results = {}
        for address, future in running.items():
            try:
                results[address] = future.result()
            except OSError as error:
                self._lose(address, f"is lost, and copied anew when it is back: {error}")
            except LacksDatabase as error:
                self.target = with_database(self.target, error.db)
                self._lose(address, f"has keys in database {error.db} now, and is copied anew to the target's standalone port")
        return results

    def _lose(self, address: Address, why: str) -> None:
        """What it had not copied is up to others; a successor copies all."""
        follower = self.followers.pop(address)
        self.moved |= follower.changed | follower.resting | follower.copier.elsewhere
        self.with_siblings |= follower.copier.with_siblings
        follower.close()
        self.next_refresh = 0
        self.say(f"{address} {why}")

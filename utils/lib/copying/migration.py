"""All keys of a server or a cluster, followed into another one until its clients can move there."""
from __future__ import annotations

import re
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from typing import Callable, Collection, Iterable, TypeVar

from copying.follower import Follower
from copying.link import Address, Link, Login, ReplyError
from copying.primaries import Place, Primaries
from copying.target import Refusal, Target

REFRESH_S = 1.0
SETTLE_PART = 0.7  # of the pause; the rest is for comparing
COMPARE_S = 2.0  # which may take longer all the same
CATCH_UP_S = 0.05
FOLLOWERS_MAX = 256
Result = TypeVar("Result")
Counts = dict[int, tuple[int, int]]


def count_keys(link: Link) -> Counts:
    """By database: all keys, and those without a deadline. Others may be due, and still be there."""
    lines = re.findall(rb"^db(\d+):keys=(\d+),expires=(\d+)", link.ask("INFO", "keyspace"), re.M)
    return {int(db): (int(keys), int(keys) - int(expires)) for db, keys, expires in lines}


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
    """Without those that Redis and Valkey always have, which keep nothing beside the keys."""
    names = re.findall(rb"^module:name=([^,]+)", link.ask("INFO", "modules"), re.M)
    return {name.decode(errors="replace") for name in names} - {"vectorset", "lua"}


def copy_functions(follower: Follower, target: Place, known: bytes = b"") -> bytes:
    """Libraries, unless they are those known. Returns them. Redis has them since 7.0."""
    if follower.copier.version < (7, 0):
        return b""
    functions: bytes = follower.link.ask("FUNCTION", "DUMP")
    if functions != known:
        for address in target.find().addresses:
            with closing(Link(address, target.login)) as link:
                link.ask("FUNCTION", "RESTORE", functions, "REPLACE")
    return functions


class Migration:
    """`say` is told what an operator should know. `trusted`: see SilentCalls."""

    def __init__(self, source: Place, target: Place, replace: bool, say: Callable[[str], None], trusted: Collection[str] = ()) -> None:
        self.source, self.target, self.say, self.trusted = source, target, say, trusted
        self.followers: dict[Address, Follower] = {}
        self.pool = ThreadPoolExecutor(FOLLOWERS_MAX)
        self.moved: set[bytes] = set()  # keys whose primary has to be found
        self.next_refresh = 0.0
        self.functions = b""
        self.keys_total = 0
        self.paused_s = 0.0  # how long writes had to wait at the last cut-over
        self.tried_s = 0.0  # how long clients may have felt the last try
        held = sum(keys for keys, _ in count_all(self.target).values())
        self.may_have_others = held > 0
        self.primaries = self.source.find()
        if held and not replace:
            raise Refusal(f"the target has {held:,} keys already; with --replace it gets exactly those of the source")
        if self._run_ids(self.primaries, source.login) & self._run_ids(target.find(), target.login):
            raise Refusal("the source and the target are the same")
        self.refresh()
        if not self.followers:
            raise Refusal("the source does not let itself be followed")
        if held and not self.keys_total:
            raise Refusal("the source has no keys: --replace would delete all of the target's")
        if modules := {name for names in self._each(lambda follower: modules_of(follower.link)).values() for name in names}:
            say(f"what these modules of the source keep beside the keys, such as indexes, is not copied: {', '.join(sorted(modules))}")

    @staticmethod
    def _run_ids(primaries: Primaries, login: Login) -> set[bytes]:
        found = set()
        for address in primaries.addresses:
            with closing(Link(address, login)) as link:
                found |= set(re.findall(rb"run_id:(\w+)", link.ask("INFO", "server")))
        return found

    def count_source(self) -> Counts:
        """Those that can be asked."""
        return add(self._each(lambda follower: count_keys(follower.link)).values())

    def refresh(self) -> None:
        """Follows the primaries that the source has now."""
        self.next_refresh = time.monotonic() + REFRESH_S
        try:
            self.primaries = self.source.find()
        except OSError as error:
            self.say(f"the source cannot be reached: {error}")
            return
        for address in set(self.followers) - set(self.primaries.addresses):
            self._lose(address, "is not a primary any more")
        for address in self.primaries.addresses:
            if address in self.followers:
                self.followers[address].primaries = self.primaries
                continue
            try:
                target = Target(self.target.known, self.target.login)
                self.followers[address] = Follower(address, self.source.login, self.primaries, target, self.trusted)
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
        self.copy_functions()
        ours, theirs = self.count_source(), count_all(self.target)
        for db in sorted(ours.keys() | theirs.keys()):
            lasting, copied = ours.get(db, (0, 0))[1], theirs.get(db, (0, 0))[1]
            if not 0 <= lasting - copied <= sum(at == db for at, _ in self.refused):
                for follower in self.followers.values():
                    follower.copy_all(sweep=True)
                return f"database {db} has {lasting:,} keys without a deadline, and its copy {copied:,}: all are copied again"
        wrong = {key for keys in self._each(Follower.find_wrong).values() for key in keys}
        return f"different keys: {len(wrong):,}, {min(wrong)!r} for one; they are copied again" if wrong else ""

    def copy_functions(self) -> None:
        """All primaries have the same."""
        for follower in list(self.followers.values())[:1]:
            self.functions = copy_functions(follower, self.target, self.functions)

    def catch_up(self) -> None:
        """As far as can be while the source goes on."""
        self.tried_s = 0.0
        self.copy_functions()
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
        return results

    def _lose(self, address: Address, why: str) -> None:
        """What it had not copied is up to others; a successor copies all."""
        follower = self.followers.pop(address)
        self.moved |= follower.changed | follower.resting | follower.copier.elsewhere
        follower.close()
        self.next_refresh = 0
        self.say(f"{address} {why}")

"""Follows one primary from outside, and keeps a copy of its keys in a Target.

All keys are scanned once. Whatever the server says has changed since is copied again, and so is all that went wrong: a copy
is of a key's state, so it may be repeated at any time. After changes that name no key (FLUSHALL, a lost connection) the keys of
the target are swept: those that the source lacks are deleted.

Of some changes Redis tells nobody: silent_changes.py finds them.
"""
from __future__ import annotations

import heapq
import time
from collections import deque
from typing import Collection, Iterator

from copying.change_feed import ChangeFeed
from copying.compare import Checker, fields
from copying.copier import Copier
from copying.link import Address, Link, Login, Reply, ReplyError, databases_of, info_of, pack
from copying.ports import is_standalone_port
from copying.primaries import Primaries
from copying.silent_changes import SWAP, SilentCalls
from copying.target import Target

CHANGED_KEYS_MAX = 1_000_000  # with more, they are copied before the scan goes on
# A large value that changes all the time is copied again at this rate at most: 30 MB every 15 s.
LARGE_BYTES_PER_S = 2_000_000
SILENT_CHECK_S = 5
QUIET_S = 0.1
STREAMS_AT_ONCE = 1000


class Follower:
    def __init__(self, address: Address, login: Login, primaries: Primaries, target: Target, trusted: Collection[str] = ()) -> None:
        self.address, self.primaries, self.target = address, primaries, target
        self.login = login
        self.link = Link(address, login)
        self.link.ask_all([pack("CLIENT", "SETNAME", "torc-import"), pack("CLIENT", "NO-TOUCH", "ON")])  # which Redis has since 7.2
        self.feed = ChangeFeed(address, login)
        self.copier = Copier(self.link, target)
        self.checker = Checker(self.copier)
        self.can_pause = self.copier.version >= (6, 2)  # older ones would stop reads as well
        # Such a port also says "flushed" when it may have missed changes at other nodes.
        self.may_miss_changes = is_standalone_port(info_of(self.link, "cluster"))
        self.databases: set[int] = set()  # all that have had keys
        self.changed: set[bytes] = set()
        self.resting: set[bytes] = set()  # changed as well, but large and copied a moment ago
        self.rests: set[bytes] = set()  # those that were copied a moment ago
        self.rest_ends: list[tuple[float, bytes]] = []  # a heap
        self.jobs: deque[Iterator[None]] = deque()
        self.keys_scanned = 0
        self.busy_s = 0.0
        self.silent_calls = SilentCalls(self.link, trusted)
        self.unknown: set[str] = set()  # commands after which all is copied again; for who asks
        self.next_silent_check = 0.0

    def close(self) -> None:
        self.link.close()
        self.feed.close()
        self.target.close()

    def copy_all(self, sweep: bool) -> None:
        """`sweep`: the target may have keys that are not at the source."""
        self.jobs.append(self._scan())
        if sweep:
            self.jobs.append(self._sweep())

    def compare_all(self) -> None:
        self.jobs.append(self.checker.compare_all(self.address, self.login, self.databases))

    def find_wrong(self) -> set[bytes]:
        """Compares some keys while nobody writes. Those that differ are copied again."""
        wrong = self.checker.find_wrong(self.databases) - {key for _, key in self.target.refused}
        self.changed |= wrong
        return wrong

    @property
    def behind(self) -> int:
        return len(self.changed) + len(self.resting) + self.copier.unwritten

    @property
    def settle_s(self) -> float:
        """How long settle() would take, about, without large values."""
        return (self.behind - len(self.resting)) * self.busy_s / max(self.copier.keys_copied, 1)

    def copy_resting(self) -> float:
        """How long that took, which settle() will need again if they go on changing."""
        begun = time.monotonic()
        while self.resting:
            key = self.resting.pop()
            for db in self.databases:
                self.copier.turn(db, [key])
            self.copier.flush()
        return time.monotonic() - begun

    def work(self, until: float) -> None:
        """Copies what there is to copy. What changes meanwhile waits until the next call: it may change again."""
        begun = time.monotonic()
        self._take_changes()
        while time.monotonic() < until and not self.copier.again:  # else the target cannot take more at present
            self.feed.listen()
            if self.jobs and len(self.changed) < CHANGED_KEYS_MAX:
                if next(self.jobs[0], self) is self:
                    self.jobs.popleft()
            elif self.changed:
                self._copy_changed()
            else:
                break
        if not self.changed or self.copier.elsewhere:  # others will copy the latter, and this one no longer
            self.copier.flush()
        self.busy_s += time.monotonic() - begun
        time.sleep(max(0.0, until - time.monotonic()))

    def settle(self, until: float) -> str:
        """Copies all that changed before this call, large or not. What kept it from that until then; empty: nothing."""
        self.feed.catch_up()
        if not self.can_pause:
            self.changed |= self.feed.take()
            time.sleep(QUIET_S)
            self.feed.catch_up()
            if self.feed.keys:
                return "clients write to the source, and its version cannot stop that: stop them first"
        self.next_silent_check = 0
        while time.monotonic() < until:
            self.rest_ends.clear()
            self.rests.clear()
            self._take_changes()
            self.changed |= self.resting
            self.resting.clear()
            if self.jobs:
                return "keys have to be looked for"
            if self.changed:
                self._copy_changed()
                continue
            self.copier.flush()
            if self.copier.elsewhere:
                return "keys have moved to another node of the source"
            if not self.copier.again:
                return self.target.remove_refused()
        return f"{self.behind:,} keys were still behind"

    def describe_refused(self) -> str:
        """One of the keys that the target does not take, with its type and the reason."""
        (db, key), why = next(iter(self.target.refused.items()))
        return f"{key!r} for one: {why} (its type is {self.copier.ask(db, [pack('TYPE', key)])[0]})"

    def pause(self, seconds: float) -> None:
        """No client of the source writes for so long."""
        if self.can_pause:
            self.link.ask("CLIENT", "PAUSE", int(seconds * 1000), "WRITE")

    def resume(self) -> None:
        if self.can_pause:
            self.link.ask("CLIENT", "UNPAUSE")

    def _take_changes(self) -> None:
        """Finds out what else has to be copied."""
        now = time.monotonic()
        self.feed.listen()
        self.changed |= self.feed.take() | self.copier.again
        self.copier.again.clear()
        if self.feed.has_flushed:
            self.feed.has_flushed = False
            self.jobs.extend([self._scan(), self._sweep()] if self.may_miss_changes else [self._sweep()])
        for key, size in self.copier.large.items():
            self.rests.add(key)
            heapq.heappush(self.rest_ends, (now + size / LARGE_BYTES_PER_S, key))
        self.copier.large.clear()
        while self.rest_ends and self.rest_ends[0][0] <= now:
            key = heapq.heappop(self.rest_ends)[1]
            self.rests.discard(key)
            if key in self.resting:
                self.resting.remove(key)
                self.changed.add(key)
        if now >= self.next_silent_check and not self.jobs:
            self._check_silent_changes()
            self.next_silent_check = time.monotonic() + SILENT_CHECK_S

    def _copy_changed(self) -> None:
        batch: list[bytes] = []
        while self.changed and len(batch) < self.copier.batch_keys:
            key = self.changed.pop()
            if key in self.rests:
                self.resting.add(key)
            else:
                batch.append(key)
        self.databases |= databases_of(self.link)
        for db in self.databases:
            self.copier.turn(db, batch)

    def _scan(self) -> Iterator[None]:
        self.databases |= databases_of(self.link)
        for db in sorted(self.databases):
            cursor, keys = b"", list[bytes]()
            while cursor != b"0":
                question = pack("SCAN", cursor or 0, "COUNT", self.copier.batch_keys)
                cursor, found = self.copier.turn(db, keys, question)
                self.keys_scanned += len(keys)
                keys = found
                yield
            self.copier.turn(db, keys)
            self.keys_scanned += len(keys)

    def _sweep(self) -> Iterator[None]:
        """Has those keys of the target copied that the source does not have: that deletes them."""
        for db, keys in self.target.scan():
            mine = [key for key in keys if self.primaries.leader_of(key) == self.address]
            self.databases |= databases_of(self.link)
            if db in self.databases:
                exist = self.copier.ask(db, [pack("EXISTS", key) for key in mine])
                self.changed.update(key for key, exists in zip(mine, exist) if exists != 1)
            else:  # the source may not even have it; a key that stays is found when keys are counted
                self.copier.flush()
                self.target.read(db, [(key, pack("UNLINK", key)) for key in mine])
            yield

    def _check_silent_changes(self) -> None:
        calls = self.silent_calls.take()
        if calls.of_any_key:
            self.unknown |= calls.of_any_key - {SWAP}
            self.copy_all(sweep=True)
        elif calls.of_streams:
            self._check_streams("xnack" in calls.of_streams)

    def _check_streams(self, has_released: bool) -> None:
        """Has those copied whose description, with groups and consumers, is another than last time, or that have none.

        `has_released`: XNACK has run. A description does not show what that does to an entry which was released before.
        """
        streams = [place for place in self.copier.streams if place not in self.target.refused]
        for start in range(0, len(streams), STREAMS_AT_ONCE):
            places = streams[start:start + STREAMS_AT_ONCE]
            for db in {db for db, _ in places}:
                keys = [key for at, key in places if at == db]
                told = self.copier.ask(db, [pack("XINFO", "STREAM", key, "FULL", "COUNT", 1) for key in keys])
                for key, description in zip(keys, told):
                    if isinstance(description, ReplyError):
                        del self.copier.streams[db, key]  # its next copy enters it again, if it is there
                        self.changed.add(key)
                        continue
                    known = hash(str(description))
                    if known != self.copier.streams[db, key] or (has_released and _has_released_entries(description)):
                        self.copier.streams[db, key] = known
                        self.changed.add(key)


def _has_released_entries(description: Reply) -> bool:
    return any(fields(group).get(b"nacked-count") for group in fields(description)[b"groups"])

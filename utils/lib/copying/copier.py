"""Reads values at a source and writes them to a target."""
from __future__ import annotations

import re
from typing import Sequence

from copying.link import Link, Reply, ReplyError, has_available_keys, pack
from copying.primaries import slot_of
from copying.target import Commands, Refusal, Target

BATCH_KEYS_FIRST = 16
BATCH_KEYS_MAX = 1000
BATCH_BYTES = 1 << 20  # with more, the next batch is smaller
LARGE_BYTES = 200_000
VALUE_BYTES_MAX = 512 << 20  # a server takes no longer argument
ORDERED_KEYS = 16_000
ORDERED_BYTES = 16 << 20
# First bytes of what DUMP returns (src/persist/RDB_FORMAT.md) for the types whose every change is announced. Any other may be a
# stream: each few releases of Redis have a new one for them.
PLAIN_TYPES = frozenset((*range(8), *range(9, 15), 16, 17, 18, 20, 22, 23, 24, 25, 28))

# A key has gone to another node, or is on its way there.
ELSEWHERE = ("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN")

RESTORE = (b"*6\r\n$7\r\nRESTORE\r\n$%d\r\n%b\r\n$%d\r\n%b\r\n$%d\r\n%b\r\n"
           b"$7\r\nREPLACE\r\n$6\r\nABSTTL\r\n")
UNLINK = b"*2\r\n$6\r\nUNLINK\r\n$%d\r\n%b\r\n"


class Copier:
    """Copies the state of keys, their absence included. While the source reads some, the target writes others.

    They are written in the order of their slots, many at a time: a cluster of Torc writes its log by partition, and takes half
    the CPU time then.
    """

    def __init__(self, link: Link, target: Target) -> None:
        self.link, self.target = link, target
        version = re.search(rb"redis_version:(\d+)\.(\d+)", link.ask("INFO", "server"))
        self.version = (int(version[1]), int(version[2])) if version else (7, 0)
        self.has_deadlines = self.version >= (7, 0)  # older ones only tell how long a key has left
        described = link.ask_all([pack("COMMAND", "INFO", "HPEXPIRETIME")])[0]
        self.has_field_deadlines = described != [None]
        ask_deadline = pack("PEXPIRETIME" if self.has_deadlines else "PTTL", "KEY").removesuffix(b"$3\r\nKEY\r\n")
        self.read_format = b"*2\r\n$4\r\nDUMP\r\n$%d\r\n%b\r\n" + ask_deadline + b"$%d\r\n%b\r\n"
        self.batch_keys = BATCH_KEYS_FIRST
        self.db = 0  # of all that was read and is not written yet
        self.collected: dict[bytes, bytes] = {}  # a command for each key
        self.collected_bytes = 0
        self.ordered: Commands = []  # what was collected before, by slot
        self.again: set[bytes] = set()  # keys that were not written
        self.elsewhere: set[bytes] = set()  # keys that the source does not lead
        self.large: dict[bytes, int] = {}  # sizes of large values, for who asks
        self.streams: dict[tuple[int, bytes], int] = {}  # database and key of all that may be streams
        self.may_have_siblings = has_available_keys(link)
        self.with_siblings: set[tuple[int, bytes]] = set()  # strings that had several values when read; a DUMP has only one
        self.keys_copied = 0

    @property
    def unwritten(self) -> int:
        return len(self.collected) + len(self.ordered) + len(self.again)

    def turn(self, db: int, keys: Sequence[bytes], question: bytes = b"") -> Reply:
        """Reads these values, and meanwhile writes some that were read. Returns the reply to the question, if there is one."""
        if db != self.db:
            self.flush()
            self.db = db
        form = self.read_format
        reads = [form % (len(key), key, len(key), key) for key in keys]
        self.link.send(b"".join([pack("SELECT", db), pack("TIME"), *reads, question]))
        self._finish()
        self._write_some()
        check(self.link.read())
        seconds, microseconds = self.link.read()
        now_ms = 0 if self.has_deadlines else int(seconds) * 1000 + int(microseconds) // 1000
        size_before = self.collected_bytes
        for key in keys:
            self._collect(key, self.link.read(), self.link.read(), now_ms)
        self._adapt(len(keys), self.collected_bytes - size_before)
        answer = check(self.link.read()) if question else None
        if self.may_have_siblings:
            self._note_siblings(keys)
        return answer

    def flush(self) -> None:
        """Writes all that was read."""
        self._finish()
        while self.collected or self.ordered:
            if not self.ordered:
                self._order()
            self._write_some()
            self._finish()

    def ask(self, db: int, commands: Sequence[bytes]) -> list[Reply]:
        """Of the source."""
        selected, *replies = self.link.ask_all([pack("SELECT", db), *commands])
        check(selected)
        return replies

    def _collect(self, key: bytes, payload: Reply, deadline: Reply, now_ms: int) -> None:
        """`now_ms`: what the deadline counts from."""
        if isinstance(payload, ReplyError) or isinstance(deadline, ReplyError):
            error = payload if isinstance(payload, ReplyError) else deadline
            if not str(error).startswith(ELSEWHERE):
                check(error)
            self.elsewhere.add(key)
        elif payload is None or deadline == -2:  # -2: it has expired in between
            self.collected[key] = UNLINK % (len(key), key)
        elif len(payload) > VALUE_BYTES_MAX:
            self.target.refused[self.db, key] = "its value takes more than 512 MB"
        else:
            try:
                payload = self.target.own_form(payload)
            except OSError as error:
                self.target.primaries, self.target.trouble = None, str(error)
                self.again.add(key)
                return
            size = len(payload)
            if size > LARGE_BYTES:
                self.large[key] = size
            if payload[0] not in PLAIN_TYPES:
                self.streams.setdefault((self.db, key), 0)
            ends = b"%d" % (deadline + now_ms if deadline > 0 else 0)
            self.collected[key] = RESTORE % (len(key), key, len(ends), ends, size, payload)
            self.collected_bytes += size

    def _note_siblings(self, keys: Sequence[bytes]) -> None:
        """Strong keys, and those of other types, get an error."""
        for key, reply in zip(keys, self.link.ask_all(pack("GETVERSIONS", key) for key in keys)):
            if not isinstance(reply, ReplyError) and len(reply[1]) > 1:
                self.with_siblings.add((self.db, key))

    def _order(self) -> None:
        self.ordered = sorted(self.collected.items(), key=lambda item: slot_of(item[0]))
        self.collected = {}
        self.collected_bytes = 0

    def _finish(self) -> None:
        """Waits until what was sent last is written."""
        self.again.update(self.target.finish())

    def _write_some(self) -> None:
        """Sends it; _finish() has to follow before anything else is asked of the target."""
        if not self.ordered and (len(self.collected) >= ORDERED_KEYS or self.collected_bytes >= ORDERED_BYTES):
            self._order()
        some, self.ordered = self.ordered[:BATCH_KEYS_MAX], self.ordered[BATCH_KEYS_MAX:]
        self.keys_copied += len(some)
        if some:
            self.target.write(self.db, some)

    def _adapt(self, keys: int, size: int) -> None:
        if size > 4 * BATCH_BYTES:
            self.batch_keys = max(1, self.batch_keys // 4)
        elif size > BATCH_BYTES:
            self.batch_keys = max(1, self.batch_keys // 2)
        elif keys >= self.batch_keys and 2 * size < BATCH_BYTES:
            self.batch_keys = min(BATCH_KEYS_MAX, 2 * self.batch_keys)


def check(reply: Reply) -> Reply:
    """What a source must not refuse."""
    if isinstance(reply, ReplyError):
        if str(reply).startswith(("LOADING", "MASTERDOWN")):
            raise ConnectionError(str(reply))
        raise Refusal(f"the source refuses: {reply}")
    return reply

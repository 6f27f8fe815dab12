"""Thousands of keys at a time, as the bytes that go over the wire. Parsing each reply would take most of a restore's time, so
the target's replies are only compared with what they should be. If they differ, the caller goes through the keys one by one."""
from __future__ import annotations

from dataclasses import dataclass
from typing import Sequence

from copying.link import Link
from copying.target import Target

BYTES_MAX = 8 << 20
DUMP = b"*2\r\n$4\r\nDUMP\r\n"
DEADLINE = b"*2\r\n$11\r\nPEXPIRETIME\r\n"
RESTORE = b"*%d\r\n$7\r\nRESTORE\r\n"
ABSTTL = b"\r\n$6\r\nABSTTL\r\n"
NO_DEADLINE = b":-1\r\n"
OK = b"+OK\r\n"


@dataclass
class DumpedKeys:
    """All must have one leader at the target."""
    db: int
    keys: Sequence[bytes]
    names: list[bytes]  # the keys as bulk strings
    payloads: list[bytes]  # bulk strings, without their first byte and their last two
    dumps: bytes  # the replies to DUMP

    @staticmethod
    def read(piece: Link, db: int, keys: Sequence[bytes]) -> DumpedKeys | None:
        """`db` is selected. None if they are large, one has expired, or a value looks like the start of a reply."""
        names = [b"$%d\r\n%b\r\n" % (len(key), key) for key in keys]
        dumps = piece.ask_unparsed(DUMP.join([b"", *names]))
        if len(dumps) > BYTES_MAX or not dumps.startswith(b"$") or b"\r\n-" in dumps:
            return None
        payloads = dumps[1:-2].split(b"\r\n$")
        return DumpedKeys(db, keys, names, payloads, dumps) if len(payloads) == len(keys) and b"-1" not in payloads else None

    def least_bytes(self) -> int:
        """Of keys and payloads."""
        return sum(map(len, self.keys)) + len(self.dumps) - len(self.keys) * len(b"$%d\r\n\r\n" % max(map(len, self.payloads)))

    def are_acceptable(self, target: Target) -> bool:
        """By a RESTORE whose deadline has passed."""
        return self._restore(target, RESTORE % 5, [b"$1\r\n1\r\n$"] * len(self.keys), ABSTTL)

    def write(self, target: Target, deadlines: bytes) -> bool:
        """`deadlines`: the replies to PEXPIRETIME."""
        told = deadlines[1:-2].split(b"\r\n:")
        words = {at: b"$%d\r\n%b\r\n$" % (len(at), at) for at in set(told) if at.isdigit()} | {b"-1": b"$1\r\n0\r\n$"}
        if len(told) != len(self.keys) or not words.keys() >= set(told):
            return False
        return self._restore(target, RESTORE % 6, list(map(words.__getitem__, told)), b"\r\n$7\r\nREPLACE" + ABSTTL)

    def deadlines_at(self, piece: Link) -> bytes:
        return piece.ask_unparsed(DEADLINE.join([b"", *self.names]))

    def are_the_same(self, target: Target, deadlines: bytes) -> bool:
        """Equal values may have different payloads."""
        questions = DUMP.join([b"", *self.names]) + DEADLINE.join([b"", *self.names])
        return target.replies_are(self.dumps + deadlines, self.db, self.keys[0], questions, 2 * len(self.keys))

    def _restore(self, target: Target, head: bytes, deadlines: list[bytes], tail: bytes) -> bool:
        parts = [head, b"", b"", b"", tail] * len(self.keys)
        parts[1::5], parts[2::5], parts[3::5] = self.names, deadlines, self.payloads
        return target.replies_are(OK * len(self.keys), self.db, self.keys[0], b"".join(parts), len(self.keys))

"""The data of a server at one moment, as an RDB file: what a replica gets first."""
from __future__ import annotations

from contextlib import closing
from typing import Iterator

from copying.link import Address, Link, Login, pack

MARK_BYTES = 40
RDB_MAGICS = (b"REDIS", b"VALKEY")
# The Valkey whose RDB format a torc-server reads. To a replica that names none, a Valkey gives no copy once a hash field has a TTL.
VALKEY_VERSION = "9.0.0"
RDB_END = 0xFF  # followed by a checksum of eight bytes


class BadBackup(Exception):
    """What is wrong with it, in words for its operator."""


def read_rdb(address: Address, login: Login) -> Iterator[bytes]:
    with closing(open_for_copy(address, login)) as link:
        link.send(pack("SYNC"))
        yield from read_copy(link, address)


def open_for_copy(address: Address, login: Login) -> Link:
    link = Link(address, login)
    # Nothing behind the file, and no file on the server's disk. A server may refuse each of these.
    link.ask_all([pack("REPLCONF", "rdb-only", 1), pack("REPLCONF", "capa", "eof"), pack("REPLCONF", "version", VALKEY_VERSION)])
    return link


def expect_line(link: Link, beginning: bytes, address: Address) -> bytes:
    line = link.read_line().lstrip(b"\n")  # each says that the file is being made
    if not line.startswith(beginning):
        raise BadBackup(f"{address} does not give a copy of its data: {line.lstrip(b'-').decode(errors='replace')}")
    return line


def read_copy(link: Link, address: Address) -> Iterator[bytes]:
    """Of a link that has asked for it."""
    line = expect_line(link, b"$", address)
    parts = _until_mark(link, line[5:]) if line.startswith(b"$EOF:") else _of_length(link, int(line[1:]))
    yield from _checked(parts, address)


def _of_length(link: Link, left: int) -> Iterator[bytes]:
    while left > 0:
        part = link.read_some()[:left]
        left -= len(part)
        yield part


def _until_mark(link: Link, mark: bytes) -> Iterator[bytes]:
    held = b""
    while not held.endswith(mark):
        held += link.read_some()
        yield held[:-MARK_BYTES]
        held = held[-MARK_BYTES:]


def _checked(parts: Iterator[bytes], address: Address) -> Iterator[bytes]:
    """Whether it begins and ends as such files do. Who loads it looks at the checksum."""
    first, last = b"", b""
    for part in parts:
        if len(first) < 9:
            first += part
            if not any(magic.startswith(first[:len(magic)]) for magic in RDB_MAGICS):
                raise BadBackup(f"what {address} sends is no RDB file")
        last = (last + part)[-9:]
        yield part
    if len(last) < 9 or last[0] != RDB_END:
        raise BadBackup(f"the copy from {address} is not complete")

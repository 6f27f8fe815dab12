#!/usr/bin/env python3
"""Writes the corpus of wal_fuzz from src/wal/FORMAT.md alone: a second writer that keeps the page honest.

`make_corpus.py [FOLDER]`, by default wal_fuzz/ beside this file. Each input is a byte that says what the rest is (see
test/wal/wal_fuzz.cc) and that.
"""

import pathlib
import sys

LOG_ID = 7
SEGMENT, PAYLOAD, VOTES, VOTES_PAYLOAD, MANIFEST, NODE = range(6)


def u(width, n):
    return n.to_bytes(width, "little")


def varint(n):
    out = b""
    while n >= 0x80:
        out += bytes([n & 0x7F | 0x80])
        n >>= 7
    return out + bytes([n])


def blob(b):
    return varint(len(b)) + b


def crc(data):
    value = 0xFFFFFFFF
    for byte in data:
        value ^= byte
        for _ in range(8):
            value = value >> 1 ^ (0x82F63B78 if value & 1 else 0)
    return u(4, value ^ 0xFFFFFFFF)


# Section 1


def head(magic, position=0, version=1):
    out = magic + u(4, version) + u(8, LOG_ID) + u(8, position)
    return out + crc(out)


def batch(position, payload, synced=0):
    out = u(4, len(payload)) + u(8, synced) + crc(payload)
    return out + crc(u(8, LOG_ID) + u(8, position) + out) + payload


def file_of(magic, payloads, position=0, synced=0):
    out = head(magic, position)
    for payload in payloads:
        out += batch(position + len(out), payload, synced)
    return out


# Section 2


def member(node, birth=0, incarnation=1):
    return u(8, node) + u(8, incarnation) + varint(birth)


def vote(term, voted=None):
    return varint(term) + (b"\0" if voted is None else b"\1" + voted)


def membership(*voters):
    return varint(1) + varint(1) + varint(len(voters)) + b"".join(voters) + varint(0)


def checkpoint(index, term=1, voters=(member(1),)):
    return varint(index) + varint(term) + blob(membership(*voters))


def entry(payload, term=1, kind=0, epoch=1, origin=0, sequence=0):
    out = bytes([kind]) + varint(term) + varint(epoch) + varint(origin)
    return out + (varint(sequence) if origin else b"") + blob(payload)


def record(kind, group=None, fields=b""):
    return bytes([kind]) + (b"" if group is None else varint(group)) + fields


def entries(group, first, *payloads):
    return record(2, group, varint(first) + varint(len(payloads)) + b"".join(map(entry, payloads)))


BIRTH = record(5, 3, member(1, 4) + vote(2)) + record(4, 3, checkpoint(0))
# A group that lives through everything; what test/wal/format_test.cc expects of it.
LIFE = [
    BIRTH,
    record(1, 3, vote(5, member(2))) + entries(3, 1, b"one", b"two", b"gone"),
    entries(3, 3, b"three") + record(3, 3, checkpoint(2, 1)),
    record(7, 9, blob(b"dropped")) + record(8, 9) + record(7, 9, blob(b"first ")) + record(7, 9, blob(b"second")),
    record(5, 9, member(1, 7) + vote(1)) + record(7, 9, blob(b"the state")) + record(4, 9, checkpoint(40, 6)),
    record(6, 4, member(1, 2) + vote(8)),
    record(9) + record(10, 5, b"\0" + member(1) + vote(1) + checkpoint(9)) + entries(5, 10, b"x") + record(11),
]


def manifest(first=0, synced=0, base=None, version=1):
    out = b"TORCWMAN" + u(4, version) + u(8, LOG_ID) + blob(b"boot 1") + bytes([1, 0, 1])
    out += u(8, first) + u(8, 0) + u(8, synced)
    out += b"\0" if base is None else b"\1" + blob(base) + u(8, 4) + u(8, 99)
    return out + crc(out)


def node(version=1):
    out = b"TORCNODE" + u(4, version) + u(8, 11) + u(8, 2) + u(8, 33) + blob(b"promised")
    out += blob(b"bull:*:") if version == 2 else b""
    return out + crc(out)


def saved_vote(group, self, fields):
    return record(1, group, self + fields)


VOTES_OF_LIFE = [saved_vote(3, member(1, 4), vote(6)), saved_vote(8, member(1, 1), vote(2, member(3)))]

INPUTS = {
    "life": (SEGMENT, file_of(b"TORCWLOG", LIFE)),
    "synced": (SEGMENT, file_of(b"TORCWLOG", LIFE, synced=32)),
    "torn": (SEGMENT, file_of(b"TORCWLOG", LIFE)[:-9]),
    "empty": (SEGMENT, head(b"TORCWLOG")),
    "newer": (SEGMENT, head(b"TORCWLOG", version=2)),
    "payload": (PAYLOAD, b"".join(LIFE)),
    "gap": (PAYLOAD, BIRTH + entries(3, 2, b"two")),
    "beyond": (PAYLOAD, BIRTH + record(3, 3, checkpoint(2))),
    "votes": (VOTES, file_of(b"TORCVOTE", VOTES_OF_LIFE)),
    "votes_payload": (VOTES_PAYLOAD, b"".join(VOTES_OF_LIFE)),
    "manifest": (MANIFEST, manifest()),
    "manifest_with_base": (MANIFEST, manifest(base=b"base.0000000000000000")),
    "manifest_newer": (MANIFEST, manifest(version=2)),
    "node": (NODE, node()),
    "node_tags": (NODE, node(2)),
}


def main(arguments):
    folder = pathlib.Path(arguments[0]) if arguments else pathlib.Path(__file__).parent / "wal_fuzz"
    folder.mkdir(parents=True, exist_ok=True)
    for name, (kind, content) in INPUTS.items():
        (folder / (name + ".bin")).write_bytes(bytes([kind]) + content)


if __name__ == "__main__":
    main(sys.argv[1:])

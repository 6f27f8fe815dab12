#!/usr/bin/env python3
"""The reader of sealed backups, with seeded mutations: whatever is changed, it raises BadBackup and nothing else, and what it
has returned until then is a prefix of what was written.

backup_file_test.py [--seconds N]   mutates for so long from a random seed, as `utils/check fuzz` wants it
"""
import importlib.util
import io
import os
import random
import sys
import time
import unittest
from unittest import mock

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "utils", "lib"))
from backup import sealed_file  # noqa: E402
from backup.rdb_stream import BadBackup  # noqa: E402

HEADER_BYTES = 57
CHUNK_BYTES = 16  # so that a small file has many
KEYS = [None, bytes(range(32))] if importlib.util.find_spec("cryptography") else [None]


def sealed(parts, key, rng):
    file = io.BytesIO()
    with mock.patch("os.urandom", rng.randbytes):
        sealed_file.write_sealed(file, ([part] for part in parts), key)
    return file.getvalue()


def read(content, key, parts):
    """Appends to `parts` what it reads."""
    file = io.BytesIO(content[len(sealed_file.MAGIC):])
    for pieces in sealed_file.read_sealed(file, key):
        parts.append(b"")
        for piece in pieces:
            parts[-1] += piece


def chunks_of(content):
    at, chunks = HEADER_BYTES, []
    while at < len(content):
        chunks.append(content[at:at + 5 + int.from_bytes(content[at + 1:at + 5], "big") + sealed_file.TAG_BYTES])
        at += len(chunks[-1])
    return chunks


def mutated(content, other, rng):
    """`other` is another backup with the same key."""
    at = rng.randrange(len(sealed_file.MAGIC), len(content))
    chunks = chunks_of(content)
    place = rng.randrange(len(chunks))
    chunks[place:place + rng.randrange(2)] = rng.choice([[], [rng.choice(chunks)], [rng.choice(chunks_of(other))]])
    return rng.choice([content[:at] + bytes([content[at] ^ 1 << rng.randrange(8)]) + content[at + 1:],
                       content[:at] + rng.choice([b"\0", b"\xff"]) * 4 + content[at + 4:],
                       content[:at] + content[at + rng.randint(1, 40):],
                       content[:at] + rng.randbytes(rng.randint(1, 4)) + content[at:],
                       content[:at], content + rng.randbytes(1), content[:HEADER_BYTES] + b"".join(chunks)])


def check_seed(seed):
    rng = random.Random(seed)
    key = rng.choice(KEYS)
    parts = [rng.randbytes(rng.choice([0, 1, CHUNK_BYTES, CHUNK_BYTES + 1, 70])) for _ in range(rng.randrange(4))]
    with mock.patch.object(sealed_file, "CHUNK_BYTES", CHUNK_BYTES):
        content, found = sealed(parts, key, rng), []
        read(content, key, found)
        assert found == parts, f"seed {seed}: what was written does not come back"
        changed, found = mutated(content, sealed(parts, key, rng), rng), []
        try:
            read(changed, key, found)
            assert changed == content, f"seed {seed}: a changed backup is accepted"
        except BadBackup:
            assert len(found) <= len(parts) and all(map(bytes.startswith, parts, found)), f"seed {seed}: wrong data is returned"


class SealedFile(unittest.TestCase):
    def test_every_change_is_noticed(self):
        for seed in range(3000):
            check_seed(seed)

    @unittest.skipIf(len(KEYS) == 1, "python3-cryptography is not installed")
    def test_the_byte_that_says_whether_it_is_encrypted_has_two_values(self):
        content = bytearray(sealed([b"data"], KEYS[1], random.Random(1)))
        content[len(sealed_file.MAGIC)] = 3
        with self.assertRaisesRegex(BadBackup, "damaged"):
            read(bytes(content), KEYS[1], [])


def fuzz(seconds):
    first, runs, end = random.getrandbits(48), 0, time.monotonic() + seconds
    try:
        while time.monotonic() < end:
            runs += 1
            check_seed(first + runs)
    finally:
        print(f"last seed: {first + runs}\nstat::number_of_executed_units: {runs}")


if __name__ == "__main__":
    if sys.argv[1:2] == ["--seconds"]:
        fuzz(int(sys.argv[2]))
    else:
        unittest.main()

"""Files of chunks that are encrypted, or have checksums, one by one, so that they can be written and read as streams.

    header   "TORCBAK1", 1 byte: 1 encrypted, 0 not; 32 random bytes, 16 bytes that prove them and the key
    chunk    1 byte: 0 more of a part, 1 its end, 2 the end of all; 4 bytes: length, big-endian; the data; 16 bytes: tag
    part     an RDB file

A chunk's tag covers its number, kind and length as well: none can be missing, repeated or in another place. With a key it is
that of AES-256-GCM, without one it is BLAKE2b. The random bytes make a key of the file out of the user's, so numbers may be
nonces.
"""
from __future__ import annotations

import hashlib
import hmac
import os
from typing import BinaryIO, Iterable, Iterator

from backup.rdb_stream import BadBackup

MAGIC = b"TORCBAK1"
SALT_BYTES = 32
TAG_BYTES = 16
CHUNK_BYTES = 1 << 20
MORE, PART_END, END = range(3)


class Seal:
    """What protects the chunks of one file."""

    def __init__(self, salt: bytes, key: bytes | None) -> None:
        self.file_key = hmac.digest(key or b"", MAGIC + salt, "sha256")
        self.cipher = None
        if key is not None:
            try:
                from cryptography.hazmat.primitives.ciphers.aead import AESGCM
            except ImportError:
                raise BadBackup("encryption needs a package: apt install python3-cryptography") from None
            self.cipher = AESGCM(self.file_key)
        self.number = 0

    def proof(self) -> bytes:
        return hmac.digest(self.file_key, b"key", "sha256")[:TAG_BYTES]

    def close(self, head: bytes, data: bytes) -> bytes:
        """The data as they are in the file, with their tag."""
        nonce = self._next()
        if self.cipher is not None:
            return self.cipher.encrypt(nonce, data, head)
        return data + self._digest(nonce, head, data)

    def open(self, head: bytes, sealed: bytes) -> bytes | None:
        """None: they are not what they were."""
        nonce = self._next()
        if self.cipher is not None:
            from cryptography.exceptions import InvalidTag
            try:
                return self.cipher.decrypt(nonce, sealed, head)
            except InvalidTag:
                return None
        data, tag = sealed[:-TAG_BYTES], sealed[-TAG_BYTES:]
        return data if tag == self._digest(nonce, head, data) else None

    def _next(self) -> bytes:
        self.number += 1
        return self.number.to_bytes(12, "big")

    @staticmethod
    def _digest(nonce: bytes, head: bytes, data: bytes) -> bytes:
        return hashlib.blake2b(nonce + head + data, digest_size=TAG_BYTES).digest()


def write_sealed(file: BinaryIO, parts: Iterable[Iterable[bytes]], key: bytes | None) -> None:
    salt = os.urandom(SALT_BYTES)
    seal = Seal(salt, key)
    file.write(MAGIC + bytes([key is not None]) + salt + seal.proof())

    def write(kind: int, data: bytes) -> None:
        head = bytes([kind]) + len(data).to_bytes(4, "big")
        file.write(head + seal.close(head, data))
    for part in parts:
        held = b""
        for piece in part:
            held += piece
            while len(held) > CHUNK_BYTES:
                write(MORE, held[:CHUNK_BYTES])
                held = held[CHUNK_BYTES:]
        write(PART_END, held)
    write(END, b"")


def read_sealed(file: BinaryIO, key: bytes | None) -> Iterator[Iterator[bytes]]:
    """Its parts, behind the magic. Each has to be read before the next."""
    form = _take(file, 1)
    if form not in (b"\0", b"\1"):
        raise BadBackup("the first 57 bytes of the backup are damaged")
    is_encrypted = form == b"\1"
    if is_encrypted and key is None:
        raise BadBackup("this backup is encrypted: it takes the key that it was made with")
    salt, proof = _take(file, SALT_BYTES), _take(file, TAG_BYTES)
    seal = Seal(salt, key if is_encrypted else None)
    if not hmac.compare_digest(seal.proof(), proof):
        raise BadBackup("this is not the key that the backup was made with, or its first 57 bytes are damaged"
                        if is_encrypted else "the first 57 bytes of the backup are damaged")
    kind = PART_END

    def part(first: bytes) -> Iterator[bytes]:
        nonlocal kind
        yield first
        while kind == MORE:
            yield read()

    def read() -> bytes:
        nonlocal kind
        head = _take(file, 5)
        length = int.from_bytes(head[1:], "big")
        data = seal.open(head, _take(file, length + TAG_BYTES)) if length <= CHUNK_BYTES and head[0] <= END else None
        if data is None:
            raise BadBackup(f"the backup is damaged in its part number {seal.number:,} of a megabyte each")
        kind = head[0]
        return data
    while True:
        first = read()
        if kind == END:
            break
        yield part(first)
    if file.read(1):
        raise BadBackup("there is something behind the end of the backup")


def _take(file: BinaryIO, count: int) -> bytes:
    data = file.read(count)
    if len(data) < count:
        raise BadBackup("the backup is cut off: its end is missing")
    return data

"""Redis and Valkey both have TTLs of fields, but neither reads the other's DUMP of a hash with them. Torc writes that of
Redis; this makes Valkey's of it. Both are described in src/types/hash/hash_codec.cc."""
from __future__ import annotations

import struct
from functools import cache

TYPE_OF_REDIS, TYPE_OF_VALKEY = 24, 22
VERSION_OF_VALKEY = 80
FOOTER_BYTES = 10  # version and checksum
CRC64_POLYNOMIAL = 0x95AC9329AC4BC9B5  # Jones's, reflected
ENCODED, LZF = 3, 3


def has_field_deadlines(payload: bytes) -> bool:
    return payload[0] == TYPE_OF_REDIS


def for_valkey(payload: bytes) -> bytes:
    """Of a payload that has_field_deadlines. One that is malformed stays as it is, for the target to refuse."""
    try:
        body = _converted(payload[:-FOOTER_BYTES]) + struct.pack("<H", VERSION_OF_VALKEY)
    except (ValueError, IndexError, struct.error):
        return payload
    return body + struct.pack("<Q", _crc64(body))


def _converted(value: bytes) -> bytes:
    """Fields and values keep their encoding."""
    earliest_ms, = struct.unpack_from("<q", value, 1)
    count, at = _length(value, 9)
    parts = [bytes([TYPE_OF_VALKEY]), value[9:at]]
    for _ in range(count):
        offset_ms, start = _length(value, at)
        at = _end_of_string(value, _end_of_string(value, start))
        parts += value[start:at], struct.pack("<q", earliest_ms + offset_ms - 1 if offset_ms else -1)
    if at != len(value):
        raise ValueError("the fields do not end with the payload")
    return b"".join(parts)


def _length(data: bytes, at: int) -> tuple[int, int]:
    """The number, and where it ends."""
    first = data[at]
    if first < 0x40:
        return first, at + 1
    if first < 0x80:
        return (first & 0x3F) << 8 | data[at + 1], at + 2
    if first not in (0x80, 0x81):
        raise ValueError("this is no length")
    form = ">I" if first == 0x80 else ">Q"
    return struct.unpack_from(form, data, at + 1)[0], at + 1 + struct.calcsize(form)


def _end_of_string(data: bytes, at: int) -> int:
    if data[at] >> 6 != ENCODED:
        return sum(_length(data, at))
    encoding = data[at] & 0x3F
    if encoding < LZF:  # an integer
        return at + 1 + (1 << encoding)
    compressed_bytes, at = _length(data, at + 1)
    return _length(data, at)[1] + compressed_bytes


@cache
def _crc64_table() -> list[int]:
    table = list(range(256))
    for _ in range(8):
        table = [crc >> 1 ^ (CRC64_POLYNOMIAL if crc & 1 else 0) for crc in table]
    return table


def _crc64(data: bytes) -> int:
    table, crc = _crc64_table(), 0
    for byte in data:
        crc = table[crc & 0xFF ^ byte] ^ crc >> 8
    return crc

#!/usr/bin/env python3
"""Writes the seeds of the fuzzers from src/cluster/FORMAT.md: a second writer of the formats."""
import os

HERE = os.path.dirname(os.path.abspath(__file__))


def varint(n):
    out = b""
    while n >= 0x80:
        out += bytes([n & 0x7F | 0x80])
        n >>= 7
    return out + bytes([n])


def u(width, n):
    return n.to_bytes(width, "little")


def blob(b):
    return varint(len(b)) + b


def member(node, version, state, host=b"10.0.0.1", incarnation=1, accuser=3):
    out = b"\x01" + u(8, node) + u(8, incarnation) + varint(version) + u(1, state) + blob(host)
    out += u(2, 16379) + u(2, 6379) + u(2, 0)
    return out + (u(8, accuser) if state in (1, 2) else b"")


def announcement(partition, term, version, primary):
    return b"\x02" + varint(partition) + varint(term) + varint(version) + u(8, primary)


def epoch(number, holder):
    return b"\x03" + varint(number) + u(8, holder)


PING, ACK, PINGREQ, NACK, NEWS, JOIN, DIGEST, SYNC = range(1, 9)


def message(kind, updates=(), seq=7, target=0, clock=1700000000000, digests=(0,) * 32, wanted=0):
    out = u(1, kind)
    if kind <= NACK:
        out += u(4, seq)
    if kind in (ACK, PINGREQ, NACK):
        out += u(8, target)
    if kind in (PING, ACK):
        out += u(8, clock)
    if kind == DIGEST:
        out += b"".join(u(8, d) for d in digests)
    if kind == SYNC:
        out += u(4, wanted)
    return out + varint(len(updates)) + b"".join(updates)


def crc32c(data):
    crc = 0xFFFFFFFF
    for byte in data:
        crc ^= byte
        for _ in range(8):
            crc = crc >> 1 ^ (0x82F63B78 if crc & 1 else 0)
    return crc ^ 0xFFFFFFFF


def frame(kind, payload, sender=1, receiver=2, session=9, echo=5, sequence=1, cluster=7):
    out = b"TORB" + bytes([1, 1, kind, 4]) + u(4, len(payload))
    out += b"".join(u(8, n) for n in (cluster, sender, receiver, session, echo, sequence))
    out += payload
    return out + u(4, crc32c(out))


def node(number, zone=b"a", status=1, incarnation=1, weight=1):
    address = b"10.0.0.%d:6379@16379,0" % number
    return u(8, number) + u(8, incarnation) + blob(address) + blob(zone) + varint(weight) + u(1, status)


def listed(items):
    return varint(len(items)) + b"".join(items)


def command(kind, nodes=(), cluster=0, section=0, partitions=0, copies=0, based_on=0, name=b"", data=b""):
    out = u(1, kind) + u(8, cluster) + u(8, section) + u(4, partitions) + varint(copies)
    return out + listed(nodes) + varint(based_on) + blob(name) + blob(data)


def members(*nodes):
    return listed([u(8, n) + u(8, 1) + varint(0) for n in nodes])


MEMBERSHIP = varint(0) + varint(0) + members(1, 2) + members()
# Two partitions of two nodes, which lead one each.
TABLE = varint(2) + varint(2) + listed([u(8, 1), u(8, 2)]) + bytes([1, 0, 1, 1, 1, 0]) + varint(0)
# The same, and a third that votes on both.
WITNESSED = (varint(2) + varint(2) + listed([u(8, 1), u(8, 2), u(8, 3)]) + bytes([1, 0, 1, 1, 1, 0]) + varint(0)
             + bytes([2, 2]))
NODES = [node(1), node(2, b"b")]
FOUND = command(0, NODES, cluster=42, section=7, partitions=2, copies=2, data=TABLE)
STATE = (u(8, 42) + u(8, 7) + u(4, 2) + varint(2) + varint(3) + varint(1) + listed(NODES) + blob(TABLE)
         + listed([blob(b"db0") + blob(b"available")]))
REPLICAS = listed([u(4, group) + u(8, 1) + varint(5) + varint(9) for group in (0, 1023, 0xFFFFFFFF)])


def founding(kind, sender, receiver, cluster, rest=b""):
    return b"\x02" + u(1, kind) + varint(sender) + varint(receiver) + u(8, cluster) + rest


TOPOLOGY = {
    "found": FOUND,
    "join": command(1, [node(2, b"b", 0)]),
    "drain": command(2, [node(1, status=2)]),
    "weight": command(3, [node(1, weight=9)]),
    "placement": command(5, based_on=5, data=TABLE),
    "policy": command(6, name=b"db0", data=b"available"),
    "copies": command(7, copies=5),
    "state": STATE,
    "placement_table": TABLE,
    "placement_with_witnesses": WITNESSED,
    "ask": founding(0, 0, 1, 42, listed([blob(b"cluster-name") + blob(b"c")])),
    "promise": founding(1, 1, 0, 42, blob(command(0, [node(1)]))),
    "refuse": founding(2, 1, 0, 0, blob(b"differs")),
    "founding": founding(3, 0, 1, 42, blob(FOUND) + blob(MEMBERSHIP)),
    "founder": u(8, 42) + u(8, 42) + b"\x01" + blob(FOUND) + blob(MEMBERSHIP),
    "question": b"\x03" + varint(9),
    "answer": b"\x04" + STATE,
    "wish": b"\x05\x03" + command(1, [node(3)]),
    "transfer": b"\x06" + u(8, 1) + varint(0) + u(8, 1) + varint(4) + varint(2) + varint(16) + varint(2)
                + blob(MEMBERSHIP) + STATE,
    "doubts": b"\x07" + REPLICAS,
    "former_members": b"\x08" + REPLICAS,
}
MESSAGES = {
    "ping": message(PING, [member(0x1122, 300, 1), announcement(5, 2, 9, 0x44)]),
    "ack": message(ACK, target=0),
    "relayed_ack": message(ACK, target=3),
    "pingreq": message(PINGREQ, target=3),
    "nack": message(NACK, target=3),
    "news": message(NEWS, [member(2, 1, 0), member(1, 0, 2), epoch(4, 2)]),
    "join": message(JOIN, [member(9, 0, 0, b"node-9.example")]),
    "digest": message(DIGEST, digests=tuple(range(32))),
    "sync": message(SYNC, [member(i, 1, i % 4) for i in range(2, 8)], wanted=0x8000_0001),
}
FRAMES = {
    "hello": b"\x01" + frame(0, bytes([1, 1]) + u(8, 0)),
    "gossip": b"\x01" + frame(1, MESSAGES["news"]),
    "empty": b"\x01" + frame(2, b""),
    "other_session": b"\x01" + frame(1, b"x", echo=4),
    "foreign": b"\x00" + frame(1, b"x", cluster=8),
    "cut": b"\x00" + frame(1, b"abc")[:-3],
}


HELLO = frame(0, bytes([1, 1]) + u(8, 0))
# The first byte: how many bytes arrive at a time.
STREAMS = {
    "introduced": b"\xff" + HELLO + frame(1, MESSAGES["news"]) + frame(2, b"x" * 300, sequence=2),
    "in_pieces": b"\x07" + HELLO + frame(1, b"abc") + frame(1, b"", sequence=2),
    "greeting": b"\xff" + frame(0, bytes([1, 1]) + u(8, 0), echo=0) + frame(1, b"too early"),
    "repeated": b"\x40" + HELLO + frame(1, b"once") + frame(1, b"once"),
    "huge": b"\xff" + HELLO + frame(3, b"")[:8] + u(4, 8 << 20) + frame(3, b"")[12:] + b"z" * 100,
    "nonsense": b"\xff" + HELLO + b"*1\r\n$4\r\nPING\r\n" * 5,
}


def step(sender, payload):
    return bytes([sender, min(len(payload), 255)]) + payload[:255]


STEPS = {
    "refute": step(2, message(NEWS, [member(1, 0, 1)])) + step(3, b"") + step(2, MESSAGES["ack"]),
    "probe": step(2, message(PING)) + step(3, message(PINGREQ, target=2)) + step(0, b"z" * 200),
    "join": step(9, MESSAGES["join"]) + step(9, message(SYNC, wanted=0xFFFFFFFF)) + step(4, b"t"),
    "newer_life": step(2, message(NEWS, [member(3, 0, 0, incarnation=2)])),
}


def pulse(answer, number, groups, sender=7, receiver=8):
    """`groups`: group, term, birth; ascending."""
    out = bytes([9, answer]) + varint(number) + u(8, sender) + u(8, receiver) + varint(len(groups))
    place, before = 0, (0, 0)
    for group, *same in groups:
        differs = tuple(same) != before
        out += varint((group - place) * 2 + differs) + (varint(same[0]) + varint(same[1]) if differs else b"")
        place, before = group + 1, tuple(same)
    return out


PULSES = {
    "none": pulse(0, 1, []),
    "some": pulse(0, 300, [(0, 1, 0), (1, 1, 0), (5, 9, 65536), (16383, 9, 65536), (0xFFFFFFFF, 2, 1)]),
    "answer": pulse(1, 300, [(5, 9, 65536)], sender=8, receiver=7),
}


def shard_message(first: int, *numbers: int) -> bytes:
    """Of group 700 in term 5; `numbers` are those after the term."""
    return bytes([first]) + b"".join(varint(n) for n in (700, 3, 0, 5, *numbers))


def entry(kind: int, payload: bytes) -> bytes:
    return bytes([kind, 5, 2, 0]) + blob(payload)


INCARNATIONS = u(8, 11) + u(8, 22)
SHARD_BATCHES = {
    "append": INCARNATIONS + shard_message(0x84, 1000, 0, 5, 999, 990, 2) + entry(0, b"ab") + entry(2, MEMBERSHIP),
    "ack_and_notice": INCARNATIONS + shard_message(0x15, 1002, 4) + shard_message(10, 1002, 0),
    "begin": INCARNATIONS + shard_message(0x89, 1000, 1, 5, 1000, 0, 1) + entry(2, MEMBERSHIP),
}


def main():
    for folder, files in (("gossip_codec_fuzz", MESSAGES), ("wire_frame_fuzz", FRAMES),
                          ("gossip_step_fuzz", STEPS), ("topology_codec_fuzz", TOPOLOGY),
                          ("coalesced_heartbeat_codec_fuzz", PULSES), ("shard_batch_codec_fuzz", SHARD_BATCHES),
                          ("../../bus/corpus/frame_stream_fuzz", STREAMS)):
        os.makedirs(os.path.join(HERE, folder), exist_ok=True)
        for name, data in files.items():
            with open(os.path.join(HERE, folder, name + ".bin"), "wb") as out:
                out.write(data)


main()

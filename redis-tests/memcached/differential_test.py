#!/usr/bin/env python3
"""The same seeded requests to Torc and to Debian's memcached, in the text and in the binary protocol; the replies must be equal.

differential_test.py --server PATH [--seed 1] [--batches 300] [--cluster]

CAS values are compared by when each was first seen: in a cluster key by key, since two nodes may give two keys the same one.
TTLs are compared to the nearest 1000 seconds. Counters are keys of their own and are never read, since memcached pads one that
has become shorter. ma has no T, which memcached loses when the number becomes longer.
"""
import argparse
import collections
import contextlib
import os
import random
import re
import shutil
import struct
import sys
import time

from wire import Memcached, MemcachedCluster, Wire, packet

from free_ports import free_port
from server_under_test import Server

KEYS = [b"a", b"b", b"c", b"{tag}d", b"k" * 250]
COUNTERS = [b"n", b"m"]
NUMBERS = [0, 1, 9, 100, 2**32, 2**63, 2**64 - 1]
META = (b"mg", b"ms", b"md", b"ma")
OPAQUE_BYTES = 20
BACK_MAX = 5
NOW = int(time.time())
EXPTIMES = [0, 0, 0, 5000, 30 * 86400, 30 * 86400 + 1, NOW + 100_000]
MISTAKES = [b"", b"nonsense", b"get", b"GET a", b"touch %s 0" % (b"k" * 251), b"set a 0 0", b"set a x 0 1", b"set a 0 0 -1",
            b"cas a 0 0 1", b"incr n", b"incr n x", b"incr n -1", b"touch a x", b"gat x a", b"delete", b"delete a 5",
            b"delete a b c d e", b"set a 0 0 1\r\nxyz", b"mg", b"mg a v v", b"mg a Y", b"mg a Tx", b"ms a", b"ms a x",
            b"ms a 1 MX\r\nv", b"ms a 1 Fx\r\nv", b"ma n MX", b"md a Y", b"mg ! b", b"mg a O" + b"o" * 32, b"verbosity 0",
            b"flush_all x", b"stats nonsense"]


class Side:
    """A server's connections, and the CAS values that it has shown."""

    def __init__(self, port, by_key):
        self.text, self.binary = Wire(port), Wire(port)
        self.by_key = by_key
        self.seen = collections.defaultdict(lambda: {0: 0})
        self.key_of_opaque = {}
        self.text.ask(b"ms first 0\r\n\r\n")  # which takes memcached's CAS value 1

    def seen_with(self, key):
        return self.seen[key[:OPAQUE_BYTES] if self.by_key else b""]

    def cas(self, key, back):
        """One of the last, or one that was never given out. By key, the farthest back is an older value of another key."""
        seen = self.seen_with(key)
        if self.by_key and back == BACK_MAX:
            others = (next(reversed(other)) for other in self.seen.values() if other is not seen)
            return next((cas for cas in others if 0 < cas < next(reversed(seen)) and cas not in seen), 2**62)
        return list(seen)[-back] if back < len(seen) else 2**62

    def number_of(self, key, cas):
        seen = self.seen_with(key)
        return seen.setdefault(int(cas), len(seen))

    def line(self, line, back):
        """Fills in the CAS value. By key, a meta request for a CAS value carries its key as the opaque."""
        head, end, value = line.partition(b"\r\n")
        words = head.split(b" ")
        key = words[1] if len(words) > 1 else b""
        if self.by_key and words[0] in META and b"c" in words[2:]:
            words = [*(word for word in words if not word.startswith(b"O")), b"O" + key[:OPAQUE_BYTES]]
        return b" ".join(words).replace(b"@", b"%d" % self.cas(key, back)) + end + value + b"\r\n"

    def packet(self, opcode, key, value, extras, back, opaque):
        self.key_of_opaque[opaque] = key
        return packet(opcode, key, value, extras, self.cas(key, back) if back else 0, opaque)

    def numbered(self, found):
        before, cas, after = found.group("before", "cas", "after")
        key = re.search(rb"(?:^VALUE | O|$)(\S*)", before + after)[1]
        return b"%s#%d%s" % (before, self.number_of(key, cas), after)

    def run_text(self, requests):
        replies = self.text.ask(b"".join(request(self) for request in requests))
        replies = re.sub(rb"(?m)^(?P<before>VALUE \S+ \d+ \d+ |(?:HD|VA|NS|EX|NF)\b.* c)(?P<cas>\d+)(?P<after>.*)",
                         self.numbered, replies)
        return re.sub(rb" t(\d+)", lambda found: b" t~%d" % round(int(found[1]), -3), replies)

    def run_binary(self, requests):
        replies = self.binary.ask_binary(b"".join(request(self) for request in requests))
        return [reply._replace(cas=self.number_of(self.key_of_opaque[reply.opaque], reply.cas)) for reply in replies]


def random_value(rng):
    """Never only blanks: memcached's incr would read on beyond them."""
    return (b"x" + bytes(rng.choices(b"xyz\r\n\0 ", k=14)) * 215)[:rng.choice([0, 1, 5, 44, 1020, 3000])]


def some_flags(rng, *flags):
    return b"".join(b" " + flag for flag in rng.sample(flags, rng.randrange(min(len(flags), 6))))


def classic_request(rng):
    """With @ for a CAS value."""
    key, counter, value = rng.choice(KEYS), rng.choice(COUNTERS), random_value(rng)
    exptime, quiet = rng.choice([*EXPTIMES, -1]), rng.choice([b"", b"", b" noreply"])
    keys = b" ".join(rng.choices(KEYS, k=rng.randint(1, 4)))
    head = b"%s %d %d %d" % (key, rng.choice([0, 1, 300, 70000, 2**32 - 1]), exptime, len(value))
    number = b"%d" % rng.choice(NUMBERS)
    return rng.choice([
        b"get " + keys, b"gets " + keys, b"gets " + key, b"gat %d %s" % (exptime, keys), b"gats %d %s" % (exptime, keys),
        *(b"%s %s%s\r\n%s" % (name, head, quiet, value) for name in (b"set", b"set", b"add", b"replace", b"append", b"prepend")),
        b"cas %s @%s\r\n%s" % (head, quiet, value), b"touch %s %d%s" % (key, exptime, quiet),
        b"delete %s%s%s" % (rng.choice([key, counter]), rng.choice([b"", b" 0"]), quiet),
        b"set %s 0 0 %d\r\n%s" % (counter, len(number), number), b"incr %s %s%s" % (rng.choice([counter, key]), number, quiet),
        b"decr %s %s%s" % (counter, number, quiet), rng.choice(MISTAKES)])


def meta_request(rng):
    key, value = rng.choice([*KEYS, b"AP8gCg=="]), random_value(rng)
    coded = b" b" if key.endswith(b"=") else b""
    ttl, number = b"T%d" % rng.choice([0, 5000, 20000]), rng.choice(NUMBERS)
    common = (b"O%d" % rng.randrange(100), b"Phint", *(() if coded else (b"k",)))
    condition = rng.choice([b"C@", b"C@", b"I C1"])  # I needs a CAS value that is older on both sides
    change = rng.choice([b"", b"", b" " + ttl, b" N9000", b" R10000"])
    return rng.choice([
        *[b"mg %s%s%s%s" % (key, coded, change, some_flags(rng, *common, b"q", b"v", b"c", b"f", b"s", b"t", b"u"))] * 3,
        *[b"ms %s %d%s%s\r\n%s" % (key, len(value), coded, some_flags(
            rng, *common, b"q", b"c", b"F5", ttl, condition, b"M" + rng.choice([b"S", b"E", b"R", b"A", b"P"])), value)] * 2,
        b"md %s%s%s" % (key, coded, some_flags(rng, *common, b"q", b"C@", b"I", ttl)),
        b"ma %s%s%s" % (rng.choice(COUNTERS), rng.choice([b"", b" N9000", b" q"]), some_flags(
            rng, b"k", b"v", b"c", b"t", b"C@", b"J7", b"D%d" % number, b"M" + rng.choice([b"I", b"D", b"+", b"-"])))])


def text_request(rng):
    line, back = rng.choice([classic_request, meta_request])(rng), rng.choice([1, 1, 2, BACK_MAX])
    return lambda side: side.line(line, back)


def binary_request(rng):
    key, exptime, opaque = rng.choice([*KEYS, b"with blank"]), rng.choice(EXPTIMES), rng.randrange(2**32)
    back = rng.choice([0, 0, 0, 1, 2])
    opcodes, key, value, extras = rng.choice([
        ((0x00, 0x09, 0x0c, 0x0d), key, b"", b""),
        ((0x01, 0x01, 0x02, 0x03, 0x11, 0x12, 0x13), key, random_value(rng), struct.pack(">II", rng.choice([0, 2**31]), exptime)),
        ((0x0e, 0x0f, 0x19, 0x1a), key, random_value(rng), b""),
        ((0x04, 0x14), rng.choice([key, *COUNTERS]), b"", b""),
        ((0x05, 0x06, 0x15, 0x16), rng.choice(COUNTERS), b"",
         struct.pack(">QQI", rng.choice(NUMBERS), rng.choice(NUMBERS), rng.choice([0, 5000, 2**32 - 1]))),
        ((0x1c, 0x1d, 0x1e, 0x23, 0x24), key, b"", struct.pack(">I", exptime)),
        ((0x00, 0x0c), key, b"", b""),
        ((0x55,), b"", b"", b"")])
    opcode = rng.choice(opcodes)
    return lambda side: side.packet(opcode, key, value, extras, back, opaque)


def compare(ours, peer, seed, batches):
    rng = random.Random(seed)
    for batch in range(batches):
        make, run = rng.choice([(text_request, Side.run_text)] * 2 + [(binary_request, Side.run_binary)])
        requests = [make(rng) for _ in range(rng.choice([1, 1, 3, 30]))]
        sent = [request(peer)[:120] for request in requests]
        our_replies, peer_replies = run(ours, requests), run(peer, requests)
        if our_replies != peer_replies:
            at = next((i for i, (one, other) in enumerate(zip(our_replies, peer_replies)) if one != other), 0)
            shown = slice(max(at - 200, 0), at + 200) if isinstance(our_replies, bytes) else slice(at, at + 1)
            print(f"seed {seed}, batch {batch}", *sent, f"Torc:      {our_replies[shown]}", f"memcached: {peer_replies[shown]}",
                  sep="\n")
            return 1
    print(f"seed {seed}: {batches} batches with equal replies, {sum(map(len, ours.seen.values()))} CAS values")
    return 0


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("--seed", type=int, default=1)
    parser.add_argument("--batches", type=int, default=300)
    parser.add_argument("--cluster", action="store_true", help="Torc is one node of three")
    options = parser.parse_args()
    if not shutil.which("memcached"):
        print("memcached is not installed")
        return 77
    with contextlib.ExitStack() as stack:
        peer = Memcached()
        stack.callback(peer.stop)
        if options.cluster:
            cluster = MemcachedCluster(options.server)
            stack.callback(cluster.stop)
            cluster.start_placed()
            port = cluster.nodes[1].memcached_port
        else:
            port = free_port()
            stack.callback(Server(options.server, "--memcached-port", str(port), "--threads", "2").stop)
        return compare(Side(port, options.cluster), Side(peer.port, options.cluster), options.seed, options.batches)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Commands over partitions that copy only a part of a large key reply as one server does.

narrow_copies_test.py --server PATH [unittest's arguments]
"""
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
SIZES = (1, 5, 120, 140, 400, 3000)
SETS = [f"{kind}:{size}" for kind in ("words", "numbers") for size in SIZES] + ["missing", "text"]
RANGES = [(0, 9), (-5, -1), (0, -1), (7, 2), (0, 9, "REV"), (10, "(50", "BYSCORE"),
          ("+inf", 5, "BYSCORE", "REV", "LIMIT", 2, 300), ("[a", "+", "BYLEX", "LIMIT", 0, 5),
          (0, 9, "WITHSCORES"), ("x", 9), (0, 9, "LIMIT", 0, 1)]


def comparable(reply):
    if isinstance(reply, ReplyError):
        return str(reply)
    return sorted(reply) if isinstance(reply, list) else reply


class NarrowCopies(LinkedCase):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        self.ours = self.link(self.cluster.nodes[0].standalone_port)

    def same(self, *words):
        for link in (self.ours, self.one):
            link.send(words)
        self.assertEqual(comparable(self.ours.read_item()), comparable(self.one.read_item()), words[:6])

    def test_replies_and_stored_keys_are_those_of_one_server(self):
        server = Server(SERVER)
        self.addCleanup(server.stop)
        self.one, rng = self.link(server.port), random.Random(113)
        self.same("SET", "text", "of another type")
        for size in SIZES:
            self.same("SADD", f"numbers:{size}", *rng.sample(range(2 * size + 100), size))
            self.same("SADD", f"words:{size}", *(n if n % 2 else f"w{n}" for n in rng.sample(range(2 * size + 100), size)))
        self.same("ZADD", "ranks", "-inf", "last", *(word for n in range(2000) for word in (n / 7, f"m{n}")))
        self.same("ZADD", "names", *(word for n in range(2000) for word in (0, f"m{n}")))
        for _ in range(150):
            name, keys = rng.choice(("SINTER", "SDIFF")), rng.choices(SETS, k=rng.randint(2, 3))
            self.same(name, *keys)
            self.same(f"{name}CARD", len(keys), *keys, "LIMIT", rng.choice((0, 3, -1)))
            self.same(*rng.choice((("SET", "result", "old", "EX", 1000), ("DEL", "result"), ("SADD", "result", 1, 3, 5))))
            self.same(f"{name}STORE", "result", *keys, *rng.choice(((), (), ("result",))))
            self.same("SMEMBERS", "result")
            self.same("PERSIST", "result")
        for bounds in RANGES:
            for source in ("names",) if "BYLEX" in bounds else ("ranks", "missing", "text"):
                self.same("ZRANGESTORE", "result", source, *bounds)
                self.same("ZRANGE", "result", 0, -1, "WITHSCORES")
        queue = (("SADD", "words:3000", "new"), ("SADD", "fresh", "new", "other"), ("SINTERSTORE", "both", "fresh", "words:3000"),
                 ("SREM", "words:3000", "new"), ("SDIFF", "both", "words:3000"))
        self.assertEqual(self.ours.transact(*queue), [1, 2, 1, 1, [b"new"]])

    def test_a_key_that_is_too_large_to_copy_is_not_copied(self):
        rng = random.Random(1)
        for _ in range(30):
            members = [rng.randbytes(6000) for _ in range(100)]
            self.ours.call("SADD", "many", *members)
            self.ours.call("ZADD", "ranks", *(word for member in members for word in (1, member)))
        self.ours.call("SADD", "few", members[0], "other")
        with self.assertRaisesRegex(ReplyError, "at most 16 MB"):
            self.ours.call("SUNION", "few", "many")
        self.assertEqual(self.ours.call("SINTER", "many", "few"), [members[0]])
        self.assertEqual(self.ours.call("SDIFF", "few", "many"), [b"other"])
        self.assertEqual(self.ours.call("ZRANGESTORE", "top", "ranks", 0, 9), 10)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

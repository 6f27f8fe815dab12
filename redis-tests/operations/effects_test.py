#!/usr/bin/env python3
"""Whatever a leader does reaches every copy and the log: the differential test's random commands of all groups, plain, in
transactions and in scripts. TORC_DIFFERENTIAL names that program; TORC_SEEDS plays so many seeds.

effects_test.py --server PATH [unittest's arguments]
"""
import codecs
import os
import random
import re
import socket
import subprocess
import sys
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import ReplyError, encoded  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402

DATABASES = 2
COMMANDS = 4000
BETWEEN_COMPARISONS = 250
CALL = "return redis.pcall(unpack(ARGV))"
READS = {"string": [("GET",)], "list": [("LRANGE", 0, -1)], "set": [("SMEMBERS",)], "hash": [("HGETALL",)],
         "zset": [("ZRANGE", 0, -1, "WITHSCORES")], "array": [("ARSCAN", 0, 2**64 - 2), ("ARNEXT",)],
         "vectorset": [("VRANGE", "-", "+")]}
# When a consumer was last seen is each copy's own, as on a replica of Redis; so is how a value is laid out.
OWN_FIELDS = (b"seen-time", b"active-time", b"radix-tree-keys", b"radix-tree-nodes", b"iids-duplicates")


def differential(*flags):
    beside = os.path.join(os.path.dirname(cluster_test.SERVER), "..", "redis-tests", "differential")
    return subprocess.run([os.environ.get("TORC_DIFFERENTIAL", beside), *map(str, flags)], check=True,
                          stdout=subprocess.PIPE).stdout.splitlines()


def random_commands(seed, groups):
    lines = differential("--print", COMMANDS, "--seed", seed, "--clients", 1, "--groups", groups)
    words = re.compile(rb'"((?:[^"\\]|\\.)*)"|(\S+)')
    return [[bare or codecs.escape_decode(quoted)[0] for quoted, bare in words.findall(line)] for line in lines]


def without_own_fields(reply):
    if not isinstance(reply, list):
        return reply
    return [without_own_fields(item) for at, item in enumerate(reply) if at == 0 or reply[at - 1] not in OWN_FIELDS]


class Effects(MovingLeads):
    lines = ("cluster-partitions 4", f"cluster-databases {DATABASES}")

    def setUp(self):
        super().setUp()
        self.keys = set()

    def in_one_slot(self, commands, tag):
        named = self.replies(self.link(self.nodes[0].port), *[("COMMAND", "GETKEYS", *words) for words in commands])
        for words, keys in zip(commands, named):
            keys = keys if isinstance(keys, list) else []
            self.keys.update(tag + key for key in keys)
            yield [tag + word if word in keys else word for word in words], [tag + key for key in keys]

    def wrapped(self, commands, tag, rng):
        for words, keys in self.in_one_slot(commands, tag):
            way = rng.random()
            if way < 0.6 or not keys:
                yield [words]
            elif way < 0.8:
                yield [["MULTI"], words, ["EXEC"]]
            else:
                script = CALL if way < 0.97 else "redis.set_repl(redis.REPL_NONE) " + CALL
                yield [["EVAL", script, len(keys), *keys, *words]]

    def play(self, node, commands):
        """The replies are nobody's concern, and in any protocol."""
        link = self.link(node.port)
        name = link.call("CLIENT", "ID")
        sender = threading.Thread(target=link.socket.sendall, args=(encoded(*commands, ["QUIT"]),))
        sender.start()
        with link.socket.dup() as receiver:
            receiver.settimeout(0.2)
            for _ in range(100_000):
                try:
                    if not receiver.recv(1 << 20):
                        break
                except socket.timeout:
                    node.call("CLIENT", "UNBLOCK", name)
        sender.join()

    def value(self, link, key, kind):
        if kind == "stream":
            return without_own_fields(link.call("XINFO", "STREAM", key, "FULL", "COUNT", 0))
        value = self.replies(link, *[(name, key, *words) for name, *words in READS[kind]])
        if kind == "vectorset" and isinstance(value[0], list):
            return value + self.replies(link, *[(read, key, name) for name in value[0] for read in ("VEMB", "VGETATTR")])
        if kind == "hash" and isinstance(value[0], list):
            fields = value[0][::2]
            return sorted(zip(fields, value[0][1::2], link.call("HPEXPIRETIME", key, "FIELDS", len(fields), *fields)))
        return sorted(value[0]) if kind == "set" else value

    def content(self, node):
        link, keys, found = self.link(node.port), sorted(self.keys), {}
        link.call("READONLY")
        for db in range(DATABASES):
            link.call("SELECT", db)
            told = self.replies(link, *[(name, key) for key in keys for name in ("TYPE", "PEXPIRETIME")])
            for key, kind, deadline in zip(keys, told[::2], told[1::2]):
                if isinstance(kind, ReplyError):
                    raise kind
                if kind != "none":
                    found[db, key] = (kind, deadline, self.value(link, key, kind))
        link.close()
        return found

    def compare(self, wanted, nodes, context):
        """`wanted` is asked again while a copy differs, which may be catching up."""
        differences = []

        def are_equal():
            try:
                one = wanted()
                differences[:] = [f"{place} at {node.port}:\n{one.get(place)!r:.3000}\n{other.get(place)!r:.3000}"
                                  for node in nodes for other in [self.content(node)]
                                  for place in one.keys() | other.keys() if one.get(place) != other.get(place)]
            except (ReplyError, TypeError) as error:  # a key has changed between two reads
                differences[:] = [repr(error)]
            return not differences

        self.until(are_equal, 20, lambda: context + "\n" + "\n".join(differences[:3]))

    def compare_copies(self, leader, context):
        self.compare(lambda: self.content(leader), [node for node in self.nodes if node is not leader], context)

    def compare_restart(self, leader, context):
        before = self.content(leader)
        self.assertTrue(before)
        self.restart_all()
        self.compare(lambda: before, self.nodes, context + ", after a restart")

    def test_random_commands_leave_every_copy_and_the_log_like_the_leader(self):
        groups = [name.decode() for name in differential("--list-groups")]
        for seed in range(1, 1 + int(os.environ.get("TORC_SEEDS", "1"))):
            self.cluster.wait_placed()
            tag = b"{%d}" % seed
            leader, self.keys = self.leader(tag), set()
            steps = list(self.wrapped(random_commands(seed, ",".join(groups)), tag, random.Random(seed)))
            for at in range(0, len(steps), BETWEEN_COMPARISONS):
                self.play(leader, [words for step in steps[at:at + BETWEEN_COMPARISONS] for words in step])
                self.compare_copies(leader, f"seed {seed}, commands from {at}")
            self.compare_restart(leader, f"seed {seed}")

    def test_effects_without_an_event_or_a_key_or_that_depend_on_a_setting(self):
        leader, self.keys = self.leader("s"), {"s", "{s}unlogged", "{s}sparse", "{s}dense"}
        library = "#!lua name=one\nredis.register_function('f', function() return 1 end)"
        told = self.replies(self.link(leader.port),
                            ("XGROUP", "CREATE", "s", "g", 0, "MKSTREAM"), ("XGROUP", "CREATECONSUMER", "s", "g", "c"),
                            ("XADD", "s", "1-1", "a", 1), ("XREADGROUP", "GROUP", "g", "c", "NOACK", "STREAMS", "s", ">"),
                            ("PFADD", "{s}sparse", 1), ("CONFIG", "SET", "hll-sparse-max-bytes", 0),
                            ("PFADD", "{s}dense", 1), ("FUNCTION", "LOAD", library),
                            ("MULTI",), ("XADD", "s", "2-1", "a", 1), ("FUNCTION", "DELETE", "one"), ("EXEC",),
                            ("EVAL", "redis.set_repl(redis.REPL_NONE) redis.call('SET', KEYS[1], 1)", 1, "{s}unlogged"))
        self.assertFalse([reply for reply in told if isinstance(reply, ReplyError)])
        self.compare_copies(leader, "at once")
        copy = self.link(next(node for node in self.nodes if node is not leader).port)
        self.assertEqual(self.replies(copy, ("READONLY",), ("PFCOUNT", "{s}sparse")), ["OK", 1])
        self.compare_copies(leader, "after PFCOUNT at a copy")
        self.compare_restart(leader, "at once")

    def test_sort_whose_patterns_name_keys_of_other_partitions(self):
        leader = max(self.nodes, key=lambda node: list(self.leader_ports(node).values()).count(node.port))
        by_partition = {leader.call("CLUSTER", "KEYSLOT", i) // 4096: f"{{{i}}}" for i in range(50)}
        own, beside = [tag for tag in by_partition.values() if self.leader(tag) is leader][:2]
        foreign = next(tag for tag in by_partition.values() if self.leader(tag) is not leader)
        for tag in (own, beside, foreign):
            self.leader(tag).call("MSET", tag + "1", 30, tag + "2", 20, tag + "3", 10)
        leader.call("RPUSH", own + "ids", 1, 2, 3)
        self.keys = {own + "sorted"}
        self.assertEqual(leader.call("SORT", own + "ids", "BY", beside + "*", "GET", beside + "*", "STORE", own + "sorted"), 3)
        self.assertEqual(leader.call("LRANGE", own + "sorted", 0, -1), [b"10", b"20", b"30"])
        self.compare_copies(leader, "at once")
        for words in (("BY", foreign + "*"), ("GET", foreign + "*"), ("BY", foreign + "*", "STORE", own + "sorted")):
            self.assertRaisesRegex(ReplyError, "^CROSSSLOT", leader.call, "SORT", own + "ids", *words)
        told = self.replies(self.link(self.leader(foreign).port), ("READONLY",), ("SORT_RO", own + "ids", "BY", own + "*"),
                            ("SORT_RO", own + "ids", "BY", foreign + "*"))
        self.assertEqual(told[1], [b"3", b"2", b"1"])
        self.assertRegex(str(told[2]), "^CROSSSLOT")
        self.compare_restart(leader, "at once")


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""CHANGES: what a cache of caches, an index or an audit reads instead of the keys.

changes_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from link import Link  # noqa: E402
from replicas import NodesTest, await_that, run_tests  # noqa: E402


class Reader:
    """Goes on where it was."""

    def __init__(self, node):
        self.place, _ = node.ask("CHANGES", "$")

    def read(self, node, *options):
        self.place, changes = node.ask("CHANGES", self.place, *options)
        return [(db, b" ".join(words)) for db, words in changes]


class ChangesTest(NodesTest):
    def test_what_changed_comes_in_order_with_its_database(self):
        node = self.node()
        node.ask("SET", "before", 1)
        reader = Reader(node)
        self.assertEqual(reader.read(node), [])
        node.ask("SET", "a", 1)
        node.ask("GET", "a")
        node.ask("SELECT", 3)
        node.ask("RPUSH", "list", "x", "y")
        node.ask("DEL", "none")
        node.ask("PUBLISH", "news", "no change")
        self.assertEqual(reader.read(node), [(0, b"SET a 1"), (3, b"RPUSH list x y")])
        node.ask("INCRBYFLOAT", "float", "1.5")
        (db, words), = reader.read(node)
        self.assertEqual((db, words.split()[:3]), (3, [b"SET", b"float", b"1.5"]))
        self.assertEqual(reader.read(node), [])

    def test_a_mirror_equals_its_source(self):
        node, mirror = self.node(), self.node()
        place = Reader(node).place
        library = "#!lua name={0}\nredis.register_function('{0}', function() return 1 end)"
        for name in ("kept", "deleted"):
            node.ask("FUNCTION", "LOAD", library.format(name))
        for line in ("FUNCTION DELETE deleted", "XGROUP CREATE jobs workers $ MKSTREAM", "XADD jobs 1-1 a b",
                     "XREADGROUP GROUP workers ann STREAMS jobs >", "XGROUP CREATECONSUMER jobs workers bob",
                     "xgroup createconsumer jobs workers cat", "XGROUP DELCONSUMER jobs workers bob", "XGROUP CREATE jobs gone 0",
                     "XGROUP DESTROY jobs gone", "XGROUP CREATE jobs late 0", "XGROUP SETID jobs late 1-1",
                     "PFADD visitors a b", "PFCOUNT visitors", "SET item 1", "MC.GETS item c",
                     "FT.CREATE books PREFIX 1 book: SCHEMA title TEXT", "FT.ALTER books SCHEMA ADD year NUMERIC",
                     "FT.ALIASADD shelf books", "FT.SYNUPDATE books 1 tale story", "FT.DICTADD words torc"):
            node.ask(*line.split())
        for _, words in node.ask("CHANGES", place)[1]:
            mirror.ask(*words)
        for line in ("FUNCTION DUMP", "FT._DUMP", "XINFO GROUPS jobs", "XPENDING jobs workers", "GET visitors", "DUMP item"):
            self.assertEqual(mirror.ask(*line.split()), node.ask(*line.split()), line)
        keyed = [words[2] for _, words in node.ask("CHANGES", place, "PREFIX", "other")[1] if words[0].upper() == b"XGROUP"]
        self.assertEqual(keyed, [])

    def test_one_may_ask_for_some_keys_only(self):
        node = self.node()
        reader = Reader(node)
        node.ask("MSET", "user:1", "a", "cart:1", "b")
        node.ask("SET", "cart:2", "c")
        node.ask("SET", "session:1", "d")
        node.ask("FLUSHALL")
        found = [words.split()[0] for _, words in reader.read(node, "PREFIX", "user:", "PREFIX", "session:")]
        self.assertEqual(found, [b"MSET", b"SET", b"FLUSHALL"])

    def test_a_transaction_is_never_cut(self):
        node = self.node(None, "--repl-backlog-size", "8mb")
        reader = Reader(node)
        for _ in range(3):
            node.ask("MULTI")
            for i in range(4):
                node.ask("RPUSH", "list", i)
            node.ask("EXEC")
        self.assertEqual([len(reader.read(node, "COUNT", 1)) for _ in range(4)], [4, 4, 4, 0])
        value = b"v" * 2_000_000
        node.ask("SET", "large", value)
        self.assertEqual(reader.read(node), [(0, b"SET large " + value)])

    def test_it_waits_for_the_next_change(self):
        node = self.node()
        reader = Reader(node)
        self.assertEqual(reader.read(node, "BLOCK", 20), [])
        found = []
        link = Link(node.port)

        def wait():
            found.extend(link.ask("CHANGES", reader.place, "PREFIX", "wanted", "BLOCK", 0)[1])

        waiting = threading.Thread(target=wait)
        waiting.start()
        await_that(lambda: node.info("clients")["blocked_clients"] == "1", node.told)
        node.ask("SET", "other", 1)
        node.ask("SET", "wanted", 2)
        waiting.join(20)
        self.assertEqual(found, [[0, [b"SET", b"wanted", b"2"]]])

    def test_who_comes_too_late_is_told(self):
        node = self.node(None, "--repl-backlog-size", "16kb")
        reader = Reader(node)
        for i in range(300):
            node.ask("SET", f"key:{i}", b"v" * 1000)
        with self.assertRaisesRegex(RuntimeError, "GAP"):
            reader.read(node)
        for place in ("0", "x:y:z", "1:2", reader.place[:-1]):
            with self.assertRaisesRegex(RuntimeError, "place"):
                node.ask("CHANGES", place)
        with self.assertRaisesRegex(RuntimeError, "GAP"):
            node.ask("CHANGES", b"f" * 40 + b":0:0")

    def test_a_place_is_good_behind_a_restart_and_a_failover(self):
        primary, replica = self.node(), self.node()
        replica.follow(primary)
        reader = Reader(primary)
        primary.ask("SET", "a", 1)
        replica.await_all_of(primary)
        self.assertEqual(reader.read(replica), [(0, b"SET a 1")])
        primary.ask("SET", "b", 2)
        replica.await_all_of(primary)
        primary.kill()
        replica.ask("REPLICAOF", "NO", "ONE")
        replica.ask("SET", "c", 3)
        self.assertEqual(reader.read(replica), [(0, b"SET b 2"), (0, b"SET c 3")])
        replica.ask("CONFIG", "SET", "save", "3600 1")
        replica.kill(signal.SIGTERM)
        replica.start()
        replica.ask("SET", "d", 4)
        self.assertEqual(reader.read(replica), [(0, b"SET d 4")])


if __name__ == "__main__":
    run_tests(sys.argv)

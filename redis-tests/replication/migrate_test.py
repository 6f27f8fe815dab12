#!/usr/bin/env python3
"""MIGRATE: keys go to another server and back, and nobody waits for them.

migrate_test.py --server PATH [--peer redis-server] [--server-arg ARG …]
"""
import os
import random
import socket
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import dataset  # noqa: E402
import replicas  # noqa: E402
from link import Link  # noqa: E402
from replicas import NodesTest, run_tests  # noqa: E402

HERE = "127.0.0.1"


class MigrateTest(NodesTest):
    def moves_all(self, source, target):
        dataset.fill(source.link, random.Random(5), keys=5)
        before = dataset.content(source.link)
        for db in dataset.DATABASES:
            source.ask("SELECT", db)
            keys = source.ask("KEYS", "*")
            self.assertEqual(source.ask("MIGRATE", HERE, target.port, keys[0], db, 5000), b"OK")
            self.assertEqual(source.ask("MIGRATE", HERE, target.port, "", db, 5000, "KEYS", *keys), b"OK")
            self.assertEqual(source.ask("DBSIZE"), 0)
            self.assertEqual(source.ask("MIGRATE", HERE, target.port, "", db, 5000, "KEYS", *keys), b"NOKEY")
        after = dataset.content(target.link)
        for place, (kind, value, deadline) in before.items():
            self.assertEqual(after[place][:2], (kind, value))
            self.assertAlmostEqual(after[place][2], deadline, delta=5000)

    def test_all_types_go_to_a_redis_and_to_its_like(self):
        source = self.node()
        self.moves_all(source, self.node(replicas.PEER))
        self.moves_all(source, self.node())

    def test_all_types_come_from_a_redis(self):
        self.moves_all(self.node(replicas.PEER), self.node())

    def test_what_is_there_stays_unless_it_may_be_replaced(self):
        source, target = self.node(), self.node()
        for key in ("a", "b", "c"):
            source.ask("SET", key, "new")
        target.ask("SET", "b", "old")
        with self.assertRaisesRegex(RuntimeError, "^ERR Target instance replied with error: BUSYKEY"):
            source.ask("MIGRATE", HERE, target.port, "", 0, 5000, "KEYS", "a", "b", "c")
        self.assertEqual(source.ask("KEYS", "*"), [b"b"])
        self.assertEqual(source.ask("MIGRATE", HERE, target.port, "b", 0, 5000, "COPY", "REPLACE"), b"OK")
        self.assertEqual(source.ask("GET", "b"), b"new")
        self.assertEqual(target.ask("MGET", "a", "b", "c"), [b"new"] * 3)

    def test_a_password_and_a_user(self):
        source, target = self.node(), self.node(None, "--requirepass", "secret")
        target.ask("AUTH", "secret")
        target.ask("ACL", "SETUSER", "mover", "on", ">word", "+@all", "~*")
        source.ask("MSET", "a", 1, "b", 2)
        for login, refusal in (((), "NOAUTH"), (("AUTH", "wrong"), "WRONGPASS")):
            with self.assertRaisesRegex(RuntimeError, refusal):
                source.ask("MIGRATE", HERE, target.port, "a", 0, 5000, *login)
        self.assertEqual(source.ask("MIGRATE", HERE, target.port, "a", 0, 5000, "AUTH", "secret"), b"OK")
        self.assertEqual(source.ask("MIGRATE", HERE, target.port, "b", 0, 5000, "AUTH2", "mover", "word"), b"OK")
        self.assertEqual(target.ask("MGET", "a", "b"), [b"1", b"2"])

    def test_a_server_that_says_nothing_keeps_nobody_waiting(self):
        source = self.node()
        source.ask("SET", "a", 1)
        with socket.create_server((HERE, 0)) as silent:
            port = silent.getsockname()[1]
            failures = []

            def migrate():
                try:
                    Link(source.port).ask("MIGRATE", HERE, port, "a", 0, 1000)
                except RuntimeError as error:
                    failures.append(str(error))

            def longest_wait_beside_it():
                mover = threading.Thread(target=migrate)
                mover.start()
                longest = 0.0
                while mover.is_alive():
                    begun = time.monotonic()
                    source.ask("SET", "b", 1)
                    self.assertEqual(source.ask("GET", "a"), b"1")
                    longest = max(longest, time.monotonic() - begun)
                mover.join()
                self.assertRegex(failures.pop(), "^IOERR error or timeout")
                return longest
            # A busy machine may delay a reply once. A server that waits for the other delays one in every try.
            self.assertTrue(any(longest_wait_beside_it() < 0.5 for _ in range(3)))
        self.assertEqual(source.ask("GET", "a"), b"1")
        with self.assertRaisesRegex(RuntimeError, "^IOERR error or timeout connecting"):
            source.ask("MIGRATE", HERE, port, "a", 0, 1000)


if __name__ == "__main__":
    run_tests(sys.argv[:])

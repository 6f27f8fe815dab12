#!/usr/bin/env python3
"""Redis's Sentinel looks after three servers: one takes over when the primary dies, and the old one follows it then.

sentinel_test.py --server PATH [--peer redis-server] [--server-arg ARG …]
"""
import os
import signal
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from replicas import await_that, run_tests  # noqa: E402
from sentinels import SupervisedTest  # noqa: E402


def has(node, key, value):
    try:
        return node.ask("GET", key) == value
    except RuntimeError as error:
        if "LOADING" not in str(error):
            raise
        return False


class SentinelTest(SupervisedTest):
    def test_one_takes_over_and_the_old_one_comes_back(self):
        nodes, sentinels = self.supervised()
        primary = nodes[0]
        primary.ask("SET", "before", 1)
        self.assertEqual(primary.ask("WAIT", 2, 20000), 2)
        primary.kill(signal.SIGKILL)

        def address():
            return int(sentinels[0].ask("SENTINEL", "GET-MASTER-ADDR-BY-NAME", "cache")[1])
        await_that(lambda: address() != primary.port, lambda: nodes[1].told() + nodes[2].told(), 60)
        new = next(node for node in nodes if node.port == address())
        await_that(lambda: new.info()["role"] == "master", new.told)
        self.assertEqual(new.ask("SET", "after", 2), b"OK")
        other = next(node for node in nodes[1:] if node is not new)
        await_that(lambda: has(other, "after", b"2"), other.told, 60)
        primary.start()
        await_that(lambda: primary.info()["role"] == "slave" and has(primary, "after", b"2"), primary.told, 60)
        self.assertEqual(primary.ask("GET", "before"), b"1")
        # It is told once; from then on it knows.
        with open(primary.config[0], encoding="utf8") as file:
            await_that(lambda: file.seek(0) == 0 and f"replicaof 127.0.0.1 {new.port}" in file.read(), primary.told)


if __name__ == "__main__":
    run_tests(sys.argv[:])

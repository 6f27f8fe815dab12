#!/usr/bin/env python3
"""Redis's Sentinel looks after three servers: one takes over when the primary dies, and the old one follows it then.

sentinel_test.py --server PATH [--peer redis-server] [--server-arg ARG …]
"""
import os
import signal
import subprocess
import sys
import tempfile
import shutil

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import replicas  # noqa: E402
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402
from replicas import NodesTest, await_that, run_tests  # noqa: E402

SENTINELS = 3


def has(node, key, value):
    try:
        return node.ask("GET", key) == value
    except RuntimeError as error:
        if "LOADING" not in str(error):
            raise
        return False


class SentinelTest(NodesTest):
    def configured_node(self, *args):
        """With a file that it rewrites when it is told whom to follow."""
        node = replicas.Node(replicas.SERVER, *args)
        self.addCleanup(node.end)
        path = os.path.join(node.directory, "server.conf")
        with open(path, "w", encoding="utf8") as file:
            file.write("appendonly no\n")
        node.config = [path]
        node.start()
        return node

    def sentinel(self, primary):
        directory = tempfile.mkdtemp(prefix="torc-sentinel-")
        self.addCleanup(shutil.rmtree, directory, ignore_errors=True)
        port = free_port()
        path = os.path.join(directory, "sentinel.conf")
        with open(path, "w", encoding="utf8") as file:
            file.write(f"port {port}\nbind 127.0.0.1\ndir {directory}\n"
                       f"sentinel monitor cache 127.0.0.1 {primary.port} 2\n"
                       "sentinel down-after-milliseconds cache 3000\nsentinel failover-timeout cache 4000\n")
        with open(os.path.join(directory, "log"), "wb") as log:
            process = subprocess.Popen([replicas.PEER, path, "--sentinel"], stdout=log, stderr=log, cwd=directory)

        def end():
            process.kill()
            process.wait()
        self.addCleanup(end)

        def answers():
            try:
                return Link(port).ask("PING") == b"PONG"
            except OSError:
                return False
        await_that(answers, lambda: "the sentinel does not answer")
        return Link(port)

    def test_one_takes_over_and_the_old_one_comes_back(self):
        nodes = [self.configured_node() for _ in range(3)]
        primary = nodes[0]
        for node in nodes[1:]:
            node.follow(primary)
        sentinels = [self.sentinel(primary) for _ in range(SENTINELS)]

        def known(word):
            flat = sentinels[0].ask("SENTINEL", "MASTER", "cache")
            return int(dict(zip(flat[::2], flat[1::2]))[word])
        await_that(lambda: known(b"num-slaves") == 2 and known(b"num-other-sentinels") == SENTINELS - 1,
                   lambda: "the sentinels do not find all")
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

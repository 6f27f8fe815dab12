"""A primary with two replicas, and three of Redis's Sentinels that know them as `cache`."""
import os
import shutil
import subprocess
import tempfile

import replicas
from free_ports import free_port
from link import Link
from replicas import NodesTest, await_that

SENTINELS = 3


class Sentinel:
    def __init__(self, binary, primary_port, down_after_ms, failover_timeout_ms):
        self.directory = tempfile.mkdtemp(prefix="torc-sentinel-")
        self.port = free_port()
        path = os.path.join(self.directory, "sentinel.conf")
        with open(path, "w", encoding="utf8") as file:
            file.write(f"port {self.port}\nbind 127.0.0.1\ndir {self.directory}\n"
                       f"sentinel monitor cache 127.0.0.1 {primary_port} 2\n"
                       f"sentinel down-after-milliseconds cache {down_after_ms}\n"
                       f"sentinel failover-timeout cache {failover_timeout_ms}\n")
        with open(os.path.join(self.directory, "log"), "wb") as log:
            self.process = subprocess.Popen([binary, path, "--sentinel"], stdout=log, stderr=log, cwd=self.directory)

    def end(self):
        self.process.kill()
        self.process.wait()
        shutil.rmtree(self.directory, ignore_errors=True)


class SupervisedTest(NodesTest):
    down_after_ms = 3000
    failover_timeout_ms = 4000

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
        sentinel = Sentinel(replicas.PEER, primary.port, self.down_after_ms, self.failover_timeout_ms)
        self.addCleanup(sentinel.end)
        port = sentinel.port

        def answers():
            try:
                return Link(port).ask("PING") == b"PONG"
            except OSError:
                return False
        await_that(answers, lambda: "the sentinel does not answer")
        return Link(port)

    def supervised(self):
        """The servers, the primary first, and a connection to each Sentinel."""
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
        return nodes, sentinels

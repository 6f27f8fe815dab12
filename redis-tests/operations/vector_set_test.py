#!/usr/bin/env python3
"""Vector sets with threads, a log and a replica, and in a cluster whose nodes are killed.

vector_set_test.py --server PATH [unittest's arguments]
"""
import os
import random
import struct
import sys
import tempfile
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
KEYS = {"bytes": ((), ()), "bits": ((), ("BIN",)), "reduced": (("REDUCE", 12), ("NOQUANT",))}
NAMES = 400
DIMENSIONS = 160


def change(link, seed):
    """The first change makes sets that are too large to be scanned, or saved in one go."""
    rng = random.Random(seed)
    for key, (before, after) in KEYS.items():
        commands = []
        for i in rng.sample(range(NAMES), NAMES if seed == 0 else 60):
            vector = struct.pack(f"{DIMENSIONS}f", *(rng.gauss(0, 1) for _ in range(DIMENSIONS)))
            commands.append(("VADD", key, *before, "FP32", vector, i, *after, "EF", 20, "SETATTR", f'{{"n":{i}}}'))
        commands += [("VREM", key, rng.randrange(1, NAMES)) for _ in range(10)]
        commands += [("VSETATTR", key, rng.randrange(NAMES), '{"n":-1}') for _ in range(10)]
        link.send(*commands)
        for _ in commands:
            link.read()


def contents(link, keys=tuple(KEYS)):
    found = []
    for key in keys:
        names = link.call("VRANGE", key, "-", "+")
        found.append([names, link.call("VSIM", key, "ELE", 0, "TRUTH", "WITHSCORES", "WITHATTRIBS", "FILTER", ".n % 2")])
        link.send(*(("VEMB", key, name, "RAW") for name in names))
        found[-1] += [link.read() for _ in names]
    return found


class Case(unittest.TestCase):
    def link(self, port):
        link = Client(port, 60)
        self.addCleanup(link.close)
        return link

    def server(self, *arguments):
        server = Server(SERVER, *arguments)
        self.addCleanup(server.stop)
        return server

    def until(self, condition):
        end = time.monotonic() + 30
        while True:
            try:
                if condition():
                    return
            except ReplyError:  # loading, or without a leader
                pass
            self.assertLess(time.monotonic(), end)
            time.sleep(0.02)  # one step of a bounded poll

    def check_graphs(self, link):
        for key in KEYS:
            self.until(lambda: link.call("VINFO", key)[11] > 0)  # max-level
            self.assertEqual(link.call("VSIM", key, "ELE", 0, "COUNT", 1), [b"0"])


class OneServer(Case):
    def test_a_replica_and_a_restarted_server_have_the_same_sets(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        arguments = ("--threads", "2", "--dir", folder.name, "--appendonly", "yes", "--long-command-slice-us", "1")
        primary = self.server(*arguments)
        link = self.link(primary.port)
        change(link, 0)
        link.call("BGREWRITEAOF")
        replica = self.link(self.server("--replicaof", "127.0.0.1", str(primary.port)).port)
        change(link, 1)
        self.until(lambda: link.call("WAIT", 1, 100) == 1)
        change(link, 2)
        copies = [f"copy {i}" for i in range(4)]  # on both threads
        for copy in copies:
            link.call("COPY", "bytes", copy)
        expected = contents(link)
        self.assertEqual(contents(link, copies), expected[:1] * len(copies))
        self.until(lambda: contents(replica) == expected)
        self.check_graphs(replica)
        primary.stop()
        link = self.link(self.server(*arguments).port)
        self.until(lambda: contents(link) == expected)
        self.check_graphs(link)


class InCluster(Case):
    def test_all_copies_are_equal_after_failovers_and_a_lost_disk(self):
        cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 8",), threads=(1, 2, 2))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        model = self.link(self.server().port)
        change(model, 0)
        change(self.link(cluster.nodes[0].standalone_port), 0)
        for number, node in enumerate(cluster.nodes[1:], 1):
            node.kill()
            link = self.link(cluster.nodes[0].standalone_port)
            self.until(lambda: contents(link) == contents(model))
            change(link, number)
            change(model, number)
            self.check_graphs(link)
            if number == 2:
                node.wipe()
            node.start()
            cluster.wait_placed()
        for node in cluster.nodes:
            node.kill()
        cluster.start_placed()
        expected = contents(model)
        for node in cluster.nodes:
            link = self.link(node.port)
            link.call("READONLY")
            self.until(lambda: contents(link) == expected)
            self.check_graphs(link)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

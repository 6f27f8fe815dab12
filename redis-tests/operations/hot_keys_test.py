#!/usr/bin/env python3
"""Keys that every node answers under a lease. It prints each node's share of the CPU time.

hot_keys_test.py --server PATH [--reads COUNT] [unittest's arguments]
"""
import contextlib
import os
import signal
import subprocess
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from balance_test import cpu_s  # noqa: E402
from cluster_under_test import Client, ReplyError  # noqa: E402
from paced_load import leader_ports, slot_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402


class AroundLeader(cluster_test.ClusterTest):
    """A cluster whose leads stay where they are. `leader` leads the key `k`."""

    def setUp(self):
        self.cluster = StandaloneCluster(cluster_test.SERVER, self.count, self.lines, self.threads)
        self.addCleanup(self.cluster.stop)
        self.cluster.hold_leads()
        self.cluster.start_placed()
        port = leader_ports(self.link(self.cluster.nodes[0].port))[slot_of("k")]
        self.leader, *self.others = sorted(self.cluster.nodes, key=lambda node: node.port != port)


class HotKeys(AroundLeader):
    # Leased copies would answer before any key got hot.
    lines = ("cluster-partitions 16", "cluster-forward yes", "cluster-hot-key-reads 20", "cluster-copy-lease-reads 0")

    def heat(self, link, *read):
        """Until the node answers the read by itself. Returns the reply."""
        node = next(node for node in self.others if link.socket.getpeername()[1] in (node.port, node.standalone_port))
        replies = []

        def is_leased():
            before = node.figures()["cluster_commands_forwarded"]
            replies[:] = [link.call(*read) for _ in range(40)]
            return node.figures()["cluster_commands_forwarded"] == before
        self.until(is_leased, 30, self.cluster.logs)
        return replies[-1]


class Writes(HotKeys):
    count = 4  # so that one node has no copy
    threads = (2,)

    def test_every_kind_of_change_is_seen_by_the_next_read(self):
        writer, direct = self.link(self.others[0].standalone_port), self.link(self.leader.port)
        readers = [self.link(self.others[0].port), *(self.link(node.standalone_port) for node in self.others[1:])]
        script = "redis.call('SET', 'k', 'new')"
        for link, command, value in (
                (writer, ("SET", "k", "new"), b"new"), (direct, ("QUORUM", "k", "W", 1, "APPEND", "k", "er"), b"older"),
                (writer, ("MSET", "a", 1, "k", "new", "z", 1), b"new"), (writer, ("RENAME", "k", "elsewhere"), None),
                (writer, ("EVAL", script, 0), b"new"), (direct, ("EVAL", script, 1, "{k}other"), b"new"),
                (direct, ("EVAL", script, 0), b"new"), (writer, ("SWAPDB", 0, 1), None), (writer, ("FLUSHALL",), None),
                (direct, ("FLUSHALL",), None)):
            with self.subTest(command):
                writer.call("SET", "k", "old")
                self.assertEqual([self.heat(reader, "GET", "k") for reader in readers], [b"old"] * 3)
                link.call(*command)
                self.assertEqual([reader.call("GET", "k") for reader in readers], [value] * 3)

        reader = readers[1]
        writer.call("HSET", "k", "f", 1, "g", 2)
        self.assertEqual(self.heat(reader, "HGET", "k", "f"), b"1")
        self.assertEqual(self.heat(reader, "HGET", "k", "g"), b"2")
        self.assertEqual(len({reader.call("HRANDFIELD", "k") for _ in range(100)}), 2)
        reader.send(("HGET", "k", "f"), ("HSET", "k", "f", 3), ("HGET", "k", "f"))
        self.assertEqual([reader.read() for _ in range(3)], [b"1", 0, b"3"])
        for command, field in ((("HPEXPIRE", "k", 400, "FIELDS", 1, "f"), "f"), (("PEXPIRE", "k", 400), "g")):
            writer.call(*command)
            deadline = time.monotonic() + 0.42
            while time.monotonic() < deadline:
                reader.call("HGET", "k", field)
            self.assertIsNone(reader.call("HGET", "k", field))

        writer.call("SET", "k", "secret")
        self.heat(reader, "GET", "k")
        reader.call("SELECT", 2)
        self.assertIsNone(reader.call("GET", "k"))
        reader.call("SELECT", 0)
        reader.call("ACL", "SETUSER", "guest", "on", "nopass", "+@all", "~public:*")
        self.heat(reader, "GET", "k")
        reader.call("AUTH", "guest", "")
        self.assertRaisesRegex(ReplyError, "^NOPERM", reader.call, "GET", "k")


class Faults(HotKeys):
    def read_on(self, node):
        """No read may return less than any client has seen before it began."""
        while not self.is_over.wait(0.01):
            with contextlib.suppress(OSError, ReplyError), contextlib.closing(Client(node.standalone_port, 30)) as link:
                while not self.is_over.wait(0.0005):
                    least, value = self.seen, int(link.call("GET", "k"))
                    self.seen = max(self.seen, value)
                    if value < least:
                        self.stale.append((node.port, value, least))

    def test_no_read_is_stale_while_nodes_hang_stop_and_are_killed(self):
        hung, steady = self.others
        writer = Client(steady.standalone_port, 30)
        self.addCleanup(writer.close)
        self.seen, self.stale, self.is_over = writer.call("INCR", "k"), [], threading.Event()
        for node in self.cluster.nodes:
            thread = threading.Thread(target=self.read_on, args=(node,))
            thread.start()
            self.addCleanup(thread.join)
        self.addCleanup(self.is_over.set)
        for node, how in ((hung, signal.SIGSTOP), (self.leader, signal.SIGSTOP), (self.leader, signal.SIGTERM),
                          (self.leader, signal.SIGKILL)):
            hits = int(hung.figures()["cluster_stats_hot_key_hits"])
            self.until(lambda: int(hung.figures()["cluster_stats_hot_key_hits"]) > hits + 100, 60, self.cluster.logs)
            node.process.send_signal(how)
            for _ in range(20):
                self.seen = writer.call("INCR", "k")
            if how == signal.SIGSTOP:
                node.process.send_signal(signal.SIGCONT)
            else:
                node.process.wait(30)
                node.start()
            self.cluster.wait_placed()
        self.assertEqual(self.stale, [])


class Load(HotKeys):
    lines = ("cluster-partitions 16", "cluster-copy-lease-reads 0")
    threads = (1,)

    def busiest_share(self, what):
        nodes = [self.leader, *self.others]
        before = [cpu_s(node) for node in nodes]
        loads = [subprocess.Popen(["redis-benchmark", "-p", str(node.standalone_port), "-n", str(READS), "-c", "10", "-P", "16",
                                   "-q", "GET", "k"], stdout=subprocess.DEVNULL) for node in nodes]
        writer = self.link(self.leader.port)
        while any(load.poll() is None for load in loads):
            writer.call("SET", "k", "x" * 100)
            time.sleep(0.5)  # the pace of the writes
        self.assertEqual([load.returncode for load in loads], [0] * 3)
        used = [cpu_s(node) - began for node, began in zip(nodes, before)]
        print(f"\n{what}: shares {' '.join(f'{one / sum(used):.0%}' for one in used)},",
              f"{sum(used) / READS / 3 * 1e6:.2f} µs of CPU for a read", end=" ", flush=True)
        return max(used) / sum(used)

    def test_every_read_of_a_pipeline_makes_the_key_hotter(self):
        link = self.link(self.others[0].standalone_port)
        link.call("SET", "k", "v")
        for _ in range(100):
            link.send(*[("GET", "k")] * 500)
            self.assertEqual([link.read() for _ in range(500)], [b"v"] * 500)
        self.until(lambda: self.others[0].figures()["cluster_stats_hot_key_hits"] != "0")

    def test_reads_of_one_key_through_three_nodes_load_them_evenly(self):
        self.leader.call("SET", "k", "x" * 100)  # a missing key gets no lease
        self.assertLessEqual(self.busiest_share("with leases"), 0.45)
        forwarded = int(self.others[0].figures()["cluster_commands_forwarded"])
        self.assertLess(forwarded, READS / 4)
        self.leader.call("CONFIG", "SET", "cluster-hot-key-reads", 0)
        self.busiest_share("without")
        self.assertGreater(int(self.others[0].figures()["cluster_commands_forwarded"]) - forwarded, READS * 0.9)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    READS = int((take_flags(sys.argv, "--reads") or [150_000])[0])
    unittest.main(verbosity=2)

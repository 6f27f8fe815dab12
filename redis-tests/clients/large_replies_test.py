#!/usr/bin/env python3
"""One command cannot make a server hold a reply far beyond its client's limits.

large_replies_test.py --server PATH [unittest's arguments]
"""
import contextlib
import os
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import replicas  # noqa: E402
from cluster_under_test import Client, ReplyError  # noqa: E402
from link import Link  # noqa: E402
from replicas import NodesTest, run_tests  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

VALUE = b"v" * 100_000
REPEATS = 5000  # half a gigabyte
FILL = (("SET", "{a}string", VALUE), ("SADD", "{a}set", VALUE), ("HSET", "{a}hash", "field", VALUE),
        ("ZADD", "{a}zset", 1, VALUE))
HUGE = (("MGET", *["{a}string"] * REPEATS), ("SRANDMEMBER", "{a}set", -REPEATS), ("HMGET", "{a}hash", *["field"] * REPEATS),
        ("HRANDFIELD", "{a}hash", -REPEATS, "WITHVALUES"), ("ZRANDMEMBER", "{a}zset", -REPEATS))


def peak_mb(process):
    with open(f"/proc/{process.pid}/status", encoding="ascii") as status:
        return next(int(line.split()[1]) for line in status if line.startswith("VmHWM:")) >> 10


class LargeReplies(NodesTest):
    def disconnects(self, node, *commands):
        link = Link(node.port)
        with contextlib.closing(link.socket), self.assertRaises(ConnectionError):
            for words in commands:
                link.ask(*words)

    def check_bounded(self, counter, *options):
        # The connections go to the two threads in turn, so each command runs at home and on a visit.
        node = self.node(None, "--threads", "2", "--script-memory-limit", "4mb", *options)
        for words in FILL:
            node.ask(*words)
        before_mb = peak_mb(node.process)
        for words in HUGE:
            self.disconnects(node, words)
            self.disconnects(node, words)
        self.disconnects(node, ("MULTI",), *[("GET", "{a}string")] * REPEATS, ("SET", "done", 1), ("EXEC",))
        self.assertEqual(node.ask("GET", "done"), b"1")
        with self.assertRaisesRegex(RuntimeError, "larger than the limits"):
            node.ask("EVAL", "return #redis.call('SRANDMEMBER', KEYS[1], ARGV[1])", 1, "{a}set", -REPEATS)
        self.assertEqual(node.ask("EVAL", "return #redis.call('SRANDMEMBER', KEYS[1], -15)", 1, "{a}set"), 15)
        self.assertLess(peak_mb(node.process) - before_mb, 300)
        self.assertEqual(int(node.info("stats")[counter]), 2 * len(HUGE) + 1)
        return node

    def test_the_hard_output_limit(self):
        self.check_bounded("client_output_buffer_limit_disconnections", "--client-output-buffer-limit", "normal 1mb 0 0")

    def test_maxmemory_clients(self):
        node = self.check_bounded("evicted_clients", "--maxmemory-clients", "2mb")
        node.ask("CLIENT", "NO-EVICT", "ON")
        self.assertEqual(node.ask("SRANDMEMBER", "{a}set", -50), [VALUE] * 50)

    def test_another_nodes_client_gets_an_error(self):
        cluster = StandaloneCluster(replicas.SERVER, lines=("cluster-partitions 16", "maxmemory-clients 2mb"))
        self.addCleanup(cluster.stop)
        cluster.hold_leads()
        cluster.start_placed()
        links = [Client(node.standalone_port, 30) for node in cluster.nodes]
        for link in links:
            self.addCleanup(link.close)
        links[0].call("SADD", "{a}set", VALUE)
        before_mb = max(peak_mb(node.process) for node in cluster.nodes)
        errors = []
        for link in links:
            with self.assertRaises((ConnectionError, ReplyError)) as raised:
                link.call("SRANDMEMBER", "{a}set", -REPEATS)
            errors.append("larger than the limits" in str(raised.exception))
        self.assertCountEqual(errors, [False, True, True])
        self.assertLess(max(peak_mb(node.process) for node in cluster.nodes) - before_mb, 300)


if __name__ == "__main__":
    run_tests(sys.argv)

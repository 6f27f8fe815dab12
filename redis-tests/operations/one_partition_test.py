#!/usr/bin/env python3
"""A cluster of one partition runs what has several keys as one server does: at its leader, and with no transaction between nodes.

one_partition_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from batches_test import ADD_JOB  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from shortcuts_test import KEYS, Shortcuts  # noqa: E402


class OnePartition(Shortcuts):
    lines = ("cluster-partitions 1", "cluster-copy-lease-reads 1", "cluster-hot-key-reads 0")
    threads = (2, 1, 2)

    def test_several_keys_need_no_transaction_at_any_node(self):
        before = self.total("cluster_stats_transactions")
        for number, link in enumerate(self.links, 1):
            self.assertEqual(self.pipeline(link, [
                ("MSET", "a", number, "b", 2), ("RENAME", "a", "c"), ("MGET", "a", "b", "c"), ("SADD", "s", 1, 2),
                ("SADD", "t", 2), ("SINTERSTORE", "u", "s", "t"), ("DEL", "b", "c", "u", "missing"),
                ("EVAL", ADD_JOB, 2, "id", "jobs", "me"), ("HGET", f"job:{number}", "by")]),
                ["OK", "OK", [None, b"2", b"%d" % number], 2, 1, 1, 3, number, b"me"])
            self.assertEqual(link.transact(("DEL", "s"), ("DEL", "t"), ("LLEN", "jobs")), [1, 1, number])
        self.assertEqual(self.total("cluster_stats_transactions"), before)

    def test_a_pipeline_sees_its_own_writes_and_no_later_one(self):
        for index, link in enumerate(self.links):
            link.call("MSET", *(word for key in KEYS for word in (key, 0)))
            if index > 0:
                self.lease(index, "MGET", *KEYS)
            commands, expected = [], []
            for key, other in zip(KEYS[::2], KEYS[1::2]):
                commands += [("GET", other), ("MSET", key, 1, other, 1), ("GET", other), ("INCR", other), ("MGET", key, other),
                             ("MULTI",), ("INCR", key), ("INCR", other), ("EXEC",), ("GET", other)]
                expected += [b"0", "OK", b"1", 2, [b"1", b"2"], "OK", "QUEUED", "QUEUED", [2, 3], b"3"]
            self.assertEqual(self.pipeline(link, commands), expected)

    def test_a_transaction_that_only_reads_runs_at_a_copy(self):
        self.links[0].call("MSET", "a", 1, "b", 2)

        def is_answered_here():
            before = self.nodes[1].figures()["cluster_commands_forwarded"]
            self.assertEqual(self.links[1].transact(("GET", "a"), ("GET", "b")), [b"1", b"2"])
            return self.nodes[1].figures()["cluster_commands_forwarded"] == before
        self.until(is_answered_here, 60, self.cluster.logs)

    def test_cluster_clients_keep_to_one_slot(self):
        link = self.link(self.leader.port)
        self.assertRaisesRegex(ReplyError, "^CROSSSLOT", link.call, "MSET", "a", 1, "b", 2)
        self.assertRaisesRegex(ReplyError, "same slot", link.call, "EVAL", "return redis.call('GET', 'b')", 1, "a")
        self.assertRegex(str(link.transact(("SET", "a", 1), ("SET", "b", 2))), "^CROSSSLOT")

    def test_each_write_runs_once_though_the_leader_is_killed(self):
        count = 600
        link = self.links[1]
        link.send(*(command for _ in range(count) for command in (
            ("EVAL", ADD_JOB, 2, "id", "jobs", "me"), ("LMOVE", "jobs", "taken", "LEFT", "RIGHT"))))
        replies = [link.read() for _ in range(100)]
        self.leader.kill()
        replies += [link.read() for _ in range(2 * count - 100)]
        self.assertEqual([int(reply) for reply in replies], [job for job in range(1, count + 1) for _ in range(2)])
        self.assertEqual(self.links[2].call("LRANGE", "taken", 0, -1), replies[1::2])

    def test_a_node_without_its_files_catches_up_under_writes(self):
        link, away = self.links[0], self.nodes[2]
        away.kill(signal.SIGKILL)
        away.wipe()
        rounds = 0

        def write():
            nonlocal rounds
            rounds += 1
            self.pipeline(link, [("MSET", f"a{i}", rounds, f"b{i}", "v" * 1000) for i in range(1000)])
        write()
        away.start()
        self.cluster.wait_up()
        self.until(lambda: write() or "has left the cluster" in self.leader.log(), 120, self.cluster.logs)
        self.until(lambda: write() or self.cluster.is_placed(), 120, self.cluster.logs)
        self.leader.kill()
        self.cluster.wait_ok()
        self.assertEqual(self.link(away.standalone_port).call("MGET", "a0", "a999"), [b"%d" % rounds] * 2)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

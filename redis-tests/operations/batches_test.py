#!/usr/bin/env python3
"""Writes over several slots that want the same keys commit in batches, and each still runs once and as a whole. Those of one
pipeline overlap.

batches_test.py --server PATH [unittest's arguments]
"""
import concurrent.futures
import contextlib
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from paced_load import leader_ports, slot_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from shortcuts_test import KEYS, Shortcuts  # noqa: E402

# Its later calls depend on the first one's reply, and its job's key is not declared.
ADD_JOB = """local id = redis.call('INCR', KEYS[1])
redis.call('HSET', 'job:' .. id, 'by', ARGV[1])
redis.call('RPUSH', KEYS[2], id)
return id"""
CLIENTS = 18


class Batches(Shortcuts):
    lines = (*Shortcuts.lines, "cluster-weight 2")  # else a node whose maxmemory is lowered gives up its leads

    def clients(self, nodes=None):
        nodes = nodes or self.nodes
        links = [self.link(nodes[i % len(nodes)].standalone_port) for i in range(CLIENTS)]
        for link in links:
            link.socket.settimeout(60)
        return links

    def in_rounds(self, links, commands_of, round_count=12):
        """All send before any reads, so that they meet. Returns the last reply of each, round by round."""
        before = self.total("cluster_stats_transactions_batched")
        replies = []
        for _ in range(round_count):
            for number, link in enumerate(links):
                link.send(*commands_of(number))
            replies.append([[link.read_item() for _ in commands_of(number)][-1] for number, link in enumerate(links)])
        self.assertGreater(self.total("cluster_stats_transactions_batched"), before)
        return replies

    def assert_jobs_are_whole(self):
        link = self.links[0]
        count, ids = self.pipeline(link, [("MULTI",), ("GET", "id"), ("LRANGE", "jobs", 0, -1), ("EXEC",)])[-1]
        self.assertEqual(ids, [b"%d" % i for i in range(1, int(count) + 1)])
        self.assertEqual(link.call("EXISTS", *(b"job:" + each for each in ids)), len(ids))
        return len(ids)

    def test_each_script_gets_the_reply_of_its_own_run(self):
        rounds = self.in_rounds(self.clients(), lambda number: [("EVAL", ADD_JOB, 2, "id", "jobs", number)])
        self.assertEqual(self.assert_jobs_are_whole(), len(rounds) * CLIENTS)
        owners = self.pipeline(self.links[1], [("HGET", f"job:{job}", "by") for ids in rounds for job in ids])
        self.assertEqual(owners, [b"%d" % number for _ in rounds for number in range(CLIENTS)])

    def test_transactions_and_msets_of_the_same_keys_are_serial(self):
        def commands_of(number):
            if number % 2 == 0:
                return [("MSET", "a", 1000 * number, "b", 1000 * number, "c", 1000 * number)]
            return [("MULTI",), ("INCR", "c"), ("INCR", "a"), ("INCR", "b"), ("EXEC",)]
        for replies in self.in_rounds(self.clients(), commands_of):
            self.assertEqual(replies[::2], ["OK"] * (CLIENTS // 2))
            self.assertEqual([len(set(counts)) for counts in replies[1::2]], [1] * (CLIENTS // 2))
        self.assertEqual(len(set(self.links[0].call("MGET", "a", "b", "c"))), 1)

    def test_a_write_that_fails_or_uses_another_database_leaves_the_others_alone(self):
        links = self.clients()
        for link in links[::3]:
            link.call("SELECT", 1)
        failing = ("EVAL", "redis.call('GET', KEYS[1]) return redis.call('INCR', KEYS[2])", 2, "id", "jobs")
        self.links[0].call("EVAL", ADD_JOB, 2, "id", "jobs", "first")
        rounds = self.in_rounds(links, lambda number: [failing if number % 3 == 1 else ("EVAL", ADD_JOB, 2, "id", "jobs", 0)])
        self.assertEqual({"WRONGTYPE" in str(reply) for replies in rounds for reply in replies[1::3]}, {True})
        self.assertEqual(self.assert_jobs_are_whole(), 1 + len(rounds) * CLIENTS // 3)
        self.assertEqual(int(links[0].call("GET", "id")), len(rounds) * CLIENTS // 3)

    def test_a_full_node_refuses_each_and_keeps_no_half(self):
        links = self.clients()
        keys = [f"key:{i}" for i in range(30)]
        self.in_rounds(links, lambda _: [("MSET", *(word for key in keys for word in (key, "old")))], 4)
        self.nodes[1].call("CONFIG", "SET", "maxmemory", "100kb")
        for link in links:
            link.send(("MSET", *(word for key in keys for word in (key, "new"))))
        self.assertEqual({str(link.read_item())[:3] for link in links}, {"OOM"})
        self.assertEqual(self.links[0].call("MGET", *keys), [b"old"] * len(keys))

    def test_clients_that_leave_take_nothing_of_others_with_them(self):
        add = ("EVAL", ADD_JOB, 2, "id", "jobs", 0)
        stayers = self.clients()[:6]
        ids = []
        for _ in range(8):
            leavers = self.clients()
            for link in leavers + stayers:
                link.send(add)
            ids.append(stayers[0].read())
            for link in leavers:
                link.close()
            ids += [link.read() for link in stayers[1:]]
        self.assertEqual(len(set(ids)), len(ids))
        self.assertGreaterEqual(self.assert_jobs_are_whole(), max(ids))

    def test_through_a_failover_each_runs_once(self):
        def add_jobs(link):
            ids = []
            while len(ids) < 20 or self.nodes[2] in self.cluster.running():
                try:
                    ids.append(link.call("EVAL", ADD_JOB, 2, "id", "jobs", 0))
                except ReplyError as error:  # on a starved machine the failover may outlast the wait
                    self.assertRegex(str(error), "^(CLUSTERDOWN|TRYAGAIN) ")
            return ids
        with concurrent.futures.ThreadPoolExecutor(CLIENTS) as pool:
            results = pool.map(add_jobs, self.clients(self.nodes[:2]))
            try:
                self.until(lambda: self.total("cluster_stats_transactions_batched") > 50, 60)
            finally:
                self.nodes[2].kill()
            ids = sorted(job for each in results for job in each)
        self.assertEqual(ids, list(range(1, self.assert_jobs_are_whole() + 1)))


def group_of(number):
    return [f"{number}:{part}" for part in range(4)]


def set_group(number, value):
    return "MSET", *(word for key in group_of(number) for word in (key, value))


class Overlap(Shortcuts):
    def values_of(self, number):
        return set(self.links[0].call("MGET", *group_of(number)))

    def test_replies_keep_their_order_among_commands_of_every_kind(self):
        between = [([("NOSUCH",)], ["ERR"]), ([("MSET", "a", 1, "b")], ["ERR"]), ([("PING",)], ["PONG"]),
                   ([("SELECT", 1), set_group(0, "other"), ("SELECT", 0)], ["OK"] * 3),
                   ([("CLIENT", "REPLY", "SKIP"), set_group(-1, "silent")], []),
                   ([("MULTI",), set_group(-2, 1), ("EXEC",)], ["OK", "QUEUED", "['OK']"]),
                   ([("QUORUM", "k", "W", "all", *set_group(-3, 1)), ("WAIT", 2, 0)], ["OK", "2"])]
        for link in self.links:
            commands, expected = [], []
            for number, (others, replies) in enumerate(between * 3):
                commands += [set_group(number, "old"), set_group(100, number), *others, set_group(number, "new"),
                             ("UNLINK", *group_of(100)), ("APPEND", f"{number}:0", "er")]
                expected += ["OK", "OK", *replies, "OK", "4", "5"]
            link.send(*commands)
            self.assertEqual([str(link.read_item()).split()[0] for _ in expected], expected)
            self.assertEqual(self.values_of(0), {b"new", b"newer"})

    def test_a_write_that_waits_holds_up_only_those_of_its_keys(self):
        for order, overtakes in ("relaxed", True), ("strict", False):
            self.nodes[0].call("CONFIG", "SET", "pipeline-order", order)
            leaders = leader_ports(self.link(self.nodes[0].port))
            apart = {slot_of(key) // 1024: key for key in KEYS}.values()  # keys of one partition make no transaction
            near = [key for key in apart if leaders[slot_of(key)] != self.nodes[1].port]
            far = next(key for key in KEYS if leaders[slot_of(key)] == self.nodes[1].port)
            link = self.link(self.nodes[0].standalone_port)
            self.nodes[1].call("CLIENT", "PAUSE", 60_000, "WRITE")
            link.send(("MSET", far, order, near[0], order), ("MSET", near[1], order, near[2], order),
                      ("MSET", near[2], "last", near[3], "last"))
            self.until(lambda: b"transaction" in self.nodes[0].call("CLIENT", "LIST"), 60)
            if overtakes:
                self.until(lambda: self.links[0].call("GET", near[1]) == b"relaxed", 60)
            self.assertEqual(self.links[0].call("MGET", near[1], near[3]), [b"relaxed", None])
            self.nodes[1].call("CLIENT", "UNPAUSE")
            self.assertEqual([link.read() for _ in range(3)], ["OK"] * 3)
            self.assertEqual(self.links[0].call("DEL", near[3]), 1)

    def test_clients_that_leave_or_are_killed_leave_whole_writes_and_no_locks(self):
        for number in range(12):
            link = self.link(self.nodes[number % 3].standalone_port)
            client_id = link.call("CLIENT", "ID")
            link.send(*(set_group(each, number) for each in range(200)))
            link.read()
            if number % 2 == 0:
                self.links[number % 3].call("CLIENT", "KILL", "ID", client_id)
            link.close()
        self.assertEqual({len(self.values_of(number)) for number in range(200)}, {1})
        self.assertEqual(set(self.pipeline(self.links[1], [set_group(number, 0) for number in range(200)])), {"OK"})
        self.until(lambda: all(b"transaction" not in node.call("CLIENT", "LIST") for node in self.nodes), 60)

    def test_through_a_failover_each_reply_is_its_own(self):
        link, replies = self.links[0], []
        link.send(*(set_group(number, "set") for number in range(1500)))
        with contextlib.suppress(ConnectionError):  # at an unknown outcome
            while len(replies) < 1500:
                replies.append(link.read_item())
                if len(replies) == 50:
                    self.nodes[2].kill()
        self.links[0] = self.link(self.nodes[1].standalone_port)
        self.cluster.wait_ok()
        self.assertEqual([self.values_of(number) for number in range(len(replies))],
                         [{b"set" if reply == "OK" else None} for reply in replies])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

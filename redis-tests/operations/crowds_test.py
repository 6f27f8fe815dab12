#!/usr/bin/env python3
"""A crowd on the standalone port is only slowed, and who waits for a key holds up nobody else.

crowds_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from paced_load import leader_ports, slot_of  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from shortcuts_test import KEYS, Shortcuts  # noqa: E402

QUEUES = ("queue:critical", "queue:default", "queue:low")
CROWD = 600


class Crowds(Shortcuts):
    lines = ("cluster-partitions 16", "cluster-copy-lease-reads 0", "cluster-hot-key-reads 0")

    def crowd(self, nodes):
        links = [self.link(nodes[i % len(nodes)].standalone_port) for i in range(CROWD)]
        for link in links:
            link.socket.settimeout(120)
        return links

    def await_blocked(self, count):
        self.until(lambda: f"blocked_clients:{count}\r".encode() in self.links[0].call("INFO", "clients"), 120)

    def keys_of(self, node):
        leaders = leader_ports(self.link(self.nodes[0].port))
        return [key for key in KEYS if leaders[slot_of(key)] == node.port]

    def test_late_reads_do_not_become_transactions(self):
        keys = [f"item:{i}" for i in range(500)]
        self.links[0].call("MSET", *(word for key in keys for word in (key, key)))
        self.until(lambda: self.total("cluster_stats_transactions") == 1)
        links = self.crowd(self.nodes)
        for link in links:
            link.send(*[("MGET", *keys)] * 2)
        expected = [key.encode() for key in keys]
        self.assertEqual({link.read() == expected for link in links for _ in range(2)}, {True})
        self.assertLess(self.total("cluster_stats_transactions"), CROWD // 10)

    def test_a_crowd_of_writes_gets_no_error(self):
        links = self.crowd(self.nodes)
        for number, link in enumerate(links):
            link.send(("MSET", *(word for part in range(20) for word in (f"{number}:{part}", number))))
        self.assertEqual({link.read_item() for link in links}, {"OK"})
        self.assertEqual(self.links[0].call("DBSIZE"), 20 * CROWD)

    def test_workers_begin_to_wait_without_conflicts_and_get_a_job_each(self):
        links = self.crowd(self.nodes)
        first, workers = links[:12], links[12:CROWD // 2]
        for number, link in enumerate(first):
            link.send(("BRPOP", *QUEUES, 0))
            self.await_blocked(number + 1)
        for link in workers:
            link.send(("BRPOP", *QUEUES, 0))
        self.await_blocked(len(first) + len(workers))
        self.assertLess(self.total("cluster_stats_transaction_conflicts"), 20)
        self.links[0].call("LPUSH", QUEUES[1], *range(len(first) + len(workers)))
        self.assertEqual([int(link.read()[1]) for link in first], list(range(len(first))))
        self.assertEqual(len({link.read()[1] for link in workers}), len(workers))

    def test_a_wait_with_wrong_arguments_is_refused_beside_other_waiters(self):
        self.link(self.nodes[0].standalone_port).send(("BLPOP", *QUEUES, 0))
        self.await_blocked(1)
        link = self.link(self.nodes[0].standalone_port)
        link.call("SET", QUEUES[2] + ":text", "text")
        replies = self.pipeline(link, [("BLMPOP", 0, 2, *QUEUES[:2], "SIDEWAYS"), ("BLPOP", QUEUES[0], QUEUES[2] + ":text", 0)])
        self.assertEqual([str(reply).split()[0] for reply in replies], ["ERR", "WRONGTYPE"])

    def test_waiters_are_served_by_a_new_leader_that_does_not_know_them(self):
        queues = [self.keys_of(self.nodes[2])[0], self.keys_of(self.nodes[1])[0]]
        workers = [self.link(self.nodes[0].standalone_port) for _ in range(20)]
        for link in workers:
            link.socket.settimeout(60)
            link.send(("BRPOP", *queues, 0))
        self.await_blocked(len(workers))
        self.nodes[2].kill()
        self.links[1].call("LPUSH", queues[0], *range(len(workers)))
        self.assertEqual(len({link.read()[1] for link in workers}), len(workers))

    def test_who_waits_for_a_lock_holds_up_no_other_key_on_its_link(self):
        locked, other = self.keys_of(self.nodes[0])[:2]
        far = self.keys_of(self.nodes[1])[0]
        # The node has two threads, which take connections in turn.
        waiters, readers = ([self.link(self.nodes[2].standalone_port) for _ in range(2)] for _ in range(2))
        self.nodes[1].call("CLIENT", "PAUSE", 60_000, "WRITE")
        holder = self.link(self.nodes[0].standalone_port)
        holder.send(("EVAL", "redis.call('SET', KEYS[1], 'held') redis.call('GET', KEYS[1]) redis.call('SET', KEYS[2], 1)", 2,
                     locked, far))
        self.until(lambda: b"transaction" in self.nodes[0].call("CLIENT", "LIST"), 60)
        before = self.total("cluster_commands_forwarded", self.nodes[2:])
        for link in waiters:
            link.send(("APPEND", locked, "!"))
        self.until(lambda: self.total("cluster_commands_forwarded", self.nodes[2:]) == before + len(waiters))
        self.assertEqual({link.call("GET", other) for _ in range(300) for link in readers}, {None})
        self.nodes[1].call("CLIENT", "UNPAUSE")
        self.assertEqual([holder.read_item(), sorted(link.read_item() for link in waiters)], [None, [5, 6]])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

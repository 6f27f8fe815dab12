#!/usr/bin/env python3
"""CLIENT LIST and INFO say what a command waits for, and it goes on when that ends.

waits_test.py --server PATH [unittest's arguments]
"""
import os
import re
import select
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from shortcuts_test import Shortcuts  # noqa: E402


class Waits(Shortcuts):
    # A command from another thread does not wait for an old lock: it is sent back.
    threads = (1, 1, 1)

    def named(self, port):
        link = self.link(port)
        link.socket.settimeout(60)
        link.call("CLIENT", "SETNAME", "waiter")
        return link

    def await_wait(self, node, cause):
        def shown():
            return re.findall(rb"name=waiter .* wait=(\S+)", node.call("CLIENT", "LIST"))
        self.until(lambda: shown() == [cause.encode()], 30, lambda: str(shown()))

    def parked(self, node):
        counts = node.figures("INFO", "clients")["parked_clients"].split(",")
        return [count for count in counts if not count.endswith("=0")]

    def test_a_pause(self):
        waiter = self.named(self.leader.port)
        self.assertNotIn(b"wait=", waiter.call("CLIENT", "INFO"))
        self.leader.call("CLIENT", "PAUSE", 60_000, "WRITE")
        waiter.send(("SET", "k", 1))
        self.await_wait(self.leader, "pause")
        self.until(lambda: self.parked(self.leader) == ["pause=1"])
        self.leader.call("CLIENT", "UNPAUSE")
        self.assertEqual(waiter.read(), "OK")
        self.assertEqual(self.parked(self.leader), [])

    def test_the_lock_of_a_transaction(self):
        waiter, holder = self.named(self.leader.port), self.link(self.others[0].standalone_port)
        holder.send(("EVAL", "redis.call('INCR', 'k') redis.call('GET', 'other') while true do end", 0))

        def is_held_up():
            waiter.send(("GET", "k"))
            self.until(lambda: self.parked(self.leader) == ["lock=1"] or select.select([waiter.socket], [], [], 0)[0], 30)
            return not select.select([waiter.socket], [], [], 0)[0] or waiter.read()
        self.until(is_held_up, 30)
        self.await_wait(self.leader, "lock")
        self.others[0].call("CLIENT", "KILL", "LADDR", f"127.0.0.1:{self.others[0].standalone_port}")
        self.assertIsNone(waiter.read())

    def test_another_node(self):
        waiter = self.named(self.others[0].standalone_port)
        self.leader.call("CLIENT", "PAUSE", 60_000, "WRITE")
        waiter.send(("SET", "k", 1))
        self.await_wait(self.others[0], "other-node")
        self.leader.call("CLIENT", "UNPAUSE")
        self.assertEqual(waiter.read(), "OK")


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

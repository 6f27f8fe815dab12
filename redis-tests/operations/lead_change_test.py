#!/usr/bin/env python3
"""Clients whose slot map is out of date, because leads have moved: their reads and blocked commands.

lead_change_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402


class LeadChange(MovingLeads):
    def test_readonly_at_a_former_leader_is_fresh_and_works_without_the_others(self):
        for former in self.nodes[:2]:
            key = self.key_of(former)
            reader = self.link(former.port)
            reader.call("READONLY")
            self.rest(former)
            writer = self.link(self.leader(key).port)
            for i in range(100):
                writer.call("SET", key, i)
                self.assertEqual(reader.call("GET", key), b"%d" % i)
            others = [node for node in self.nodes if node is not former]
            for node in others:
                node.process.send_signal(signal.SIGSTOP)
            self.assertEqual(reader.call("GET", key), b"99")
            for node in others:
                node.process.send_signal(signal.SIGCONT)
            self.resume(former)

    def test_blocked_clients_are_sent_to_the_next_leader(self):
        for former in self.nodes[:2]:
            key, stream = self.key_of(former), self.key_of(former, "stream")
            former.call("XGROUP", "CREATE", stream, "g", "$", "MKSTREAM")
            commands = [(key, "BLPOP", key, 0), (key, "BZPOPMIN", key, 1000),
                        (stream, "XREADGROUP", "GROUP", "g", "c", "BLOCK", 0, "STREAMS", stream, ">")]
            links = [self.link(former.port) for _ in commands]
            for link, words in zip(links, commands):
                link.send(words[1:], ("ECHO", "next"))
            self.until(lambda node=former: node.figures("INFO", "clients")["blocked_clients"] == "3")
            self.rest(former)
            for link, words in zip(links, commands):
                with self.assertRaisesRegex(ReplyError, f"^MOVED .*:{self.leader(words[0]).port}$"):
                    link.read()
                self.assertEqual(link.read(), b"next")
            self.resume(former)


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

#!/usr/bin/env python3
"""With cluster-forward yes, a connection's scripts, watches and blocked commands behave as at a single server.

forwarded_session_test.py --server PATH [unittest's arguments]
"""
import hashlib
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from moving_leads import MovingLeads  # noqa: E402
from server_under_test import take_flags  # noqa: E402


def script(number):
    text = f"return redis.call('INCRBY', KEYS[1], {number})"
    return text, hashlib.sha1(text.encode()).hexdigest().encode()


class ForwardedSession(MovingLeads):
    lines = (*MovingLeads.lines, "cluster-forward yes")

    def test_a_script_that_a_connection_has_sent_runs_on_any_key(self):
        for number, node in enumerate(self.nodes):
            link, keys = self.link(node.port), [self.key_of(other, f"of{number}") for other in self.nodes]
            away = keys[number - 1]
            (loaded, sha), (evaluated, other_sha), (queued, third_sha) = (script(10 * number + i) for i in range(3))
            told = self.replies(link, ("SCRIPT", "LOAD", loaded), *[("EVALSHA", sha, 1, key) for key in keys])
            self.assertEqual(told, [sha, *[10 * number] * 3])
            told = self.replies(link, ("EVAL", evaluated, 1, away), *[("EVALSHA", other_sha, 1, key) for key in keys])
            self.assertEqual([type(reply) for reply in told], [int] * 4, told)
            told = self.replies(link, ("MULTI",), ("SCRIPT", "LOAD", queued), ("EVALSHA", sha, 1, away), ("EXEC",),
                                ("SCRIPT", "EXISTS", third_sha), *[("EVALSHA", third_sha, 1, key) for key in keys])
            self.assertEqual([type(reply) for reply in (told[3][1], *told[5:])], [int] * 4, told)
            self.assertEqual(told[4], [1])
            self.assertRegex(str(self.replies(link, ("SCRIPT", "FLUSH"), ("EVALSHA", sha, 1, away))[1]), "^NOSCRIPT")

        link, away = self.link(self.nodes[0].port), self.key_of(self.nodes[1], "acl")
        text, sha = script(100)
        link.call("SCRIPT", "LOAD", text)
        link.call("ACL", "SETUSER", "few", "on", "nopass", "~*", "+evalsha", "+incrby")
        self.until(lambda: b"few" in self.nodes[1].call("ACL", "USERS"))
        told = self.replies(link, ("AUTH", "few", "x"), ("EVALSHA", sha, 1, away), ("EVAL", text, 1, away))
        self.assertEqual(told[1], 100)
        self.assertRegex(str(told[2]), "^NOPERM")

    def test_a_function_runs_on_any_key_as_soon_as_it_is_loaded(self):
        link, keys = self.link(self.nodes[0].port), [self.key_of(node) for node in self.nodes]
        for i in range(3):
            library = f"#!lua name=one\nredis.register_function('f', function() return {i} end)"
            told = self.replies(link, ("FUNCTION", "LOAD", "REPLACE", library), *[("FCALL", "f", 1, key) for key in keys])
            self.assertEqual(told, [b"one", i, i, i])

    def test_exec_is_nil_when_the_watched_key_has_moved_and_blocked_clients_wait_on(self):
        first = self.nodes[0]
        key = self.key_of(first)
        once, twice, waiting = ([self.link(node.port) for node in self.nodes] for _ in range(3))
        for link in once + twice:
            self.assertEqual(link.call("WATCH", key), "OK")
        for link in waiting:
            link.send(("BLPOP", f"{{{key}}}queue", 0), ("ECHO", "next"))
        self.until(lambda: first.figures("INFO", "clients")["blocked_clients"] == "3")
        self.rest(first)
        for link in twice:
            self.assertEqual(link.call("WATCH", f"{{{key}}}other"), "OK")
        for link in once + twice:
            self.assertEqual(self.replies(link, ("MULTI",), ("SET", key, 1), ("EXEC",)), ["OK", "QUEUED", None])
            self.assertEqual(self.replies(link, ("WATCH", key), ("MULTI",), ("GET", key), ("EXEC",))[-1], [None])
        first.call("RPUSH", f"{{{key}}}queue", "job", "job", "job")
        for link in waiting:
            self.assertEqual([link.read()[1], link.read()], [b"job", b"next"])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

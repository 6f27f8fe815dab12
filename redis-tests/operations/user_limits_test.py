#!/usr/bin/env python3
"""The limits of ACL users: requests and bytes a second, and connections; with threads and in a cluster.

user_limits_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from pool_case import PoolCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402


def outcome(link):
    try:
        return link.read()
    except ReplyError as error:
        return str(error).split()[0]


class Limits:
    def user(self, name, *limits, count=1):
        self.admin.call("ACL", "SETUSER", name, "on", ">secret", "~*", "+@all", *limits)
        links = [self.link(self.port) for _ in range(count)]
        for link in links:
            link.call("AUTH", name, "secret")
        return links

    def usage(self, name):
        users = self.admin.call("ACL", "USAGE")
        figures = users[users.index(name.encode()) + 1]
        return dict(zip(figures[::2], figures[1::2]))

    def check_requests_wait_in_order(self):
        links = self.user("waiter", "max-requests=1000", count=5)
        began = time.monotonic()
        for number, link in enumerate(links):
            link.send(*[("INCR", f"counter{number}")] * 500)
        for link in links:
            self.assertEqual([link.read() for _ in range(500)], list(range(1, 501)))
        self.assertGreater(time.monotonic() - began, 1.4)  # 1,000 are a burst
        self.assertGreater(self.usage("waiter")[b"limit-waits"], 0)

    def check_others_are_served_and_a_raised_limit_counts_at_once(self):
        slow, doomed = self.user("slow", "max-requests=1", count=2)
        slow.send(*[("INCR", "slow")] * 1000)
        doomed.send(*[("PING",)] * 1000)
        self.until(lambda: self.usage("slow")[b"limit-waits"] > 1)
        self.assertLess(int(self.admin.call("GET", "slow") or 0), 100)
        doomed.close()
        self.admin.call("ACL", "SETUSER", "slow", "max-requests=0")
        self.assertEqual([slow.read() for _ in range(1000)][-1], 1000)

    def check_a_user_may_be_deleted_while_it_waits(self):
        link, = self.user("gone", "max-requests=1")
        link.send(*[("PING",)] * 1000)
        self.until(lambda: self.usage("gone")[b"limit-waits"] > 0)
        self.assertEqual(self.admin.call("ACL", "DELUSER", "gone"), 1)
        with self.assertRaises(OSError):
            for _ in range(1000):
                link.read()

    def check_bytes_count_both_ways(self):
        link, = self.user("large", "max-bytes=1mb")
        began = time.monotonic()
        link.call("SET", "large", "v" * (1 << 20))
        for _ in range(3):
            link.call("GET", "large")
        self.assertGreater(time.monotonic() - began, 1.5)

    def check_refused_requests_change_nothing(self):
        link, = self.user("refused", "max-requests=50", "over-limit=refuse")
        link.send(*[("INCR", "refused")] * 2000)
        replies = [outcome(link) for _ in range(2000)]
        served = [reply for reply in replies if reply != "LIMIT"]
        self.assertIn(len(served), range(40, 1000))
        self.assertEqual(int(self.admin.call("GET", "refused")), served[-1])
        self.assertEqual(self.usage("refused")[b"limit-refusals"], 2000 - len(served))
        # If the first gets in, it runs whole, and spends the allowance of ten seconds.
        link.send(*[("MULTI",), *[("INCR", "queued")] * 500, ("EXEC",)] * 2)
        first, second = [outcome(link) for _ in range(2 * 502)][501::502]
        self.assertIn("EXECABORT", (first, second))
        committed = sum(isinstance(reply, list) for reply in (first, second))
        self.assertEqual(int(self.admin.call("GET", "queued") or 0), 500 * committed)

    def check_connections(self):
        first, _ = self.user("few", "max-connections=2", count=2)
        third = self.link(self.port)

        def may_log_in():
            third.send(("AUTH", "few", "secret"))
            return outcome(third) == "OK"
        self.assertFalse(may_log_in())
        self.assertEqual(first.call("AUTH", "few", "secret"), "OK")
        first.close()
        self.until(may_log_in)
        self.assertEqual(third.call("PING"), "PONG")

    def check_rules(self):
        self.user("shown", "max-bytes=1kb", "over-limit=refuse", count=0)
        self.assertEqual(self.admin.call("ACL", "GETUSER", "shown")[-2:], [b"limits", b"max-bytes=1024 over-limit=refuse"])
        self.assertTrue(any(b" max-bytes=1024 over-limit=refuse " in line for line in self.admin.call("ACL", "LIST")))
        for rule in ("max-requests=-1", "max-requests=", "max-bytes=much", "over-limit=drop"):
            with self.assertRaisesRegex(ReplyError, "A limit takes a number"):
                self.admin.call("ACL", "SETUSER", "shown", rule)
        self.admin.call("ACL", "SETUSER", "shown", "reset")
        self.assertNotIn(b"limits", self.admin.call("ACL", "GETUSER", "shown"))

    def test_limits(self):
        self.port = self.start()
        self.admin = self.link(self.port)
        for name in sorted(name for name in dir(Limits) if name.startswith("check_")):
            with self.subTest(name):
                getattr(self, name)()


class Threads(Limits, PoolCase):
    def start(self):
        return self.single("threads 3").port


class Cluster(Limits, PoolCase):
    def start(self):
        return self.start_cluster()[0]


if __name__ == "__main__":
    PoolCase.server = os.path.abspath((take_flags(sys.argv, "--server") or [PoolCase.server])[0])
    side_by_side.main()

#!/usr/bin/env python3
"""log-audit: failed logins and administrative commands in the log. secrets_test.py looks for passwords in these lines.

audit_test.py --server PATH [unittest's arguments]
"""
import os
import re
import signal
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client  # noqa: E402
from replicas import Node, await_that  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"


class OneServer(unittest.TestCase):
    def start(self):
        """Returns the port, and a function that reads the log."""
        node = Node(SERVER, "--threads", "2", "--loglevel", "warning", "--log-audit", "logins", "admin")
        self.addCleanup(node.end)
        node.start()
        return node.port, node.told

    def setUp(self):
        port, self.log = self.start()
        self.link = Client(port, 30)
        self.addCleanup(self.link.close)
        self.address = self.link.call("CLIENT", "INFO").split()[1].decode()

    def audit(self, *commands):
        self.link.send(*(command.split(" ") for command in commands))
        for _ in commands:
            self.link.read_item()
        return re.findall(f"Audit: {self.address} (.*)", self.log())

    def test_each_change_has_one_line_and_reads_have_none(self):
        lines = self.audit("CONFIG SET timeout 600 masterauth hush", "CONFIG GET timeout", "SET k v", "INFO", "SLOWLOG GET",
                           "ACL SETUSER ops on >hush +@all", "AUTH ops hush", "CONFIG SET masterauht hush", "MULTI", "FLUSHALL",
                           "EXEC", "ACL DELUSER a\r\nb", "CONFIG SET log-audit none", "FLUSHALL", "AUTH ops wrong")
        self.assertEqual(lines, ['user="default" db=0 ran config|set "timeout" "600" "masterauth" (redacted)',
                                 'user="default" db=0 ran acl|setuser "ops" "on" (redacted) "+@all"',
                                 'user="ops" db=0 failed config|set', 'user="ops" db=0 ran flushall',
                                 r'user="ops" db=0 ran acl|deluser "a\r\nb"',
                                 'user="ops" db=0 ran config|set "log-audit" "none"'])

    def test_what_a_scrape_of_the_metrics_asks_has_no_line(self):
        self.assertEqual(self.audit("POOL STATS", "POOL PREFIXES COUNT 20", "POOL CURVE", "POOL LIST", "LATENCY HISTOGRAM",
                                    "LATENCY LATEST", "SLOWLOG LEN", "CLIENT LIST", "HOTKEYS GET", "ROLE", "LASTSAVE"), [])

    def test_a_flush_by_a_script_is_its_callers(self):
        self.assertEqual(self.audit("EVAL redis.call('FLUSHDB') 0"), ['user="default" db=0 ran flushdb'])

    def test_a_deletion_by_pattern_is_one_line(self):
        self.assertEqual(self.audit("SET page:1 v", "DELMATCH page:*", "ACL USAGE"),
                         ['user="default" db=0 ran delmatch (redacted)'])

    def test_a_shutdown_is_logged_before_the_end(self):
        self.link.send(("SHUTDOWN", "NOSAVE"))
        await_that(lambda: 'ran shutdown "NOSAVE"' in self.log(), self.log)

    def test_failed_logins_are_logged_or_counted(self):
        began = time.monotonic()
        self.assertEqual(self.audit("ACL SETUSER ops on >hush", "HELLO 2 AUTH ops wrong", "AUTH hush ops")[1:],
                         ['user="ops" login failed', "user=(unknown) login failed"])
        lines = self.audit(*["AUTH ops wrong"] * 500)
        self.assertLessEqual(len(lines), 1 + 10 * (time.monotonic() - began + 2))
        await_that(lambda: any("were not logged" in line for line in self.audit("AUTH ops wrong")), self.log)


class StandalonePort(OneServer):
    def start(self):
        cluster = self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 8", "log-audit logins admin"))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        return cluster.nodes[1].standalone_port, cluster.nodes[1].log

    def test_a_client_that_leaves_early_is_logged_too(self):
        for node in self.cluster.nodes[::2]:
            node.process.send_signal(signal.SIGSTOP)
        self.link.send(("FLUSHALL",))
        other = Client(self.cluster.nodes[1].port, 30)
        self.addCleanup(other.close)
        await_that(lambda: b"cmd=flushall" in other.call("CLIENT", "LIST"), self.log)
        other.call("CLIENT", "KILL", self.address.removeprefix("addr="))
        await_that(lambda: "abandoned flushall" in self.log(), self.log)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(warnings="ignore")

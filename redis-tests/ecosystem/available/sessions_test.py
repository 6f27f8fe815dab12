#!/usr/bin/env python3
"""The session stores of Express, Django and PHP on available keys, on both sides of a cut.

sessions_test.py --server PATH [unittest's arguments]

Without the right to make network namespaces it ends with status 77.
"""
import os
import subprocess
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, ".."), os.path.join(HERE, "..", "..", "support")]
from cluster_under_test import ADDRESSES, Cluster  # noqa: E402
from libraries import LibraryTest, modules, need_modules, npm_ci  # noqa: E402
from network_hosts import Hosts, ip, run_in_own_network  # noqa: E402
from replicas import await_that  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SERVER = "torc-server"
LINES = ("cluster-partitions 16", "cluster-available-prefix sess: :1:django.contrib.sessions PHPREDIS_SESSION:",
         "cluster-available-conditions yes", "write-copies all")
LINKS_OF_LAST = ((0, 2), (2, 0), (1, 2), (2, 1))


class Sessions(LibraryTest):
    @classmethod
    def setUpClass(cls):
        cls.hosts = Hosts(3)
        cls.addClassCleanup(cls.hosts.close)

    def setUp(self):
        self.cluster = Cluster(SERVER, 3, LINES, hosts=self.hosts)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.cluster.wait_placed()

    def check(self, program, script):
        nodes = self.cluster.nodes

        def visit(side, visits, *session):
            port = nodes[side].port
            told = subprocess.check_output([program, os.path.join(HERE, script), ADDRESSES[port], str(port), *session],
                                           text=True, timeout=60, env={**os.environ, "NODE_PATH": modules()}).split()
            self.assertEqual(told[1:], [str(visits)])
            return told[0]

        def held(node):
            return {key: node.call("GET", key) for key in node.call("CLUSTER", "SCANAVAILABLE", 0)[1]}

        old = visit(0, 1)
        for link in LINKS_OF_LAST:
            self.hosts.cut(*link)
        await_that(lambda: all(node.figures("INFO")["available_all_nodes_reached"] == "0" for node in nodes), self.cluster.logs)
        visit(2, 2, old)
        new = {side: visit(side, 1) for side in (0, 2)}
        for link in LINKS_OF_LAST:
            self.hosts.heal(*link)
        await_that(lambda: held(nodes[0]) == held(nodes[2]), self.cluster.logs)
        visit(0, 3, old)
        visit(0, 2, new[2])
        visit(2, 2, new[0])

    def test_express(self):
        need_modules()
        self.check("node", "visit.js")

    def test_django(self):
        self.check(self.python_with("django_redis", "python3-django-redis"), "visit.py")

    def test_php(self):
        self.check(self.php_with("phpredis", "new Redis();", "php-redis"), "visit.php")


if __name__ == "__main__":
    npm_ci()  # while the registry can be reached
    if not run_in_own_network():
        print("no network namespaces here")
        sys.exit(77)
    ip("link", "set", "lo", "up")
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

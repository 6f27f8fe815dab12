#!/usr/bin/env python3
"""Each command's HELP is the same on a cluster's standalone port as on one server.

help_test.py --server PATH [unittest's arguments]
"""
import os
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from linked_case import LinkedCase  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"


class Help(LinkedCase):
    def test_the_standalone_port_has_every_help_text(self):
        server, cluster = Server(SERVER), StandaloneCluster(SERVER)
        self.addCleanup(server.stop)
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        one, ours = self.link(server.port), self.link(cluster.nodes[0].standalone_port)
        names = [name.decode() for name in one.call("COMMAND", "LIST") if name.endswith(b"|help")]
        self.assertGreater(len(names), 10)
        for name in names:
            with self.subTest(name):
                for link in (one, ours):
                    link.send(name.split("|"))
                self.assertEqual(str(ours.read_item()), str(one.read_item()))


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

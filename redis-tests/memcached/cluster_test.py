#!/usr/bin/env python3
"""memcached-port in a cluster: client libraries through a failover, and a backup.

cluster_test.py --server PATH [unittest's arguments]
"""
import os
import shutil
import subprocess
import sys
import unittest

from wire import MemcachedCluster, WireCase

from replicas import await_that
from server_under_test import take_flags

SERVER = "torc-server"
HERE = os.path.dirname(os.path.abspath(__file__))
BACKUP = os.path.join(HERE, "..", "..", "utils", "backup")
# Each program, with a command that succeeds if its libraries are installed.
PROGRAMS = {
    "python_clients.py": ("/usr/bin/python3", "-c", "import django, pylibmc, pymemcache"),
    "ruby_clients.rb": ("ruby", "-e", "require 'dalli'; require 'active_support'"),
    "php_client.php": ("php", "-r", "new Memcached();"),
}
KEYS = [b"key:%d" % i for i in range(40)]
WRITE_ALL = b"".join(b"ms %s 1 F%d c\r\nv\r\n" % (key, i) for i, key in enumerate(KEYS))
READ_ALL = b"gets %s\r\n" % b" ".join(KEYS)


def succeeds(command):
    return shutil.which(command[0]) and subprocess.run(command, capture_output=True, check=False).returncode == 0


class InCluster(WireCase):
    def setUp(self):
        self.cluster = MemcachedCluster(SERVER)
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes

    def run_programs(self, phase, nodes):
        for name, probe in PROGRAMS.items():
            with self.subTest(program=name, phase=phase):
                if not succeeds(probe):
                    self.skipTest("its libraries are not installed")
                ran = subprocess.run([probe[0], os.path.join(HERE, "clients", name), phase,
                                      *(f"127.0.0.1:{node.memcached_port}" for node in nodes)],
                                     capture_output=True, text=True, timeout=120, check=False)
                self.assertEqual(ran.returncode, 0, ran.stdout + ran.stderr)

    def test_client_libraries_find_all_at_the_nodes_that_are_left(self):
        self.cluster.start_placed()
        self.run_programs("write", self.nodes)
        wire = self.wire(self.nodes[0].memcached_port)
        wire.ask(WRITE_ALL)
        expected = wire.ask(READ_ALL)
        self.nodes[2].kill()
        await_that(lambda: wire.ask(READ_ALL) == expected, self.cluster.logs)
        self.run_programs("read", self.nodes[:2])

    def test_a_backup_keeps_flags_and_cas_and_any_node_flushes_all(self):
        self.cluster.start_placed()
        wire, other = (self.wire(node.memcached_port) for node in self.nodes[1:])
        wire.ask(WRITE_ALL)
        expected = other.ask(READ_ALL)
        self.assertEqual(expected.count(b"VALUE"), len(KEYS))
        for node in self.nodes:
            stats = self.wire(node.memcached_port).stats()
            self.assertEqual((stats["pid"], stats["curr_items"]), (str(node.process.pid), str(len(KEYS))))
        address, folder = f"127.0.0.1:{self.nodes[0].port}", os.path.join(self.cluster.folder, "backup")
        subprocess.run([BACKUP, "save", address, folder], check=True, capture_output=True)
        self.assertEqual(other.ask(b"flush_all\r\n" + READ_ALL), b"OK\r\nEND\r\n")
        subprocess.run([BACKUP, "restore", folder, address, "--server", SERVER], check=True, capture_output=True)
        self.assertEqual(wire.ask(READ_ALL), expected)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

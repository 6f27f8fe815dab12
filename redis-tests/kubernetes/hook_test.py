#!/usr/bin/env python3
"""How torc-pod logs in to its server while the Secret changes, without Kubernetes.

hook_test.py --server PATH [unittest's arguments]
"""
import io
import os
import shutil
import sys
import tempfile
import types
import unittest
from contextlib import redirect_stdout

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "support"), os.path.join(HERE, "..", "..", "utils", "lib")]
from copying.link import Address, Login  # noqa: E402
from image import ROOT  # noqa: E402
from operating.node import Node  # noqa: E402
from sandbox import read, write  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402

SERVER = None


class HookTest(unittest.TestCase):
    def start(self, secret):
        """A server, and the files that its container has."""
        folder = tempfile.mkdtemp(prefix="hook_test_")
        self.addCleanup(shutil.rmtree, folder)
        pod = self.pod = types.ModuleType("pod")
        exec(read(f"{ROOT}/utils/package/container/pod"), pod.__dict__)
        pod.SECRET, pod.SECRET_AT_START = (write(f"{folder}/{name}", secret) for name in ("now", "at-start"))
        server = Server(SERVER, "--include", pod.SECRET)
        self.addCleanup(server.stop)
        pod.ADDRESS, pod.TLS, pod.SERVICES_S = Address("127.0.0.1", server.port), f"{folder}/no-tls", 0

    def set_password(self, old, new):
        Node(self.pod.ADDRESS, Login(password=old)).ask("CONFIG", "SET", "requirepass", new)

    def assert_logs_in(self):
        self.assertEqual(Node(self.pod.ADDRESS, self.pod.login()).ask("PING"), "PONG")

    def test_it_logs_in_whatever_becomes_of_the_secret(self):
        self.start('requirepass "the old one"\n')
        for secret in ("requirepass new\n", "", 'requirepass "unbalanced\n', "requirepass\n"):
            with self.subTest(secret):
                write(self.pod.SECRET, secret)
                self.assert_logs_in()
        os.remove(self.pod.SECRET)
        self.assert_logs_in()

    def test_it_logs_in_when_the_secret_gets_its_first_password(self):
        self.start("")
        write(self.pod.SECRET, "requirepass new\n")
        self.assert_logs_in()

    def test_it_follows_a_server_that_takes_the_new_password_while_it_runs(self):
        self.start("requirepass old\n")
        write(self.pod.SECRET, "requirepass new\n")
        self.assert_logs_in()
        self.set_password("old", "new")
        self.assert_logs_in()

    def test_it_logs_in_under_a_manifest_that_mounts_the_secret_once(self):
        self.start("requirepass old\n")
        os.remove(self.pod.SECRET_AT_START)
        self.assert_logs_in()

    def test_a_restart_that_cannot_log_in_says_so(self):
        self.start("requirepass old\n")
        self.set_password("old", "unknown")
        with redirect_stdout(io.StringIO()) as log:
            self.pod.wait_until_dispensable()
        self.assertIn("WRONGPASS", log.getvalue())


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

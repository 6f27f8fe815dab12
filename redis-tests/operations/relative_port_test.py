#!/usr/bin/env python3
"""http-port +N: the port follows `port`, and is written back as it was given.

relative_port_test.py --server PATH [unittest's arguments]
"""
import http.client
import os
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, Cluster, ReplyError  # noqa: E402
from free_ports import node_ports  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SERVER = ""


def is_live(port: int) -> bool:
    link = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
    try:
        link.request("GET", "/livez")
        return link.getresponse().status == 200
    except ConnectionRefusedError:
        return False
    finally:
        link.close()


class RelativePort(unittest.TestCase):
    def test_it_follows_the_port_and_is_rewritten(self) -> None:
        port = node_ports(4)
        cluster = Cluster(SERVER, 0, ["cluster-enabled no", "http-port +1"], (1,), has_list=False)
        self.addCleanup(cluster.stop)
        cluster.add(port).start()
        cluster.wait_up()
        client = Client(port, 60)
        self.addCleanup(client.close)
        self.assertTrue(is_live(port + 1))
        client.call("CONFIG", "SET", "port", port + 2)
        self.assertEqual([is_live(port + 1), is_live(port + 3)], [False, True])
        for value in ("+65535", "+65536", "+0", "+", "-1", "++1", "65536"):
            with self.subTest(value), self.assertRaises(ReplyError):
                client.call("CONFIG", "SET", "http-port", value)
        self.assertTrue(is_live(port + 3))
        self.assertEqual(client.call("CONFIG", "GET", "http-port"), [b"http-port", b"+1"])
        client.call("CONFIG", "REWRITE")
        with open(cluster.config, encoding="utf-8") as file:
            self.assertRegex(file.read(), r'\nhttp-port "?\+1"?\n')

    def test_one_that_stays_closed_is_named(self) -> None:
        for line, port in (("http-port", 0), ("standalone-port", 0), ("sentinel-port", 0),
                           ("standalone-tls-port", node_ports(1))):
            with self.subTest(line), tempfile.TemporaryDirectory(prefix="torc-port-") as folder:
                done = subprocess.run([SERVER, "--check-config", "--port", str(port), "--unixsocket", "socket",
                                       f"--{line}", "+1"],
                                      cwd=folder, text=True, capture_output=True, timeout=60, check=False)
                self.assertIn(f"{line} has no effect", done.stdout + done.stderr)

    def test_a_port_that_cannot_be_opened_stops_the_start(self) -> None:
        colliding = ["--http-port", "+1", "--cluster-enabled", "yes", "--standalone-port", "+1"]
        for words, cause in ((["--http-port", "+65535"], "more than 65535"), (colliding, "ports of their own")):
            with self.subTest(cause), tempfile.TemporaryDirectory(prefix="torc-port-") as folder:
                done = subprocess.run([SERVER, "--bind", "127.0.0.1", "--port", str(node_ports(2)), *words], cwd=folder,
                                      text=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=60, check=False)
                self.assertEqual(done.returncode, 1)
                self.assertIn(cause, done.stdout)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

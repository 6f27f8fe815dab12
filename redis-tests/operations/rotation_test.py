#!/usr/bin/env python3
"""The recipes of conf/manual/SECURITY.md for changing secrets, while a client writes and reads.

rotation_test.py --server PATH [unittest's arguments]
"""
import concurrent.futures
import contextlib
import os
import pathlib
import re
import shutil
import signal
import ssl
import sys
import threading

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "cluster"), os.path.join(HERE, "..", "..", "utils", "lib")]
import cache_case  # noqa: E402
from certificates import Certificates  # noqa: E402
from copying.link import Address, Link, Login, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from probes import get, says_yes  # noqa: E402

KEYS = 50
CACHE = ("cluster-durability none", "cluster-copies 2", "cluster-on-quorum-loss best-copy")


class Rotation(cache_case.CacheTest):
    login = Login()

    def begin(self, *options):
        self.turn = threading.Lock()  # held by the client for each of its connections
        self.rounds = 0
        self.writer = None
        self.serving = list(self.nodes)
        for node in self.nodes:
            node.entrance = free_port()
            node.options += ["--standalone-tls-port" if self.login.tls else "--standalone-port", str(node.entrance)]
            node.start(*options)
        self.wait(lambda: all(says_yes(node, "/readyz") and says_yes(node, "/stopz") for node in self.nodes))

    def ask(self, node, *words, login=None):
        with contextlib.closing(Link(Address("127.0.0.1", node.port), login or Login(password=self.login.password))) as link:
            return link.ask(*words)

    def write(self, is_over):
        while not is_over.wait(0.02):
            with self.turn:
                node = self.serving[self.rounds % len(self.serving)]
                with contextlib.closing(Link(Address("127.0.0.1", node.entrance), self.login)) as link:
                    self.assertEqual([link.ask("INCR", f"count:{i}") for i in range(KEYS)], [self.rounds + 1] * KEYS)
                self.rounds += 1

    def serve_everywhere(self):
        wanted = self.rounds + len(self.nodes) + 1
        self.wait(lambda: self.writer is None or self.writer.done() or self.rounds >= wanted)

    @contextlib.contextmanager
    def load(self):
        """A client that connects to one node after the other, and never retries."""
        is_over = threading.Event()
        with concurrent.futures.ThreadPoolExecutor(1) as pool:
            self.writer = pool.submit(self.write, is_over)
            try:
                self.serve_everywhere()
                yield
            finally:
                is_over.set()
                self.writer.result()

    def on_each(self, *words):
        for node in self.nodes:
            self.assertEqual(self.ask(node, *words), "OK")
            self.serve_everywhere()

    def roll(self, nodes, *options):
        for node in nodes:
            self.wait(lambda: says_yes(node, "/stopz"))
            with self.turn:
                self.serving.remove(node)
            node.kill(signal.SIGTERM)
            node.start(*options)
            self.wait(lambda: says_yes(node, "/readyz"))
            self.serving.append(node)
            self.serve_everywhere()


class Secret(Rotation):
    def seeds(self):
        """A cursor of CLUSTERSCAN begins with a tag of its node's hash seed."""
        client, tags = self.client(), {}
        for name in range(30):
            for i in range(40):
                client.call("SET", f"{{{name}}}{i}", 1, key=str(name))
            slot = self.nodes[0].call("CLUSTER", "KEYSLOT", name)
            cursor = self.nodes[0].call("CLUSTERSCAN", 0, "SLOT", slot)[0]
            tags[client.where[cursor]] = client.call("CLUSTERSCAN", cursor, "SLOT", slot, "COUNT", 1)[0].split(b"-")[0]
        self.assertNotIn(b"0", tags.values())
        return set(tags.values())

    def test_by_commands_with_disks(self):
        self.make()
        self.begin("--cluster-secret", "old")
        seeds = self.seeds()
        with self.load():
            with self.assertRaisesRegex(ReplyError, "would cut this node off"):
                self.ask(self.nodes[0], "CONFIG", "SET", "cluster-secret", "new")
            self.on_each("CONFIG", "SET", "cluster-secret-accepted", "new")
            self.on_each("CONFIG", "SET", "cluster-secret", "new", "cluster-secret-accepted", "old")
            self.on_each("CONFIG", "SET", "cluster-secret-accepted", "")
            self.roll(self.nodes[:1], "--cluster-secret", "new")
        self.wait_whole()
        self.assertEqual(self.seeds(), seeds)
        self.assertFalse(self.logged("does not speak as this cluster does"))
        stranger = self.cluster.add()
        stranger.start("--cluster-secret", "old")
        self.wait(lambda: "'cluster-secret-accepted'" in stranger.log())

    def test_by_restarts_without_disks(self):
        self.make(*CACHE)
        self.begin("--cluster-secret", "old")
        seeds = self.seeds()
        with self.load():
            self.roll(self.nodes, "--cluster-secret", "old", "--cluster-secret-accepted", "new")
            self.roll(self.nodes, "--cluster-secret", "new", "--cluster-secret-accepted", "old")
            self.roll(self.nodes, "--cluster-secret", "new")
        self.assertEqual(self.seeds(), seeds)
        self.assertFalse(self.logged("without the cluster's hash seed"))

    def test_a_node_that_goes_ahead_alone_is_told_why_and_can_go_back(self):
        self.make(*CACHE, "cluster-secret old")
        self.start()
        node = self.nodes[0]
        self.ask(node, "CONFIG", "SET", "cluster-secret-accepted", "new")
        self.ask(node, "CONFIG", "SET", "cluster-secret", "new", "cluster-secret-accepted", "old")
        self.wait(lambda: all("'cluster-secret-accepted'" in each.log() for each in self.nodes))
        self.ask(node, "CONFIG", "SET", "cluster-secret", "old", "cluster-secret-accepted", "new")
        self.wait_whole()
        self.check(self.client())


class Password(Rotation):
    login = Login(password="first")

    def accepted(self):
        def accepts(node, password):
            with contextlib.suppress(ReplyError):
                return self.ask(node, "PING", login=Login(password=password))
        return [[word for word in ("first", "second", "third") if accepts(node, word)] for node in self.nodes]

    def test_by_commands_and_then_by_files_without_disks(self):
        self.make(*CACHE, "cluster-secret of-the-nodes")
        self.begin("--requirepass", "first")
        with self.load():
            self.ask(self.nodes[0], "ACL", "SETUSER", "default", ">second")
            self.wait(lambda: self.accepted() == [["first", "second"]] * 3)
            with self.turn:
                self.login = Login(password="second")
            self.ask(self.nodes[0], "ACL", "SETUSER", "default", "<first")
            self.roll(self.nodes[:1], "--requirepass", "first")
        self.assertEqual(self.accepted(), [["second"]] * 3)
        self.roll(self.nodes[:1], "--requirepass", "third")
        self.wait(lambda: self.accepted() == [["third"]] * 3)
        # A file that is not edited yet brings nothing back.
        self.roll(self.nodes[1:2], "--requirepass", "first")
        self.wait(lambda: "NOT as requirepass" in self.nodes[1].log())
        self.assertEqual(self.accepted(), [["third"]] * 3)


class Certificate(Rotation):
    def use(self, files, trusted, own):
        context = ssl.create_default_context(cafile=files[trusted + ".crt"])
        context.check_hostname = False
        context.load_cert_chain(files[own + ".crt"], files[own + ".key"])
        self.login = Login(tls=context)

    def days_left(self):
        found = re.findall(r"^torc_tls_(\w+)_cert_expires_in_seconds (\S+)", get(self.nodes[1], "/metrics")[1], re.M)
        return {kind: round(float(seconds) / 86400) for kind, seconds in found}

    def test_to_another_authority(self):
        files = Certificates()
        self.addCleanup(shutil.rmtree, files.folder)
        files.sign("renewed", "other", dates=("-days", "30"))
        pathlib.Path(files["both.crt"]).write_bytes(b"".join(pathlib.Path(files[name]).read_bytes()
                                                             for name in ("ca.crt", "other.crt")))

        def options(trusted, own):
            return ("--tls-ca-cert-file", files[trusted + ".crt"], "--tls-cert-file", files[own + ".crt"],
                    "--tls-key-file", files[own + ".key"])

        self.make(*CACHE, "tls-cluster yes")
        for node in self.nodes:
            node.options += ["--tls-port", str(free_port())]
        self.use(files, "both", "client")
        self.begin(*options("ca", "server"))
        self.assertEqual(self.days_left(), {"server": 2, "ca": 2})
        with self.load():
            self.on_each("CONFIG", "SET", "tls-ca-cert-file", files["both.crt"])
            self.on_each("CONFIG", "SET", "tls-cert-file", files["renewed.crt"], "tls-key-file", files["renewed.key"])
            with self.turn:
                self.use(files, "other", "stranger")
            self.on_each("CONFIG", "SET", "tls-ca-cert-file", files["other.crt"])
            self.roll(self.nodes[:1], *options("other", "renewed"))
        self.ask(self.nodes[1], "CONFIG", "SET", "tls-client-cert-file", files["expired.crt"],
                 "tls-client-key-file", files["expired.key"])
        self.wait(lambda: self.days_left() == {"server": 30, "client": -1, "ca": 2})


if __name__ == "__main__":
    cache_case.main()

#!/usr/bin/env python3
"""Encryption at rest: no plain text in any file, and nothing lost by crashes, conversions and wrong keys.

encryption_test.py --server PATH [unittest's arguments]
"""
import hmac
import os
import pathlib
import signal
import shutil
import struct
import subprocess
import sys

from cryptography.hazmat.primitives.ciphers.aead import AESGCM

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
import server_in_folder  # noqa: E402
from cluster_under_test import Cluster, ClusterClient  # noqa: E402
from replicas import Node, await_that  # noqa: E402
from server_in_folder import FolderTest, run_tests  # noqa: E402

SECRET = b"top-secret"
LARGE = SECRET + os.urandom(700_000)
LOG = ("--appendonly", "yes", "--appendfsync", "always")
INCREMENT = "appendonlydir/appendonly.aof.1.incr.aof"


def files(folder):
    return {path: path.read_bytes() for path in pathlib.Path(folder).rglob("*") if path.is_file() and path.name != "log"}


def telling(folder):
    return [path.name for path, content in files(folder).items() if SECRET in content]


def keys_of(content):
    """Those that its records are encrypted with, by src/crypt/FORMAT.md. Each record has to open."""
    keys, position = set(), 24
    while position < len(content):
        head, salt = content[position:position + 16], content[position + 16:position + 28]
        end = position + 44 + struct.unpack("<IIQ", head)[1]
        if content.startswith(b"TORCENC1"):
            key, nonce = hmac.digest(b"\xaa" * 32, b"TORCENC1 cipher", "sha256"), salt
        else:
            key = hmac.digest(hmac.digest(b"\xaa" * 32, b"TORCENC2 root", "sha256"), salt, "sha256")
            nonce = position.to_bytes(12, "little")
        AESGCM(key).decrypt(nonce, content[position + 28:end], head + position.to_bytes(8, "little"))
        keys.add(key)
        position = end
    return keys


class Encryption(FolderTest):
    def setUp(self):
        super().setUp()
        self.put("key", b"a" * 64 + b"\n")
        self.key = ("--encryption-key-file", self.path("key"))

    def tool(self, *args, code=0):
        done = subprocess.run([server_in_folder.SERVER, *args, *self.key], cwd=self.directory, text=True, check=False,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT)
        self.assertEqual(done.returncode, code, done.stdout)
        return done.stdout

    def write(self, *args):
        link = self.start(*LOG, *args)
        link.ask("MSET", SECRET, 1, "large", LARGE)
        link.ask("SAVE")
        return link

    def check(self, *args):
        """From the snapshot, and from the log."""
        for source in ((), LOG):
            self.stop(signal.SIGKILL)
            self.assertEqual(self.start(*source, *args).ask("MGET", SECRET, "large"), [b"1", LARGE])
        self.stop(signal.SIGKILL)

    def test_snapshot_and_rewritten_log_tell_nothing_and_survive_kills(self):
        link = self.write(*self.key)
        self.assertEqual(telling(self.directory), [])
        link.ask("BGREWRITEAOF")
        await_that(lambda: not os.path.exists(self.path(INCREMENT)), self.told)
        self.check("--encryption-key-command", "cat key")
        self.assertEqual(telling(self.directory), [])
        self.assertIn("checksum fits", self.tool("--check-log", "appendonlydir"))
        with open(self.path("appendonlydir/temp-appendonly.aof.manifest"), "wb"):
            pass  # as a kill in the middle of a rewrite leaves it
        told = subprocess.check_output([os.path.join(HERE, "..", "..", "utils", "backup"), "check", self.path("appendonlydir"),
                                        "--server", server_in_folder.SERVER, "--key-file", self.path("key")], stderr=subprocess.STDOUT)
        self.assertIn(b"2 keys", told)

    def assert_no_key_is_shared(self, count):
        keys = [key for content in files(self.directory).values() if content.startswith(b"TORCENC") for key in keys_of(content)]
        self.assertEqual(len(set(keys)), len(keys))
        self.assertGreaterEqual(len(keys), count)

    def test_no_two_files_share_a_key(self):
        self.write(*self.key)
        self.stop()
        self.start(*LOG, *self.key).ask("SET", "appended", 1)
        self.stop()
        self.assert_no_key_is_shared(4)
        self.assertEqual(len(keys_of(self.read(INCREMENT))), 2)

    def test_a_log_of_version_1_is_appended_to_in_that_version_and_converted(self):
        shutil.copytree(os.path.join(HERE, "..", "released", "encryption", "encrypted"), self.directory, dirs_exist_ok=True)
        increment = "appendonlydir/appendonly.aof.2.incr.aof"
        before = self.read(increment)
        self.start(*LOG, *self.key).ask("SET", "appended", 1)
        self.stop(signal.SIGKILL)
        self.assertGreater(len(self.read(increment)), len(before))
        self.assertEqual(keys_of(self.read(increment)), keys_of(before))
        self.tool("--encrypt", "appendonlydir")
        self.assert_no_key_is_shared(3)
        self.assertEqual(self.start(*LOG, *self.key).ask("MGET", "appended", "number"), [b"1", b"12345"])

    def test_without_the_key_it_says_so_and_changes_nothing(self):
        self.write(*self.key)
        self.stop()
        before = files(self.directory)
        other = ("--encryption-key-command", "echo " + "b" * 64)
        for args, cause in (((), "is encrypted. Name its key"), (LOG, "manifest is encrypted. Name its key"),
                            (other, "is encrypted with another key"), ((*LOG, *other), "manifest is encrypted with another"),
                            (("--encryption-key-file", "lost"), "lost: No such file"),
                            (("--encryption-key-file", "dump.rdb"), "more than 64 KiB"),
                            (("--encryption-key-command", "cat key; false"), "encryption-key-command: it failed"),
                            ((*self.key, *other), "not both"), ((*self.key, "--rdbchecksum", "no"), "need their checksum")):
            self.assertIn(cause, self.refuses(*args))
        self.assertEqual(files(self.directory), before)

    def test_files_are_encrypted_get_another_key_and_become_plain_again(self):
        self.write()
        self.assertIn("Stop the server first", self.tool("--encrypt", "appendonlydir", code=1))
        self.stop()
        self.assertIn("is not encrypted, but a key is set", self.refuses(*LOG, *self.key))
        for other in ("key", ".", "missing"):
            self.assertIn("is no readable snapshot", self.tool("--encrypt", other, code=1))
        self.tool("--encrypt", "dump.rdb", "appendonlydir")
        self.assertEqual(telling(self.directory), [])
        self.put("key", b"b" * 64 + b"\n" + b"a" * 64)
        self.check(*self.key)
        self.tool("--encrypt", "dump.rdb", "appendonlydir")
        self.put("key", b"b" * 64)
        self.tool("--decrypt", "dump.rdb", "appendonlydir")
        self.assertEqual(len(telling(self.directory)), 2)
        self.check()

    def test_damage_is_refused_and_a_torn_end_is_cut(self):
        link = self.start(*LOG, *self.key)
        link.ask("SET", "first", 1)
        link.ask("SET", "large", LARGE)
        link.ask("SAVE")
        self.stop()
        for name, args in (("dump.rdb", ()), (INCREMENT, LOG)):
            content = bytearray(self.read(name))
            content[300_000] ^= 1
            self.put(name, content)
            # Else the log is loaded in place of the snapshot.
            os.rename(self.path("appendonlydir"), self.path("appendonlydir" if args else "aside"))
            self.assertIn(f"{name} cannot be decrypted from offset", self.refuses(*args, *self.key))
            if not args:
                shutil.rmtree(self.path("appendonlydir"))
                os.rename(self.path("aside"), self.path("appendonlydir"))
        self.put(INCREMENT, content[:200_000])
        self.start(*LOG, *self.key).ask("INCR", "first")
        self.stop(signal.SIGKILL)
        self.assertEqual(self.start(*LOG, *self.key).ask("MGET", "first", "large"), [b"2", None])

    def test_a_replica_with_another_key_gets_its_copy(self):
        port = self.write(*self.key).socket.getpeername()[1]
        replica = Node(server_in_folder.SERVER, "--encryption-key-command", "echo " + "c" * 64, "--save", "3600 1")
        self.addCleanup(replica.end)
        replica.start("--replicaof", "127.0.0.1", str(port))
        replica.await_link()
        self.assertEqual(replica.ask("GET", "large"), LARGE)
        await_that(lambda: os.path.exists(os.path.join(replica.directory, "dump.rdb")), replica.told)
        self.assertEqual(telling(replica.directory), [])

    def test_a_cluster_is_converted_and_survives_a_kill_of_all_nodes(self):
        cluster = Cluster(server_in_folder.SERVER, lines=("cluster-partitions 16", "cluster-available-prefix cart:"), threads=(1,))
        self.addCleanup(cluster.stop)
        client = ClusterClient([node.port for node in cluster.nodes])
        self.addCleanup(client.close)
        for life in range(3):
            for node in cluster.nodes:
                node.start(*(self.key if life else ()))
            cluster.wait_placed()
            self.assertEqual(client.call("RPUSH", SECRET, SECRET), life + 1)
            self.assertEqual(cluster.nodes[0].call("INCR", b"cart:" + SECRET), life + 1)
            client.close()
            for node in cluster.nodes:
                node.kill()
            if life == 0:
                self.assertNotEqual(telling(cluster.folder), [])
                self.tool("--encrypt", *(os.path.join(node.folder, "clusterdir") for node in cluster.nodes))
            self.assertEqual(telling(cluster.folder), [])


if __name__ == "__main__":
    run_tests()

#!/usr/bin/env python3
"""Full copies between servers that can write no file, and backups of such servers.

streamed_copy_test.py --server PATH [--peer redis-server] [--server-arg ARG …] [unittest's arguments]
"""
import os
import random
import resource
import socket
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
import dataset  # noqa: E402
import replicas  # noqa: E402
from link import Link  # noqa: E402
from replicas import NodesTest, await_that, run_tests  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

BACKUP = os.path.join(HERE, "..", "..", "utils", "backup")
MB = 1 << 20


def fill(link, megabytes):
    value = os.urandom(MB // 16)
    for i in range(16 * megabytes):
        link.ask("SET", f"page:{i}", value)


class StreamedCopyTest(NodesTest):
    def without_disk(self, *args):
        node = replicas.Node(replicas.SERVER, "--repl-diskless-load", "swapdb", *args)
        self.addCleanup(node.end)
        folder = os.path.join(node.directory, "gone")
        os.mkdir(folder)
        node.start("--dir", folder)
        os.rmdir(folder)  # not even root can make a file there now
        return node

    def assert_follows(self, replica, primary):
        replica.await_link()
        replica.await_all_of(primary)
        dataset.compare("replica", dataset.content(primary.link), dataset.content(replica.link))

    def ask_for_a_copy(self, primary):
        reader = socket.socket()
        self.addCleanup(reader.close)
        reader.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 4096)
        reader.connect(("127.0.0.1", primary.port))
        reader.sendall(b"REPLCONF capa eof\r\n")
        self.assertEqual(reader.recv(100), b"+OK\r\n")
        reader.sendall(b"SYNC\r\n")
        return reader

    def stall_a_copy(self, primary):
        reader = self.ask_for_a_copy(primary)
        await_that(lambda: "so it is streamed" in primary.told(), primary.told)
        return reader

    def test_several_replicas_get_their_copy_beside_writes(self):
        primary = self.without_disk()
        dataset.fill(primary.link, random.Random(7), keys=10)
        fill(primary.link, 16)
        followers = [self.without_disk(), self.without_disk("--repl-diskless-load", "on-empty-db"), self.node(replicas.PEER)]
        followers[0].ask("SET", "old", "it goes")
        for replica in followers:
            replica.ask("REPLICAOF", "127.0.0.1", primary.port)
            fill(primary.link, 1)
        for replica in followers:
            self.assert_follows(replica, primary)
        self.assertEqual(primary.info("stats")["sync_full"], "3")

    def test_a_replica_that_lacks_its_file_keeps_its_data_and_names_the_remedy(self):
        primary, replica = self.node(replicas.PEER), self.without_disk("--repl-diskless-load", "on-empty-db")
        fill(primary.link, 2)
        replica.ask("SET", "old", "it stays")
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)
        await_that(lambda: "set repl-diskless-load" in replica.told(), replica.told)
        self.assertEqual(replica.ask("GET", "old"), b"it stays")
        replica.ask("CONFIG", "SET", "repl-diskless-load", "swapdb")
        self.assert_follows(replica, primary)

    def test_a_copy_from_memory_survives_a_restart(self):
        primary = self.node()
        fill(primary.link, 1)
        for durability, sign in ((("--save", "3600 1"), "DB saved"), (("--appendonly", "yes"), "rewrite finished")):
            replica = self.node(None, "--repl-diskless-load", "swapdb", *durability)
            replica.follow(primary)
            await_that(lambda: sign in replica.told().partition("received, loading")[2], replica.told)
            replica.kill()
            replica.start()
            self.assertEqual(replica.ask("DBSIZE"), 16)

    def test_after_a_full_disk_the_copy_is_streamed_if_it_may_be(self):
        primary, replica = self.node(None, "--repl-diskless-sync", "no"), self.node()
        fill(primary.link, 4)
        resource.prlimit(primary.process.pid, resource.RLIMIT_FSIZE, (MB, MB))
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)
        await_that(lambda: primary.told().count("for replicas could not be made") >= 2, primary.told)
        primary.ask("CONFIG", "SET", "repl-diskless-sync", "yes")
        self.assert_follows(replica, primary)

    def test_a_reader_that_stalls_costs_little_memory_and_is_dropped(self):
        primary, replica = self.without_disk("--repl-timeout", "2"), self.without_disk()
        fill(primary.link, 40)
        used = []

        def is_dropped():
            used.append(int(primary.info("memory")["used_memory"]))
            return "read nothing of its copy" in primary.told()
        self.assertFalse(is_dropped())
        self.stall_a_copy(primary)
        await_that(is_dropped, primary.told)
        self.assertLess(max(used) - used[0], 16 * MB)
        primary.ask("CONFIG", "SET", "repl-timeout", 60)
        replica.follow(primary)
        self.assert_follows(replica, primary)

    def test_old_values_wait_for_a_reader_only_up_to_its_limit(self):
        primary = self.without_disk("--client-output-buffer-limit", "replica 1mb 0 0")
        fill(primary.link, 40)
        self.stall_a_copy(primary)
        primary.ask("DEL", *(f"page:{i}" for i in range(640)))
        await_that(lambda: primary.info()["connected_slaves"] == "0", primary.told)
        self.assertIn("more of its copy waits", primary.told())

    def test_that_limit_holds_also_while_the_reader_keeps_up(self):
        primary = self.without_disk("--client-output-buffer-limit", "replica 1mb 0 0")
        fill(primary.link, 40)
        self.ask_for_a_copy(primary)
        deadline = time.monotonic() + 30
        while primary.info("stats")["sync_full"] == "0":  # without a pause, so the socket is not full yet
            self.assertLess(time.monotonic(), deadline)
        primary.ask("DEL", *(f"page:{i}" for i in range(640)))
        await_that(lambda: "more of its copy waits" in primary.told(), primary.told)

    def test_fields_above_that_limit_reach_a_reader_that_is_behind(self):
        primary = self.without_disk("--client-output-buffer-limit", "replica 1mb 0 0")
        fill(primary.link, 24)
        for i in range(12):
            primary.ask("HSET", f"large:{i}", "field", os.urandom(8 * MB))
        reader = self.stall_a_copy(primary)
        reader.settimeout(60)
        with reader.makefile("rb") as copy:
            mark = next(line for line in copy if line != b"\n").removeprefix(b"$EOF:").strip()
            tail = b""
            while not tail.endswith(mark):
                primary.ask("PING")  # each turn of the server looks at the limit
                more = copy.read1(MB)
                self.assertTrue(more, primary.told() if not more else "")
                tail = tail[-len(mark):] + more

    def test_a_save_ends_the_copy_instead_of_piling_it_up(self):
        primary = self.without_disk()
        fill(primary.link, 40)
        self.stall_a_copy(primary)
        self.assertRaises(RuntimeError, primary.ask, "SAVE")
        await_that(lambda: "is given up" in primary.told(), primary.told)

    def test_a_cache_cluster_is_backed_up(self):
        target = self.node()
        backup = os.path.join(target.directory, "backup")
        cluster = StandaloneCluster(replicas.SERVER, lines=("cluster-partitions 8", "cluster-durability none"))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        for node in cluster.nodes:
            os.mkdir(f"/proc/{node.process.pid}/cwd/temp-replica-1.rdb")  # takes the name of the copy's file
        source = Link(cluster.nodes[0].standalone_port)
        fill(source, 16)
        for words in (("save", f"127.0.0.1:{cluster.nodes[0].port}", backup), ("restore", backup, f"127.0.0.1:{target.port}")):
            done = subprocess.run([BACKUP, *words, "--server", replicas.SERVER], capture_output=True, text=True, timeout=120)
            self.assertEqual(done.returncode, 0, done.stderr)
        self.assertEqual(cluster.logs().count("so it is streamed"), 3)
        self.assertEqual((target.ask("DBSIZE"), target.ask("GET", "page:7")), (256, source.ask("GET", "page:7")))


if __name__ == "__main__":
    run_tests(sys.argv)

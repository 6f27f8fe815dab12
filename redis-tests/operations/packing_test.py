#!/usr/bin/env python3
"""Values that take twice maxmemory fit when packed, and fit again wherever they go.

packing_test.py --server PATH [unittest's arguments]
"""
import os
import random
import signal
import subprocess
import sys
import tempfile

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from cache_load import peak_resident_bytes  # noqa: E402
from cluster_under_test import Node, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
ADMIN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "utils", "torc-admin")
MB = 1 << 20
BATCH = 200
WORDS = [random.Random(number).randbytes(20).hex().encode() for number in range(200)]


def row(number):
    """2 KB that shrink to a tenth with a dictionary, and to half without."""
    bits = random.Random(number).getrandbits(100)
    return b"%d," % number + b",".join(WORDS[4 * i + (bits >> 2 * i & 3)] for i in range(50))


def write_of(number):
    return ("HSET", f"hash:{number}", "row", row(number)) if number % 4 == 0 else ("SET", f"row:{number}", row(number))


def read_of(number):
    return ("HGET", f"hash:{number}", "row") if number % 4 == 0 else ("GET", f"row:{number}")


def figure(node, name):
    return int(node.figures("INFO", "everything")[name])


class Packed(LinkedCase):
    limit_bytes = 16 * MB

    @property
    def count(self):
        return 2 * self.limit_bytes // 2048

    def fill(self, port):
        link = self.link(port)
        for first in range(0, self.count, BATCH):
            numbers = range(first, min(first + BATCH, self.count))
            link.send(*map(write_of, numbers))
            self.assertEqual({link.read() for _ in numbers} - {"OK", 1}, set())

    def assert_holds_all(self, port, *nodes):
        link = self.link(port)
        self.until(lambda: self.answers(port), 120)
        self.assertEqual(link.call("DBSIZE"), self.count)
        for first in range(0, self.count, 5 * BATCH):
            numbers = range(first, min(first + 5 * BATCH, self.count), 5)
            link.send(*map(read_of, numbers))
            self.assertTrue(all([link.read() == row(number) for number in numbers]))
        self.assertEqual([link.call("SET", "one-more", row(1)), link.call("DEL", "one-more")], ["OK", 1])
        for node in nodes:
            self.assertEqual(figure(node, "evicted_keys"), 0)
            self.assertLess(figure(node, "used_memory") - figure(node, "mem_not_counted_for_evict"), 1.05 * self.limit_bytes)

    def answers(self, port):
        try:
            return self.link(port).call("GET", "none") is None
        except (OSError, ReplyError):
            return False


class OneServer(Packed):
    def start(self, *lines, threads=1):
        folder = self.enterContext(tempfile.TemporaryDirectory())
        config = os.path.join(folder, "torc.conf")
        with open(config, "w", encoding="utf-8") as file:
            file.writelines(f"{line}\n" for line in ("bind 127.0.0.1", f"maxmemory {self.limit_bytes}", *lines))
        node = Node(SERVER, free_port(), folder, config, threads)
        self.addCleanup(node.kill)
        self.restart(node)
        return node

    def restart(self, node, how=signal.SIGKILL):
        node.kill(how)
        node.start()
        self.until(lambda: self.answers(node.port), 120)

    def test_the_log_fits_again_after_a_kill(self):
        node = self.start("appendonly yes", "auto-aof-rewrite-percentage 0", threads=3)
        self.fill(node.port)
        self.restart(node)
        self.assert_holds_all(node.port, node)

    def test_a_snapshot_fits_again_and_nothing_is_evicted(self):
        node = self.start("appendonly no", "save 3600 1", "maxmemory-policy allkeys-lru")
        self.fill(node.port)
        self.restart(node, signal.SIGTERM)
        self.assert_holds_all(node.port, node)

    def test_a_replica_and_a_restored_backup_fit(self):
        primary = self.start('save ""', "repl-diskless-sync-delay 0")
        self.fill(primary.port)
        replica = self.start('save ""')
        replica.call("REPLICAOF", "127.0.0.1", primary.port)
        self.until(lambda: replica.figures("INFO", "replication")["master_link_status"] == "up", 120)
        replica.call("REPLICAOF", "NO", "ONE")
        self.assert_holds_all(replica.port, replica)
        backup = os.path.join(primary.folder, "backup")
        for words in (("backup", f"127.0.0.1:{primary.port}", backup),
                      ("restore", backup, f"127.0.0.1:{replica.port}", "--replace", "--server", SERVER)):
            done = subprocess.run([ADMIN, *words], capture_output=True, text=True, check=False)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assert_holds_all(replica.port, replica)

    def test_a_replica_keeps_up_with_a_primary_that_has_room_to_spare(self):
        primary = self.start('save ""', "repl-diskless-sync-delay 0", "maxmemory 0")
        replica = self.start('save ""', f"replicaof 127.0.0.1 {primary.port}")
        self.until(lambda: replica.figures("INFO", "replication")["master_link_status"] == "up", 120)
        self.fill(primary.port)
        self.until(lambda: replica.call("DBSIZE") == self.count, 120)
        self.assertLess(figure(replica, "used_memory") - figure(replica, "mem_not_counted_for_evict"), 1.25 * self.limit_bytes)

    def test_threads_with_room_to_spare_pack_nothing(self):
        node = self.start('save ""', "maxmemory 1gb", threads=3)
        self.fill(node.port)
        self.assertEqual(figure(node, "packed_keys"), 0)

    def test_freed_memory_goes_back_to_the_system(self):
        node = self.start('save ""', "maxmemory 0")
        if node.figures("INFO", "memory")["mem_allocator"] == "libc":
            self.skipTest("this build's allocator tells nothing of its pages")
        empty_bytes = figure(node, "used_memory_rss")
        self.fill(node.port)
        plain_bytes = figure(node, "used_memory_rss") - empty_bytes
        node.call("CONFIG", "SET", "maxmemory", 4 * self.limit_bytes)
        self.until(lambda: figure(node, "used_memory_rss") - empty_bytes < plain_bytes / 4, 120)

    def test_values_are_packed_before_they_go_to_the_tier_and_come_back_from_it(self):
        self.limit_bytes = 24 * MB
        node = self.start('save ""', "maxdisk 1gb")
        self.fill(node.port)
        self.assertGreater(figure(node, "tier_keys_in_memory"), 0.9 * self.count)
        node.call("CONFIG", "SET", "maxmemory", 2 * MB)
        self.until(lambda: figure(node, "tier_keys_on_disk") > 0.9 * self.count, 120)
        node.call("CONFIG", "SET", "maxmemory", self.limit_bytes)
        self.assert_holds_all(node.port)


class ThreeNodes(Packed):
    limit_bytes = 32 * MB

    def start(self, *lines):
        self.cluster = StandaloneCluster(SERVER, lines=("value-compression auto", f"maxmemory {self.limit_bytes}",
                                                        "cluster-partitions 64", *lines), threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        self.nodes = self.cluster.nodes
        self.fill(self.nodes[0].standalone_port)

    def assert_all_hold_all(self):
        self.cluster.wait_ok(120)
        self.cluster.wait_placed(120)
        self.assert_holds_all(self.nodes[0].standalone_port, *self.nodes)

    def test_copies_fit_again_after_a_kill_of_all_and_a_lost_disk(self):
        self.start()
        self.assert_all_hold_all()
        for node in self.nodes:
            node.kill()
        self.cluster.start()
        self.assert_all_hold_all()
        self.nodes[2].kill()
        self.nodes[2].wipe()
        self.nodes[2].start()
        self.until(lambda: self.answers(self.nodes[2].standalone_port) and
                   figure(self.nodes[2], "packed_keys") > 0.5 * self.count, 120)
        self.assert_all_hold_all()

    def test_a_single_partition_is_not_held_plain_while_it_arrives(self):
        self.start("cluster-partitions 1", "cluster-durability none")
        last = next(node for node in self.nodes if node.call("DBSIZE") == 0)
        last.kill()
        last.start()
        self.until(lambda: self.answers(last.standalone_port) and figure(last, "packed_keys") > 0.5 * self.count, 120)
        if last.figures("INFO", "memory")["mem_allocator"] != "libc":
            self.assertLess(peak_resident_bytes(last), 1.33 * self.limit_bytes + 30 * MB)
        self.assert_all_hold_all()

    def test_partitions_move_to_a_fourth_node_and_a_flush_ends_all_dictionaries(self):
        self.start("cluster-durability none")
        self.cluster.add().start("--cluster-join", f"127.0.0.1:{self.nodes[0].port}")
        self.until(lambda: self.answers(self.nodes[3].standalone_port) and
                   figure(self.nodes[3], "packed_keys") > 0.4 * self.count, 120)
        self.assert_all_hold_all()
        self.link(self.nodes[0].standalone_port).call("FLUSHALL")
        self.until(lambda: all(figure(node, "packing_dictionaries") == 0 for node in self.nodes), 120)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    side_by_side.main()

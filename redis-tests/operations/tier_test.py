#!/usr/bin/env python3
"""A cluster whose nodes hold more data than memory.

tier_test.py --server PATH [unittest's arguments]
"""
import glob
import os
import shutil
import signal
import subprocess
import sys
import tempfile
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError  # noqa: E402
from disk_faults import SlowDisks  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from tier_case import AVAILABLE, KEYS, MEMORY, SIZE, TierCase  # noqa: E402
from tier_keys import fill, value_of, wrong_keys  # noqa: E402

BACKUP = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "utils", "backup")


def scanned(link):
    keys, cursor = [], None
    while cursor != b"0":
        cursor, more = link.call("SCAN", cursor or 0, "COUNT", 100)
        keys += more
    return keys


def files_of(node, pattern):
    return glob.glob(os.path.join(node.folder, pattern))


class Tier(TierCase):
    def key_count(self, node):
        figures = node.figures("INFO")
        return int(figures["tier_keys_on_disk"]) + int(figures["tier_keys_in_memory"])

    def stop_behind_a_checkpoint(self, link):
        fill(link, KEYS, SIZE)
        for node in self.nodes:
            self.until(lambda: "behind a base" in node.log() and self.key_count(node) >= len(KEYS))
        for node in self.nodes:
            node.kill()

    def assert_whole(self, node):
        self.cluster.wait_ok()
        link = self.link(node.standalone_port)
        self.assertEqual(wrong_keys(link, KEYS, SIZE), [])
        self.assertEqual(link.call("DBSIZE"), len(KEYS))

    def test_a_checkpoint_shares_the_tiers_files_and_needs_no_tier(self):
        self.stop_behind_a_checkpoint(self.start("maxdisk 1gb"))
        for node in self.nodes:
            self.assertLess(max(map(os.path.getsize, files_of(node, "clusterdir/base." + "?" * 16))), MEMORY)
            self.assertGreater(max(os.stat(path).st_nlink for path in files_of(node, "clusterdir/base.*.cold/*.blob")), 1)
        shutil.rmtree(os.path.join(self.nodes[0].folder, "tier"))
        self.nodes[0].start()
        self.nodes[1].start("--maxdisk", "0", "--maxmemory", "0")
        key = os.path.join(self.nodes[2].folder, "key")
        with open(os.open(key, os.O_CREAT | os.O_WRONLY, 0o600), "w", encoding="ascii") as file:
            file.write("ab" * 32)
        subprocess.run([self.server, "--encrypt", "clusterdir", "--encryption-key-file", key], cwd=self.nodes[2].folder,
                       check=True, stdout=subprocess.DEVNULL)
        self.nodes[2].start("--encryption-key-file", key)
        self.assert_whole(self.nodes[0])
        for node in self.nodes:
            self.assertNotIn("damaged", node.log())

    def test_a_node_whose_cold_files_are_damaged_gets_large_partitions_in_little_memory(self):
        self.stop_behind_a_checkpoint(self.start("maxdisk 1gb", partitions=4))
        node = self.nodes[0]
        for path in files_of(node, "clusterdir/base.*.cold/*.sst"):
            os.truncate(path, 10)
        for each in self.nodes:
            each.start()
        self.cluster.wait_ok()
        self.until(lambda: self.key_count(node) >= len(KEYS))
        self.assertIn("this node joins empty", node.log())
        self.assertLess(self.figure(node, "used_memory_peak"), 1.5 * MEMORY)
        self.cluster.wait_placed()
        self.nodes[1].kill(signal.SIGTERM)
        self.assert_whole(node)

    def test_copies_scans_and_commands_over_several_slots_hold_up_nobody(self):
        link = self.start("maxdisk 1gb")
        fill(link, KEYS, SIZE)
        for overwritten in (KEYS[:1000], KEYS[3000:3500]):
            fill(link, overwritten, SIZE, version=1)
        for first in range(1000, 2000, 10):
            self.assertEqual(link.call("EXISTS", *(f"key:{number}" for number in range(first, first + 10))), 10)
        self.assertEqual(len(scanned(link)), len(KEYS))
        reader = self.link(self.nodes[1].port)
        reader.call("READONLY")
        self.assertEqual(wrong_keys(reader, KEYS[2000:3000], SIZE), [])
        for node in self.nodes:
            self.assertGreater(self.figure(node, "tier_loaded_keys"), 1000)
            self.assertLess(self.figure(node, "tier_blocking_reads"), 100)
        self.nodes[0].call("CONFIG", "SET", "tier-max-listed-keys", 100)
        with self.assertRaisesRegex(ReplyError, "Use SCAN"):
            link.call("KEYS", "*")

    def test_a_follower_with_a_slow_tier_makes_writers_wait(self):
        self.start("maxdisk 1gb", "cluster-balance-min-cpu 100", may_be_slow=True)
        slow, leader = self.nodes[0], self.link(self.nodes[1].port)
        leader.send(*(("GET", tag) for tag in range(50)))
        tag = [leader.read_item() for _ in range(50)].index(None)
        SlowDisks.set(slow, 30)
        for first in range(0, 7000, 50):
            leader.send(*(("SET", f"{{{tag}}}{number}", value_of(number, SIZE)) for number in range(first, first + 50)))
            self.assertEqual({leader.read() for _ in range(50)}, {"OK"})
            self.assertLess(self.figure(slow, "used_memory"), 1.6 * MEMORY)
        self.until(lambda: "does not keep up with the writes" in slow.log())

    def test_a_write_of_an_available_key_waits_five_seconds_for_buffers_to_empty(self):
        link, node = self.start("maxdisk 1gb", AVAILABLE[0]), self.nodes[0]

        def fill_buffers():
            senders = [self.link(node.port) for _ in range(3)]
            for sender in senders:
                sender.socket.sendall(b"*3\r\n$3\r\nSET\r\n$5\r\nlarge\r\n$%d\r\n" % (MEMORY // 2) + bytes(MEMORY // 2))
            self.until(lambda: self.figure(node, "used_memory") > 1.5 * MEMORY)
            return senders
        senders = fill_buffers()
        link.send(("SET", "key:1", "v"))
        self.until(lambda: b"wait=memory" in node.call("CLIENT", "LIST"))
        for sender in senders:
            sender.close()
        self.assertEqual(link.read(), "OK")
        self.until(lambda: self.figure(node, "used_memory") < MEMORY / 2)
        fill_buffers()
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            link.call("SET", "key:2", "v")

    def test_a_failover_begins_warm(self):
        link = self.start("maxdisk 1gb", "cluster-balance-min-cpu 100")
        # Victims are sampled, so a few of the first keys outlast KEYS in memory. Those would never be loaded.
        fill(link, range(2 * len(KEYS)), SIZE)
        hot = KEYS[:150]
        self.until(lambda: not wrong_keys(link, hot, SIZE)
                   and min(self.figure(node, "tier_loaded_keys") for node in self.nodes) > 0.95 * len(hot))
        self.nodes[2].kill()
        self.cluster.wait_ok()
        places = [link.call("OBJECT", "TIER", f"key:{number}") for number in hot]
        self.assertLess(places.count(b"disk"), len(hot) / 10)

    def test_available_keys_spill_expire_and_are_repaired(self):
        link = self.start("maxdisk 1gb", *AVAILABLE)
        link.call("HSET", "key:hash", "field", "v" * 100)
        link.call("PEXPIRE", "key:hash", 5000)
        fill(link, KEYS, SIZE)
        # DBSIZE alone could count the hash in place of a key that is still on its way to an owner.
        self.until(lambda: link.call("DBSIZE") == len(KEYS) and b"key:hash" not in scanned(link))
        self.assertEqual(sorted(scanned(link)), sorted(b"key:%d" % number for number in KEYS))
        self.assertEqual(link.call("OBJECT", "TIER", "key:1"), b"disk")
        for node in self.nodes:
            self.assertGreater(self.figure(node, "tier_keys_on_disk"), len(KEYS) / 2)
        self.nodes[2].kill()
        self.nodes[2].wipe()
        self.nodes[2].start()
        self.cluster.wait_ok()
        self.cluster.wait_placed()
        self.until(lambda: self.key_count(self.nodes[2]) == len(KEYS))
        self.nodes[1].kill()
        self.nodes[1].start()
        for node in self.nodes:
            self.assert_whole(node)
            self.until(lambda: self.figure(node, "used_memory") < 1.2 * MEMORY)
        link.call("FLUSHALL")
        for node in self.nodes:
            self.until(lambda: self.figure(node, "tier_used_bytes") == 0)

    def test_a_backup_has_the_cold_keys_of_both_kinds(self):
        link = self.start("maxdisk 1gb", "cluster-available-prefix key:1")
        fill(link, KEYS, SIZE)
        with tempfile.TemporaryDirectory() as folder:
            where = (f"127.0.0.1:{self.nodes[0].port}", folder + "/backup")
            subprocess.run([BACKUP, "save", *where], check=True, stdout=subprocess.DEVNULL)
            link.call("FLUSHALL")
            subprocess.run([BACKUP, "restore", *reversed(where)], check=True, stdout=subprocess.DEVNULL)
        self.assert_whole(self.nodes[0])

    def test_keys_survive_a_lost_disk_a_failover_and_a_kill_of_all(self):
        link = self.start("maxdisk 1gb")
        fill(link, KEYS, SIZE)
        for node in self.nodes:
            self.until(lambda: self.figure(node, "tier_keys_on_disk") > len(KEYS) / 2)
            self.until(lambda: self.figure(node, "used_memory") < 1.2 * MEMORY)
        self.nodes[2].kill()
        self.nodes[2].wipe()
        self.nodes[2].start()
        # Too little for a second checkpoint: a node that is killed during one loads all keys from its files.
        fill(link, KEYS[:300], SIZE, version=1)
        self.cluster.wait_ok()
        self.cluster.wait_placed()
        self.until(lambda: self.key_count(self.nodes[2]) >= len(KEYS))
        self.until(lambda: "behind a base" in self.nodes[1].log())
        for node in self.nodes:
            node.kill()
        for node in self.nodes[1:]:
            node.start()
        self.cluster.wait_ok()
        self.assertIn("are still in the disk tier", self.nodes[1].log())
        link = self.link(self.nodes[2].standalone_port)
        self.assertEqual(wrong_keys(link, KEYS[:300], SIZE, version=1), [])
        self.assertEqual(wrong_keys(link, KEYS[300:], SIZE), [])
        self.assertEqual(link.call("DBSIZE"), len(KEYS))
        self.assertEqual(len(set(link.call("KEYS", "*"))), len(KEYS))
        link.call("RENAME", "key:5000", "renamed")
        link.call("PEXPIRE", "renamed", 1)
        link.call("FLUSHALL")
        for node in self.nodes[1:]:
            self.until(lambda: self.figure(node, "tier_used_bytes") == 0)


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        TierCase.server = os.path.abspath(server)
    unittest.main(verbosity=2, warnings="ignore")

#!/usr/bin/env python3
"""Copies that differ from the others, cannot apply a write, or have damaged files in their disk tier.

faulty_copies_test.py --server PATH [--keys COUNT] [unittest's arguments]

With --keys the first test has so many keys and the default cluster-compare-interval, and prints its times.
"""
import glob
import os
import shutil
import signal
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402
from tier_keys import fill, value_of, wrong_keys  # noqa: E402

SERVER = "torc-server"
MANY_KEYS = None
TIER = ("maxmemory 24mb", "maxdisk 1gb", "cluster-partitions 4")
SIZE = 50_000


def damage(node, pattern):
    for path in glob.glob(os.path.join(node.folder, pattern))[:4]:
        with open(path, "r+b") as file:
            file.seek(min(20_000, os.path.getsize(path) // 2))
            file.write(b"\xff" * 8)


def figure(node, name):
    return node.figures("CLUSTER", "INFO")[name]


def health(node):
    return str(node.call("CLUSTER", "HEALTH"))


class FaultyCopies(LinkedCase):
    def start(self, *lines, count=3):
        self.cluster = StandaloneCluster(SERVER, count, ("enable-debug-command yes", *lines), threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        self.cluster.start_placed()
        return self.link(self.nodes[0].standalone_port)

    def leader_and_followers(self, key):
        slot = self.nodes[0].call("CLUSTER", "KEYSLOT", key)
        port = next(run[2][1] for run in self.nodes[0].call("CLUSTER", "SLOTS") if run[0] <= slot <= run[1])
        return sorted(self.nodes, key=lambda node: node.port != port)

    def damaged_counts(self, nodes):
        return [int(figure(node, "cluster_stats_copies_damaged")) for node in nodes]

    def has_key(self, node, *command):
        """Whether the node's own copy gives a reply that is not empty."""
        link = self.link(node.port)
        link.call("READONLY")
        link.send(command)
        reply = link.read_item()
        link.close()
        return bool(reply) and not isinstance(reply, ReplyError)

    def wait_safe(self):
        self.until(lambda: all(figure(node, "cluster_health") == "safe" and "damaged" not in health(node) for node in self.nodes))
        self.cluster.wait_placed()

    def test_the_odd_copy_is_found_and_rebuilt_whether_it_follows_or_leads(self):
        link = self.start(*(() if MANY_KEYS else ("cluster-partitions 16", "cluster-compare-interval 1")))
        fill(link, range(MANY_KEYS or 3000), 100)
        for key, place in (("key:7", 1), ("key:1234", 0)):
            nodes = self.leader_and_followers(key)
            expected = self.damaged_counts(nodes)
            expected[place] += 1
            self.assertEqual(nodes[place].call("DEBUG", "DROP-UNLOGGED", key), 1)
            planted = time.monotonic()
            self.until(lambda: self.damaged_counts(nodes) == expected, seconds=60)
            print(f"found after {time.monotonic() - planted:.1f} s")
            self.assertIn("differs from the others", nodes[place].log())
            self.until(lambda: all(self.has_key(node, "GET", key) for node in nodes))
            self.wait_safe()
            self.assertEqual(self.damaged_counts(nodes), expected)
        self.assertEqual(wrong_keys(link, range(3000), 100), [])

    def test_cold_keys_are_compared_under_writes_and_none_differs(self):
        link = self.start(*TIER, "cluster-compare-interval 1")
        for version in range(2):
            fill(link, range(2000), 15_000, version)
            link.call("UNLINK", *(f"key:{number}" for number in range(version, 2000, 7)))
        compared = [int(figure(node, "cluster_stats_keys_compared")) for node in self.nodes]
        self.until(lambda: all(int(figure(node, "cluster_stats_keys_compared")) > before + 2000
                               for node, before in zip(self.nodes, compared)))
        self.assertEqual(self.damaged_counts(self.nodes), [0, 0, 0])

    def test_what_depends_on_time_or_chance_is_the_same_in_all_copies(self):
        link = self.start("cluster-partitions 4", "cluster-compare-interval 1")
        for command in ("XGROUP CREATE jobs g $ MKSTREAM", "CF.RESERVE cuckoo 64", "TOPK.RESERVE top 5 8 2 0.9",
                        "TDIGEST.CREATE times COMPRESSION 10", "CMS.INITBYDIM counts 20 2"):
            link.call(*command.split())
        commands = ("XADD jobs MAXLEN ~ 150 * a {n}", "XADD jobs IDMP p {m} * a b",
                    "XREADGROUP GROUP g c{m} COUNT 1 STREAMS jobs >", "XREADGROUP GROUP g c{m} STREAMS jobs 0",
                    "XAUTOCLAIM jobs g d{n} 5 0 COUNT 2", "SADD set a{n} b{n}", "SPOP set", "PFADD visits {n}", "PFCOUNT visits",
                    "HSETEX hash PX 1{m} FIELDS 1 f{n} v", "HGETALL hash", "SET brief{m} v PX 5", "CF.ADD cuckoo {n}",
                    "BF.ADD bloom {n}", "TOPK.ADD top {m} {n}", "CMS.INCRBY counts {n} 1", "TDIGEST.ADD times {n}",
                    "TDIGEST.QUANTILE times 0.5", "VADD vectors VALUES 3 {n} {m} 1 e{n}", "FT.SUGADD words w{m} 0.1 INCR",
                    "CL.THROTTLE gate 5 10 1", "INCRBYFLOAT float 0.1", "ZINCRBY ranks 0.1 {m}", "JSON.SET doc $ [{n}.1]",
                    "JSON.NUMMULTBY doc $[0] 1.1", "ARSET array {n} v")

        def write_and_await_a_pass(numbers):
            for number in numbers:
                link.send(*(command.format(n=number, m=number % 7).split() for command in commands))
                for _ in commands:
                    link.read()
            goals = [int(figure(node, "cluster_stats_keys_compared")) + 2 * link.call("DBSIZE") for node in self.nodes]
            for node, goal in zip(self.nodes, goals):
                self.until(lambda: int(figure(node, "cluster_stats_keys_compared")) > goal)
            self.assertEqual(self.damaged_counts(self.nodes), [0, 0, 0])
        write_and_await_a_pass(range(200))
        # A copy that was loaded must go on as those that were built step by step.
        self.nodes[1].kill(signal.SIGTERM)
        shutil.rmtree(os.path.join(self.nodes[1].folder, "clusterdir"))
        self.nodes[1].start()
        self.cluster.wait_ok()
        self.wait_safe()
        write_and_await_a_pass(range(200, 400))

    def test_comparisons_of_one_leader_are_not_taken_for_those_of_the_next(self):
        link = self.start("cluster-partitions 64", "cluster-compare-interval 1")
        for version in range(4):
            fill(link, range(1000), 10, version)
            for node in self.nodes:
                node.kill()
            for node in self.nodes:
                node.start()
            self.cluster.wait_ok()
            self.until(lambda: all(int(figure(node, "cluster_stats_keys_compared")) > 1000 for node in self.nodes))
            self.assertEqual(self.damaged_counts(self.nodes), [0, 0, 0])
            link = self.link(self.nodes[0].standalone_port)

    def test_a_write_that_copies_cannot_apply_ends_no_process(self):
        link = self.start("cluster-partitions 4", "cluster-compare-interval 0")
        for word in ("RELOAD", "LOADAOF"):
            with self.assertRaisesRegex(ReplyError, "cannot reload its keys"):
                self.nodes[0].call("DEBUG", word)
        link.call("XADD", "jobs", "5-1", "a", "b")
        nodes = self.leader_and_followers("jobs")
        nodes[0].call("DEBUG", "DROP-UNLOGGED", "jobs")
        link.call("XADD", "jobs", "1-1", "c", "d")
        self.until(lambda: self.damaged_counts(nodes) == [0, 1, 1])
        self.until(lambda: all(self.has_key(node, "XRANGE", "jobs", 1, 1) for node in nodes))
        self.wait_safe()
        for node in nodes:
            node.kill()
        for node in nodes:
            node.start()
        self.cluster.wait_ok()
        self.wait_safe()
        self.assertEqual(self.link(nodes[1].standalone_port).call("XRANGE", "jobs", "-", "+"), [[b"1-1", [b"c", b"d"]]])

    def test_an_only_copy_that_cannot_replay_its_log_waits_for_an_operator(self):
        link = self.start("cluster-partitions 4", "cluster-copies 1", count=1)
        node = self.nodes[0]
        fill(link, range(100), 10)
        link.call("SET", "k", "text")
        node.call("DEBUG", "DROP-UNLOGGED", "k")
        link.call("RPUSH", "k", "element")
        node.kill()
        node.start()
        self.cluster.wait_up()
        self.until(lambda: figure(node, "cluster_partitions_down") == "1" and "has damaged copies" in health(node))
        self.until(lambda: b"CONFIRM" in node.call("CLUSTER", "RECOVER"))
        plan = node.call("CLUSTER", "RECOVER").decode()
        self.assertIn("DAMAGED", plan)
        node.call(*plan.splitlines()[-1].split())
        self.until(lambda: figure(node, "cluster_health") == "safe" and "behind a base" in node.log())
        node.kill()
        node.start()
        self.cluster.wait_ok()
        self.assertEqual(wrong_keys(self.link(node.standalone_port), range(100), 10), [])

    def test_damaged_files_of_one_node_cost_nothing_and_need_no_client_to_be_found(self):
        link = self.start(*TIER, "cluster-compare-interval 1")
        keys = range(600)
        fill(link, keys, SIZE)
        node = self.nodes[0]
        self.until(lambda: len(glob.glob(node.folder + "/tier/live/*.blob")) > 4)
        damage(node, "tier/live/*.blob")
        self.until(lambda: "cannot be read" in node.log() and self.damaged_counts([node]) != [0])
        self.until(lambda: not wrong_keys(link, keys, SIZE) and node.figures("INFO")["tier_status"] == "ok")
        self.wait_safe()
        self.assertEqual(self.damaged_counts(self.nodes[1:]), [0, 0])
        self.until(lambda: "behind a base" in node.log())
        node.kill(signal.SIGTERM)
        node.start()
        self.cluster.wait_ok()
        self.assertEqual(wrong_keys(self.link(node.standalone_port), keys, SIZE), [])

    def test_damaged_available_keys_come_back_by_repair(self):
        link = self.start(*TIER, "cluster-available-prefix key:")
        node, keys = self.nodes[0], range(600)
        fill(link, keys, SIZE)
        self.until(lambda: len(glob.glob(node.folder + "/tier/live/*.blob")) > 4)
        damage(node, "tier/live/*.blob")
        self.assertIn(len(wrong_keys(link, keys, SIZE)), range(1, 5))
        self.assertIn("is dropped here", node.log())
        self.until(lambda: not wrong_keys(link, keys, SIZE))

        damage(node, "tier/live/*.blob")
        other = self.link(self.nodes[1].standalone_port)
        fill(other, keys, SIZE, version=1)
        self.until(lambda: not wrong_keys(link, keys, SIZE, version=1))
        self.assertEqual([node.process.poll() for node in self.nodes], [None] * 3)

    def test_a_command_over_several_slots_reads_only_the_values_that_it_needs(self):
        link = self.start(*TIER, "cluster-copies 1", "cluster-compare-interval 0", count=1)
        node, names = self.nodes[0], [f"key:{number}" for number in range(400)]
        link.call("SET", "mortal", value_of(0, SIZE), "EX", 1000)
        fill(link, range(1200), SIZE)
        loaded = int(node.figures("INFO", "tier")["tier_loaded_keys"])
        self.assertEqual(link.call("EXISTS", *names), 400)
        link.send(("MULTI",), ("TTL", "mortal"), ("EXISTS", "key:1"), ("UNLINK", *names[200:]), ("EXISTS", *names), ("EXEC",))
        ttl, *counts = [link.read_item() for _ in range(6)][-1]
        self.assertEqual((ttl > 900, counts), (True, [1, 200, 200]))
        self.assertLess(int(node.figures("INFO", "tier")["tier_loaded_keys"]), loaded + 20)
        link.send(("MULTI",), ("EXISTS", "key:1", "key:2"), ("GET", "key:1"), ("EXEC",))
        self.assertEqual([link.read_item() for _ in range(4)][-1], [2, value_of(1, SIZE)])

        for path in glob.glob(node.folder + "/tier/live/*.blob"):
            with open(path, "r+b") as file:
                file.seek(100)
                file.write(bytes(os.path.getsize(path) - 200))
        with self.assertRaisesRegex(ReplyError, "^IOERR"):
            link.call("MGET", *names[:200])
        link.call("MSET", *(word for name in names[:100] for word in (name, "new")))
        self.assertEqual(link.call("DEL", *names[100:]), 100)
        self.assertEqual(link.call("MGET", *names), [b"new"] * 100 + [None] * 300)

    def test_damage_of_an_only_copy_costs_the_damaged_keys(self):
        link = self.start(*TIER, "cluster-copies 1", "cluster-compare-interval 0", count=1)
        node, keys = self.nodes[0], range(1500)
        fill(link, keys, SIZE)
        self.until(lambda: "behind a base" in node.log())
        node.kill()
        damage(node, "clusterdir/base.*.cold/*.blob")
        for path in glob.glob(node.folder + "/tier/kept-*/tables"):
            os.remove(path)
        node.start()
        self.assertNotEqual(node.process.wait(60), 0)
        node.start("--unsafe-recover")
        self.cluster.wait_ok()
        link = self.link(node.standalone_port)
        lost = wrong_keys(link, keys, SIZE)
        self.assertIn(len(lost), range(1, 5))
        self.assertIn(f"{len(lost)} keys of the checkpoint cannot be read", node.log())
        self.until(lambda: node.log().count("behind a base") > 1)
        link.call("SET", f"key:{lost[0]}", value_of(lost[0], SIZE))
        node.kill()
        node.start()
        self.cluster.wait_ok()
        self.assertEqual(wrong_keys(self.link(node.standalone_port), keys, SIZE), lost[1:])


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        SERVER = os.path.abspath(server)
    for count in take_flags(sys.argv, "--keys"):
        MANY_KEYS = int(count)
    unittest.main(verbosity=2, warnings="ignore")

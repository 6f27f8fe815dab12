#!/usr/bin/env python3
"""Each file of a node's clusterdir is deleted, cut, emptied and put back from an earlier day, while that node and one other are
the only ones with some acknowledged writes. The damaged node meets the third one first; nothing may be lost.

damaged_files_test.py --server PATH [unittest's arguments]
"""
import os
import shutil
import signal
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from disk_faults import DAMAGES, damage, data_of, files_of, keep_old  # noqa: E402
from server_under_test import take_flags  # noqa: E402

KEYS = 24
# Longer than an election of nodes that have just started.
ELECTION_S = 2.0
# Without these the node lacks nothing that it has promised.
HARMLESS = ("clock", "end", "lock", "place", "users", "votes.")


class Damage(cluster_test.ClusterTest):
    lines = ("cluster-partitions 4", "cluster-replace-after 600", "cluster-available-prefix cart:")
    threads = (1,)
    has_base = False

    def setUp(self):
        super().setUp()
        self.intact, self.victim, self.behind = self.cluster.nodes
        self.cluster.wait_placed()
        self.write("old")
        self.victim.kill(signal.SIGTERM)
        keep_old(self.victim)
        self.victim.start()
        self.cluster.wait_placed()
        self.assertEqual(self.client().call("CLUSTER", "POLICY", "PREFIX", "session:", "AVAILABLE", key="any"), "OK")
        if self.has_base:
            client = self.client()
            for _ in range(17):
                client.call("SET", "ballast", b"x" * (4 << 20))
            client.call("DEL", "ballast")
            self.until(lambda: "behind a base" in self.victim.log(), 60, self.victim.log)
        self.cluster.wait_placed()
        self.behind.kill()
        self.write("precious")
        self.intact.kill()
        self.until(lambda: self.victim.figures()["cluster_state"] == "fail", 30)
        self.victim.kill()
        for node in self.cluster.nodes:
            shutil.copytree(data_of(node), data_of(node) + ".stopped")

    def write(self, value):
        client = self.client()
        for i in range(KEYS):
            client.call("SET", f"key:{i}", value)
        client.call("SADD", "cart:1", value)

    def rewind(self):
        """As the nodes were stopped; `place` stays the same file."""
        for node in self.cluster.nodes:
            node.kill()
            os.truncate(os.path.join(node.folder, "log"), 0)
            for name in files_of(node):
                os.remove(os.path.join(data_of(node), name))
            shutil.copytree(data_of(node) + ".stopped", data_of(node), dirs_exist_ok=True)
            numbers = [os.stat(path).st_ino for path in (os.path.join(data_of(node), "place"), data_of(node))]
            with open(os.path.join(data_of(node), "place"), "w", encoding="ascii") as file:
                file.writelines(f"{number}\n" for number in numbers)

    def says(self, node, words):
        self.until(lambda: words in node.log(), 30, self.cluster.logs)

    def values(self):
        client = self.client()
        client.timeout_s = 60
        return {client.call("GET", f"key:{i}") for i in range(KEYS)}

    def heals(self):
        self.assertEqual(self.values(), {b"precious"}, self.cluster.logs())
        self.until(lambda: all(node.figures().get("cluster_health") == "safe" and node.figures()["cluster_ready"] == "1"
                               for node in self.cluster.nodes), 60, self.cluster.logs)
        self.until(lambda: self.victim.call("SCARD", "cart:1") == 2, 60, self.cluster.logs)
        copy = self.link(self.victim.port)
        copy.call("READONLY")
        self.until(lambda: {self.read_copy(copy, "GET", f"key:{i}") for i in range(KEYS)} == {b"precious"}, 30)

    def meet_the_node_that_is_behind_first(self):
        self.victim.start()
        self.behind.start()
        self.cluster.wait_up()
        end = time.monotonic() + ELECTION_S
        self.until(lambda: time.monotonic() > end or self.cluster.is_ok(self.behind))
        self.intact.start()
        self.cluster.wait_up()

    def damage_each(self, stems, damages):
        names = [name for name in files_of(self.victim) if name.startswith(stems)]
        self.assertTrue(all(any(name.startswith(stem) for name in names) for stem in stems), names)
        for name, how in [(name, how) for name in names for how in damages]:
            with self.subTest(name=name, how=how):
                self.rewind()
                path = os.path.join(data_of(self.victim), name)
                with open(path, "rb") as file:
                    before = file.read()
                damage(self.victim, name, how)
                is_same = os.path.exists(path) and os.path.getsize(path) == len(before)
                self.meet_the_node_that_is_behind_first()
                self.heals()
                if not name.startswith(HARMLESS) and not (how == "old" and (is_same or name == "manifest")):
                    self.assertIn("clusterdir is damaged", self.victim.log())


class WithoutBase(Damage):
    def damage_all(self, how):
        stems = ("log.", "manifest", "node", "available/policy", *HARMLESS)
        self.assertEqual([name for name in files_of(self.victim) if not name.startswith(stems)], [])
        self.damage_each(stems, [how])

    def test_each_file_is_deleted(self):
        self.damage_all("deleted")

    def test_each_file_is_cut(self):
        self.damage_all("cut")

    def test_each_file_is_emptied(self):
        self.damage_all("emptied")

    def test_each_file_is_an_old_one(self):
        self.damage_all("old")


class WithBase(Damage):
    has_base = True

    def test_the_files_that_go_with_a_base(self):
        self.damage_each(("base.", "log.", "manifest"), DAMAGES)


class Other(Damage):
    def newest_log(self):
        return [name for name in files_of(self.victim) if name.startswith("log.")][-1]

    def test_damage_is_remembered_and_waited_out_however_long_it_takes(self):
        damage(self.victim, self.newest_log(), "deleted")
        self.victim.start()
        self.says(self.victim, "Ready to accept")
        self.victim.kill(signal.SIGTERM)
        for node in (self.victim, self.behind):
            node.start("--cluster-replace-after", "1")
        self.says(self.behind, "has lost a part of its log")
        self.assertRaisesRegex(ReplyError, "CLUSTERDOWN|MOVED", self.behind.call, "GET", "key:0")
        self.assertEqual((self.behind.figures()["cluster_state"], self.victim.figures()["cluster_ready"]), ("fail", "0"))
        self.intact.start()
        self.heals()
        self.says(self.victim, "has got back")

    def test_the_whole_folder_is_put_back(self):
        for name in files_of(self.victim):
            damage(self.victim, name, "old")
        self.meet_the_node_that_is_behind_first()
        self.heals()

    def test_all_nodes_lose_their_manifest_and_their_name(self):
        for node in self.cluster.nodes:
            damage(node, "manifest", "deleted")
            damage(node, "node", "emptied")
        self.cluster.start()
        self.cluster.wait_up()
        self.heals()


class Alone(cluster_test.ClusterTest):
    count = 1
    lines = ("cluster-partitions 4",)
    threads = (1,)

    def test_a_node_without_others_starts_from_what_is_left_only_if_told_to(self):
        node = self.cluster.nodes[0]
        self.fill(self.client())
        node.kill(signal.SIGTERM)
        node.start()
        self.fill(self.client(), "later")
        node.kill(signal.SIGTERM)
        damage(node, [name for name in files_of(node) if name.startswith("log.")][-1], "cut")
        node.start()
        self.assertEqual(node.process.wait(30), 1)
        self.assertIn("--unsafe-recover", node.log())
        node.start("--unsafe-recover")
        self.check(self.client())


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    side_by_side.main()

#!/usr/bin/env python3
"""Clearing a prefix, by SCAN with MATCH and by DELMATCH: on one server and in a cluster, with threads, a tier and faults.

invalidation_test.py --server PATH [unittest's arguments]
"""
import os
import select
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from replicas import Node  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402
from tier_keys import fill, info_of  # noqa: E402

SERVER = "torc-server"
MANY = 10_000


def write(link, prefix, count):
    for start in range(0, count, 500):
        numbers = range(start, min(start + 500, count))
        link.send(*(("SET", f"{prefix}{number}", number) for number in numbers))
        for _ in numbers:
            link.read()


def pages(link, *options):
    found, cursor = [], None
    while cursor != b"0":
        cursor, keys = link.call("SCAN", cursor or 0, *options)
        found.append(keys)
    return found


def matching(link, pattern):
    return {key for page in pages(link, "MATCH", pattern) for key in page}


class Invalidation(LinkedCase):
    def single(self, *args):
        node = Node(SERVER, *args)
        self.addCleanup(node.end)
        node.start()
        return node

    def start_cluster(self, *lines):
        self.cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 16", *lines), threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        return [self.link(node.standalone_port) for node in self.cluster.nodes]

    def check_few_among_many(self, link):
        write(link, "other:", MANY)
        write(link, "rare:", 30)
        found = pages(link, "MATCH", "rare:*")
        self.assertEqual(sorted(sum(found, [])), sorted(b"rare:%d" % i for i in range(30)))
        self.assertLess(len(found), len(pages(link)) / 2)
        self.assertLess(max(map(len, pages(link, "MATCH", "other:*"))), 200)
        link.send(("DELMATCH", "rare:*"), ("DBSIZE",), ("DELMATCH", "[a-n]*"))
        self.assertEqual([link.read() for _ in range(3)], [30, MANY, 0])

    def test_a_log_and_a_replica_have_what_threads_have_deleted(self):
        primary, replica = self.single("--threads", "3", "--appendonly", "yes"), self.single()
        replica.follow(primary)
        link = self.link(primary.port)
        self.check_few_among_many(link)
        link.call("SET", "stays", 1)
        self.assertEqual(link.call("DELMATCH", "other:*"), MANY)
        replica.await_all_of(primary)
        self.assertEqual(replica.ask("DBSIZE"), 1)
        with self.assertRaisesRegex(ReplyError, "^READONLY"):
            self.link(replica.port).call("DELMATCH", "*")
        primary.kill()
        primary.start()
        self.assertEqual(primary.ask("KEYS", "*"), [b"stays"])

    def test_others_are_served_meanwhile_and_it_ends_without_its_client(self):
        node = self.single("--long-command-slice-us", "1")
        link, other = self.link(node.port), self.link(node.port)
        link.call("EVAL", "for i = 1, 100000 do redis.call('SET', 'page:' .. i, i) end", 0)
        link.send(("DELMATCH", "page:*"))
        link.close()
        sizes = set()

        def is_empty():
            other.send(*[("DBSIZE",), ("PING",)] * 10)
            sizes.update(other.read() for _ in range(20))
            return 0 in sizes
        self.until(is_empty)
        self.assertGreater(len(sizes - {"PONG", 0, 100000}), 0)

    def test_keys_on_disk_go_without_a_read_that_blocks(self):
        node = self.single("--threads", "2", "--maxmemory", "24mb", "--maxdisk", "1gb")
        link = self.link(node.port)
        fill(link, range(MANY), 4000)
        self.until(lambda: int(info_of(link)["tier_keys_on_disk"]) > MANY / 3)
        before = int(info_of(link)["tier_blocking_reads"])
        self.assertEqual(len(matching(link, "key:*77")), MANY // 100)
        self.assertEqual(link.call("DELMATCH", "key:*[1-9]"), MANY * 9 // 10)
        self.assertEqual(link.call("DBSIZE"), MANY // 10)
        # Keys move between memory and disk meanwhile, which voids some of what was read ahead.
        self.assertLess(int(info_of(link)["tier_blocking_reads"]) - before, MANY // 100)

    def test_any_port_of_any_node_clears_the_whole_cluster(self):
        first, second, third = self.start_cluster("cluster-available-prefix cart:")
        self.check_few_among_many(first)
        write(first, "cart:", 300)
        second.call("SELECT", 3)
        write(second, "other:", 10)
        self.until(lambda: len(matching(third, "cart:*")) == 300)
        self.assertEqual(third.call("DELMATCH", "*:*[1-9]"), (MANY + 300) * 9 // 10)
        self.assertEqual(self.cluster.nodes[1].call("DELMATCH", "other:*"), MANY // 10)
        # A leader may be the last owner to hear that an available key is deleted.
        self.until(lambda: (first.call("DBSIZE"), second.call("DBSIZE")) == (30, 10))

        first.call("ACL", "SETUSER", "shop", "on", "nopass", "~other:[0-4]", "+@all")
        second.call("AUTH", "shop", "any")
        with self.assertRaisesRegex(ReplyError, "^NOPERM DELMATCH has removed 5 keys"):
            second.call("DELMATCH", "other:*")
        with self.assertRaisesRegex(ReplyError, "not allowed from script"):
            first.call("EVAL", "return redis.call('DELMATCH', '*')", 0)
        first.call("MULTI")
        with self.assertRaisesRegex(ReplyError, "not allowed inside a transaction"):
            first.call("DELMATCH", "*")

    def test_it_goes_on_through_a_failover_and_tells_how_far_it_came_without_a_quorum(self):
        first, second, _ = self.start_cluster()
        write(first, "stays:", 100)

        def goes_on_after_a_kill(count):
            write(first, "page:", count)
            first.send(("DELMATCH", "page:*"))
            self.until(lambda: second.call("DBSIZE") < count)
            self.cluster.nodes[2].kill()
            had_ended = select.select([first.socket], [], [], 0)[0]
            self.assertEqual(first.read(), count)
            self.assertEqual(second.call("DBSIZE"), 100)
            if had_ended:
                self.cluster.nodes[2].start()
                self.cluster.wait_placed()
            return not had_ended
        self.assertTrue(any(goes_on_after_a_kill(times * MANY) for times in (3, 10, 30)))
        self.cluster.nodes[1].kill()
        with self.assertRaisesRegex(ReplyError, "^(CLUSTERDOWN|TRYAGAIN) DELMATCH has removed 0 keys, and its next step failed"):
            first.call("DELMATCH", "stays:*")
        for node in self.cluster.nodes[1:]:
            node.start()
        self.cluster.wait_ok()
        self.assertEqual(len(matching(self.link(self.cluster.nodes[2].standalone_port), "*:*")), 100)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    side_by_side.main()

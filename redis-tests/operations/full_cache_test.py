#!/usr/bin/env python3
"""A cluster whose memory is full: writers wait, keys stay when nodes come and go, and maxmemory holds.

full_cache_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cache_case  # noqa: E402
from cache_load import MB, Pipelines, UsedMemory, key_count, used_bytes, write  # noqa: E402
from cluster_under_test import Client  # noqa: E402

LIMIT = 48 * MB
VALUE_BYTES = 30_000
STALL_S = 2.4  # long enough for the memory to look like a burst that comes again


class Full(cache_case.CacheTest):
    def begin(self, *lines, policy="allkeys-lru"):
        self.make(f"maxmemory {LIMIT}", f"maxmemory-policy {policy}", *lines)
        self.cluster.start()
        self.wait_whole()

    def write(self, share, prefix="key:", clients=2, size=VALUE_BYTES):
        return set(write(self.cluster, share * LIMIT, lambda: size, clients, prefix=prefix))

    def call(self, *words):
        pipelines = Pipelines(self.cluster)
        self.addCleanup(pipelines.close)
        return pipelines.call([words])[0]

    def wait_within(self, *limits):
        self.wait(lambda: all(used_bytes(node) <= limit for node, limit in zip(self.cluster.running(), limits)))

    def test_many_writers_wait_and_none_is_refused(self):
        self.begin("cluster-durability none")
        self.assertEqual(self.write(2, clients=48, size=100_000), {"OK"})
        self.wait_within(*[LIMIT] * 3)
        self.assertGreater(key_count(self.cluster), LIMIT / 100_000 / 2)

    def test_keys_stay_when_a_node_returns_whose_copies_have_moved_to_one_partition(self):
        self.begin("cluster-move-rate 40mb")
        self.assertEqual(self.write(1.1), {"OK"})
        last = self.nodes[2]
        last.kill()
        for node in self.nodes[:2]:
            self.wait(lambda: self.cluster.is_ok(node))
        self.wait(lambda: all(node.call("FLUSHALL", "SYNC") == "OK" for node in self.nodes[:2]))
        self.assertEqual(self.write(1.1, prefix="{one}"), {"OK"})
        self.wait_within(LIMIT, LIMIT)
        before = key_count(self.cluster)
        self.assertGreater(before, LIMIT / VALUE_BYTES / 2)
        with UsedMemory(self.cluster) as used:
            last.start()
            self.wait_whole()
        self.assertGreaterEqual(key_count(self.cluster), 0.98 * before)
        self.assertLess(used.peak_bytes, 1.25 * LIMIT, "the partition was held twice, or beside the stale copies")
        # The copy that came in stretches is whole, in memory and on the disk.
        count = key_count(self.cluster)
        self.restart(self.nodes)
        self.wait_whole()
        self.assertGreaterEqual(key_count(self.cluster), 0.98 * count)
        self.wait(lambda: used_bytes(last) > count * VALUE_BYTES)

    def test_keys_stay_when_the_snapshot_for_a_returning_node_stalls(self):
        self.begin("cluster-move-rate 10mb")
        *others, last = self.nodes
        last.kill()
        self.wait(lambda: all(map(self.cluster.is_ok, others)))
        self.assertEqual(self.write(1.1, prefix="{one}"), {"OK"})
        self.wait_within(LIMIT, LIMIT)
        before = key_count(self.cluster)
        last.start()
        self.cluster.wait_up()
        self.wait(lambda: used_bytes(last) > LIMIT / 2)
        for node in others:
            node.call("CONFIG", "SET", "cluster-move-rate", 0)
            node.process.send_signal(signal.SIGSTOP)
        time.sleep(STALL_S)  # the fault itself
        for node in others:
            node.process.send_signal(signal.SIGCONT)
        self.wait_whole()
        self.assertGreaterEqual(key_count(self.cluster), 0.98 * before)

    def test_a_restart_loads_no_keys_that_were_evicted(self):
        self.begin("cluster-partitions 1024")
        self.assertEqual(self.write(2.2, size=200_000), {"OK"})
        for node in self.nodes:
            node.kill()
        self.nodes[0].start()  # alone, so it has only its log's word
        self.cluster.wait_up()
        self.assertTrue(LIMIT / 3 < used_bytes(self.nodes[0]) < 1.1 * LIMIT, used_bytes(self.nodes[0]) / LIMIT)

    def test_the_smallest_node_decides_and_a_halved_maxmemory_is_met(self):
        self.begin("cluster-durability none", "cluster-weight 2")
        self.assertEqual(self.write(1.1), {"OK"})
        before = key_count(self.cluster)
        self.nodes[1].call("CONFIG", "SET", "maxmemory", LIMIT // 2)
        self.assertEqual(self.write(0.3), {"OK"})
        self.wait_within(LIMIT, LIMIT // 2, LIMIT)
        self.assertGreater(key_count(self.cluster), before / 4)

    def test_a_value_larger_than_maxmemory_is_refused_and_evicts_nothing(self):
        self.begin("cluster-durability none")
        self.assertEqual(self.write(0.2), {"OK"})
        before = key_count(self.cluster)
        self.assertRegex(str(self.call("SET", "large", bytes(LIMIT + MB))), "^OOM")
        self.assertEqual((self.call("SET", "small", 1), key_count(self.cluster)), ("OK", before + 1))

    def test_a_value_larger_than_maxmemory_is_not_kept_while_it_arrives(self):
        self.begin("cluster-durability none", "cluster-forward yes")
        large = bytes(3 * LIMIT)
        for node in self.nodes:
            client = Client(node.port, 60)
            self.addCleanup(client.close)
            client.send(("SET", "k", 1), ("SET", "k", large, "EX", 100), ("GET", "k"),
                        ("MULTI",), ("RPUSH", "list", bytes(MB), large, "last"), ("EXEC",), ("EXISTS", "list"))
            replies = [str(client.read_item()).split(" ")[0] for _ in range(7)]
            self.assertEqual(replies, ["OK", "OOM", "b'1'", "OK", "OOM", "EXECABORT", "0"])
            self.assertLess(int(node.figures("INFO", "memory")["used_memory_peak"]), LIMIT)

    def test_the_leader_of_many_keys_without_a_ttl_still_caches_its_share(self):
        self.begin("cluster-durability none", policy="volatile-lru")
        pipelines = Pipelines(self.cluster)
        self.addCleanup(pipelines.close)
        value, kept_count = os.urandom(VALUE_BYTES), LIMIT // 3 // VALUE_BYTES
        writes = [("SET", f"{{queue}}{number}", value) for number in range(kept_count)]
        writes += [("SET", f"key:{number}", value, "EX", 1000) for number in range(2 * LIMIT // VALUE_BYTES)]
        for first in range(0, len(writes), 20):
            self.assertEqual(set(pipelines.call(writes[first:first + 20])), {"OK"})
        cached = [len(node.call("KEYS", "key:*")) for node in self.nodes]
        self.assertGreater(min(cached), max(cached) / 2)

    def test_writes_are_refused_when_nothing_may_be_evicted(self):
        self.begin("cluster-durability none", policy="volatile-lru")
        self.assertEqual(self.write(1.3), {"OK", "OOM"})
        self.assertEqual(sum(int(node.figures("INFO", "stats")["evicted_keys"]) for node in self.nodes), 0)
        for node in self.nodes:
            node.call("FLUSHALL", "SYNC")
        self.wait(lambda: self.write(0.05) == {"OK"})


if __name__ == "__main__":
    cache_case.main()

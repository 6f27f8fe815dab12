#!/usr/bin/env python3
"""cluster-key-tag: keys that a pattern joins live in one slot, for every kind of client, and the rule cannot change under them.

key_tags_test.py --server PATH [unittest's arguments]
"""
import collections
import os
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
import side_by_side  # noqa: E402
from paced_load import leader_ports, slot_of  # noqa: E402
from pool_case import PoolCase, count_of, write  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from shipped import ShippedCluster  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

RULE = "cluster-key-tag bull:*: queues:*"
QUEUES = [f"bull:queue{number}:" for number in range(12)]
# As in BullMQ, the job's own key is not declared.
ADD_JOB = """local id = redis.call('INCR', KEYS[1])
redis.call('HSET', ARGV[1] .. id, 'data', ARGV[2])
redis.call('LPUSH', KEYS[2], id)
return id"""


def add_job(queue):
    return "EVAL", ADD_JOB, 2, queue + "id", queue + "wait", queue, "payload"


class KeyTags(PoolCase):
    def total(self, name):
        return sum(int(node.figures()[name]) for node in self.cluster.running())

    def admin(self, *words):
        done = subprocess.run([sys.executable, "-B", os.path.join(HERE, "..", "..", "utils", "torc-admin"), *words], text=True,
                              stdin=subprocess.DEVNULL, capture_output=True, timeout=120, check=False)
        self.assertEqual(done.returncode, 0, done.stdout + done.stderr)

    def assert_jobs(self, link, count):
        for queue in QUEUES:
            self.assertEqual(link.transact(("LLEN", queue + "wait"), ("HGET", f"{queue}{count}", "data")), [count, b"payload"])

    def test_a_job_takes_no_transaction_and_outlives_its_nodes(self):
        links = [self.link(port) for port in self.start_cluster(RULE)]
        before = self.total("cluster_stats_transactions")
        for number, link in enumerate(links, 1):
            self.assertEqual([link.call(*add_job(queue)) for queue in QUEUES], [number] * len(QUEUES))
        self.assertEqual(self.total("cluster_stats_transactions"), before)
        self.cluster.nodes[0].kill()
        self.cluster.wait_ok()
        self.assertEqual({links[1].call(*add_job(queue)) for queue in QUEUES}, {4})
        self.cluster.stop(keep=True)
        self.cluster.start_placed("--threads", "3")
        self.assert_jobs(self.link(self.cluster.nodes[0].standalone_port), 4)

    def test_the_file_for_web_applications_keeps_each_kind_of_queue_together(self):
        self.cluster = ShippedCluster(self.server, "webapp.conf")
        self.addCleanup(self.cluster.stop)
        link = self.link(self.cluster.port)
        before = self.total("cluster_stats_transactions")
        for keys in (("bull:mail:id", "bull:mail:wait", "bull:mail:7"), ("rq:queues", "rq:queue:default", "rq:job:7"),
                     ("laravel-database-queues:default", "laravel-database-queues:default:notify"),
                     ("queues", "queue:default", "queue:critical")):
            self.assertEqual(link.transact(*(("RPUSH", key, "job") for key in keys)), [1] * len(keys))
        self.assertEqual(self.total("cluster_stats_transactions"), before)

    def test_a_client_that_goes_by_the_slots_of_redis_is_served(self):
        self.start_cluster(RULE)
        links = {node.port: self.link(node.port) for node in self.cluster.nodes}
        leaders = leader_ports(links[self.cluster.nodes[0].port])
        by_slot = collections.defaultdict(list)
        for key in (f"{queue}{number}" for queue in QUEUES for number in range(1000)):
            by_slot[slot_of(key)].append(key)
        seeming_neighbours = [(slot, keys) for slot, keys in by_slot.items() if len(keys) > 1][:100]
        self.assertEqual(len(seeming_neighbours), 100)
        for slot, keys in seeming_neighbours:
            link = links[leaders[slot]]
            self.assertEqual(link.call("MSET", *(word for key in keys for word in (key, slot))), "OK")
            self.assertEqual(link.transact(*(("INCR", key) for key in keys)), [slot + 1] * len(keys))
        for key in (queue + "wait" for queue in QUEUES):
            link = links[leaders[slot_of(key)]]
            link.call("WATCH", key)
            self.assertEqual(link.transact(("RPUSH", key, "job")), [1])
            self.assertEqual(link.call("BLPOP", key, 30)[1], b"job")

    def test_commands_by_slot_say_where_keys_are(self):
        """The last pattern matches what CLUSTERSCAN's cursors are made of."""
        link = self.link(self.start_cluster(RULE + " 0")[0])
        write(link, "bull:mail:", range(300))
        write(link, "page:", range(100))
        node = self.link(self.cluster.nodes[0].port)
        slot = slot_of("bull:mail:")
        self.assertEqual(node.call("CLUSTER", "KEYSLOT", "bull:mail:7"), slot)
        self.assertEqual(node.call("CLUSTER", "KEYSLOT", "bull:{mail}:7"), slot_of("mail"))
        self.until(lambda: self.link(leader_ports(node)[slot]).call("CLUSTER", "COUNTKEYSINSLOT", slot) == 300)
        cursor, keys = node.call("CLUSTERSCAN", 0)
        while cursor != b"0":
            cursor, more = node.call("CLUSTERSCAN", cursor, "COUNT", 1000)
            keys += more
        self.assertEqual(len(set(keys)), 400)
        self.until(lambda: all(70 < int(each.figures()["cluster_largest_partition_percent"]) < 90 for each in self.cluster.nodes))

    def test_it_holds_for_cold_keys_available_keys_and_other_databases(self):
        ports = self.start_cluster(RULE + " cart:*", "maxmemory 64mb", "maxdisk 256mb", "tier-debug-spill all",
                                   "cluster-databases 4", "cluster-available-prefix cart:")
        link = self.link(ports[0])
        self.assertEqual([link.call("INCRBY", f"cart:{number % 3}:{number}", 5) for number in range(30)], [5] * 30)
        link.call("SELECT", 2)
        write(link, "queues:default:", range(500))
        self.cluster.stop(keep=True)
        self.cluster.start_placed()
        link = self.link(ports[1])
        self.until(lambda: {link.call("GET", f"cart:{number % 3}:{number}") for number in range(30)} == {b"5"})
        link.call("SELECT", 2)
        self.assertEqual(count_of(link, "queues:default:", range(500)), 500)

    def test_keys_are_imported_and_restored_across_rules(self):
        link = self.link(self.start_cluster()[0])
        for queue in QUEUES:
            link.call(*add_job(queue))
        for count, rule in enumerate((RULE, "cluster-key-tag bull:"), 1):
            source, target = self.cluster.nodes[0], self.link(self.start_cluster(rule)[0])
            target.call("MSET", *(word for queue in QUEUES for word in (queue + "wait", "stale", queue + "gone", "stale")))
            self.admin("import", f"127.0.0.1:{source.port}", f"127.0.0.1:{self.cluster.nodes[0].port}", "--cut-over", "--verify",
                       "--replace", "--pause", "30", "--hold", "1")
            self.assertEqual(target.call("DBSIZE"), len(QUEUES) * (2 + count))
            self.assert_jobs(target, count)
            for queue in QUEUES:
                target.call(*add_job(queue))
        backup = os.path.join(self.cluster.folder, "backup.rdb")
        self.admin("backup", f"127.0.0.1:{self.cluster.nodes[0].port}", backup)
        target = self.link(self.start_cluster(RULE)[0])
        self.admin("restore", backup, f"127.0.0.1:{self.cluster.nodes[0].port}")
        self.assert_jobs(target, 3)

    def test_a_node_with_another_rule_is_refused_until_it_is_corrected(self):
        link = self.link(self.start_cluster(RULE)[0])
        link.call(*add_job(QUEUES[0]))
        member = self.cluster.nodes[2]
        member.kill()
        for other in "", "bull:*:":
            member.start("--cluster-key-tag", other)
            self.assertEqual(member.process.wait(60), 1)
            self.assertIn(f"was created with '{RULE}': set it as it was", member.log().splitlines()[-1])
        member.start()
        newcomer = self.cluster.add()
        newcomer.start("--cluster-key-tag", "jobs:*")
        self.until(lambda: "another 'cluster-key-tag'" in newcomer.log())
        self.assertEqual(self.cluster.nodes[0].figures()["cluster_known_nodes"], "3")
        newcomer.kill()
        newcomer.start()
        self.cluster.wait_ok()
        self.assertEqual(self.link(newcomer.standalone_port).call(*add_job(QUEUES[0])), 2)

    def test_a_cluster_without_a_rule_takes_none(self):
        self.cluster = StandaloneCluster(self.server, 1, ("cluster-partitions 16", "cluster-copies 1"))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        node = self.cluster.nodes[0]
        node.kill()
        for patterns, cause in ((["bull:*:"], "was created without cluster-key-tag"), (["bull*x"], "before a colon"),
                                (["bull:{*}"], "The only wildcard"), (["a"] * 33, "at most 32 patterns")):
            node.start("--cluster-key-tag", *patterns)
            self.assertEqual(node.process.wait(60), 1)
            self.assertIn(cause, node.log())


if __name__ == "__main__":
    PoolCase.server = os.path.abspath((take_flags(sys.argv, "--server") or [PoolCase.server])[0])
    side_by_side.main()

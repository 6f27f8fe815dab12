#!/usr/bin/env python3
"""Pools: floors, ceilings, policies and TTLs, and the life of their rules; on one server, with threads, a tier and in a cluster.

pools_test.py --server PATH [unittest's arguments]
"""
import os
import subprocess
import sys
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from pool_case import PoolCase, count_of, pools_of, rules_of, write  # noqa: E402
from server_under_test import take_flags  # noqa: E402

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
MB = 1 << 20
SHARED = ("maxmemory-policy allkeys-lru", "pool jobs prefix job: policy noeviction", "pool hot prefix hot: min 3mb",
          "pool small prefix small: max 2mb policy allkeys-s3fifo")


class Pools(PoolCase):
    def check_limits(self, link, node_link, flood_count):
        """`node_link` sees the figures of one node."""
        write(link, "job:", range(2000))
        write(link, "hot:", range(6000))
        write(link, "small:", range(8000))
        self.until(lambda: abs(pools_of(node_link)["small"]["used_memory"] - 2 * MB) < 0.05 * 2 * MB)
        write(link, "flood:", range(flood_count))
        pools = pools_of(node_link)
        self.assertGreater(pools["default"]["evicted_keys"], 0)
        self.assertEqual(count_of(link, "job:", range(2000)), 2000)
        self.assertEqual(pools["jobs"]["evicted_keys"], 0)
        self.assertAlmostEqual(pools["hot"]["used_memory"], 3 * MB, delta=0.05 * 3 * MB)
        write(link, "job:", range(2000, 4000))
        self.assertEqual(count_of(link, "job:", range(4000)), 4000)

    def test_floors_and_ceilings_hold_against_a_flood(self):
        for threads in (1, 3):
            with self.subTest(threads=threads):
                link = self.link(self.single(f"threads {threads}", "maxmemory 24mb", *SHARED).port)
                self.check_limits(link, link, 60_000)

    def test_they_hold_on_each_node_of_a_cluster_also_when_one_is_killed(self):
        link = self.link(self.start_cluster("maxmemory 48mb", *SHARED)[0])
        self.check_limits(link, self.cluster.nodes[1], 80_000)
        self.assertEqual(pools_of(link)["jobs"]["resident_keys"], 4000)
        self.cluster.nodes[2].kill()
        write(link, "flood:", range(30_000))
        self.assertEqual(count_of(link, "job:", range(4000)), 4000)

    def check_full_pool(self, link):
        with self.assertRaisesRegex(ReplyError, "^OOM .* pool 'jobs' is full"):
            for number in range(10_000):
                link.call("RPUSH", f"job:{number % 50}", "v" * 1000)
        self.assertAlmostEqual(number * 1000, MB, delta=0.3 * MB)

        def is_refused(*command):
            try:
                link.call(*command)
            except ReplyError as error:
                return "OOM" in str(error)
            return False
        for command in (("MSET", "other", 1, "job:x", 1), ("EVAL", "return redis.call('SET', KEYS[1], 1)", 1, "job:y")):
            self.until(lambda: is_refused(*command))
        self.assertEqual(link.call("SET", "other", 2), "OK")
        self.assertEqual(len(link.call("LPOP", "job:0")), 1000)
        self.assertGreater(pools_of(link)["jobs"]["rejected_writes"], 0)
        self.assertGreaterEqual(link.call("POOL", "FLUSH", "jobs"), 50)
        self.until(lambda: not is_refused("SET", "job:x", 1))
        self.assertEqual(link.call("GET", "other"), b"2")

    def check_tag_stays(self, link, member_count, fill_count):
        pages = [f"{number:040d}:page" for number in range(member_count)]
        for start in range(0, member_count, 10_000):
            link.call("ZADD", "tag", *(word for page in pages[start:start + 10_000] for word in (0, page)))
        for start in range(0, fill_count, 50):
            batch = pages[start:start + 50]
            link.call("MGET", *pages[max(start - 300, 0):start + 1])
            link.send(*(command for page in batch for command in (("ZADD", "tag", 0, page), ("SET", page, os.urandom(12_000)))))
            self.assertEqual([link.read() for _ in range(2 * len(batch))], [0, "OK"] * len(batch))
        self.assertLess(link.call("DBSIZE"), fill_count)

    def test_a_large_tag_that_every_fill_writes_to_is_not_evicted(self):
        link = self.link(self.start_cluster("maxmemory 32mb", "pool default min 10%", "maxmemory-policy allkeys-s3fifo")[0])
        self.check_tag_stays(link, 20_000, 20_000)

    def test_a_busy_key_may_be_larger_than_the_share_of_its_node(self):
        self.check_tag_stays(self.link(self.start_cluster("maxmemory 48mb", "maxmemory-policy allkeys-s3fifo")[0]), 140_000, 4000)

    def test_a_busy_key_may_be_larger_than_the_share_of_its_thread(self):
        for lines in (("maxmemory 32mb",), ("maxmemory 32mb", "pool default min 10%"), ("pool default max 24mb",)):
            with self.subTest(lines=lines):
                node = self.single("threads 4", "maxmemory-policy allkeys-s3fifo", *lines)
                self.check_tag_stays(self.link(node.port), 140_000, 4000)

    def test_a_full_pool_refuses_only_its_own_writes(self):
        rule = "pool jobs prefix job: max 1mb"
        for port in (self.single(rule).port, self.single("threads 3", rule).port, self.start_cluster(rule)[1]):
            self.check_full_pool(self.link(port))

    def test_a_pool_that_is_never_evicted_leaves_others_their_floor(self):
        link = self.link(self.single("maxmemory 16mb", "pool cache db 1 policy allkeys-lru min 4mb").port)
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            for number in range(20_000):
                link.call("SET", f"job:{number}", os.urandom(1000))
        link.call("SELECT", 1)
        write(link, "page:", range(20_000))
        self.assertGreater(pools_of(link)["cache"]["used_memory"], 3 * MB)
        link.call("SELECT", 0)
        self.assertEqual(link.call("DBSIZE"), number)

    def test_a_cache_with_a_floor_takes_writes_on_every_node_although_jobs_fill_all_memory(self):
        ports = self.start_cluster("maxmemory 32mb", "cluster-balance-min-cpu 100", "pool cache db 1 policy allkeys-lru min 10%")
        link = self.link(ports[0])
        with self.assertRaisesRegex(ReplyError, "^OOM"):
            for number in range(4000):
                link.call("SET", f"job:{number}", os.urandom(10_000))
        for node in self.cluster.nodes:
            node.call("CONFIG", "SET", "maxmemory", "24mb")
        link.call("SELECT", 1)
        for page in range(3000):
            self.assertEqual(link.call("SET", f"page:{page}", os.urandom(10_000)), "OK")
        self.assertGreater(link.call("DBSIZE"), 0)
        self.assertLess(link.call("DBSIZE") * 10_000, 0.1 * 32 * MB)
        link.call("SELECT", 0)
        self.assertEqual(link.call("DBSIZE"), number)

    def test_with_a_tier_a_ceiling_spills_and_only_the_cache_is_evicted(self):
        node = self.single("threads 2", "maxmemory 32mb", "maxdisk 64mb", "pool cache prefix page: policy allkeys-lru max 2mb")
        link = self.link(node.port)
        write(link, "job:", range(3000))
        write(link, "page:", range(10_000))
        self.until(lambda: pools_of(link)["cache"]["used_memory"] < 1.05 * 2 * MB)
        self.assertEqual(count_of(link, "page:", range(10_000)), 10_000)
        for start in range(10_000, 60_000, 100):
            link.send(*(("SET", f"page:{number}", os.urandom(4000)) for number in range(start, start + 100)))
            for _ in range(100):
                link.read()
        self.until(lambda: pools_of(link)["cache"]["evicted_keys"] > 0)
        self.assertEqual(count_of(link, "job:", range(3000)), 3000)

    def check_ttls(self, link):
        link.call("SET", "t:plain", 1)
        link.call("MSET", "t:many", 1, "other", 1, "t:more", 1)
        link.call("SET", "t:long", 1, "EX", 9000)
        link.call("SETEX", "t:short", 50, 1)
        link.call("SET", "t:lock", 1, "NX")
        link.call("INCR", "t:counter")
        link.call("SADD", "t:tags", 1)
        link.call("EVAL", "redis.call('SET', KEYS[1], 1) redis.call('SET', KEYS[2], 1)", 2, "t:scripted", "beside")
        self.assert_ttls(link)

    def assert_ttls(self, link):
        wanted = {"t:plain": 1000, "t:many": 1000, "t:more": 1000, "t:scripted": 1000, "t:long": 2000, "t:short": 50,
                  "other": -1, "beside": -1, "t:lock": -1, "t:counter": -1, "t:tags": -1}
        for key, seconds in wanted.items():
            self.assertAlmostEqual(link.call("TTL", key), seconds, delta=40 if seconds > 0 else 0, msg=key)

    def test_ttls_reach_logs_replicas_and_copies(self):
        rule = ("POOL", "SET", "timed", "prefix", "t:", "ttl", 1000, "max-ttl", 2000)
        primary, replica = self.single("threads 2", "appendonly yes"), self.single()
        replica.follow(primary)
        primary.ask(*rule)
        self.check_ttls(self.link(primary.port))
        replica.await_all_of(primary)
        self.assertEqual(rules_of(self.link(replica.port)), ["timed prefix t: ttl 1000 max-ttl 2000"])
        primary.ask("POOL", "DEL", "timed")
        primary.kill()
        primary.start()
        for node in (primary, replica):
            self.assert_ttls(self.link(node.port))
        self.assertEqual(primary.ask("POOL", "LIST"), [])

        ports = self.start_cluster("cluster-available-prefix t:cart")
        link = self.link(ports[1])
        link.call(*rule)
        link.call("SET", "t:cart", 1)
        self.assertGreater(link.call("TTL", "t:cart"), 900)
        self.check_ttls(self.link(ports[2]))
        self.cluster.nodes[2].kill()
        self.assert_ttls(self.link(ports[0]))

    def test_a_pool_and_a_policy_with_nested_prefixes_change_without_each_other(self):
        link = self.link(self.start_cluster("pool wide prefix a: ttl 1000")[1])

        def rules():
            """Of each key: its TTL in thousands, and whether it is available."""
            found = []
            for key in ("a:1", "a:b:1", "a:b:c:1"):
                link.send(("SET", key, 1), ("TTL", key), ("GETVERSIONS", key), ("DEL", key))
                _, ttl, versions, _ = (link.read_item() for _ in range(4))
                found.append((isinstance(ttl, int) and round(ttl / 1000), isinstance(versions, list)))
            return found
        self.cluster.nodes[1].call("CLUSTER", "POLICY", "PREFIX", "a:b:", "AVAILABLE")
        self.until(lambda: rules() == [(1, False), (1, True), (1, True)])
        link.call("POOL", "SET", "narrow", "prefix", "a:b:c:", "ttl", 2000)
        self.until(lambda: rules() == [(1, False), (1, True), (2, True)])
        for name in ("wide", "narrow"):
            link.call("POOL", "DEL", name)
        self.until(lambda: rules() == [(0, False), (0, True), (0, True)])

    def test_an_edited_line_wins_over_saved_rules_and_an_old_one_does_not(self):
        for keeps, save in (("appendonly yes", "PING"), ("appendonly yes", "BGREWRITEAOF"), ("", "SAVE")):
            with self.subTest(save=save):
                node = self.single(keeps, "pool a prefix a: ttl 1", "pool b prefix b: ttl 1", "pool c prefix c:")
                node.ask("POOL", "SET", "a", "prefix", "a:", "ttl", 2)
                node.ask("POOL", "SET", "b", "prefix", "b:", "ttl", 2)
                node.ask("POOL", "SET", "odd", "prefix", b"\x00 \"\n")
                node.ask(save)
                self.until(lambda: node.info("persistence")["aof_rewrite_in_progress"] == "0")
                node.kill()
                self.set_lines(node, keeps, "pool a prefix a: ttl 1", "pool b prefix b: ttl 3", "pool renamed prefix c:")
                node.start()
                self.assertEqual(rules_of(self.link(node.port)),
                                 ["a prefix a: ttl 2", "b prefix b: ttl 3", 'odd prefix \0 "\n', "renamed prefix c:"])

    def test_a_rule_goes_with_its_line_unless_a_command_has_changed_it(self):
        for keeps, save in (("appendonly yes", "PING"), ("appendonly no", "SAVE")):
            with self.subTest(keeps):
                node = self.single(keeps, "pool a prefix a: ttl 1", "pool b prefix b: ttl 1")
                node.ask("POOL", "SET", "b", "prefix", "b:", "ttl", 2)
                node.ask(save)
                node.kill()
                self.set_lines(node, keeps)
                node.start()
                self.assertEqual(rules_of(self.link(node.port)), ["b prefix b: ttl 2"])

    def test_in_a_cluster_a_rule_goes_with_the_last_node_that_has_its_line(self):
        self.start_cluster()
        nodes = self.cluster.nodes

        def restart(node, *options):
            node.kill()
            node.options = [*usual[node.port], *options]
            node.start()
            self.cluster.wait_ok()

        usual = {node.port: list(node.options) for node in nodes}
        # Each start adds a further rule, which shows when the node has shared its lines.
        for number, (node, has_line) in enumerate(((nodes[0], True), (nodes[1], True), (nodes[0], False), (nodes[1], False))):
            restart(node, "--pool", f"mark{number}", "db", str(number + 2), *(("--pool", "cache", "db", "1") if has_line else ()))
            self.until(lambda: f"mark{number} db {number + 2}" in rules_of(nodes[2]))
            self.assertEqual("cache db 1" in rules_of(nodes[2]), number < 3)

    def test_rules_are_the_clusters(self):
        ports = self.start_cluster("pool a prefix a: ttl 1", "pool b prefix b: ttl 1")
        nodes = self.cluster.nodes
        self.assertEqual(nodes[1].call("POOL", "SET", "a", "prefix", "a:", "ttl", 2), "OK")
        self.assertEqual(self.link(ports[2]).call("POOL", "DEL", "b"), "OK")
        self.assertEqual([rules_of(node) for node in nodes], [["a prefix a: ttl 2"]] * 3)
        for node in nodes:
            node.kill()
        nodes[0].options += ["--pool", "c", "db", "1"]
        for node in nodes:
            node.start()
        self.cluster.wait_ok()
        self.until(lambda: [rules_of(node) for node in nodes] == [["a prefix a: ttl 2", "c db 1"]] * 3)

    def test_a_backup_has_the_rules(self):
        source = self.link(self.start_cluster("pool jobs db 1 policy noeviction")[0])
        source.call("POOL", "SET", "pages", "prefix", "page:", "ttl", 1000)
        source.call("SET", "page:lasting", 1, "NX")
        target = self.single()
        file = os.path.join(target.directory, "backup")
        for words in (("backup", f"127.0.0.1:{self.cluster.nodes[0].port}", file), ("restore", file, f"127.0.0.1:{target.port}")):
            done = subprocess.run([os.path.join(ROOT, "utils", "torc-admin"), *words, "--server", self.server],
                                  capture_output=True, text=True, timeout=120)
            self.assertEqual(done.returncode, 0, done.stdout + done.stderr)
        self.assertEqual(rules_of(self.link(target.port)), rules_of(source))
        self.assertEqual(target.ask("TTL", "page:lasting"), -1)

    def test_keys_that_change_their_pool_are_counted_there(self):
        http_port = free_port()
        link = self.link(self.single("threads 2", f"http-port {http_port}").port)
        write(link, "a:", range(3000), 100)
        link.call("POOL", "SET", "a", "prefix", "a:", "policy", "allkeys-lfu")
        link.call("POOL", "SET", "one", "db", 1, "policy", "volatile-s3fifo")

        def await_keys(*counts):
            self.until(lambda: tuple(pool["resident_keys"] for pool in pools_of(link).values()) == counts)
        await_keys(0, 3000, 0)
        link.call("RENAME", "a:1", "b:1")
        link.call("MOVE", "a:2", 1)
        await_keys(1, 2998, 1)
        link.call("SWAPDB", 0, 1)
        await_keys(0, 1, 2999)
        self.assertIsInstance(link.call("OBJECT", "FREQ", "a:2"), int)
        link.call("SELECT", 1)
        self.assertEqual(link.call("CONFIG", "GET", "maxmemory-policy")[1], b"volatile-s3fifo")
        self.assertIn(b"maxmemory_policy:volatile-s3fifo", link.call("INFO", "memory"))
        with urllib.request.urlopen(f"http://127.0.0.1:{http_port}/metrics", timeout=60) as reply:
            self.assertIn(b'\ntorc_pool_resident_keys{pool="one"} 2999\n', reply.read())
        self.assertEqual([link.call("POOL", "FLUSH", name) for name in ("default", "a", "one")], [0, 1, 2999])
        self.assertEqual([pool["used_memory"] for pool in pools_of(link).values()], [0, 0, 0])

    def test_a_user_flushes_no_pool_of_a_database_that_he_may_not_use(self):
        lines = ("pool one db 1", "pool two db 2", "user web on nopass ~* +@all db=0,1")
        for port in (self.single(*lines).port, self.start_cluster(*lines)[1]):
            link, web = self.link(port), self.link(port)
            web.call("AUTH", "web", "any")
            for db in (1, 2):
                link.call("SELECT", db)
                link.call("SET", "key", "v")
            self.assertEqual(web.call("POOL", "FLUSH", "one"), 1)
            with self.assertRaisesRegex(ReplyError, "^NOPERM"):
                web.call("POOL", "FLUSH", "two")
            self.assertEqual(link.call("GET", "key"), b"v")

    def test_a_file_with_bad_rules_is_refused_with_the_cause(self):
        many = "".join(f"pool p{number} prefix {number}:\n" for number in range(10_000))
        for text, cause in (("maxmemory 10mb\npool a db 1 min 6mb\npool b db 2 min 50%", "min add up to"),
                            ("pool a prefix x\npool b prefix x", "both name the prefix 'x'"),
                            ("pool a db 16", "no database 16"), ("pool a prefix page:*", "not a pattern"),
                            (many, "at most 256 pools")):
            done = subprocess.run([self.server, "-", "--check-config"], input=text, capture_output=True, text=True, timeout=60)
            self.assertNotEqual(done.returncode, 0)
            self.assertIn(cause, done.stdout + done.stderr)


if __name__ == "__main__":
    PoolCase.server = os.path.abspath((take_flags(sys.argv, "--server") or [PoolCase.server])[0])
    side_by_side.main()

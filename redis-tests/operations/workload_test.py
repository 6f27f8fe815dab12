#!/usr/bin/env python3
"""POOL CURVE, POOL PREFIXES, POOL STATS, INFO keysizes, torc-admin report, and what S3-FIFO makes of sizes and failovers.

workload_test.py --server PATH [unittest's arguments]
"""
import contextlib
import itertools
import json
import os
import subprocess
import sys
import time
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import side_by_side  # noqa: E402
from cluster_under_test import ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from pool_case import PoolCase, count_of, pools_of, write  # noqa: E402
from read_through import Application, zipf  # noqa: E402
from server_under_test import take_flags  # noqa: E402

ADMIN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "utils", "torc-admin")
MB = 1 << 20
CACHE = "maxmemory-policy allkeys-s3fifo"


def named(items):
    return {name.decode(): value for name, value in zip(items[::2], items[1::2])}


def prefixes_of(link):
    return {row["prefix"].decode(): row for row in map(named, link.call("POOL", "PREFIXES"))}


def curve_of(link, *pool):
    return [(size, float(ratio), float(error)) for size, ratio, error in link.call("POOL", "CURVE", *pool)]


def popular(count, prefix=b"page:", seed=1):
    """60 MB in all."""
    return [(prefix + b"%d" % rank, 2000, 0) for rank in itertools.islice(zipf(30_000, 0.8, seed), count)]


def in_turn(prefix, numbers, size=100):
    return [(prefix + b"%d" % number, size, 0) for number in numbers]


class WorkloadCase(PoolCase):
    def application(self, port):
        application = Application(port)
        self.addCleanup(application.close)
        return application

    def hit_ratio(self, port, prefix=b"page:"):
        """Once the cache is warm; the server's figures are of the same reads."""
        application = self.application(port)
        application.run(popular(80_000, prefix))
        self.link(port).call("CONFIG", "RESETSTAT")
        return application.run(popular(40_000, prefix, seed=2)).hit_ratio


class Curve(WorkloadCase):
    def test_it_predicts_other_sizes(self):
        for lines in ((CACHE,), ("maxmemory-policy allkeys-lru", "threads 3")):
            with self.subTest(lines=lines):
                ports = [self.single(f"maxmemory {size}mb", *lines).port for size in (12, 24, 48)]
                real = [self.hit_ratio(port) for port in ports]
                self.assertGreater(real[2] - real[0], 0.25)
                curve = curve_of(self.link(ports[1]))
                self.assertEqual([size for size, _, _ in curve], [size * MB for size in (6, 12, 24, 48, 96, 192)])
                for (_, ratio, error), truth in zip(curve[1:], real):
                    self.assertLess(error, 0.07)
                    self.assertAlmostEqual(ratio, truth, delta=error + 0.02)

    def test_a_pool_has_a_curve_of_its_max(self):
        ports = [self.single(f"pool pages prefix page: max {size}mb policy allkeys-s3fifo").port for size in (16, 32)]
        real = [self.hit_ratio(port) for port in ports]
        link = self.link(ports[0])
        size, ratio, error = curve_of(link, "pages")[3]
        self.assertEqual(size, 32 * MB)
        self.assertAlmostEqual(ratio, real[1], delta=error + 0.02)
        link.call("CONFIG", "SET", "maxmemory", 0)
        for words, cause in (((), "Without maxmemory"), (("default",), "Without maxmemory"), (("none",), "No such pool"),
                             (("pages", "more"), "syntax")):
            self.assertRaisesRegex(ReplyError, cause, link.call, "POOL", "CURVE", *words)

    def test_refused_writes_would_be_hits_with_more_memory(self):
        for limit, pool in (("maxmemory {}mb", ()), ("pool pages prefix page: max {}mb policy noeviction", ("pages",))):
            with self.subTest(limit=limit):
                ports = [self.single(limit.format(size), "threads 3").port for size in (16, 32)]
                real = [self.hit_ratio(port) for port in ports]
                self.assertGreater(real[1] - real[0], 0.1)
                link = self.link(ports[0])
                _, ratio, error = curve_of(link, *pool)[3]
                self.assertLess(error, 0.07)
                self.assertAlmostEqual(ratio, real[1], delta=error + 0.02)
                stats = named(link.call("POOL", "STATS"))
                self.assertGreater(stats["misses-refused"], stats["misses"] / 2)

    def test_it_says_when_it_knows_little(self):
        link = self.link(self.single("maxmemory 64mb", CACHE).port)
        self.assertEqual({error for _, _, error in curve_of(link)}, {1})
        for number in range(10):
            link.call("GET", number)
        self.assertGreater(min(error for _, _, error in curve_of(link)), 0.3)
        tier = self.link(self.single("maxmemory 64mb", "maxdisk 64mb").port)
        self.assertRaisesRegex(ReplyError, "disk tier", tier.call, "POOL", "CURVE")

    def test_misses_that_no_memory_cures_are_told_apart(self):
        names = ("new", "expired", "deleted", "evicted")
        port = self.single("maxmemory 64mb", *(f"pool {name} prefix {name}: max 8mb policy allkeys-lru" for name in names)).port
        link, application = self.link(port), self.application(port)
        write(link, "expired:", range(2000), 10, "PX", 1)
        write(link, "deleted:", range(2000), 10)
        write(link, "evicted:", range(20_000))
        link.call("DEL", *(f"deleted:{number}" for number in range(2000)))
        link.call("SET", "timer", 1, "PX", 100)
        self.until(lambda: link.call("DBSIZE") == pools_of(link)["evicted"]["resident_keys"])
        for name in names:
            application.missed(in_turn(name.encode() + b":", range(2000)))
        for name, cause in zip(names, ("first_use", *names[1:])):
            pool = pools_of(link)[name]
            self.assertGreater(pool["recent_misses"], 1500)
            self.assertAlmostEqual(pool[f"recent_misses_{cause}"], pool["recent_misses"], delta=100, msg=pool)
        self.assertEqual(curve_of(link, "deleted")[-1][1], 0)
        self.assertGreater(curve_of(link, "evicted")[-1][1], 0.7)

    def test_a_cluster_predicts_for_all_its_nodes_from_reads_at_copies_too(self):
        """A leader hears of a miss at a copy only after the key is filled."""
        ports = self.start_cluster("maxmemory 36mb", CACHE, "cluster-durability none")
        real = self.hit_ratio(ports[0])
        link = self.link(ports[1])
        curve = curve_of(link)
        self.assertEqual(curve[2][0], 3 * 36 * MB)
        self.assertAlmostEqual(curve[2][1], real, delta=0.01)
        link.call("FLUSHALL")
        link.call("CONFIG", "SET", "maxmemory", "72mb")
        with_twice = self.hit_ratio(ports[0])
        self.assertGreater(with_twice, real + 0.05)
        _, predicted, error = curve[3]
        self.assertLess(error, 0.05)
        self.assertAlmostEqual(predicted, with_twice, delta=error + 0.02)

    def check_one_more_node_is_wanted_only_for_hits(self, *lines):
        port = self.start_cluster(*lines, CACHE, "cluster-copies 2", "cluster-durability none", "cluster-scale-up-after 2",
                                  "cluster-scale-cpu 100", "cluster-scale-memory 100", "cluster-scale-evictions 5")[0]
        link, numbers = self.link(port), itertools.count()

        def given_up():
            return sum(int(node.figures()["cluster_stats_writes_given_up"]) for node in self.cluster.nodes)

        def wanted_after(requests):
            before = given_up()
            try:
                with contextlib.closing(Application(port)) as application:
                    application.run(requests)
            except ConnectionError:  # right only if a starved node has lost a lead with a write in flight
                self.until(lambda: given_up() > before)
            return max(int(node.figures()["cluster_nodes_wanted"]) for node in self.cluster.nodes)

        def read_new_keys():
            self.assertLessEqual(wanted_after(in_turn(b"once:", itertools.islice(numbers, 2000), 2000)), 3)
        while named(link.call("POOL", "STATS"))["evicted-keys"] < 20_000:
            read_new_keys()
        ends = time.monotonic() + 6
        while time.monotonic() < ends:
            read_new_keys()
        link.call("FLUSHALL")
        link.call("CONFIG", "RESETSTAT")
        self.until(lambda: wanted_after(popular(5000, seed=next(numbers))) == 4, 60)
        self.assertIn("evictions", [node.figures()["cluster_nodes_wanted_for"] for node in self.cluster.nodes])

    def test_a_cluster_wants_one_more_node_only_for_hits(self):
        self.check_one_more_node_is_wanted_only_for_hits("maxmemory 24mb")

    def test_so_does_one_with_a_tier(self):
        self.check_one_more_node_is_wanted_only_for_hits("maxmemory 24mb", "maxdisk 8mb")


class Prefixes(WorkloadCase):
    def check_families(self, port):
        link, application = self.link(port), self.application(port)
        write(link, "views/", range(3000), 2000, "EX", 1000)
        carts = [(b"user:%d:cart" % number, 200, 0) for number in range(40_000)]
        application.run(carts * 2)
        application.missed(in_turn(b"absent:", range(5000)))
        found = prefixes_of(link)
        self.assertEqual(list(found), ["user:*:cart", "views/*", "absent:*"])
        for name, figure, truth in (("views/*", "keys", 3000), ("views/*", "expires", 3000), ("views/*", "avg-ttl", 970_000),
                                    ("views/*", "bytes", 3000 * link.call("MEMORY", "USAGE", "views/7")),
                                    ("user:*:cart", "keys", 40_000), ("user:*:cart", "misses", 40_000),
                                    ("user:*:cart", "hits", 40_000), ("absent:*", "misses", 5000)):
            delta = truth * (0.2 if figure == "hits" else 0.1)
            self.assertAlmostEqual(found[name][figure], truth, delta=delta, msg=(name, figure))
        self.assertEqual([found[name]["never-read"] for name in ("views/*", "absent:*")], [b"1", None])
        self.assertLess(float(found["user:*:cart"]["never-read"]), 0.05)
        sizes = dict(part.split("=") for part in link.call("INFO", "keysizes").decode().split()[2].split(":")[1].split(","))
        self.assertEqual(list(sizes), ["128", "1K"])
        self.assertAlmostEqual(int(sizes["1K"]), 3000, delta=300)
        return link

    def report(self, port):
        done = subprocess.run([ADMIN, "report", f"127.0.0.1:{port}"], capture_output=True, text=True, timeout=120)
        self.assertEqual(done.returncode, 0, done.stderr)
        self.assertIn(done.stdout.partition("Advice:")[2].count("\n- "), range(1, 6))
        return done.stdout

    def test_families_are_found_with_their_figures(self):
        for threads in (1, 3):
            port = self.single(f"threads {threads}").port
            self.check_families(port)
            self.assertRegex(self.report(port), r"`views/\*` takes \d+ % of memory, and 100 % of it is never read")

    def test_a_cluster_counts_each_key_once_also_after_a_kill(self):
        link = self.check_families(self.start_cluster("maxmemory 200mb")[0])
        self.assertIn("The cluster, 3 nodes: 43,000 keys", self.report(self.cluster.nodes[1].port))
        self.assertLess(prefixes_of(self.cluster.nodes[0])["views/*"]["keys"], 2000)
        self.cluster.nodes[2].kill()
        self.until(lambda: named(link.call("POOL", "STATS"))["nodes"] == 2)
        self.until(lambda: abs(prefixes_of(link)["views/*"]["keys"] - 3000) < 300)

    def test_available_keys_are_among_them(self):
        link = self.link(self.start_cluster("cluster-available-prefix cart:")[0])
        write(link, "cart:", range(500), 10)
        self.until(lambda: prefixes_of(link)["cart:*"]["keys"] == 500)

    def test_few_keys_are_counted_exactly(self):
        link = self.link(self.single().port)
        self.assertEqual(link.call("POOL", "PREFIXES"), [])
        for command in (("SET", "empty", ""), ("SET", "number", 12345), ("SETRANGE", "long", 1023, "x"),
                        ("RPUSH", "list", 1, 2, 3), ("SELECT", 3), ("HSET", "user:1", "f", 1), ("SADD", "user:2", 1, 2),
                        ("ZADD", "user:3", 1, 1), ("GET", "user:4")):
            link.call(*command)
        self.assertEqual(link.call("INFO", "keysizes").decode().split()[2:], [
            "db0_distrib_strings_sizes:0=1,4=1,1K=1", "db0_distrib_lists_items:2=1", "db3_distrib_sets_items:2=1",
            "db3_distrib_zsets_items:1=1", "db3_distrib_hashes_items:1=1"])
        users = prefixes_of(link)["user:*"]
        self.assertEqual([users[name] for name in ("db", "keys", "hits", "misses")], [3, 3, 0, 1])
        self.assertRaisesRegex(ReplyError, "COUNT must be", link.call, "POOL", "PREFIXES", "COUNT", 0)

    def test_nobody_learns_a_name_that_he_may_not_read(self):
        for port in (self.single().port, self.start_cluster()[0]):
            link = self.link(port)
            for prefix in ("own:", "secret:", "written:", "part:"):
                write(link, prefix, range(50), 10)
            link.call("ACL", "SETUSER", "app", "on", ">pass", "+@all", "~own:*", "%W~written:*", "~part:1*")
            link.call("AUTH", "app", "pass")
            self.assertEqual(list(prefixes_of(link)), ["own:*"])
            self.assertRaisesRegex(ReplyError, "^NOPERM", link.call, "POOL", "TALLY", "PREFIXES")

    def test_names_stay_text(self):
        http_port = free_port()
        port = self.single(f"http-port {http_port}").port
        for prefix in ('"\\<b>é:', "\u202e\x9b:"):
            write(self.link(port), prefix, range(50), 10)
        self.application(port).run(in_turn(b"\xff\xfe:", range(50)) + in_turn(b"\xff\xfd:", range(50)))

        def get(path, host="127.0.0.1"):
            request = urllib.request.Request(f"http://127.0.0.1:{http_port}{path}", headers={"Host": host})
            with urllib.request.urlopen(request) as reply:
                return reply.read().decode()
        self.assertIn('"\\<b>é:*', [row["prefix"] for row in json.loads(get("/v1/workload"))["prefixes"]])
        series = [line.rpartition(" ")[0] for line in get("/metrics").splitlines() if line.startswith("torc_prefix_keys")]
        self.assertEqual((len(series), len(set(series))), (4, 4))
        self.assertNotIn("torc_prefix", get("/metrics", "cache.example.org"))
        self.assertTrue(self.report(port).replace("\n", "").isprintable())

    def test_old_figures_fade(self):
        port = self.single("workload-window 1", "maxmemory 64mb").port
        link, application = self.link(port), self.application(port)
        application.missed(in_turn(b"morning:", range(1000)))
        self.assertIn("morning:*", prefixes_of(link))

        def has_faded():
            application.run(in_turn(b"noon:", range(100)))
            return list(prefixes_of(link)) == ["noon:*"] and curve_of(link)[2][1] == 1
        self.until(has_faded)


class Policy(WorkloadCase):
    def test_small_values_outlast_large_ones_that_are_read_as_often(self):
        port = self.single("maxmemory 16mb", CACHE).port
        requests = [request for tens in range(2000)
                    for request in in_turn(b"small:", range(10 * tens, 10 * tens + 10)) + in_turn(b"large:", [tens], 20_000)]
        self.application(port).run(requests * 2)
        self.assertGreater(count_of(self.link(port), "small:", range(20_000)), 19_000)

    def test_a_new_leader_knows_which_keys_are_used(self):
        ports = self.start_cluster("maxmemory 32mb", CACHE, "cluster-durability none", "cluster-copy-lease-reads 0")
        link, application, numbers = self.link(ports[0]), self.application(ports[0]), itertools.count()
        used = in_turn(b"used:", range(3000), 2000)
        for _ in range(6):
            application.run(used * 2 + in_turn(b"once:", itertools.islice(numbers, 5000), 2000))
        self.cluster.nodes[2].kill()

        def floods():
            """A node that loses a lead with a write in flight closes the connection."""
            with contextlib.suppress(ConnectionError):
                return self.application(ports[0]).run(in_turn(b"once:", itertools.islice(numbers, 15_000), 2000))
        self.assertTrue(floods() or floods())
        self.assertGreater(count_of(link, "used:", range(3000)), 2800)


if __name__ == "__main__":
    PoolCase.server = os.path.abspath((take_flags(sys.argv, "--server") or [PoolCase.server])[0])
    side_by_side.main()

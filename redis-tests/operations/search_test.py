#!/usr/bin/env python3
"""Indexes with threads, logs and replicas, and in a cluster whose nodes are killed and drained.

search_test.py --server PATH [unittest's arguments]
"""
import os
import random
import re
import select
import signal
import struct
import subprocess
import sys
import textwrap
import threading
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import ReplyError  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
MANUAL = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "conf", "manual", "SEARCH.md")
CREATE = ("FT.CREATE i PREFIX 1 d: SCHEMA text TEXT tag TAG n NUMERIC v VECTOR FLAT 6 TYPE FLOAT32 DIM 2 "
          "DISTANCE_METRIC L2").split()
COUNT = 300
QUERIES = (
    ("FT.SEARCH", "i", "w1|w2 w3", "WITHSCORES", "LIMIT", 3, 20),
    ("FT.SEARCH", "i", "@tag:{t1}", "SORTBY", "n", "DESC", "RETURN", 1, "n"),
    ("FT.SEARCH", "i", "@n:[50 250]=>[KNN 7 @v $q AS d]", "PARAMS", 2, "q", struct.pack("2f", 3, 3), "SORTBY", "n", "DIALECT", 2),
    ("FT.AGGREGATE", "i", "*", "GROUPBY", 1, "@tag", "REDUCE", "SUM", 1, "@n", "AS", "sum", "SORTBY", 2, "@tag", "ASC"),
    ("FT.SEARCH", "i", "four", "LIMIT", 0, 0),
    ("FT.SPELLCHECK", "i", "ww1 w2x", "TERMS", "INCLUDE", "words"),
    ("FT.MGET", "i", "d:7", "none", "d:8"),
    ("FT.TAGVALS", "i", "tag"))

SLOW = ("FT.AGGREGATE", "i", "*", "LOAD", 3, "@__key", "@text", "@n", "SORTBY", 2, "@n", "ASC", "LIMIT", 0, 100 * COUNT)


def fill(link, count=COUNT):
    rng = random.Random(1)
    for start in range(0, count, 100):
        link.send(*(("HSET", f"d:{i}", "text", " ".join(f"w{rng.randrange(9)}" for _ in range(1 + i % 6)), "tag", f"t{i % 4}",
                     "n", i, "v", struct.pack("2f", rng.random() * 9, rng.random() * 9)) for i in range(start, start + 100)))
        for _ in range(100):
            link.read()


def add_words(link):
    link.call("FT.SYNUPDATE", "i", "group", "four", "w4")
    link.call("FT.DICTADD", "words", "ww2", "gone")
    link.call("FT.DICTDEL", "words", "gone")


def info_number(link, name):
    return int(re.search(name.encode() + rb":(\d+)", link.call("INFO"))[1])


def value_of(pairs, name):
    return pairs[pairs.index(name) + 1]


def status_of_build(link):
    return value_of(value_of(link.call("FT.INFO", "i"), "Index Errors"), "background indexing status")


def results(link):
    return [link.call(*query) for query in QUERIES]


class Case(LinkedCase):
    def server(self, *arguments):
        server = Server(SERVER, *arguments)
        self.addCleanup(server.stop)
        return server

    def expected(self):
        link = self.link(self.server("--threads", "1").port)
        link.call(*CREATE)
        add_words(link)
        fill(link)
        return results(link)

    def check_that_a_long_query_holds_nobody(self, port, other_port):
        link, other = self.link(port), self.link(other_port)
        link.call(*CREATE)
        fill(link, 5 * COUNT)
        before = link.call(*SLOW)
        self.assertEqual(len(before), 1 + 5 * COUNT)
        other.call("CONFIG", "SET", "long-command-slice-us", 1)

        # On a busy machine the query may end before this client has sent its next command, so both are tried until it has not.
        def is_overtaken():
            other.call("DEL", "d:new")
            link.send(SLOW)
            other.call("HSET", "d:new", "tag", "new", "n", -1, "text", "new")
            self.assertEqual(other.call("FT.SEARCH", "i", "@tag:{new}", "NOCONTENT"), [1, b"d:new"])
            has_ended = select.select([link.socket], [], [], 0)[0]
            self.assertEqual(link.read()[-5 * COUNT:], before[1:])
            return not has_ended

        def loses_its_index():
            link.send(SLOW)
            other.call("FT.DROPINDEX", "i")
            reply = link.read_item()
            other.call(*CREATE)
            self.assertEqual(link.call(*SLOW)[-5 * COUNT:], before[1:])
            if isinstance(reply, ReplyError):
                self.assertIn("i: no such index", str(reply))
                return True
            self.assertEqual(reply[-5 * COUNT:], before[1:])
            return False

        self.assertTrue(any(is_overtaken() for _ in range(10)))
        self.assertRaisesRegex(ReplyError, "Timeout limit was reached", link.call, *SLOW, "TIMEOUT", 1)
        # Its index goes, its client goes, and the server ends in the middle of one.
        self.assertTrue(any(loses_its_index() for _ in range(10)))
        link.send(SLOW)
        other.call("PING")
        link.close()
        self.assertEqual(other.call("FT.SEARCH", "i", "@tag:{new}", "NOCONTENT"), [1, b"d:new"])
        other.send(SLOW)


class OneServer(Case):
    def test_a_long_query_holds_nobody(self):
        for threads in ("1", "2"):
            server = self.server("--threads", threads)
            self.check_that_a_long_query_holds_nobody(server.port, server.port)
            server.process.terminate()
            self.assertEqual(server.process.wait(), 0)

    def test_the_examples_of_the_manual(self):
        port = self.server().port
        with open(MANUAL, encoding="utf-8") as page:
            examples = re.findall(r"^    > (.*)\n((?:    [^>].*\n)+)", page.read(), re.M)
        self.assertGreater(len(examples), 8)
        for line, shown in examples:
            printed = subprocess.run(["redis-cli", "--no-raw", "-p", str(port)], input=line, text=True, capture_output=True)
            self.assertEqual(printed.stdout, textwrap.dedent(shown), line)

    def test_results_are_the_same_with_threads_on_a_replica_and_after_a_restart(self):
        expected = self.expected()
        server = self.server("--threads", "3", "--appendonly", "yes", "--long-command-slice-us", "1")
        link = self.link(server.port)
        fill(link)
        link.call(*CREATE)
        add_words(link)
        self.assertEqual(results(link), expected)
        replica = self.link(self.server("--threads", "2", "--replicaof", "127.0.0.1", str(server.port)).port)
        self.until(lambda: b"master_link_status:up" in replica.call("INFO", "replication"))
        link.call("FT.ALIASADD", "other", "i")
        self.assertEqual(link.call("WAIT", 1, 0), 1)
        self.assertEqual(results(replica), expected)
        self.assertEqual(replica.call("FT.SEARCH", "other", "*", "LIMIT", 0, 0), [COUNT])
        link.call("SAVE")
        server.process.kill()
        server.process.wait()
        for from_log in ("yes", "no"):
            again = self.server("--dir", server.directory, "--appendonly", from_log)
            self.assertEqual(results(self.link(again.port)), expected)
            again.stop()

    def test_an_index_returns_what_a_scan_does_after_evictions_and_restarts(self):
        rng = random.Random(3)
        arguments = ("--threads", "2", "--appendonly", "yes", "--maxmemory-policy", "allkeys-random")
        first = server = self.server(*arguments)
        link = self.link(server.port)
        link.call(*CREATE)
        for _ in range(3):
            link.call("CONFIG", "SET", "maxmemory", info_number(link, "used_memory") + 1_000_000)
            while info_number(link, "evicted_keys") < 20:
                for _ in range(20):
                    link.call("HSET", f"d:{rng.randrange(500)}", "n", rng.randrange(100), "pad", "x" * 20_000)
            link.call("CONFIG", "SET", "maxmemory", 0)
            for restarts in (True, False):
                scanned = {key for key in link.call("KEYS", "*") if int(link.call("HGET", key, "n")) <= 70}
                hits = link.call("FT.SEARCH", "i", "@n:[0 70]", "NOCONTENT", "LIMIT", 0, 500)
                self.assertEqual((hits[0], set(hits[1:])), (len(scanned), scanned))
                self.assertGreater(hits[0], 0)
                if restarts:
                    server.process.kill()
                    server.process.wait()
                    server = self.server(*arguments, "--dir", first.directory)
                    link = self.link(server.port)
                    self.until(lambda: info_number(link, "loading") == 0)

    def test_an_index_that_passes_maxmemory_answers_oom_until_there_is_room(self):
        link = self.link(self.server("--threads", "1").port)
        for number in range(COUNT):
            link.call("HSET", f"d:{number}", "text", " ".join(f"w{number}x{i}" for i in range(200)))
        link.call("CONFIG", "SET", "maxmemory", info_number(link, "used_memory") + 200_000)
        link.call(*CREATE)
        self.assertRaisesRegex(ReplyError, "OOM", link.call, "FT.SEARCH", "i", "*", "LIMIT", 0, 0)
        self.until(lambda: status_of_build(link) == b"stalled")
        self.assertIn(b"search_number_of_stalled_indexes:1", link.call("INFO", "search"))
        link.call("CONFIG", "SET", "maxmemory", 0)
        self.assertEqual(link.call("FT.SEARCH", "i", "*", "LIMIT", 0, 0), [COUNT])
        self.until(lambda: status_of_build(link) == b"OK")

    def test_a_timeout_holds_while_an_index_is_built(self):
        link = self.link(self.server("--threads", "2").port)
        for number in range(4):
            link.call("HSET", f"d:{number}", "text", " ".join(f"w{number}x{i}" for i in range(100_000)))
        link.send(CREATE, ("FT.SEARCH", "i", "w1x1", "NOCONTENT", "TIMEOUT", 5), ("FT.INFO", "i"))
        self.assertEqual(link.read(), "OK")
        self.assertRaisesRegex(ReplyError, "Timeout limit was reached", link.read)
        self.assertLess(value_of(link.read(), "num_records"), 400_000)

    def test_a_small_index_is_built_while_others_take_memory_beyond_the_limit(self):
        port = self.server("--threads", "1", "--maxmemory-policy", "volatile-lru").port
        link = self.link(port)
        fill(link)
        link.call(*CREATE)
        link.call("SET", "pad", "x" * 20_000_000)
        link.send(("MULTI",), ("CONFIG", "SET", "maxmemory", 10_000_000),
                  ("FT.ALTER", "i", "SCHEMA", "ADD", "more", "TAG"), ("EXEC",))
        self.assertEqual([link.read() for _ in range(4)][3], ["OK", "OK"])
        self.assertEqual(link.call("FT.SEARCH", "i", "*", "LIMIT", 0, 0), [COUNT])

    def test_cursors_that_nobody_reads_evict_no_key(self):
        link = self.link(self.server("--threads", "1", "--maxmemory-policy", "allkeys-lru").port)
        link.call(*CREATE)
        for number in range(COUNT):
            link.call("HSET", f"d:{number}", "n", number, "pad", "x" * 4000)
        opening = ("FT.AGGREGATE", "i", "*", "LOAD", "*", "WITHCURSOR", "COUNT", 1)
        link.call("CONFIG", "SET", "maxmemory", info_number(link, "used_memory") + 12_000_000)
        link.send(*[opening] * 20)
        replies = [link.read_item() for _ in range(20)]
        self.assertIn("Too many cursors", str(replies[-1]))
        self.assertEqual(link.call("DBSIZE"), COUNT)
        self.assertEqual(link.call("FT.CURSOR", "READ", "i", replies[0][1])[1], replies[0][1])
        link.call("CONFIG", "SET", "maxmemory", 4_000_000)
        self.until(lambda: b"search_global_total_user:0" in link.call("INFO", "search"))

    def test_a_stream_of_large_documents_holds_no_query_for_good(self):
        port = self.server("--threads", "2").port
        link, writer = self.link(port), self.link(port)
        link.call(*CREATE)
        written, is_over = [], threading.Event()

        def write():
            while not is_over.is_set():
                writer.call("HSET", f"d:{len(written) % 4}", "text", " ".join(f"v{len(written)}w{i}" for i in range(5000)))
                written.append(True)

        thread = threading.Thread(target=write)
        thread.start()
        self.addCleanup(thread.join)
        self.addCleanup(is_over.set)
        self.until(lambda: len(written) >= 4)
        for _ in range(3):
            self.assertEqual(link.call("FT.SEARCH", "i", "*", "LIMIT", 0, 0), [4])

    def test_long_queries_see_one_instant_while_others_write(self):
        server = self.server("--threads", "2", "--long-command-slice-us", "1")
        link, writer = self.link(server.port), self.link(server.port)
        link.call(*CREATE)
        fill(link)

        def rename():
            for i in range(COUNT):
                writer.call("RENAME", f"d:{i}", f"d:moved{i}")

        thread = threading.Thread(target=rename)
        thread.start()
        while thread.is_alive():
            hits = link.call("FT.SEARCH", "i", "*", "RETURN", 1, "n", "LIMIT", 0, 2 * COUNT)
            self.assertEqual(sorted(int(fields[1]) for fields in hits[2::2]), list(range(COUNT)))


class InCluster(Case):
    def setUp(self):
        self.cluster = StandaloneCluster(SERVER, count=4, threads=(1, 2, 3, 1))
        self.addCleanup(self.cluster.stop)
        self.nodes = self.cluster.nodes
        self.cluster.start_placed()

    def test_every_port_returns_what_one_server_does_and_definitions_last(self):
        expected = self.expected()
        link = self.link(self.nodes[0].standalone_port)
        fill(link)
        self.link(self.nodes[1].port).call(*CREATE)
        add_words(self.link(self.nodes[2].port))
        for node in self.nodes:
            for port in (node.port, node.standalone_port):
                self.assertEqual(results(self.link(port)), expected)
        for port in (self.nodes[0].port, self.nodes[0].standalone_port):
            queued = self.link(port)
            queued.send(("MULTI",), QUERIES[0], ("EXEC",))
            self.assertIn("inside a transaction", str([queued.read_item() for _ in range(3)][2]))
        link.call("ACL", "SETUSER", "other", "on", "nopass", "+@all", "~other:*")
        for port in (self.nodes[1].port, self.nodes[1].standalone_port):
            stranger = self.link(port)
            stranger.call("AUTH", "other", "any")
            for words in (QUERIES[0], ("FT.DROPINDEX", "i"), ("FT.DROPINDEX", "i", "DD")):
                self.assertRaisesRegex(ReplyError, "NOPERM", stranger.call, *words)
        for node in self.nodes:
            node.kill()
        self.cluster.start_placed()
        first, second = (self.link(node.standalone_port) for node in self.nodes[2:])
        self.assertEqual(results(first), expected)
        self.assertEqual(self.link(self.nodes[0].port).call("FT.DROPINDEX", "i", "DD"), "OK")
        self.assertEqual([second.call("FT._LIST"), second.call("DBSIZE")], [[], 0])
        first.call(*CREATE)
        first.call("FLUSHALL")
        self.assertEqual(second.call(*CREATE), "OK")
        self.assertEqual(second.call("FT.DICTDUMP", "words"), [])
        # All nodes parse a query in the dialect of the client's node.
        second.call("FT.CONFIG", "SET", "DEFAULT_DIALECT", 2)
        fill(second, 100)
        found, profile = second.call("FT.PROFILE", "i", "SEARCH", "QUERY", "@n>=90", "LIMIT", 0, 0)
        self.assertEqual(found, [10])
        self.assertEqual([second.call("FT.DEL", "i", f"d:{i}") for i in (1, 2, 3, 1)], [1, 1, 1, 0])
        self.assertTrue(0 < float(profile[1][0][1]) < 60000, profile)

    def test_a_timeout_holds_while_an_index_is_built(self):
        link = self.link(self.nodes[0].standalone_port)
        link.call(*CREATE)
        link.call("HSET", "d:1", "text", " ".join(f"w{i}" for i in range(500_000)))
        self.assertRaisesRegex(ReplyError, "Timeout limit was reached", link.call, "FT.SEARCH", "i", "w1", "TIMEOUT", 5)

    def test_a_cursor_is_read_at_any_node_by_its_own_user(self):
        links = [self.link(port) for node in self.nodes for port in (node.standalone_port, node.port)]
        links[0].call(*CREATE)
        links[0].call("ACL", "SETUSER", "other", "on", "nopass", "+@all", "~*")
        fill(links[0], 100)
        opening = ("FT.AGGREGATE", "i", "*", "LOAD", 1, "@n", "WITHCURSOR", "COUNT", 9)
        (_, *rows), cursor = links[0].call(*opening)
        stranger = self.link(self.nodes[1].standalone_port)
        stranger.call("AUTH", "other", "any")
        self.assertRaisesRegex(ReplyError, "Cursor not found", stranger.call, "FT.CURSOR", "READ", "i", cursor)
        while cursor != 0:
            (_, *more), cursor = links[len(rows) % len(links)].call("FT.CURSOR", "READ", "i", cursor)
            rows += more
        self.assertEqual(sorted(int(row[1]) for row in rows), list(range(100)))
        cursor = links[0].call(*opening)[1]
        self.assertEqual(links[2].call("FT.CURSOR", "DEL", "i", cursor), "OK")
        self.assertRaisesRegex(ReplyError, "Cursor does not exist", links[0].call, "FT.CURSOR", "DEL", "i", cursor)

    def test_an_index_serves_after_a_start_from_a_checkpoint(self):
        node = self.nodes[0]
        link = self.link(node.standalone_port)
        link.call(*CREATE)
        fill(link, 10 * COUNT)

        def has_checkpoint():
            link.call("MSET", *[word for i in range(8) for word in (f"pad{i}", "x" * 500_000)])
            return "the log begins anew" in node.log()

        self.until(has_checkpoint)
        node.kill(signal.SIGTERM)
        node.start()
        self.cluster.wait_ok()
        self.cluster.wait_placed()
        for asked in self.nodes:
            self.assertEqual(asked.call("FT.SEARCH", "i", "*", "LIMIT", 0, 0), [10 * COUNT])
        self.until(lambda: value_of(node.call("FT.INFO", "i"), "indexing") == 0)

    def test_a_long_query_holds_nobody(self):
        self.check_that_a_long_query_holds_nobody(self.nodes[1].standalone_port, self.nodes[1].standalone_port)

    def test_no_hit_is_stale_missing_or_double_while_nodes_are_killed_and_drained(self):
        writer, reader = (self.link(node.standalone_port) for node in self.nodes[:2])
        writer.call(*CREATE)
        fill(writer)
        numbers = {f"d:{i}".encode(): i for i in range(COUNT)}
        rng = random.Random(2)
        for node in self.nodes[::3]:
            node.call("CONFIG", "SET", "long-command-slice-us", 20)

        def write_and_query():
            keys = rng.sample(sorted(numbers), 2)
            try:
                writer.send(("MULTI",), *(("HINCRBY", key, "n", COUNT) for key in keys), ("EXEC",))
                numbers.update(zip(keys, [writer.read() for _ in range(4)][3]))
            except ReplyError as error:
                self.fail(f"{error}\n{self.cluster.logs()}")
            hits = reader.call("FT.SEARCH", "i", "@n:[0 +inf]", "RETURN", 1, "n", "LIMIT", 0, 2 * COUNT)
            self.assertEqual(sorted(zip(hits[1::2], (int(fields[1]) for fields in hits[2::2]))), sorted(numbers.items()))
            written = numbers[keys[1]]
            self.assertEqual(reader.call("FT.SEARCH", "i", f"@n:[{written} {written}]", "NOCONTENT"), [1, keys[1]])

        self.nodes[2].kill()
        for _ in range(10):
            write_and_query()
        self.nodes[2].wipe()
        self.nodes[2].start()
        self.until(lambda: write_and_query() or self.cluster.is_placed())
        self.nodes[3].call("CLUSTER", "DRAIN")
        self.until(lambda: write_and_query() or self.nodes[3].process.poll() is not None or self.nodes[3].call("DBSIZE") == 0)
        write_and_query()


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

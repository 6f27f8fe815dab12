#!/usr/bin/env python3
"""A cluster as its users have it: processes from one config file, killed, wiped and started again.

cluster_test.py --server PATH [unittest's arguments]
"""
import os
import re
import signal
import subprocess
import sys
import tempfile
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, Cluster, ClusterClient, ReplyError  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402

SERVER = "torc-server"
KEYS = 300


class ClusterTest(unittest.TestCase):
    count = 3
    lines = ("cluster-partitions 64",)  # as quick with sanitizers as with as many as usual without
    threads = (1, 2, 4)
    holds_leads = True

    def setUp(self):
        self.cluster = Cluster(SERVER, self.count, self.lines, self.threads)
        if self.holds_leads:
            self.cluster.hold_leads()
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.cluster.wait_ok()

    def client(self, nodes=None):
        client = ClusterClient([node.port for node in nodes or self.cluster.running()])
        self.addCleanup(client.close)
        return client

    def link(self, port):
        link = Client(port)
        self.addCleanup(link.close)
        return link

    def until(self, condition, timeout_s=10, shown=str):
        end = time.monotonic() + timeout_s
        while not condition():
            if time.monotonic() > end:
                self.fail("in vain\n" + shown())
            time.sleep(0.01)  # one step of a bounded poll

    def read_copy(self, link, *command):
        """None while the node has no copy: a cluster serves as soon as most copies are there."""
        try:
            return link.call(*command)
        except ReplyError as error:
            self.assertRegex(str(error), "^(MOVED|CLUSTERDOWN) ")
            return None

    def wait_for_copies(self):
        """Until another node may go."""
        self.until(self.cluster.is_settled, 60)
        time.sleep(0.2)  # the figures are counted ten times a second
        self.until(self.cluster.is_settled, 60)

    def restart_all(self, how=signal.SIGKILL):
        for node in self.cluster.nodes:
            node.kill(how)
        self.cluster.start()
        self.cluster.wait_ok()

    def fill(self, client, prefix="key"):
        for i in range(KEYS):
            self.assertEqual(client.call("SET", f"{prefix}:{i}", i), "OK")

    def long_command(self, client):
        """A key's node, and a command on its slot in whose middle others are served."""
        for i in range(0, 20000, 1000):
            client.call("SADD", "{k}large", *range(i, i + 1000))
        node = next(node for node in self.cluster.nodes if node.port == client.where["{k}large"])
        return node, ("SUNIONSTORE", "{k}union", *["{k}large"] * 100)

    def check(self, client, prefix="key"):
        for i in range(KEYS):
            self.assertEqual(client.call("GET", f"{prefix}:{i}"), str(i).encode())


class OneThread(ClusterTest):
    threads = (1,)

    @staticmethod
    def is_suspended(pid):
        """All its threads: the signal takes a moment to reach one that runs."""
        states = []
        for thread in os.listdir(f"/proc/{pid}/task"):
            with open(f"/proc/{pid}/task/{thread}/stat", encoding="ascii", errors="replace") as file:
                states.append(file.read().rsplit(")", 1)[1].split()[0])
        return set(states) == {"T"}

    def test_what_comes_before_a_long_command_is_not_acknowledged_alone(self):
        self.wait_for_copies()
        node, command = self.long_command(self.client())
        link, other = self.link(node.port), self.link(node.port)
        for suspended in self.cluster.nodes:
            if suspended is not node:
                suspended.process.send_signal(signal.SIGSTOP)
                self.until(lambda of=suspended: self.is_suspended(of.process.pid))
        link.send(("SET", "{k}", "v"), command)
        for _ in range(10):
            other.call("PING")  # served in the middle of the command
        with self.assertRaises(OSError):  # closed, or silent
            link.read()


class Three(ClusterTest):
    def test_what_one_node_was_told_another_knows_after_a_kill(self):
        client = self.client()
        self.fill(client)
        for victim in self.cluster.nodes:
            victim.kill()
            self.check(self.client())
            victim.start()
            self.cluster.wait_ok()
        self.check(self.client())

    def test_all_nodes_killed_at_once_lose_nothing(self):
        self.fill(self.client())
        self.restart_all()
        self.check(self.client())

    def test_a_long_log_begins_anew_behind_all_that_was_done(self):
        client = self.client()
        value = b"v" * 500_000
        counts = [0] * 20

        def count(times):
            for i in range(times):
                counts[i % len(counts)] = client.call("INCR", f"count:{i % len(counts)}")

        for i in range(150):  # more than the 64 MB behind which a log has a new base
            self.assertEqual(client.call("SET", f"large:{i % 10}", value), "OK")
            count(5)

        def has_new_base(node):
            count(20)  # goes on meanwhile
            return "the log begins anew" in node.log()

        for node in self.cluster.nodes:
            self.until(lambda node=node: has_new_base(node), 60)
        count(20)
        self.restart_all()
        client = self.client()
        for i, expected in enumerate(counts):
            self.assertEqual(client.call("GET", f"count:{i}"), str(expected).encode())
        self.assertEqual(client.call("GET", "large:3"), value)

    def test_large_values_are_kept_like_small_ones(self):
        client = self.client()
        client.link_timeout_s = 20
        client.timeout_s = 60
        sizes = (3_000_000, 5_000_000, 30_000_000)
        for size in sizes:
            self.assertEqual(client.call("SET", f"large:{size}", b"v" * size), "OK")
            self.assertEqual(client.call("APPEND", f"large:{size}", b"w"), size + 1)
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].wipe()
        self.cluster.nodes[0].start()
        self.cluster.wait_ok()
        copies = Client(self.cluster.nodes[0].port, 20)
        self.addCleanup(copies.close)
        copies.call("READONLY")
        for size in sizes:
            self.until(lambda size=size: self.read_copy(copies, "STRLEN", f"large:{size}") == size + 1, 60)
        self.wait_for_copies()
        self.cluster.nodes[1].kill()
        self.cluster.wait_ok()
        for size in sizes:
            self.assertEqual(client.call("GET", f"large:{size}"), b"v" * size + b"w")

    def test_a_node_that_lost_its_disk_is_filled_again(self):
        self.fill(self.client())
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].wipe()
        self.cluster.nodes[0].start()
        self.cluster.wait_ok()
        self.check(self.client())

    def test_one_node_that_has_all_fills_two_others(self):
        """One was gone for longer than the log reaches back, and meanwhile another loses its disk."""
        _, second, third = self.cluster.nodes
        client = self.client()
        third.kill()
        for i in range(1500):
            client.call("RPUSH", "long", i)
        second.kill()
        second.wipe()
        for node in (second, third):
            node.start()
        self.cluster.wait_ok()
        self.assertEqual(client.call("LLEN", "long"), 1500)

    def test_redis_cli_finds_its_way_and_a_whole_cluster(self):
        port = str(self.cluster.nodes[0].port)
        for i in range(20):
            done = subprocess.run(["redis-cli", "-c", "-p", port, "SET", f"k{i}", str(i)], check=True,
                                  stdout=subprocess.PIPE, timeout=20)
            self.assertEqual(done.stdout, b"OK\n")
        done = subprocess.run(["redis-cli", "--cluster", "check", f"127.0.0.1:{port}"], check=False,
                              stdout=subprocess.PIPE, timeout=20)
        self.assertIn(b"All 16384 slots covered", done.stdout)
        self.assertEqual(done.returncode, 0, done.stdout.decode())

    def test_transactions_scripts_and_several_keys_within_one_slot(self):
        client = self.client()
        client.call("SET", "{a}1", 1)
        port = client.where["{a}1"]
        link = Client(port)
        self.addCleanup(link.close)
        self.assertEqual(link.call("MULTI"), "OK")
        self.assertEqual(link.call("INCR", "{a}1"), "QUEUED")
        self.assertEqual(link.call("INCR", "{a}2"), "QUEUED")
        self.assertEqual(link.call("EXEC"), [2, 1])
        self.assertEqual(link.call("EVAL", "return redis.call('INCR', KEYS[1])", 1, "{a}1"), 3)
        self.assertEqual(link.call("MGET", "{a}1", "{a}2"), [b"3", b"1"])
        with self.assertRaisesRegex(ReplyError, "CROSSSLOT"):
            link.call("MGET", "{a}1", "{b}1")

    def test_an_array_reaches_a_node_that_lost_its_disk(self):
        client = self.client()
        client.call("ARSET", "array", 1_000_000, "far")
        client.call("ARINSERT", "array", "first")
        node = next(node for node in self.cluster.nodes if node.port == client.where["array"])
        for i in range(20):  # so that it takes the whole partition, not the log
            client.call("ARSET", "array", 10 + i, i)
        self.cluster.wait_placed()
        node.kill()
        node.wipe()
        node.start()
        self.cluster.wait_placed()
        self.assertEqual(client.call("ARINSERT", "array", "second"), 1)
        link = self.link(node.port)
        link.call("READONLY")
        self.until(lambda: self.read_copy(link, "ARMGET", "array", 0, 1, 1_000_000) == [b"first", b"second", b"far"])

    def test_a_lost_node_is_missed(self):
        self.wait_for_copies()
        self.cluster.nodes[0].kill()
        self.until(lambda: not self.cluster.is_settled(), 20)

    def test_slots_stay_until_a_long_command_is_done(self):
        self.wait_for_copies()
        node, command = self.long_command(self.client())
        link, other = Client(node.port, 60), self.link(node.port)
        self.addCleanup(link.close)
        link.call("CLIENT", "SETNAME", "long")
        link.send(command)
        self.until(lambda: re.search(rb" name=long .* cmd=sunionstore ", other.call("CLIENT", "LIST")))
        self.assertEqual(other.call("CLUSTER", "DRAIN"), "OK")
        self.assertEqual(link.read(), 20000)
        self.until(lambda: not self.answers(other, "{k}large"), 30)
        self.assertEqual(self.client().call("SCARD", "{k}union"), 20000)

    def test_who_asks_while_a_function_runs_hears_so(self):
        links = [self.link(self.cluster.nodes[0].port) for _ in range(2)]
        links[0].call("CONFIG", "SET", "busy-reply-threshold", 1)
        code = "#!lua name=l\nredis.register_function('turn', function() while true do redis.call('PING') end end)"
        links[0].send(("FUNCTION", "LOAD", code), ("FCALL", "turn", 0))
        self.until(lambda: self.is_busy(links[1]))
        self.assertEqual(links[1].call("FUNCTION", "KILL"), "OK")
        self.assertEqual(links[0].read(), b"l")
        with self.assertRaisesRegex(ReplyError, "killed"):
            links[0].read()

    @staticmethod
    def is_busy(link):
        try:
            link.call("PING")
            return False
        except ReplyError as error:
            return str(error).startswith("BUSY")

    def test_a_script_stays_within_its_slot(self):
        client = self.client()
        client.call("SET", "{a}1", 1)
        link = self.link(client.where["{a}1"])
        both = "redis.call('SET', '{a}1', 2) return redis.call('SET', '{b}1', 2)"
        with self.assertRaisesRegex(ReplyError, "do not hash to the same slot"):
            link.call("EVAL", both, 1, "{a}1")
        self.assertEqual(link.call("EVAL", "return redis.call('INCR', '{a}3')", 1, "{a}1"), 1)

    def test_copies_are_read_by_who_asks_for_that(self):
        client = self.client()
        client.call("SET", "k", "v")
        for node in self.cluster.nodes:
            if node.port == client.where["k"]:
                continue
            link = self.link(node.port)
            with self.assertRaisesRegex(ReplyError, "MOVED"):
                link.call("GET", "k")
            self.assertEqual(link.call("READONLY"), "OK")
            self.until(lambda link=link: self.read_copy(link, "GET", "k") == b"v")
            with self.assertRaisesRegex(ReplyError, "MOVED"):
                link.call("SET", "k", "w")

    def test_who_waits_for_a_key_is_told_when_its_node_leads_no_more(self):
        client = self.client()
        client.call("DEL", "queue")
        node = next(node for node in self.cluster.nodes if node.port == client.where["queue"])
        link = Client(node.port, timeout_s=20)
        self.addCleanup(link.close)
        link.send(("BLPOP", "queue", 0))
        watcher = Client(node.port, timeout_s=20)
        self.addCleanup(watcher.close)
        self.until(lambda: b"blocked_clients:1" in watcher.call("INFO", "clients"))
        node.process.send_signal(signal.SIGSTOP)
        # Not through a client that might ask the suspended node first: it would serve the waiting one, and take that back.
        others = [self.link(other.port) for other in self.cluster.nodes if other is not node]
        self.until(lambda: any(self.pushes(other, "queue", "x") for other in others))
        node.process.send_signal(signal.SIGCONT)
        with self.assertRaisesRegex(ReplyError, "UNBLOCKED"):
            link.read()
        self.assertEqual(client.call("LRANGE", "queue", 0, -1), [b"x"])

    def test_no_reply_waits_for_the_expiry_of_another_key(self):
        client = self.client()
        client.call("SET", "fleeting", 1, "PX", 200)
        node = next(node for node in self.cluster.nodes if node.port == client.where["fleeting"])
        links = [self.link(node.port) for _ in range(8)]  # some on the key's shard
        for other in self.cluster.nodes:
            if other is not node:
                other.process.send_signal(signal.SIGSTOP)
        # It expires there, and nobody agrees; or the node has found out before that it leads no more.
        self.until(lambda: all(link.call("DBSIZE") == 0 for link in links), 30)
        self.assertEqual([link.call("PING") for link in links], ["PONG"] * len(links))

    @staticmethod
    def pushes(link, key, value):
        try:
            return link.call("RPUSH", key, value) == 1
        except ReplyError:
            return False

    def test_without_a_majority_nothing_is_acknowledged(self):
        client = self.client()
        client.call("SET", "k", "v")
        port = client.where["k"]
        for node in self.cluster.nodes:
            if node.port != port:
                node.kill()
        link = Client(port, timeout_s=10)
        self.addCleanup(link.close)
        with self.assertRaises((ReplyError, OSError)):
            link.call("SET", "k", "w")
        for node in self.cluster.nodes:
            if node.process is None:
                node.start()
        self.cluster.wait_ok()
        self.assertIn(self.client().call("GET", "k"), (b"v", b"w"))

    def test_a_rolling_restart_costs_no_connection_to_another_node(self):
        clients = [self.client() for _ in range(4)]
        over = threading.Event()

        def write(client):
            number = 0
            while not over.is_set():
                number += 1
                client.call("SET", f"key:{number % 500}", number)

        threads = [threading.Thread(target=write, args=(client,)) for client in clients]
        for thread in threads:
            thread.start()
        try:
            self.until(lambda: all(len(client.links) == self.count for client in clients))
            for node in self.cluster.nodes:
                for client in clients:
                    client.lost.clear()
                node.kill(signal.SIGTERM)
                node.start()
                self.cluster.wait_ok()
                self.until(lambda one=node: self.leads(one))
                # Whoever had a connection to it has noticed, so that it does not count for the next one.
                self.until(lambda one=node: all(one.port in client.lost for client in clients))
                self.assertLessEqual({port for client in clients for port in client.lost}, {node.port})
        finally:
            over.set()
            for thread in threads:
                thread.join()

    def test_a_node_that_stops_stays_while_it_sends_clients_elsewhere(self):
        def redirects_for_s(node):
            link = self.link(node.port)
            self.until(lambda: self.leads(node))
            began = last = time.monotonic()
            node.process.send_signal(signal.SIGTERM)
            with self.assertRaises(OSError):  # but not for ever
                while last < began + 15:
                    self.answers(link, "key")
                    last = time.monotonic()
            self.assertEqual(node.process.wait(20), 0)
            node.start()
            self.cluster.wait_ok()
            return last - began

        # A busy machine may keep this client from asking for so long that a node takes it for gone.
        self.assertTrue(any(redirects_for_s(node) > 2.5 for node in self.cluster.nodes))

    def leads(self, node):
        """Whether it has got back what it led: some of it is enough, for all goes at once."""
        link = self.link(node.port)
        try:
            return sum(self.answers(link, f"key:{i}") for i in range(100)) > 10
        finally:
            link.close()

    @staticmethod
    def answers(link, key):
        try:
            link.call("GET", key)
            return True
        except ReplyError:
            return False

    def test_a_walk_and_the_figures_of_slots_find_all_keys(self):
        client = self.client()
        self.fill(client)
        found, cursor = set(), b"0"
        while True:
            cursor, keys = client.call("CLUSTERSCAN", cursor, "COUNT", 50)
            found.update(keys)
            if cursor == b"0":
                break
        self.assertEqual(found, {b"key:%d" % i for i in range(KEYS)})
        counted = 0
        for node in self.cluster.nodes:
            link = self.link(node.port)
            counted += sum(row[1][1] for row in link.call("CLUSTER", "SLOT-STATS", "SLOTSRANGE", 0, 16383))
            self.assertEqual(link.call("CONFIG", "SET", "cluster-slot-stats-enabled", "yes"), "OK")
        self.assertEqual(counted, KEYS)
        client.call("GET", "key:1")
        (slot, figures), = self.link(client.where["key:1"]).call(
            "CLUSTER", "SLOT-STATS", "ORDERBY", "network-bytes-in", "LIMIT", 1)
        self.assertEqual(slot, self.link(client.where["key:1"]).call("CLUSTER", "KEYSLOT", "key:1"))
        self.assertGreater(figures[figures.index(b"network-bytes-in") + 1], 0)

    def test_hot_keys_are_those_of_the_named_slots(self):
        client = self.client()
        client.call("SET", "{a}hot", 1)
        port = client.where["{a}hot"]
        link = self.link(port)
        slot = link.call("CLUSTER", "KEYSLOT", "{a}hot")
        self.fill(client)
        beside = next(key for key, at in client.where.items() if at == port and link.call("CLUSTER", "KEYSLOT", key) != slot)
        elsewhere = next(link.call("CLUSTER", "KEYSLOT", key) for key, at in client.where.items() if at != port)
        for slots, error in (((1, elsewhere), "not handled by this node"), ((2, slot, slot), "duplicate"), ((1, 16384), "out of range")):
            with self.assertRaisesRegex(ReplyError, error):
                link.call("HOTKEYS", "START", "METRICS", 1, "NET", "SLOTS", *slots)
        link.call("HOTKEYS", "START", "METRICS", 1, "NET", "SLOTS", 1, slot)
        for key in (beside, "{a}hot") * 10:
            link.call("GET", key)
        [report] = link.call("HOTKEYS", "GET")
        told = dict(zip(report[::2], report[1::2]))
        self.assertEqual((told[b"selected-slots"], told[b"by-net-bytes"][::2]), ([[slot]], [b"{a}hot"]))

    def test_copies_of_what_each_node_leads_are_the_whole(self):
        self.fill(self.client())
        found = 0
        for node in self.cluster.nodes:
            with tempfile.TemporaryDirectory() as folder:
                subprocess.run(["redis-cli", "-p", str(node.port), "--rdb", os.path.join(folder, "dump.rdb")],
                               check=True, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, timeout=30)
                single = Server(SERVER, "--dir", folder)
                self.addCleanup(single.stop)
                found += self.link(single.port).call("DBSIZE")
            with self.assertRaisesRegex(ReplyError, "no replicas of this kind"):
                self.link(node.port).call("PSYNC", "?", -1)
        self.assertEqual(found, KEYS)

    def test_who_keeps_what_a_copy_said_hears_of_changes(self):
        client = self.client()
        client.call("SET", "k", 1)
        other = next(node.port for node in self.cluster.nodes if node.port != client.where["k"])
        ear, reader = self.link(other), self.link(other)
        number = ear.call("CLIENT", "ID")
        ear.call("SUBSCRIBE", "__redis__:invalidate")
        reader.call("READONLY")
        self.assertEqual(reader.call("CLIENT", "TRACKING", "ON", "REDIRECT", number), "OK")
        self.until(lambda: self.read_copy(reader, "GET", "k") == b"1")
        client.call("SET", "k", 2)
        self.assertEqual(ear.read(), [b"message", b"__redis__:invalidate", [b"k"]])

    def test_a_clean_stop_leaves_everything(self):
        self.fill(self.client())
        self.restart_all(signal.SIGTERM)
        self.check(self.client())


class TwoAndWitness(ClusterTest):
    lines = ("cluster-partitions 64", "cluster-copies 2")

    def setUp(self):
        super().setUp()
        self.cluster.wait_witnesses()

    def test_any_node_may_fail_and_writes_go_on(self):
        self.fill(self.client())
        for victim in self.cluster.nodes:
            victim.kill()
            client = self.client()
            self.check(client)
            self.fill(client, f"without:{victim.port}")
            victim.start()
            self.cluster.wait_ok()
            self.wait_for_copies()
        client = self.client()
        for victim in self.cluster.nodes:
            self.check(client, f"without:{victim.port}")

    def test_all_nodes_killed_at_once_lose_nothing(self):
        self.fill(self.client())
        self.restart_all()
        self.check(self.client())

    def test_two_nodes_have_each_key(self):
        self.client().call("SET", "k", "v")
        links = [self.link(node.port) for node in self.cluster.nodes]
        for link in links:
            link.call("READONLY")
        self.until(lambda: sum(self.read_copy(link, "GET", "k") == b"v" for link in links) == 2)
        self.assertIn(b"cluster_copies:2", links[0].call("CLUSTER", "INFO"))


class Databases(ClusterTest):
    lines = (*ClusterTest.lines, "cluster-databases 3", "cluster-zone here")

    def test_each_database_has_its_keys_behind_a_failover_too(self):
        client = self.client()
        client.call("SET", "k", "first")
        leader = self.link(client.where["k"])
        self.assertEqual(leader.call("SELECT", 2), "OK")
        self.assertEqual(leader.call("SET", "k", "third"), "OK")
        self.assertEqual(leader.call("CLUSTER", "COUNTKEYSINSLOT", leader.call("CLUSTER", "KEYSLOT", "k")), 1)
        for words in (("SELECT", 3), ("SWAPDB", 0, 1)):
            with self.assertRaises(ReplyError):
                leader.call(*words)
        next(node for node in self.cluster.nodes if node.port == client.where["k"]).kill()
        client = self.client()
        self.assertEqual(client.call("GET", "k"), b"first")
        leader = self.link(client.where["k"])
        leader.call("SELECT", 2)
        self.assertEqual(leader.call("GET", "k"), b"third")
        leader.call("FLUSHDB")
        self.assertEqual(client.call("GET", "k"), b"first")

    def test_nodes_tell_where_they_are(self):
        shards = self.link(self.cluster.nodes[0].port).call("CLUSTER", "SHARDS")
        zones = [shard[3][0][shard[3][0].index(b"availability-zone") + 1] for shard in shards]
        self.assertEqual(zones, [b"here"] * 3)


class One(ClusterTest):
    count = 1
    lines = ()

    def test_a_single_servers_data_is_not_passed_over(self):
        node = self.cluster.nodes[0]
        node.kill()
        node.wipe()
        os.makedirs(node.folder, exist_ok=True)
        with open(os.path.join(node.folder, "dump.rdb"), "wb") as file:
            file.write(b"REDIS0009")
        node.start()
        self.assertNotEqual(node.process.wait(timeout=10), 0)
        self.assertIn("'dump.rdb' in", node.log())

    def test_one_node_is_a_cluster_too(self):
        client = self.client()
        self.fill(client)
        self.cluster.nodes[0].kill()
        self.cluster.nodes[0].start()
        self.cluster.wait_ok()
        self.check(client)


if __name__ == "__main__":
    SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [SERVER])[0])
    unittest.main(verbosity=2)

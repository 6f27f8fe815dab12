#!/usr/bin/env python3
"""Replicas and primaries: copies, changes, breaks, promotions, each with a redis-server on the other side as well.

replication_test.py --server PATH [--peer redis-server] [--differential PATH] [--server-arg ARG …] [unittest's arguments]
"""
import os
import random
import shutil
import signal
import socket
import subprocess
import sys
import threading
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import dataset  # noqa: E402
import replicas  # noqa: E402
from certificates import Certificates  # noqa: E402
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402
from replicas import NodesTest, await_that, run_tests  # noqa: E402
from server_under_test import take_flags  # noqa: E402

DIFFERENTIAL = None  # the program of ../differential, which sends random commands


class ReplicationTest(NodesTest):
    def is_the_same(self, left, right):
        dataset.compare("replica", dataset.content(left.link), dataset.content(right.link))

    def copies(self, primary, replica):
        """A copy of all types, then changes of all kinds."""
        rng = random.Random(7)
        dataset.fill(primary.link, rng, keys=10)
        primary.ask("SELECT", 0)
        primary.ask("XADD", "stream", "1-1", "field", "value")
        primary.ask("XGROUP", "CREATE", "stream", "group", "0")
        primary.ask("FUNCTION", "LOAD", "#!lua name=mine\nredis.register_function{function_name='one', "
                    "callback=function() return 1 end, flags={'no-writes'}}")
        replica.ask("SET", "old", "it goes")
        replica.follow(primary)
        primary.ask("SELECT", 1)
        primary.ask("SET", "one", 1, "EX", 1000)
        primary.ask("MULTI")
        primary.ask("INCR", "counter")
        primary.ask("SPOP", "set:1")
        primary.ask("EXEC")
        primary.ask("EVAL", "redis.call('SET', KEYS[1], ARGV[1]) return redis.call('INCR', 'counter')", 1, "by", "a script")
        primary.ask("SELECT", 9)
        primary.ask("SET", "soon", "gone", "PX", 1)
        primary.ask("SET", "large", b"x" * 3_000_000)
        primary.ask("XADD", "stream", "*", "field", "value")
        replica.await_all_of(primary)
        await_that(lambda: primary.ask("EXISTS", "soon") == 0, primary.told)
        replica.await_all_of(primary)
        self.is_the_same(primary, replica)
        self.assertEqual(replica.ask("FCALL", "one", 0), 1)

    def test_it_follows_its_like(self):
        self.copies(self.node(), self.node())

    def test_info_and_memory_stats_count_what_replication_moves_and_keeps(self):
        primary, replica = self.node(), self.node()
        replica.follow(primary)
        replica.await_link()
        primary.ask("SET", "large", b"x" * 500_000)
        replica.await_all_of(primary)
        for node, field in (primary, "total_net_repl_output_bytes"), (replica, "total_net_repl_input_bytes"):
            self.assertAlmostEqual(int(node.info("stats")[field]), 500_000, delta=5000)
            node.ask("CONFIG", "RESETSTAT")
            self.assertLess(int(node.info("stats")[field]), 5000)
        stats = primary.ask("MEMORY", "STATS")
        self.assertGreater(stats[stats.index(b"replication.backlog") + 1], 500_000)

    def test_a_read_that_yields_on_a_replica_sees_one_value(self):
        primary, replica = self.node(), self.node(None, "--long-command-slice-us", "1")
        replica.follow(primary)
        replica.await_link()
        counts = set()
        for i in range(60):
            for words in (("MULTI",), ("DEL", "list"), ("RPUSH", "list", *[i % 2] * 900), ("EXEC",)):
                primary.link.send(*words)
            counts.add(len(replica.ask("LPOS", "list", 1, "COUNT", 0)))
            self.assertEqual([primary.link.read() for _ in range(4)][3][1], 900)
        self.assertEqual(counts, {0, 900})

    def test_it_follows_a_redis(self):
        self.copies(self.node(replicas.PEER), self.node())

    def test_it_follows_a_redis_that_sends_from_disk(self):
        self.copies(self.node(replicas.PEER, "--repl-diskless-sync", "no"), self.node())

    def test_a_redis_that_refuses_its_version_knows_its_capabilities(self):
        primary, replica = self.node(replicas.PEER, "--repl-diskless-sync", "yes"), self.node()
        replica.follow(primary)
        self.assertIn("target: replicas sockets", primary.told())

    @unittest.skipUnless("TORC_VALKEY_9_1" in os.environ, "the variable names a valkey-server")
    def test_it_follows_a_valkey_whose_fields_have_deadlines(self):
        for diskless in ("yes", "no"):
            primary, replica = self.node(os.environ["TORC_VALKEY_9_1"], "--repl-diskless-sync", diskless), self.node()
            primary.ask("HSETEX", "hash", "EX", 9999, "FIELDS", 2, "a", 1, "b", 2)
            replica.follow(primary)
            for command in ("HSETEX hash FNX EX 999 FIELDS 1 c 3", "HSETEX hash XX KEEPTTL FIELDS 1 c 4", "HPERSIST hash FIELDS 1 b",
                            "HINCRBYFLOAT hash a 0.5", "HSET hash d 1 e 1 f 1 g 1", "HEXPIRE hash 99 NX FIELDS 1 d",
                            "HGETEX hash PX 99999 FIELDS 1 e", "HGETDEL hash FIELDS 1 f", "HEXPIRE hash 0 FIELDS 1 g"):
                primary.ask(*command.split())
            replica.await_all_of(primary)
            self.is_the_same(primary, replica)
            self.assertEqual(*(node.ask("HPEXPIRETIME", "hash", "FIELDS", 7, *"abcdefg") for node in (primary, replica)))
            self.assertNotIn("could not be done", replica.told())

    def test_a_redis_follows_it(self):
        self.copies(self.node(), self.node(replicas.PEER))

    def test_whatever_is_written_arrives(self):
        if DIFFERENTIAL is None:
            self.skipTest("without --differential there are no random commands")
        primary, replica, other = self.node(), self.node(), self.node(replicas.PEER)
        replica.follow(primary)
        other.follow(primary)
        groups = "generic,string,bitmap,list,set,hash,zset,geo,stream,transaction"
        for seed in range(1, 6):
            # It is stopped on its way: at its end there would be no data.
            primary.ask("SELECT", 0)
            commands = subprocess.Popen(
                [DIFFERENTIAL, "--ours", str(primary.port), "--peer", replicas.PEER, "--seed", str(seed), "--commands",
                 "1000000000", "--groups", groups],
                stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL)
            begun = time.monotonic()
            await_that(lambda: time.monotonic() - begun > 1 and primary.ask("DBSIZE") > 30, primary.told)
            self.assertIsNone(commands.poll())
            commands.terminate()
            commands.wait()
            # Its last pipelines still run.
            await_that(lambda: primary.info("clients")["connected_clients"] == "1", primary.told)
            replica.await_all_of(primary)
            dataset.compare(f"seed {seed}", dataset.content(primary.link, range(16)), dataset.content(replica.link, range(16)))
            self.assertEqual(replica.ask("DEBUG", "DIGEST"), primary.ask("DEBUG", "DIGEST"), f"seed {seed}")
            other.await_all_of(primary)
            dataset.compare("a redis", dataset.content(primary.link, range(16)), dataset.content(other.link, range(16)))

    def test_the_log_goes_on_with_the_copy(self):
        primary, replica = self.node(), self.node(None, "--appendonly", "yes")
        primary.ask("SET", "a", 1)
        replica.follow(primary)
        primary.ask("SET", "b", 2)
        replica.await_all_of(primary)
        await_that(lambda: replica.info("persistence")["aof_rewrite_in_progress"] == "0", replica.told)
        replica.kill()
        replica.start()
        self.assertEqual(sorted(replica.ask("KEYS", "*")), [b"a", b"b"])

    def test_who_ends_waits_until_its_replicas_have_everything(self):
        primary, replica = self.node(), self.node()
        replica.follow(primary)
        replica.process.send_signal(signal.SIGSTOP)
        try:
            primary.ask("SET", "last", "word")
            askers = Link(primary.port), Link(primary.port)
            for asker in askers:
                asker.send("SHUTDOWN")
            await_that(lambda: primary.info("clients")["blocked_clients"] == "2", primary.told)
            self.assertGreater(int(primary.info("server")["shutdown_in_milliseconds"]), 0)
            self.assertEqual(primary.info("clients")["connected_clients"], "3")
            self.assertEqual(primary.ask("SHUTDOWN", "ABORT"), b"OK")
            for asker in askers:
                self.assertIn("Errors trying to SHUTDOWN", str(asker.read()))
            self.assertEqual(primary.ask("SET", "other", "word"), b"OK")
            primary.process.send_signal(signal.SIGTERM)
            await_that(lambda: primary.told().count("replicas are behind") == 2, primary.told)
        finally:
            replica.process.send_signal(signal.SIGCONT)
        self.assertEqual(primary.process.wait(30), 0)
        self.assertNotIn("Lagging replicas", primary.told())
        self.assertEqual(replica.ask("MGET", "last", "other"), [b"word", b"word"])

    def test_the_copy_is_a_snapshot_where_there_are_any(self):
        primary, replica = self.node(), self.node(None)
        replica.ask("CONFIG", "SET", "save", "3600 1")
        primary.ask("SET", "a", 1)
        replica.follow(primary)
        await_that(lambda: os.path.exists(os.path.join(replica.directory, "dump.rdb")), replica.told)
        replica.kill()
        replica.start()
        self.assertEqual(replica.ask("GET", "a"), b"1")
        self.assertEqual([name for name in os.listdir(replica.directory) if name.startswith("temp")], [])

    def test_a_replica_takes_no_writes(self):
        primary, replica = self.node(), self.node()
        replica.follow(primary)
        with self.assertRaisesRegex(RuntimeError, "^READONLY You can't write against a read only replica"):
            replica.ask("SET", "a", 1)
        with self.assertRaisesRegex(RuntimeError, "READONLY"):
            replica.ask("EVAL", "return redis.call('SET', 'a', 1)", 0)
        self.assertEqual(replica.ask("EVAL", "return redis.call('GET', 'a')", 0), None)
        self.assertEqual(replica.ask("ROLE")[:4], [b"slave", b"127.0.0.1", primary.port, b"connected"])
        role = primary.ask("ROLE")
        self.assertEqual(role[2][0][:2], [b"127.0.0.1", str(replica.port).encode()])
        replica.ask("CONFIG", "SET", "replica-read-only", "no")
        self.assertEqual(replica.ask("SET", "a", 1), b"OK")

    def test_figures_of_copies_begin_anew(self):
        primary, replica = self.node(), self.node()
        replica.follow(primary)
        self.assertEqual(primary.info("stats")["sync_full"], "1")
        primary.ask("CONFIG", "RESETSTAT")
        self.assertEqual(primary.info("stats")["sync_full"], "0")

    def test_old_data_is_shown_unless_it_may_not_be(self):
        primary, replica = self.node(), self.node()
        primary.ask("SET", "a", 1)
        replica.follow(primary)
        primary.kill()
        await_that(lambda: replica.info()["master_link_status"] == "down", replica.told)
        self.assertEqual(replica.ask("GET", "a"), b"1")
        replica.ask("MULTI")
        replica.ask("GET", "a")
        Link(replica.port).ask("CONFIG", "SET", "replica-serve-stale-data", "no")
        with self.assertRaisesRegex(RuntimeError, "^EXECABORT .*MASTERDOWN"):
            replica.ask("EXEC")
        get = "return redis.call('GET', KEYS[1])"
        for words in (("GET", "a"), ("EVAL", get, 1, "a"), ("EVAL", "#!lua flags=no-writes\n" + get, 1, "a")):
            with self.assertRaisesRegex(RuntimeError, "^MASTERDOWN Link with MASTER is down"):
                replica.ask(*words)
        lenient = "#!lua flags=no-writes,allow-stale\n"
        self.assertEqual(replica.ask("EVAL", lenient + "return 1", 0), 1)
        with self.assertRaisesRegex(RuntimeError, "Can not execute the command on a stale replica"):
            replica.ask("EVAL", lenient + get, 1, "a")
        self.assertIn("role", replica.info())

    def test_what_expires_is_the_primarys_to_say(self):
        primary, replica = self.node(), self.node()
        replica.follow(primary)
        primary.ask("SET", "a", 1, "PX", 100)
        replica.await_all_of(primary)
        primary.process.send_signal(signal.SIGSTOP)
        try:
            await_that(lambda: replica.ask("GET", "a") is None, replica.told)
            self.assertEqual(replica.ask("DBSIZE"), 1)
        finally:
            primary.process.send_signal(signal.SIGCONT)
        await_that(lambda: replica.ask("DBSIZE") == 0, replica.told)

    def goes_on_after_breaks(self, primary, replica):
        primary.ask("SET", "n", 0)
        replica.follow(primary)
        full = primary.info("stats")["sync_full"]
        for round_number in range(5):
            if round_number % 2 == 0:
                primary.ask("CLIENT", "KILL", "TYPE", "replica")
            else:
                replica.ask("CLIENT", "KILL", f"127.0.0.1:{primary.port}")
            for _ in range(200):
                primary.ask("INCR", "n")
            await_that(lambda: primary.info("stats")["sync_partial_ok"] > str(round_number), replica.told)
            replica.await_link()
        replica.await_all_of(primary)
        self.assertEqual(replica.ask("GET", "n"), b"1000")
        self.assertEqual(primary.info("stats")["sync_full"], full)

    def test_a_break_costs_no_copy(self):
        self.goes_on_after_breaks(self.node(), self.node())

    def test_a_break_costs_no_copy_with_a_redis_before_it(self):
        self.goes_on_after_breaks(self.node(replicas.PEER), self.node())

    def test_a_break_costs_no_copy_with_a_redis_behind_it(self):
        self.goes_on_after_breaks(self.node(), self.node(replicas.PEER))

    def test_without_enough_backlog_there_is_a_copy(self):
        primary, replica = self.node(None, "--repl-backlog-size", "100kb"), self.node()
        replica.follow(primary)
        replica.process.send_signal(signal.SIGSTOP)
        primary.ask("CLIENT", "KILL", "TYPE", "replica")
        primary.ask("SET", "a", b"x" * 1_000_000)
        primary.ask("SET", "b", b"x" * 1_000_000)
        replica.process.send_signal(signal.SIGCONT)
        await_that(lambda: primary.info("stats")["sync_full"] == "2", replica.told)
        replica.await_link()
        replica.await_all_of(primary)
        self.assertEqual(replica.ask("STRLEN", "b"), 1_000_000)

    def promotes(self, first, second, third):
        """The second takes over; the third, and the first, go on with it without a copy."""
        first.ask("SET", "a", 1)
        second.follow(first)
        third.follow(first)
        first.ask("SET", "b", 2)
        second.await_all_of(first)
        third.await_all_of(first)
        second.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(second.ask("SET", "c", 3), b"OK")
        third.follow(second)
        first.follow(second)
        second.ask("SET", "d", 4)
        for replica in (first, third):
            replica.await_all_of(second)
            self.assertEqual(sorted(replica.ask("KEYS", "*")), [b"a", b"b", b"c", b"d"])
        self.assertEqual(second.info("stats")["sync_full"], "0")
        self.assertEqual(second.info("stats")["sync_partial_ok"], "2")

    def test_a_replica_takes_over(self):
        self.promotes(self.node(), self.node(), self.node())

    def test_a_replica_of_a_redis_takes_over(self):
        self.promotes(self.node(replicas.PEER), self.node(), self.node(replicas.PEER))

    def test_a_replicas_replica(self):
        first, second, third, last = self.node(), self.node(), self.node(), self.node(replicas.PEER)
        first.ask("SELECT", 9)
        first.ask("SET", "a", 1)
        second.follow(first)
        third.follow(second)
        last.follow(third)
        first.ask("SET", "b", 2)
        for replica in (second, third, last):
            replica.await_all_of(first)
            replica.ask("SELECT", 9)
            self.assertEqual(replica.ask("GET", "b"), b"2")
            self.assertEqual(replica.info()["master_replid"], first.info()["master_replid"])

    def test_messages_go_along(self):
        for replica in (self.node(), self.node(replicas.PEER)):
            primary = self.node()
            replica.follow(primary)
            listener = Link(replica.port)
            listener.ask("SUBSCRIBE", "news")
            primary.ask("PUBLISH", "news", "it rains")
            self.assertEqual(listener.read(), [b"message", b"news", b"it rains"])

    def test_wait_counts_those_who_have_it(self):
        primary, replica, other = self.node(), self.node(), self.node(replicas.PEER)
        self.assertEqual(primary.ask("WAIT", 1, 10), 0)
        replica.follow(primary)
        other.follow(primary)
        for i in range(20):
            primary.ask("SET", "a", i)
            self.assertEqual(primary.ask("WAIT", 2, 20000), 2)
        other.process.send_signal(signal.SIGSTOP)
        try:
            primary.ask("SET", "a", 2)
            self.assertEqual(primary.ask("WAIT", 2, 200), 1)
        finally:
            other.process.send_signal(signal.SIGCONT)

    def test_waitaof_counts_those_who_have_it_on_disk(self):
        primary, replica = self.node(), self.node(None, "--appendonly", "yes")
        replica.follow(primary)
        primary.ask("SET", "a", 1)
        self.assertEqual(primary.ask("WAITAOF", 0, 1, 20000), [0, 1])
        replica.kill()
        replica.start()
        self.assertEqual(replica.ask("GET", "a"), b"1")

    def test_writes_want_their_replicas(self):
        primary, replica = self.node(None, "--min-replicas-to-write", "1"), self.node()
        with self.assertRaisesRegex(RuntimeError, "^NOREPLICAS Not enough good replicas to write"):
            primary.ask("SET", "a", 1)
        replica.follow(primary)

        def writes():
            try:
                return primary.ask("SET", "a", 1) == b"OK"
            except RuntimeError:
                return False
        await_that(writes, primary.told)

    def test_a_replica_that_takes_writes_expires_its_own(self):
        primary, replica = self.node(), self.node(None, "--replica-read-only", "no")
        replica.follow(primary)
        replica.ask("SET", "a", 1, "PX", 20)
        await_that(lambda: replica.ask("DBSIZE") == 0, replica.told)
        replica.ask("SET", "a", 5, "PX", 1)
        time.sleep(0.005)
        self.assertEqual(replica.ask("INCR", "a"), 1)
        self.assertEqual(replica.ask("DBSIZE"), 1)

    def test_a_planned_failover_loses_nothing(self):
        first, second = self.node(), self.node()
        second.follow(first)
        written = []

        def write():
            link = Link(first.port)
            for i in range(100_000):
                try:
                    link.ask("RPUSH", "list", i)
                except RuntimeError:  # it is a replica by now
                    return
                written.append(i)
        writer = threading.Thread(target=write)
        writer.start()
        await_that(lambda: len(written) > 1000, first.told)
        first.ask("FAILOVER")
        writer.join(60)
        await_that(lambda: second.info()["role"] == "master", second.told)
        first.await_link()
        self.assertEqual(second.ask("LLEN", "list"), len(written))
        self.assertEqual(second.info("stats")["sync_full"], "0")

    def test_a_failover_that_is_refused_changes_nothing(self):
        first, second = self.node(), self.node()
        second.follow(first)
        second.ask("ACL", "SETUSER", "default", "-psync")
        first.ask("FAILOVER")
        await_that(lambda: first.info()["master_failover_state"] == "no-failover", first.told)
        self.assertEqual(first.info()["role"], "master")
        self.assertEqual(first.ask("SET", "a", 1), b"OK")
        second.await_link()
        second.await_all_of(first)
        self.assertEqual(second.ask("GET", "a"), b"1")

    def test_a_restart_costs_no_copy(self):
        primary, replica = self.node(), self.node()
        primary.ask("SET", "a", 1)
        replica.follow(primary)
        replica.ask("SAVE")
        replica.kill(signal.SIGKILL)
        primary.ask("SET", "b", 2)
        replica.start("--replicaof", f"127.0.0.1 {primary.port}")
        replica.await_link()
        replica.await_all_of(primary)
        self.assertEqual(sorted(replica.ask("KEYS", "*")), [b"a", b"b"])
        self.assertEqual(primary.info("stats")["sync_full"], "1", primary.told() + replica.told())

    def test_a_restarted_primary_keeps_its_replicas(self):
        primary, replica = self.node(), self.node()
        primary.ask("SET", "a", 1)
        replica.follow(primary)
        primary.ask("SET", "b", 1)
        replica.await_all_of(primary)
        primary.ask("CONFIG", "SET", "save", "3600 1")
        primary.kill(signal.SIGTERM)
        primary.start()
        replica.await_link()
        self.assertEqual(primary.info("stats")["sync_full"], "0", primary.told() + replica.told())
        self.assertEqual(sorted(replica.ask("KEYS", "*")), [b"a", b"b"])

    def test_the_selected_database_outlasts_restarts_and_another_primary(self):
        primary, replica, other = self.node(), self.node(), self.node()
        primary.ask("SELECT", 3)
        other.follow(primary)
        replica.follow(primary)

        def check():
            count = primary.ask("INCR", "count")
            replica.await_all_of(primary)
            replica.ask("SELECT", 3)
            self.assertEqual(replica.ask("GET", "count"), b"%d" % count)
        check()
        for saver in (replica, primary):
            saver.ask("SAVE")
            replica.kill()
            os.rename(os.path.join(saver.directory, "dump.rdb"), os.path.join(replica.directory, "dump.rdb"))
            replica.start("--replicaof", f"127.0.0.1 {primary.port}")
            check()
        other.await_all_of(primary)
        replica.follow(other)
        check()
        self.assertEqual(primary.info("stats")["sync_full"], "2")

    def test_deadlines_that_pass_during_a_restart_are_the_primarys_to_judge(self):
        primary, replica = self.node(None, "--save", "3600 1"), self.node(None, "--save", "3600 1")
        replica.follow(primary)

        def restart_behind_deadline(node, key, *args):
            primary.ask("SET", key, 1, "PX", 1500)
            deadline = time.monotonic() + 1.5
            replica.await_all_of(primary)
            node.kill(signal.SIGTERM)
            if node is replica:
                primary.ask("PERSIST", key)
            await_that(lambda: time.monotonic() > deadline, str)
            node.start(*args)
            replica.await_link()
            await_that(lambda: replica.ask("DBSIZE") == primary.ask("EXISTS", "kept"), replica.told)
        restart_behind_deadline(replica, "kept", "--replicaof", f"127.0.0.1 {primary.port}")
        restart_behind_deadline(primary, "gone")

    def test_a_copy_under_writes(self):
        primary, replica = self.node(), self.node()
        for i in range(0, 200_000, 1000):
            primary.ask("MSET", *(word for j in range(i, i + 1000) for word in (f"key:{j}", "x" * 50)))
        done = threading.Event()

        def write():
            link = Link(primary.port)
            while not done.is_set():
                link.send("INCR", "n")
                link.send("LPUSH", "list", "x")
                link.read()
                link.read()
        writer = threading.Thread(target=write)
        writer.start()
        try:
            replica.follow(primary)
        finally:
            done.set()
            writer.join(60)
        replica.await_all_of(primary)
        self.assertEqual(replica.ask("DBSIZE"), 200_002)
        self.assertEqual(replica.ask("DEBUG", "DIGEST"), primary.ask("DEBUG", "DIGEST"))

    def test_over_tls(self):
        made = Certificates()
        self.addCleanup(shutil.rmtree, made.folder, ignore_errors=True)
        tls = ("--tls-cert-file", made["server.crt"], "--tls-key-file", made["server.key"], "--tls-ca-cert-file",
               made["ca.crt"], "--tls-replication", "yes")
        for first, second in ((None, None), (None, replicas.PEER), (replicas.PEER, None)):
            port = free_port()
            primary = self.node(first, *tls, "--tls-port", str(port))
            replica = self.node(second, *tls)
            primary.ask("SET", "a", "x" * 1_000_000)
            replica.ask("REPLICAOF", "127.0.0.1", port)
            replica.await_link()
            primary.ask("SET", "b", "x" * 1_000_000)
            replica.await_all_of(primary)
            self.assertEqual(replica.ask("MGET", "a", "b"), [b"x" * 1_000_000] * 2)
            if first is None:  # MIGRATE goes the same way
                port = free_port()
                other = self.node(None, *tls, "--tls-port", str(port))
                self.assertEqual(primary.ask("MIGRATE", "127.0.0.1", port, "a", 0, 5000), b"OK")
                self.assertEqual(other.ask("STRLEN", "a"), 1_000_000)

    def test_a_certificate_of_its_own_for_connecting(self):
        made = Certificates()
        self.addCleanup(shutil.rmtree, made.folder, ignore_errors=True)
        port = free_port()
        common = ("--tls-ca-cert-file", made["ca.crt"], "--tls-replication", "yes")
        primary = self.node(replicas.PEER, *common, "--tls-port", str(port), "--tls-cert-file", made["server.crt"],
                            "--tls-key-file", made["server.key"])
        replica = self.node(None, *common, "--tls-cert-file", made["stranger.crt"], "--tls-key-file", made["stranger.key"],
                            "--tls-client-cert-file", made["client.crt"], "--tls-client-key-file", made["client.key"])
        replica.ask("SET", "a", "moved")
        self.assertEqual(replica.ask("MIGRATE", "127.0.0.1", port, "a", 0, 5000), b"OK")
        replica.ask("REPLICAOF", "127.0.0.1", port)
        replica.await_link()
        replica.await_all_of(primary)
        self.assertEqual(replica.ask("GET", "a"), b"moved")
        with self.assertRaisesRegex(RuntimeError, "Unable to update TLS"):
            replica.ask("CONFIG", "SET", "tls-client-key-file", "")
        await_that(lambda: "No tls-client-key-file configured" in replica.told(), replica.told)

    def test_the_address_to_connect_from(self):
        for wanted, seen in (("127.0.0.7", "127.0.0.7"), ("::1", "127.0.0.1"), ("no address", "127.0.0.1")):
            primary, replica = self.node(None, "--protected-mode", "no"), self.node(None, "--bind-source-addr", wanted)
            replica.follow(primary)
            self.assertIn(f"ip={seen},", primary.info()["slave0"])

    def test_a_password(self):
        primary, replica = self.node(None, "--requirepass", "secret"), self.node()
        primary.ask("AUTH", "secret")
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)
        await_that(lambda: "masterauth" in replica.told(), replica.told)
        replica.ask("CONFIG", "SET", "masterauth", "wrong")
        await_that(lambda: "WRONGPASS" in replica.told(), replica.told)
        replica.ask("CONFIG", "SET", "masterauth", "secret")
        replica.await_link()


class FakePrimary:
    """Answers one replica after another with what a test has prepared. One that hangs leaves it to the replica to close."""

    def __init__(self, copies, hangs=False):
        self.hangs = hangs
        self.listener = socket.create_server(("127.0.0.1", 0))
        self.port = self.listener.getsockname()[1]
        self.copies = copies
        self.heard = []
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def serve(self):
        for copy in self.copies:
            client, _ = self.listener.accept()
            with client, client.makefile("rb") as file:
                while True:
                    count = int(file.readline()[1:] or b"0")
                    words = [file.read(int(file.readline()[1:]) + 2)[:-2] for _ in range(count)]
                    self.heard.append(words)
                    if not words or words[0] == b"PSYNC":
                        break
                    client.sendall(b"+OK\r\n")
                client.sendall(b"+FULLRESYNC " + b"a" * 40 + b" 0\r\n" + copy)
                if self.hangs:
                    file.read()
        self.listener.close()


class BadPrimaryTest(NodesTest):
    def test_what_is_no_copy_costs_nothing(self):
        whole = self.node()
        whole.ask("SET", "new", "x" * 1000)
        whole.ask("SAVE")
        with open(os.path.join(whole.directory, "dump.rdb"), "rb") as file:
            rdb = file.read()
        damaged = rdb[:-30] + bytes([rdb[-30] ^ 1]) + rdb[-29:]
        mark = b"b" * 40
        primary = FakePrimary([
            b"-ERR no\r\n", b"$12\r\nno copy at all", b"$%d\r\n%s" % (len(rdb), rdb[:50]),
            b"$%d\r\n%s" % (len(damaged), damaged), b"$EOF:" + mark + b"\r\n" + damaged + mark, b"$99999999999999999999\r\n",
            b"$0\r\n", b"\n\n$EOF:" + mark + b"\r\n" + rdb + mark])
        replica = self.node()
        replica.ask("SET", "old", 1)
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)

        def has_new():
            # Until a whole one has come the old data is there.
            try:
                keys = replica.ask("KEYS", "*")
            except RuntimeError as error:
                self.assertIn("LOADING", str(error))
                return False
            self.assertIn(keys, ([b"old"], [b"new"]))
            return keys == [b"new"]
        await_that(has_new, replica.told)

    def test_it_says_that_it_reads_the_format_of_valkey_9(self):
        primary, replica = FakePrimary([b""]), self.node()
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)
        primary.thread.join()
        self.assertIn([b"version", b"9.0.0"], [words[-2:] for words in primary.heard])

    def test_a_copy_that_breaks_off_or_is_too_large_leaves_no_file(self):
        primary = FakePrimary([b"$9000000\r\n" + bytes(3_000_000), b"$%d\r\n" % 2**60])
        replica = self.node()
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)
        await_that(lambda: "four times the memory here" in replica.told(), replica.told)
        await_that(lambda: os.listdir(replica.directory) == ["log"], lambda: str(os.listdir(replica.directory)))

    def test_a_shutdown_leaves_no_file_of_a_copy_that_is_being_received(self):
        primary = FakePrimary([b"$9000000\r\n" + bytes(3_000_000)], hangs=True)
        replica = self.node()
        replica.ask("REPLICAOF", "127.0.0.1", primary.port)
        await_that(lambda: "temp-primary.rdb" in os.listdir(replica.directory), replica.told)
        replica.kill(signal.SIGTERM)
        self.assertEqual(os.listdir(replica.directory), ["log"])


class BadReplicaTest(NodesTest):
    def test_a_shutdown_leaves_no_file_of_a_copy_that_is_being_sent(self):
        primary = self.node()
        primary.ask("SET", "k", os.urandom(30_000_000))
        with socket.create_connection(("127.0.0.1", primary.port)) as reader:
            reader.sendall(b"SYNC\r\n")
            await_that(lambda: "The copy for replicas is made" in primary.told(), primary.told)
            primary.kill(signal.SIGTERM)
        self.assertEqual(os.listdir(primary.directory), ["log"])

    def test_one_that_never_reads_is_shown_and_then_dropped(self):
        primary, replica = self.node(None, "--client-output-buffer-limit", "replica 4mb 0 0"), self.node()
        replica.follow(primary)
        await_that(lambda: primary.info().get("repl_unacknowledged_bytes") == "0", primary.told)
        replica.process.send_signal(signal.SIGSTOP)
        primary.ask("SET", "k", bytes(1000))
        await_that(lambda: 1000 < int(primary.info()["repl_unacknowledged_bytes"]) < 1200, primary.told)
        self.assertGreater(int(primary.info("memory")["mem_total_replication_buffers"]), 1000)
        for _ in range(40):
            primary.ask("SET", "k", bytes(1_000_000))
        await_that(lambda: primary.info()["connected_slaves"] == "0", primary.told)
        self.assertIn("client-output-buffer-limit", primary.told())

    def test_one_within_the_backlog_is_not_dropped_for_a_small_limit(self):
        primary = self.node(None, "--client-output-buffer-limit", "replica 64kb 0 0", "--repl-backlog-size", "64mb")
        replica = self.node()
        replica.follow(primary)
        replica.process.send_signal(signal.SIGSTOP)
        for _ in range(30):
            primary.ask("SET", "k", bytes(1_000_000))
        replica.process.send_signal(signal.SIGCONT)
        replica.await_all_of(primary)
        stats = primary.info("stats")
        self.assertEqual((stats["sync_full"], stats["sync_partial_ok"]), ("1", "0"), primary.told())

    def test_silence_counts_from_the_end_of_the_copy_and_newlines_break_it(self):
        primary = self.node(None, "--repl-timeout", "3", "--repl-ping-replica-period", "3600")
        primary.ask("SET", "k", os.urandom(30_000_000))  # more than the sockets hold

        def greet(port, *commands):
            link = Link(primary.port)
            self.addCleanup(link.socket.close)
            link.ask("REPLCONF", "listening-port", port)
            for command in commands:
                link.send(*command.split())
            return link

        def take_copy(link):
            header = next(line for line in link.file if line.startswith(b"$"))
            last = b""
            while header.startswith(b"$EOF:") and last != header[5:45]:
                last = (last + link.file.read1(1 << 20))[-40:]
            if not last:
                link.file.read(int(header[1:]))
            return link

        def ports():
            return {line.split("port=")[1][0] for name, line in primary.info().items() if name[5:].isdigit()}

        def while_one_times_out(*speakers):
            silent = take_copy(greet(9, "REPLCONF capa eof", "PSYNC ? -1"))

            def speak():
                for link in speakers:
                    link.socket.sendall(b"\n")
                return "9" not in ports()
            await_that(speak, primary.told)
            silent.socket.close()
        slow = greet(1, "PSYNC ? -1")
        take_copy(greet(2, "SYNC"))
        while_one_times_out()
        take_copy(slow)
        # The ticks of a timeout that began with the copy would end it now.
        begun = time.monotonic()
        await_that(lambda: "1" not in ports() or time.monotonic() > begun + 0.5, primary.told)
        slow.socket.sendall(b"\n")
        while_one_times_out(slow)
        while_one_times_out(slow)
        self.assertEqual(ports(), {"1", "2"}, primary.told())
        await_that(lambda: ports() == {"2"}, primary.told)

    def test_one_that_sends_commands_gets_no_replies_in_its_stream(self):
        primary = self.node(None, "--repl-ping-replica-period", "3600")
        link = Link(primary.port)
        link.send("SYNC")
        header = next(line for line in link.file if line != b"\n")
        link.file.read(int(header[1:]))
        link.send("ECHO", "reply")
        await_that(lambda: "cmdstat_echo" in primary.info("commandstats"), primary.told)
        primary.ask("SET", "k", "v")
        self.assertEqual([link.read(), link.read()], [[b"SELECT", b"0"], [b"SET", b"k", b"v"]])

    def test_a_loop_of_replicas_repeats_nothing(self):
        first, second = self.node(), self.node()
        second.follow(first)
        first.ask("INCR", "count")
        second.await_all_of(first)
        first.ask("REPLICAOF", "127.0.0.1", second.port)
        await_that(lambda: "NOMASTERLINK" in first.told() or first.info()["master_link_status"] == "up", first.told)
        second.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(second.ask("INCR", "count"), 2)
        first.await_link()
        first.await_all_of(second)
        self.assertEqual(first.ask("GET", "count"), b"2")


if __name__ == "__main__":
    arguments = sys.argv[:]
    for path in take_flags(arguments, "--differential"):
        DIFFERENTIAL = os.path.abspath(path)
    run_tests(arguments)

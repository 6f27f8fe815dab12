#!/usr/bin/env python3
"""memcached-port on one server: bad input, users, TLS, and what becomes of flags and CAS values among Redis's features.

protocol_test.py --server PATH [unittest's arguments]
"""
import random
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import threading
import unittest

from wire import GET, SASL_AUTH, SASL_LIST, SET, STAT, WireCase, packet

from certificates import Certificates
from free_ports import free_port
from replicas import await_that
from server_in_folder import FolderTest, run_tests

BAD_LINE = b"CLIENT_ERROR bad command line format\r\n"
# One for each way in which a string is stored: a number, inline, outside its entry, and saved in slices.
VALUES = {b"number": b"12345", b"empty": b"", b"short": b"v", b"edge": b"e" * 1020, b"long": b"ab" * 3000,
          b"large": random.Random(1).randbytes(300_000)}
READ_ALL = b"".join(b"mg %s v f c\r\n" % key for key in VALUES)


def store(key, value, flags=0, exptime=0):
    return b"set %s %d %d %d\r\n%s\r\n" % (key, flags, exptime, len(value), value)


class PortCase(FolderTest, WireCase):
    def serve(self, *args, binary=None):
        """A Redis client and a memcached client of a new server."""
        self.port = free_port()
        link = self.start("--memcached-port", str(self.port), "--save", "", "--threads", "2", *args, binary=binary)
        return link, self.wire(self.port)

    def fill(self, wire):
        for i, (key, value) in enumerate(VALUES.items()):
            self.assertEqual(wire.ask(store(key, value, flags=(1 << 6 * i) + 1, exptime=1000 * (i % 2))), b"STORED\r\n")
        wire.ask(b"md short I\r\nmg short\r\nappend long 0 0 1\r\nc\r\nincr number 1\r\n")
        return wire.ask(READ_ALL)


class Protocol(PortCase):
    @unittest.skipUnless(shutil.which("memccapable"), "libmemcached-tools is not installed")
    def test_memccapable_passes_in_both_forms(self):
        self.serve()
        for form in ("-a", "-b"):
            ran = subprocess.run(["memccapable", "-h", "127.0.0.1", "-p", str(self.port), "-t", "20", form],
                                 capture_output=True, text=True, check=False)
            self.assertIn("All tests passed", ran.stdout, ran.stdout + ran.stderr)

    def test_bad_input_ends_one_request_or_one_connection(self):
        link, wire = self.serve("--memcached-item-size-max", "2kb")
        self.assertEqual(wire.ask(store(b"k" * 250, b"v")), b"STORED\r\n")
        self.assertEqual(wire.ask(b"get a %s\r\n" % (b"k" * 251)), BAD_LINE)
        self.assertEqual(wire.ask(store(b"with blank", b"v")), BAD_LINE + b"ERROR\r\n")
        self.assertEqual(wire.ask(b"set k 0 0 1\r\nlonger\r\n"), b"CLIENT_ERROR bad data chunk\r\nERROR\r\n")
        self.assertEqual(wire.ask(store(b"k", b"v" * 2048) + store(b"k", b"v" * 2049) + b"get k\r\n"),
                         b"STORED\r\nSERVER_ERROR object too large for cache\r\nEND\r\n")
        self.assertEqual(self.wire(self.port).last_words(b"x" * 8192), b"CLIENT_ERROR line too long\r\n")
        self.assertEqual(self.wire(self.port).last_words(b"POST / HTTP/1.1\r\n\r\nflush_all\r\n"), b"")
        self.assertIn(b"-ERR This is memcached-port", self.wire(self.port).last_words(b"*1\r\n$9\r\nflush_all\r\n"))
        self.wire(self.port).socket.sendall(b"add liar 0 0 2000000000\r\nonly this")
        self.assertEqual(link.ask("DBSIZE"), 1)
        self.assertLess(int(wire.stats(b"slabs")["total_malloced"]), 100 << 20)

    def test_a_client_that_sends_much_before_it_reads_gets_all_in_order(self):
        _, wire = self.serve()
        values = [bytes([i]) * 200_000 for i in range(4)]
        wire.ask(b"".join(store(b"%d" % i, value) for i, value in enumerate(values)))
        expected = b"".join(b"VALUE %d 0 200000\r\n%s\r\n" % pair for pair in enumerate(values)) + b"END\r\nERROR\r\n"
        self.assertTrue(wire.ask(b"get 0 1 none 2 3\r\nnonsense\r\n" * 30) == expected * 30)
        self.assertEqual(wire.last_words(b"delete 0 noreply\r\nget 0\r\nquit\r\ndelete 1\r\n"), b"END\r\n")
        self.assertEqual(self.wire(self.port).ask(b"mg 1 s\r\n"), b"HD s200000\r\n")

    def test_stats_count_the_requests_of_all_threads(self):
        _, wire = self.serve()
        for client in (wire, self.wire(self.port)):
            client.ask(store(b"k", b"1") + b"get k none\r\nincr k 1\r\ncas k 0 0 1 1\r\nx\r\n")
        wanted = {"pid": str(self.process.pid), "cmd_get": "4", "get_hits": "2", "get_misses": "2", "cmd_set": "4",
                  "incr_hits": "2", "cas_badval": "2", "curr_items": "1", "threads": "2"}
        self.assertLessEqual(wanted.items(), wire.stats().items())
        self.assertEqual(wire.stats(b"settings")["item_size_max"], "1048576")
        binary = {reply.key: reply.value for reply in self.wire(self.port).ask_binary(packet(STAT))}
        self.assertEqual((binary[b"get_hits"], binary[b""]), (b"2", b""))
        self.assertEqual(wire.ask(b"stats reset\r\n"), b"RESET\r\n")
        self.assertEqual(wire.stats()["cmd_get"], "0")

    def test_compare_and_swap_loses_no_update_between_threads(self):
        link, wire = self.serve()
        wire.ask(store(b"counter", b"0"))

        def count(client):
            for _ in range(100):
                while True:
                    *_, cas, value, _ = client.ask(b"gets counter\r\n").split()
                    value = b"%d" % (int(value) + 1)
                    if client.ask(b"cas counter 0 0 %d %s\r\n%s\r\n" % (len(value), cas, value)) == b"STORED\r\n":
                        break
        threads = [threading.Thread(target=count, args=(self.wire(self.port),)) for _ in range(3)]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        self.assertEqual(link.ask("GET", "counter"), b"300")

    def test_full_memory_refuses_or_evicts(self):
        link, wire = self.serve("--maxmemory", "12mb")
        writes = b"".join(store(b"%d" % i, random.Random(i).randbytes(100_000), flags=1) for i in range(200))
        self.assertIn(b"SERVER_ERROR out of memory storing object\r\n", wire.ask(writes))
        self.assertEqual(wire.ask(b"touch 0 100\r\nmg 0 f\r\ndelete 0\r\n"), b"TOUCHED\r\nHD f1\r\nDELETED\r\n")
        link.ask("CONFIG", "SET", "maxmemory-policy", "allkeys-lru")
        self.assertEqual(wire.ask(writes), b"STORED\r\n" * 200)
        self.assertGreater(int(wire.stats()["evictions"]), 0)


class Users(PortCase):
    def test_both_logins_make_a_client_a_user_of_the_acl(self):
        link, wire = self.serve()
        link.ask("ACL", "SETUSER", "app", "on", ">open sesame", "~app:*", "+@string")
        link.ask("CONFIG", "SET", "requirepass", "secret")
        wire = self.wire(self.port)
        self.assertEqual(wire.ask(b"get app:a app:b\r\n"), b"CLIENT_ERROR unauthenticated\r\n")
        self.assertEqual(wire.ask(store(b"auth", b"app wrong")), b"CLIENT_ERROR authentication failure\r\n")
        self.assertEqual(wire.ask(store(b"auth", b"app open sesame") + store(b"app:a", b"v")), b"STORED\r\n" * 2)
        self.assertRegex(wire.ask(b"get app:a other app:a\r\n"), rb"^VALUE app:a 0 1\r\nv\r\nCLIENT_ERROR NOPERM [^\r]*\r\n$")
        self.assertIn(b"NOPERM", wire.ask(b"flush_all\r\n"))
        replies = self.wire(self.port).ask_binary(
            packet(GET, b"app:a") + packet(SASL_LIST) + packet(SASL_AUTH, b"PLAIN", b"\0app\0wrong") +
            packet(SASL_AUTH, b"PLAIN", b"default\0app\0open sesame") + packet(SASL_AUTH, b"PLAIN", b"\0default\0secret") +
            packet(GET, b"app:a"))
        self.assertEqual([(reply.status, reply.value) for reply in replies],
                         [(0x20, b"Auth failure."), (0, b"PLAIN"), (0x20, b"Auth failure."), (0x20, b"Auth failure."),
                          (0, b"Authenticated"), (0, b"v")])
        self.assertEqual(self.wire(self.port).last_words(b"get " + b"k " * 9000), b"")
        self.assertNotIn("sesame", self.told())

    def test_protected_mode_refuses_other_addresses(self):
        own = re.search(r"inet ([\d.]+)", subprocess.check_output(["ip", "-4", "address", "show", "scope", "global"], text=True))
        if not own:
            self.skipTest("this machine has only loopback addresses")
        self.serve()
        with socket.create_connection(("127.0.0.1", self.port), 30, source_address=(own[1], 0)) as stranger:
            self.assertIn(b"SERVER_ERROR DENIED", stranger.recv(1000))

    def test_tls_with_the_user_of_a_certificate(self):
        certificates = Certificates()
        self.addCleanup(shutil.rmtree, certificates.folder)
        port = free_port()
        self.assertIn("needs a tls-port", self.refuses("--memcached-tls-port", str(port)))
        link, _ = self.serve("--memcached-tls-port", str(port), "--tls-port", str(free_port()), "--tls-auth-clients-user", "CN",
                             "--tls-cert-file", certificates["server.crt"], "--tls-key-file", certificates["server.key"],
                             "--tls-ca-cert-file", certificates["ca.crt"])
        link.ask("ACL", "SETUSER", "client", "on", "~*", "+@string")
        link.ask("CONFIG", "SET", "requirepass", "secret")
        context = ssl.create_default_context(cafile=certificates["ca.crt"])
        context.check_hostname = False
        context.load_cert_chain(certificates["client.crt"], certificates["client.key"])
        value = VALUES[b"large"]
        for _ in range(2):  # one for each thread
            wire = self.wire(port, tls=context)
            self.assertEqual(wire.ask(store(b"k", value)), b"STORED\r\n")
            self.assertTrue(wire.ask(b"mg k v\r\n" * 30) == b"VA 300000\r\n%s\r\n" % value * 30)


class Items(PortCase):
    def test_redis_clients_see_the_same_keys_and_their_writes_change_the_cas(self):
        link, wire = self.serve()
        seen = set()
        for words in (("SET", "k", "1"), ("APPEND", "k", ""), ("INCR", "k"), ("SETRANGE", "k", 0, "1"), ("SETBIT", "k", 0, 0)):
            wire.ask(store(b"k", b"1", flags=7, exptime=100))
            self.assertEqual((link.ask("GET", "k"), link.ask("TTL", "k")), (b"1", 100))
            cas = wire.cas(b"k")
            link.ask(*words)
            self.assertEqual(wire.ask(b"cas k 0 0 1 %d\r\nx\r\nmg k f\r\n" % cas), b"EXISTS\r\nHD f0\r\n", words)
            seen |= {cas, wire.cas(b"k")}
        self.assertEqual(len(seen), 10)
        reply, = self.wire(self.port).ask_binary(packet(SET, b"any bytes\r\n", b"v", struct.pack(">II", 1, 0)))
        self.assertEqual((reply.status, link.ask("GET", b"any bytes\r\n")), (0, b"v"))

    def test_a_snapshot_a_log_and_a_rewritten_log_keep_all(self):
        link, wire = self.serve("--appendonly", "yes", "--value-compression", "lz4")
        expected = self.fill(wire)
        wire.ask(store(b"gone", b"v"))
        last_cas = wire.cas(b"gone")
        wire.ask(b"delete gone\r\n")
        self.stop(signal.SIGKILL)
        link, wire = self.serve("--appendonly", "yes")
        self.assertTrue(wire.ask(READ_ALL) == expected)
        wire.ask(store(b"gone", b"v"))
        self.assertGreater(wire.cas(b"gone"), last_cas)
        link.ask("SAVE")
        link.ask("BGREWRITEAOF")
        await_that(lambda: b"aof_rewrites:1" in (info := link.ask("INFO")) and b"aof_rewrite_in_progress:0" in info, self.told)
        for options in (("--appendonly", "yes"), ("--value-compression", "lz4")):
            self.stop(signal.SIGKILL)
            self.assertTrue(self.serve(*options)[1].ask(READ_ALL) == expected, options)

    def test_copies_and_dumps_keep_all_and_redis_reads_the_values(self):
        link, wire = self.serve()
        expected = self.fill(wire)
        dumps = {key: link.ask("DUMP", key) for key in VALUES}
        for key, dump in dumps.items():
            link.ask("RESTORE", "restored", 0, dump)
            link.ask("COPY", "restored", key, "REPLACE")
            link.ask("DEL", "restored")
        self.assertTrue(wire.ask(READ_ALL) == expected)
        values = link.ask("MGET", *VALUES)
        link.ask("SAVE")
        for binary in filter(None, [shutil.which("redis-server")]):
            self.stop(signal.SIGKILL)
            link = self.start("--save", "", binary=binary)
            self.assertTrue(link.ask("MGET", *VALUES) == values)
            for key, dump in dumps.items():
                link.ask("RESTORE", key, 0, dump, "REPLACE")
            self.assertTrue(link.ask("MGET", *VALUES) == values)

    def test_a_replica_has_all_and_takes_over(self):
        primary_link, primary = self.serve("--repl-diskless-sync-delay", "0")
        self.addCleanup(self.process.wait)
        self.addCleanup(self.process.kill)
        expected = self.fill(primary)
        link, replica = self.serve("--replicaof", "127.0.0.1", primary_link.ask("CONFIG", "GET", "port")[1].decode(),
                                   "--dbfilename", "replica.rdb")
        await_that(lambda: replica.ask(READ_ALL) == expected, self.told)
        expected = self.fill(primary)
        primary.ask(store(b"plain", b"v"))
        await_that(lambda: replica.ask(READ_ALL + b"mg plain\r\n") == expected + b"HD\r\n", self.told)
        self.assertIn(b"SERVER_ERROR READONLY", replica.ask(store(b"k", b"v")))
        unstored_cas = replica.cas(b"plain")
        link.ask("REPLICAOF", "NO", "ONE")
        self.assertEqual(replica.ask(b"ms plain 0 C%d\r\n\r\nms long 0 C%d\r\n\r\n" % (unstored_cas, primary.cas(b"long"))),
                         b"EX\r\nHD\r\n")


if __name__ == "__main__":
    run_tests()

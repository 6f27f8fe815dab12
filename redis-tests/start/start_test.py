#!/usr/bin/env python3
"""Configurations that are right, or wrong: whether the server starts, what it says, and what --check-config says.
Beside that, what a crash leaves in the log.

start_test.py --server PATH [unittest's arguments]   Only the standard library is used.
"""
import os
import signal
import subprocess
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import server_in_folder  # noqa: E402
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402
from server_in_folder import FolderTest, run_tests  # noqa: E402


class StartTest(FolderTest):
    def check(self, *args):
        """What --check-config says: exit code and text."""
        done = subprocess.run([server_in_folder.SERVER, "--check-config", *args], stdout=subprocess.PIPE,
                              stderr=subprocess.STDOUT, cwd=self.directory, timeout=30, check=False)
        return done.returncode, done.stdout.decode(errors="replace")

    def run_it(self, *args):
        """The same of a start, which must end by itself."""
        done = subprocess.run([server_in_folder.SERVER, *args], stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                              cwd=self.directory, timeout=30, check=False)
        return done.returncode, done.stdout.decode(errors="replace")


class WrongConfigurations(StartTest):
    def both_name(self, cause, *args):
        for code, text in (self.check(*args), self.run_it(*args)):
            self.assertNotEqual(code, 0, text)
            self.assertIn(cause, text)

    def port(self):
        return "--port", str(free_port())

    def test_a_node_that_others_could_reach_needs_a_secret(self):
        self.both_name("cluster-secret", "--cluster-enabled", "yes", "--port", str(free_port()), "--bind", "0.0.0.0")

    def test_a_certificate_that_is_not_there(self):
        self.both_name("No such file or directory", "--port", "0", "--tls-port", str(free_port()), "--tls-auth-clients",
                       "no", "--tls-cert-file", "nothing.crt", "--tls-key-file", "nothing.key")

    def test_a_certificate_that_is_no_pem(self):
        self.put("server.crt", b"\x30\x82\x01\x0a binary")
        self.both_name("no start line", "--port", "0", "--tls-port", str(free_port()), "--tls-auth-clients", "no",
                       "--tls-cert-file", "server.crt", "--tls-key-file", "server.crt")

    def test_a_key_with_another_password(self):
        subprocess.run(["openssl", "req", "-x509", "-newkey", "rsa:2048", "-passout", "pass:right", "-keyout", "server.key",
                        "-out", "server.crt", "-subj", "/CN=test"], cwd=self.directory, check=True, capture_output=True)
        self.both_name("bad decrypt", "--port", "0", "--tls-port", str(free_port()), "--tls-auth-clients", "no",
                       "--tls-cert-file", "server.crt", "--tls-key-file", "server.key", "--tls-key-file-pass", "wrong")

    def test_a_folder_that_is_not_there(self):
        self.both_name("No such file or directory", *self.port(), "--dir", "nowhere")

    def test_an_address_of_another_machine(self):
        self.both_name("192.0.2.1", *self.port(), "--bind", "192.0.2.1")

    def test_a_locale_that_is_not_there(self):
        self.both_name("LOCALE", *self.port(), "--bind", "127.0.0.1", "--locale-collate", "xx_NOWHERE")

    def test_a_log_file_in_a_folder_that_is_not_there(self):
        self.both_name("No such file or directory", *self.port(), "--logfile", "nowhere/log")

    def test_a_socket_in_a_folder_that_is_not_there(self):
        self.both_name("No such file or directory", "--port", "0", "--unixsocket", "nowhere/server.sock")

    def test_a_module(self):
        self.both_name("Torc has no modules", "--loadmodule", "search.so")

    def test_a_sentinel(self):
        self.put("sentinel.conf", b"sentinel monitor shop 127.0.0.1 6379 2\n")
        self.both_name("redis-sentinel", "sentinel.conf")
        self.both_name("redis-sentinel", "--sentinel")

    def test_nowhere_to_listen(self):
        self.both_name("not listen anywhere", *self.port(), "--bind", "")


class RightConfigurations(StartTest):
    def test_what_starts_is_fine_also_while_it_runs(self):
        port = self.launch()
        self.stop()
        self.process = None
        self.start("--unixsocket", "server.sock")
        code, text = self.check("--port", str(port), "--bind", "127.0.0.1", "--unixsocket", "server.sock")
        self.assertEqual(code, 0, text)
        self.assertIn("fine", text)

    def test_bind_nothing_opens_no_port(self):
        port = free_port()
        self.put("torc.conf", f'bind ""\nport {port}\nunixsocket server.sock\nsave ""\n'.encode())
        with open(self.path("log"), "wb") as log:
            self.process = subprocess.Popen([server_in_folder.SERVER, "torc.conf"], cwd=self.directory, stdout=log,
                                            stderr=log)
        self.wait_told("Ready to accept connections unix")
        with open("/proc/net/tcp", encoding="ascii") as four, open("/proc/net/tcp6", encoding="ascii") as six:
            sockets = [line.split() for line in (*four, *six)]
        listening = [local for _, local, _, state, *_ in sockets if state == "0A"]
        self.assertEqual([local for local in listening if local.endswith(f":{port:04X}")], [])

    def test_few_open_files_are_enough_for_as_many_clients_as_it_says(self):
        self.put("limited", f'#!/bin/sh\nulimit -n 256\nexec {server_in_folder.SERVER} "$@"\n'.encode())
        os.chmod(self.path("limited"), 0o700)
        link = self.start("--threads", "16", "--maxclients", "200", binary=self.path("limited"))
        self.assertIn("maxclients has been reduced", self.told())
        port = link.socket.getpeername()[1]
        others = [Link(port) for _ in range(int(link.ask("CONFIG", "GET", "maxclients")[1]) - 1)]
        for other in others:
            self.assertEqual(other.ask("PING"), b"PONG")
        self.assertIn("max number of clients", str(Link(port).read()))
        link.ask("BGSAVE")
        self.wait_told("DB saved on disk")
        self.assertEqual(link.ask("PING"), b"PONG")

    def test_rewrite_keeps_threads_to_the_machine(self):
        self.put("torc.conf", b"threads 0\nslowlog-max-len 5\n")
        link = self.start(config="torc.conf")
        link.ask("CONFIG", "SET", "slowlog-max-len", 6)
        link.ask("CONFIG", "REWRITE")
        self.assertTrue(self.read("torc.conf").startswith(b"threads 0\nslowlog-max-len 6\n"))

    def test_replica_of_no_one(self):
        self.put("torc.conf", b"replicaof no one\n")
        link = self.start(config="torc.conf")
        self.assertEqual(link.ask("CONFIG", "GET", "replicaof"), [b"replicaof", b""])
        self.assertNotIn("has no effect", self.told())
        link.ask("CONFIG", "REWRITE")
        self.stop()
        self.start(config="torc.conf")


class CrashReports(StartTest):
    """What the log holds of the command that was running: in its middle others were refused as BUSY."""

    def report(self, *args):
        # On one core the signal tends to come while the server still sends that BUSY.
        cores = os.sched_getaffinity(0)
        self.addCleanup(os.sched_setaffinity, 0, cores)
        os.sched_setaffinity(0, {min(cores)})
        link = self.start("--busy-reply-threshold", "1", *args)
        link.send("EVAL", "while true do end", 0, "a secret\n")
        other = Link(link.socket.getpeername()[1])
        deadline = time.monotonic() + 30
        while True:
            other.send("PING")
            if "BUSY" in str(other.read()):
                break
            self.assertLess(time.monotonic(), deadline)
        self.stop(signal.SIGSEGV)
        return self.told()

    def test_it_names_the_command(self):
        self.assertIn("executing: 'EVAL' 'while true do end' '0' 'a secret\\x0a'", self.report("--hide-user-data-from-log", "no"))

    def test_it_hides_what_users_sent(self):
        report = self.report()
        self.assertIn("executing: 'EVAL'\n", report)
        self.assertNotIn("secret", report)


if __name__ == "__main__":
    run_tests()

#!/usr/bin/env python3
"""No password or key appears where a server tells what it does: in its log, MONITOR, SLOWLOG, COMMANDLOG, ACL LOG, INFO, the
HTTP port's pages and metrics, or a crash report. CONFIG GET and ACL LIST, which exist to show settings, are left out.

secrets_test.py --server PATH [unittest's arguments]
"""
import base64
import hashlib
import http.client
import os
import shutil
import signal
import socket
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import server_in_folder  # noqa: E402
from certificates import Certificates  # noqa: E402
from cluster_under_test import Client, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_in_folder import FolderTest, run_tests  # noqa: E402
from server_under_test import Server  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SECRET = "s3cr3t"  # part of every password
PASSWORD = SECRET + "-of-default"
FILE_KEY = "5ec2e7" * 10 + "abcd"
BASIC = base64.b64encode(f"default:{PASSWORD}".encode()).decode()
DIGEST = hashlib.sha256(PASSWORD.encode()).hexdigest()
FORBIDDEN = (SECRET, FILE_KEY[:12], BASIC[:24], DIGEST[:12], "sesame")
LOG_EVERYTHING = ("loglevel debug", "slowlog-log-slower-than 0", "slowlog-max-len 10000", "commandlog-request-larger-than 0",
                  "commandlog-reply-larger-than 0", "commandlog-large-request-max-len 10000", "log-audit logins admin",
                  "commandlog-large-reply-max-len 10000", "latency-monitor-threshold 1", f"requirepass {PASSWORD}",
                  f"masterauth {SECRET}-of-primary", f"user app on >{SECRET}-of-app ~app:* +get +multi +exec",
                  f'encryption-key-command "echo {FILE_KEY}"')
REPORTS = ("SLOWLOG GET -1", "COMMANDLOG GET -1 slow", "COMMANDLOG GET -1 large-request", "COMMANDLOG GET -1 large-reply",
           "ACL LOG 1000", "INFO everything", "CLIENT LIST", "LATENCY DOCTOR", "MEMORY DOCTOR", "CLUSTER INFO", "CLUSTER NODES",
           "CLUSTER HEALTH")


def commands_with_secrets():
    """Right and wrong ones. MIGRATE has no key to send, so it connects to nobody."""
    migrate = f"MIGRATE 127.0.0.1 {free_port()} absent 0 100"
    lines = [f"AUTH {PASSWORD}", f"AUTH {SECRET}", f"AUTH nobody {SECRET}", f"AUTH a b {SECRET}",
             f"HELLO 2 AUTH default {PASSWORD}", f"HELLO 2 AUTH app {SECRET}", f"HELLO 9 AUTH app {SECRET}",
             f"HELLO 2 AUTH {SECRET}", f"ACL SETUSER other on >{SECRET} <{SECRET} #{DIGEST}", f"ACL SETUSER other <{SECRET}",
             "ACL GETUSER default", f"CONFIG SET masterauth {SECRET} requirepass", f"CONFIG SET requirepass {PASSWORD}",
             f"{migrate} AUTH {SECRET}", f"{migrate} COPY AUTH2 app {SECRET}", f"{migrate} AUTH2 {SECRET}",
             f"{migrate} WRONG AUTH {SECRET}", f"MIGRATE 127.0.0.1 no-port absent 0 100 AUTH {SECRET}",
             f"{migrate.removesuffix(' 100')} AUTH {SECRET}", f"QUORUM k R 1 {migrate} AUTH {SECRET}"]
    lines += [f"CONFIG SET hz 10 {name} {SECRET}" for name in (
        "masterauth", "PrimaryAuth", "cluster-secret", "encryption-key-command", "tls-client-key-file-pass")]
    lines += [f"{migrate.replace('absent', f'absent{i}')} AUTH {SECRET}" for i in range(8)]  # keys of all shards
    return [line.split() for line in lines]


class SecretsTest(FolderTest):
    def assert_clean(self, what, text):
        for secret in FORBIDDEN:
            at = text.find(secret)
            with self.subTest(what):
                self.assertEqual(at, -1, text[max(0, at - 150):at + 50])

    def admin(self, port):
        client = Client(port, 60)
        self.addCleanup(client.close)
        client.call("AUTH", PASSWORD)
        return client

    def use_secrets(self, port):
        """Returns what MONITOR has shown of it."""
        monitor, client = self.admin(port), self.admin(port)
        monitor.call("MONITOR")
        for words in commands_with_secrets():
            client.send(words, ["MULTI"], words, ["EXEC"])
            for _ in range(4):
                client.read_item()
            # With a quote that is never closed the request is logged.
            with socket.create_connection(("127.0.0.1", port), timeout=60) as broken:
                broken.sendall(" ".join(words).encode() + b' "\r\n')
                self.assertIn(b"Protocol error", broken.recv(1000))
        limited = self.admin(port)
        limited.call("AUTH", "app", f"{SECRET}-of-app")
        for words in commands_with_secrets()[8:]:
            limited.send(words)
            limited.read_item()
        client.call("ECHO", "the end")
        lines = [monitor.read()]
        while "the end" not in lines[-1]:
            lines.append(monitor.read())
        self.assertIn("(redacted)", "".join(lines))
        return "\n".join(lines)

    def check_reports(self, port):
        client = self.admin(port)
        self.assertIn("(redacted)", str(client.call("SLOWLOG", "GET", -1)))
        for line in REPORTS:
            client.send(line.split())
            reply = client.read_item()
            self.assertTrue(line.startswith("CLUSTER") or not isinstance(reply, ReplyError), reply)
            self.assert_clean(line, str(reply))

    def check_pages(self, port):
        wrong = base64.b64encode(f"app:{SECRET}".encode()).decode()
        for path in ("/", "/v1/status", "/metrics", "/readyz", "/v1/keys/k"):
            for login in (wrong, BASIC):
                link = http.client.HTTPConnection("127.0.0.1", port, timeout=60)
                link.request("GET", path, headers={"Authorization": "Basic " + login})
                reply = link.getresponse()
                self.assertTrue(login == wrong or reply.status in (200, 404), (path, reply.status))
                self.assert_clean(path, str(reply.headers) + reply.read().decode())
                link.close()

    def start_with(self, *lines):
        """Returns its port."""
        self.put("torc.conf", "".join(line + "\n" for line in (*LOG_EVERYTHING, *lines)).encode())
        port = self.launch(config=self.path("torc.conf"))
        self.wait_told("Ready to accept")
        return port


class Single(SecretsTest):
    def test_nothing_that_it_tells_has_a_secret(self):
        certificates, http_port = Certificates(), free_port()
        self.addCleanup(shutil.rmtree, certificates.folder)
        port = self.start_with("threads 2", f"http-port {http_port}", f"tls-port {free_port()}", "tls-auth-clients no",
                               f"tls-cert-file {certificates['server.crt']}", f"tls-key-file {certificates['locked.key']}",
                               "tls-key-file-pass sesame")
        with self.assertRaises(ReplyError):
            self.admin(port).call("CONFIG", "SET", "tls-key-file-pass", SECRET)
        self.assert_clean("MONITOR", self.use_secrets(port))
        self.check_pages(http_port)
        self.check_reports(port)
        self.stop()
        self.assert_clean("log", self.told())

    def test_a_replica_does_not_log_the_password_that_its_primary_repeats(self):
        primary = Server(server_in_folder.SERVER, "--rename-command", "AUTH", "")
        self.addCleanup(primary.stop)
        self.start_with(f"replicaof 127.0.0.1 {primary.port}", f"masterauth {SECRET}{'x' * 200}")
        self.wait_told("Unable to AUTH to MASTER")
        self.assert_clean("log", self.told())

    def test_a_faulty_line_is_shown_without_its_password(self):
        for line in (f"requirepass {SECRET} x", f'masterauth "{SECRET}', f"user app on >{SECRET} +nonsense"):
            self.put("torc.conf", line.encode())
            self.assert_clean(line, self.refuses(config=self.path("torc.conf")))

    def test_a_key_command_that_fails_is_not_shown(self):
        for command in (f"echo {FILE_KEY}; false", f"echo {FILE_KEY}x"):
            self.assert_clean(command, self.refuses("--encryption-key-command", command))

    def test_a_crash_report_has_no_password_even_of_a_renamed_command(self):
        port = self.start_with("threads 1", "rename-command MIGRATE SEND")
        with socket.create_server(("127.0.0.1", 0)) as mute:
            client = self.admin(port)
            client.call("SET", "k", "v")
            client.send(["SEND", "127.0.0.1", mute.getsockname()[1], "k", 0, 60000, "AUTH", SECRET])
            mute.settimeout(60)
            with mute.accept()[0] as link:
                link.recv(1)
                self.stop(signal.SIGSEGV)
        self.assertIn("executing: 'SEND'", self.told())
        self.assert_clean("crash report", self.told())


class Clustered(SecretsTest):
    def test_nothing_that_a_node_tells_has_a_secret(self):
        lines = (*LOG_EVERYTHING, "cluster-partitions 8", "cluster-forward yes", f"cluster-secret {SECRET}-of-the-cluster")
        cluster = StandaloneCluster(server_in_folder.SERVER, lines=lines, threads=(2, 1, 1))
        self.addCleanup(cluster.stop)
        first, http_port = cluster.nodes[0], free_port()
        first.options += ["--http-port", str(http_port)]
        cluster.start()
        cluster.wait_up()
        end = time.monotonic() + 60
        for node in cluster.nodes:
            client = self.admin(node.port)
            while b"cluster_state:ok" not in client.call("CLUSTER", "INFO"):
                self.assertLess(time.monotonic(), end, cluster.logs())
                time.sleep(0.05)  # one step of a bounded poll
        for port in (first.port, first.standalone_port):
            self.assert_clean("MONITOR", self.use_secrets(port))
        self.check_pages(http_port)
        for node in cluster.nodes:
            self.check_reports(node.port)
            self.assert_clean("log", node.log())


if __name__ == "__main__":
    run_tests()

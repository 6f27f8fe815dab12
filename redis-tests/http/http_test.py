#!/usr/bin/env python3
"""The HTTP port from outside: Python's HTTP client, bare sockets for what a client would never send, and redis_exporter,
whose figures /metrics has to share.

    http_test.py --server PATH [unittest's arguments]
"""
import base64
import email.utils
import hashlib
import http.client
import json
import os
import re
import shutil
import signal
import socket
import ssl
import struct
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from certificates import Certificates  # noqa: E402
from cluster_under_test import Client, Cluster  # noqa: E402
from free_ports import free_port  # noqa: E402
from replicas import await_that  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402

SERVER = ""
TIMEOUT_S = 30


def basic(user, password):
    return {"Authorization": "Basic " + base64.b64encode(f"{user}:{password}".encode()).decode()}


def samples(text):
    """Prometheus's text as {name and labels: value}."""
    found = {}
    for line in text.splitlines():
        if line and not line.startswith("#"):
            name, value = line.rsplit(" ", 1)
            name, _, labels = name.partition("{")
            parts = re.findall(r'(\w+="(?:[^"\\]|\\.)*")', labels)
            found[name + "{" + ",".join(sorted(parts)) + "}"] = float(value)
    return found


class HttpTest(unittest.TestCase):
    settings = ()

    def setUp(self):
        self.port = free_port()
        self.server = Server(SERVER, "--http-port", str(self.port), *self.settings)
        self.addCleanup(self.server.stop)

    def tearDown(self):
        self.assertIsNone(self.server.process.poll(), "the server ended during the test")

    def client(self):
        client = http.client.HTTPConnection("127.0.0.1", self.port, timeout=TIMEOUT_S)
        self.addCleanup(client.close)
        return client

    def ask(self, path, method="GET", headers=None, client=None):
        """(status, body) of one request."""
        client = client or self.client()
        client.request(method, path, headers=headers or {})
        reply = client.getresponse()
        return reply.status, reply.read().decode()

    def raw(self, data):
        """All that comes back for these bytes until the server closes."""
        with socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_S) as client:
            client.sendall(data)
            answer = b""
            while piece := client.recv(65536):
                answer += piece
            return answer.decode()

    def redis(self, *command):
        return subprocess.run(["redis-cli", "-p", str(self.server.port), *command], capture_output=True, text=True,
                              timeout=TIMEOUT_S, check=True).stdout.strip()


class Requests(HttpTest):
    def test_one_connection_serves_many_requests(self):
        client = self.client()
        for path, status in (("/livez", 200), ("/readyz", 200), ("/metrics", 200), ("/nowhere", 404), ("/livez", 200)):
            self.assertEqual(self.ask(path, client=client)[0], status, path)

    def test_requests_in_a_row_are_answered_in_order(self):
        ask = "GET {} HTTP/1.1\r\nHost: a\r\n{}\r\n"
        answer = self.raw((ask.format("/metrics", "") + ask.format("/livez", "") +
                           ask.format("/nowhere", "Connection: close\r\n")).encode())
        self.assertEqual(re.findall(r"HTTP/1.1 (\d+)", answer), ["200", "200", "404"])
        self.assertLess(answer.index("redis_up 1"), answer.index("alive"))

    def test_a_client_that_has_shut_its_side_gets_all_replies(self):
        with socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_S) as client:
            client.sendall(b"GET /v1/keys/k HTTP/1.1\r\nHost: localhost\r\n\r\n" * 3)
            client.shutdown(socket.SHUT_WR)
            with client.makefile("rb") as replies:
                self.assertEqual(replies.read().count(b"HTTP/1.1 404"), 3)

    def test_head_has_the_length_and_no_body(self):
        client = self.client()
        client.request("HEAD", "/livez")
        reply = client.getresponse()
        self.assertEqual((reply.status, reply.headers["Content-Length"], reply.read()), (200, "6", b""))

    def test_wrong_methods_and_requests(self):
        for method in ("POST", "PUT", "DELETE", "OPTIONS"):
            self.assertEqual(self.ask("/metrics", method)[0], 405, method)
        self.assertIn(" 400 ", self.raw(b"*1\r\n$4\r\nPING\r\n"))
        self.assertIn(" 431 ", self.raw(b"GET / HTTP/1.1\r\nHost: a\r\nX: " + b"x" * 100_000 + b"\r\n\r\n"))
        self.assertIn(" 413 ", self.raw(b"PUT / HTTP/1.1\r\nHost: a\r\nContent-Length: 99999999\r\n\r\n"))

    def test_a_client_that_expects_it_is_told_to_continue(self):
        with socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_S) as client, client.makefile("rb") as replies:
            for framing, body in ((b"Content-Length: 3", b"one"), (b"Transfer-Encoding: chunked", b"3\r\ntwo\r\n0\r\n\r\n")):
                client.sendall(b"PUT /v1/keys/k HTTP/1.1\r\nHost: localhost\r\nExpect: 100-Continue\r\n%b\r\n\r\n" % framing)
                self.assertEqual(replies.readline() + replies.readline(), b"HTTP/1.1 100 Continue\r\n\r\n")
                client.sendall(body)
                self.assertIn(b" 204 ", replies.readline())
                http.client.parse_headers(replies)
        self.assertEqual(self.redis("GET", "k"), "two")
        too_large = b"PUT /v1/keys/k HTTP/1.1\r\nHost: localhost\r\nExpect: 100-continue\r\nContent-Length: 99999999\r\n\r\n"
        self.assertTrue(self.raw(too_large).startswith("HTTP/1.1 413"))

    def test_a_target_may_be_a_whole_url_whose_host_counts(self):
        self.redis("SET", "k", "v")
        for url, host, status in (("http://localhost:1/v1/keys/k", "example.org", 200), ("HTTP://[::1]/v1/keys?key=k", "a", 200),
                                  ("http://localhost", "a", 200), ("http://example.org/v1/keys/k", "localhost", 403),
                                  ("http://localhost:1@example.org/v1/keys/k", "localhost", 400), ("ftp://localhost/", "a", 400)):
            answer = self.raw(f"GET {url} HTTP/1.1\r\nHost: {host}\r\nConnection: close\r\n\r\n".encode())
            self.assertEqual(int(answer.split()[1]), status, url)

    def test_replies_have_their_date(self):
        for request in (b"GET /livez HTTP/1.0\r\n\r\n", b"no request\r\n"):
            begin = int(time.time())
            date = re.search(r"\r\nDate: (.*)\r\n", self.raw(request))
            self.assertIn(date and date[1], [email.utils.formatdate(at, usegmt=True) for at in range(begin, int(time.time()) + 1)])

    def test_http_1_0_is_told_that_the_connection_stays_open(self):
        answer = self.raw(b"GET /livez HTTP/1.0\r\nConnection: keep-alive\r\n\r\nGET /livez HTTP/1.0\r\n\r\n")
        self.assertEqual(re.findall(r"Connection: (\S+)", answer), ["keep-alive", "close"])

    def test_no_header_that_changes_a_write_is_ignored(self):
        put = "PUT /v1/keys/k HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n{}\r\n\r\n{}"
        self.redis("SET", "k", "original")
        for headers, body, status in (("Content-Range: bytes 3-5/6\r\nContent-Length: 3", "new", 400),
                                      ("If-Match:\r\nContent-Length: 3", "new", 412),
                                      ('If-None-Match: "%s"\r\nIf-None-Match: "x"\r\nContent-Length: 3' % self.redis("DIGEST", "k"),
                                       "new", 412),
                                      ("Transfer-Encoding: gzip, chunked", "3\r\nnew\r\n0\r\n\r\n", 501),
                                      ("If-None-Match: *\r\nTransfer-Encoding: chunked",
                                       "3\r\nnew\r\n0\r\nIf-None-Match:\r\nX: y\r\n\r\n", 412)):
            self.assertEqual(int(self.raw(put.format(headers, body).encode()).split()[1]), status, headers)
            self.assertEqual(self.redis("GET", "k"), "original", headers)

    def test_who_sends_slowly_is_let_go_and_holds_up_nobody(self):
        with socket.create_connection(("127.0.0.1", self.port), timeout=TIMEOUT_S) as slow:
            begin = time.monotonic()
            slow.sendall(b"GET /livez HTTP/1.1\r\n")
            self.assertEqual(self.ask("/livez")[0], 200)
            answer = slow.recv(65536)
            self.assertIn(b" 408 ", answer)
            self.assertLess(time.monotonic() - begin, 15)


class Users(HttpTest):
    settings = ("--requirepass", "secret", "--user", "reader", "on", ">pass", "+info",
                "--user", "nobody", "on", ">pass", "+get")

    def test_metrics_are_for_those_who_may_read_info(self):
        client = self.client()
        for headers, status in (({}, 401), (basic("default", "wrong"), 401), (basic("", "secret"), 200), ({}, 401),
                                (basic("reader", "pass"), 200), (basic("nobody", "pass"), 403),
                                ({"Authorization": "Bearer x"}, 400)):
            self.assertEqual(self.ask("/metrics", headers=headers, client=client)[0], status, headers)

    def test_probes_need_no_password(self):
        self.assertEqual([self.ask(path)[0] for path in ("/livez", "/readyz")], [200, 200])


class Status(HttpTest):
    settings = ("--threads", "2", "--slowlog-log-slower-than", "0")

    def status(self, **headers):
        client = self.client()
        client.request("GET", "/v1/status", headers=headers)
        reply = client.getresponse()
        return reply.status, reply.headers, reply.read()

    def test_it_is_json_whatever_clients_send(self):
        names = [b"\xff\x00\"", "schl\u00fcssel </script>".encode()]
        self.redis("HOTKEYS", "START", "METRICS", "1", "SIZE")
        with socket.create_connection(("127.0.0.1", self.server.port), timeout=TIMEOUT_S) as client:
            for name in names:
                client.sendall(b"*3\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$1\r\nv\r\n" % (len(name), name))
                self.assertEqual(client.recv(64), b"+OK\r\n")
        status = json.loads(self.status()[2].decode("utf-8"))
        self.assertEqual(status["databases"]["0"]["keys"], 2)
        self.assertEqual(status["commands"]["set"]["calls"], 2)
        self.assertEqual(status["latency_us"]["set"][-1][1], 2)
        self.assertEqual(len(status["shards"]), 2)
        self.assertEqual({key for key, _ in status["hotkeys"]["by_size_bytes"]}, {"\\xff\0\"", names[1].decode()})
        self.assertIn(["SET", names[1].decode(), "v"], [entry["command"] for entry in status["slowlog"]])
        self.assertIsNone(status["cluster"])

    def test_no_other_page_reads_it(self):
        status, headers, _ = self.status(Origin="http://page.example.org")
        self.assertEqual(status, 200)
        self.assertEqual([name for name in headers if name.lower().startswith("access-control-")], [])
        self.assertEqual(headers["Cross-Origin-Resource-Policy"], "same-origin")
        self.assertEqual(self.status(Host="page.example.org")[0], 403)

    def test_the_page_brings_all_it_needs(self):
        client = self.client()
        client.request("GET", "/")
        reply = client.getresponse()
        page, policy = reply.read(), reply.headers["Content-Security-Policy"]
        self.assertIn("text/html", reply.headers["Content-Type"])
        self.assertIn("default-src 'none'", policy)
        script = re.search(b"<script>(.*)</script>", page, re.S).group(1)
        self.assertIn(f"script-src 'sha256-{base64.b64encode(hashlib.sha256(script).digest()).decode()}'", policy)


class StatusUsers(HttpTest):
    settings = Users.settings

    def test_it_is_for_those_who_may_read_info(self):
        for headers, status in (({}, 401), (basic("default", "wrong"), 401), (basic("", "secret"), 200),
                                (basic("reader", "pass"), 200), (basic("nobody", "pass"), 403)):
            self.assertEqual(self.ask("/v1/status", headers=headers)[0], status, headers)

    def test_the_page_is_the_same_for_all_and_has_no_figure(self):
        self.assertEqual(self.ask("/"), (200, self.ask("/", headers=basic("", "secret"))[1]))

    def test_a_wrong_password_is_called_wrong(self):
        for query, scheme in (("", "Basic"), ("?login=form", "Form")):
            client = self.client()
            client.request("GET", "/v1/status" + query, headers=basic("default", "guess"))
            reply = client.getresponse()
            self.assertEqual((reply.status, reply.headers["WWW-Authenticate"].split()[0]), (401, scheme))
            self.assertIn(b"password is wrong", reply.read())

    def test_monitoring_is_no_error_of_a_client_but_a_request_for_a_key_may_be(self):
        link, client = Client(self.server.port, TIMEOUT_S), self.client()
        self.addCleanup(link.close)
        link.call("AUTH", "secret")

        def errors():
            return re.findall(r"errorstat_(\w+)", link.call("INFO", "errorstats").decode())
        before = errors()
        for headers in ({}, basic("reader", "pass"), basic("", "secret")):
            for path in ("/v1/status", "/v1/workload", "/metrics", "/livez", "/readyz"):
                self.ask(path, headers=headers, client=client)
        self.assertEqual((errors(), link.call("ACL", "LOG")), (before, []))
        self.assertNotRegex(link.call("INFO", "commandstats").decode(),
                            r"cmdstat_(cluster|pool|hello).*(rejected|failed)_calls=[1-9]")
        self.assertEqual(self.ask("/v1/keys/k", headers=basic("reader", "pass"), client=client)[0], 403)
        self.assertIn("NOPERM", errors())
        self.ask("/metrics", headers=basic("reader", "guess"))
        self.assertEqual([entry[3] for entry in link.call("ACL", "LOG")], [b"auth", b"command"])

    def test_what_a_user_may_not_ask_for_is_left_out(self):
        status = json.loads(self.ask("/v1/status", headers=basic("reader", "pass"))[1])
        self.assertIsNone(status["slowlog"])
        self.assertRegex(status["failed"]["slowlog"], "^NOPERM")
        self.assertIn("used_memory", status["info"])


class Keys(HttpTest):
    def key(self, method, path, body=None, **headers):
        """(status, ETag, body)"""
        client = self.client()
        client.request(method, "/v1/keys/" + path, body, {name.replace("_", "-"): value for name, value in headers.items()})
        reply = client.getresponse()
        return reply.status, reply.headers["ETag"], reply.read()

    def test_a_value_is_written_read_and_deleted(self):
        value = bytes(range(256))
        status, etag, _ = self.key("PUT", "a%00%2Fb?ttl=100", value)
        self.assertEqual(status, 204)
        self.assertEqual(self.key("GET", "a%00%2Fb"), (200, etag, value))
        self.assertEqual(self.redis("--no-raw", "KEYS", "*"), '1) "a\\x00/b"')
        self.assertEqual(self.key("HEAD", "a%00/b"), (200, etag, b""))
        self.assertEqual(self.key("DELETE", "a%00/b")[0], 204)
        self.assertEqual([self.key(method, "a%00/b")[0] for method in ("GET", "DELETE")], [404, 404])

    def test_a_value_that_is_larger_than_the_socket_takes(self):
        self.redis("SETRANGE", "k", "10000000", "end")
        self.assertTrue(self.key("GET", "k")[2] == bytes(10_000_000) + b"end")

    def test_a_deadline_is_a_keys(self):
        self.key("PUT", "k?ttl=100", b"v")
        self.assertIn(self.redis("TTL", "k"), ("99", "100"))
        self.assertEqual([self.key("PUT", "k?" + query, b"v")[0] for query in ("ttl=0", "ttl=x", "other=1")], [400] * 3)

    def test_only_who_knows_the_value_changes_it(self):
        first = self.key("PUT", "k", b"1", If_None_Match="*")[1]
        self.assertEqual(self.key("PUT", "k", b"2", If_None_Match="*")[0], 412)
        self.assertEqual(self.key("GET", "k", If_None_Match=first)[0], 304)
        second = self.key("PUT", "k", b"2", If_Match=first)[1]
        self.assertEqual(self.key("PUT", "k", b"3", If_Match=first)[0], 412)
        self.assertEqual(self.key("DELETE", "k", If_Match=first)[0], 412)
        self.assertEqual(self.key("GET", "k", If_None_Match=first), (200, second, b"2"))
        self.assertEqual(self.key("DELETE", "k", If_Match=second)[0], 204)
        self.assertEqual(self.key("PUT", "k", b"3", If_Match="*")[0], 412)

    def test_conditions_are_lists_of_any_etags(self):
        etag = self.key("PUT", "k", b"1")[1]
        for other in ("", '"foreign"', '"a,b", "0000000000000000"', "W/" + etag):
            for method in ("GET", "HEAD", "PUT", "DELETE"):
                self.assertEqual(self.key(method, "k", If_Match=other)[0], 412, (method, other))
        for own in ("*", etag + " ", '"foreign", ' + etag):
            self.assertEqual(self.key("GET", "k", If_Match=own), (200, etag, b"1"))
            self.assertEqual(self.key("PUT", "k", b"1", If_Match=own)[0], 204)
        self.assertEqual(self.key("GET", "absent", If_Match=etag)[0], 404)
        self.assertEqual(self.key("PUT", "k", b"2", If_None_Match="W/" + etag)[0], 412)
        self.assertEqual(self.key("PUT", "k", b"2", If_None_Match='"foreign"')[0], 204)

    def test_wrong_types_and_words(self):
        self.redis("LPUSH", "list", "a")
        self.assertEqual(self.key("GET", "list")[0], 409)
        self.assertEqual([self.key("GET", path)[0] for path in ("", "%", "%4", "%zz")], [400] * 4)
        self.assertEqual(self.key("PUT", "k", b"v", If_Match="one")[0], 400)
        self.assertEqual(self.key("POST", "k", b"v")[0], 405)

    def test_a_batch_has_an_outcome_for_each_key(self):
        value = bytes(range(256))
        etag = self.key("PUT", "a%20b", value)[1]
        self.redis("LPUSH", "list", "a")
        found = json.loads(self.ask("/v1/keys?key=list&key=a+b&key=none")[1])
        self.assertEqual([(one["key"], one["status"]) for one in found], [("list", 409), ("a b", 200), ("none", 404)])
        self.assertEqual((found[1]["etag"], base64.b64decode(found[1]["value_base64"])), (etag, value))
        self.assertEqual(self.ask("/v1/keys")[0], 400)
        self.assertEqual(self.ask("/v1/keys?key=a", headers={"Host": "page.example.org"})[0], 403)

    def test_a_single_server_promises_no_copies(self):
        self.assertEqual(self.key("PUT", "k?write-copies=all", b"v")[0], 400)
        self.assertEqual(self.key("GET", "k")[0], 404)

    def test_a_page_of_another_name_reaches_no_key(self):
        self.assertEqual(self.key("GET", "k", Host="page.example.org")[0], 403)
        self.redis("CONFIG", "SET", "requirepass", "secret")
        self.assertEqual(self.key("GET", "k", Host="page.example.org")[0], 401)
        self.assertEqual(self.key("GET", "k", Host="page.example.org", **basic("default", "secret"))[0], 404)


class SharedReads(HttpTest):
    """Reads that arrive together share a pipeline to the shards. Every other client is a user who may not read its key."""
    settings = ("--threads", "2", "--user", "guest", "on", ">pass", "+get", "~other")

    def setUp(self):
        super().setUp()
        self.admin = Client(self.server.port, TIMEOUT_S)
        self.addCleanup(self.admin.close)
        self.clients = [self.client() for _ in range(12)]
        for i in range(len(self.clients)):
            self.admin.call("SET", i, f"value {i}")
        await_that(lambda: self.read_all() or self.shared().count("cmd=get") == 2, self.shared)

    def shared(self):
        return "\n".join(re.findall(".*name=http:shared.*", self.admin.call("CLIENT", "LIST").decode()))

    def send_all(self):
        self.server.process.send_signal(signal.SIGSTOP)  # so that they arrive in one turn
        try:
            for i, client in enumerate(self.clients):
                client.request("GET", f"/v1/keys/{i}", headers=basic("guest", "pass") if i % 2 else {})
        finally:
            self.server.process.send_signal(signal.SIGCONT)

    def check_all(self):
        for i, client in enumerate(self.clients):
            reply = client.getresponse()
            self.assertEqual(reply.status, 403 if i % 2 else 200)
            self.assertRegex(reply.read().decode(), "^NOPERM" if i % 2 else f"^value {i}$")

    def read_all(self):
        self.send_all()
        self.check_all()

    def test_a_changed_password_opens_nothing(self):
        self.admin.call("ACL", "SETUSER", "guest", "resetpass", ">new")
        self.assertEqual(self.ask("/v1/keys/other", headers=basic("guest", "pass"))[0], 401)
        await_that(lambda: not self.shared(), self.shared)
        for _ in range(10):
            self.read_all()

    def test_reads_outlive_a_pipeline_that_is_killed_or_stalls(self):
        self.admin.call("CLIENT", "PAUSE", 400)
        self.send_all()
        for client in (self.clients.pop(), self.clients.pop()):
            client.sock.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            client.close()
        self.check_all()
        for _ in range(10):
            self.send_all()
            for number in re.findall(r"^id=(\d+)", self.shared(), re.M):
                self.admin.call("CLIENT", "KILL", "ID", number)
            self.check_all()


class ClusterNode(HttpTest):
    def setUp(self):
        self.port = free_port()
        self.cluster = Cluster(SERVER, threads=(1,))
        self.addCleanup(self.cluster.stop)
        self.server = self.cluster.nodes[0]

    def test_it_is_not_ready_without_a_quorum_even_with_a_password(self):
        self.server.start("--http-port", str(self.port), "--requirepass", "secret")
        self.cluster.wait_up()
        await_that(lambda: "Ready to accept" in self.server.log(), self.server.log)
        client = self.client()
        self.assertEqual(self.ask("/readyz", client=client)[0], 503)
        for node in self.cluster.nodes[1:]:
            node.start("--requirepass", "secret")
        await_that(lambda: self.ask("/readyz", client=client)[0] == 200, self.cluster.logs)

    def test_copies_are_chosen_for_each_request(self):
        self.server.start("--http-port", str(self.port))
        for node in self.cluster.nodes[1:]:
            node.start()
        self.cluster.wait_ok()
        self.redis("CONFIG", "SET", "cluster-slot-stats-enabled", "yes")
        client = self.client()
        batch = "/v1/keys?" + "&".join(f"key={i}" for i in range(30))

        def statuses(query=""):
            return [one["status"] for one in json.loads(self.ask(batch + query, client=client)[1])]

        await_that(lambda: self.cluster.is_settled() and set(statuses()) == {404, 421}, self.cluster.states)
        await_that(lambda: set(statuses("&read-copies=1")) == {404}, self.cluster.states)
        own, other = statuses().index(404), statuses().index(421)
        for method, path, status in (("GET", f"{other}?read-copies=1", 404), ("GET", other, 421),
                                     ("GET", f"{own}?read-copies=4", 400), ("PUT", f"{own}?write-copies=4", 400),
                                     ("GET", own, 404), ("PUT", f"{own}?write-copies=all", 204),
                                     ("DELETE", f"{own}?write-copies=1", 204)):
            self.assertEqual(self.ask(f"/v1/keys/{path}", method, client=client)[0], status, (method, path))
        slot = self.redis("CLUSTER", "KEYSLOT", str(own))
        self.assertGreater(samples(self.ask("/metrics")[1])[f'torc_slot_cpu_seconds_total{{slot="{slot}"}}'], 0)


class Progress(HttpTest):
    settings = ("--rdbcompression", "no")

    def progress(self, task):
        return json.loads(self.ask("/v1/status")[1])["progress"].get(task, {})

    def test_a_rewrite(self):
        client = Client(self.server.port, TIMEOUT_S)
        self.addCleanup(client.close)
        client.call("SETRANGE", "k", 20_000_000, "v")
        client.send(("BGREWRITEAOF",), ("INFO", "persistence"))
        client.read()
        self.assertRegex(client.read().decode(), "progress_rewrite:unit=keys,.*total=1,percent=")

    def test_a_copy_to_a_replica_that_does_not_read(self):
        self.redis("SETRANGE", "k", "40000000", "v")
        with socket.create_connection(("127.0.0.1", self.server.port), timeout=TIMEOUT_S) as replica:
            replica.sendall(b"PSYNC ? -1\r\n")
            await_that(lambda: "seconds_left" in self.progress("copy_out"), lambda: self.redis("INFO", "replication"))
            self.assertAlmostEqual(self.progress("copy_out")["total"], 40_000_000, delta=1000)
        await_that(lambda: not self.progress("copy_out"), lambda: self.redis("INFO", "replication"))

    def test_a_copy_from_a_primary_that_sends_a_quarter(self):
        with socket.create_server(("127.0.0.1", 0)) as listener:
            listener.settimeout(TIMEOUT_S)
            self.redis("REPLICAOF", "127.0.0.1", str(listener.getsockname()[1]))
            with listener.accept()[0] as primary:
                primary.sendall(b"+OK\r\n+OK\r\n+FULLRESYNC " + b"a" * 40 + b" 0\r\n$36\r\nREDIS0010")
                await_that(lambda: self.progress("copy_in").get("percent") == 25, lambda: self.redis("INFO", "replication"))


class SeveralShards(HttpTest):
    settings = ("--threads", "3")

    def test_each_shard_shows_its_share(self):
        text = self.ask("/metrics")[1]
        self.assertEqual(len(re.findall(r"^torc_shard_commands_total\{", text, re.M)), 3)


class Exporter(HttpTest):
    # What changes from one look to the next, or counts the looks.
    MOVES = re.compile(r"avg_ttl|cpu_|memory|mem_|allocator|uptime|start_time|commands_|latenc|net_|connect|clients|eventloop|"
                       r"slow|reads_proc|writes_proc|errors_total|error_replies|output_buffer|input_buffer")
    # Of the exporter itself, and of threads that there are none of.
    THEIR_OWN = re.compile(r"exporter|key_groups|target_scrape|io_threads|cmd=")

    def test_figures_are_those_of_redis_exporter(self):
        exporter = shutil.which("prometheus-redis-exporter")
        if exporter is None:
            self.skipTest("prometheus-redis-exporter is not installed")
        for i in range(20):
            self.redis("SET", f"key{i}", "value", "EX", "1000")
        self.redis("GET", "nothing")
        port = free_port()
        process = subprocess.Popen([exporter, "-redis.addr", f"redis://127.0.0.1:{self.server.port}",
                                    "-web.listen-address", f"127.0.0.1:{port}"], stderr=subprocess.DEVNULL)
        self.addCleanup(process.wait)
        self.addCleanup(process.terminate)
        theirs = {name: value for name, value in samples(self.scrape(port)).items() if name.startswith("redis_")}
        ours = samples(self.ask("/metrics")[1])
        self.assertGreater(len(theirs), 100)
        missing = [name for name in theirs if name not in ours and not self.THEIR_OWN.search(name)]
        self.assertEqual(missing, [])
        differing = {name: (value, ours[name]) for name, value in theirs.items()
                     if name in ours and value != ours[name] and not self.MOVES.search(name)}
        self.assertEqual(differing, {})
        self.assertEqual(ours['redis_commands_total{cmd="set"}'], 20)
        self.assertEqual(ours['redis_commands_latencies_usec_count{cmd="set"}'], 20)

    def scrape(self, port):
        deadline = time.monotonic() + TIMEOUT_S
        while True:
            try:
                client = http.client.HTTPConnection("127.0.0.1", port, timeout=TIMEOUT_S)
                client.request("GET", "/metrics", headers={"Connection": "close"})
                return client.getresponse().read().decode()
            except OSError:
                if time.monotonic() > deadline:
                    raise
                time.sleep(0.02)  # one step of a bounded poll


class Encrypted(HttpTest):
    @classmethod
    def setUpClass(cls):
        cls.made = Certificates()
        cls.addClassCleanup(shutil.rmtree, cls.made.folder)
        cls.settings = ("--tls-http", "yes", "--tls-cert-file", cls.made["server.crt"], "--tls-auth-clients", "no",
                        "--tls-key-file", cls.made["server.key"], "--tls-ca-cert-file", cls.made["ca.crt"])

    def client(self):
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
        context.check_hostname = False
        context.load_verify_locations(self.made["ca.crt"])
        client = http.client.HTTPSConnection("127.0.0.1", self.port, timeout=TIMEOUT_S, context=context)
        self.addCleanup(client.close)
        return client

    def test_metrics_over_tls(self):
        client = self.client()
        for _ in range(3):
            status, text = self.ask("/metrics", client=client)
            self.assertEqual((status, samples(text)["redis_up{}"]), (200, 1))


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

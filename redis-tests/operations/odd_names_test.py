#!/usr/bin/env python3
"""Whatever users have named things, and in a failover too, redis-py parses INFO and promtool parses /metrics.

odd_names_test.py --server PATH [unittest's arguments]
"""
import collections
import json
import os
import random
import re
import shutil
import subprocess
import sys
import tempfile
import unittest
import urllib.request

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from free_ports import free_port  # noqa: E402
from linked_case import LinkedCase  # noqa: E402
from replicas import Node, await_that  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
SEED = 114
PIECES = [b"\xff", b"\xc3", b"\xed\xa0\x80", b"\\xff", b"\r\n", b"\0", b"# Keyspace", b"db0", b"1",
          *(character.encode() for character in ':,=#"\\{}|* \n\t\x0b\x1c\x7f\x85\u2028a\u5e93\u4f59\U0001f600')]
PARSE_INFO = """import json, sys, redis
print(json.dumps(redis.Redis(port=int(sys.argv[1]), decode_responses=True).info("everything")))"""
# promtool has remarks on the style of these names. They are redis_exporter's, which dashboards and alerts ask for.
NAMES_OF_THE_EXPORTER = re.compile(r"redis_\w+ (metric names should not contain abbreviated units"
                                   r'|(non-)?counter metrics should (not )?have "_total" suffix)')


def odd_names(count):
    rng = random.Random(SEED)
    return [b"a" + piece + b"b" for piece in PIECES] + [b"".join(rng.choices(PIECES, k=rng.randint(1, 6))) for _ in range(count)]


def python_with_redis():
    for python in (sys.executable, "/usr/bin/python3"):
        if shutil.which(python) and subprocess.run([python, "-c", "import redis"], capture_output=True).returncode == 0:
            return python
    return None


class Named(LinkedCase):
    @staticmethod
    def offer(link, *commands):
        """Many names are refused, with errors that need not be UTF-8."""
        link.send(*commands, ("ECHO", "the end"))
        while link.reader.readline() != b"the end\r\n":
            pass

    def name_everything(self, port):
        link = self.link(port)
        link.call("HOTKEYS", "START", "METRICS", 2, "CPU", "NET")
        for name in odd_names(60):
            self.offer(link, ("EVAL", "return redis.error_reply(ARGV[1] .. ' x')", 0, name), ("CLIENT", "SETNAME", name), (name,),
                       ("CLIENT", "SETINFO", "LIB-NAME", name), ("ACL", "SETUSER", name), ("XADD", name, "*", name, name),
                       ("XGROUP", "CREATE", name, name, 0), ("POOL", "SET", name, "prefix", name), ("PUBLISH", name, name),
                       ("FUNCTION", "LOAD", b"#!lua name=" + name + b"\nredis.register_function('f', function() end)"),
                       ("MSET", *(word for number in range(12) for word in (b"%b:%d" % (name, number), "v"))),
                       *[("GET", name + b":1")] * 5)
        self.offer(link, ("FT.CREATE", b"in,dex=\xff:", "SCHEMA", b"a,b=c", "TEXT"))

    def check_info(self, port):
        text = self.link(port).call("INFO", "everything").decode()
        lines = [line for line in text.splitlines() if line and not line.startswith("# ")]
        self.assertEqual(text.splitlines(), text.split("\r\n")[:-1])
        names = collections.Counter(line.partition(":")[0] for line in lines)
        self.assertEqual([name for name, count in names.items() if count > 1], ["module"])
        for line in lines:
            value = line.split(":", 1)[1]
            if line.startswith("errorstat_"):
                self.assertRegex(value, r"^count=\d+$")
            if "," in value and "=" in value:
                self.assertRegex(value, r"^[^,=]+=[^,=]*(,[^,=]+=[^,=]*)*$")
        for line in text.partition("# Keyspace\r\n")[2].partition("\r\n# ")[0].split():
            self.assertRegex(line, r"^db\d+:keys=")
        with self.subTest("redis-py"):
            if (python := python_with_redis()) is None:
                self.skipTest("redis-py is not installed (Debian package: python3-redis)")
            parsed = json.loads(subprocess.run([python, "-c", PARSE_INFO, str(port)], stdout=subprocess.PIPE, check=True).stdout)
            self.assertNotIn("__raw__", parsed)
        return text

    def check_metrics(self, port):
        direct = urllib.request.build_opener(urllib.request.ProxyHandler({}))
        with direct.open(f"http://127.0.0.1:{port}/metrics", timeout=60) as reply:
            page = reply.read().decode()
        series = collections.Counter(line.rpartition(" ")[0] for line in page.splitlines() if not line.startswith("#"))
        self.assertEqual([name for name, count in series.items() if count > 1], [])
        with self.subTest("promtool"):
            if shutil.which("promtool") is None:
                self.skipTest("promtool is not installed (Debian package: prometheus)")
            said = subprocess.run(["promtool", "check", "metrics"], input=page.encode(), stdout=subprocess.PIPE,
                                  stderr=subprocess.STDOUT).stdout.decode()
            self.assertEqual([line for line in said.splitlines() if not NAMES_OF_THE_EXPORTER.fullmatch(line)], [])
        return page


class OneServer(Named):
    def test_info_and_metrics_are_parsed(self):
        folder = tempfile.TemporaryDirectory(suffix=",a=b,\u2028")
        self.addCleanup(folder.cleanup)
        http_port = free_port()
        node = Node(SERVER, "--threads", "2", "--http-port", str(http_port), "--maxmemory", "1gb", "--unixsocket",
                    os.path.join(folder.name, "socket"))
        node.config = [shutil.copy(os.devnull, os.path.join(folder.name, "torc.conf"))]
        self.addCleanup(node.end)
        node.start()
        self.name_everything(node.port)
        for name in (b"a,b", b"a,b", b"a=\xff,\n"):
            replica = self.link(node.port)
            replica.call("REPLCONF", "ip-address", name)
            replica.send(("PSYNC", "?", -1))
        await_that(lambda: node.info()["connected_slaves"] == "3", node.told)
        self.assertIn("errorstat_a\u5e93b:count=1", self.check_info(node.port))
        page = self.check_metrics(http_port)
        self.assertIn('redis_errors_total{err="a\u5e93b"} 1', page)
        self.assertIn('redis_errors_total{err="a\u4f59b"} 1', page)


class ThreeNodes(Named):
    def test_info_and_metrics_are_parsed_in_a_failover_too(self):
        lines = ("cluster-partitions 8", 'cluster-available-prefix "x,y=\\xff," "x # Keyspace"')
        cluster = StandaloneCluster(SERVER, lines=lines, threads=(1,))
        self.addCleanup(cluster.stop)
        node, http_port = cluster.nodes[0], free_port()
        node.options += ["--http-port", str(http_port)]
        cluster.start_placed()
        self.name_everything(node.standalone_port)
        for port in (node.port, node.standalone_port):
            self.check_info(port)
        self.check_metrics(http_port)
        for other in cluster.nodes[1:]:
            other.kill()
        link = self.link(node.standalone_port)

        def knows_no_keys():
            link.send(("INFO",))
            reply = link.read_item()
            return isinstance(reply, bytes) and b"\nkeyspace_unknown:1" in reply
        await_that(knows_no_keys, node.log, 60)
        self.assertEqual(link.call("INFO", "keyspace"), b"# Keyspace\r\n")
        self.check_info(node.standalone_port)
        self.check_metrics(http_port)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(warnings="ignore")

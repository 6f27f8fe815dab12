#!/usr/bin/env python3
"""utils/monitoring: its alerts fire when they should, and all that it asks for is in /metrics.

    monitoring_test.py --server PATH [unittest's arguments]
"""
import json
import os
import re
import shutil
import subprocess
import sys
import time
import unittest
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from cluster_under_test import Client, Cluster, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402

SERVER = ""
FOLDER = os.path.join(HERE, "..", "..", "utils", "monitoring")
MANUAL = os.path.join(HERE, "..", "..", "conf", "manual", "MONITORING.md")
TIMEOUT_S = 30
METRIC = re.compile(r"\b(?:redis|torc)_[a-z_]+\b")


def read(name):
    with open(os.path.join(FOLDER, name), encoding="utf-8") as file:
        return file.read()


def metrics(port):
    with urllib.request.urlopen(f"http://127.0.0.1:{port}/metrics", timeout=TIMEOUT_S) as reply:
        return set(re.findall(r"^(\w+)", reply.read().decode(), re.M))


class Monitoring(unittest.TestCase):
    def start(self, *settings):
        port = free_port()
        server = Server(SERVER, "--http-port", str(port), *settings)
        self.addCleanup(server.stop)
        return server, port

    def test_all_metrics_exist(self):
        wanted = set(METRIC.findall(read("torc.rules.yml")))
        self.assertGreater(len(wanted), 15)
        for panel in json.loads(read("grafana-dashboard.json"))["panels"]:
            for target in panel.get("targets", []):
                wanted |= set(METRIC.findall(target["expr"]))
        primary, port = self.start("--threads", "2", "--appendonly", "yes", "--maxmemory", "1gb", "--maxdisk", "1gb")
        _, replica_port = self.start("--replicaof", f"127.0.0.1 {primary.port}")
        cluster = Cluster(SERVER, count=1, lines=("cluster-available-prefix cart:",))
        self.addCleanup(cluster.stop)
        node_port = free_port()
        cluster.nodes[0].start("--http-port", str(node_port))
        cluster.wait_ok()
        node = Client(cluster.nodes[0].port)
        self.addCleanup(node.close)
        node.call("CONFIG", "SET", "cluster-slot-stats-enabled", "yes")
        node.call("GET", "key")
        # There are no figures of pools, types, prefixes and errors before there are any.
        client = Client(primary.port)
        self.addCleanup(client.close)
        client.call("POOL", "SET", "cache", "db", 1)
        client.call("MSET", *(word for number in range(1000) for word in (f"key:{number}", "value")))
        with self.assertRaises(ReplyError):
            client.call("GET")
        # A copy that nobody reads stays in progress. Without a tier there is a curve, too.
        stalled, stalled_port = self.start("--rdbcompression", "no", "--maxmemory", "1gb")
        idle_replica = Client(stalled.port)
        self.addCleanup(idle_replica.close)
        idle_replica.call("SETRANGE", "large", 40_000_000, "v")
        idle_replica.send(("PSYNC", "?", "-1"))
        deadline = time.monotonic() + TIMEOUT_S
        while missing := wanted - metrics(port) - metrics(replica_port) - metrics(node_port) - metrics(stalled_port):
            self.assertLess(time.monotonic(), deadline, missing)
            time.sleep(0.1)  # one step of a bounded poll: the replica may not be there yet

    def test_alerts_fire_when_they_should(self):
        if shutil.which("promtool") is None:
            self.skipTest("promtool is not installed (Debian package: prometheus)")
        result = subprocess.run(["promtool", "test", "rules", "torc.rules_test.yml"], cwd=FOLDER, capture_output=True,
                                text=True, timeout=4 * TIMEOUT_S, check=False)
        self.assertEqual(result.returncode, 0, result.stdout + result.stderr)

    def test_the_page_says_what_to_do_for_each_alert(self):
        alerts = re.findall(r"alert: (\w+)", read("torc.rules.yml"))
        self.assertEqual(re.findall(r"^\| `(Torc\w+)`", read(MANUAL), re.M), alerts)
        tested = read("torc.rules_test.yml")
        self.assertEqual([name for name in alerts if not re.search(rf"alertname: {name}\n\s+exp_alerts", tested)], [])


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

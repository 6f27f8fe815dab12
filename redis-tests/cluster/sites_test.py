#!/usr/bin/env python3
"""A cluster over data centres that are 80 ms apart, give or take a quarter. It prints what it measures. Needs network namespaces.

sites_test.py --server PATH [--steady SECONDS] [--partitions COUNT] [unittest's arguments]

--steady: for how long no leader may change under a load (5). --partitions: of each cluster (16).
"""
import contextlib
import json
import math
import os
import random
import statistics
import sys
import threading
import time
import unittest

import cluster_test
from cluster_under_test import ADDRESSES, Client, Cluster, ReplyError
from distant_hosts import DistantHosts
from network_hosts import run_in_own_network
from paced_load import leader_ports
from probes import recovery_plan
from server_under_test import take_flags

ROUND_TRIP_MS = 80
STEADY_S = 5
PARTITIONS = 16
ROLES = {"w": "witness", "r": "reader"}


class Writer(threading.Thread):
    """Writes new keys through one node, and notes which were acknowledged."""

    def __init__(self, port):
        super().__init__(daemon=True)
        self.port, self.keys, self.errors, self.is_over = port, [], [], threading.Event()

    def run(self):
        link = None
        for i in range(1_000_000):
            if self.is_over.wait(0.02):
                break
            try:
                link = link or Client(self.port, 10)
                link.call("SET", f"{self.port}:{i}", i)
                self.keys.append(f"{self.port}:{i}")
            except (OSError, ReplyError) as error:
                self.errors.append(error)
                link = link and link.close()
        if link:
            link.close()


class Sites(cluster_test.ClusterTest):
    """`sites` has a letter for each node. Site a leads, and after it b."""
    sites = "abc"
    lines = ()

    def setUp(self):
        self.hosts = DistantHosts(self.sites, ROUND_TRIP_MS / 1000, 0.25)
        self.addCleanup(self.hosts.close)
        lines = [f"cluster-partitions {PARTITIONS}", "cluster-leader-zones a b", *self.lines]
        self.cluster = Cluster(cluster_test.SERVER, len(self.sites), lines, (2, 1), hosts=self.hosts)
        self.addCleanup(self.cluster.stop)
        self.nodes, self.writers = self.cluster.nodes, []
        for i, (node, site) in enumerate(zip(self.nodes, self.sites)):
            node.standalone_port = 1000 + i
            ADDRESSES[node.standalone_port] = self.hosts.address(i)
            node.options += ["--cluster-zone", site, "--cluster-node-role", ROLES.get(site, "full"),
                             "--standalone-port", str(node.standalone_port)]
        began = time.monotonic()
        self.cluster.start()
        self.cluster.wait_ok()
        self.await_whole()
        self.tell(f"ready after {time.monotonic() - began:.1f} s")

    @staticmethod
    def tell(text):
        print(f"\n  {text}", end=" ", flush=True)

    def await_leaders(self, site):
        ports = [node.port for node, own in zip(self.nodes, self.sites) if own == site]
        link = self.link(ports[0])
        self.until(lambda: set(leader_ports(link)) <= set(ports), 120, self.cluster.logs)

    def await_whole(self):
        self.await_leaders("a")
        wanted = {"cluster_ready": "1", "cluster_health": "safe", "cluster_partitions_moving": "0"}
        self.until(lambda: all({**wanted, "cluster_node_role": ROLES.get(site, "full")}.items() <= node.figures().items()
                               for node, site in zip(self.nodes, self.sites)), 120, self.cluster.states)
        self.wait_for_copies()

    def time_ms(self, what, node, command, quorum=()):
        """The median at the node's standalone port, over 21 keys."""
        link, took = self.link(node.standalone_port), []
        if quorum:
            link.call("CLIENT", "QUORUM", *quorum)
        for i in range(21):
            began = time.monotonic()
            self.assertIsNotNone(link.call(*command.format(i).split()))
            took.append((time.monotonic() - began) * 1000)
        self.tell(f"{what}: median {statistics.median(took):.1f} ms, at most {max(took):.1f}")
        return statistics.median(took)

    def start_writers(self, nodes):
        self.writers = [Writer(node.standalone_port) for node in nodes]
        for writer in self.writers:
            self.addCleanup(writer.is_over.set)
            writer.start()
        self.until(lambda: all(len(writer.keys) > 2 for writer in self.writers), 30, self.cluster.logs)

    def check_written(self, node):
        link = self.link(node.standalone_port)
        for writer in self.writers:
            writer.is_over.set()
            writer.join()
            link.send(*(("GET", key) for key in writer.keys))
            self.assertEqual([key for key in writer.keys if link.read() != key.split(":")[1].encode()], [])

    def lose_first_site(self):
        self.start_writers(self.nodes[:2])
        self.hosts.slow_down("a", math.inf)
        self.nodes[0].kill()
        began = time.monotonic()
        link = self.link(self.nodes[1].port)
        self.until(lambda: not {None, self.nodes[0].port} & set(leader_ports(link)), 60, self.cluster.logs)
        self.tell(f"all is led elsewhere {time.monotonic() - began:.1f} s after the site fell silent")
        self.await_leaders("b")
        count = len(self.writers[1].keys)
        self.until(lambda: len(self.writers[1].keys) > count + 10, 30, self.cluster.logs)
        self.hosts.slow_down("a", 0)
        self.nodes[0].start()
        self.cluster.wait_ok()
        self.await_whole()
        self.check_written(self.nodes[0])

    def elections(self):
        return sum(int(node.figures()["cluster_stats_elections_won"]) for node in self.nodes)


class ThreeSites(Sites):
    lines = ("cluster-available-prefix cart:",)

    def test_round_trips_of_commands_and_the_loss_of_a_site(self):
        first, second, _ = self.nodes
        # The first pings meet nodes that are busy starting.
        self.until(lambda: abs(int(first.figures()["cluster_round_trip_ms"]) - ROUND_TRIP_MS) <= ROUND_TRIP_MS * 0.75,
                   30, self.cluster.states)
        trips = [self.time_ms("strong write, leaders' site", first, "SET k{} 1"),
                 self.time_ms("strong read, leaders' site", first, "GET k{}"),
                 self.time_ms("strong read, other site", second, "GET k{}"),
                 self.time_ms("nearest read, other site", second, "GET k{}", ("R", "nearest")),
                 self.time_ms("available write at W 1, other site", second, "SET cart:{} 1", ("W", 1))]
        self.assertEqual([round(ms / ROUND_TRIP_MS) for ms in trips], [1, 0, 1, 0, 0])
        self.lose_first_site()

    def test_jitter_causes_no_failover(self):
        elections, logs = self.elections(), [len(node.log()) for node in self.nodes]
        self.start_writers(self.nodes)
        time.sleep(STEADY_S)  # the time that is measured
        self.check_written(self.nodes[0])
        self.tell(f"{sum(len(writer.keys) for writer in self.writers)} writes in {STEADY_S} s")
        self.assertEqual(self.elections(), elections, self.cluster.logs())
        self.assertEqual([writer.errors for writer in self.writers], [[]] * 3)
        for node, seen in zip(self.nodes, logs):
            self.assertNotIn("out of reach", node.log()[seen:])

    def test_a_slow_site_leaves_the_lead_and_takes_it_back(self):
        self.start_writers(self.nodes[:2])
        self.hosts.slow_down("a", 0.35)
        began = time.monotonic()
        self.await_leaders("b")
        self.tell(f"the next site leads after {time.monotonic() - began:.1f} s")
        self.until(lambda: "leaves the lead to them" in self.nodes[0].log(), 60, self.cluster.logs)
        self.assertLess(self.time_ms("strong write there", self.nodes[1], "SET k{} 1"), 1.5 * ROUND_TRIP_MS)
        self.hosts.slow_down("a", 0)
        self.await_whole()
        self.check_written(self.nodes[0])

    def test_frames_between_sites_are_compressed(self):
        link, rng, carried = self.link(self.nodes[0].standalone_port), random.Random(1), {}
        link.call("CLIENT", "QUORUM", "W", "all")
        documents = [json.dumps([{"id": rng.randrange(10**6), "price": rng.randrange(10**4) / 100, "currency": "EUR",
                                  "state": rng.choice(["open", "paid", "sent"])} for _ in range(15)]) for _ in range(2000)]
        for setting in ("far", "no"):
            link.call("CONFIG", "SET", "cluster-bus-compression", setting)
            self.time_ms("strong write", self.nodes[0], "SET k{} 1")
            before = self.hosts.carried_bytes.value
            link.send(*(("SET", f"{setting}:{i}", document) for i, document in enumerate(documents)))
            self.assertEqual({link.read() for _ in documents}, {"OK"})
            carried[setting] = self.hosts.carried_bytes.value - before
        self.tell(f"bytes between the sites for 2,000 JSON texts of 1 KB: {carried}")
        self.assertLess(carried["far"], carried["no"] / 2)
        self.assertEqual(self.nodes[2].call("QUORUM", "far:7", "R", "session", "GET", "far:7").decode(), documents[7])


class TwoSitesAndWitness(Sites):
    sites = "abw"
    lines = ("cluster-copies 2",)

    def test_the_loss_of_a_site(self):
        self.lose_first_site()
        with self.assertRaisesRegex(ReplyError, "^MOVED "):
            self.nodes[2].call("QUORUM", "k", "R", "eventual", "GET", "k")


class Readers(Sites):
    sites = "aaarr"

    def confirm_recovery(self):
        _, command = recovery_plan(self.nodes[3])
        with contextlib.suppress(ReplyError):  # another group has been found down since
            return command is not None and self.nodes[3].call(*command) == "OK"

    def test_they_read_in_their_site_and_can_take_over(self):
        self.assertLess(self.time_ms("write at W all", self.nodes[0], "SET k{} 1", ("W", "all")), ROUND_TRIP_MS / 2)
        for node in self.nodes[3:]:
            self.time_ms("nearest read with MAXAGE 0", node, "GET k{}", ("R", "nearest", "MAXAGE", 0))
            self.assertLess(self.time_ms("nearest read", node, "GET k{}", ("R", "nearest")), ROUND_TRIP_MS / 2)
        self.nodes[3].kill()
        self.time_ms("nearest read without the other reader", self.nodes[4], "GET k{}", ("R", "nearest"))
        self.nodes[3].start()
        self.cluster.wait_ok()
        self.await_whole()

        for node in self.nodes[:3]:
            node.kill()
        self.time_ms("nearest read without the other site", self.nodes[3], "GET k{}", ("R", "nearest"))
        self.until(lambda: self.nodes[3].figures()["cluster_partitions_down"] == str(PARTITIONS), 60, self.cluster.logs)
        self.until(self.confirm_recovery, 60, self.cluster.logs)
        self.await_leaders("r")
        self.cluster.wait_ok()
        self.until(lambda: self.nodes[4].figures()["cluster_node_role"] == "full", 60, self.cluster.logs)
        self.time_ms("after the recovery", self.nodes[4], "SET k{} 2 GET")


if __name__ == "__main__":
    if not os.path.exists("/dev/net/tun") or not run_in_own_network():
        print("no network namespaces or TUN devices here")
        sys.exit(77)
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    STEADY_S = int((take_flags(sys.argv, "--steady") or [STEADY_S])[0])
    PARTITIONS = int((take_flags(sys.argv, "--partitions") or [PARTITIONS])[0])
    unittest.main(verbosity=2)

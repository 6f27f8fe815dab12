#!/usr/bin/env python3
"""Clients and job queues that ask Sentinel for the primary go on by themselves when it is killed.

sentinel_clients_test.py --server PATH [--peer redis-server]

Each program beside this file gets the Sentinels' ports in TORC_TEST_PORTS, and increments the key `count:NAME` again and again,
the job queues through a job. None handles a failover itself. With TORC_TEST_AUTHORITY, a file of certificates, they speak TLS.
"""
import contextlib
import os
import shutil
import signal
import subprocess
import sys
import time
import types

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, ".."), os.path.join(HERE, "..", "..", "support")]
import replicas  # noqa: E402
from certificates import Certificates  # noqa: E402
from cluster_under_test import Client  # noqa: E402
from free_ports import free_port  # noqa: E402
from libraries import LibraryTest, modules, need_modules  # noqa: E402
from replicas import await_that, run_tests  # noqa: E402
from sentinels import SupervisedTest  # noqa: E402
from standalone_cluster import SentinelCluster  # noqa: E402

NAMES = ("ioredis", "node-redis", "redis-py", "celery", "redis-rb", "sidekiq")


def counts(node):
    return [int(count or 0) for count in node.ask("MGET", *(f"count:{name}" for name in NAMES))]


class TlsCluster(SentinelCluster):
    """Its ports have twins with TLS."""

    def add(self, port=None):
        node = super().add(port)
        node.sentinel_tls_port = free_port()
        node.options += ["--sentinel-tls-port", str(node.sentinel_tls_port), "--standalone-tls-port", str(free_port()),
                         "--tls-port", str(free_port())]
        return node


class Clients(SupervisedTest, LibraryTest):
    down_after_ms = 5000
    failover_timeout_ms = 60000

    def start_programs(self, ports, **variables):
        need_modules()
        python, ruby = self.python_with("celery", "python3-celery"), self.ruby_with("redis", "sidekiq")
        environment = dict(os.environ, NODE_PATH=modules(), C_FORCE_ROOT="1", TORC_TEST_PORTS=",".join(map(str, ports)),
                           **variables)
        for command in (["node", "counting.js"], ["node", "counting_node_redis.js"],
                        [python, "counting.py"], [ruby, "counting.rb"],
                        [python, "-m", "celery", "--quiet", "--app", "counting", "worker", "--concurrency", "1",
                         "--loglevel", "FATAL"],
                        ["sidekiq", "--require", "./counting.rb", "--concurrency", "1"]):
            program = subprocess.Popen(command, cwd=HERE, env=environment, start_new_session=True)
            self.addCleanup(program.wait)
            self.addCleanup(os.killpg, program.pid, signal.SIGKILL)

    def test_all_go_on_with_another_node_of_a_cluster(self):
        self.check_cluster(lambda node: node.standalone_port)

    def test_all_go_on_by_a_clusters_sentinel_ports(self):
        self.check_cluster(lambda node: node.sentinel_port)

    def test_all_go_on_by_a_clusters_sentinel_ports_with_tls(self):
        files = Certificates()
        self.addCleanup(shutil.rmtree, files.folder)
        lines = (f"tls-cert-file {files['server.crt']}", f"tls-key-file {files['server.key']}", "tls-auth-clients no")
        self.check_cluster(lambda node: node.sentinel_tls_port, TlsCluster, lines, TORC_TEST_AUTHORITY=files["ca.crt"])

    def check_cluster(self, sentinel_port_of, cluster_type=SentinelCluster, lines=(), **variables):
        cluster = cluster_type(replicas.SERVER, lines=("cluster-partitions 64", "sentinel-master-names cache", *lines))
        self.addCleanup(cluster.stop)
        cluster.start_placed()
        self.start_programs(map(sentinel_port_of, cluster.nodes), **variables)
        for _ in range(2):
            with contextlib.closing(Client(cluster.nodes[0].standalone_port)) as link:
                port = int(link.call("SENTINEL", "get-master-addr-by-name", "cache")[1])
            master, other = sorted(cluster.nodes, key=lambda node: node.standalone_port != port)[:2]
            with contextlib.closing(Client(other.standalone_port, 30)) as link:
                node = types.SimpleNamespace(ask=link.call)
                self.await_progress(node)
                master.kill()
                killed = time.monotonic()
                self.await_progress(node)
                print(f"all go on after {time.monotonic() - killed:.1f} s")
            master.start()
            cluster.wait_ok()
            cluster.wait_placed()

    @staticmethod
    def await_progress(node):
        before = counts(node)
        await_that(lambda: all(now > then + 5 for now, then in zip(counts(node), before)),
                   lambda: f"{before}, {counts(node)}", 120)

    def test_all_go_on_with_the_new_primary(self):
        (primary, *others), sentinels = self.supervised()
        self.start_programs(link.socket.getpeername()[1] for link in sentinels)
        await_that(lambda: min(counts(others[0])) > 5, lambda: f"{NAMES}: {counts(primary)}", 120)
        primary.kill()
        killed = time.monotonic()
        await_that(lambda: any(node.info()["role"] == "master" for node in others), others[0].told, 180)
        promoted = time.monotonic()
        new = next(node for node in others if node.info()["role"] == "master")
        self.await_progress(new)
        print(f"a new primary after {promoted - killed:.1f} s, all go on after {time.monotonic() - killed:.1f} s")


if __name__ == "__main__":
    run_tests(sys.argv[:])

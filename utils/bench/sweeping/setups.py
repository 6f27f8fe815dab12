"""The servers that a sweep compares, started for one set-up."""
import contextlib
import os
import ssl
import tempfile
import time
from collections.abc import Sequence
from dataclasses import dataclass, field

from cluster_under_test import Client
from drop_in import CACHE, ONE, wait_for
from free_ports import free_port
from standalone_cluster import StandaloneCluster
from suite.cpu_time import process_cpu_ns
from suite.process import REDIS_STYLE, Server
from suite.tls import make_certificate

from .link import TIMEOUT_S, Link

OURS = "Torc"
THREADS = {"single": 1, "threads": 4}
CLUSTERS: dict[str, Sequence[str]] = {"whole": ONE, "spread": (), "cache": CACHE}
REST_WAIT_S = 0.2
_TLS = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
_TLS.check_hostname, _TLS.verify_mode = False, ssl.CERT_NONE  # the certificate is made for the run


@dataclass
class Target:
    """A server, a server with its replica, or a cluster."""
    name: str
    pids: list[int]
    ports: list[int]
    tls_ports: list[int] = field(default_factory=list)
    cluster_ports: list[int] = field(default_factory=list)  # those for cluster clients

    def connect(self, lane: int, with_tls: bool = False) -> Link:
        node = lane % len(self.ports)
        return Link(self.tls_ports[node], _TLS) if with_tls else Link(self.ports[node])

    def call(self, *words: object) -> list:
        with contextlib.closing(Client(self.ports[0], TIMEOUT_S)) as client:
            return client.call(*words)

    def cpu_ns(self) -> int:
        """The kernel books a thread's time when it stops running, so this first waits until none runs."""
        end = time.monotonic() + REST_WAIT_S
        while any(_is_running(pid, task) for pid, task in self._tasks()) and time.monotonic() < end:
            time.sleep(0.0001)  # one step of a bounded poll
        return sum(map(process_cpu_ns, self.pids))

    def pin(self, cores: set[int]) -> None:
        for _, task in self._tasks():
            os.sched_setaffinity(task, cores)

    def _tasks(self) -> list[tuple[int, int]]:
        return [(pid, int(task)) for pid in self.pids for task in os.listdir(f"/proc/{pid}/task")]


def _is_running(pid: int, task: int) -> bool:
    try:
        with open(f"/proc/{pid}/task/{task}/stat", "rb", buffering=0) as file:
            return file.read(128).rpartition(b") ")[2].startswith(b"R")
    except OSError:
        return False


class Launcher(contextlib.ExitStack):
    """Starts servers, and ends them on exit."""

    def __init__(self, with_tls: bool = False) -> None:
        super().__init__()
        self._certificate = make_certificate(self.enter_context(tempfile.TemporaryDirectory())) if with_tls else ""

    def server(self, name: str, binary: str, arguments: str = "") -> Target:
        tls_ports = [free_port()] if self._certificate else []
        if tls_ports:
            arguments += f" --tls-port {tls_ports[0]} {self._certificate}"
        server = self.enter_context(Server(name, binary, REDIS_STYLE, arguments, ready_s=TIMEOUT_S))
        return Target(name, [server.pid], [server.port], tls_ports)

    def pair(self, name: str, binary: str) -> Target:
        # A replica that falls behind large writes must not be dropped for it.
        primary = self.server(name, binary, "--repl-diskless-sync-delay 0 --client-output-buffer-limit 'replica 0 0 0'")
        replica = self.server(name, binary, f"--replicaof 127.0.0.1 {primary.ports[0]}")
        wait_for(lambda: b"master_link_status:up" in replica.call("INFO"), "The replica")
        primary.pids += replica.pids
        return primary

    def cluster(self, binary: str, lines: Sequence[str], arguments: str = "", node_count: int = 3) -> Target:
        # The clusters of tests turn compression off; a sweep measures the default.
        cluster = StandaloneCluster(binary, node_count, ("value-compression auto", *lines), threads=(1,))
        self.callback(cluster.stop)
        tls_ports = {node: free_port() for node in cluster.nodes if self._certificate}
        for node, port in tls_ports.items():
            node.options += f"--tls-port {free_port()} --standalone-tls-port {port} {self._certificate}".split()
        cluster.start_placed(*arguments.split())
        # A single partition's leader comes first, so that it has the same share of the connections in every run.
        leader_port = cluster.nodes[0].call("CLUSTER", "SLOTS")[0][2][1]
        nodes = sorted(cluster.nodes, key=lambda node: node.port != leader_port)
        return Target(OURS, [node.process.pid for node in nodes], [node.standalone_port for node in nodes],
                      [tls_ports[node] for node in nodes if tls_ports], [node.port for node in nodes])

    def setup(self, name: str, ours: str, arguments: str, peers: dict[str, str]) -> list[Target]:
        """Torc comes first. A cluster has only the first peer, with a replica."""
        if name in CLUSTERS:
            pairs = [self.pair(peer + " with a replica", binary) for peer, binary in list(peers.items())[:1]]
            return [self.cluster(ours, CLUSTERS[name], arguments), *pairs]
        targets = [self.server(OURS, ours, f"--threads {THREADS[name]} {arguments}"),
                   *(self.server(*peer) for peer in peers.items())]
        cores = os.sched_getaffinity(0)
        if len(cores) > THREADS[name]:
            for target in targets:
                target.pin(cores - {min(cores)})
            os.sched_setaffinity(0, {min(cores)})
            self.callback(os.sched_setaffinity, 0, cores)
        return targets

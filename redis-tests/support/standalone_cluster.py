"""A cluster whose nodes have a standalone port, and HAProxy with conf/haproxy.cfg in front of it."""
import os
import random
import re
import shutil
import subprocess
import threading
import time

from cluster_under_test import ADDRESSES, Client, Cluster, ReplyError
from free_ports import free_port
from probes import open_probes, says_yes

HAPROXY_CONFIG = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "conf", "haproxy.cfg")


def find_haproxy():
    return shutil.which("haproxy", path=os.environ.get("PATH", "") + ":/usr/sbin")


class StandaloneCluster(Cluster):
    def __init__(self, binary, count=3, lines=("cluster-partitions 64",), threads=(1, 2, 3), hosts=None):
        self.proxy = None
        self.port = None
        super().__init__(binary, count, lines, threads, hosts=hosts)

    def add(self, port=None):
        node = super().add(port)
        node.standalone_port = free_port()
        node.options += ["--standalone-port", str(node.standalone_port)]
        if self.hosts is not None:
            ADDRESSES[node.standalone_port] = ADDRESSES[node.port]
        return node

    def open_probes(self):
        """Before the start, if there is to be a proxy."""
        for node in self.nodes:
            open_probes(node)

    def start_proxy(self, count=3, server_options=""):
        """Returns its port. Only addresses and `server_options` differ from the shipped file. Clients reach the first `count`
        nodes."""
        end = time.monotonic() + 60
        while not all(says_yes(node, "/servez") for node in self.nodes[:count]):
            if time.monotonic() > end:
                raise TimeoutError("the nodes do not serve\n" + self.logs())
            time.sleep(0.05)  # one step of a bounded poll
        self.port = free_port()
        ports = {6379: self.port}
        for i in range(3):
            ports.update({8001 + i: self.nodes[i % count].standalone_port, 10001 + i: self.nodes[i % count].http_port})
        with open(HAPROXY_CONFIG, encoding="utf-8") as file:
            text = re.sub(r"\b\d{4,5}\b", lambda found: str(ports.get(int(found[0]), found[0])), file.read())
        text = text.replace("default-server check", f"default-server {server_options} check")
        config = os.path.join(self.folder, "haproxy.cfg")
        with open(config, "w", encoding="utf-8") as file:
            file.write(text)
        with open(os.path.join(self.folder, "haproxy.log"), "wb") as log:
            self.proxy = subprocess.Popen([find_haproxy(), "-db", "-f", config], stdout=log, stderr=log)
        end = time.monotonic() + 20
        while not answers(self.port):
            if time.monotonic() > end or self.proxy.poll() is not None:
                raise TimeoutError("HAProxy does not come up")
            time.sleep(0.01)  # one step of a bounded poll
        return self.port

    def stop(self, keep=False):
        if self.proxy is not None:
            self.proxy.kill()
            self.proxy.wait()
        super().stop(keep)


class SentinelCluster(StandaloneCluster):
    """Its nodes have a sentinel-port too."""

    def add(self, port=None):
        node = super().add(port)
        node.sentinel_port = free_port()
        node.options += ["--sentinel-port", str(node.sentinel_port)]
        return node


class BalancedCluster(StandaloneCluster):
    """Started, behind its proxy, and with the face of server_under_test.Server."""

    def __init__(self, binary, count=3):
        super().__init__(binary)
        try:
            self.open_probes()
            self.start_placed()
            self.start_proxy(count)
        except BaseException:
            self.stop()
            raise

    @property
    def process(self):
        """One that has ended, if any has."""
        return max((node.process for node in self.nodes), key=lambda process: process.poll() is not None)


class StruckCluster(BalancedCluster):
    """Its third node leads a third of the keys, and is killed and returns again and again. It has no clients: whether a
    library sends a command again after it has lost its connection is that library's choice."""

    def __init__(self, binary):
        self.is_over = threading.Event()
        self.kills = 0
        self.striker = None
        super().__init__(binary, 2)
        self.striker = threading.Thread(target=self.strike)
        self.striker.start()

    def strike(self):
        node = self.nodes[2]
        while not self.is_over.wait(random.uniform(0.05, 0.5)):
            node.kill()
            self.kills += 1
            self.is_over.wait(1)
            node.start()
            self.wait_ok()
            self.wait_placed()

    @property
    def process(self):
        return max((node.process for node in self.nodes[:2]), key=lambda process: process.poll() is not None)

    def stop(self, keep=False):
        self.is_over.set()
        if self.striker is not None:
            self.striker.join()
        super().stop(keep)


def answers(port):
    try:
        client = Client(port)
        try:
            return client.call("PING") == "PONG"
        finally:
            client.close()
    except (OSError, ReplyError):
        return False

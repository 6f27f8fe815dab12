"""Servers that start from the files in conf/, with only their ports and folders changed."""
import os

from cluster_under_test import Client
from free_ports import free_port
from server_under_test import Server
from standalone_cluster import StandaloneCluster

CONF = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "conf")
CLUSTER_FILES = ("cluster.conf", "cache.conf", "webapp.conf")
FILES = ("torc.conf", *CLUSTER_FILES)


class ShippedCluster(StandaloneCluster):
    """Started, and with the face of server_under_test.Server: `port` is the standalone port of its second node."""

    def __init__(self, binary, file, *lines, threads=(1, 2, 1)):
        super().__init__(binary, lines=(), threads=threads)
        with open(self.config, "w", encoding="utf-8") as config:
            config.write(f"include {os.path.abspath(os.path.join(CONF, file))}\n")
            config.writelines(line + "\n" for line in lines)
        try:
            self.start_placed()
        except BaseException:
            self.stop()
            raise
        self.port = self.nodes[1].standalone_port

    def add(self, port=None):
        node = super().add(port)
        node.http_port = free_port()
        node.options += ["--http-port", str(node.http_port)]
        return node

    def start(self, *options):
        founders = [f"127.0.0.1:{node.port}" for node in self.nodes]
        for node in self.nodes:
            node.options += ["--cluster-nodes", *founders]
        super().start(*options)

    @property
    def process(self):
        return self.nodes[1].process


def shipped(binary, file, *lines):
    if file in CLUSTER_FILES:
        return ShippedCluster(binary, file, *lines)
    words = [word for line in lines for word in f"--{line}".split()]
    return Server(binary, *words, config=os.path.abspath(os.path.join(CONF, file)))


def replies(link: Client, *commands):
    """Of one pipeline; errors are among them."""
    link.send(*commands)
    return [link.read_item() for _ in commands]

"""Servers and clusters for the tests of pools."""
import os
import tempfile

from linked_case import LinkedCase
from replicas import Node
from standalone_cluster import StandaloneCluster


def pools_of(link):
    """INFO pools, by name."""
    pools = {}
    for line in link.call("INFO", "pools").decode().splitlines():
        if line.startswith("pool_"):
            name, figures = line[len("pool_"):].split(":", 1)
            pairs = (figure.split("=") for figure in figures.split(","))
            pools[name] = {key: value if key == "policy" else int(value) for key, value in pairs}
    return pools


def rules_of(link):
    return [b" ".join(words).decode() for words in link.call("POOL", "LIST")]


def write(link, prefix, numbers, size=1000, *options):
    numbers = list(numbers)
    for start in range(0, len(numbers), 100):
        batch = numbers[start:start + 100]
        link.send(*(("SET", f"{prefix}{number}", os.urandom(size), *options) for number in batch))
        for _ in batch:
            link.read()


def count_of(link, prefix, numbers):
    keys = [f"{prefix}{number}" for number in numbers]
    return sum(link.call("EXISTS", *keys[start:start + 500]) for start in range(0, len(keys), 500))


class PoolCase(LinkedCase):
    server = "torc-server"

    def single(self, *lines):
        """A server with a config file of these lines; set_lines rewrites it."""
        node = Node(self.server)
        self.addCleanup(node.end)
        handle, path = tempfile.mkstemp(dir=node.directory)
        os.close(handle)
        node.config = [path]
        self.set_lines(node, *lines)
        node.start()
        return node

    @staticmethod
    def set_lines(node, *lines):
        with open(node.config[0], "w", encoding="utf-8") as file:
            file.write("\n".join(lines) + "\n")

    def start_cluster(self, *lines):
        """Returns the standalone ports."""
        self.cluster = StandaloneCluster(self.server, lines=("cluster-partitions 16", *lines), threads=(1, 2, 1))
        self.addCleanup(self.cluster.stop)
        self.cluster.start_placed()
        return [node.standalone_port for node in self.cluster.nodes]

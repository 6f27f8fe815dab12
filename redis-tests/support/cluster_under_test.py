"""A cluster of server processes on loopback, for the tests that are written in Python."""
import os
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from free_ports import node_port

# Holds the version back. Earlier releases do not know this flag.


class ReplyError(Exception):
    """An error that the server replied."""


ADDRESSES = {}  # of nodes that are not on this host, by port


def encoded(*commands):
    out = bytearray()
    for words in commands:
        out += b"*%d\r\n" % len(words)
        for word in words:
            word = word if isinstance(word, bytes) else str(word).encode()
            out += b"$%d\r\n%s\r\n" % (len(word), word)
    return out


class Client:
    """One connection that speaks RESP2, and of RESP3 nulls, maps and pushes; commands in, replies as Python values out."""

    def __init__(self, port, timeout_s=5):
        self.socket = socket.create_connection((ADDRESSES.get(port, "127.0.0.1"), port), timeout=timeout_s)
        self.reader = self.socket.makefile("rb")

    def send(self, *commands):
        self.socket.sendall(encoded(*commands))

    def read(self):
        line = self.reader.readline()
        if not line.endswith(b"\r\n"):
            raise ConnectionError("the server closed the connection")
        kind, rest = line[:1], line[1:-2]
        if kind == b"-":
            raise ReplyError(rest.decode())
        if kind == b":":
            return int(rest)
        if kind == b"$":
            if rest == b"-1":
                return None
            data = self.reader.read(int(rest) + 2)
            if len(data) != int(rest) + 2:
                raise ConnectionError("the server closed the connection")
            return data[:-2]
        if kind in b"*>%":
            return None if rest == b"-1" else [self.read_item() for _ in range(int(rest) * (2 if kind == b"%" else 1))]
        if kind == b"_":
            return None
        return rest.decode()

    def read_item(self):
        try:
            return self.read()
        except ReplyError as error:
            return error

    def call(self, *words):
        self.send(words)
        return self.read()

    def transact(self, *commands):
        """EXEC's reply, which may be an error."""
        self.send(("MULTI",), *commands, ("EXEC",))
        return [self.read_item() for _ in range(len(commands) + 2)][-1]

    def close(self):
        self.reader.close()
        self.socket.close()


class Node:
    def __init__(self, binary, port, folder, config, threads, enter=()):
        self.binary, self.port, self.folder, self.config, self.threads = binary, port, folder, config, threads
        self.enter = enter  # what brings a command to the node's host
        self.environment = {}  # what it has besides the test's own
        self.options = []  # of every start
        self.process = None
        os.makedirs(folder, exist_ok=True)

    def start(self, *options):
        with open(os.path.join(self.folder, "log"), "ab") as log:
            self.process = subprocess.Popen([*self.enter, self.binary, self.config, "--port", str(self.port), "--dir", self.folder,
                                             "--threads", str(self.threads), *self.options, *options],
                                            stdout=log, stderr=subprocess.STDOUT, cwd=self.folder,
                                            env={**os.environ, **self.environment})

    def kill(self, how=signal.SIGKILL):
        if self.process is not None and self.process.poll() is None:
            self.process.send_signal(how)
            self.process.wait(20)
        self.process = None

    def call(self, *words):
        """One command, on a connection of its own."""
        client = Client(self.port, 60)
        try:
            return client.call(*words)
        finally:
            client.close()

    def figures(self, *words):
        """The lines of CLUSTER INFO, or of another command that has such, by name."""
        lines = self.call(*(words or ("CLUSTER", "INFO"))).decode().splitlines()
        return dict(line.split(":", 1) for line in lines if ":" in line)

    def wipe(self):
        shutil.rmtree(os.path.join(self.folder, "clusterdir"), ignore_errors=True)

    def log(self):
        with open(os.path.join(self.folder, "log"), encoding="utf-8", errors="replace") as file:
            return file.read()


class Cluster:
    """All nodes have the same file; each has a port and a folder of its own, and as many threads as its place in
    `threads` says. With `hosts` (network_hosts.py) each is on one of its own.
    """

    def __init__(self, binary, count=3, lines=(), threads=(1, 2, 4), has_list=True, hosts=None):
        self.folder = tempfile.mkdtemp(prefix="torc-cluster-", dir=os.environ.get("TORC_TEST_FOLDER"))
        ports = [node_port() for _ in range(count)]
        config = os.path.join(self.folder, "cluster.conf")
        with open(config, "w", encoding="utf-8") as file:
            # Tests fill memory with runs of one byte, which would pack to nothing. `lines` may turn it on again.
            file.write("cluster-enabled yes\nvalue-compression no\n")
            file.write("bind 127.0.0.1\n" if hosts is None else "bind *\nprotected-mode no\ncluster-secret of-a-test\n")
            if has_list:
                addresses = [hosts.address(i) if hosts else "127.0.0.1" for i in range(count)]
                file.write("cluster-nodes " + " ".join(f"{address}:{port}" for address, port in zip(addresses, ports)) + "\n")
            file.writelines(line + "\n" for line in lines)
        self.binary, self.config, self.threads, self.hosts = binary, config, threads, hosts
        self.has_one_leader = "cluster-partitions 1" in lines
        self.nodes = []
        for port in ports:
            self.add(port)

    def add(self, port=None):
        """Another node, which is not in the list; it is not started yet."""
        port = port or node_port()
        threads = self.threads[len(self.nodes) % len(self.threads)]
        enter = ()
        if self.hosts is not None:
            enter = self.hosts.enter(len(self.nodes))
            ADDRESSES[port] = self.hosts.address(len(self.nodes))
        self.nodes.append(Node(self.binary, port, os.path.join(self.folder, str(port)), self.config, threads, enter))
        return self.nodes[-1]

    def hold_leads(self):
        """Before the start, for tests that look a leader up and then address it: under sanitizers any test is load enough
        for the balancer to move leads."""
        with open(self.config, "a", encoding="utf-8") as file:
            file.write("cluster-balance-min-cpu 100\n")

    def start(self, *options):
        for node in self.nodes:
            node.start(*options)

    def start_placed(self, *options):
        self.start(*options)
        self.wait_ok()
        self.wait_placed()

    def stop(self, keep=False):
        for node in self.nodes:
            node.kill()
        if not keep:
            shutil.rmtree(self.folder, ignore_errors=True)

    def logs(self):
        return "\n".join(f"--- {node.port}\n{node.log()[-4000:]}" for node in self.nodes)

    def running(self):
        return [node for node in self.nodes if node.process is not None and node.process.poll() is None]

    def wait_up(self, timeout_s=20):
        """Until every running node answers, in a cluster or not."""
        end = time.monotonic() + timeout_s
        for node in self.running():
            while True:
                try:
                    Client(node.port, 1).close()
                    break
                except OSError:
                    if time.monotonic() > end:
                        raise
                    time.sleep(0.01)  # one step of a bounded poll

    def wait_ok(self, timeout_s=60):
        """Until every running node knows a primary for each slot; how long that took."""
        began = time.monotonic()
        while time.monotonic() < began + timeout_s:
            if self.running() and all(self.is_ok(node) for node in self.running()):
                return time.monotonic() - began
            time.sleep(0.05)  # one step of a bounded poll
        raise TimeoutError("the cluster does not come up\n" + self.states() + self.logs())

    def states(self):
        """What each node says of the cluster, for somebody who wants to know what it waits for."""
        text = ""
        for node in self.nodes:
            try:
                client = Client(node.port, 20)
                text += f"--- {node.port}\n{client.call('CLUSTER', 'INFO').decode()}"
                client.close()
            except (OSError, ReplyError) as error:
                text += f"--- {node.port}: {error}\n"
        return text

    def wait_witnesses(self, timeout_s=60):
        """Of a new cluster with two copies: until one node may fail. They come a moment after the copies."""
        end = time.monotonic() + timeout_s
        while not (all("votes on the two copies" in node.log() for node in self.running()) and self.is_settled()):
            if time.monotonic() > end:
                raise TimeoutError("no witnesses come\n" + self.logs())
            time.sleep(0.05)  # one step of a bounded poll

    def is_placed(self):
        """Whether the running nodes are the cluster, each leads something if it can, and all copies are where they should be."""
        count = str(len(self.running()))
        wanted = {"cluster_state": "ok", "cluster_partitions_moving": "0", "cluster_partitions_lacking_copies": "0",
                  "cluster_size": "1" if self.has_one_leader else count, "cluster_known_nodes": count}
        try:
            for _ in range(4):
                time.sleep(0.05)  # the figures are counted ten times a second, and a partition may be between two nodes
                if not all(wanted.items() <= node.figures().items() for node in self.running()):
                    return False
        except (OSError, ReplyError):
            return False
        return True

    def wait_placed(self, timeout_s=60):
        end = time.monotonic() + timeout_s
        while not self.is_placed():
            if time.monotonic() > end:
                raise TimeoutError("the copies do not come to rest\n" + self.states() + self.logs())

    def is_settled(self):
        """Whether every key has all its copies, and none is on its way: another node may go."""
        for node in self.running():
            client = Client(node.port)
            try:
                told = client.call("CLUSTER", "INFO")
            finally:
                client.close()
            if b"cluster_partitions_moving:0" not in told or b"cluster_partitions_lacking_copies:0" not in told:
                return False
        return True

    @staticmethod
    def is_ok(node):
        try:
            client = Client(node.port, 1)
            try:
                return b"cluster_state:ok" in client.call("CLUSTER", "INFO")
            finally:
                client.close()
        except (OSError, ReplyError):
            return False


class ClusterClient:
    """Follows MOVED, and tries again while a slot has no primary: as every cluster client does."""

    def __init__(self, ports, timeout_s=10):
        self.ports, self.timeout_s = list(ports), timeout_s
        self.link_timeout_s = 2
        self.retry_s = 0.01
        self.links = {}
        self.where = {}  # slot → port
        self.at = 0
        self.lost = []  # ports of connections that ended, or could not be made

    def link(self, port):
        if port not in self.links:
            self.links[port] = Client(port, self.link_timeout_s)
        return self.links[port]

    def drop(self, port):
        link = self.links.pop(port, None)
        if link is not None:
            link.close()

    def any_port(self):
        self.at += 1
        return self.ports[self.at % len(self.ports)]

    def call(self, *words, retry_unknown=True, key=None):
        """`retry_unknown`: also when the connection ends behind the command, so that it may run twice. `key`: if it is not the
        first argument."""
        return self.routed(key or words[1], lambda link: link.call(*words), retry_unknown)

    def transact(self, key, *commands, retry_unknown=True):
        """The replies of a transaction, all of whose keys are in the slot of `key`."""
        def exchange(link):
            link.send(("MULTI",), *commands, ("EXEC",))
            replies = [link.read_item() for _ in range(len(commands) + 2)]
            refused = [reply for reply in replies if isinstance(reply, ReplyError)]
            if refused:
                raise refused[0]
            return replies[-1]
        return self.routed(key, exchange, retry_unknown)

    def routed(self, key, exchange, retry_unknown):
        port = self.where.get(key, None) or self.any_port()
        deadline = time.monotonic() + self.timeout_s
        hops = 0
        while True:
            sent = False
            try:
                link = self.link(port)
                sent = True
                reply = exchange(link)
                self.where[key] = port
                return reply
            except ReplyError as error:
                word = str(error).split(" ")
                if word[0] == "MOVED":
                    port = int(word[2].rsplit(":", 1)[1])
                    hops += 1
                    if hops > 2:
                        time.sleep(self.retry_s)  # two nodes send it to one another until they have heard the news
                    continue
                if word[0] not in ("CLUSTERDOWN", "TRYAGAIN", "LOADING") or time.monotonic() > deadline:
                    raise
            except OSError:
                self.lost.append(port)
                self.drop(port)
                self.where.pop(key, None)
                if (sent and not retry_unknown) or time.monotonic() > deadline:
                    raise
            time.sleep(self.retry_s)  # one step of a bounded poll
            port = self.any_port()

    def close(self):
        for port in list(self.links):
            self.drop(port)

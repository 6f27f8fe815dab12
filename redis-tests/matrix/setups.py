"""The set-ups: servers and clusters that hold the data set, and what a journey can do to them."""
import os
import re
import shutil
import signal
import tempfile
import time

from cluster_under_test import Cluster, Node, ReplyError
from free_ports import free_port
from things import AVAILABLE_PREFIX
from visitor import ANSWER_S, Visitor

CONF = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "conf")
WAIT_S = 60
BALLAST_DB = 9
LOGGED = ("bind 127.0.0.1", 'save ""', "appendonly yes", "aclfile users.acl", "repl-diskless-sync-delay 0",
          "repl-backlog-size 16mb")
TIER = ("maxmemory 96mb", "maxdisk 1gb")
PACKED = "value-compression-debug-force yes"
KEY_TEXT = "0123456789abcdef" * 4


def until(condition, what, seconds=WAIT_S):
    """A server that does not answer yet is waited for too."""
    end, last = time.monotonic() + seconds, ""
    while True:
        try:
            if condition():
                return
        except (OSError, ReplyError) as error:
            last = f" ({error})"
        assert time.monotonic() < end, f"it never came: {what}{last}"
        time.sleep(0.03)  # one step of a bounded poll


def figure(node, name):
    return node.figures("INFO", "everything")[name]


def setting(node, name):
    return node.call("CONFIG", "GET", name)[1].decode()


def is_built(node):
    """A small index may be answered from even if its build begins anew for ever."""
    with Visitor(node) as visitor:
        info = visitor.client.call("FT.INFO", "docs")
    return info[info.index("indexing") + 1] == 0


class SetUp:
    """`nodes`: those that belong to it now. `contents`: what they should hold."""

    def __init__(self, binary, lines):
        self.binary, self.lines = binary, lines
        self.has_tier = any(line.startswith("maxdisk") for line in lines)
        self.is_encrypted = any(line.startswith("encryption-") for line in lines)
        self.contents = None

    def write(self, contents):
        self.contents = contents
        contents.write(self.nodes[0])
        self.keep_users()
        self.cool()

    def rewrite(self):
        self.write(self.contents.following())

    def differences(self, nodes=None):
        """At each node, since each answers for all keys."""
        found = {}
        for node in nodes or self.nodes:
            found = self.contents.differences(node) | found
        return found

    def assert_same(self, when, nodes=None):
        found = self.differences(nodes)
        assert not found, f"{when}: " + "; ".join(f"{len(texts)} of {group}, as {texts[0]}" for group, texts in found.items())
        assert not any("differs from the others" in node.log() for node in self.nodes), f"{when}: a copy was found to differ"
        if "dictionary" in self.contents.things:
            for node in nodes or self.nodes:
                until(lambda: is_built(node), f"{when}: the end of the index's build", ANSWER_S)

    def configure(self, **settings):
        """Returns what they were."""
        settings = {name.replace("_", "-"): value for name, value in settings.items()}
        before = {name: setting(self.nodes[0], name) for name in settings}
        for node in self.nodes:
            node.call("CONFIG", "SET", *(word for pair in settings.items() for word in pair))
        return before

    def cool(self):
        """With a tier, a journey begins with the keys on disk."""
        if self.has_tier:
            before = self.configure(maxmemory="1mb")
            for node in self.nodes:
                until(lambda: int(figure(node, "tier_keys_in_memory")) < int(figure(node, "tier_keys_on_disk")) / 4, "cold keys")
            self.configure(**before)

    def drop_ballast(self):
        with Visitor(self.nodes[0]) as visitor:
            visitor.client.call("SELECT", BALLAST_DB)
            for key in visitor.client.call("KEYS", "*"):
                visitor.client.call("DEL", key)

    def restart(self, *options):
        """All at once, without warning."""
        for node in self.nodes:
            node.kill()
        for node in self.nodes:
            node.start(*options)
        self.wait_ready()

    def logs(self):
        return "\n".join(f"--- {node.port}\n{node.log()[-1500:]}" for node in self.nodes)


class OneServer(SetUp):
    is_cluster, has_disk = False, True

    def __init__(self, binary, lines=(), threads=1):
        super().__init__(binary, (*LOGGED, *lines))
        self.threads = threads
        self.folder = tempfile.mkdtemp(prefix="torc-matrix-", dir=os.environ.get("TORC_TEST_FOLDER"))
        config, port = os.path.join(self.folder, "torc.conf"), free_port()
        for path, text in ((config, "\n".join(self.lines) + "\n"), (os.path.join(self.folder, "users.acl"), "")):
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        node = Node(binary, port, self.folder, config, threads)
        node.standalone_port, node.memcached_port = port, free_port()
        node.options += ["--memcached-port", str(node.memcached_port)]
        self.nodes = [node]

    def twin(self):
        return OneServer(self.binary, self.lines[len(LOGGED):], self.threads)

    def start(self):
        self.nodes[0].start()
        self.wait_ready()

    def stop(self):
        self.nodes[0].kill()
        shutil.rmtree(self.folder, ignore_errors=True)

    def wait_ready(self):
        node = self.nodes[0]
        until(lambda: node.process.poll() is not None or figure(node, "loading") == "0", "the start")
        assert node.process.poll() is None, "the server does not start"

    def keep_users(self):
        self.nodes[0].call("ACL", "SAVE")

    def checkpoint(self):
        node = self.nodes[0]

        def is_idle():
            return figure(node, "aof_rewrite_in_progress") == figure(node, "aof_rewrite_scheduled") == "0"
        until(is_idle, "the end of a rewrite")
        node.call("BGREWRITEAOF")
        until(is_idle, "the end of the rewrite")
        assert figure(node, "aof_last_bgrewrite_status") == "ok", "the rewrite has failed"

    def save_and_restart(self):
        self.checkpoint()
        self.restart()


class ShippedCluster(SetUp):
    """A file of conf/, in which only the ports differ; `lines` are added to it."""
    is_cluster = True

    def __init__(self, binary, file, lines=(), threads=(0,)):
        super().__init__(binary, lines)
        self.file = file
        self.cluster = Cluster(binary, threads=threads)
        self.folder, self.nodes = self.cluster.folder, self.cluster.nodes
        with open(os.path.join(CONF, file), encoding="utf-8") as shipped:
            listed = " ".join(f"127.0.0.1:{node.port}" for node in self.nodes)
            text = re.sub(r"^cluster-nodes .*", f"cluster-nodes {listed}", shipped.read(), flags=re.M)
        with open(self.cluster.config, "w", encoding="utf-8") as config:
            config.write(text + "".join(line + "\n" for line in lines))
        self.has_disk = "\ncluster-durability none" not in text
        for node in self.nodes:
            self._give_ports(node)

    def twin(self):
        return ShippedCluster(self.binary, self.file, self.lines, self.cluster.threads)

    def start(self):
        self.cluster.start()
        self.wait_ready()
        self.set_policy()

    def stop(self):
        self.cluster.stop()

    def set_policy(self):
        until(lambda: self.nodes[0].call("CLUSTER", "POLICY", "PREFIX", AVAILABLE_PREFIX, "AVAILABLE"), "the policy")
        for node in self.nodes:
            wanted = {"available_prefixes": AVAILABLE_PREFIX, "available_policy_changing": "0"}
            until(lambda: wanted.items() <= node.figures("INFO").items(), "the policy at every node")

    def wait_ready(self):
        def is_ready():
            assert len(self.cluster.running()) == len(self.nodes), "a node has ended"
            wanted = {"cluster_health": "safe", "cluster_ready": "1"}
            return all(wanted.items() <= node.figures().items() for node in self.nodes) and self.cluster.is_placed()
        until(is_ready, "a safe cluster, at rest")

    def keep_users(self):
        """A cluster does that by itself."""

    def add_node(self):
        node = self._give_ports(self.cluster.add())
        node.start()
        self.wait_ready()
        return node

    def checkpoint(self):
        """A node writes one when its log has 64 MB."""
        def counts():
            return [node.log().count("the log begins anew") for node in self.nodes]
        with Visitor(self.nodes[0]) as visitor:
            before, end = counts(), time.monotonic() + WAIT_S
            while any(now == then for now, then in zip(counts(), before)):
                assert time.monotonic() < end, "no checkpoint comes"
                visitor.run(BALLAST_DB, [("SET", f"padding:{number}", bytes(256 << 10)) for number in range(16)])
        self.drop_ballast()

    def save_and_restart(self):
        """Without disks, nodes restart in turn."""
        if self.has_disk:
            self.checkpoint()
            self.restart()
        else:
            self.nodes[0].kill(signal.SIGTERM)
            self.nodes[0].start()
            self.wait_ready()

    @staticmethod
    def _give_ports(node):
        node.standalone_port, node.memcached_port = free_port(), free_port()
        node.options += ["--standalone-port", str(node.standalone_port), "--memcached-port", str(node.memcached_port),
                         "--http-port", str(free_port())]
        return node


SETUPS = {
    "server": OneServer,
    "threads": lambda binary: OneServer(binary, threads=3),
    "tier": lambda binary: OneServer(binary, TIER),
    "encryption": lambda binary: OneServer(binary, (f'encryption-key-command "echo {KEY_TEXT}"',)),
    "packed": lambda binary: OneServer(binary, (PACKED,), threads=2),
    "cluster-packed": lambda binary: ShippedCluster(binary, "cluster.conf", (PACKED, "cluster-compare-interval 1")),
    "cluster.conf": lambda binary: ShippedCluster(binary, "cluster.conf"),
    "cache.conf": lambda binary: ShippedCluster(binary, "cache.conf"),
    "cluster-tier": lambda binary: ShippedCluster(
        binary, "cluster.conf", (*TIER, "cluster-partitions 64", "cluster-changes-memory 16mb", "cluster-compare-interval 1",
                                 "cluster-key-tag hash: set: cart:s"),
        threads=(1, 2, 1)),
}

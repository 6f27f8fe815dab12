"""What fills a cluster as a cache, and what watches its memory meanwhile: for tests and for utils/bench/full_cache.py."""
import binascii
import collections
import itertools
import re
import threading
import time
from typing import Any, Callable, Iterable, Optional, Sequence

from cluster_under_test import Client, Cluster, Node, ReplyError

MB = 1 << 20
SLOTS = 16384


def slot_of(key: str) -> int:
    tag = re.search(r"{([^}]+)}", key)
    return binascii.crc_hqx((tag.group(1) if tag else key).encode(), 0) % SLOTS


def used_bytes(node: Node) -> int:
    return int(node.figures("INFO", "memory")["used_memory"])


def peak_resident_bytes(node: Node) -> int:
    """Since the process began, as the kernel has it."""
    with open(f"/proc/{node.process.pid}/status", encoding="ascii") as file:
        return int(re.findall(r"VmHWM:\s+(\d+)", file.read())[0]) << 10


def key_count(cluster: Cluster) -> int:
    """Of all nodes, counted twice with one result: a lead may move between two nodes' answers."""
    last = -1
    while (count := sum(node.call("DBSIZE") for node in cluster.running())) != last:
        last = count
        time.sleep(0.2)  # one step of a poll
    return count


class Pipelines:
    """Sends each command to the node that leads its key, and again wherever the cluster has changed."""

    def __init__(self, cluster: Cluster, patience_s: float = 120) -> None:
        self.cluster, self.patience_s = cluster, patience_s
        self.links: dict[int, Client] = {}
        self.ports = [cluster.running()[0].port] * SLOTS
        self.learn()

    def learn(self) -> None:
        for node in self.cluster.running():
            try:
                ranges = node.call("CLUSTER", "SLOTS")
            except (OSError, ReplyError):
                continue
            for first, last, leader, *_ in ranges:
                self.ports[first:last + 1] = [leader[1]] * (last + 1 - first)
            if sum(last + 1 - first for first, last, *_ in ranges) == SLOTS:
                return

    def ask(self, port: int, commands: Sequence[tuple[Any, ...]]) -> list[Any]:
        try:
            if port not in self.links:
                self.links[port] = Client(port, self.patience_s)
            self.links[port].send(*commands)
            return [self.links[port].read_item() for _ in commands]
        except OSError as error:
            if port in self.links:
                self.links.pop(port).close()
            return [error] * len(commands)

    def call(self, commands: Sequence[tuple[Any, ...]]) -> list[Any]:
        """The replies; errors among them, but for those that ask for another try."""
        replies: list[Any] = [None] * len(commands)
        left = list(range(len(commands)))
        end = time.monotonic() + self.patience_s
        while True:
            by_port = collections.defaultdict(list)
            for i in left:
                by_port[self.ports[slot_of(commands[i][1])]].append(i)
            for port, asked in by_port.items():
                for i, reply in zip(asked, self.ask(port, [commands[i] for i in asked])):
                    replies[i] = reply
            left = [i for i in left if isinstance(replies[i], OSError) or (
                isinstance(replies[i], ReplyError) and re.match("MOVED|CLUSTERDOWN|TRYAGAIN|LOADING", str(replies[i])))]
            if not left or time.monotonic() > end:
                return replies
            time.sleep(0.02)  # one step of a bounded poll
            self.learn()

    def close(self) -> None:
        for link in self.links.values():
            link.close()


SERIAL = itertools.count()


def write(cluster: Cluster, total_bytes: float, size_of: Callable[[], int], clients: int = 1, depth: int = 1,
          prefix: str = "key:", goes_on: Callable[[int], bool] = lambda written: True) -> collections.Counter[str]:
    """New keys with so many bytes in all. Returns how often each first word was replied."""
    counts = [collections.Counter[str]() for _ in range(clients)]

    def work(words: collections.Counter[str]) -> None:
        pipelines = Pipelines(cluster)
        written = 0
        while written < total_bytes / clients and goes_on(written):
            commands = [("SET", f"{prefix}{next(SERIAL)}", bytes(size_of())) for _ in range(depth)]
            written += sum(len(command[2]) for command in commands)
            words.update(str(reply).split(" ")[0] for reply in pipelines.call(commands))
        pipelines.close()

    run_all(lambda words=words: work(words) for words in counts)  # type: ignore[misc]
    return sum(counts, collections.Counter())


def run_all(works: Iterable[Callable[[], None]]) -> None:
    threads = [threading.Thread(target=work) for work in works]
    for thread in threads:
        thread.start()
    for thread in threads:
        thread.join()


class UsedMemory:
    """Within `with`: the most that any node has used, asked 50 times a second."""

    def __init__(self, cluster: Cluster) -> None:
        self.cluster = cluster
        self.peak_bytes = 0
        self.ended = threading.Event()
        self.thread: Optional[threading.Thread] = None

    def watch(self) -> None:
        while not self.ended.wait(0.02):
            for node in list(self.cluster.nodes):
                try:
                    self.peak_bytes = max(self.peak_bytes, used_bytes(node))
                except (OSError, ReplyError):
                    continue

    def __enter__(self) -> "UsedMemory":
        self.thread = threading.Thread(target=self.watch)
        self.thread.start()
        return self

    def __exit__(self, *_: object) -> None:
        self.ended.set()
        assert self.thread is not None
        self.thread.join()

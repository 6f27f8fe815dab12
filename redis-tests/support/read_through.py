"""An application that reads keys through a cache: GET, and SET after a miss, in pipelines. Its values do not compress."""
import bisect
import itertools
import os
import random
import socket
from collections.abc import Callable, Iterable, Iterator
from dataclasses import dataclass

VALUE_BYTES_MAX = 1_000_000
BATCH = 100
# A key, the bytes of its value, and its TTL in seconds; 0: none.
Request = tuple[bytes, int, int]


@dataclass
class Outcome:
    reads: int = 0
    misses: int = 0
    read_bytes: int = 0
    missed_bytes: int = 0

    @property
    def hit_ratio(self) -> float:
        return 1 - self.misses / self.reads


class Application:
    """It speaks RESP."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=60)
        self.replies = self.socket.makefile("rb", buffering=1 << 20)

    def close(self) -> None:
        self.replies.close()
        self.socket.close()

    def line(self) -> bytes:
        if not (line := self.replies.readline()):
            raise ConnectionError("the server has closed the connection")
        return line

    def run(self, requests: Iterable[Request], after_batch: Callable[[], None] = lambda: None) -> Outcome:
        """A key that is twice in a pipeline is read once."""
        outcome = Outcome()
        pending = iter(requests)
        while batch := list(dict.fromkeys(itertools.islice(pending, BATCH))):
            missed = self.missed(batch)
            self.fill(missed)
            outcome.reads += len(batch)
            outcome.read_bytes += sum(size for _, size, _ in batch)
            outcome.misses += len(missed)
            outcome.missed_bytes += sum(size for _, size, _ in missed)
            after_batch()
        return outcome

    def missed(self, requests: list[Request]) -> list[Request]:
        self.socket.sendall(b"".join(b"*2\r\n$3\r\nGET\r\n$%d\r\n%s\r\n" % (len(key), key) for key, _, _ in requests))
        missed = []
        for request in requests:
            head = self.line()
            if head == b"$-1\r\n":
                missed.append(request)
            elif head.startswith(b"$"):
                self.replies.read(int(head[1:]) + 2)
            else:
                raise RuntimeError(f"GET: {head!r}")
        return missed

    def fill(self, requests: list[Request]) -> None:
        self.socket.sendall(b"".join(
            b"*%d\r\n$3\r\nSET\r\n$%d\r\n%s\r\n$%d\r\n%s\r\n" % (5 if ttl else 3, len(key), key, size, os.urandom(size)) +
            (b"$2\r\nEX\r\n$%d\r\n%d\r\n" % (len(str(ttl)), ttl) if ttl else b"") for key, size, ttl in requests))
        for _ in requests:
            if (reply := self.line()) != b"+OK\r\n" and not reply.startswith(b"-OOM"):
                raise RuntimeError(f"SET: {reply!r}")


class MemcachedApplication(Application):
    def missed(self, requests: list[Request]) -> list[Request]:
        self.socket.sendall(b"get " + b" ".join(key for key, _, _ in requests) + b"\r\n")
        found = set()
        while (head := self.replies.readline()) != b"END\r\n":
            _, key, _, size = head.split()
            self.replies.read(int(size) + 2)
            found.add(key)
        return [request for request in requests if request[0] not in found]

    def fill(self, requests: list[Request]) -> None:
        self.socket.sendall(b"".join(b"set %s 0 %d %d\r\n%s\r\n" % (key, ttl, size, os.urandom(size))
                                     for key, size, ttl in requests))
        for _ in requests:
            self.replies.readline()


def zipf(key_count: int, exponent: float, seed: int) -> Iterator[int]:
    """Ranks from 0 on, without end."""
    rng = random.Random(seed)
    cumulated = list(itertools.accumulate((rank + 1) ** -exponent for rank in range(key_count)))
    while True:
        yield bisect.bisect(cumulated, rng.random() * cumulated[-1], hi=key_count - 1)

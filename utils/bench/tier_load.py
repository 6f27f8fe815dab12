"""Servers and requests for tier_cost.py. Values do not compress."""
import bisect
import itertools
import os
import random
import subprocess
import sys
import time
from collections.abc import Callable, Iterable, Iterator
from contextlib import contextmanager
from dataclasses import dataclass

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Client  # noqa: E402

KEY_BYTES = 12
IN_FLIGHT = 50
NOISE = random.Random(1).randbytes(1 << 24)


@dataclass(frozen=True)
class Protocol:
    get_form: bytes
    put_form: bytes
    ping: bytes
    pong: bytes
    errors: tuple[bytes, ...]

    def get(self, number: int) -> bytes:
        return self.get_form % number

    def put(self, number: int, size: int) -> bytes:
        at = number * 7919 % (len(NOISE) - size)
        return self.put_form % (number, size, NOISE[at:at + size])

    def run(self, link: Client, requests: Iterable[bytes], in_flight: int = IN_FLIGHT) -> int:
        """Returns the bytes of all replies."""
        requests = iter(requests)
        total = 0
        while batch := b"".join(itertools.islice(requests, in_flight)):
            link.socket.sendall(batch + self.ping)
            replies = b""
            while not replies.endswith(self.pong):
                more = link.socket.recv(1 << 18)
                replies += more
                if not more or any(error in replies for error in self.errors):
                    raise ConnectionError(f"the server answers {replies[-100:]!r}")
            total += len(replies)
        return total

    def fill(self, link: Client, count: int, size: int) -> None:
        self.run(link, (self.put(number, size) for number in range(count)), max((1 << 18) // size, 1))

    def zipf(self, count: int, size: int, request_count: int) -> list[bytes]:
        rng = random.Random(2)
        sums = list(itertools.accumulate(rank**-0.99 for rank in range(1, count + 1)))
        numbers = (bisect.bisect(sums, rng.random() * sums[-1]) * 1_000_003 % count for _ in range(request_count))
        return [self.get(number) if rng.random() < 0.9 else self.put(number, size) for number in numbers]


RESP = Protocol(b"*2\r\n$3\r\nGET\r\n$12\r\nk:%010d\r\n", b"*3\r\n$3\r\nSET\r\n$12\r\nk:%010d\r\n$%d\r\n%s\r\n",
                b"*1\r\n$4\r\nPING\r\n", b"+PONG\r\n", (b"-OOM ", b"-IOERR ", b"-LOADING "))
MEMCACHED = Protocol(b"get k:%010d\r\n", b"set k:%010d 0 0 %d\r\n%s\r\n", b"mn\r\n", b"MN\r\n", (b"CLIENT_ERROR",))


def write_file(path: str, number: int) -> None:
    with open(path, "w", encoding="ascii") as file:
        file.write(str(number))


@contextmanager
def memory_group(parent: str, limit: int) -> Iterator[Callable[[], None]]:
    """A new cgroup of either version below `parent`. A process joins it by calling what this yields."""
    path = os.path.join(parent, f"tier-cost-{os.getpid()}")
    os.mkdir(path)
    try:
        write_file(path + ("/memory.max" if os.path.exists(path + "/memory.max") else "/memory.limit_in_bytes"), limit)
        yield lambda: write_file(path + "/cgroup.procs", os.getpid())
    finally:
        os.rmdir(path)


@contextmanager
def serving(command: list[str], port: int, protocol: Protocol = RESP,
            join: Callable[[], None] | None = None) -> Iterator[tuple[Client, int]]:
    """Yields a connection and the pid once the server answers a read."""
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, preexec_fn=join) as process:
        try:
            while True:
                try:
                    link = Client(port, 3600)
                    protocol.run(link, [protocol.get(0)])
                    break
                except OSError:
                    if process.poll() is not None:
                        raise SystemExit(f"error: {command[0]} has ended") from None
                    time.sleep(0.02)
            yield link, process.pid
        finally:
            process.kill()

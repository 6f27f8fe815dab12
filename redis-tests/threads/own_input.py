#!/usr/bin/env python3
"""Does each client get the replies to its own commands, while shards are borrowed in the middle of their turns?

    own_input.py --server build/dev/src/torc-server --server-arg=--threads --server-arg=4

Many clients send pipelines of ECHO, more than a shard runs in one batch. Among them some send DBSIZE, which needs all shards.
"""

import selectors
import socket
import sys

from crowd import Failure, parse_arguments, verdict
from server_under_test import Server

CLIENTS = 100
PIPELINE = 100
EXCHANGES = 10_000
TIMEOUT_S = 60


class Talker:
    """Sends the same request again whenever its reply is complete."""

    def __init__(self, port: int, number: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=TIMEOUT_S)
        word = b"$3\r\n%03d\r\n" % number
        self.request, self.expected = (b"*2\r\n$4\r\nECHO\r\n" + word) * PIPELINE, word * PIPELINE
        if number % 9 == 0:
            self.request, self.expected = b"DBSIZE\r\n", b":0\r\n"
        self.received = b""
        self.socket.sendall(self.request)

    def read(self) -> None:
        piece = self.socket.recv(65536)
        self.received += piece
        if not piece or not self.expected.startswith(self.received):
            raise Failure(f"{self.received[-40:]!r} comes in reply to {self.request[:23]!r}")
        if self.received == self.expected:
            self.received = b""
            self.socket.sendall(self.request)


def check_replies(port: int) -> None:
    selector = selectors.DefaultSelector()
    for number in range(CLIENTS):
        talker = Talker(port, number)
        selector.register(talker.socket, selectors.EVENT_READ, talker)
    reads = 0
    while reads < EXCHANGES:
        ready = selector.select(TIMEOUT_S)
        if not ready:
            raise Failure("no client gets a reply")
        for key, _ in ready:
            key.data.read()
        reads += len(ready)


def main() -> int:
    options = parse_arguments(__doc__)
    server = Server(options.server, *options.server_arg)
    return verdict(server, lambda: check_replies(server.port))


if __name__ == "__main__":
    sys.exit(main())

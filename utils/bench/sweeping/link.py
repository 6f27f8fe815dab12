"""A connection that sends prebuilt bytes, and reads replies without building them.

Most replies repeat, so one that equals the last costs only a comparison. Any other is walked to its end, which finds errors too.
"""
import socket
import ssl
from collections.abc import Sequence
from dataclasses import dataclass

from cluster_under_test import Client, ReplyError, encoded

from .templates import Command

TIMEOUT_S = 120
_ITEMS_PER_COUNT = {ord("*"): 1, ord("~"): 1, ord(">"): 1, ord("%"): 2}


@dataclass
class Exchange:
    """What is sent with one write."""
    request: bytes
    reply_count: int
    replies: bytes = b""  # those of the last time; never an error

    @staticmethod
    def of(commands: Sequence[Command]) -> "Exchange":
        return Exchange(bytes(encoded(*commands)), len(commands))


def _skip(buffer: bytearray, at: int, owed: int) -> tuple[int, int]:
    """Passes the complete values from `at` on. Returns where it stops, and how many values are still owed."""
    while owed and (end := buffer.find(b"\r\n", at)) >= 0:
        kind, following = buffer[at], end + 2
        if kind in b"$=":
            length = int(buffer[at + 1:end])
            following += length + 2 if length >= 0 else 0
            if following > len(buffer):
                break
        elif kind in _ITEMS_PER_COUNT:
            owed += _ITEMS_PER_COUNT[kind] * max(int(buffer[at + 1:end]), 0)
        elif kind in b"-!":
            raise ReplyError(buffer[at + 1:end].decode(errors="replace"))
        at, owed = following, owed - 1
    return at, owed


class Link(Client):
    def __init__(self, port: int, tls: ssl.SSLContext | None = None) -> None:
        super().__init__(port, TIMEOUT_S)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls:
            self.reader.close()
            self.socket: socket.socket = tls.wrap_socket(self.socket)
            self.reader = self.socket.makefile("rb")

    def exchange(self, exchange: Exchange) -> None:
        self.socket.sendall(exchange.request)
        self.receive(exchange)

    def receive(self, exchange: Exchange) -> None:
        """Raises ReplyError for an error at any depth. The connection is of no use after that."""
        matched = 0
        while exchange.replies.startswith(chunk := self._chunk(), matched):
            matched += len(chunk)
            if matched == len(exchange.replies):
                return
        buffer = bytearray(exchange.replies[:matched] + chunk)
        at, owed = _skip(buffer, 0, exchange.reply_count)
        while owed:
            buffer += self._chunk()
            at, owed = _skip(buffer, at, owed)
        if at != len(buffer):
            raise ReplyError("more replies than commands")
        exchange.replies = bytes(buffer)

    def _chunk(self) -> bytes:
        if not (chunk := self.socket.recv(1 << 16)):
            raise ConnectionError("the server closed the connection")
        return chunk

"""A connection to a server that speaks the Redis protocol, for the tools that work beside one."""
from __future__ import annotations

import os
import re
import secrets
import select
import socket
import ssl
import time
from dataclasses import dataclass
from typing import Any, Iterable, Iterator, NamedTuple

CONNECT_S = 5
TIMEOUT_S = 60  # for an answer
RECEIVE_BYTES = 1 << 18
SCAN_KEYS = 1000
KEYSPACE_S = 5  # for so long a standalone port may not know its keys
KEYSPACE_POLL_S = 0.05

Reply = Any  # bytes, str, int, None, a list of replies, a dict of them, or a ReplyError
Counts = dict[int, tuple[int, int]]


class ReplyError(Exception):
    """An error that the server replied. Within a list of replies it is a value like others."""


class Push(list[Any]):
    """What a server says without having been asked (RESP3)."""


class Address(NamedTuple):
    host: str  # or the path of a socket
    port: int

    def __str__(self) -> str:
        return f"[{self.host}]:{self.port}" if ":" in self.host else f"{self.host}:{self.port}"

    @staticmethod
    def parse(text: str) -> Address:
        host, colon, port = text.rpartition(":")
        if not colon or not port.isdigit() or not 0 < int(port) < 65536:
            raise ValueError(f"'{text}' is not HOST:PORT")
        return Address(host.strip("[]") or "127.0.0.1", int(port))


@dataclass(frozen=True)
class Login:
    """How to get in: the same for all nodes of a cluster."""
    user: str | None = None
    password: str | None = None
    tls: ssl.SSLContext | None = None
    given_by: str = ""  # the options for the password, to name when it is refused


def pack(*words: bytes | str | float) -> bytes:
    parts = [b"*%d\r\n" % len(words)]
    for word in words:
        data = word if isinstance(word, bytes) else str(word).encode()
        parts.append(b"$%d\r\n%b\r\n" % (len(data), data))
    return b"".join(parts)


class Link:
    """One connection. An OSError means that it has ended."""

    def __init__(self, address: Address, login: Login = Login(), timeout_s: float = TIMEOUT_S) -> None:
        self.address, self.login = address, login
        if address.host.startswith("/"):
            self.socket = socket.socket(socket.AF_UNIX)
            self.socket.connect(address.host)
            self.own_address = address
        else:
            self.socket = socket.create_connection(address, timeout=min(timeout_s, CONNECT_S))
            self.own_address = Address(*self.socket.getsockname()[:2])
            self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.buffer = b""
        self.at = 0  # what is before it has been read
        self.socket.settimeout(timeout_s)
        try:
            if login.tls is not None:
                self.socket = login.tls.wrap_socket(self.socket, server_hostname=address.host)
            if login.password is not None:
                self.ask("AUTH", *([login.user] if login.user else []), os.fsencode(login.password))
        except BaseException:
            self.close()
            raise

    def close(self) -> None:
        self.socket.close()

    def send(self, commands: bytes) -> None:
        self.socket.sendall(commands)

    def ask(self, *words: bytes | str | int) -> Reply:
        self.send(pack(*words))
        reply = self.read()
        if not isinstance(reply, ReplyError):
            return reply
        if words[0] == "AUTH" or str(reply).startswith("NOAUTH"):
            given_by = f" ({self.login.given_by})" if self.login.given_by else ""
            raise ReplyError(f"{reply}{given_by} at {self.address}")
        raise reply

    def ask_all(self, commands: Iterable[bytes]) -> list[Reply]:
        """Packed commands in one go; errors are among the replies."""
        packed = list(commands)
        self.send(b"".join(packed))
        return [self.read() for _ in packed]

    def ask_unparsed(self, commands: bytes) -> bytes:
        """The replies as they came."""
        mark = secrets.token_hex(16).encode()
        end = b"$32\r\n%b\r\n" % mark
        self.send(commands + pack("ECHO", mark))
        replies = bytearray()
        while not replies.endswith(end):
            replies += self.read_some()
        del replies[-len(end):]
        return bytes(replies)

    def reads_exactly(self, expected: bytes, count: int) -> bool:
        """Reads so many replies, and returns whether they are these bytes."""
        while len(self.buffer) - self.at < len(expected) and expected.startswith(self.buffer[self.at:]):
            self._receive()
        if self.buffer.startswith(expected, self.at):
            self.at += len(expected)
            return True
        for _ in range(count):
            self.read()
        return False

    def has_more(self, wait_s: float = 0) -> bool:
        """Whether the next reply has begun to arrive."""
        if self.at < len(self.buffer) or (isinstance(self.socket, ssl.SSLSocket) and self.socket.pending()):
            return True
        return bool(select.select([self.socket], [], [], wait_s)[0])

    def read(self) -> Reply:
        end = self.buffer.find(b"\r\n", self.at)
        while end < 0:
            self._receive()
            end = self.buffer.find(b"\r\n", self.at)
        kind = self.buffer[self.at]
        rest = self.buffer[self.at + 1:end]
        self.at = end + 2
        if kind == 36:  # $
            return None if rest == b"-1" else self._read_bytes(int(rest))
        if kind == 58:  # :
            return int(rest)
        if kind == 43:  # +
            return rest.decode()
        if kind == 45:  # -
            return ReplyError(rest.decode(errors="replace"))
        return self._read_other(chr(kind), rest)

    def read_some(self) -> bytes:
        """What has arrived and is no reply, at least a byte."""
        if self.at == len(self.buffer):
            self._receive()
        some, self.at = self.buffer[self.at:], len(self.buffer)
        return some

    def read_line(self) -> bytes:
        end = self.buffer.find(b"\r\n", self.at)
        while end < 0:
            self._receive()
            end = self.buffer.find(b"\r\n", self.at)
        line, self.at = self.buffer[self.at:end], end + 2
        return line

    def _read_other(self, kind: str, rest: bytes) -> Reply:
        if kind in "*~>":
            if rest == b"-1":
                return None
            items = [self.read() for _ in range(int(rest))]
            return Push(items) if kind == ">" else items
        if kind == "%":
            return {self.read(): self.read() for _ in range(int(rest))}
        if kind == "=":
            return self._read_bytes(int(rest))[4:]
        if kind == "_":
            return None
        if kind == "#":
            return rest == b"t"
        if kind in ",(":
            return float(rest)
        raise ConnectionError(f"{self.address} does not speak the Redis protocol")

    def _read_bytes(self, length: int) -> bytes:
        start, end = self.at, self.at + length
        if len(self.buffer) < end + 2:
            self._receive(end + 2 - len(self.buffer))
            start, end = self.at, self.at + length
        self.at = end + 2
        return self.buffer[start:end]

    def _receive(self, at_least: int = 1) -> None:
        """More of what the server says, behind what has not been read yet."""
        parts = [self.buffer[self.at:]]
        while at_least > 0:
            part = self.socket.recv(max(RECEIVE_BYTES, min(at_least, 1 << 24)))
            if not part:
                raise ConnectionError(f"{self.address} has closed the connection")
            parts.append(part)
            at_least -= len(part)
        self.buffer = b"".join(parts)
        self.at = 0


def fields_of(text: bytes) -> dict[str, str]:
    """Of INFO or CLUSTER INFO."""
    return dict(line.decode(errors="replace").split(":", 1) for line in text.splitlines() if b":" in line)


def info_of(link: Link, *sections: str) -> dict[str, str]:
    return fields_of(link.ask("INFO", *sections))


def count_keys(link: Link) -> Counts:
    """By database: all keys, and those without a deadline. Others may be due, and still be there."""
    end = time.monotonic() + KEYSPACE_S
    while b"\nkeyspace_unknown:" in (told := link.ask("INFO")):
        if time.monotonic() > end:
            raise ConnectionError(f"{link.address} has keys without a leader: see CLUSTER HEALTH")
        time.sleep(KEYSPACE_POLL_S)
    lines = re.findall(rb"^db(\d+):keys=(\d+),expires=(\d+)", told, re.M)
    return {int(db): (int(keys), int(keys) - int(expires)) for db, keys, expires in lines}


def databases_of(link: Link) -> set[int]:
    """Those with keys."""
    return set(count_keys(link))


def has_available_keys(link: Link) -> bool:
    """Whether it is a node of a Torc cluster with a rule for such keys. Earlier releases do not list the rules here."""
    info = info_of(link)
    return "available_items" in info and (info.get("available_prefixes"), info.get("available_databases")) != ("", "")


def scan(link: Link, db: int, command: tuple[str, ...] = ("SCAN",)) -> Iterator[list[bytes]]:
    """All keys of a database, some at a time."""
    link.ask("SELECT", db)
    cursor = b""
    while cursor != b"0":
        cursor, keys = link.ask(*command, cursor or 0, "COUNT", SCAN_KEYS)
        yield keys

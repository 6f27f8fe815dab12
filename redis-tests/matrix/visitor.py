"""A client that writes things, and reads them back."""
import socket

from cluster_under_test import Client, ReplyError
from things import MEMCACHED

ANSWER_S = 20
UNORDERED = ("SMEMBERS", "FT._LIST", "FT.DICTDUMP")
UNORDERED_PAIRS = ("HGETALL", "FT.SYNDUMP")


class Visitor:
    """At a port with all keys, and at the memcached port of the same server."""

    def __init__(self, node):
        self.node = node
        self.client = Client(node.standalone_port, ANSWER_S)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.client.close()

    def run(self, db, commands):
        """The replies, errors among them."""
        plain = [command for command in commands if command[0] != MEMCACHED]
        try:
            self.client.send(("SELECT", db), *plain)
            self.client.read()
            replies = [self.client.read_item() for _ in plain]
        except TimeoutError:
            raise AssertionError(f"{self.node.port} does not answer {str(plain)[:150]}") from None
        return replies + [self._ask_memcached(command[1]) for command in commands if command[0] == MEMCACHED]

    def write(self, things):
        for name, thing in things.items():
            for reply in self.run(thing.db, thing.writes):
                assert not isinstance(reply, ReplyError) or "Index already exists" in str(reply), f"writing {name}: {reply}"

    def read(self, thing):
        """In a form that can be compared."""
        return [_comparable(command[0], reply) for command, reply in zip(thing.reads, self.run(thing.db, thing.reads))]

    def _ask_memcached(self, request):
        with socket.create_connection(("127.0.0.1", self.node.memcached_port), ANSWER_S) as link, link.makefile("rb") as lines:
            link.sendall(request.encode() + b"\r\n")
            line = lines.readline()
            if line.startswith(b"VA "):
                return line + lines.read(int(line.split()[1]))
            return line if line == b"HD\r\n" else ReplyError(line.decode())


def _comparable(command, reply):
    if isinstance(reply, ReplyError):
        return f"error: {reply}"
    if command in UNORDERED_PAIRS:
        return sorted(zip(reply[::2], reply[1::2]))
    return sorted(reply) if command in UNORDERED else reply

"""memcached's protocols on a socket, and servers to speak them to."""
import collections
import os
import socket
import struct
import subprocess
import sys
import time
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from free_ports import free_port  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

HEADER = struct.Struct(">BBHBBHIIQ")
GET, SET, DELETE, NOOP, STAT, SASL_LIST, SASL_AUTH = 0x00, 0x01, 0x04, 0x0a, 0x10, 0x20, 0x21
Packet = collections.namedtuple("Packet", "opcode status opaque cas extras key value")


def packet(opcode, key=b"", value=b"", extras=b"", cas=0, opaque=0):
    return HEADER.pack(0x80, opcode, len(key), len(extras), 0, 0, len(extras + key + value), opaque, cas) + extras + key + value


class Wire:
    """One connection. A batch of requests is ended by a no-op, so that silence can be told from slowness."""

    def __init__(self, port, timeout_s=30, tls=None):
        self.socket = socket.create_connection(("127.0.0.1", port), timeout=timeout_s)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        if tls is not None:
            self.socket = tls.wrap_socket(self.socket)
        self.reader = self.socket.makefile("rb")

    def read(self, size):
        data = self.reader.read(size)
        if len(data) != size:
            raise ConnectionError("the server closed the connection")
        return data

    def ask(self, requests):
        """All that is replied to these text requests."""
        self.socket.sendall(requests + b"mn\r\n")
        replies = []
        while (line := self.reader.readline()) != b"MN\r\n":
            if not line.endswith(b"\r\n"):
                raise ConnectionError("the server closed the connection")
            replies.append(line)
            if line.startswith((b"VALUE ", b"VA ")):
                replies.append(self.read(int(line.split()[3 if line.startswith(b"VALUE") else 1]) + 2))
        return b"".join(replies)

    def ask_binary(self, requests):
        self.socket.sendall(requests + packet(NOOP))
        replies = []
        while True:
            magic, opcode, key_size, extras_size, _, status, size, opaque, cas = HEADER.unpack(self.read(HEADER.size))
            assert magic == 0x81
            body = self.read(size)
            if opcode == NOOP:
                return replies
            key_end = extras_size + key_size
            replies.append(Packet(opcode, status, opaque, cas, body[:extras_size], body[extras_size:key_end], body[key_end:]))

    def last_words(self, requests):
        """What is replied until the server closes the connection."""
        self.socket.sendall(requests)
        return self.reader.read()

    def cas(self, key):
        return int(self.ask(b"mg %s c\r\n" % key).split()[1][1:])

    def stats(self, group=b""):
        return dict(line.split()[1:] for line in self.ask(b"stats %s\r\n" % group).decode().splitlines()[:-1])

    def close(self):
        self.reader.close()
        self.socket.close()


class Memcached:
    """Debian's memcached, as a peer."""

    def __init__(self):
        self.port = free_port()
        self.process = subprocess.Popen(["memcached", "-l", "127.0.0.1", "-p", str(self.port), "-U", "0", "-t", "1",
                                         *(["-u", "root"] if os.geteuid() == 0 else [])])
        deadline = time.monotonic() + 20
        while True:
            try:
                Wire(self.port).close()
                return
            except OSError:
                if time.monotonic() > deadline:
                    self.stop()
                    raise
                time.sleep(0.01)  # one step of a bounded poll

    def stop(self):
        self.process.kill()
        self.process.wait()


class MemcachedCluster(StandaloneCluster):
    def __init__(self, binary, lines=()):
        super().__init__(binary, lines=("cluster-partitions 8", *lines), threads=(1, 2))

    def add(self, port=None):
        node = super().add(port)
        node.memcached_port = free_port()
        node.options += ["--memcached-port", str(node.memcached_port)]
        return node


class WireCase(unittest.TestCase):
    def wire(self, port, **options):
        wire = Wire(port, **options)
        self.addCleanup(wire.close)
        return wire

"""Ports for the servers of the tests, as test/support/free_port.h gives them to those in C++."""
import fcntl
import os
import random
import socket
import tempfile

FIRST_PORT = 11000
PORT_COUNT = 20000
BUS_OFFSET = 10000


class _Ports:
    """Closing the file anywhere in the process would give all of its locks back: it stays open."""

    def __init__(self):
        path = os.path.join(tempfile.gettempdir(), f"torc-test-ports-{os.getuid()}")
        self.file = os.open(path, os.O_RDWR | os.O_CREAT | os.O_CLOEXEC, 0o600)
        self.next = random.SystemRandom().randrange(PORT_COUNT)
        self.taken = set()

    def take(self, port):
        if port in self.taken:  # a process gets its own locks again
            return False
        try:
            fcntl.lockf(self.file, fcntl.LOCK_EX | fcntl.LOCK_NB, 1, port)
            self.taken.add(port)
            with socket.socket() as probe:
                probe.bind(("127.0.0.1", port))
            return True
        except OSError:
            return False

    def reserve(self, offsets):
        count = PORT_COUNT - max(offsets)
        for _ in range(count):
            self.next += 1
            port = FIRST_PORT + self.next % count
            if all(self.take(port + offset) for offset in offsets):
                return port
        raise RuntimeError("no port is free")


_ports = _Ports()


def free_port():
    """A port of 127.0.0.1 for this process alone until it ends, and never the same one twice."""
    return _ports.reserve([0])


def node_ports(count, *offsets):
    """The first of so many free ports in a row, each with its bus port and those at the offsets."""
    return _ports.reserve([base + index for base in (0, BUS_OFFSET, *offsets) for index in range(count)])


def node_port():
    """The same for a node of a cluster. Its bus port is reserved too, and so stays free while the node is down."""
    return _ports.reserve([0, BUS_OFFSET])

"""Name servers on loopback, for a test that has a network of its own (network_hosts.py)."""
import socket
import struct
import threading

FAMILIES = {1: socket.AF_INET, 28: socket.AF_INET6}  # by the type of a record
ANSWERED, NO_SUCH_NAME = 0x8180, 0x8183


class NameServer:
    """Answers from `zone`, which has the addresses of each name. None in their place: it ignores the question."""

    def __init__(self, address: str, zone: dict[str, list[str] | None]) -> None:
        self.address, self.zone = address, zone
        self.is_silent = False
        self.is_closed = False
        self.socket = socket.socket(socket.AF_INET, socket.SOCK_DGRAM)
        self.socket.bind((address, 53))
        self.thread = threading.Thread(target=self.serve)
        self.thread.start()

    def serve(self) -> None:
        while True:
            question, asker = self.socket.recvfrom(512)
            if self.is_closed:
                return
            if not self.is_silent and (answer := self.answer(question)):
                self.socket.sendto(answer, asker)

    def answer(self, question: bytes) -> bytes | None:
        end = question.index(0, 12)
        labels, rest = [], question[12:end]
        while rest:
            labels.append(rest[1:1 + rest[0]].decode())
            rest = rest[1 + rest[0]:]
        name, kind = ".".join(labels), int.from_bytes(question[end + 1:end + 3], "big")
        addresses = self.zone.get(name, [])
        if addresses is None:
            return None
        family = FAMILIES.get(kind)
        packed = [socket.inet_pton(family, one) for one in addresses if family and (":" in one) == (family == socket.AF_INET6)]
        # Each record points at the question's name, and may not be cached.
        records = [b"\xc0\x0c" + question[end + 1:end + 5] + struct.pack("!IH", 0, len(one)) + one for one in packed]
        counts = struct.pack("!HHHI", ANSWERED if addresses else NO_SUCH_NAME, 1, len(records), 0)
        return question[:2] + counts + question[12:end + 5] + b"".join(records)

    def close(self) -> None:
        self.is_closed = True
        self.socket.sendto(b"", (self.address, 53))
        self.thread.join()
        self.socket.close()


def resolving_by(resolv_conf: str) -> list[str]:
    """What a command begins with that has this file as its /etc/resolv.conf."""
    return ["unshare", "--mount", "sh", "-c", 'mount --bind "$0" /etc/resolv.conf && exec "$@"', resolv_conf]

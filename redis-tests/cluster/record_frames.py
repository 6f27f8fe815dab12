#!/usr/bin/env python3
"""Writes down what the nodes of a cluster say to one another, for test/cluster/wire/former_frames_test.cc: today's server has to
understand it.

record_frames.py --server PATH --write former/NAME/frames

Three nodes are founded, written to, restarted, wiped and drained, and everything on their bus is listened to; some frames of
each kind are kept. Takes root: it runs in a network of its own.
"""
import argparse
import os
import signal
import socket
import struct
import sys
import threading

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Cluster, ClusterClient, Client  # noqa: E402
from free_ports import BUS_OFFSET  # noqa: E402
from network_hosts import ip, run_in_own_network  # noqa: E402

HEAD_BYTES = 60  # cluster/FORMAT.md, section 1
GOSSIP = 1
KEPT = 8  # frames of each kind
FRAME_BYTES_MAX = 4000
ETH_P_IP = 0x0800


class Listener(threading.Thread):
    """Puts the bytes of each connection to a bus port together; loopback loses none and changes no order."""

    def __init__(self, ports):
        super().__init__(daemon=True)
        self.ports, self.streams = set(ports), {}
        self.raw = socket.socket(socket.AF_PACKET, socket.SOCK_DGRAM, socket.htons(ETH_P_IP))
        self.raw.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 26)
        self.raw.bind(("lo", ETH_P_IP))

    def run(self):
        while True:
            self.take(self.raw.recv(1 << 17))

    def take(self, packet):
        tcp = packet[(packet[0] & 15) * 4:struct.unpack(">H", packet[2:4])[0]]
        if packet[9] != socket.IPPROTO_TCP:
            return
        source, target, sequence = struct.unpack(">HHI", tcp[:8])
        data = tcp[(tcp[12] >> 4) * 4:]
        if data and not self.ports.isdisjoint((source, target)):
            self.streams.setdefault((source, target), {}).setdefault(sequence, data)


def frames_of(stream):
    """Whole ones, up to the first byte that is missing."""
    expected, whole = min(stream), b""
    while expected in stream:
        whole += stream[expected]
        expected = (expected + len(stream[expected])) % (1 << 32)
    at = 0
    while whole[at:at + 4] == b"TORB":
        size = HEAD_BYTES + struct.unpack("<I", whole[at + 8:at + 12])[0] + whole[at + 7]
        if at + size > len(whole):
            return
        yield whole[at:at + size]
        at += size


def live(cluster):
    """Something of everything that nodes have to tell."""
    cluster.start()
    cluster.wait_ok()
    client = ClusterClient([node.port for node in cluster.nodes])
    admin = Client(cluster.nodes[0].port)
    admin.call("ACL", "SETUSER", "ann", "on", ">secret", "~*", "+@all")
    admin.call("FUNCTION", "LOAD", "#!lua name=mylib\nredis.register_function('one', function() return 1 end)\n")
    admin.call("PUBLISH", "news", "hello")
    admin.close()
    for number in range(200):
        client.call("SET", f"key:{number}", number)
    last = cluster.nodes[2]
    last.kill(signal.SIGTERM)
    last.start()
    cluster.wait_ok()
    last.kill()
    last.wipe()
    last.start()
    cluster.wait_ok()
    for number in range(200):
        client.call("APPEND", f"key:{number}", "x")
    client.close()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--write", required=True)
    options = parser.parse_args()
    if not run_in_own_network():
        sys.exit("not permitted to make network namespaces here")
    ip("link", "set", "lo", "up")
    cluster = Cluster(os.path.abspath(options.server), 3, ["cluster-partitions 16"], threads=[1])
    listener = Listener(node.port + BUS_OFFSET for node in cluster.nodes)
    listener.start()
    try:
        live(cluster)
    finally:
        cluster.stop()
    kept = {}
    for stream in list(listener.streams.values()):
        frames = list(frames_of(stream))
        if not any(frame[6] == GOSSIP for frame in frames):
            continue  # a stream between two shards
        for frame in frames:
            # The payload's first byte says what it is, but of kinds that have only one form.
            some = kept.setdefault((frame[6], frame[HEAD_BYTES]), [])
            if len(some) < KEPT and len(frame) < FRAME_BYTES_MAX:
                some.append(frame)
    with open(options.write, "wb") as file:
        for some in kept.values():
            file.write(b"".join(some))
    print({kind: len(some) for kind, some in sorted(kept.items())})


if __name__ == "__main__":
    main()

"""Hosts in several sites (network_hosts.py). Packets between two sites pass a process that delays them, so the kernel needs
no netem. The test itself is near to every host.
"""
import fcntl
import heapq
import itertools
import math
import multiprocessing
import os
import random
import select
import struct
import time

from network_hosts import HOST_LIFE_S, Hosts, ip

TUNSETIFF, IFF_TUN, IFF_NO_PI = 0x400454ca, 1, 0x1000
LAST_BYTE_OF_DESTINATION = 19  # in an IPv4 header


class DistantHosts(Hosts):
    """`sites` has a letter for each host. Each way takes half the round trip, give or take the share `jitter`."""

    def __init__(self, sites, round_trip_s, jitter):
        super().__init__(len(sites))
        self.sites, self.way_s, self.jitter = sites, round_trip_s / 2, jitter
        self.extra_s = multiprocessing.RawArray("d", len(sites))
        self.carried_bytes = multiprocessing.RawValue("q")
        self.devices = [self.add_device(i) for i in range(len(sites))]
        self.relay = multiprocessing.get_context("fork").Process(target=self.carry, daemon=True)
        self.relay.start()

    def add_device(self, i):
        device = os.open("/dev/net/tun", os.O_RDWR)
        fcntl.ioctl(device, TUNSETIFF, struct.pack("16sH22x", b"far", IFF_TUN | IFF_NO_PI))
        ip("link", "set", "far", "netns", str(self.holders[i].pid))
        ip("link", "set", "far", "mtu", "9000", "txqueuelen", "10000", "up", host=self.enter(i))
        for other, site in enumerate(self.sites):
            if site != self.sites[i]:
                ip("route", "add", self.address(other), "dev", "far", "src", self.address(i), host=self.enter(i))
        return device

    def slow_down(self, site, extra_s):
        """Adds to each way to and from the site; with math.inf nothing arrives."""
        for i, own in enumerate(self.sites):
            if own == site:
                self.extra_s[i] = extra_s

    def carry(self):
        rng, serials, on_the_way, last_due = random.Random(1), itertools.count(), [], {}
        end = time.monotonic() + HOST_LIFE_S
        while (now := time.monotonic()) < end:
            while on_the_way and on_the_way[0][0] <= now:
                _, _, receiver, packet = heapq.heappop(on_the_way)
                self.carried_bytes.value += os.write(self.devices[receiver], packet)
            for device in select.select(self.devices, [], [], on_the_way[0][0] - now if on_the_way else 1)[0]:
                packet = os.read(device, 65536)
                if packet[0] >> 4 != 4:
                    continue
                way = sender, receiver = self.devices.index(device), packet[LAST_BYTE_OF_DESTINATION] - 1
                delay_s = self.way_s * (1 + rng.uniform(-1, 1) * self.jitter) + self.extra_s[sender] + self.extra_s[receiver]
                if delay_s < math.inf:
                    last_due[way] = max(last_due.get(way, 0), time.monotonic() + delay_s)  # no packet overtakes another
                    heapq.heappush(on_the_way, (last_due[way], next(serials), receiver, packet))

    def close(self):
        self.relay.kill()
        self.relay.join()
        for device in self.devices:
            os.close(device)
        super().close()

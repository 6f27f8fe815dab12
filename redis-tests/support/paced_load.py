"""A load that takes a chosen amount of a cluster's CPU time, from cluster clients that put up with nothing but MOVED."""
import binascii
import itertools
import random
import re
import threading
import time

from cluster_under_test import Client, ReplyError

SCRIPT = "local n = 0 for i = 1, tonumber(ARGV[1]) do n = n + i end return redis.call('GET', KEYS[1])"
CLIENTS = 4
CALLS_PER_S = 800
WRITE_EVERY = 20
REFRESH_S = 0.3


def slot_of(key):
    return binascii.crc_hqx(key.encode(), 0) % 16384


def leader_ports(link):
    """By slot; None where it knows no leader."""
    ports = [None] * 16384
    for first, last, leader, *_ in link.call("CLUSTER", "SLOTS"):
        ports[first:last + 1] = [leader[1]] * (last + 1 - first)
    return ports


class StrictClient:
    def __init__(self, seed_port):
        self.seed_port, self.links, self.refreshed = seed_port, {}, 0

    def link(self, port):
        if port not in self.links:
            self.links[port] = Client(port, 30)
        return self.links[port]

    def refresh(self):
        self.refreshed = time.monotonic()
        self.ports = leader_ports(self.link(self.seed_port))
        for port in self.links.keys() - {self.seed_port, *self.ports}:
            self.links.pop(port).close()

    def call(self, key, *words):
        if time.monotonic() > self.refreshed + REFRESH_S:
            self.refresh()
        slot = slot_of(key)
        for hop in range(3000):
            try:
                return self.link(self.ports[slot] or self.seed_port).call(*words)
            except ReplyError as error:
                if not str(error).startswith("MOVED "):
                    raise
                self.ports[slot] = int(str(error).rpartition(":")[2])
                time.sleep(0.01 if hop > 1 else 0)  # two nodes send it to one another until they have heard the news
        raise TimeoutError(f"{key} is redirected without end")

    def close(self):
        for link in self.links.values():
            link.close()


class PacedLoad:
    """Most calls are scripts that count for a while and read their key; the others increment it.

    `choose` sets the keys and their weights, and `take` the CPU time. `stop` returns the errors and lost writes.
    """

    def __init__(self, seed_port):
        self.seed_port = seed_port
        self.choice, self.steps, self.calls_per_s = None, 0, CALLS_PER_S
        self.errors, self.counts, self.threads = [], [], []
        self.is_stopped = threading.Event()
        self.steps_per_s = self.calibrate()

    def calibrate(self):
        client = StrictClient(self.seed_port)
        steps = 20_000_000

        def cpu_s():
            return sum(map(float, re.findall(rb"used_cpu_(?:sys|user):(\S+)", client.call("k", "INFO", "cpu"))))
        client.call("k", "GET", "k")
        began = cpu_s()
        for _ in range(20):
            client.call("k", "EVAL_RO", SCRIPT, 1, "k", steps // 20)
        took_s = cpu_s() - began
        client.close()
        return steps / took_s

    def choose(self, keys, weights=None):
        self.choice = (keys, list(itertools.accumulate(weights or [1] * len(keys))))

    def take(self, cores, calls_per_s=CALLS_PER_S):
        """The time of the scripts' loops; the calls themselves come on top."""
        self.steps, self.calls_per_s = int(cores * self.steps_per_s / calls_per_s), calls_per_s

    def start(self):
        for seed in range(CLIENTS):
            self.counts.append({})
            self.threads.append(threading.Thread(target=self.run, args=(random.Random(seed), self.counts[-1]), daemon=True))
            self.threads[-1].start()

    def run(self, chance, counts):
        client = StrictClient(self.seed_port)
        due = time.monotonic()
        for number in itertools.count():
            due = max(due + CLIENTS / self.calls_per_s, time.monotonic() - 0.1)
            if self.is_stopped.wait(due - time.monotonic()):
                break
            keys, sums = self.choice
            key = chance.choices(keys, cum_weights=sums)[0]
            try:
                if number % WRITE_EVERY == 0:
                    client.call(key, "INCR", key)
                    counts[key] = counts.get(key, 0) + 1
                else:
                    client.call(key, "EVAL_RO", SCRIPT, 1, key, self.steps)
            except (OSError, ReplyError) as error:
                self.errors.append(f"{key}: {error!r}")
                break
        client.close()

    def halt(self):
        self.is_stopped.set()
        for thread in self.threads:
            thread.join()

    def stop(self):
        self.halt()
        client = StrictClient(self.seed_port)
        for key in set().union(*self.counts):
            acknowledged = sum(counts.get(key, 0) for counts in self.counts)
            found = int(client.call(key, "GET", key) or 0)
            if found != acknowledged:
                self.errors.append(f"{key} is {found} after {acknowledged} increments")
        client.close()
        return self.errors

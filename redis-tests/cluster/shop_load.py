"""Clients that shop at all nodes, whatever happens to these: the checker of faults.py --available.

Each shopper puts numbers into a cart, takes some out again, and counts its visits, at any node and with any W. In the end:
  - a cart has every number that was acknowledged, unless its shopper has asked to remove it;
  - it has none whose removal was acknowledged;
  - a counter has each acknowledged increment once, and at most those without an answer besides;
  - all owners show the same, soon after the last fault.
"""
import random
import threading
import time

from cluster_under_test import Client, ReplyError
from load import SILENCE_S, Load

PREFIX = "cart:"
SHOPPERS = 4
EQUAL_WITHIN_S = 5


class Shopper:
    def __init__(self, which):
        self.cart, self.counter = f"{PREFIX}{which}", f"{PREFIX}{which}:visits"
        self.added, self.touched, self.removed = [], set(), set()
        self.counted = self.uncertain = 0


class ShopLoad(Load):
    def __init__(self, ports, pause_s=0):
        super().__init__(ports, pause_s=pause_s)
        self.shoppers = [Shopper(which) for which in range(SHOPPERS)]

    def start(self, seed):
        self.threads = [threading.Thread(target=self.shop, args=(shopper, random.Random(seed + i)))
                        for i, shopper in enumerate(self.shoppers)]
        for thread in self.threads:
            thread.start()

    def shop(self, shopper, chance):
        client = self.client()
        client.link_timeout_s = 3 * SILENCE_S

        def write(*words):
            client.where[words[1]] = chance.choice(self.ports)
            return self.reply(client.call, "QUORUM", words[1], "W", chance.choice((1, "majority", "all")), *words)

        number = 0
        while not self.stop.is_set():
            number += 1
            if write("SADD", shopper.cart, number) is not None:
                shopper.added.append(number)
            if write("INCR", shopper.counter) is None:
                shopper.uncertain += 1
            else:
                shopper.counted += 1
            if not shopper.added:
                continue
            chosen = chance.choice(shopper.added)
            if chance.random() < 0.3:
                shopper.touched.add(chosen)
                if write("SREM", shopper.cart, chosen) == 1:
                    shopper.removed.add(chosen)
            elif self.reply(client.call, "QUORUM", shopper.cart, "R", "majority", "SISMEMBER", shopper.cart, chosen) is not None:
                self.writes, self.reads = self.writes - 1, self.reads + 1
        client.close()

    def shown(self):
        """For each key, the different things that its owners show."""
        views = {}
        for port in self.ports:
            link = Client(port, 30)
            for shopper in self.shoppers:
                for words in (("SMEMBERS", shopper.cart), ("GET", shopper.counter)):
                    try:
                        reply = link.call(*words)
                    except ReplyError:
                        continue  # it is no owner
                    view = frozenset(map(int, reply)) if isinstance(reply, list) else int(reply or 0)
                    views.setdefault(words[1], set()).add(view)
            link.close()
        return views

    def findings(self):
        views = self.shown()
        lost, anomalies = [], [f"owners differ in {key}" for key, shown in views.items() if len(shown) > 1]
        for shopper in self.shoppers:
            for cart in views[shopper.cart]:
                lost += [f"{shopper.cart} lacks {number}" for number in set(shopper.added) - shopper.touched - cart]
                anomalies += [f"{shopper.cart} has {number} again" for number in shopper.removed & cart]
            for count in views[shopper.counter]:
                if not shopper.counted <= count <= shopper.counted + shopper.uncertain:
                    (lost if count < shopper.counted else anomalies).append(
                        f"{shopper.counter} is {count} after {shopper.counted} increments and {shopper.uncertain} without an answer")
        return lost, anomalies

    def check_end(self):
        began = time.monotonic()
        while any(found := self.findings()) and time.monotonic() < began + EQUAL_WITHIN_S:
            time.sleep(0.05)  # one step of a bounded poll
        self.lost += found[0]
        self.anomalies += found[1]

"""Clients that write numbers which grow, and know what may be read after that: the checker of faults.py.

Each writer has keys of its own: a register, a list, a set, a counter, two registers that transactions change together, and a
list and a counter that a script changes together. It is the only one to write there, so a few bounds say what is right:
  - a read shows at least what was acknowledged before it began, and never less than an earlier read showed: from the
    primary, and from any copy with MAXAGE 0;
  - two registers that are written together are equal whenever they are read together;
  - a counter's replies grow, and none comes twice;
  - in the end lists, sets and counters have every acknowledged number, in order, once.
Keys with a time to live are there until it is over, and then gone; it is measured by this process's monotonic clock.
A command without a reply may be done or not, and later than the writer's next ones: it may lie in the socket of a node that is
suspended, or be on its way between two. But it is done once at most, and not before it was sent.
"""
import random
import threading
import time
from collections import deque

from cluster_under_test import Client, ClusterClient, ReplyError

WRITERS = 6
READERS = 3
# How much earlier or later a key may end: two nodes' clocks agree to some milliseconds, and a reply takes its time.
DEADLINE_DOUBT_S = 0.5
LONG_LIFE_S = 1800  # longer than a test, shorter than a clock's jump
IDLE_LINKS = 8
HURRY_S = 0.015
SILENCE_S = 0.7  # after which some clients try another node: one that hangs does not know that others have taken over
SCRIPT = "redis.call('RPUSH', KEYS[1], ARGV[1]) return redis.call('INCR', KEYS[2])"


def out_of_order(acknowledged, there):
    """The numbers of a list that cannot stand where they do."""
    wrong, before, highest = [], set(), 0
    for number in there:
        if number in before or (number < highest and number in acknowledged):
            wrong.append(number)
        before.add(number)
        highest = max(highest, number)
    return wrong


class Register:
    """What is known of one writer's keys: bounds for what a read may show."""

    def __init__(self):
        self.lock = threading.Lock()
        self.begun = 0  # the last number whose write has begun
        self.acknowledged = 0
        self.seen = 0  # the highest that a finished read has shown
        self.in_doubt = set()  # numbers of SETs that ended without a word
        self.done = set()  # numbers that a read has shown before the next SET began
        self.kept = {"list": [], "set": [], "script": []}  # acknowledged numbers
        self.counts = {"counter": [0, 0, 0], "calls": [0, 0, 0]}  # acknowledged, unknown, the last reply


class Load:
    def __init__(self, ports, pause_s=0):
        """`pause_s`: of each client between two requests, but for the moments around a fault."""
        self.pause_s = pause_s
        self.hurried = threading.Event()
        self.goes_on = threading.Event()  # cleared: no client begins a request
        self.goes_on.set()
        self.ports = ports
        self.registers = [Register() for _ in range(WRITERS)]
        self.stop = threading.Event()
        self.lost, self.anomalies = [], []
        self.writes = self.reads = self.unknown = 0
        self.threads = [threading.Thread(target=self.write, args=(i,)) for i in range(WRITERS)]

    @property
    def has_found(self):
        return bool(self.lost or self.anomalies)

    def start(self, seed):
        self.threads += [threading.Thread(target=self.read, args=(seed + i,)) for i in range(READERS)]
        self.threads.append(threading.Thread(target=self.expire, args=(seed,)))
        self.threads.append(threading.Thread(target=self.wander, args=(seed,)))
        for thread in self.threads:
            thread.start()

    def end(self):
        self.stop.set()
        self.goes_on.set()
        for thread in self.threads:
            thread.join()

    def client(self):
        client = ClusterClient(self.ports, timeout_s=30)
        client.retry_s = max(client.retry_s, self.pause_s)
        return client

    def hurry(self):
        """Full speed for a moment, so that the fault that follows meets requests on their way."""
        self.hurried.set()
        threading.Timer(3 * HURRY_S, self.hurried.clear).start()
        time.sleep(HURRY_S)  # until all clients are at it

    def rest(self):
        self.goes_on.wait()
        if self.pause_s > 0:
            self.hurried.wait(self.pause_s)

    def write(self, which):
        client = self.client()
        client.link_timeout_s = SILENCE_S
        register = self.registers[which]
        number = 0
        while not self.stop.is_set():
            number += 1
            with register.lock:
                register.begun = number
            if self.reply(client.call, "SET", f"register:{which}", number) is not None:
                with register.lock:
                    register.acknowledged = number
            else:
                register.in_doubt.add(number)
            if self.reply(client.call, "RPUSH", f"list:{which}", number) is not None:
                register.kept["list"].append(number)
            if self.reply(client.call, "SADD", f"set:{which}", number) is not None:
                register.kept["set"].append(number)
            self.count(which, "counter", self.reply(client.call, "INCR", f"counter:{which}"))
            pair = f"{{pair:{which}}}"
            self.reply(client.transact, pair, ("SET", pair + "a", number), ("SET", pair + "b", number))
            script = f"{{script:{which}}}"
            calls = self.reply(client.call, "EVAL", SCRIPT, 2, script + "list", script + "calls", number, key=script)
            self.count(which, "calls", calls)
            if calls is not None:
                register.kept["script"].append(number)
        client.close()

    def reply(self, call, *words, **more):
        """None if there was none. Such a command is not repeated: it may be done."""
        self.rest()
        try:
            reply = call(*words, retry_unknown=False, **more)
            self.writes += 1
            return reply
        except (OSError, ReplyError):
            self.unknown += 1
            return None

    def count(self, which, name, reply):
        count = self.registers[which].counts[name]
        if reply is None:
            count[1] += 1
            return
        if reply <= count[2]:
            self.anomalies.append(f"{name} {which}: {reply} came after {count[2]}")
        count[0] += 1
        count[2] = reply

    def read(self, seed):
        chance = random.Random(seed)
        client = self.client()
        while not self.stop.is_set():
            self.rest()
            which = chance.randrange(WRITERS)
            try:
                if chance.random() < 0.3:
                    pair = f"{{pair:{which}}}"
                    one, other = client.transact(pair, ("GET", pair + "a"), ("GET", pair + "b"))
                    if one != other:
                        self.anomalies.append(f"pair {which}: {one} and {other}")
                else:
                    self.read_register(which, client.call)
                self.reads += 1
            except (OSError, ReplyError):
                continue
        client.close()

    def wander(self, seed):
        """Asks any node, as a client does that has missed all news of who leads what. Its connections are older than any fault
        just now: one that hangs answers them first when it goes on."""
        chance = random.Random(seed)
        idle = {port: deque() for port in self.ports}
        while not self.stop.is_set():
            self.rest()
            port = chance.choice(self.ports)
            try:
                client = idle[port].popleft() if len(idle[port]) >= IDLE_LINKS else Client(port, SILENCE_S)
            except OSError:
                time.sleep(0.01)  # it does not run
                continue
            try:
                self.read_register(chance.randrange(WRITERS), client.call, from_copy=chance.random() < 0.5)
                self.reads += 1
            except ReplyError:
                pass  # another leads it
            except OSError:
                client.close()
                continue
            idle[port].append(client)
        for client in (client for links in idle.values() for client in links):
            client.close()

    def read_register(self, which, call, from_copy=False):
        register = self.registers[which]
        with register.lock:
            least = max(register.acknowledged, register.seen)
        key = f"register:{which}"
        value = int(call(*(("QUORUM", key, "R", 1, "MAXAGE", 0) if from_copy else ()), "GET", key) or 0)
        with register.lock:
            if value == register.begun:
                register.done.add(value)
            may_be_late = value in register.in_doubt and value not in register.done
            if not least <= value <= register.begun and not may_be_late:
                self.anomalies.append(f"register {which}: read {value}, not within {least} and {register.begun}")
            register.seen = max(register.seen, value)

    def expire(self, seed):
        """Keys with deadlines: short ones, looked at before and after their end, and long ones."""
        chance = random.Random(seed)
        client = self.client()
        living = []  # key, and between which two moments it ends
        number = 0
        while not self.stop.is_set():
            number += 1
            life_s = LONG_LIFE_S if chance.random() < 0.05 else chance.uniform(0.5, 6)
            began = time.monotonic()
            if self.reply(client.call, "SET", f"deadline:{number}", number, "PX", int(life_s * 1000)) is not None:
                living.append((f"deadline:{number}", began + life_s, time.monotonic() + life_s))
            for _ in range(3):
                self.look_at_deadline(client, living, chance.randrange(len(living) or 1))
            if len(living) > 200:
                living.pop(chance.randrange(len(living)))
        client.close()

    def look_at_deadline(self, client, living, place):
        if place >= len(living):
            return
        key, earliest, latest = living[place]
        began = time.monotonic()
        try:
            left_ms = client.call("PTTL", key)
        except (OSError, ReplyError):
            return
        ended = time.monotonic()
        self.reads += 1
        gone = left_ms == -2
        if gone and ended < earliest - DEADLINE_DOUBT_S:
            self.lost.append(f"{key} has gone {earliest - ended:.3f} s before its time")
        elif not gone and began > latest + DEADLINE_DOUBT_S:
            self.anomalies.append(f"{key} is there {began - latest:.3f} s after its end, with {left_ms} ms left")
        elif not gone and left_ms / 1000 > latest - began + DEADLINE_DOUBT_S:
            self.anomalies.append(f"{key} has {left_ms} ms left, not {latest - began:.3f} s")
        if gone or began > latest:
            living.pop(place)

    def check_end(self):
        """When all is quiet again: is there what was acknowledged?"""
        client = self.client()
        for which, register in enumerate(self.registers):
            script = f"{{script:{which}}}"
            there = {"list": client.call("LRANGE", f"list:{which}", 0, -1), "set": client.call("SMEMBERS", f"set:{which}"),
                     "script": client.call("LRANGE", script + "list", 0, -1)}
            for name, kept in register.kept.items():
                self.check_numbers(f"{name} {which}", kept, [int(item) for item in there[name] or []], name != "set")
            for name, key in (("counter", f"counter:{which}"), ("calls", script + "calls")):
                kept, unknown, _ = register.counts[name]
                value = int(client.call("GET", key) or 0)
                if value < kept:
                    self.lost.append(f"{name} {which} is {value} after {kept} acknowledged changes")
                if value > kept + unknown:
                    self.anomalies.append(f"{name} {which} is {value} after {kept} changes and {unknown} without an answer")
        client.close()

    def check_numbers(self, name, kept, there, has_order):
        lost = sorted(set(kept) - set(there))
        if lost:
            self.lost.append(f"{name}: {len(lost)} acknowledged numbers are gone, the first is {lost[0]}")
        if has_order and (wrong := out_of_order(set(kept), there)):
            self.anomalies.append(f"{name}: {wrong[0]} is there twice, or behind a later number though it was acknowledged")

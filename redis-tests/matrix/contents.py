"""What a set-up should hold, and whether it does."""
import functools
import time

from cluster_under_test import ReplyError
from things import AVAILABLE_PREFIX, GENERATIONS, data_set
from visitor import Visitor

SIBLINGS_KEY = AVAILABLE_PREFIX + "siblings"
# Changes of these reach the other nodes of a cluster after their reply.
SPREADING = ("available keys", "siblings")
SPREAD_S = 5


class Reference:
    """What a plain server answers just after it was given each generation. `without`: groups that are left out."""

    def __init__(self, node, without):
        self.without = without
        self.answers = {}
        with Visitor(node) as visitor:
            for g in range(1, GENERATIONS + 1):
                visitor.write(self.things(g))
                self.answers[g] = {name: visitor.read(thing) for name, thing in self.things(g).items()}
        for name, answer in self.answers[1].items():
            assert not any(reply in (None, [], [0]) or str(reply).startswith("error") for reply in answer), \
                f"{name}: {answer!r:.500}"
            assert answer != self.answers[2][name] or self.things(1)[name].reads != self.things(2)[name].reads, \
                f"{name} is read alike in two generations"

    @functools.cache
    def things(self, g):
        return {name: thing for name, thing in data_set(g).items() if thing.group not in self.without}


class Contents:
    """One generation of the data set. In a cluster an available key with siblings comes with it."""

    def __init__(self, reference, generation, has_siblings):
        self.reference, self.generation = reference, generation
        self.has_siblings = has_siblings and "available keys" not in reference.without
        self.things, self.answers = reference.things(generation), reference.answers[generation]
        self.siblings = [b"%d one" % generation, b"%d other" % generation]

    def following(self):
        return Contents(self.reference, self.generation % GENERATIONS + 1, self.has_siblings)

    def write(self, node, names=None):
        with Visitor(node) as visitor:
            visitor.write({name: thing for name, thing in self.things.items() if names is None or name in names})
            if self.has_siblings:
                visitor.client.call("SELECT", 0)
                context = visitor.client.call("GETVERSIONS", SIBLINGS_KEY)[0]
                for value in self.siblings:
                    visitor.client.call("SETVERSION", SIBLINGS_KEY, context, value)

    def differences(self, node):
        """By group: what is not as it was written."""
        end = time.monotonic() + SPREAD_S
        with Visitor(node) as visitor:
            found = self._differences(visitor, self.things)
            while node.standalone_port != node.port and found.keys() & set(SPREADING) and time.monotonic() < end:
                time.sleep(0.05)  # one step of a bounded poll
                found = {group: text for group, text in found.items() if group not in SPREADING}
                again = {name: thing for name, thing in self.things.items() if thing.group in SPREADING}
                found |= self._differences(visitor, again)
        return found

    def _differences(self, visitor, things):
        found = {}
        for name, thing in things.items():
            for command, seen, wanted in zip(thing.reads, visitor.read(thing), self.answers[name]):
                if seen != wanted:
                    found.setdefault(thing.group, []).append(f"{name}: {command[0]} gives {seen!r:.150}, not {wanted!r:.150}")
                    break
        if self.has_siblings:
            reply = visitor.run(0, [("GETVERSIONS", SIBLINGS_KEY)])[0]
            if isinstance(reply, ReplyError) or sorted(reply[1]) != self.siblings:
                found["siblings"] = [f"{SIBLINGS_KEY}: {reply!r}"]
        return found

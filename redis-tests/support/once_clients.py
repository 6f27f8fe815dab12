"""Clients that know every reply beforehand, so that a write which ran twice, or not at all, shows at once."""
import collections
import itertools

BUMP = "redis.call('INCR', KEYS[1]) return redis.call('INCR', KEYS[1])"
FAIL = "redis.call('INCR', KEYS[1]) return redis.error_reply('FAILED on purpose')"


class Tally:
    """Pipelines of all kinds of writes within one slot, on keys of its own in many slots."""

    def __init__(self, name, key_count=12):
        self.keys = [f"{name}:{i}" for i in range(key_count)]
        self.counts = collections.Counter()

    def step(self, key, form):
        """Commands, each with its reply."""
        before, flag = self.counts[key], f"{{{key}}}:flag"
        self.counts[key] += 2 if form == 2 else 1
        return [
            [(("INCR", key), before + 1)],
            [(("MULTI",), "OK"), (("INCR", key), "QUEUED"), (("EXEC",), [before + 1])],
            [(("EVAL", BUMP, 1, key), before + 2)],
            [(("EVAL", FAIL, 1, key), "FAILED on purpose")],
            [(("EXISTS", flag), 0), (("SETNX", flag, 1), 1), (("SETNX", flag, 2), 0), (("GETDEL", flag), b"1"),
             (("INCR", key), before + 1)],
        ][form]

    def run(self, link, rng):
        """One pipeline. Returns what was wrong."""
        steps = [self.step(rng.choice(self.keys), rng.choice([0, 0, 0, 1, 2, 3, 4])) for _ in range(rng.randint(1, 30))]
        pairs = list(itertools.chain(*steps))
        link.send(*[command for command, _ in pairs])
        replies = [link.read_item() for _ in pairs]
        return [f"{command} gave {reply!r}, not {expected!r}" for (command, expected), reply in zip(pairs, replies)
                if str(reply) != str(expected)]


class Relay:
    """One client pushes numbers to a list, and another, blocked on it, must get each once."""

    def __init__(self, key):
        self.key, self.count = key, 0

    def run(self, pusher, taker):
        self.count += 1
        taker.send(("BLPOP", self.key, 0))
        pusher.call("RPUSH", self.key, self.count)
        taken = taker.read_item()
        return [] if taken == [self.key.encode(), b"%d" % self.count] else [f"BLPOP gave {taken!r}, not {self.count}"]


def cut_links(node):
    """Ends the connections over which other nodes forward to this one."""
    for line in node.call("CLIENT", "LIST").decode().splitlines():
        fields = dict(field.split("=", 1) for field in line.split())
        if "e" in fields["flags"]:
            node.call("CLIENT", "KILL", "ID", fields["id"])

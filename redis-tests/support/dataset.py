"""A data set for tests that carry one from a server to another: keys of every type, read again and compared."""
import sys

DATABASES = (0, 1, 9)


def word(rng):
    kind = rng.randrange(8)
    if kind == 0:
        return str(rng.choice((0, -1, 127, -129, 32768, -70000, 2**31, -2**40, 2**63 - 1, rng.randrange(10**9))))
    if kind == 1:
        return ("abc" * 3000)[:rng.randrange(1, 9000)]
    if kind == 2:
        return bytes(rng.randrange(256) for _ in range(rng.randrange(1, 200)))
    if kind == 3:
        return ""
    return "w%d" % rng.randrange(10**6)


def count(rng):
    return rng.choice((1, 3, 20, 127, 128, 129, 600, 3000))


def fill(link, rng, keys=30):
    """So many keys of every type the server has, and ten times as many strings; returns the types."""
    makers = {
        "string": lambda key: [("SET", key, word(rng))],
        "list": lambda key: [(rng.choice(("RPUSH", "LPUSH")), key, word(rng)) for _ in range(count(rng))],
        "set": lambda key: [("SADD", key, word(rng)) for _ in range(count(rng))],
        "intset": lambda key: [("SADD", key, rng.randrange(-2**rng.choice((10, 20, 40)), 2**20))
                               for _ in range(count(rng))],
        "hash": lambda key: [("HSET", key, word(rng), word(rng)) for _ in range(count(rng))],
        "zset": lambda key: [("ZADD", key, rng.choice((rng.random() * 1e6, rng.randrange(-99, 99), "inf", "-inf")),
                              word(rng)) for _ in range(count(rng))],
    }
    probes = {"string": "SET", "list": "RPUSH", "set": "SADD", "intset": "SADD", "hash": "HSET", "zset": "ZADD"}
    known = [name for name in makers if link.ask("COMMAND", "INFO", probes[name])[0] is not None]
    for db in DATABASES:
        link.ask("SELECT", db)
        for name in known:
            for number in range(keys if name != "string" else 10 * keys):
                key = f"{name}:{number}"
                commands = makers[name](key)
                if rng.randrange(3) == 0:
                    commands.append(("PEXPIRE", key, rng.randrange(10**6, 10**9)))
                for command in commands:
                    link.send(*command)
                for _ in commands:
                    reply = link.read()
                    if isinstance(reply, RuntimeError):
                        raise reply
    return known


def value_of(link, key):
    kind = link.ask("TYPE", key)
    if kind == b"string":
        return kind, link.ask("GET", key)
    if kind == b"list":
        return kind, link.ask("LRANGE", key, 0, -1)
    if kind == b"set":
        return kind, sorted(link.ask("SMEMBERS", key))
    if kind == b"zset":
        # As numbers: 7.0 writes scores with seventeen digits, 7.2 with the fewest that read back the same.
        flat = link.ask("ZRANGE", key, 0, -1, "WITHSCORES")
        return kind, [(member, float(score)) for member, score in zip(flat[::2], flat[1::2])]
    if kind == b"array":
        return kind, [link.ask("ARSCAN", key, 0, 2**64 - 2), link.ask("ARNEXT", key)]
    if kind == b"stream":
        groups = [group[:8] for group in link.ask("XINFO", "GROUPS", key)]  # name, consumers, pending, last id
        return kind, [link.ask("XRANGE", key, "-", "+"), groups]
    flat = link.ask("HGETALL", key)
    return kind, sorted(zip(flat[::2], flat[1::2]))


def content(link, databases=DATABASES):
    """{(database, key): (type, value, deadline)}"""
    found = {}
    for db in databases:
        link.ask("SELECT", db)
        for key in link.ask("KEYS", "*"):
            found[db, key] = (*value_of(link, key), link.ask("PEXPIRETIME", key))
    return found


def compare(what, left, right):
    missing = left.keys() ^ right.keys()
    if missing:
        sys.exit(f"{what}: {len(missing)} keys are on one side only: {sorted(missing)[:5]}")
    for place, entry in left.items():
        if entry != right[place]:
            sys.exit(f"{what}: {place} differs:\n{entry!r:.600}\n{right[place]!r:.600}")
    print(f"{what}: {len(left)} keys are the same")


def fill_common(link, rng, common):
    fill(link, rng)
    for db in DATABASES:
        link.ask("SELECT", db)
        for key in link.ask("KEYS", "*"):
            if key.split(b":")[0].decode() not in common:
                link.ask("DEL", key)

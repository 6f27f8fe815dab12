"""The data set: every kind of thing that Torc stores, with the commands that write it and those that read it.

Its values depend on a generation, so that a write which is lost does not hide behind the one before. Nothing in it depends on
chance or on the moment of writing: every server that has been given a generation answers alike.
"""
import json
import time
from typing import NamedTuple

GENERATIONS = 3
FAR_S = int(time.time()) + 10 * 86400
FAR_MS = FAR_S * 1000
AVAILABLE_PREFIX = "cart:"
DOCUMENTS = 40
MEMCACHED = "memcached"  # as the first word of a command: the second is a request to that port
KEY = object()  # stands for the thing's key
# For each member, whether it has a TTL.
WITH_TTLS = "for i, m in ipairs(ARGV) do ARGV[i] = math.min(redis.call('FIELDTTL', KEYS[1], m), 0) end return ARGV"


class Thing(NamedTuple):
    group: str  # what a cell names if it does not arrive
    db: int
    key: str | None  # None: it is kept beside the keys
    writes: list
    reads: list


def key_thing(key, writes, reads, db=0, group="keys"):
    def named(commands):
        return [tuple(key if word is KEY else word for word in command) for command in commands]
    return key if db == 0 else f"{key} in database {db}", Thing(
        group, db, key, named([("DEL", KEY), *writes]), named([("TYPE", KEY), ("PEXPIRETIME", KEY), *reads]))


def flat(rows):
    return [word for row in rows for word in row]


def values(g, count):
    """By kind: the commands that make a value of so many elements, and those that read all of it."""
    words = [f"{g}:{number}:{number * 2654435761 % 2**32:x}:element" for number in range(count)]
    few = words[:600]
    return {
        "string": ([("SET", KEY, "".join(words) * 3)], [("GET", KEY)]),
        "bitmap": ([("SETBIT", KEY, 300 * count + g, 1)], [("BITPOS", KEY, 1), ("STRLEN", KEY)]),
        "hyperloglog": ([("PFADD", KEY, *words, *range(g))], [("PFCOUNT", KEY)]),
        "list": ([("RPUSH", KEY, *words)], [("LRANGE", KEY, 0, -1)]),
        "set": ([("SADD", KEY, *words)], [("SMEMBERS", KEY)]),
        "integers": ([("SADD", KEY, *range(g, g + count))], [("SMEMBERS", KEY)]),
        "member-ttls": ([("SADD", KEY, *words), ("FIELDPEXPIREAT", KEY, FAR_MS + g, *words[::2])],
                        [("SMEMBERS", KEY), ("EVAL_RO", WITH_TTLS, 1, KEY, *few)]),
        "hash": ([("HSET", KEY, *flat(enumerate(words)))], [("HGETALL", KEY)]),
        "field-ttls": ([("HSET", KEY, *flat(enumerate(words))),
                        ("HPEXPIREAT", KEY, FAR_MS + g, "FIELDS", count // 2, *range(count // 2))],
                       [("HGETALL", KEY), ("HPEXPIRETIME", KEY, "FIELDS", count, *range(count))]),
        "zset": ([("ZADD", KEY, *flat((number / 4, word) for number, word in enumerate(words)))],
                 [("ZRANGE", KEY, 0, -1, "WITHSCORES")]),
        "geo": ([("GEOADD", KEY, *flat((number / 100, 50, word) for number, word in enumerate(few)))], [("GEOHASH", KEY, *few)]),
        "array": ([("ARSET", KEY, 0, *words), ("ARSET", KEY, 10**9, g)], [("ARSCAN", KEY, 0, 10**10), ("ARNEXT", KEY)]),
        "stream": ([("XADD", KEY, f"{g}-{number}", "text", word * 5) for number, word in enumerate(few)],
                   [("XRANGE", KEY, "-", "+")]),
        "json": ([("JSON.SET", KEY, "$", json.dumps({"g": g, "words": words, "nested": {"half": 0.5, "none": None}}))],
                 [("JSON.GET", KEY)]),
        "vectorset": ([("VADD", KEY, "VALUES", 8, *((number * at * 37 + at) % 101 for at in range(1, 9)), word,
                        "SETATTR", '{"a":1}') for number, word in enumerate(few[:200])],
                      [("VCARD", KEY), ("VEMB", KEY, few[1]), ("VGETATTR", KEY, few[2]), ("VRANGE", KEY, "-", "+", -1)]),
        "suggestions": ([("FT.SUGADD", KEY, word, number + 1, "PAYLOAD", g) for number, word in enumerate(few[:200])],
                        [("FT.SUGLEN", KEY), ("FT.SUGGET", KEY, g, "MAX", 200, "WITHSCORES", "WITHPAYLOADS")]),
        "bloom": ([("BF.RESERVE", KEY, 0.001, 30 * count), ("BF.MADD", KEY, *words)],
                  [("BF.CARD", KEY), ("BF.MEXISTS", KEY, *few)]),
        "cuckoo": ([("CF.RESERVE", KEY, 30 * count), ("CF.INSERT", KEY, "ITEMS", *words)], [("CF.MEXISTS", KEY, *few)]),
        "count-min": ([("CMS.INITBYDIM", KEY, 10 * count, 4), ("CMS.INCRBY", KEY, *flat((word, g) for word in words))],
                      [("CMS.QUERY", KEY, *few)]),
        "top-k": ([("TOPK.RESERVE", KEY, 3, 8 * count, 4, 0.9), ("TOPK.ADD", KEY, *words, *words[:2])],
                  [("TOPK.LIST", KEY, "WITHCOUNT")]),
        "t-digest": ([("TDIGEST.CREATE", KEY), ("TDIGEST.ADD", KEY, *range(g, g + count))],
                     [("TDIGEST.MIN", KEY), ("TDIGEST.MAX", KEY), ("TDIGEST.QUANTILE", KEY, 0.25, 0.5)]),
    }


def of_every_type(g):
    for kind, (writes, reads) in values(g, 4).items():
        yield key_thing(f"{kind}:small", writes, reads)
        yield key_thing(f"{kind}:ttl", [*writes, ("PEXPIREAT", KEY, FAR_MS + g)], reads, db=15, group="databases")
    for kind, (writes, reads) in values(g, 2500).items():
        yield key_thing(f"{kind}:large", writes, reads)
    yield key_thing("counter", [("INCRBY", KEY, g), ("PEXPIREAT", KEY, FAR_MS)], [("GET", KEY)])
    yield key_thing("counter", [("INCRBY", KEY, -g)], [("GET", KEY)], db=1, group="databases")


def streams_and_items(g):
    yield key_thing("jobs", [
        ("XGROUP", "CREATE", KEY, "workers", 0, "MKSTREAM"),
        *(("XADD", KEY, f"{g}-{number}", "job", number) for number in range(5)),
        ("XGROUP", "CREATE", KEY, "idle", "$"), ("XGROUP", "CREATECONSUMER", KEY, "workers", "bob"),
        ("XREADGROUP", "GROUP", "workers", "ann", "COUNT", 3, "STREAMS", KEY, ">"), ("XACK", KEY, "workers", f"{g}-0"),
        ("XDEL", KEY, f"{g}-4")], [("XRANGE", KEY, "-", "+"), ("XINFO", "GROUPS", KEY), ("XPENDING", KEY, "workers")],
        group="stream groups")
    for name, data in (("small", f"item {g}"), ("large", f"{g} item" * 20_000)):
        yield key_thing(f"item:{name}", [(MEMCACHED, f"ms item:{name} {len(data)} F{70000 + g} E{900 + g} T{FAR_S}\r\n{data}")],
                        [(MEMCACHED, f"mg item:{name} v f c")], group="items")


def available_keys(g):
    """They are strong keys on one server."""
    for size, count in (("small", 4), ("large", 300)):
        for kind in ("string", "set", "field-ttls", "zset", "hyperloglog"):
            writes, reads = values(g, count)[kind]
            deadline = [("PEXPIREAT", KEY, FAR_MS + g)] if size == "small" else []
            yield key_thing(f"{AVAILABLE_PREFIX}{kind}:{size}", writes + deadline, reads, group="available keys")
    yield key_thing(AVAILABLE_PREFIX + "counter", [("INCRBY", KEY, g)], [("GET", KEY)], group="available keys")


def indexes(g):
    for db in (0, 1):
        for number in range(DOCUMENTS if db == 0 else 3):
            fields = ("name", f"{('shoe', 'boot')[number % 2]} model{g}", "colour", f"c{number % 3}", "price", number + g,
                      "place", f"{number},50", "v", bytes([0, 0, number, 65, 0, 0, 128, 63]))
            yield key_thing(f"doc:{number}", [("HSET", KEY, *fields)], [("HGETALL", KEY)], db, "databases" if db else "keys")
        by_price = ("SORTBY", "price", "RETURN", 1, "price", "LIMIT", 0, 100)
        yield f"index in database {db}", Thing("indexes", db, None, [
            ("FT.CREATE", "docs", "PREFIX", 1, "doc:", "SCHEMA", "name", "TEXT", "colour", "TAG", "price", "NUMERIC", "SORTABLE",
             "place", "GEO", "v", "VECTOR", "HNSW", 6, "TYPE", "FLOAT32", "DIM", 2, "DISTANCE_METRIC", "L2"),
            ("FT.ALIASUPDATE", "shop", "docs"), ("FT.SYNUPDATE", "docs", "footwear", "shoe", "sneaker")], [
            ("FT._LIST",), ("FT.ALIASLIST", "docs"), ("FT.SYNDUMP", "docs"),
            ("FT.SEARCH", "shop", f"sneaker model{g}", *by_price),
            ("FT.SEARCH", "docs", "@colour:{c1} @price:[2 30] @place:[0 50 900 km]", *by_price),
            ("FT.SEARCH", "docs", "*=>[KNN 2 @v $q]", "PARAMS", 2, "q", bytes(8), *by_price, "DIALECT", 2)])
    yield key_thing("note:1", [("JSON.SET", KEY, "$", json.dumps({"tag": f"t{g}"}))], [("JSON.GET", KEY)])
    yield "index of JSON", Thing("indexes", 0, None, [
        ("FT.CREATE", "notes", "ON", "JSON", "PREFIX", 1, "note:", "SCHEMA", "$.tag", "AS", "tag", "TAG")], [
        ("FT.SEARCH", "notes", f"@tag:{{t{g}}}", "NOCONTENT")])
    others = [f"word{other}" for other in range(1, GENERATIONS + 1) if other != g]
    yield "dictionary", Thing("indexes", 0, None, [
        ("FT.DICTADD", "words", "always", f"word{g}"), ("FT.DICTDEL", "words", *others)], [("FT.DICTDUMP", "words")])


def data_set(g):
    """By name, in the order of writing."""
    library = ("#!lua name=shop\n"
               f"redis.register_function{{function_name='g', callback=function() return {g} end, flags={{'no-writes'}}}}")
    return dict([
        *of_every_type(g), *streams_and_items(g), *available_keys(g), *indexes(g),
        ("function", Thing("functions", 0, None, [("FUNCTION", "LOAD", "REPLACE", library)], [("FCALL_RO", "g", 0)])),
        ("user", Thing("users", 0, None, [("ACL", "SETUSER", "ann", "reset", "on", f">password{g}", f"~of{g}:*", "+@read")],
                       [("ACL", "GETUSER", "ann")]))])

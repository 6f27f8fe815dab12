"""Cases for keys of any type, strings, bitmaps, HyperLogLogs and memcached's items."""
from .case import Case, table

FAR_S = 4_000_000_000  # a Unix time that does not come during a run
SET_AGAIN = "SET <string> <value>"

KEYS = table(
    "EXISTS/TOUCH/TYPE/DUMP <string>", "EXISTS 10[ <values>:<i> ]", "DUMP <hash>", "DUMP <zset>", "DUMP <list>",
    "OBJECT ENCODING/REFCOUNT/IDLETIME/TIER <hash>", "MEMORY USAGE <hash>",
    Case("OBJECT FREQ <hash>", setup="CONFIG GET maxmemory-policy ; CONFIG SET maxmemory-policy allkeys-lfu",
         cleanup="CONFIG SET maxmemory-policy <reply1>", alone=True),
    "DEL/UNLINK 5[ <missing>:<i> ]",
    Case("DEL/UNLINK <string>", SET_AGAIN),
    Case("DEL/UNLINK <set>", "SADD <set> [ m<i> ]"),
    Case("DELMATCH <keys>:1", "SET <keys>:1 value:1", alone=True),
    "EXPIRE <string> 3600", "PEXPIRE <string> 3600000", f"EXPIREAT <string> {FAR_S}", f"PEXPIREAT <string> {FAR_S}000",
    Case("TTL/PTTL/EXPIRETIME/PEXPIRETIME <string>", setup="EXPIRE <string> 3600"),
    Case("PERSIST <string>", before="EXPIRE <string> 3600"),
    Case("RENAME/RENAMENX <hash> <new>", "RENAME <new> <hash>"),
    Case("MOVE <hash> 1", "SELECT 1 ; MOVE <hash> 0 ; SELECT 0", bare=True),
    "COPY <string> <new> REPLACE", "COPY <hash> <new> REPLACE", "COPY <zset> <new> REPLACE",
    Case("RESTORE/RESTORE-ASKING <new> 0 <reply> REPLACE", setup="DUMP <hash>"),
    "SORT/SORT_RO <numbers>", "SORT <list> ALPHA LIMIT 0 10", "SORT <integers> BY <keys>:* GET <keys>:* ALPHA STORE <new>",
    Case("KEYS <keys>:1*", alone=True), "SCAN 0 MATCH <keys>:* COUNT 100",
    Case("RANDOMKEY/DBSIZE", setup="EXISTS <keys>:1"),
    Case("SWAPDB 0 1", "SWAPDB 0 1", setup="EXISTS <keys>:1", alone=True),
    Case("FLUSHDB/FLUSHALL SYNC", "MSET [ <new>:<i> value:<i> ]", alone=True),
)

STRINGS = table(
    "GET/STRLEN/DIGEST <string>", "GET <missing>", "GETRANGE/SUBSTR <string> 10 40", "GETEX <string> EX 3600",
    Case("GET <string>", setup="CLIENT TRACKING ON"),
    "SET/GETSET/SETNX <string> <value>", "SET <string> <value> EX 3600", "SETEX/PSETEX <string> 3600000 <value>",
    Case("SET/SETNX <new> <value>", "DEL <new>"),
    "SETRANGE <string> 10 abcdefgh",
    Case("APPEND <string> abcdefgh", SET_AGAIN),
    Case("GETDEL <string>", SET_AGAIN),
    Case("DELIFEQ <string> <value>", SET_AGAIN),
    Case("DELEX <string> IFEQ <value>", SET_AGAIN),
    "MGET 10[ <values>:<i> ]", "MGET [ <keys>:<i> ]", "MSET 10[ <new>:<i> <value> ]", "MSET [ <new>:<i> value:<i> ]",
    "MSETEX 10 10[ <new>:<i> <value> ] EX 3600",
    Case("MSETNX 10[ <new>:<i> <value> ]", "DEL 10[ <new>:<i> ]"),
    "INCR <number>", "INCRBY <number> 2", "INCREX <number> BYINT 2 EX 3600",
    Case("DECR <number>", setup="SET <number> 9000000"),
    Case("DECRBY <number> 2", setup="SET <number> 9000000"),
    Case("INCRBYFLOAT <number> 0.5", "INCRBYFLOAT <number> -0.5"),
    "LCS <words> <words2>",
    "CL.THROTTLE <new> 1000000 1 60",
)

BITS = table(
    "GETBIT <string> 100", "BITCOUNT <string>", "BITFIELD_RO <string> GET u8 16", "BITFIELD <string> INCRBY u8 16 1 GET i16 64",
    Case("SETBIT <string> 100 1", "SETBIT <string> 100 0"),
    Case("BITPOS <new> 1", setup="SETBIT <new> <n>000 1"),
    "BITOP AND/XOR <new> <string> <string2>", "BITOP NOT <new> <string>",
    "PFADD <hll> m1", "PFCOUNT <hll>", "PFCOUNT <hll> <hll2> <hll3>", "PFMERGE <new> <hll> <hll2> <hll3>",
    Case("PFADD <new> [ m<i> ]", "DEL <new>"),
)

MEMCACHED = table(
    "MC.GET <string>", "MC.GETS <string> 'v c'", "MC.GAT <string> 'v T3600'", "MC.VIVIFY <string> 'v N3600'",
    "MC.SET <string> 'F1 T3600' <value>", "MC.INCR <number> 'v D1'", "MC.MARK <string> 1 2 0",
    Case("MC.DEL <string> ''", SET_AGAIN),
)

CASES = KEYS + STRINGS + BITS + MEMCACHED

"""Cases for lists, sets, hashes, sorted sets, geospatial indexes, streams and arrays."""
from .case import Case, table
from .key_cases import FAR_S

MOVE_BACK = "LMOVE <list2> <list> LEFT RIGHT"

LISTS = table(
    "LLEN <list>", "LINDEX <list> <mid>", "LRANGE <list> 0 99", "LRANGE <list> 0 -1", "LPOS <list> m<mid>",
    "LSET <list> <mid> other",
    Case("LPUSH/LPUSHX <list> new", "LPOP <list>"),
    Case("RPUSH/RPUSHX <list> new", "RPOP <list>"),
    Case("RPUSH <list> <value>", "LPOP <list>"),
    Case("RPUSH <new> [ m<i> ]", "DEL <new>"),
    Case("LPOP/RPOP <list>", "RPUSH <list> new"),
    Case("BLPOP/BRPOP <list> 1", "RPUSH <list> new"),
    Case("LMPOP 1 <list> LEFT COUNT 5", "RPUSH <list> 5[ m<i> ]"),
    Case("BLMPOP 1 1 <list> LEFT COUNT 5", "RPUSH <list> 5[ m<i> ]"),
    Case("LINSERT <list> BEFORE m<mid> new", "LREM <list> 1 new"),
    Case("LREM <list> 0 new", before="RPUSH <list> new"),
    Case("LTRIM <list> 1 -1", "RPUSH <list> new"),
    Case("RPOPLPUSH <list> <list2>", MOVE_BACK),
    Case("BRPOPLPUSH <list> <list2> 1", MOVE_BACK),
    Case("LMOVE <list> <list2> RIGHT LEFT", MOVE_BACK),
    Case("BLMOVE <list> <list2> RIGHT LEFT 1", MOVE_BACK),
    Case("LMOVEM <list> <list2> RIGHT LEFT COUNT 5 BULK", "LMOVEM <list2> <list> LEFT RIGHT COUNT 5 BULK"),
    Case("BLMOVEM <list> <list2> RIGHT LEFT 1 COUNT 5 BULK", "LMOVEM <list2> <list> LEFT RIGHT COUNT 5 BULK"),
)

SETS = table(
    "SCARD/SMEMBERS/SRANDMEMBER <set>", "SMEMBERS <integers>", "SISMEMBER <set> m<mid>", "SMISMEMBER <set> 10[ m<i> ]",
    "SRANDMEMBER <set> <mid>", "SSCAN <set> 0 COUNT 100",
    Case("SADD <set> new", "SREM <set> new"),
    Case("SADD <integers> 0", "SREM <integers> 0"),
    Case("SADD <new> [ m<i> ]", "DEL <new>"),
    Case("SREM <set> 5[ m<i> ]", "SADD <set> 5[ m<i> ]"),
    Case("SPOP <set> <mid>", "SADD <set> [ m<i> ]"),
    Case("SPOP <new>", before="SADD <new> m1"),
    Case("SMOVE <set> <set2> m1", "SMOVE <set2> <set> m1"),
    "SINTER/SUNION/SDIFF <set> <set2>", "SINTER/SDIFF <few> <set>", "SINTERSTORE/SUNIONSTORE/SDIFFSTORE <new> <set> <set2>",
    "SINTERCARD/SUNIONCARD/SDIFFCARD 2 <set> <set2>",
    "SADDEX/FIELDEXPIRE <set> 3600 m1", f"FIELDPEXPIREAT <set> {FAR_S}000 m1",
    Case("FIELDTTL <set> m1", setup="SADDEX <set> 3600 m1"),
)

PREPARE = "HIMPORT PREPARE fields 10[ m<i> ]"

HASHES = table(
    "HLEN/HGETALL/HKEYS/HVALS/HRANDFIELD <hash>", "HGET/HEXISTS/HSTRLEN <hash> m<mid>", "HMGET <hash> 10[ m<i> ]",
    "HRANDFIELD <hash> <mid> WITHVALUES", "HSCAN <hash> 0 COUNT 100",
    "HSET/HMSET <hash> m<mid> other", "HSET <hash> m1 <value>", "HINCRBY <hash> count 1", "HINCRBYFLOAT <hash> count 0.5",
    Case("HGET <hash> m1", setup="HSET <hash> m1 <value>"),
    Case("HSET <new> [ m<i> value:<i> ]", "DEL <new>"),
    Case("HSETNX <hash> new value", "HDEL <hash> new"),
    Case("HDEL <hash> m<mid>", "HSET <hash> m<mid> value"),
    Case("HGETDEL <hash> FIELDS 1 m<mid>", "HSET <hash> m<mid> value"),
    "HEXPIRE/HPEXPIRE <expiring> 3600000 FIELDS 1 m<mid>", f"HEXPIREAT <expiring> {FAR_S} FIELDS 1 m<mid>",
    f"HPEXPIREAT <expiring> {FAR_S}000 FIELDS 1 m<mid>", "HTTL/HPTTL/HEXPIRETIME/HPEXPIRETIME <expiring> FIELDS 1 m<mid>",
    "HGETEX <expiring> EX 3600 FIELDS 1 m<mid>", "HSETEX <expiring> EX 3600 FIELDS 1 m<mid> other",
    Case("HPERSIST <expiring> FIELDS 1 m<mid>", "HEXPIRE <expiring> 3600 FIELDS 1 m<mid>"),
    Case(PREPARE, single=True),
    Case("HIMPORT SET <new> fields 10[ value:<i> ]", setup=PREPARE, bare=True, single=True),
    Case("HIMPORT DISCARD fields", before=PREPARE, single=True), Case("HIMPORT DISCARDALL", before=PREPARE, single=True),
)

ADD_FIRST = "ZADD <zset> 1 m1"
ADD_LAST = "ZADD <zset> <n> m<n>"
ADD_FIVE = "ZADD <zset> 5[ <i> m<i> ]"

SORTED_SETS = table(
    "ZCARD/ZRANDMEMBER <zset>", "ZSCORE/ZRANK/ZREVRANK <zset> m<mid>", "ZMSCORE <zset> 10[ m<i> ]", "ZCOUNT <zset> 2 <mid>",
    "ZRANDMEMBER <zset> <mid> WITHSCORES", "ZSCAN <zset> 0 COUNT 100", "ZLEXCOUNT <lex> [m2 [m7",
    "ZRANGE/ZREVRANGE <zset> 0 99", "ZRANGE <zset> 0 -1 WITHSCORES", "ZRANGESTORE <new> <zset> 0 -1",
    "ZRANGEBYSCORE <zset> <mid> +inf LIMIT 0 100", "ZREVRANGEBYSCORE <zset> <mid> -inf LIMIT 0 100",
    "ZRANGEBYLEX <lex> [m5 + LIMIT 0 100", "ZREVRANGEBYLEX <lex> [m5 - LIMIT 0 100",
    Case("ZADD <zset> <mid> new", "ZREM <zset> new"),
    Case("ZADD <new> [ <x> m<i> ]", "DEL <new>"),
    Case("ZINCRBY <zset> <mid> m1", "ZINCRBY <zset> -<mid> m1"),
    Case("ZREM <zset> 5[ m<i> ]", ADD_FIVE),
    Case("ZPOPMIN <zset>", ADD_FIRST), Case("BZPOPMIN <zset> 1", ADD_FIRST),
    Case("ZPOPMAX <zset>", ADD_LAST), Case("BZPOPMAX <zset> 1", ADD_LAST),
    Case("ZMPOP 1 <zset> MIN COUNT 5", ADD_FIVE), Case("BZMPOP 1 1 <zset> MIN COUNT 5", ADD_FIVE),
    Case("ZREMRANGEBYRANK <zset> 0 4", ADD_FIVE), Case("ZREMRANGEBYSCORE <zset> 1 5", ADD_FIVE),
    Case("ZREMRANGEBYLEX <lex> [m1 [m1", "ZADD <lex> 0 m1"),
    "ZUNION/ZINTER/ZDIFF/ZINTERCARD 2 <zset> <zset2>", "ZUNIONSTORE/ZINTERSTORE/ZDIFFSTORE <new> 2 <zset> <zset2>",
)

PLACES = table(
    "GEOPOS/GEOHASH <geo> m<mid>", "GEODIST <geo> m1 m<mid>",
    Case("GEOADD <geo> 0.5 0.5 new", "ZREM <geo> new"),
    "GEOSEARCH <geo> FROMLONLAT 0.5 0.5 BYRADIUS 30 km ASC", "GEOSEARCH <geo> FROMMEMBER m1 BYBOX 50 50 km COUNT 10 WITHDIST",
    "GEOSEARCHSTORE <new> <geo> FROMLONLAT 0.5 0.5 BYRADIUS 30 km",
    "GEORADIUS/GEORADIUS_RO <geo> 0.5 0.5 30 km WITHCOORD", "GEORADIUSBYMEMBER/GEORADIUSBYMEMBER_RO <geo> m1 30 km",
)

# An ID that was deleted cannot be added again, so these deletions work on a fresh copy.
COPY_STREAM = "COPY <stream> <new> REPLACE"
CLAIM = "XCLAIM <stream> group reader 0 1-<mid> FORCE JUSTID"

STREAMS = table(
    "XLEN <stream>", "XRANGE <stream> - +", "XREVRANGE <stream> + - COUNT 100", "XREAD COUNT 100 STREAMS <stream> 0",
    "XADD <stream> MAXLEN <n> * field value", "XADD <new> MAXLEN 1 * field <value>",
    Case("XTRIM <stream> MAXLEN <n>", before="XADD <stream> * field value"),
    Case("XDEL <new> 1-<mid>", before=COPY_STREAM),
    Case("XDELEX <new> IDS 1 1-<mid>", before=COPY_STREAM),
    Case("XACKDEL <new> group IDS 1 1-<mid>", before=COPY_STREAM),
    "XSETID <stream> 2-0", "XCFGSET <stream> IDMP-DURATION 100", "XIDMPRECORD <stream> producer message 1-<mid>",
    Case("XREADGROUP GROUP group reader COUNT 10 STREAMS <stream> >", before="XGROUP SETID <stream> group 0"),
    Case("XACK <stream> group 1-<mid>", CLAIM),
    Case("XNACK <stream> group FAIL IDS 1 1-<mid>", CLAIM),
    "XPENDING <stream> group", "XPENDING <stream> group - + 100", "XCLAIM <stream> group reader 0 1-<mid>",
    "XAUTOCLAIM <stream> group reader 0 0 COUNT 10",
    "XINFO STREAM/GROUPS <stream>", "XINFO CONSUMERS <stream> group", "XGROUP SETID <stream> group 1-<mid>",
    Case("XGROUP CREATE <stream> other $", "XGROUP DESTROY <stream> other"),
    Case("XGROUP DESTROY <stream> other", before="XGROUP CREATE <stream> other 0"),
    Case("XGROUP CREATECONSUMER <stream> group other", "XGROUP DELCONSUMER <stream> group other"),
    Case("XGROUP DELCONSUMER <stream> group other", before="XGROUP CREATECONSUMER <stream> group other"),
)

ARRAYS = table(
    "ARCOUNT/ARLEN/ARNEXT/ARINFO <array>", "ARGET/ARSEEK <array> <mid>", "ARMGET <array> 9[ <i> ]", "ARLASTITEMS <array> 10",
    "ARGETRANGE/ARSCAN <array> 0 <n>", "AROP <array> 0 <n> SUM", "ARGREP <array> 0 <n> MATCH 5",
    "ARSET <array> <mid> other", "ARMSET <array> 9[ <i> other ]", "ARRING <array> <n> other",
    Case("ARINSERT <array> other", before="ARSEEK <array> <mid>"),
    Case("ARDEL <array> <mid>", "ARSET <array> <mid> other"),
    Case("ARDELRANGE <array> 1 5", "ARSET <array> 1 5[ <i> ]"),
)

CASES = LISTS + SETS + HASHES + SORTED_SETS + PLACES + STREAMS + ARRAYS

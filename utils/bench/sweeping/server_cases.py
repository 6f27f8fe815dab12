"""Cases for connections, transactions, scripts, messages, administration and Torc's own features."""
import hashlib
from dataclasses import replace

from .case import Case, table

SCRIPT = "return redis.call(\"GET\", KEYS[1])"
DIGEST = hashlib.sha1(SCRIPT.encode()).hexdigest()
LOAD_SCRIPT = f"SCRIPT LOAD '{SCRIPT}'"
LOAD_LIBRARY = ("FUNCTION LOAD REPLACE '#!lua name=sweep\nredis.register_function{function_name=\"read\", flags={\"no-writes\"}, "
                "callback=function(keys) return redis.call(\"GET\", keys[1]) end}'")
ADD_USER = "ACL SETUSER sweeper on >secret ~* +@all"
DELETE_USER = "ACL DELUSER sweeper"

CONNECTIONS = table(
    "PING", "ECHO <value>", "SELECT 0", Case("HELLO/RESET", bare=True),
    Case("AUTH sweeper secret", setup=ADD_USER, cleanup=DELETE_USER, alone=True),
    "CLIENT ID/INFO/LIST/GETNAME/GETREDIR/TRACKINGINFO/UNPAUSE", "CLIENT SETNAME sweeper", "CLIENT SETINFO LIB-NAME sweep",
    "CLIENT NO-EVICT/NO-TOUCH OFF", "CLIENT CAPA redirect", "CLIENT KILL ID 999999999", "CLIENT UNBLOCK 999999999",
    Case("CLIENT REPLY ON", bare=True),
    Case("CLIENT TRACKING ON", "CLIENT TRACKING OFF"),
    Case("CLIENT CACHING YES", setup="CLIENT TRACKING ON OPTIN"),
)

TRANSACTIONS = table(
    Case("MULTI", "EXEC", bare=True),
    Case("EXEC", before="MULTI ; SET <string> <value> EX 3600 ; SADD <set> m1", bare=True),
    Case("EXEC", before="MULTI ; 100each SETEX <new>:<i> 3600 value:<i>", bare=True),
    Case("DISCARD", before="MULTI ; SET <new> <value>", bare=True),
    Case("WATCH <string>", "UNWATCH", bare=True), "UNWATCH",
)

SCRIPTS = table(
    f"EVAL/EVAL_RO '{SCRIPT}' 1 <string>",
    Case(f"EVALSHA/EVALSHA_RO {DIGEST} 1 <string>", setup=LOAD_SCRIPT),
    """EVAL 'return #redis.call("GET", KEYS[1]) + #redis.call("GET", KEYS[2])' 2 <string> <string2>""",
    Case("""EVAL 'for _, key in ipairs(redis.call("SMEMBERS", KEYS[1])) do redis.call("DEL", key) end' 1 <new>""",
         before="MSET [ <new>:<i> value:<i> ]", setup="SADD <new> [ <new>:<i> ]"),
    LOAD_SCRIPT, Case(f"SCRIPT EXISTS/SHOW {DIGEST}", setup=LOAD_SCRIPT),
    Case("SCRIPT FLUSH SYNC", LOAD_SCRIPT, alone=True),
    Case("FCALL/FCALL_RO read 1 <string>", setup=LOAD_LIBRARY),
    Case("FUNCTION LIST/STATS/DUMP", setup=LOAD_LIBRARY),
    Case(LOAD_LIBRARY, alone=True),
    Case("FUNCTION DELETE sweep", before=LOAD_LIBRARY, alone=True), Case("FUNCTION FLUSH SYNC", before=LOAD_LIBRARY, alone=True),
    Case("FUNCTION RESTORE <reply> REPLACE", setup=f"{LOAD_LIBRARY} ; FUNCTION DUMP", alone=True),
)

MESSAGES = table(
    "PUBLISH/SPUBLISH <channel> <value>", "PUBSUB CHANNELS/SHARDCHANNELS/NUMPAT", "PUBSUB NUMSUB/SHARDNUMSUB <channel>",
    *(Case(f"{kind}SUBSCRIBE <channel>", f"{kind}UNSUBSCRIBE <channel>", bare=True) for kind in ("", "P", "S")),
    Case("UNSUBSCRIBE/PUNSUBSCRIBE/SUNSUBSCRIBE <channel>", bare=True),
)

ADMINISTRATION = table(
    "INFO/TIME/LASTSAVE/ROLE/LOLWUT/COMMAND", "INFO everything", "MODULE LIST", "WAIT 0 0", "WAITAOF 0 0 0",
    "COMMAND COUNT/LIST", "COMMAND INFO/DOCS get", "COMMAND GETKEYS/GETKEYSANDFLAGS MSET a 1 b 2",
    "CONFIG GET maxmemory", "CONFIG GET *", "CONFIG SET slowlog-max-len 128", "CONFIG RESETSTAT",
    "SLOWLOG LEN/RESET/GET", "COMMANDLOG LEN/RESET slow", "COMMANDLOG GET 10 slow",
    "LATENCY LATEST/DOCTOR/RESET", "LATENCY HISTORY command", "LATENCY HISTOGRAM ping",
    "MEMORY STATS/DOCTOR/PURGE/MALLOC-STATS",
    "ACL WHOAMI/USERS/LIST/CAT/GENPASS/LOG/USAGE", "ACL GETUSER default", "ACL DRYRUN default GET key",
    Case(ADD_USER, cleanup=DELETE_USER, alone=True), Case(DELETE_USER, before=ADD_USER, alone=True),
)

ADD_POOL = "POOL SET sweep prefix <keys>:"
DELETE_POOL = "POOL DEL sweep"
START_TRACKING = "HOTKEYS START METRICS 1 CPU"

FEATURES = table(
    Case(ADD_POOL, DELETE_POOL, alone=True), Case(DELETE_POOL, before=ADD_POOL, alone=True),
    Case("POOL LIST/STATS/CURVE/PREFIXES/INVALIDATE", setup=ADD_POOL, cleanup=DELETE_POOL, alone=True),
    Case("POOL FLUSH sweep", "MSET [ <keys>:<i> value:<i> ]", setup=ADD_POOL, cleanup=DELETE_POOL, alone=True),
    Case(START_TRACKING, "HOTKEYS STOP", alone=True), Case("HOTKEYS STOP", before=START_TRACKING, alone=True),
    Case("HOTKEYS GET/RESET", setup=f"{START_TRACKING} ; GET <string> ; HOTKEYS STOP", alone=True),
    Case("CHANGES $", single=True),
)

AVAILABLE = "CLUSTER POLICY PREFIX <new> AVAILABLE"
STRONG = "DEL <new> ; CLUSTER POLICY PREFIX <new> STRONG"

CLUSTER = [replace(case, cluster=True) for case in table(
    "CLUSTER INFO/NODES/SLOTS/SHARDS/LINKS/MYID/MYSHARDID/HEALTH/POLICY", "CLUSTER KEYSLOT key",
    "CLUSTER COUNTKEYSINSLOT 0", "CLUSTER GETKEYSINSLOT 0 10", "CLUSTER SLOT-STATS ORDERBY key-count", "CLUSTER SCANAVAILABLE 0",
    Case("CLUSTER COUNT-FAILURE-REPORTS/REPLICAS/SLAVES <reply>", setup="CLUSTER MYID"),
    "CLUSTERSCAN 0", "ASKING/READONLY/READWRITE", "CLIENT QUORUM W majority",
    # Every node serves an available key, so none of these is redirected.
    Case("QUORUM <new> W majority SET <new> <value>", setup=AVAILABLE, cleanup=STRONG, alone=True),
    Case("GETVERSIONS <new>", setup=f"{AVAILABLE} ; SET <new> <value>", cleanup=STRONG, alone=True),
    Case("SETVERSION <new> <reply0> <value>", "SET <new> <value>", setup=f"{AVAILABLE} ; GETVERSIONS <new>",
         cleanup=STRONG, alone=True),
)]

CASES = CONNECTIONS + TRANSACTIONS + SCRIPTS + MESSAGES + ADMINISTRATION + FEATURES + CLUSTER

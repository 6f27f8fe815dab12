#!/usr/bin/env python3
"""With `appendfsync always` no reply may tell of what the disk does not have yet.

    held_replies.py --server build/dev/src/torc-server --gate build/dev/redis-tests/libgated_sync.so [--threads 4]

The preloaded library lets no sync end while this test keeps a gate closed. Every command that writes runs behind the closed
gate, each for a client of its own, and so do scripts, transactions, blocked clients that are served, and commands that only
read: nobody may hear anything. What tells nothing of the data is answered at once. A command of the server's that writes
and is not tried here is an error, too.
"""

import argparse
import fcntl
import os
import select
import shutil
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from durability import Client, Server  # noqa: E402

LIBRARY = ("#!lua name={0}\nredis.register_function('{0}_write', function(keys) return redis.call('INCR', keys[1]) end)\n"
           "redis.register_function{{function_name='{0}_read', flags={{'no-writes'}},"
           " callback=function(keys) return redis.call('GET', keys[1]) or 'none' end}}")

# What is prepared, and the command that then changes something. @a, @b are keys of this row's own.
WRITES = """
| SET @a 1
| SETNX @a 1
| SETEX @a 100 1
| PSETEX @a 100000 1
| MSET @a 1 @b 2
| MSETNX @a 1 @b 2
| MSETEX 2 @a 1 @b 2 EX 100
SET @a 1 | GETSET @a 2
SET @a 1 | GETDEL @a
SET @a 1 | GETEX @a EX 100
SET @a 1 | DELEX @a IFEQ 1
SET @a 1 | DELIFEQ @a 1
SET @a 1 | DELMATCH @a
| APPEND @a x
| SETRANGE @a 3 x
| INCR @a
| DECR @a
| INCRBY @a 2
| DECRBY @a 2
| INCRBYFLOAT @a 1.5
| INCREX @a EX 100
| SETBIT @a 7 1
| BITFIELD @a SET u8 0 7
SET @a x | BITOP NOT @b @a
SET @a 1 | DEL @a @b
SET @a 1 | UNLINK @a @b
SET @a 1 | RENAME @a @b
SET @a 1 | RENAMENX @a @b
SET @a 1 | COPY @a @b
SET @a 1 | MOVE @a 1
SET @a 1 | EXPIRE @a 100
SET @a 1 | PEXPIRE @a 100000
SET @a 1 | EXPIREAT @a 9999999999
SET @a 1 | PEXPIREAT @a 9999999999999
SET @a 1 EX 100 | PERSIST @a
| RESTORE @a 0 $dump
| RESTORE-ASKING @a 0 $dump
RPUSH @a 2 1 | SORT @a STORE @b
| LPUSH @a x
| RPUSH @a x
RPUSH @a x | LPUSHX @a y
RPUSH @a x | RPUSHX @a y
RPUSH @a x | LPOP @a
RPUSH @a x | RPOP @a
RPUSH @a x | LMPOP 2 @b @a LEFT
RPUSH @a x | BLPOP @b @a 0
RPUSH @a x | BRPOP @b @a 0
RPUSH @a x | BLMPOP 0 2 @b @a LEFT
RPUSH @a x | LMOVE @a @b LEFT LEFT
RPUSH @a x | BLMOVE @a @b LEFT LEFT 0
RPUSH @a x | LMOVEM @a @b LEFT LEFT
RPUSH @a x y | LMOVEM @a @b LEFT LEFT EXACTLY 2 OBO
RPUSH @a x | BLMOVEM @a @b LEFT LEFT 0
RPUSH @a x | RPOPLPUSH @a @b
RPUSH @a x | BRPOPLPUSH @a @b 0
RPUSH @a x | LSET @a 0 y
RPUSH @a x | LINSERT @a BEFORE x y
RPUSH @a x | LREM @a 0 x
RPUSH @a x y | LTRIM @a 0 0
| ARSET @a 0 x
| ARMSET @a 0 x 5 y
| ARINSERT @a x
| ARRING @a 3 x
ARSET @a 0 x | ARSEEK @a 5
ARSET @a 0 x | ARDEL @a 0
ARSET @a 0 x | ARDELRANGE @a 0 1
| BF.RESERVE @a 0.1 9
| BF.ADD @a x
| BF.MADD @a x
| BF.INSERT @a ITEMS x
BF.ADD @a x | BF.LOADCHUNK @a 2 x
| CF.RESERVE @a 9
| CF.ADD @a x
| CF.ADDNX @a x
| CF.INSERT @a ITEMS x
| CF.INSERTNX @a ITEMS x
CF.ADD @a x | CF.DEL @a x
CF.ADD @a x | CF.LOADCHUNK @a 2 x
| CMS.INITBYDIM @a 9 2
| CMS.INITBYPROB @a 0.1 0.1
CMS.INITBYDIM @a 9 2 | CMS.INCRBY @a x 1
CMS.INITBYDIM @a 9 2 | CMS.MERGE @a 1 @a
| TOPK.RESERVE @a 3
TOPK.RESERVE @a 3 | TOPK.ADD @a x
TOPK.RESERVE @a 3 | TOPK.INCRBY @a x 2
| TDIGEST.CREATE @a
TDIGEST.CREATE @a | TDIGEST.ADD @a 1
TDIGEST.CREATE @a | TDIGEST.RESET @a
TDIGEST.CREATE @a | TDIGEST.MERGE @b 1 @a
| JSON.SET @a $ 1
| JSON.MSET @a $ 1
| JSON.MERGE @a $ 1
JSON.SET @a $ 1 | JSON.DEL @a
JSON.SET @a $ 1 | JSON.FORGET @a
JSON.SET @a $ 1 | JSON.CLEAR @a
JSON.SET @a $ 1 | JSON.NUMINCRBY @a $ 1
JSON.SET @a $ 1 | JSON.NUMMULTBY @a $ 2
JSON.SET @a $ true | JSON.TOGGLE @a $
JSON.SET @a $ "x" | JSON.STRAPPEND @a $ "y"
JSON.SET @a $ [1] | JSON.ARRAPPEND @a $ 2
JSON.SET @a $ [1] | JSON.ARRINSERT @a $ 0 2
JSON.SET @a $ [1] | JSON.ARRPOP @a
JSON.SET @a $ [1] | JSON.ARRTRIM @a $ 1 1
| VADD @a VALUES 1 1 x
VADD @a VALUES 1 1 x | VSETATTR @a x {}
VADD @a VALUES 1 1 x | VREM @a x
| FT.SUGADD @a x 1
FT.SUGADD @a x 1 | FT.SUGDEL @a x
| CL.THROTTLE @a 1 1 1000
| MC.SET @a F1 v
| MC.VIVIFY @a N100
| MC.INCR @a N0
SET @a 1 | MC.GETS @a c
SET @a 1 | MC.GAT @a T100
SET @a 1 | MC.DEL @a I
SET @a 1 | MC.MARK @a 1 0 0
| SADD @a x
SADD @a x | SREM @a x
SADD @a x | SPOP @a
SADD @a x | SMOVE @a @b x
SADD @a x | SUNIONSTORE @b @a
SADD @a x | SDIFFSTORE @b @a
SADD @a x | SINTERSTORE @b @a
| HSET @a f 1
| HSETNX @a f 1
| HMSET @a f 1
| HSETEX @a EX 100 FIELDS 1 f 1
HSET @a f 1 | HGETEX @a EX 100 FIELDS 1 f
HSET @a f 1 | HGETDEL @a FIELDS 1 f
| EVAL $himport 1 @a
| HINCRBY @a f 1
| HINCRBYFLOAT @a f 1.5
HSET @a f 1 | HDEL @a f
HSET @a f 1 | HEXPIRE @a 100 FIELDS 1 f
HSET @a f 1 | HPEXPIRE @a 100000 FIELDS 1 f
HSET @a f 1 | HEXPIREAT @a 9999999999 FIELDS 1 f
HSET @a f 1 | HPEXPIREAT @a 9999999999999 FIELDS 1 f
SADD @a m | SADDEX @a 1000 n
SADD @a m | FIELDEXPIRE @a 1000 m
SADD @a m | FIELDPEXPIREAT @a 9999999999999 m
HSETEX @a EX 100 FIELDS 1 f 1 | HPERSIST @a FIELDS 1 f
| ZADD @a 1 x
| ZINCRBY @a 1 x
ZADD @a 1 x | ZREM @a x
ZADD @a 1 x | ZPOPMIN @a
ZADD @a 1 x | ZPOPMAX @a
ZADD @a 1 x | ZMPOP 2 @b @a MIN
ZADD @a 1 x | BZPOPMIN @b @a 0
ZADD @a 1 x | BZPOPMAX @b @a 0
ZADD @a 1 x | BZMPOP 0 2 @b @a MIN
ZADD @a 1 x | ZREMRANGEBYRANK @a 0 0
ZADD @a 1 x | ZREMRANGEBYSCORE @a 1 1
ZADD @a 1 x | ZREMRANGEBYLEX @a - +
ZADD @a 1 x | ZRANGESTORE @b @a 0 0
ZADD @a 1 x | ZUNIONSTORE @b 1 @a
ZADD @a 1 x | ZINTERSTORE @b 1 @a
ZADD @a 1 x | ZDIFFSTORE @b 1 @a
| GEOADD @a 13 38 x
GEOADD @a 13 38 x | GEOSEARCHSTORE @b @a FROMMEMBER x BYRADIUS 1 km
GEOADD @a 13 38 x | GEORADIUS @a 13 38 1 km STORE @b
GEOADD @a 13 38 x | GEORADIUSBYMEMBER @a x 1 km STORE @b
| PFADD @a x
PFADD @a x | PFMERGE @b @a
PFADD @a x | PFCOUNT @a
PFADD @a x | PFDEBUG TODENSE @a
| XADD @a * f 1
XADD @a 1-1 f 1 | XDEL @a 1-1
XADD @a 1-1 f 1 | XDELEX @a IDS 1 1-1
XADD @a 1-1 f 1 | XTRIM @a MAXLEN 0
$read | XTRIM @a MAXLEN 0 DELREF
XADD @a 1-1 f 1 | XSETID @a 2-2
XADD @a 1-1 f 1 | XGROUP CREATE @a g 0
| XGROUP CREATE @a g 0 MKSTREAM
XGROUP CREATE @a g 0 MKSTREAM | XGROUP SETID @a g 0
XGROUP CREATE @a g 0 MKSTREAM | XGROUP CREATECONSUMER @a g c
XGROUP CREATE @a g 0 MKSTREAM & XGROUP CREATECONSUMER @a g c | XGROUP DELCONSUMER @a g c
XGROUP CREATE @a g 0 MKSTREAM | XGROUP DESTROY @a g
XADD @a 1-1 f 1 & XGROUP CREATE @a g 0 | XREADGROUP GROUP g c STREAMS @a >
$read | XACK @a g 1-1
$read | XACKDEL @a g IDS 1 1-1
$read | XREADGROUP GROUP g d CLAIM 0 STREAMS @a >
$read | XNACK @a g FAIL IDS 1 1-1
| XADD @a IDMP producer 1 * f v
XADD @a IDMP producer 1 * f v | XADD @a IDMP producer 1 * f v
XADD @a * f v | XCFGSET @a IDMP-DURATION 7
XADD @a 1-1 f v | XIDMPRECORD @a producer 1 1-1
$read | XCLAIM @a g d 0 1-1
$read | XAUTOCLAIM @a g d 0 0
| EVAL $incr 1 @a
| EVAL $incr 0 @a
SCRIPT LOAD $incr | EVALSHA $sha 1 @a
SCRIPT LOAD $incr | EVALSHA $sha 0 @a
FUNCTION LOAD $library@a | FCALL @a_write 1 @b
| FUNCTION LOAD $library@a
| FUNCTION LOAD REPLACE $library@a
FUNCTION LOAD $library@a | FUNCTION DELETE @a
| FUNCTION RESTORE $functions REPLACE
| FT.CREATE @a PREFIX 1 none SCHEMA t TAG
FT.CREATE @a PREFIX 1 none SCHEMA t TAG | FT.ALTER @a SCHEMA ADD u TAG
FT.CREATE @a PREFIX 1 none SCHEMA t TAG | FT.DROPINDEX @a
FT.CREATE @a PREFIX 1 none SCHEMA t TAG | FT.ALIASADD @b @a
FT.CREATE @a PREFIX 1 none SCHEMA t TAG | FT.ALIASUPDATE @b @a
FT.CREATE @a PREFIX 1 none SCHEMA t TAG & FT.ALIASADD @b @a | FT.ALIASDEL @b
FT.CREATE @a PREFIX 1 none SCHEMA t TEXT | FT.SYNUPDATE @a group x y
FT.CREATE @a PREFIX 1 @b SCHEMA t TAG & HSET @b t x | FT.DEL @a @b
| FT.DICTADD @a x
FT.DICTADD @a x | FT.DICTDEL @a x
FT.DICTADD @a x | FT.DICTDROP @a
"""
# These change what all have, so each has the server for itself.
SWEEPING = """
SET @a 1 | SWAPDB 0 1
SET @a 1 | FLUSHDB
SET @a 1 | FLUSHALL
FUNCTION LOAD $library@a | FUNCTION FLUSH
| POOL SET @a prefix @a
POOL SET @a prefix @a & SET @a 1 | POOL FLUSH @a
POOL SET @a prefix @a | POOL DEL @a
| POOL LOAD $rules
"""
# While a change of @a is on its way to the disk. EXEC: of a transaction begun before, with @a watched.
READS = """
GET @a
MGET @b @a
EXISTS @a
TYPE @a
OBJECT ENCODING @a
DBSIZE
KEYS *
SCAN 0
RANDOMKEY
EVAL $get 1 @a
EVAL $get 0 @a
EVAL_RO $get 1 @a
FCALL @a_read 1 @a
FCALL_RO @a_read 1 @a
FUNCTION LIST
FUNCTION DUMP
"""
# Tells nothing of the data, and must be answered however slow the disk is.
NEUTRAL = """
PING
ECHO x
EVAL $one 0
INFO
CLIENT LIST
CONFIG GET appendfsync
COMMAND COUNT
SLOWLOG GET
"""
# MIGRATE wants another server (../replication/migrate_test.py); PUBLISH and its kin send, and log nothing.
# SETVERSION works only in a cluster.
NOT_TRIED = {"migrate", "setversion", "publish", "spublish"}
# Have a row under another name, or none of their own because they are run by what is tried.
ANYWAY = {"eval_ro", "evalsha_ro", "fcall_ro", "himport set"}


class Words:
    """A row's text as the words of a command."""

    def __init__(self, client):
        client.ask("SET", "dump", "1")
        self.texts = {
            "$dump": client.ask("DUMP", "dump"),
            "$incr": b"return redis.call('INCR', KEYS[1] or ARGV[1])",
            "$himport": b"redis.call('HIMPORT', 'PREPARE', 'f', 'a') return redis.call('HIMPORT', 'SET', KEYS[1], 'f', '1')",
            "$get": b"return redis.call('GET', KEYS[1] or ARGV[1])",
            "$one": b"return 1",
            "$rules": b"pool loaded db 9",
        }
        self.texts["$sha"] = client.ask("SCRIPT", "LOAD", self.texts["$incr"])
        client.ask("FUNCTION", "LOAD", LIBRARY.format("dumped"))
        self.texts["$functions"] = client.ask("FUNCTION", "DUMP")

    def of(self, text, row):
        a, b = f"a{row}", f"b{row}"
        for word in text.replace("@a", a).replace("@b", b).split():
            yield LIBRARY.format(a).encode() if word.startswith("$library") else self.texts.get(word, word.encode())


class Gate:
    def __init__(self, directory):
        self.path = os.path.join(directory, "gate")
        self.file = open(self.path, "wb")

    def close(self):
        fcntl.flock(self.file, fcntl.LOCK_EX)

    def open(self):
        fcntl.flock(self.file, fcntl.LOCK_UN)


class Trial:
    """Commands that run behind the closed gate, each for a client of its own."""

    def __init__(self, server, gate):
        self.server, self.gate = server, gate
        self.observers = [Client(server.port) for _ in range(16)]  # some on each shard
        self.running = []  # text, client

    def calls(self):
        stats = self.observers[0].ask("INFO", "commandstats").decode()
        return sum(int(line.split("calls=")[1].split(",")[0]) for line in stats.split("\r\n")
                   if "calls=" in line and not line.startswith(("cmdstat_info:", "cmdstat_ping:")))

    def send(self, text, client, words):
        client.send([list(words)])
        self.running.append((text, client))

    def settle(self, calls):
        """Until so many commands have run since; behind that a reply that does not wait would be there."""
        deadline = time.monotonic() + 60
        while self.calls() < calls:
            if time.monotonic() > deadline:
                raise SystemExit(f"{calls - self.calls()} of {len(self.running)} commands did not run")
        for _ in range(3):
            for observer in self.observers:
                observer.ask("PING")

    def early(self):
        by_socket = {client.socket: text for text, client in self.running}
        return [by_socket[ready] for ready in select.select(list(by_socket), [], [], 0)[0]]

    def finish(self):
        """What was answered with an error, or not at all."""
        self.gate.open()
        answers = [(text, client.reply()) for text, client in self.running]
        self.running = []
        return [f"{text}: {answer}" for text, answer in answers if isinstance(answer, Exception)]


def rows(text):
    for line in text.strip().split("\n"):
        before, _, command = line.partition("|")
        yield before.replace("$read", "XADD @a 1-1 f 1 & XGROUP CREATE @a g 0 & XREADGROUP GROUP g c STREAMS @a >"), command


def expect(problems, what):
    if problems:
        raise SystemExit(f"{what}:\n  " + "\n  ".join(problems))


def try_writes(trial, words, table, first_row):
    client = trial.observers[0]
    for row, (before, _) in enumerate(table, first_row):
        for command in filter(str.strip, before.split("&")):
            answer = client.ask(*words.of(command, row))
            if isinstance(answer, Exception):
                raise SystemExit(f"{command}: {answer}")
    clients = [Client(trial.server.port) for _ in table]
    calls = trial.calls()
    trial.gate.close()
    for row, (_, command) in enumerate(table, first_row):
        trial.send(command.strip(), clients[row - first_row], words.of(command, row))
    trial.settle(calls + len(table))
    early = trial.early()
    expect(trial.finish(), "refused")
    expect(early, "answered before the disk had it")


def try_reads(trial, words):
    """Who sees a change, in whatever way, before it is on disk; and who is served, or told, by one."""
    client = trial.observers[0]
    client.ask("FUNCTION", "LOAD", LIBRARY.format("areads"))
    texts = [line for line in READS.strip().split("\n")]
    clients = [Client(trial.server.port) for _ in texts]
    watching, queued, waiting, subscriber = (Client(trial.server.port) for _ in range(4))
    watching.ask("WATCH", "areads")
    watching.ask("MULTI")
    queued.ask("MULTI")
    queued.ask("GET", "areads")
    subscriber.ask("SUBSCRIBE", "channel")
    calls = trial.calls()
    waiting.send([[b"BLPOP", b"list", b"0"]])
    while b"blocked_clients:1" not in client.ask("INFO", "clients"):
        pass
    trial.gate.close()
    writer = Client(trial.server.port)
    trial.send("SET", writer, [b"SET", b"areads", b"new"])
    trial.settle(calls + 1)
    pusher, publisher = Client(trial.server.port), Client(trial.server.port)
    trial.send("RPUSH", pusher, [b"RPUSH", b"list", b"x"])
    trial.running.append(("BLPOP that was served", waiting))
    trial.send("EXEC that finds a watched key changed", watching, [b"EXEC"])
    trial.send("EXEC of a GET", queued, [b"EXEC"])
    trial.send("PUBLISH by a script that writes", publisher,
               [b"EVAL", b"redis.call('INCR', 'n'); return redis.call('PUBLISH', 'channel', 'x')", b"0"])
    trial.running.append(("a message of a script that wrote", subscriber))
    for text, reader in zip(texts, clients):
        trial.send(text, reader, words.of(text, "reads"))
    trial.settle(calls + 1 + 5 + len(texts))
    early = trial.early()
    for text in NEUTRAL.strip().split("\n"):
        answer = Client(trial.server.port).ask(*words.of(text, "neutral"))
        if isinstance(answer, Exception):
            raise SystemExit(f"{text}: {answer}")
    expect(trial.finish(), "refused")
    expect(early, "told of what the disk did not have")


def expect_complete(client):
    tried = {" ".join(command.split()[:2]).lower() for table in (WRITES, SWEEPING) for _, command in rows(table)}
    tried |= {name.split()[0] for name in tried}

    def untried(commands):
        for command in commands:
            name, flags, subcommands = command[0].decode().replace("|", " "), command[2], command[9]
            yield from untried(subcommands)
            if not subcommands and {b"write", b"may_replicate"} & set(flags) and name not in tried | NOT_TRIED | ANYWAY:
                yield name
    expect(sorted(untried(client.ask("COMMAND"))), "these write, and are not in the table")


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True, help="the library made of gated_sync.c")
    parser.add_argument("--threads", default="1")
    options = parser.parse_args()
    directory = tempfile.mkdtemp(prefix="torc-durability-")
    gate = Gate(directory)
    os.environ.update(LD_PRELOAD=os.path.abspath(options.gate), TORC_SYNC_GATE=gate.path,
                      ASAN_OPTIONS="verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", ""))
    server = Server(os.path.abspath(options.server), directory,
                    ["--appendfsync", "always", "--threads", options.threads, "--enable-debug-command", "yes"])
    try:
        server.wait_ready()
        trial = Trial(server, gate)
        words = Words(trial.observers[0])
        expect_complete(trial.observers[0])
        writes = list(rows(WRITES))
        try_writes(trial, words, writes, 0)
        try_reads(trial, words)
        for row, sweeping in enumerate(rows(SWEEPING), len(writes)):
            try_writes(trial, words, [sweeping], row)
        print(f"{len(writes)} writes, {len(READS.split(chr(10)))} reads: none was answered before the disk had it")
        return 0
    finally:
        gate.open()
        server.kill()
        shutil.rmtree(directory)


if __name__ == "__main__":
    sys.exit(main())

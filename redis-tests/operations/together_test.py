#!/usr/bin/env python3
"""The table of features in conf/manual/TOGETHER.md: where it says yes, all of the row works, and where it says no, nothing.

together_test.py --server PATH [unittest's arguments]
"""
import itertools
import os
import re
import shlex
import socket
import subprocess
import sys
import tempfile
import time
import unittest
from typing import Any, Callable, NamedTuple, Union

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

MANUAL = os.path.join(HERE, "..", "..", "conf", "manual", "TOGETHER.md")
SERVER = ""
# Errors that show a mistake in a probe, or a cluster that is not at rest, and so are no refusal.
NO_REFUSAL = re.compile(r"syntax|wrong number|unknown (sub)?command|^(MOVED|TRYAGAIN|CLUSTERDOWN|WRONGTYPE)")


class Column(NamedTuple):
    port: int
    memcached_port: int
    prefix: str  # of all keys
    tags: list[str]  # two hash tags, of slots that the server at `port` leads
    idle_port: int  # a target for MIGRATE, which is given only keys that do not exist


def fail_unless(condition: bool, what: str) -> None:
    if not condition:
        raise ReplyError(what)


def memcached(column: Column, key: str) -> None:
    with socket.create_connection(("127.0.0.1", column.memcached_port), timeout=60) as link, link.makefile("rb") as reader:
        link.sendall(f"set {key} 0 0 1\r\nv\r\n".encode())
        line = reader.readline().decode()
    fail_unless(line == "STORED\r\n", line)


def snapshot(column: Column, key: str) -> None:
    """The key is written through the first node, and looked for in that node's snapshot."""
    run(column, "SET $a v", key)
    with tempfile.TemporaryDirectory(prefix="torc-together-") as folder:
        path = os.path.join(folder, "dump.rdb")
        done = subprocess.run(["redis-cli", "-p", str(column.port), "--rdb", path], capture_output=True, text=True, timeout=120)
        fail_unless(done.returncode == 0, done.stderr)
        with open(path, "rb") as file:
            fail_unless(key.encode() in file.read(), "the snapshot lacks the key")


def indexed(column: Column, key: str) -> None:
    found = run(column, f"HSET $a f 1; {INDEX}; FT.SEARCH $i *", key)
    fail_unless(found[0] == 1, "the index lacks the key")


def pooled(column: Column, key: str) -> None:
    ttl = run(column, "POOL SET probed prefix $a ttl 100; SET $a v; TTL $a", key)
    fail_unless(ttl > 0, "the key lacks its pool's TTL")
    run(column, "POOL DEL probed", key)


def listed_by_prefix(column: Column, key: str) -> None:
    rows = run(column, "SET $a v; POOL PREFIXES", key)
    fail_unless(sum(row[5] for row in rows) > 0, "no prefix has a key")


Probe = Union[str, Callable[[Column, str], None]]
INDEX = "FT.CREATE $i PREFIX 1 $a SCHEMA f NUMERIC"
SET = "return redis.call('SET', KEYS[#KEYS], 1)"
# By the first cell of a row. In a probe $a and $b are new keys of one slot, $c is one of another slot, and $i a new name.
PROBES: dict[str, list[Probe]] = {
    "strings, hashes, sets, sorted sets": ["SET $a v", "HSET $a f v", "SADD $a m", "ZADD $a 1 m"],
    "lists, streams, arrays, JSON, filters, sketches, vector sets, suggestions": [
        "RPUSH $a v", "XADD $a * f v", "ARSET $a 0 v", "JSON.SET $a . 1", "BF.ADD $a v", "CMS.INITBYDIM $a 9 2",
        "VADD $a VALUES 2 1 0 v", "FT.SUGADD $a v 1"],
    "`APPEND`, `SETRANGE`, `SETBIT`, `BITFIELD`, `INCREX`, `CL.THROTTLE`": [
        "APPEND $a v", "SETRANGE $a 1 v", "SETBIT $a 1 1", "BITFIELD $a SET u8 0 1", "INCREX $a", "CL.THROTTLE $a 1 1 1"],
    "`SPOP`, `ZPOPMIN` and other pops": ["SPOP $a", "ZPOPMIN $a", "ZPOPMAX $a", "ZMPOP 1 $a MIN"],
    "`RENAME`, `COPY`, `MIGRATE`": ["SET $a v; RENAME $a $b", "COPY $a $b", "MIGRATE 127.0.0.1 $p $a 0 1000"],
    "`SORT`, `SORT_RO`, `GEORADIUS`": ["SORT $a", "SORT_RO $a", "GEORADIUS $a 0 0 1 m"],
    "conditions: `NX`, `XX`, `GT`, `LT`, `GET`, `IFEQ` and the like; `SETNX`, `HSETNX`, `MSETNX`, `GETSET`, `GETDEL`, `HGETDEL`, "
    "`DELIFEQ`, `SMOVE`": [
        "SET $a v NX", "SET $a v XX", "ZADD $a GT 1 m", "ZADD $a LT 1 m", "SET $a v GET", "SET $a v IFEQ w", "SETNX $a v",
        "HSETNX $a f v", "MSETNX $a v", "GETSET $a v", "GETDEL $a", "HGETDEL $a FIELDS 1 f", "DELIFEQ $a v", "SMOVE $a $b m"],
    "`SADDEX`, `FIELDEXPIRE`": ["SADDEX $a 100 m", "SADD $a m; FIELDEXPIRE $a 100 m"],
    "`HIMPORT`": ["HIMPORT PREPARE $i f; HIMPORT SET $a $i v"],
    "`MGET`, `MSET`, `DEL`, `UNLINK`, `EXISTS`, `TOUCH` over several slots": [
        "MGET $a $c", "MSET $a 1 $c 2", "DEL $a $c", "UNLINK $a $c", "EXISTS $a $c", "TOUCH $a $c"],
    "other commands over several slots": ["SUNION $a $c", "ZUNIONSTORE $a 1 $c", "PFCOUNT $a $c"],
    "`MULTI`, `WATCH` and scripts in one slot": ["MULTI; SET $a 1; SET $b 2; EXEC", "WATCH $a", f'EVAL "{SET}" 2 $a $b'],
    "the same over several slots": ["MULTI; SET $a 1; SET $c 2; EXEC", "WATCH $a $c", f'EVAL "{SET}" 2 $a $c'],
    "`MIGRATE` in `MULTI`": ["MULTI; MIGRATE 127.0.0.1 $p $a 0 1000; EXEC"],
    "`FLUSHDB` in `MULTI` or a script": ["MULTI; FLUSHDB; EXEC", "EVAL \"return redis.call('FLUSHDB')\" 0"],
    "`SELECT`": ["SELECT 1; SET $a v"],
    "`MOVE`": ["MOVE $a 1"],
    "`SWAPDB`": ["SWAPDB 0 1"],
    "indexes": [indexed],
    "queries in `MULTI` or a script": [
        f"{INDEX}; MULTI; FT.SEARCH $i *; EXEC", f"{INDEX}; EVAL \"return redis.call('FT.SEARCH', ARGV[1], '*')\" 0 $i"],
    "indexes with `SKIPINITIALSCAN`": [INDEX.replace("SCHEMA", "SKIPINITIALSCAN SCHEMA")],
    "memcached's clients, on their own port": [memcached],
    "`QUORUM`": ["QUORUM $a W all SET $a v"],
    "`QUORUM` in `MULTI` or a script": [
        "MULTI; QUORUM $a W all SET $a v; EXEC",
        "EVAL \"return redis.call('QUORUM', KEYS[1], 'W', 'all', 'GET', KEYS[1])\" 1 $a"],
    "`DELMATCH`": ["SET $a v; DELMATCH $a"],
    "`DELMATCH` in `MULTI` or a script": ["MULTI; DELMATCH $a; EXEC", "EVAL \"return redis.call('DELMATCH', KEYS[1])\" 1 $a"],
    "pools": [pooled],
    "`POOL PREFIXES`": [listed_by_prefix],
    "`CHANGES`": ["CHANGES $"],
    "`CLUSTER`": ["CLUSTER INFO"],
    "snapshots by `SYNC` (`redis-cli --rdb`)": [snapshot],
    "`DEBUG RELOAD`": ["DEBUG RELOAD"],
}
NUMBERS = itertools.count()


def run(column: Column, commands: str, key: str) -> Any:
    """Returns the last reply, or raises the first error, also one within the reply of EXEC."""
    names = {"$a": key, "$b": key + "b", "$c": key.replace(column.tags[0], column.tags[1]), "$i": f"name{next(NUMBERS)}",
             "$p": column.idle_port}
    client = Client(column.port, 60)
    try:
        for command in commands.split("; "):
            reply = client.call(*(names.get(word, word) for word in shlex.split(command)))
            for item in reply if isinstance(reply, list) else ():
                fail_unless(not isinstance(item, ReplyError), str(item))
        return reply
    finally:
        client.close()


def error_of(column: Column, probe: Probe) -> str:
    key = f"{column.prefix}{column.tags[0]}{next(NUMBERS)}:"
    try:
        run(column, probe, key) if isinstance(probe, str) else probe(column, key)
    except ReplyError as error:
        return str(error)
    return ""


def read_table() -> dict[str, dict[str, str]]:
    """By column and row: yes, no, or nothing where the question does not arise."""
    with open(MANUAL, encoding="utf-8") as file:
        table = re.findall(r"^\| feature \|.*?\n\n", file.read(), re.S | re.M)[0]
    heading, _, *rows = ([re.sub(r"\[(.*?)\]\(.*?\)", r"\1", cell.strip()) for cell in line.split("|")[1:-1]]
                         for line in table.strip().splitlines())
    return {name: {row[0]: re.findall(r"^(?:\*\*)?(yes|no|$)", row[i])[0] for row in rows} for i, name in enumerate(heading) if i}


class Features(unittest.TestCase):
    def check(self, name: str, column: Column) -> None:
        for row, cell in read_table()[name].items():
            for probe in PROBES[row] if cell else ():
                with self.subTest(column=name, probe=probe):
                    error = error_of(column, probe)
                    self.assertEqual("no" if error else "yes", cell, error)
                    self.assertNotRegex(error, NO_REFUSAL)

    def test_all_that_the_table_names_is_tried(self) -> None:
        table = read_table()
        self.assertEqual(list(table), ["single server", "standalone port", "`port`", "available keys"])
        self.assertEqual(list(table["single server"]), list(PROBES))
        for row, probes in PROBES.items():
            if all(isinstance(probe, str) for probe in probes):
                self.assertLessEqual(set(" ".join(re.findall("`(.*?)`", row)).split()), set(re.findall(r"[\w.]+", str(probes))))

    def test_a_single_server(self) -> None:
        memcached_port = free_port()
        server = Server(SERVER, "--memcached-port", str(memcached_port), "--enable-debug-command", "yes",
                        "--rdbcompression", "no")
        self.addCleanup(server.stop)
        self.check("single server", Column(server.port, memcached_port, "", ["{0}", "{1}"], free_port()))

    def test_a_cluster(self) -> None:
        cluster = StandaloneCluster(SERVER, lines=("cluster-partitions 16", "cluster-changes-memory 1mb", "rdbcompression no",
                                                   "enable-debug-command yes"), threads=(1,))
        self.addCleanup(cluster.stop)
        node, memcached_port = cluster.nodes[0], free_port()
        node.options += ["--memcached-port", str(memcached_port)]
        cluster.hold_leads()
        cluster.start_placed()
        on_port = Column(node.port, memcached_port, "", ["{0}", "{1}"], free_port())
        led = (f"{{{i}}}" for i in itertools.count() if not error_of(on_port, f"SET {{{i}}} v"))
        on_port = on_port._replace(tags=[next(led), next(led)])
        standalone = on_port._replace(port=node.standalone_port)
        self.check("`port`", on_port)
        self.check("standalone port", standalone)

        node.call("CLUSTER", "POLICY", "PREFIX", "cart:", "AVAILABLE")
        wanted = {"available_prefixes": "cart:", "available_policy_changing": "0"}
        deadline = time.monotonic() + 60
        while not all(wanted.items() <= each.figures("INFO").items() for each in cluster.nodes):
            self.assertLess(time.monotonic(), deadline)
            time.sleep(0.05)  # one step of a bounded poll
        self.check("available keys", standalone._replace(prefix="cart:"))
        self.assertEqual(error_of(on_port._replace(prefix="cart:"), snapshot), "the snapshot lacks the key")


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

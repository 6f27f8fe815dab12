#!/usr/bin/env python3
"""A rewrite of the log that begins with much unsynced lets writes go on while the disk is busy with that.
A start behind a crash in the middle of a rewrite syncs each of the log's files, deletes what is left over, and can rewrite again.

    rewrite_beside_sync.py --server build/dev/src/torc-server --gate build/dev/redis-tests/libgated_sync.so
"""

import argparse
import contextlib
import functools
import glob
import os
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from durability import Client, Server  # noqa: E402
from held_replies import Gate  # noqa: E402
from replicas import await_that  # noqa: E402


@contextlib.contextmanager
def running(binary, directory, **environment):
    """A server, which is killed at the end."""
    os.environ.update(environment)
    server = Server(binary, directory, ["--appendfsync", "no"])
    for name in environment:
        del os.environ[name]
    try:
        yield server
    except BaseException:
        with open(server.log_path, encoding="utf-8", errors="replace") as log:
            print(log.read())
        raise
    finally:
        server.kill()


def client_of(server):
    server.wait_ready()
    client = Client(server.port)
    client.socket.settimeout(20)
    return client


def await_rewrite(client):
    await_that(lambda: b"aof_rewrites:1\r" in client.ask("INFO", "persistence"), lambda: "the end of the rewrite")
    assert b"aof_last_bgrewrite_status:ok" in client.ask("INFO", "persistence")


def writes_go_on(start, gate, _folder):
    with start() as server:
        client = client_of(server)
        assert client.ask("SET", "large", "x" * 1_000_000) == b"OK"
        gate.close()
        assert client.ask("BGREWRITEAOF") == b"Background append only file rewriting started"
        for count in range(1, 101):
            assert client.ask("INCR", "count") == count
        assert client.ask("SET", "large", "y" * 1_000_000) == b"OK"  # more than a shard writes itself
        info = client.ask("INFO", "persistence")
        assert b"aof_rewrite_in_progress:1" in info and b"aof_rewrite_scheduled:0" in info, info
        assert "already in progress" in str(client.ask("BGREWRITEAOF"))
        gate.open()
        await_rewrite(client)
    with start() as server:
        client = client_of(server)
        assert (client.ask("GET", "count"), client.ask("STRLEN", "large")) == (b"100", 1_000_000)


def both_increments_are_synced(start, gate, folder):
    def increments():
        return glob.glob(os.path.join(folder, "*.incr.aof"))

    # While the new base is not finished the old increment stays.
    with start(TORC_GATED=os.path.join(folder, "temp-rewriteaof.aof")) as server:
        client = client_of(server)
        assert client.ask("SET", "key", "value") == b"OK"
        gate.close()
        client.ask("BGREWRITEAOF")
        await_that(lambda: len(increments()) == 2 and all(map(os.path.getsize, increments())),
                   lambda: "the log's change of file")
    gate.open()
    synced = tempfile.mkdtemp(dir=os.path.dirname(folder))
    with start(TORC_SYNCED=synced) as server:
        server.wait_ready()
        assert [str(os.stat(path).st_ino) in os.listdir(synced) for path in increments()] == [True, True]


def history_is_deleted(start, gate, folder):
    """The deletion ends while the start still waits for the disk."""
    def write(name, text):
        with open(os.path.join(folder, name), "w", encoding="ascii", newline="") as file:
            file.write(text)

    os.mkdir(folder)
    write("appendonly.aof.2.base.aof", "*3\r\n$3\r\nSET\r\n$3\r\nkey\r\n$5\r\nvalue\r\n")
    write("appendonly.aof.1.incr.aof", "")
    write("appendonly.aof.manifest", "file appendonly.aof.2.base.aof seq 2 type b\nfile appendonly.aof.1.incr.aof seq 1 type h\n")
    gate.close()
    with start() as server:
        await_that(lambda: "appendonly.aof.2.incr.aof" in os.listdir(folder), lambda: "a new increment")
        gate.open()
        client = client_of(server)
        await_that(lambda: "appendonly.aof.1.incr.aof" not in os.listdir(folder), lambda: "the deletion of the history")
        client.ask("BGREWRITEAOF")
        await_rewrite(client)
        assert client.ask("GET", "key") == b"value"


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True, help="the library made of gated_sync.c")
    options = parser.parse_args()
    os.environ.update(LD_PRELOAD=os.path.abspath(options.gate),
                      ASAN_OPTIONS="verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", ""))
    for check in (writes_go_on, both_increments_are_synced, history_is_deleted):
        with tempfile.TemporaryDirectory(prefix="torc-durability-") as directory:
            gate = Gate(directory)
            start = functools.partial(running, os.path.abspath(options.server), directory, TORC_SYNC_GATE=gate.path)
            check(start, gate, os.path.join(directory, "appendonlydir"))
        print(check.__name__, "ok")


if __name__ == "__main__":
    main()

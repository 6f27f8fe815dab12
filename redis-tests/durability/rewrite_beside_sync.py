#!/usr/bin/env python3
"""A rewrite of the log that begins with much unsynced lets writes go on while the disk is busy with that.
A start behind a crash in the middle of a rewrite syncs each of the log's files.

    rewrite_beside_sync.py --server build/dev/src/torc-server --gate build/dev/redis-tests/libgated_sync.so
"""

import argparse
import glob
import os
import sys
import tempfile
import time

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from durability import Client, Server  # noqa: E402
from held_replies import Gate  # noqa: E402


def rewrite(server, gate):
    client = Client(server.port)
    client.socket.settimeout(20)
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
    deadline = time.monotonic() + 60
    while b"aof_rewrite_in_progress:1" in (info := client.ask("INFO", "persistence")):
        assert time.monotonic() < deadline, "the rewrite does not end"
    assert b"aof_rewrites:1\r" in info and b"aof_last_bgrewrite_status:ok" in info, info


def leave_two_increments(server, directory):
    client = Client(server.port)
    assert client.ask("CONFIG", "SET", "rdb-key-save-delay", "10000000") == b"OK"
    client.ask("BGREWRITEAOF")
    deadline = time.monotonic() + 60
    while len(increments := glob.glob(os.path.join(directory, "*", "*.incr.aof"))) < 2 or not all(map(os.path.getsize, increments)):
        assert time.monotonic() < deadline, "the log does not change its file"
    server.kill()
    return increments


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--gate", required=True, help="the library made of gated_sync.c")
    options = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="torc-durability-") as directory:
        gate = Gate(directory)
        os.environ.update(LD_PRELOAD=os.path.abspath(options.gate), TORC_SYNC_GATE=gate.path,
                          ASAN_OPTIONS="verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", ""))
        arguments = (os.path.abspath(options.server), directory, ["--appendfsync", "no"])
        server = Server(*arguments)
        try:
            server.wait_ready()
            rewrite(server, gate)
            server.kill()
            server = Server(*arguments)
            server.wait_ready()
            client = Client(server.port)
            assert (client.ask("GET", "count"), client.ask("STRLEN", "large")) == (b"100", 1_000_000)
            increments = leave_two_increments(server, directory)
            synced = os.environ["TORC_SYNCED"] = tempfile.mkdtemp(dir=directory)
            server = Server(*arguments)
            server.wait_ready()
            assert [path for path in increments if str(os.stat(path).st_ino) not in os.listdir(synced)] == []
        finally:
            gate.open()
            server.kill()
    print("writes went on, and all are there")


if __name__ == "__main__":
    main()

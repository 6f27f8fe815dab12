#!/usr/bin/env python3
"""Scripts, and commands on keys that are waited for or tracked, stop only the shards that they need.

    unborrowed.py --server build/dev/src/torc-server --server-arg=--threads --server-arg=4
"""

import argparse
import os
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "durability"))
sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from durability import Client  # noqa: E402
from server_under_test import Server  # noqa: E402

KEYS = [f"key:{i}" for i in range(40)]  # some on each shard
CALLS = 400
OTHER_SHARDS = 3
COUNT = "return redis.call('INCR', KEYS[1])"


def figure(client, name):
    return client.ask("INFO", "all").decode().split(f"\n{name}:")[1].split("\r")[0]


def stopped_for_each(client, work):
    """How many shards stand still for one call of `work`. The process's own work borrows all of them ten times a second."""
    before, began = int(figure(client, "borrowed_shards")), time.monotonic()
    for i in range(CALLS):
        work(KEYS[i % len(KEYS)])
    by_clock = OTHER_SHARDS * 10 * (time.monotonic() - began)
    return (int(figure(client, "borrowed_shards")) - before - by_clock) / CALLS


def await_blocked(client, count):
    end = time.monotonic() + 30
    while int(figure(client, "blocked_clients")) != count:
        assert time.monotonic() < end, "the client does not block"


def scripts_stop_nobody(connect):
    client = connect()
    sha = client.ask("SCRIPT", "LOAD", COUNT)
    assert stopped_for_each(client, lambda key: client.ask("EVAL", COUNT, "1", key)) < 0.1
    assert stopped_for_each(client, lambda key: client.ask("EVALSHA", sha, "1", key)) < 0.1
    assert client.ask("MGET", *KEYS) == [b"20"] * len(KEYS)
    assert stopped_for_each(client, lambda key: client.ask("EVAL", "return redis.call('DBSIZE')", "1", key)) > 2


def scripts_that_reach_further_run_once(connect):
    """Whatever the script did before it reached for another shard is done once, and told once."""
    client, listener = connect(), connect()
    client.ask("CONFIG", "SET", "notify-keyspace-events", "E$l")
    listener.ask("SUBSCRIBE", "__keyevent@0__:rpush", "end")
    client.ask("CONFIG", "RESETSTAT")
    for number, key in enumerate(KEYS):
        script = f"redis.call('RPUSH', KEYS[1], {number}) for _, k in ipairs(ARGV) do redis.call('INCR', 'n:'..k) end return 7"
        assert client.ask("EVALSHA", client.ask("SCRIPT", "LOAD", script), "1", key, *KEYS) == 7
        assert client.ask("LRANGE", key, "0", "-1") == [b"%d" % number]
    assert client.ask("MGET", *(f"n:{key}" for key in KEYS)) == [b"%d" % len(KEYS)] * len(KEYS)
    client.ask("PUBLISH", "end", "end")
    assert [listener.reply()[2] for _ in range(len(KEYS) + 2)] == [2, *(key.encode() for key in KEYS), b"end"]
    for name in ("rpush", "evalsha"):
        assert figure(client, f"cmdstat_{name}").startswith(f"calls={len(KEYS)},")
    client.ask("CONFIG", "SET", "notify-keyspace-events", "")


def slow_scripts_run_once(connect):
    client = connect()
    for number, key in enumerate(KEYS[:8]):
        script = f"local n = redis.call('INCRBY', KEYS[1], {number + 1}) for _ = 1, 1e7 do end return n"
        assert client.ask("EVALSHA", client.ask("SCRIPT", "LOAD", script), "1", key) == number + 1
        assert client.ask("GET", key) == b"%d" % (number + 1)


def a_script_that_fails_keeps_its_writes_and_ends_watches(connect):
    client, watcher = connect(), connect()
    sha = client.ask("SCRIPT", "LOAD", "redis.call('SET', KEYS[1], 'text') return redis.call('INCR', KEYS[1])")
    for key in KEYS:
        watcher.ask("WATCH", key)
        assert "not an integer" in str(client.ask("EVALSHA", sha, "1", key))
        watcher.ask("MULTI")
        watcher.ask("PING")
        assert watcher.ask("EXEC") is None
    assert client.ask("MGET", *KEYS) == [b"text"] * len(KEYS)


def rights_hold_on_every_shard(connect):
    admin, client = connect(), connect()
    admin.ask("ACL", "SETUSER", "reader", "on", "nopass", "~*", "+evalsha", "+get")
    client.ask("AUTH", "reader", "any")
    reads = admin.ask("SCRIPT", "LOAD", "return redis.call('GET', KEYS[1])")
    for number, key in enumerate(KEYS):
        assert client.ask("EVALSHA", reads, "1", key) is None
        writes = admin.ask("SCRIPT", "LOAD", f"return redis.call('SET', KEYS[1], {number})")
        assert "'set'" in str(client.ask("EVALSHA", writes, "1", key))
    assert admin.ask("DBSIZE") == 0
    assert admin.ask("ACL", "LOG")[0][:2] == [b"count", len(KEYS)]


def shards_draw_different_numbers(connect):
    client = connect()
    sha = client.ask("SCRIPT", "LOAD", "return math.random(2^30)")
    assert len({client.ask("EVALSHA", sha, "1", key) for key in KEYS}) == len(KEYS)
    seeded = client.ask("SCRIPT", "LOAD", "math.randomseed(7) return math.random(2^30)")
    assert len({client.ask("EVALSHA", seeded, "1", key) for key in KEYS}) == 1


def scripts_count_right_while_the_cache_is_flushed(connect):
    def count(client):
        for i in range(CALLS * 2):
            client.ask("EVAL", COUNT, "1", KEYS[i % len(KEYS)])

    workers = [threading.Thread(target=count, args=(connect(),)) for _ in range(6)]
    admin = connect()
    for worker in workers:
        worker.start()
    while any(worker.is_alive() for worker in workers):
        admin.ask("SCRIPT", "FLUSH")
        admin.ask("EVAL", "return redis.call('DBSIZE')", "0")
    assert admin.ask("MGET", *KEYS) == [b"120"] * len(KEYS)


def waiting_stops_few_shards(connect):
    """A push stops at most the shards of its key and of the client that it serves."""
    producer, idle = connect(), connect()
    idle.send([[b"BLPOP", b"never", b"0"]])
    workers = {key: connect() for key in KEYS}
    for key, worker in workers.items():
        worker.send([[b"BLPOP", key.encode(), b"0"]] * (CALLS // len(KEYS)))
    await_blocked(producer, len(KEYS) + 1)

    def serve(key):
        producer.ask("RPUSH", key, "job")
        assert workers[key].reply() == [key.encode(), b"job"]

    assert stopped_for_each(producer, serve) < 2.6  # with the next BLPOP; 6 if each took all shards
    sha = producer.ask("SCRIPT", "LOAD", "return redis.call('RPUSH', ARGV[1], 'last')")
    assert producer.ask("EVALSHA", sha, "0", "never") == 1
    assert idle.reply() == [b"never", b"last"]


def the_earliest_timeout_ends_from_any_shard(connect):
    patient = connect()
    patient.send([[b"BLPOP", b"never", b"1000"]])
    await_blocked(connect(), 1)
    for key in KEYS[:12]:
        assert connect().ask("BLPOP", key, "0.01") is None
    connect().ask("RPUSH", "never", "end")
    assert patient.reply() == [b"never", b"end"]


def tracking_stops_few_shards(connect):
    writer, reader, listener = connect(), connect(), connect()
    reader.ask("CLIENT", "TRACKING", "ON", "REDIRECT", str(listener.ask("CLIENT", "ID")))
    listener.ask("SUBSCRIBE", "__redis__:invalidate")
    sha = writer.ask("SCRIPT", "LOAD", COUNT)

    def change(key, *command):
        reader.ask("GET", key)
        writer.ask(*command, key)
        assert listener.reply()[2] == [key.encode()]

    assert stopped_for_each(writer, lambda key: change(key, "INCR")) < 4.2  # with the GET; 6 if each took all shards
    for key in KEYS:
        change(key, "EVALSHA", sha, "1")
    reader.ask("CLIENT", "TRACKING", "OFF")


CHECKS = (scripts_stop_nobody, scripts_that_reach_further_run_once, slow_scripts_run_once,
          a_script_that_fails_keeps_its_writes_and_ends_watches, rights_hold_on_every_shard, shards_draw_different_numbers,
          scripts_count_right_while_the_cache_is_flushed, waiting_stops_few_shards, the_earliest_timeout_ends_from_any_shard,
          tracking_stops_few_shards)


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--server-arg", action="append", default=[])
    options = parser.parse_args()
    server = Server(options.server, *options.server_arg)
    try:
        for check in CHECKS:
            print(check.__name__, flush=True)
            Client(server.port).ask("FLUSHALL")
            check(lambda: Client(server.port))
    finally:
        server.stop()


if __name__ == "__main__":
    main()

#!/usr/bin/env python3
"""Kills the server right after it has answered a command that writes, starts it again, and looks for what was written.

    answered_writes.py --server build/dev/src/torc-server --rounds 1000
    answered_writes.py --server build/dev/src/torc-server --rounds 200 --fsync everysec --threads 4

Each round is one command, of all that write in turn (the table in held_replies.py, and transactions), on keys of its own.
What must be there then is what a second server has, which runs the same and is never killed. Times are not compared, but
whether there is one. Prints the seed; exits with 1 and the command at the first loss.
"""

import argparse
import os
import random
import shutil
import sys
import tempfile

sys.path.insert(0, os.path.dirname(os.path.abspath(__file__)))
from durability import Client, Server  # noqa: E402
from held_replies import SWEEPING, WRITES, Words, rows  # noqa: E402

# Several commands that are sent at once; the last answer counts.
TRANSACTIONS = """
| MULTI ; SET @a 1 ; RPUSH @b x ; EXEC
SET @a 1 | MULTI ; INCR @a ; DEL @a ; SADD @b x ; EXEC
SET @a 1 | WATCH @a ; MULTI ; EVAL $incr 1 @a ; XADD @b 1-1 f 1 ; EXEC
| SET @a 1 ; APPEND @a x ; RENAME @a @b
"""
# Made from the clock, not given by the table.
CLOCK_ID_MS = 10**12


def same_for_all(value):
    """Without what depends on the clock."""
    if isinstance(value, list):
        told = [same_for_all(item) for item in value]
        for at, name in enumerate(value[:-1]):
            if name in (b"seen-time", b"active-time"):
                told[at + 1] = "time"
        return told
    if (isinstance(value, int) or isinstance(value, bytes) and value.isdigit()) and int(value) > CLOCK_ID_MS:
        return "time"
    if isinstance(value, bytes) and b"-" in value and value.split(b"-")[0].isdigit() and int(value.split(b"-")[0]) > CLOCK_ID_MS:
        return "id"
    return value


def key_state(client, key):
    kind = client.ask("TYPE", key)
    reading = {b"string": ("GET", key), b"list": ("LRANGE", key, "0", "-1"), b"set": ("SMEMBERS", key),
               b"hash": ("HGETALL", key), b"zset": ("ZRANGE", key, "0", "-1", "WITHSCORES"),
               b"stream": ("XINFO", "STREAM", key, "FULL")}.get(kind)
    if reading is None:
        return kind
    fields = client.ask("HKEYS", key) if kind == b"hash" else []
    deadlines = client.ask("HPTTL", key, "FIELDS", str(len(fields)), *fields) if fields else []
    return [kind, client.ask("PTTL", key) >= 0, [deadline >= 0 for deadline in deadlines],
            same_for_all(client.ask(*reading))]


def state(client, row):
    """What a round may have changed."""
    told = [sorted(library[1] for library in client.ask("FUNCTION", "LIST"))]
    for database in ("1", "0"):
        client.ask("SELECT", database)
        told.append([client.ask("DBSIZE"), key_state(client, f"a{row}"), key_state(client, f"b{row}")])
    return told


class Trial:
    def __init__(self, options, directory):
        self.options = options
        self.directory = directory
        self.starts = 0
        self.server = self.start()
        twin_directory = os.path.join(directory, "twin")
        os.mkdir(twin_directory)
        self.twin = Server(self.binary(), twin_directory, ["--enable-debug-command", "yes", "--appendonly", "no"])
        self.twin.wait_ready()
        self.twin_client = Client(self.twin.port)
        self.words = Words(Client(self.server.port))
        Words(self.twin_client)

    def binary(self):
        return os.path.abspath(self.options.server)

    def start(self):
        threads = self.options.threads.split(",")
        server = Server(self.binary(), self.directory,
                        ["--appendfsync", self.options.fsync, "--enable-debug-command", "yes",
                         "--threads", threads[self.starts % len(threads)]])
        self.starts += 1
        server.wait_ready()
        return server

    def run(self, client, row, before, command):
        """Up to the last answer."""
        for text in filter(str.strip, before.split("&")):
            client.ask(*self.words.of(text, row))
        commands = [list(self.words.of(text, row)) for text in command.split(";")]
        client.send(commands)
        return [client.reply() for _ in commands][-1]

    def round(self, row, before, command):
        client = Client(self.server.port)
        for each in (client, self.twin_client):
            # Or keys with deadlines would end in between, and not at once on both.
            for database in ("1", "0"):
                each.ask("SELECT", database)
                each.ask("DEL", f"a{row - 1}", f"b{row - 1}")
        answer = self.run(client, row, before, command)
        self.server.kill()
        if isinstance(answer, Exception):
            raise SystemExit(f"{command}: {answer}")
        self.server = self.start()
        self.run(self.twin_client, row, before, command)
        found, expected = state(Client(self.server.port), row), state(self.twin_client, row)
        if found != expected:
            raise SystemExit(f"round {row}, {before}|{command}: after the restart there is\n  {found}\nand not\n  {expected}")

    def end(self):
        self.server.kill()
        self.twin.kill()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--rounds", type=int, default=200)
    parser.add_argument("--fsync", default="always")
    parser.add_argument("--threads", default="1,4", help="of one start after the other")
    parser.add_argument("--seed", type=int, default=random.randrange(10**6))
    options = parser.parse_args()
    print(f"seed {options.seed}", flush=True)
    directory = tempfile.mkdtemp(prefix="torc-durability-")
    trial = None
    try:
        trial = Trial(options, directory)
        table = list(rows(WRITES)) + list(rows(TRANSACTIONS)) + list(rows(SWEEPING))
        random.Random(options.seed).shuffle(table)
        for row in range(options.rounds):
            trial.round(row, *table[row % len(table)])
        print(f"{options.rounds} kills right after the answer, over {min(options.rounds, len(table))} ways to write, "
              f"appendfsync {options.fsync}, threads {options.threads}: nothing was lost")
        return 0
    finally:
        if trial is not None:
            trial.end()
        shutil.rmtree(directory)


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Do those who listen hear of one client's changes in the order in which it made them?

    order.py --server build/dev/src/torc-server --server-arg=--threads --server-arg=4

Writers send pipelines that set numbered keys, which lie on all shards; several clients subscribe to what is notified of that.
Each writer's numbers come to each listener in
order and without a gap. Any server that takes redis-server's arguments will do.
"""

import sys
import time

from crowd import Failure, Task, parse_arguments, run_tasks, verdict
from durability import Client
from server_under_test import Server

LISTENERS = 6
PIPELINE = 40
CHANNEL = b"__keyevent@0__:set"


class Writer(Task):
    """Sets w<writer>:<0, 1, 2...>."""

    def __init__(self, port, number, deadline):
        super().__init__()
        self.client = Client(port)
        self.number = number
        self.deadline = deadline
        self.written = 0

    def work(self):
        while time.monotonic() < self.deadline:
            keys = [b"w%d:%d" % (self.number, self.written + i) for i in range(PIPELINE)]
            self.client.send([[b"SET", key, b"x", b"EX", b"100"] for key in keys])
            for _ in keys:
                if self.client.reply() != b"OK":
                    raise Failure("a SET is refused")
            self.written += PIPELINE
        self.client.ask("PUBLISH", "end", str(self.number))


class Listener(Task):
    """Follows all writers until each has said that it is done."""

    def __init__(self, port, writers):
        super().__init__()
        self.client = Client(port)
        self.next = [0] * writers
        self.ended = 0
        for channel in (CHANNEL.decode(), "end"):
            self.client.ask("SUBSCRIBE", channel)

    def work(self):
        while self.ended < len(self.next):
            _, channel, text = self.client.reply()
            if channel != CHANNEL:
                self.ended += 1
                continue
            writer, number = (int(part) for part in text[1:].split(b":"))
            if number != self.next[writer]:
                raise Failure("writer %d: %d comes where %d should" % (writer, number, self.next[writer]))
            self.next[writer] += 1


def check_order(server, options):
    listeners = [Listener(server.port, options.clients) for _ in range(LISTENERS)]
    deadline = time.monotonic() + options.seconds
    writers = [Writer(server.port, i, deadline) for i in range(options.clients)]
    run_tasks(listeners + writers, options.seconds + 120)
    for listener in listeners:
        if listener.next != [writer.written for writer in writers]:
            raise Failure("not all was heard of: %s" % listener.next)
    print("%d changes, %d listeners" % (sum(writer.written for writer in writers), LISTENERS))


def main():
    options = parse_arguments(__doc__)
    server = Server(options.server, "--notify-keyspace-events", "E$", *options.server_arg)
    return verdict(server, lambda: check_order(server, options))


if __name__ == "__main__":
    sys.exit(main())

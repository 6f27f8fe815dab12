#!/usr/bin/env python3
"""What a storm of new connections with TLS and AUTH does to a client that is connected (CROWDS.md).

utils/bench/storm.py [--ours SERVER] [--peer valkey-server] [--clients 10000] [--rounds 3]

The server has one core and one thread. The storm and the connected client, who sends a PING every millisecond, have another core.
"""
import argparse
import collections
import contextlib
import multiprocessing
import os
import selectors
import shutil
import socket
import ssl
import statistics
import sys
import time
from multiprocessing.connection import Connection

from suite.process import REDIS_STYLE, Failure, Server, allow_open_files, in_turn, program
from waiting import until

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from certificates import Certificates  # noqa: E402
from cluster_under_test import Client  # noqa: E402
from free_ports import free_port  # noqa: E402

PASSWORD = "sesame"
TIMEOUT_S = 120
PING_PAUSE_S = 0.001
STEPS = ("connecting", "handshakes and AUTH", "leaving")


class Newcomer:
    """Its first message is made beforehand: so one process sends as fast as a fleet of machines would."""

    def __init__(self, context: ssl.SSLContext) -> None:
        self.incoming, self.outgoing = ssl.MemoryBIO(), ssl.MemoryBIO()
        self.tls = context.wrap_bio(self.incoming, self.outgoing)
        self.socket = socket.socket()
        self.has_sent_password = False
        with contextlib.suppress(ssl.SSLWantReadError):
            self.tls.do_handshake()

    def send(self) -> None:
        if self.outgoing.pending:
            self.socket.sendall(self.outgoing.read())

    def receive(self) -> bool:
        """Whether it is logged in now."""
        if not (received := self.socket.recv(65536)):
            raise Failure("the server has closed a connection")
        self.incoming.write(received)
        try:
            if not self.has_sent_password:
                self.tls.do_handshake()
                self.tls.write(f"AUTH {PASSWORD}\r\n".encode())
                self.has_sent_password = True
            reply = self.tls.read()
        except ssl.SSLWantReadError:
            self.send()
            return False
        if reply != b"+OK\r\n":
            raise Failure(f"AUTH has failed: {reply!r}")
        return True


def logged_in(port: int) -> Client:
    client = Client(port, TIMEOUT_S)
    client.call("AUTH", PASSWORD)
    return client


def ping(port: int, pipe: Connection) -> None:
    """Whenever the pipe has a message, answers it with the longest wait for a PING since the last."""
    client, longest_s = logged_in(port), 0.0
    while True:
        began = time.monotonic()
        client.call("PING")
        longest_s = max(longest_s, time.monotonic() - began)
        if pipe.poll(PING_PAUSE_S):
            if not pipe.recv():
                return
            pipe.send(longest_s)
            longest_s = 0.0


def log_in(newcomers: list[Newcomer]) -> None:
    with selectors.DefaultSelector() as selector:
        for newcomer in newcomers:
            selector.register(newcomer.socket, selectors.EVENT_READ, newcomer)
        for newcomer in newcomers:
            newcomer.send()
        while selector.get_map():
            if not (events := selector.select(TIMEOUT_S)):
                raise Failure("a handshake has not ended")
            for key, _ in events:
                if key.data.receive():
                    selector.unregister(key.fileobj)


def storm(port: int, tls_port: int, count: int) -> dict[str, float]:
    """The longest wait of the connected client in each step, in ms, and the seconds until all were logged in."""
    pipe, pingers_pipe = multiprocessing.Pipe()
    pinger = multiprocessing.Process(target=ping, args=(port, pingers_pipe), daemon=True)
    pinger.start()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_CLIENT)
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    context.set_ecdh_curve("prime256v1")  # whatever the machine's OpenSSL prefers
    newcomers, watcher = [Newcomer(context) for _ in range(count)], logged_in(port)

    def end_step(client_count: int) -> float:
        line = f"connected_clients:{client_count}"
        until(lambda: line.encode() in watcher.call("INFO", "clients").split(), line)
        pipe.send(True)
        return 1000 * float(pipe.recv())
    end_step(2)
    for newcomer in newcomers:
        newcomer.socket.connect(("127.0.0.1", tls_port))
    waits = [end_step(count + 2)]
    began = time.monotonic()
    log_in(newcomers)
    seconds = time.monotonic() - began
    waits.append(end_step(count + 2))
    for newcomer in newcomers:
        newcomer.socket.close()
    waits.append(end_step(2))
    pipe.send(False)
    pinger.join()
    watcher.close()
    return {**dict(zip(STEPS, waits)), "seconds": seconds}


def measure(options: argparse.Namespace, files: Certificates) -> None:
    cores = sorted(os.sched_getaffinity(0))
    os.sched_setaffinity(0, {cores[-1]})
    servers = {"Torc": (options.ours, "--threads 1"), "Valkey": (options.peer, "")}
    results = collections.defaultdict(list)
    for _, name in in_turn(options.rounds, servers):
        (binary, own), tls_port = servers[name], free_port()
        arguments = (f"{own} --tls-port {tls_port} --tls-cert-file {files['server.crt']} --tls-key-file {files['server.key']} "
                     f"--tls-auth-clients no --maxclients {options.clients + 100} --tcp-backlog 4096")
        with Server(name, binary, REDIS_STYLE, arguments, cores[0]) as server:
            server.command(f"CONFIG SET requirepass {PASSWORD}")
            results[name].append(storm(server.port, tls_port, options.clients))
    print(f"| server | {' | '.join(step + ', ms' for step in STEPS)} | all are logged in after, s |\n|---|---|---|---|---|")
    for name, rounds in results.items():
        cells = (f"{statistics.median(each[column] for each in rounds):,.1f}" for column in rounds[0])
        print(f"| {name} | {' | '.join(cells)} |")


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--ours", type=program, default="build/release/src/torc-server")
    parser.add_argument("--peer", type=program, default="valkey-server")
    parser.add_argument("--clients", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    allow_open_files(options.clients)
    files = Certificates()
    try:
        measure(options, files)
    except (Failure, OSError) as failure:
        sys.exit(str(failure))
    finally:
        shutil.rmtree(files.folder)


if __name__ == "__main__":
    main()

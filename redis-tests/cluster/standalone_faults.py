#!/usr/bin/env python3
"""Transactions over all nodes, by standalone-port, while nodes are killed, paused, wiped and restarted.

standalone_faults.py --server PATH [--seconds 20] [--seed N] [--pools] [--partitions 32]

Clients move money between accounts, by MULTI, by WATCH and by a script, and append the name of each transfer to the lists
of both accounts. Others read all accounts at once, or pop jobs that transactions have pushed. It fails unless

  - every read sees the same sum;
  - a transfer that was acknowledged is in both lists once, one that was refused in neither, any other in both or neither;
  - one order of all transfers fits all lists, and puts none before one that was acknowledged before it began;
  - each job is popped once, but for those that were on their way to a client whose own node failed;
  - writes within one slot run exactly once, also while the links between nodes break;
  - the MSETs of a pipeline, which overlap, are whole and keep their order on each key;
  - no client loses its connection unless its own node was struck.
"""
import argparse
import collections
import graphlib
import os
import random
import signal
import sys
import threading
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from once_clients import Tally, cut_links  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

ACCOUNTS = [f"account:{i}" for i in range(10)]
QUEUES = ["jobs:high", "jobs:middle", "jobs:low"]
POOLS = ("pool accounts prefix account: policy allkeys-s3fifo max 1gb", "pool jobs prefix jobs: min 1mb max-ttl 3600")
TRANSFER = """
local from, to, name = ARGV[1], ARGV[2], ARGV[3]
local had = tonumber(redis.call('GET', from) or 0)
redis.call('SET', from, had - 7)
redis.call('INCRBY', to, 7)
redis.call('RPUSH', 'list:' .. from, name)
redis.call('RPUSH', 'list:' .. to, name)
return redis.call('LPUSH', ARGV[4], name)
"""
Transfer = collections.namedtuple("Transfer", "name accounts began ended outcome")


class Run:
    def __init__(self, cluster, seed):
        self.cluster, self.seed = cluster, seed
        self.is_over = False
        self.transfers, self.popped, self.faults = [], [], []
        self.reads = self.lost_pops = self.pipelines = 0
        self.tallies = {}  # by client; a new one after a pipeline whose outcome is open
        self.strikes = collections.Counter()  # by node: odd while it is struck

    def client(self, number, act):
        rng = random.Random(self.seed * 100 + number)
        node = self.cluster.nodes[number % len(self.cluster.nodes)]
        count = 0
        while not self.is_over:
            strikes = self.strikes[node]
            try:
                link = Client(node.standalone_port, 60)
                try:
                    while not self.is_over:
                        count += 1
                        act(link, rng, f"{number}.{count}")
                finally:
                    link.close()
            except OSError as error:
                if strikes % 2 == 0 and strikes == self.strikes[node]:
                    self.faults.append(f"a client of node {node.port}, which was left alone: {error!r}")
                time.sleep(0.05)  # one step of a bounded poll

    def refused(self, error):
        if not str(error).startswith(("CLUSTERDOWN ", "TRYAGAIN ", "EXECABORT ")):
            self.faults.append(f"a client got {error}")

    @staticmethod
    def send_transfer(link, rng, name, source, target):
        """The reply that says whether it took effect."""
        queue, form = rng.choice(QUEUES), rng.randrange(3)
        if form == 0:
            return link.call("EVAL", TRANSFER, 0, source, target, name, queue)
        debit = ("DECRBY", source, 7)
        if form == 1:
            link.call("WATCH", source, target)
            debit = ("SET", source, int(link.call("MGET", source, "nothing")[0] or 0) - 7)
        link.send(("MULTI",), debit, ("INCRBY", target, 7), ("RPUSH", "list:" + source, name),
                  ("RPUSH", "list:" + target, name), ("LPUSH", queue, name), ("EXEC",))
        for _ in range(6):
            link.read_item()
        return link.read()

    def transfer(self, link, rng, name):
        accounts, began, outcome = rng.sample(ACCOUNTS, 2), time.monotonic(), "unknown"
        try:
            outcome = "refused" if self.send_transfer(link, rng, name, *accounts) is None else "done"
        except ReplyError as error:
            self.refused(error)
            outcome = "refused"
            link.call("UNWATCH")
        finally:
            self.transfers.append(Transfer(name, accounts, began, time.monotonic(), outcome))

    def read(self, link, _rng, _name):
        try:
            total = sum(int(value or 0) for value in link.call("MGET", *ACCOUNTS))
        except ReplyError as error:
            return self.refused(error)
        self.reads += 1
        if total != 0:
            self.faults.append(f"a read saw the sum {total}")

    def pop(self, link, _rng, _name):
        try:
            job = link.call("BRPOP", *QUEUES, 0.2)
        except ReplyError as error:
            return self.refused(error)
        except OSError:
            self.lost_pops += 1
            raise
        if job is not None:
            self.popped.append(job[1].decode())

    def count(self, link, rng, name):
        client = name.split(".")[0]
        tally = self.tallies.pop(client, None) or Tally(f"tally:{name}")
        wrong = tally.run(link, rng)
        if any("CLUSTERDOWN " in one for one in wrong):
            return
        self.faults += wrong
        self.pipelines += 1
        self.tallies[client] = tally
        time.sleep(0.005)  # a rate, not a wait

    def overlap(self, link, rng, name):
        groups = [[f"wide:{name}:{group}:{part}" for part in range(3)] for group in range(4)]
        written = [rng.choice(groups) for _ in range(8)]
        link.send(*(("MSET", *(word for key in keys for word in (key, value))) for value, keys in enumerate(written)),
                  *(("MGET", *keys) for keys in groups), *(("DEL", *keys) for keys in groups))
        replies = [link.read_item() for _ in range(len(written) + 2 * len(groups))]
        last = {keys[0]: b"%d" % value for value, keys in enumerate(written) if replies[value] == "OK"}
        values = [last.get(keys[0]) for keys in groups]
        expected = ["OK"] * len(written) + [[value] * 3 for value in values] + [3 if value else 0 for value in values]
        for reply, right in zip(replies, expected):
            if isinstance(reply, ReplyError):
                self.refused(reply)
            elif reply != right:
                self.faults.append(f"pipeline {name} got {reply} in place of {right}")
        time.sleep(0.03)  # a rate, not a wait

    def fill_log(self, link, rng, _name):
        """So that checkpoints are made, and nodes that come back get whole partitions."""
        try:
            link.call("MSET", "filler:a", rng.randbytes(200_000), "filler:b", rng.randbytes(200_000))
        except ReplyError as error:
            self.refused(error)
        time.sleep(0.03)  # a rate, not a wait

    def strike(self, rng):
        cut_links(rng.choice(self.cluster.nodes))
        kind = rng.choice(["kill", "kill", "stop", "pause", "wipe", "kill all"])
        nodes = self.cluster.nodes if kind == "kill all" else [rng.choice(self.cluster.nodes)]
        self.strikes.update(nodes)
        if kind == "pause":
            nodes[0].process.send_signal(signal.SIGSTOP)
            time.sleep(rng.uniform(0.1, 2))
            nodes[0].process.send_signal(signal.SIGCONT)
        else:
            for node in nodes:
                node.kill(signal.SIGTERM if kind == "stop" else signal.SIGKILL)
                if kind == "wipe":
                    node.wipe()
            time.sleep(rng.uniform(0, 1.5))
            for node in nodes:
                node.start()
        self.cluster.wait_ok()
        self.cluster.wait_placed(120)
        self.strikes.update(nodes)

    def play(self, seconds):
        acts = [self.transfer] * 6 + [self.read] * 2 + [self.pop] * 3 + [self.count] * 3 + [self.fill_log, self.overlap]
        threads = [threading.Thread(target=self.client, args=pair) for pair in enumerate(acts)]
        for thread in threads:
            thread.start()
        rng, end = random.Random(self.seed), time.monotonic() + seconds
        try:
            while time.monotonic() < end and not self.faults:
                time.sleep(rng.uniform(0.2, 1))
                self.strike(rng)
        finally:
            self.is_over = True
            for thread in threads:
                thread.join()


def check_presence(transfers, lists, balances):
    counts = {account: collections.Counter(names) for account, names in lists.items()}
    allowed = {"done": [[1, 1]], "refused": [[0, 0]], "unknown": [[0, 0], [1, 1]]}
    for transfer in transfers:
        found = [counts[account][transfer.name] for account in transfer.accounts]
        if found not in allowed[transfer.outcome]:
            yield f"{transfer} is in its lists {found} times"
        balances[transfer.accounts[0]] += 7 * found[0]
        balances[transfer.accounts[1]] -= 7 * found[0]
    if any(balances.values()):
        yield f"the accounts differ from their lists by {balances}"


def check_order(transfers, lists):
    """Real time is a chain of instants: a transfer comes after those before its beginning, and before its end."""
    order = graphlib.TopologicalSorter()
    for names in lists.values():
        for earlier, later in zip(names, names[1:]):
            order.add(later, earlier)
    instants = sorted({transfer.began for transfer in transfers} | {transfer.ended for transfer in transfers})
    for earlier, later in zip(instants, instants[1:]):
        order.add(later, earlier)
    for transfer in transfers:
        order.add(transfer.name, transfer.began)
        if transfer.outcome == "done":
            order.add(transfer.ended, transfer.name)
    try:
        order.prepare()
    except graphlib.CycleError as error:
        yield f"no order fits: {[name for name in error.args[1] if isinstance(name, str)]}"


def check_jobs(run, lists, waiting):
    pushed = {name for names in lists.values() for name in names}
    jobs = run.popped + waiting
    if len(set(jobs)) != len(jobs) or not set(jobs) <= pushed:
        yield "a job was there twice, or without its transfer"
    if len(pushed) - len(jobs) > run.lost_pops:
        yield f"{len(pushed) - len(jobs)} jobs are gone, and {run.lost_pops} pops had no reply"


def check(run):
    link = Client(run.cluster.nodes[0].standalone_port, 60)
    commands = [("MGET", *ACCOUNTS)] + [("LRANGE", key, 0, -1) for key in [f"list:{name}" for name in ACCOUNTS] + QUEUES]
    link.send(("MULTI",), *commands, ("EXEC",))
    values, *ranges = [link.read() for _ in range(len(commands) + 2)][-1]
    link.close()
    ranges = [[name.decode() for name in names] for names in ranges]
    lists = dict(zip(ACCOUNTS, ranges))
    yield from check_presence(run.transfers, lists, {name: int(value or 0) for name, value in zip(ACCOUNTS, values)})
    yield from check_order(run.transfers, lists)
    yield from check_jobs(run, lists, [name for names in ranges[len(ACCOUNTS):] for name in names])


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--seconds", type=float, default=20)
    parser.add_argument("--seed", type=int, default=random.randrange(1 << 30))
    parser.add_argument("--pools", action="store_true", help="most keys are in pools that lose none")
    parser.add_argument("--partitions", type=int, default=32)
    options = parser.parse_args()
    pools = POOLS if options.pools else ()
    cluster = StandaloneCluster(os.path.abspath(options.server), lines=(f"cluster-partitions {options.partitions}", *pools))
    try:
        cluster.start_placed()
        run = Run(cluster, options.seed)
        run.play(options.seconds)
        faults = run.faults + list(check(run))
        outcomes = collections.Counter(transfer.outcome for transfer in run.transfers)
        if min(outcomes["done"], run.reads, len(run.popped), run.pipelines) == 0:
            faults.append("some kind of client got nothing done")
        checkpoints = sum(node.log().count("the log begins anew") for node in cluster.nodes)
        print(f"seed {options.seed}: transfers {dict(outcomes)}, {run.reads} reads, {len(run.popped)} jobs, "
              f"{run.pipelines} pipelines, {sum(run.strikes.values()) // 2} nodes struck, {checkpoints} checkpoints, "
              f"{len(faults)} faults")
        if faults:
            print("\n".join(faults[:20]), cluster.logs(), sep="\n")
        return 1 if faults else 0
    finally:
        cluster.stop()


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Clients of a cluster whose processes are killed, suspended and cut off, and whose clocks jump: nothing acknowledged is lost,
nothing stale is read. What is written, and what must hold, is in load.py.

faults.py --server PATH [--seconds 10] [--nodes 3] [--partitions 1024] [--copies 3] [--seed N] [--all]
          [--cuts] [--jumps] [--forward] [--members] [--available] [--operators] [--pause SECONDS]

Faults: a node is killed, told to stop, loses its disk, or is suspended for up to three seconds; with --all sometimes all nodes
are killed at once; with --cuts the network between nodes fails as well, in one direction or both, while clients reach them all;
with --jumps the wall clock of one node at a time is a minute or an hour ahead or behind; with --members nodes join, are
drained, get another weight, are lost for good, and are all restarted in turn. With --forward any
node answers for all keys. With --available the keys are available ones (shop_load.py), and no disk is lost. With --operators
there are rollouts, damaged files, recoveries, reused addresses and bad disks (operators.py), and a node that says ok while a key
is not served is an anomaly. A seed chooses the
faults and their times; what the processes make of it differs from run to run.

The last line is the run's figures, as JSON, for long_proof.py.
"""
import argparse
import json
import os
import random
import signal
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
import shifted_clock  # noqa: E402
from cluster_under_test import ADDRESSES, Cluster  # noqa: E402
from load import Load  # noqa: E402
from network_hosts import Hosts, run_in_own_network  # noqa: E402
from operators import HealthAudit, Operators  # noqa: E402
from shop_load import PREFIX, ShopLoad  # noqa: E402
from strikes import PATIENCE_S, Strikes  # noqa: E402

NOT_PERMITTED = 77
SPARES = 2


def arguments():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", default="torc-server")
    parser.add_argument("--seconds", type=float, default=10)
    parser.add_argument("--nodes", type=int, default=3)
    parser.add_argument("--partitions", type=int, default=1024)
    parser.add_argument("--copies", type=int, default=3, help="2: and a witness")
    parser.add_argument("--threads", type=int, nargs="+", default=[1, 2, 4], help="of each node")
    parser.add_argument("--seed", type=int, default=random.SystemRandom().randrange(1 << 30))
    parser.add_argument("--all", action="store_true", help="sometimes kill all nodes at once")
    parser.add_argument("--cuts", action="store_true", help="each node on a host of its own, and links that fail")
    parser.add_argument("--jumps", action="store_true", help="wall clocks that jump")
    parser.add_argument("--forward", action="store_true", help="with cluster-forward yes")
    parser.add_argument("--members", action="store_true", help="nodes that come and go")
    parser.add_argument("--available", action="store_true", help="shops on both sides of each cut")
    parser.add_argument("--operators", action="store_true", help="what operators do, and what nodes say of their health")
    parser.add_argument("--tier", action="store_true", help="keys go to the disk tier at random between commands")
    parser.add_argument("--pause", type=float, default=0, help="seconds between a client's requests, but around each fault")
    options = parser.parse_args()
    if options.available and (options.members or options.operators):
        parser.error("--members and --operators lose disks, which a write with W 1 need not survive")
    return options


def start_cluster(options):
    cluster = Cluster(os.path.abspath(options.server), options.nodes,
                      [f"cluster-partitions {options.partitions}", f"cluster-copies {options.copies}",
                       f"cluster-forward {'yes' if options.forward else 'no'}",
                       *(["maxmemory 512mb", "maxdisk 1gb", "tier-debug-spill random"] if options.tier else []),
                       *([f"cluster-available-prefix {PREFIX}"] if options.available else [])],
                      options.threads,
                      hosts=Hosts(options.nodes + SPARES) if options.cuts else None)
    if options.members:
        for _ in range(SPARES):
            cluster.add()
        addresses = " ".join(f"{ADDRESSES.get(node.port, '127.0.0.1')}:{node.port}" for node in cluster.nodes)
        with open(cluster.config, "a", encoding="utf-8") as file:
            file.write(f"cluster-join {addresses}\ncluster-replace-after 5\n")
    clocks = []
    if options.jumps:
        library = shifted_clock.build(cluster.folder)
        for node in cluster.nodes:
            clocks.append(shifted_clock.ShiftedClock(library, os.path.join(node.folder, "clock")))
            node.environment = clocks[-1].environment
    return cluster, clocks


def play(cluster, strikes, load, options):
    """Faults and load together, then a look at what is left. How long it took."""
    cluster.start()
    cluster.wait_ok(PATIENCE_S)
    if options.copies == 2:
        cluster.wait_witnesses()
    load.start(options.seed)
    began = time.monotonic()
    try:
        while time.monotonic() < began + options.seconds and not load.has_found:
            time.sleep(strikes.chance.uniform(0.2, 1))  # undisturbed
            print(strikes.strike(), flush=True)
            cluster.wait_ok(PATIENCE_S)
            load.anomalies += [f"{node.port} has ended by itself" for node in cluster.nodes if node not in cluster.running()]
        seconds = time.monotonic() - began
        if not load.has_found and not options.available:
            strikes.settle()
    finally:
        load.end()
    load.check_end()
    return seconds


def main():
    options = arguments()
    if options.cuts and not run_in_own_network():
        print("not permitted to make network namespaces here")
        return NOT_PERMITTED
    print(f"seed {options.seed}", flush=True)
    signal.signal(signal.SIGTERM, lambda *_: sys.exit(1))  # its nodes end with it
    cluster, clocks = start_cluster(options)
    ports = [node.port for node in cluster.nodes]
    load = ShopLoad(ports, options.pause) if options.available else Load(ports, options.pause)
    cluster.nodes, spares = cluster.nodes[:options.nodes], cluster.nodes[options.nodes:]
    chance, more = random.Random(options.seed), (clocks, options.all, spares)
    strikes = Operators(cluster, chance, load, *more) if options.operators else Strikes(cluster, chance, *more)
    if options.operators:
        load.threads.append(HealthAudit(load, cluster.nodes + spares))
    strikes.before = load.hurry
    strikes.wipes = not options.available
    failed = True
    try:
        seconds = play(cluster, strikes, load, options)
        for violation in (load.lost + load.anomalies)[:20]:
            print("VIOLATION", violation)
        failed = load.has_found
        print(json.dumps({"seconds": round(seconds, 1), "writes": load.writes, "reads": load.reads, "unanswered": load.unknown,
                          **strikes.told, "lost": len(load.lost), "anomalies": len(load.anomalies)}))
    finally:
        if failed:
            print(cluster.logs(), file=sys.stderr)
        cluster.stop(keep=failed)
        if cluster.hosts is not None:
            cluster.hosts.close()
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Nodes' folders that earlier servers wrote are read: log, base, votes, topology. What they hold is compared.

former_data_test.py --server PATH                  with every folder below former/
former_data_test.py --server PATH --write NAME     makes such a folder with this server
former_data_test.py --server PATH --write NAME --available      the same of available keys, below former_available/
former_data_test.py --server PATH --write NAME --tier           with a base that has an archive, below former_tier/
former_data_test.py --server PATH --write NAME --open-unit      with a partition that came in mid-write, below former_open_unit/
former_data_test.py --server PATH --write NAME --key-tags       with cluster-key-tag, below former_key_tags/

Whoever changes how a node's files are written adds a folder in the same commit, made by the server of before it.
"""
import argparse
import contextlib
import glob
import json
import os
import shutil
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, "..", "support"), os.path.join(HERE, "..", "released")]
from cluster_under_test import Client, Cluster, ClusterClient  # noqa: E402
from link import Link  # noqa: E402
from released_test import COMMANDS, LIBRARY, data_of, differences, words_of  # noqa: E402
from replicas import await_that  # noqa: E402

FORMER = os.path.join(HERE, "former")
FORMER_AVAILABLE = os.path.join(HERE, "former_available")
FORMER_TIER = os.path.join(HERE, "former_tier")
FORMER_OPEN_UNIT = os.path.join(HERE, "former_open_unit")
FORMER_KEY_TAGS = os.path.join(HERE, "former_key_tags")
KEY_TAGS = "cluster-key-tag s l*"
TIER = ["maxmemory 100mb", "maxdisk 1gb", "tier-debug-spill all"]
AVAILABLE_WRITES = ("SET cart:s text EXAT 4000000000", "INCRBY cart:n 7", "HSET cart:h a 1 b 2", "HDEL cart:h a", "SADD cart:m x y",
                    "PEXPIREAT cart:m 4000000000000", "ZADD cart:z 1.5 one")
AVAILABLE_READS = ("GET cart:s", "EXPIRETIME cart:s", "GET cart:n", "HGETALL cart:h", "SMEMBERS cart:m", "PEXPIRETIME cart:m",
                   "ZRANGE cart:z 0 -1 WITHSCORES")
# More than the log may have before it begins anew behind a base.
FILLER_BYTES = 1 << 16
FILLERS = 1040
# What makes a folder this machine's.
OWN = ("lock", "place", "clock")


def cluster_of_one(binary, *lines):
    return Cluster(binary, 1, ["cluster-partitions 16", "cluster-databases 8", *lines], threads=[1])


def shown_available(link, dbs):
    shown = {}
    for db in dbs:
        link.ask("SELECT", db)
        shown[db] = [repr(link.ask(*line.split())) for line in AVAILABLE_READS]
    return shown


def write_available(binary, folder):
    """In database 0, and in another one if the server has CLUSTER POLICY."""
    cluster = cluster_of_one(binary, "cluster-available-prefix cart:")
    try:
        cluster.start()
        cluster.wait_ok()
        link = Link(cluster.nodes[0].port)
        dbs = ["0", "5"] if link.ask("COMMAND", "DOCS", "cluster|policy") else ["0"]
        for db in dbs:
            if db != "0":
                link.ask("CLUSTER", "POLICY", "DB", db, "AVAILABLE", "LWW")
            link.ask("SELECT", db)
            for line in AVAILABLE_WRITES:
                link.ask(*line.split())
            with contextlib.suppress(RuntimeError):  # earlier releases refuse it
                link.ask("ZINCRBY", "cart:z", 0.25, "one")
        keep(cluster.nodes[0], shown_available(link, dbs), folder)
    finally:
        cluster.stop()


def keep(node, held, folder):
    node.kill(signal.SIGTERM)
    shutil.copytree(os.path.join(node.folder, "clusterdir"), os.path.join(folder, "clusterdir"),
                    ignore=shutil.ignore_patterns(*OWN))
    with open(os.path.join(folder, "holds.json"), "w", encoding="utf-8") as file:
        json.dump(held, file, indent=1, sort_keys=True)
        file.write("\n")


def fill(link):
    """Every type and every kind of effect, as far as a cluster takes it."""
    link.ask("FUNCTION", "LOAD", "REPLACE", LIBRARY)
    for line in COMMANDS.strip().split("\n"):
        try:
            link.ask(*words_of(line))
        except RuntimeError:
            pass  # keys in several slots


def write(binary, folder, lines):
    cluster, has_tier = cluster_of_one(binary, *lines), lines == TIER
    node = cluster.nodes[0]
    try:
        cluster.start()
        cluster.wait_ok()
        link = Link(node.port)
        fill(link)
        if has_tier:
            link.ask("CONFIG", "SET", "tier-debug-spill", "no")
        for _ in range(FILLERS):
            link.ask("SET", "filler", "x" * FILLER_BYTES)
        end = time.monotonic() + 60
        while "begins anew" not in node.log():
            if time.monotonic() > end:
                sys.exit("the log does not begin anew:\n" + node.log())
            link.ask("SET", "filler", "short")
            time.sleep(0.01)  # one step of a bounded poll
        if not has_tier:  # else its rows would be overwritten
            fill(link)  # behind the base
        keep(node, data_of(link), folder)
    finally:
        cluster.stop()


def write_open_unit(binary, folder):
    """Of a node that lagged when the leader was killed within a large write, and was the only one left later. It is compressed."""
    cluster = Cluster(binary, 3, ["cluster-partitions 16", "cluster-databases 8"], threads=[1])
    leader, successor, lagging = cluster.nodes

    def logs_of(node):
        return glob.glob(os.path.join(node.folder, "clusterdir", "log.*"))
    try:
        cluster.start()
        cluster.wait_placed()
        for node in (successor, lagging):
            node.call("CLUSTER", "DRAIN", "FOR", "restart")
        await_that(lambda: leader.call("INFO", "leads").count(b"term=") == 16, cluster.logs)
        link = Link(leader.port)
        fill(link)
        lagging.kill()
        link.ask("SELECT", 0)
        link.ask("SET", "{large}missed", "only in the snapshot")
        held = data_of(link)
        writer = Client(leader.port, 60)
        writer.send(("SET", "large", b"x" * (200 << 20)))
        await_that(lambda: sum(map(os.path.getsize, logs_of(successor))) > 20 << 20, cluster.logs)
        leader.kill()
        lagging.start()
        cluster.wait_ok()
        client = ClusterClient([successor.port], 60)
        client.call("SET", "large", "needs the lagging node's copy")
        client.call("DEL", "large")
        cluster.stop(keep=True)
        lagging.start("--unsafe-recover")
        await_that(lambda: lagging.log().count("has left the cluster") == 2, cluster.logs)
        lagging.kill(signal.SIGTERM)  # then its log says that they have left, and it does not call them when it is read
        lagging.start()
        cluster.wait_ok()
        subprocess.check_call(["grep", "-q", "TORCPRT1", *logs_of(lagging)])
        keep(lagging, held, folder)
        shutil.make_archive(os.path.join(folder, "clusterdir"), "xztar", folder, "clusterdir")
        shutil.rmtree(os.path.join(folder, "clusterdir"))
    finally:
        cluster.stop()


def compare(binary, folder):
    with open(os.path.join(folder, "holds.json"), encoding="utf-8") as file:
        held = json.load(file)
    is_available = os.path.dirname(folder) == FORMER_AVAILABLE
    lines = {FORMER_AVAILABLE: ["cluster-available-prefix cart:"], FORMER_KEY_TAGS: [KEY_TAGS]}
    cluster = cluster_of_one(binary, *lines.get(os.path.dirname(folder), []))
    node = cluster.nodes[0]
    try:
        if os.path.dirname(folder) == FORMER_OPEN_UNIT:
            shutil.unpack_archive(os.path.join(folder, "clusterdir.tar.xz"), node.folder)
        else:
            shutil.copytree(os.path.join(folder, "clusterdir"), os.path.join(node.folder, "clusterdir"))
        cluster.start()
        cluster.wait_ok()
        # Until the node has published its new release, it has the features of its folder's version.
        await_that(lambda: node.figures()["cluster_version"] != "1", cluster.logs)
        if is_available:
            shown = [shown_available(Link(node.port), held)]
            node.kill()  # once more, from what the start has converted
            node.start()
            cluster.wait_ok()
            shown.append(shown_available(Link(node.port), held))
            return [] if shown == [held, held] else [f"{folder}: {shown} instead of {held}"]
        return differences(os.path.basename(folder), held, data_of(Link(node.port)))
    finally:
        cluster.stop()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--write", metavar="NAME")
    parser.add_argument("--available", action="store_true")
    parser.add_argument("--tier", action="store_true")
    parser.add_argument("--open-unit", action="store_true")
    parser.add_argument("--key-tags", action="store_true")
    options = parser.parse_args()
    binary = os.path.abspath(options.server)
    if options.write and options.open_unit:
        write_open_unit(binary, os.path.join(FORMER_OPEN_UNIT, options.write))
        return
    if options.write and options.key_tags:
        write(binary, os.path.join(FORMER_KEY_TAGS, options.write), [KEY_TAGS])
        return
    if options.write:
        folder = os.path.join(FORMER_AVAILABLE if options.available else FORMER_TIER if options.tier else FORMER, options.write)
        os.makedirs(folder)
        write_available(binary, folder) if options.available else write(binary, folder, TIER if options.tier else [])
        return
    parents = (FORMER, FORMER_AVAILABLE, FORMER_TIER, FORMER_OPEN_UNIT, FORMER_KEY_TAGS)
    folders = [os.path.join(parent, name) for parent in parents for name in sorted(os.listdir(parent))]
    wrong = [line for folder in folders for line in compare(binary, folder)]
    if wrong or not folders:
        sys.exit("\n".join(wrong) or "there is nothing to compare with")
    print(f"the data of {len(folders)} earlier nodes is there")


if __name__ == "__main__":
    main()

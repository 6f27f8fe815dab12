#!/usr/bin/env python3
"""A cluster that serves while its nodes go from one release to the next, one after the other, and back again: nothing is lost.
The way back is open while cluster-version-max holds the version. Once that has risen, the former release is refused.

upgrade_test.py --server PATH --former PATH [--copies 3] [--seconds 2]

`--former` is a torc-server of an earlier commit, or of the last release; nodes of both run together most of the time. The
load, and what must hold, is that of faults.py. `--seconds`: how long all run together between two steps.
"""
import argparse
import os
import signal
import sys
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Cluster  # noqa: E402
from load import Load  # noqa: E402
from replicas import await_that  # noqa: E402
from shop_load import PREFIX, ShopLoad  # noqa: E402


def wait_settled(cluster, timeout_s=120):
    """As an operator does before the next node is taken down."""
    end = time.monotonic() + timeout_s
    while True:
        cluster.wait_ok()
        if cluster.is_settled():
            return
        if time.monotonic() > end:
            raise TimeoutError("copies are missing\n" + cluster.logs())
        time.sleep(0.05)  # one step of a bounded poll


def refuses_its_folder(node, starts):
    await_that(lambda: node.process.poll() is not None or node.log().count("Ready to accept") > starts, node.log)
    assert node.process.poll() is None or "format version 2" in node.log(), node.log()
    return node.process.poll() is not None


def change_all(cluster, binary, seconds, flags=(), may_refuse=False):
    """Node after node goes on with another binary, on its own disk. One that refuses a newer format starts empty."""
    for node in cluster.nodes:
        wait_settled(cluster)
        node.kill(signal.SIGTERM)
        starts = node.log().count("Ready to accept")
        node.binary, usual = binary, node.options
        node.options = [*usual, *flags]
        node.start()
        if may_refuse and refuses_its_folder(node, starts):
            node.wipe()
            node.start()
        node.options = usual
        wait_settled(cluster)
        print(f"{node.port} runs {binary}", flush=True)
        time.sleep(seconds)  # both releases under load


def version_of_release(node):
    return int(node.call("CONFIG", "GET", "cluster-version-max")[1])


def check_that_former_is_refused(cluster, server, former):
    """With an empty folder, so that it is the handshake that refuses it and not a file's format."""
    newest = str(version_of_release(cluster.nodes[0]))
    await_that(lambda: all(node.figures()["cluster_version"] == newest for node in cluster.nodes), cluster.logs)
    node = cluster.nodes[2]
    node.kill(signal.SIGTERM)
    node.wipe()
    node.binary = former
    node.start()
    await_that(lambda: all("no protocol in common" in each.log() for each in (node, cluster.nodes[0])), cluster.logs)
    assert node.process.poll() is None and not cluster.is_ok(node), node.log()
    node.kill()
    node.wipe()
    node.binary = server
    node.start()
    cluster.wait_placed()


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--former", required=True)
    parser.add_argument("--copies", type=int, default=3)
    parser.add_argument("--seconds", type=float, default=2)
    parser.add_argument("--available", action="store_true", help="with available keys")
    options = parser.parse_args()
    server, former = os.path.abspath(options.server), os.path.abspath(options.former)
    cluster = Cluster(former, 3, ["cluster-partitions 64", f"cluster-copies {options.copies}",
                                  *([f"cluster-available-prefix {PREFIX}"] if options.available else [])])
    load = (ShopLoad if options.available else Load)([node.port for node in cluster.nodes])
    failed = True
    try:
        cluster.start()
        cluster.wait_ok()
        load.start(1)
        try:
            held = str(version_of_release(cluster.nodes[0]))
            change_all(cluster, server, options.seconds, ("--cluster-version-max", held))
            assert {node.figures()["cluster_version"] for node in cluster.nodes} == {held}, cluster.states()
            change_all(cluster, former, options.seconds, may_refuse=options.available)
            # An operator may bring a new directive along.
            change_all(cluster, server, options.seconds, ("--cluster-on-quorum-loss", "best-copy"))
            if int(held) < version_of_release(cluster.nodes[0]):
                check_that_former_is_refused(cluster, server, former)
        finally:
            load.end()
        load.check_end()
        failed = load.has_found
        for violation in load.lost + load.anomalies:
            print("VIOLATION", violation)
        print(f"{load.writes} writes, {load.reads} reads, {load.unknown} without an answer")
    finally:
        if failed:
            print(cluster.logs(), file=sys.stderr)
        cluster.stop(keep=failed)
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

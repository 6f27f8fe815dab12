#!/usr/bin/env python3
"""The differential test against three nodes behind HAProxy, so that each connection is at another node.

standalone_differential.py --server PATH --differential PATH [--restarts | --available] [--partitions 64] [differential's flags]

Among those flags --peer is needed.
With --restarts a fourth node, which has no clients, is stopped and started all the time, so leads keep moving.
With --available all keys are available ones, and all connections are at one node.
"""
import argparse
import os
import re
import signal
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from standalone_cluster import StandaloneCluster, find_haproxy  # noqa: E402

AVAILABLE = ("cluster-available-conditions yes", "write-copies all", "cluster-databases 16")


def make_available(cluster):
    """Returns the port of a node with several threads."""
    for db in range(16):
        cluster.nodes[1].call("CLUSTER", "POLICY", "DB", db, "AVAILABLE")
    return cluster.nodes[1].standalone_port


def main():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    parser.add_argument("--server", required=True)
    parser.add_argument("--differential", required=True)
    parser.add_argument("--restarts", action="store_true")
    parser.add_argument("--partitions", type=int, default=64)
    options, flags = parser.parse_known_args()
    if find_haproxy() is None:
        print("skipped: haproxy is not installed")
        return 77
    cluster = StandaloneCluster(os.path.abspath(options.server), 4 if options.restarts else 3,
                                (f"cluster-partitions {options.partitions}", "enable-debug-command yes",
                                 "cluster-compare-interval 1", "maxmemory 0", *(AVAILABLE if "--available" in flags else ())))
    try:
        cluster.open_probes()
        cluster.start_placed()
        port = make_available(cluster) if "--available" in flags else cluster.start_proxy()
        # Each node rounds the common time in its own way (cluster/common_time.h).
        flags += ["--ours", str(port), "--no-places", "--no-encodings", "--clock-skew", "3"]
        with subprocess.Popen([options.differential, *flags]) as test:
            while options.restarts and test.poll() is None:
                cluster.nodes[3].kill(signal.SIGTERM)
                cluster.nodes[3].start()
                cluster.wait_placed()
        has_differed = any(re.search("differs from the others|cannot be applied", node.log()) for node in cluster.nodes)
        if has_differed or len(cluster.running()) < len(cluster.nodes):
            print(cluster.logs())
            return 1
        return test.returncode
    finally:
        cluster.stop()


if __name__ == "__main__":
    sys.exit(main())

"""Runs cluster_load (cluster_load.cc) on a cluster, or a single server, of redis-tests/support/cluster_under_test.py."""
import contextlib
import json
import math
import os
import subprocess
import sys
from collections.abc import Iterator, Sequence

ROOT = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..")
sys.path.insert(0, os.path.join(ROOT, "redis-tests", "support"))
from cluster_under_test import ADDRESSES, Cluster, Node  # noqa: E402

PROGRAM = os.environ.get("TORC_CLUSTER_LOAD", os.path.join(ROOT, "build", "bench", "utils", "bench", "cluster_load"))
SECONDS_MAX = 7200
SHARE = float(os.environ.get("TORC_LOAD_SHARE", 1))  # of each rate: for a machine that the whole would saturate


def start(target: Cluster | Node, keys: int, sets: int, gets: int, arguments: Sequence[str]) -> subprocess.Popen[bytes]:
    ranges = target.running()[0].call("CLUSTER", "SLOTS") if isinstance(target, Cluster) else [(0, 16383, ("", target.port))]
    slots = [f"slots:{first}:{last}:{node[1]}" for first, last, node in ranges]
    hosts = [f"host:{port}:{address}" for port, address in ADDRESSES.items()]
    numbers = (keys, math.ceil(sets * SHARE), math.ceil(gets * SHARE), SECONDS_MAX)
    return subprocess.Popen([PROGRAM, *map(str, numbers), *slots, *arguments, *hosts], stdin=subprocess.PIPE, stdout=subprocess.PIPE)


def fill(target: Cluster | Node, keys: int, value_bytes: int = 64) -> None:
    """Keys of 16 bytes."""
    with start(target, keys, 0, 0, [f"value:{value_bytes}"]) as process:
        if process.wait() != 0 or json.loads(process.communicate()[0])["errors"] > 0:
            raise RuntimeError("not all keys were taken")


@contextlib.contextmanager
def load(target: Cluster | Node, keys: int, sets: int, gets: int, probed: Sequence[Node] = (),
         probe_ms: int = 1) -> Iterator[dict[str, float]]:
    """So many requests a second while the block runs; behind it the dictionary has their figures."""
    figures: dict[str, float] = {}
    with start(target, keys, sets, gets, [f"probe:{node.port}:{node.process.pid}:{probe_ms}" for node in probed]) as process:
        try:
            assert process.stdout is not None
            os.read(process.stdout.fileno(), 1)  # its probes are in place
            yield figures
            figures.update(json.loads(process.communicate(timeout=60)[0]))
        finally:
            process.kill()

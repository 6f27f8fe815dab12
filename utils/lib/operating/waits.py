"""What requests have waited for, by INFO waitstats, and what helps."""
from __future__ import annotations

from typing import Iterator, NamedTuple

from operating.advice import Advice
from operating.node import Node

PREFIX = "waitstat_"
# Waits that are this long, on average and in all, get advice.
LONG_MEAN_S, LONG_TOTAL_S = 0.1, 1

REMEDIES = {
    "pause": "CLIENT PAUSE, a failover or a shutdown has held them",
    "aof": "the disk is too slow for the AOF",
    "index": "an index was being built",
    "tier": "their keys were read from disk, so more memory would help",
    "long-command": "a slow command was using their keys, which SLOWLOG GET names",
    "leader": "their partitions were changing hands: see torc-admin status",
    "lock": "transactions or leases had their keys",
    "memory": "writes come faster than they are copied, or than keys are evicted",
    "messages": "other nodes are slow to take published messages",
    "copies": "other nodes were slow to confirm reads: see torc-admin status",
    "metadata": "users, libraries or indexes were being changed",
    "available-keys": "available keys were being moved, or read from disk",
    "user-limit": "their users are at their limits, which ACL USAGE shows",
    "pipeline": "pipelines over several nodes had the same keys",
    "fill": "another client had missed the same key and was slow to set it, or never did. Lower the pool's fill-wait",
    "transaction": "they ran over several partitions, where slow scripts and contended keys take long: see SLOWLOG GET",
    "other-node": "the node that leads their keys was slow, far away or down: see torc-admin status",
    "other-shard": "another thread was busy: see SLOWLOG GET",
    "commit": "the disk or the copies were slow to take writes",
}


class Wait(NamedTuple):
    total_s: float
    requests: int
    cause: str

    @property
    def mean_s(self) -> float:
        return self.total_s / max(self.requests, 1)


def of(node: Node) -> list[Wait]:
    """The longest in all first."""
    waits = []
    for name, text in node.fields("INFO", "waitstats").items():
        if name.startswith(PREFIX):
            figures = dict(part.split("=") for part in text.split(","))
            waits.append(Wait(int(figures["usec"]) / 1e6, int(figures["calls"]), name.removeprefix(PREFIX)))
    return sorted(waits, reverse=True)


def advise(waits: list[Wait]) -> Iterator[Advice]:
    for wait in waits:
        if wait.mean_s >= LONG_MEAN_S and wait.total_s >= LONG_TOTAL_S:
            yield min(wait.mean_s, 1), (f"{wait.requests:,} requests have waited {1000 * wait.mean_s:,.0f} ms on average for "
                                        f"`{wait.cause}`: {REMEDIES.get(wait.cause, 'see SLOWLOG GET')}.")

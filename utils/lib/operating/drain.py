"""Moves a node's data to the other nodes, and waits until it has left the cluster. The cluster keeps serving.

It is refused if fewer nodes than copies would remain, or if the others lack the memory, unless --force is given.
The exit status is 0 once the node may be stopped. To wait again after an interruption, repeat the command.
"""
from __future__ import annotations

import time

from copying.link import Address, Login, ReplyError
from operating.node import Failure, Node, first_that_answers, polls

PROGRESS_S = 5


def run(address: Address, login: Login, timeout_s: float, is_guarded: bool = True) -> int:
    node = first_that_answers([address], login)
    node_id = node.ask("CLUSTER", "MYID").decode()
    if not node.health()["nodes"]:
        raise Failure(f"{address} belongs to no cluster yet")
    if _is_member(node, node_id):
        try:
            node.ask("CLUSTER", "DRAIN", *(["SAFELY"] if is_guarded else []))
        except ReplyError as error:
            raise Failure(str(error).replace("without SAFELY", "with --force")) from error
    shown_at = time.monotonic()
    for _ in polls(timeout_s):
        left = _what_is_left(node, node_id)
        if left is None:
            print(f"{address} has left the cluster, and may be stopped.")
            return 0
        if time.monotonic() >= shown_at + PROGRESS_S:
            shown_at = time.monotonic()
            print(f"{address} {left}.", flush=True)
    raise Failure(f"{address} {left}. It goes on draining; torc-admin status says what is amiss")


def cancel(address: Address, login: Login) -> int:
    node = first_that_answers([address], login)
    if not _is_member(node, node.ask("CLUSTER", "MYID").decode()):
        raise Failure(f"{address} is no member of a cluster. If it was drained, start it without its clusterdir to add it again")
    node.ask("CLUSTER", "DRAIN", "CANCEL")
    print(f"{address} was told to stay.")
    return 0


def _is_member(node: Node, node_id: str) -> bool:
    return any(member["id"] == node_id for member in node.health()["nodes"])


def _what_is_left(node: Node, node_id: str) -> str | None:
    if _is_member(node, node_id):
        slots = node.listed()[node_id].slots
        return f"still leads {slots} slots" if slots else "leads nothing, and still has copies, votes or available keys"
    items = int(node.fields("INFO", "everything").get("available_items", 0))
    return f"still has {items:,} items of available keys to hand over" if items else None

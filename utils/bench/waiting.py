"""How benchmarks wait for servers that may be down or loading meanwhile."""
import contextlib
import os
import sys
import time
from typing import Callable

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "redis-tests", "support"))
from cluster_under_test import Node, ReplyError  # noqa: E402


def until(condition: Callable[[], object], what: str, seconds: float = 600) -> None:
    end = time.monotonic() + seconds
    while time.monotonic() < end:
        with contextlib.suppress(OSError, ReplyError):
            if condition():
                return
        time.sleep(0.1)  # one step of a bounded poll
    raise TimeoutError(f"it never came: {what}")


def drain(node: Node) -> None:
    """Returns when the node may be stopped."""
    node.call("CLUSTER", "DRAIN")
    until(lambda: "has left the cluster: it may be stopped" in node.log(), "the drain's end")

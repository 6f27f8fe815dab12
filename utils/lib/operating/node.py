"""A node of a cluster, and what it says of itself and of the others."""
from __future__ import annotations

import time
from contextlib import closing
from dataclasses import dataclass
from typing import Any, Iterator

from copying.link import Address, Link, Login, Reply, fields_of
from copying.ports import is_standalone_port, nodes_of
from copying.primaries import ANSWER_S, Place

POLL_S = 0.2
# Exit statuses by the cluster's health. 1 is a failure of the tool, and 2 a mistake in its arguments.
EXIT_STATUS = {"safe": 0, "at_risk": 3, "down": 4}


class Failure(Exception):
    """What was asked cannot be done; the text says why."""


@dataclass(frozen=True)
class Listed:
    """A line of CLUSTER NODES."""
    address: Address
    slots: int  # that it leads


@dataclass(frozen=True)
class Node:
    address: Address
    login: Login

    def ask(self, *words: str) -> Reply:
        try:
            with closing(Link(self.address, self.login, ANSWER_S)) as link:
                return link.ask(*words)
        except OSError as error:
            text = str(error).removeprefix(f"{self.address} ")
            if text == "has closed the connection" and self.login.tls is None:
                text += ". If that port speaks TLS, add --tls"
            raise ConnectionError(f"{self.address}: {text}") from None

    def fields(self, *words: str) -> dict[str, str]:
        """Of INFO or CLUSTER INFO."""
        return fields_of(self.ask(*words))

    def health(self) -> dict[str, Any]:
        """CLUSTER HEALTH."""
        return _as_dict(self.ask("CLUSTER", "HEALTH"))

    def listed(self) -> dict[str, Listed]:
        """By node id. The ports are for TLS if this connection uses it."""
        nodes = {}
        for line in self.ask("CLUSTER", "NODES").decode().splitlines():
            words = line.split()
            host, _, port = words[1].partition("@")[0].rpartition(":")
            ranges = [word.split("-") for word in words[8:]]
            nodes[words[0]] = Listed(Address(host.strip("[]") or self.address.host, int(port)),
                                     sum(int(ends[-1]) - int(ends[0]) + 1 for ends in ranges))
        return nodes


class SingleServer(Failure):
    def __init__(self, server: Node) -> None:
        super().__init__(f"{server.address} is a single server, not a node of a cluster")
        self.server = server


def first_that_answers(addresses: list[Address], login: Login, keeps_standalone_port: bool = False) -> Node:
    """Raises a Failure unless it is a node of a Torc cluster, at either port. As a rule it returns the node's `port`."""
    failures = []
    for address in addresses:
        node = Node(address, login)
        try:
            info = node.fields("INFO")
        except ConnectionError as error:
            failures.append(str(error))
            continue
        if "torc_version" not in info:
            raise Failure(f"{address} is not a Torc server")
        if is_standalone_port(info):
            return node if keeps_standalone_port else Node(nodes_of(Place([address], login)).known[0], login)
        if info.get("cluster_enabled") != "1":
            raise SingleServer(node)
        return node
    raise Failure("; ".join(failures))


def polls(timeout_s: float) -> Iterator[None]:
    """Yields at once, and then a few times a second until the time is over."""
    end = time.monotonic() + timeout_s
    yield
    while time.monotonic() < end:
        time.sleep(POLL_S)
        yield


def print_table(rows: list[list[str]]) -> None:
    widths = [max(len(row[column]) for row in rows if column < len(row)) for column in range(len(rows[0]))]
    for row in rows:
        print("  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip())


def _as_dict(items: list[Reply]) -> dict[str, Any]:
    def decoded(value: Reply) -> Any:
        if isinstance(value, list):
            return [_as_dict(item) for item in value]
        return value.decode(errors="replace") if isinstance(value, bytes) else value
    return {name.decode(): decoded(value) for name, value in zip(items[::2], items[1::2])}

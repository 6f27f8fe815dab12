"""Tells what the cache holds, who misses, whether more memory would help, and what requests wait for. It ends with advice.

Of a cluster it asks the standalone port, which has the figures of all nodes. Most figures come from samples of the last
five to ten minutes.
"""
from __future__ import annotations

from contextlib import suppress
from typing import Any

from copying.link import Address, Login, Reply, ReplyError
from copying.ports import nodes_of, standalone_of
from copying.primaries import Place
from copying.target import Refusal
from operating import advice, waits
from operating.advice import Figures, percent, shown, size
from operating.node import Node, SingleServer, first_that_answers, print_table

PREFIX_COUNT = 15
CLIENT_COUNT = 5


def show(addresses: list[Address], login: Login) -> int:
    node, scope = _with_all_figures(addresses, login)
    stats = _named(node.ask("POOL", "STATS"))
    prefixes = [_named(row) for row in node.ask("POOL", "PREFIXES", "COUNT", str(PREFIX_COUNT))]
    clients, waited = _clients(node), waits.of(node)
    limit = f" of {size(stats['limit-bytes'])}" if stats["limit-bytes"] else ""
    print(f"{scope or _nodes(stats)}: {stats['keys']:,} keys in {size(stats['bytes'])}{limit}, policy {stats['policy']}.")
    _show_reads(stats)
    _show_table(["memory", "hit ratio"], [[size(limit_bytes), f"{percent(ratio, 1)} ± {100 * error:.1f}",
                                           "you are here" if limit_bytes == stats["limit-bytes"] else ""]
                                          for limit_bytes, ratio, error in stats["curve"]])
    _show_table(["pool", "policy", "keys", "memory", "limit", "hits", "misses"],
                [[pool["name"], pool["policy"], f"{pool['keys']:,}", size(pool["bytes"]),
                  size(pool["limit-bytes"]) if pool["limit-bytes"] else "none", f"{pool['hits']:,}", f"{pool['misses']:,}"]
                 for pool in stats["pools"]])
    _show_table(["prefix", "db", "keys", "memory", "hits", "misses", "with TTL", "never read"], list(map(_prefix_row, prefixes)))
    _show_table(["client", "name", "user", "commands", "received", "sent"],
                [[client["addr"], client["name"], client["user"], f"{client['tot-cmds']:,}", size(client["tot-net-in"]),
                  size(client["tot-net-out"])] for client in clients[:CLIENT_COUNT]])
    _show_table(["waited for", "requests since the start", "on average", "in all"],
                [[wait.cause, f"{wait.requests:,}", f"{1000 * wait.mean_s:,.1f} ms", f"{wait.total_s:,.1f} s"]
                 for wait in waited])
    print("\nAdvice:")
    for sentence in advice.of(stats, prefixes, clients, waits.advise(waited)):
        print(f"- {sentence}")
    return 0


def _with_all_figures(addresses: list[Address], login: Login) -> tuple[Node, str]:
    """Whom to ask, and what the figures are of, unless that is a whole cluster."""
    try:
        node = first_that_answers(addresses, login, keeps_standalone_port=True)
    except SingleServer as single:
        return single.server, f"The server {single.server.address}"
    with suppress(Refusal, ReplyError):  # a port or a right is lacking
        own = Node(nodes_of(Place([node.address], login)).known[0], login)
        if own.health()["state"] == "down":
            return own, f"Only the node {own.address} (the cluster is down: torc-admin status says why)"
    if node.fields("INFO", "cluster").get("cluster_enabled") == "0":
        return node, ""
    try:
        return Node(standalone_of(Place([node.address], login), "the other nodes are left out").known[0], login), ""
    except Refusal as why:
        return node, f"Only the node {node.address} ({why})"


def _nodes(stats: Figures) -> str:
    return f"The cluster, {stats['nodes']} nodes" if stats["nodes"] > 1 else "The cluster, 1 node"


def _named(items: list[Reply]) -> Figures:
    def value_of(name: str, value: Any) -> Any:
        if name == "curve":
            return [(limit_bytes, float(ratio), float(error)) for limit_bytes, ratio, error in value]
        if name == "pools":
            return [_named(pool) for pool in value]
        if name == "never-read":
            return None if value is None else float(value)
        return shown(value) if isinstance(value, bytes) else value
    return {name.decode(): value_of(name.decode(), value) for name, value in zip(items[::2], items[1::2])}


def _clients(node: Node) -> list[Figures]:
    """The busiest first, without the one that asks."""
    clients = []
    for line in node.ask("CLIENT", "LIST").splitlines():
        fields: Figures = {name: value for name, _, value in (shown(word).partition("=") for word in line.split())}
        if fields["cmd"] != "client|list":
            fields.update({name: int(fields.get(name, 0)) for name in ("tot-cmds", "tot-net-in", "tot-net-out")})
            clients.append(fields)
    return sorted(clients, key=lambda client: client["tot-cmds"], reverse=True)


def _show_reads(stats: Figures) -> None:
    reads = stats["hits"] + stats["misses"]
    if not reads:
        print("Nothing was read lately.")
        return
    print(f"Of the last {reads:,} reads, {percent(stats['hits'] / reads, 1)} were hits.")
    causes = {"first-use": "first uses", "expired": "expired keys", "deleted": "deleted keys", "evicted": "evicted keys",
              "refused": "refused writes", "unknown": "not known"}
    found = [f"{words} {percent(stats[f'misses-{cause}'] / stats['misses'])}" for cause, words in causes.items()
             if stats.get(f"misses-{cause}")]
    if found:
        print(f"The misses: {', '.join(found)}.")


def _prefix_row(row: Figures) -> list[str]:
    return [row["prefix"], str(row["db"]), f"{row['keys']:,}", size(row["bytes"]), f"{row['hits']:,}", f"{row['misses']:,}",
            percent(row["expires"] / row["keys"]) if row["keys"] else "",
            "" if row["never-read"] is None else percent(row["never-read"])]


def _show_table(headings: list[str], rows: list[list[str]]) -> None:
    if rows:
        print()
        print_table([headings + [""] * (len(rows[0]) - len(headings)), *rows])

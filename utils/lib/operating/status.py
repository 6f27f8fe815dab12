"""Shows the cluster's health, a line for each node, and what is amiss with its remedy.

The exit status is 0 if all partitions are safe, 3 if some are at risk, 4 if some are down, and 1 if no node could be asked.
"""
from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor

from copying.link import Address, Login, ReplyError
from operating.node import EXIT_STATUS, Listed, Node, first_that_answers

HEADINGS = ["node", "address", "state", "slots", "keys", "memory", "may stop"]
ASKED_AT_ONCE = 32


def show(addresses: list[Address], login: Login) -> int:
    node = first_that_answers(addresses, login)
    health, info, listed = node.health(), node.fields("CLUSTER", "INFO"), node.listed()
    counts = ", ".join(f"{info[f'cluster_partitions_{state}']} {state.replace('_', ' ')}" for state in EXIT_STATUS)
    print(f"The cluster is {health['state'].replace('_', ' ')}, says {node.address}. Partitions: {counts}.\n")
    with ThreadPoolExecutor(ASKED_AT_ONCE) as pool:
        rows = list(pool.map(lambda member: _row(member, listed.get(member["id"]), login), health["nodes"]))
    if rows:
        _print_table([HEADINGS, *sorted(rows, key=lambda row: row[1])])
    for finding in health["findings"]:
        print(f"\n{finding['state']}: {finding['cause']}.\n  {finding['remedy']}.")
    return EXIT_STATUS[health["state"]]


def _row(member: dict[str, str], listed: Listed | None, login: Login) -> list[str]:
    row = [member["id"][:8], member["address"], member["state"], str(listed.slots if listed else 0)]
    if listed is None or member["state"] == "gone":
        return row
    node = Node(listed.address, login)
    try:
        info, may_stop = node.fields("INFO"), node.health()["do-not-stop"] is None
    except (ConnectionError, ReplyError) as error:
        return [*row, "", "", f"cannot be asked from here ({error})"]
    databases = (text for name, text in info.items() if re.fullmatch(r"db\d+", name))
    keys = sum(int(text.partition(",")[0].removeprefix("keys=")) for text in databases)
    limit = f" of {info['maxmemory_human']}" if info["maxmemory"] != "0" else ""
    return [*row, f"{keys:,}", info["used_memory_human"] + limit, "yes" if may_stop else "no"]


def _print_table(rows: list[list[str]]) -> None:
    widths = [max(len(row[column]) for row in rows if column < len(row)) for column in range(len(HEADINGS))]
    for row in rows:
        print("  ".join(cell.ljust(width) for cell, width in zip(row, widths)).rstrip())

"""Shows the cluster's health, a line for each node, and what is amiss with its remedy.

The exit status is 0 if all partitions are safe, 3 if some are at risk, 4 if some are down, and 1 if no node could be asked.
Of a single server it shows role, keys and memory: 3 if it cannot save or has lost its primary, 4 while it loads.
"""
from __future__ import annotations

import re
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress

from copying.link import Address, Login, ReplyError
from operating.node import EXIT_STATUS, Failure, Listed, Node, SingleServer, first_that_answers, polls, print_table

HEADINGS = ["node", "address", "state", "slots", "keys", "memory", "may stop"]
ASKED_AT_ONCE = 32
# Of a single server: a field of INFO, its value when something is amiss, the state then, and the finding.
TROUBLES = [("loading", "1", "down", "it is loading its keys"),
            ("master_link_status", "down", "at_risk", "it has no link to its primary"),
            ("aof_last_write_status", "err", "at_risk", "its append-only log cannot be written"),
            ("aof_last_bgrewrite_status", "err", "at_risk", "the last rewrite of its append-only log has failed"),
            ("rdb_last_bgsave_status", "err", "at_risk", "its last snapshot has failed")]


def wait_until_safe(addresses: list[Address], login: Login, timeout_s: float) -> None:
    """Returns after that time at the latest; of a single server, once it answers."""
    for _ in polls(timeout_s):
        with suppress(Failure, ConnectionError):
            try:
                if first_that_answers(addresses, login).health()["state"] == "safe":
                    return
            except SingleServer:
                return


def show(addresses: list[Address], login: Login) -> int:
    try:
        node = first_that_answers(addresses, login)
    except SingleServer as single:
        return _show_server(single.server)
    health, info, listed = node.health(), node.fields("CLUSTER", "INFO"), node.listed()
    counts = ", ".join(f"{info[f'cluster_partitions_{state}']} {state.replace('_', ' ')}" for state in EXIT_STATUS)
    print(f"The cluster is {health['state'].replace('_', ' ')}, says {node.address}. Partitions: {counts}.\n")
    with ThreadPoolExecutor(ASKED_AT_ONCE) as pool:
        rows = list(pool.map(lambda member: _row(member, listed.get(member["id"]), login), health["nodes"]))
    if rows:
        print_table([HEADINGS, *sorted(rows, key=lambda row: row[1])])
    for finding in health["findings"]:
        print(f"\n{finding['state']}: {finding['cause']}.\n  {finding['remedy']}.")
    return EXIT_STATUS[health["state"]]


def _show_server(server: Node) -> int:
    info = server.fields("INFO")
    role = f"replica of {info['master_host']}:{info['master_port']}" if "master_host" in info else "primary"
    print(f"{server.address} is a single server.\n")
    print_table([["role", "replicas", "keys", "memory"], [role, info["connected_slaves"], *_keys_and_memory(info)]])
    found = [(state, cause) for field, value, state, cause in TROUBLES if info.get(field) == value]
    for state, cause in found:
        print(f"\n{state}: {cause}.\n  Its log has the details.")
    return max((EXIT_STATUS[state] for state, _ in found), default=0)


def _row(member: dict[str, str], listed: Listed | None, login: Login) -> list[str]:
    row = [member["id"][:8], member["address"], member["state"], str(listed.slots if listed else 0)]
    if listed is None or member["state"] == "gone":
        return row
    node = Node(listed.address, login)
    try:
        info, may_stop = node.fields("INFO"), node.health()["do-not-stop"] is None
    except (ConnectionError, ReplyError) as error:
        return [*row, "", "", f"cannot be asked from here ({error})"]
    return [*row, *_keys_and_memory(info), "yes" if may_stop else "no"]


def _keys_and_memory(info: dict[str, str]) -> list[str]:
    databases = (text for name, text in info.items() if re.fullmatch(r"db\d+", name))
    keys = sum(int(text.partition(",")[0].removeprefix("keys=")) for text in databases)
    limit = f" of {info['maxmemory_human']}" if info["maxmemory"] != "0" else ""
    return [f"{keys:,}", info["used_memory_human"] + limit]

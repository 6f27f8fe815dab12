"""Shows which partitions have lost most of their copies, and the best copy that is left of each. That changes nothing.

With --confirm they continue from those copies. Writes that only the lost copies had are then lost for good.
The exit status is 4 while partitions are down, and 0 once all are served.
"""
from __future__ import annotations

from copying.link import Address, Login, ReplyError
from operating.node import EXIT_STATUS, Failure, first_that_answers, polls

CONFIRMATION = "CLUSTER RECOVER CONFIRM "


def show_plan(addresses: list[Address], login: Login) -> int:
    node = first_that_answers(addresses, login)
    plan = node.ask("CLUSTER", "RECOVER").decode(errors="replace")
    print(plan.replace(CONFIRMATION, f"torc-admin recover {node.address} --confirm "), end="")
    return EXIT_STATUS["down"] if node.health()["state"] == "down" else 0


def confirm(addresses: list[Address], login: Login, token: str, timeout_s: float) -> int:
    node = first_that_answers(addresses, login)
    try:
        node.ask(*CONFIRMATION.split(), token)
    except ReplyError as error:
        if "not the token" not in str(error):
            raise
        raise Failure(f"that is not the token of the present plan: torc-admin recover {node.address} shows it") from None
    for _ in polls(timeout_s):
        if node.health()["state"] != "down":
            print("All partitions are served. torc-admin status says when they have all their copies again.")
            return 0
    print(f"Some partitions are still down: torc-admin recover {node.address} shows what is left to do.")
    return EXIT_STATUS["down"]

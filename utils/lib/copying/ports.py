"""A Torc cluster has two kinds of port. `port` has CLUSTER and SYNC, and shows `cluster-databases` databases; the standalone port
has neither, and shows at least 16. A tool is given either, and finds the other here when it needs it."""
from __future__ import annotations

import re
from contextlib import closing, suppress

from copying.link import Address, Link, Login, ReplyError, count_keys, info_of
from copying.primaries import ANSWER_S, Place
from copying.target import LacksDatabase, Refusal


def is_standalone_port(info: dict[str, str]) -> bool:
    return info.get("cluster_enabled") == "0" and "transactions_prepared" in info


def nodes_of(place: Place) -> Place:
    """The same cluster on `port`, if that is its standalone port; else the place itself."""
    with closing(Link(place.find().told_by, place.login)) as link:
        info = info_of(link)
        if not is_standalone_port(info):
            return place
        hosts = [link.address.host]
        with suppress(ReplyError):  # behind a load balancer only the node knows its address
            hosts += [Address.parse(own.decode()).host for own in re.findall(rb"laddr=(\S+)", link.ask("CLIENT", "INFO"))]
    port = _client_port(info, place.login)
    for host in dict.fromkeys(hosts):
        if _is_same_process(Address(host, port), place.login, info):
            return Place([Address(host, port)], place.login)
    raise Refusal(f"{link.address} is a cluster's standalone port, and this takes the node's port for cluster clients, "
                  f"which cannot be reached at {Address(hosts[-1], port)}: name that port")


def with_all_keys(place: Place) -> Place:
    """The place itself, or its standalone port if it has keys that only this shows."""
    primaries = place.find()
    for address in primaries.addresses if primaries.is_cluster else []:
        with closing(Link(address, place.login)) as link:
            if _hides_keys(link):
                return standalone_of(place, f"{address} has keys in databases that only its standalone port shows")
    return place


def with_database(place: Place, db: int) -> Place:
    """The target itself, or its standalone port if only this has the database."""
    if _has_database(place, db):
        return place
    lack = str(LacksDatabase(db))
    if place.find().is_cluster and _has_database(wider := standalone_of(place, lack), db):
        return wider
    raise Refusal(lack)


def _has_database(place: Place, db: int) -> bool:
    if db == 0:
        return True
    with closing(Link(place.find().told_by, place.login)) as link:
        try:
            link.ask("SELECT", db)
        except ReplyError as error:
            if not str(error).startswith("ERR"):
                raise
            return False
    return True


def _hides_keys(link: Link) -> bool:
    info = info_of(link)
    if "transactions_prepared" not in info:  # no release with a standalone port
        return False
    try:
        used = [int(name[3:]) for name in link.ask("MEMORY", "STATS")[::2] if name.startswith(b"db.")]
    except ReplyError as error:
        if int(info.get("tier_keys_on_disk", 0)) or int(info.get("available_items", 0)):
            raise Refusal(f"{link.address} does not say which databases it uses: {error}") from None
        # INFO counts the strong keys in memory of all databases by type, and those that this port shows by database.
        counts = {prefix: sum(int(re.findall(r"keys=(\d+)", text)[0]) for name, text in info.items() if re.match(prefix, name))
                  for prefix in ("mem_keys_", r"db\d")}
        return counts["mem_keys_"] > counts[r"db\d"]
    last = max(used, default=0)
    return last not in count_keys(link) and not _has_database(Place([link.address], link.login), last)


def standalone_of(place: Place, need: str) -> Place:
    """`need`: why, for the refusal."""
    directive = "standalone-tls-port" if place.login.tls else "standalone-port"
    found, why = [], f"no node has a {directive}"
    for address in place.find().addresses:
        try:
            with closing(Link(address, place.login, ANSWER_S)) as link:
                info, given = info_of(link), (link.ask("CONFIG", "GET", directive) or [b"0"])[-1]
        except (OSError, ReplyError) as error:
            why = f"{address} does not tell its {directive} ({error}): name that port"
            continue
        if port := int(given) + (_client_port(info, place.login) if given.startswith(b"+") else 0):
            other = Address(address.host, port)
            why = f"its {directive} cannot be reached at {other}: name that port"
            found += [other] if _is_same_process(other, place.login, info) else []
    if not found:
        raise Refusal(f"{need}; {why}")
    return Place(found, place.login)


def _client_port(info: dict[str, str], login: Login) -> int:
    """As the node listens on it; 0: there is none."""
    kind = "name=tls," if login.tls else "name=tcp,"
    listeners = [text for name, text in info.items() if name.startswith("listener") and text.startswith(kind)]
    return int(listeners[0].rpartition("port=")[2]) if listeners else 0


def _is_same_process(address: Address, login: Login, info: dict[str, str]) -> bool:
    """Where ports are mapped, another server may have that number."""
    try:
        with closing(Link(address, login, ANSWER_S)) as link:
            return info_of(link, "server").get("run_id") == info["run_id"]
    except (OSError, ReplyError):
        return False

"""Where copies go: a server, or the nodes of a cluster, each key to the one that leads its slot."""
from __future__ import annotations

import time
from collections import defaultdict, deque
from contextlib import closing
from dataclasses import dataclass, field
from typing import Iterable, Iterator

from copying import valkey_payload
from copying.link import Address, Link, Reply, ReplyError, databases_of, info_of, pack, scan
from copying.primaries import Place, Primaries, slot_of

# What passes: the node does not lead the key now, or cannot write at present.
PASSING = ("MOVED", "ASK", "TRYAGAIN", "CLUSTERDOWN", "LOADING", "MASTERDOWN", "READONLY", "OOM", "BUSY", "MISCONF",
           "NOREPLICAS", "UNBLOCKED")
RETRY_S = 0.1
READ_TRIES = 3
# A node that takes longer than this hangs, and its cluster goes on without it.
ANSWER_S = 5
ANSWER_BYTES_PER_S = 5_000_000

Commands = list[tuple[bytes, bytes]]  # a key, and a packed command for it


class Refusal(Exception):
    """What keeps the copy from going on, in words for its operator."""


class LacksDatabase(Refusal):
    def __init__(self, db: int) -> None:
        super().__init__(f"the source uses several databases, and the target has no database {db}")
        self.db = db


@dataclass
class Node:
    link: Link
    db: int = 0
    keys: list[bytes] = field(default_factory=list)  # whose commands are under way


class Target:
    """For one thread. Commands for a key take effect in the order in which they were sent."""

    def __init__(self, place: Place) -> None:
        self.place, self.login = Place(list(place.known), place.login), place.login
        self.primaries: Primaries | None = None
        self.nodes: dict[Address, Node] = {}
        self.lost: dict[Address, Address] = {}  # our end of connections that have ended, by node
        self.unsent: list[tuple[bytes, ReplyError]] = []
        self.trouble = ""  # why keys had to be sent again at last
        self.db = 0  # of what was written last
        self.is_valkey: bool | None = None  # None: nobody has needed to know
        self.refused: dict[tuple[int, bytes], str] = {}  # database and key of what the target will not take, and its reason

    def close(self) -> None:
        for node in self.nodes.values():
            node.link.close()

    def move_to(self, place: Place) -> None:
        """Another port of the same cluster, or the same one. Nothing may be under way."""
        self.place, self.primaries = Place(list(place.known), place.login), None

    def find(self) -> Primaries:
        if self.primaries is None:
            self.primaries = self.place.find()
        return self.primaries

    def own_form(self, payload: bytes) -> bytes:
        """A payload of DUMP as the target reads it. An OSError: the target cannot be asked what it is."""
        if not valkey_payload.has_field_deadlines(payload):
            return payload
        if self.is_valkey is None:
            with closing(Link(self.find().told_by, self.login, ANSWER_S)) as link:
                self.is_valkey = "valkey_version" in info_of(link, "server")
        return valkey_payload.for_valkey(payload) if self.is_valkey else payload

    def write(self, db: int, commands: Commands) -> None:
        """Sends them; finish() has to follow."""
        self.db = db
        try:
            leaders = self.find().leaders
        except OSError as error:
            self._give_up([key for key, _ in commands], str(error))
            return
        batches: dict[Address | None, Commands] = {}
        for key, command in commands:
            batches.setdefault(leaders[slot_of(key)], []).append((key, command))
        for address, batch in batches.items():
            if address is None:
                self._give_up([key for key, _ in batch], "the cluster has no primary for some keys")
            else:
                self._send(address, db, batch)

    def finish(self) -> list[bytes]:
        """Waits for all that was written; which keys have to be read and written again."""
        again = []
        for key, reply in self._replies():
            if not isinstance(reply, ReplyError):
                if self.refused:
                    self.refused.pop((self.db, key), None)
            elif str(reply).startswith(PASSING):
                again.append(key)
                self.trouble = str(reply).removeprefix("TRYAGAIN ")
            else:
                self.refused[self.db, key] = str(reply)
        if again:
            self.primaries = None
        return again

    def read(self, db: int, commands: Commands) -> list[Reply]:
        """The replies, in the order of the commands."""
        for _ in range(READ_TRIES):
            self.write(db, commands)
            replies: dict[bytes, deque[Reply]] = {}
            for key, reply in self._replies():
                replies.setdefault(key, deque()).append(reply)
            told = [replies[key].popleft() for key, _ in commands]
            if not any(isinstance(reply, ReplyError) and str(reply).startswith(PASSING) for reply in told):
                break
            self.primaries = None
        return told

    def replies_are(self, expected: bytes, db: int, key: bytes, commands: bytes, count: int) -> bool:
        """Sends so many commands to the leader of that key, once. Nothing may be under way."""
        address = None
        try:
            address = self.find().leader_of(key)
            return address is not None and self._send_packed(address, db, commands).link.reads_exactly(expected, count)
        except OSError:
            if address is not None:
                self._lose(address)
            return False

    def by_leader(self, keys: list[bytes]) -> list[list[bytes]]:
        """Each list is in the order of slots, in which a cluster of Torc writes with half the CPU time."""
        try:
            primaries = self.find()
        except OSError:
            return [keys]
        if not primaries.is_cluster:
            return [keys]
        by_slot: dict[int, list[bytes]] = defaultdict(list)
        for key in keys:
            by_slot[slot_of(key)].append(key)
        lists: dict[Address | None, list[bytes]] = defaultdict(list)
        for slot in sorted(by_slot):
            lists[primaries.leaders[slot]] += by_slot[slot]
        return list(lists.values())

    def remove_refused(self) -> str:
        """Deletes the values that refused keys had before. What kept it from that; empty: nothing."""
        for db in {db for db, _ in self.refused}:
            for reply in self.read(db, [(key, pack("UNLINK", key)) for at, key in self.refused if at == db]):
                if isinstance(reply, ReplyError) and str(reply).startswith(PASSING):
                    return str(reply)
        return ""

    def scan(self) -> Iterator[tuple[int, list[bytes]]]:
        """All keys, with their database, some at a time; some again when a node fails or hands over meanwhile."""
        while True:
            self.primaries = None
            try:
                leaders = self.find().leaders
                for address in self.find().addresses:
                    with closing(Link(address, self.login)) as link:
                        for db in databases_of(link):
                            yield from ((db, keys) for keys in scan(link, db))
                self.primaries = None
                if self.find().leaders == leaders:
                    return
            except OSError as error:
                self.trouble = str(error)
                time.sleep(RETRY_S)
                yield 0, []

    def _send(self, address: Address, db: int, batch: Commands) -> None:
        keys, packed = [key for key, _ in batch], [command for _, command in batch]
        try:
            self._send_packed(address, db, b"".join(packed)).keys += keys
        except OSError as error:
            self._lose(address)
            self._give_up(keys, f"{address}: {error}")

    def _send_packed(self, address: Address, db: int, data: bytes) -> Node:
        node = self._node(address)
        if node.db != db:
            self._select(node, db)
        node.link.socket.settimeout(ANSWER_S + len(data) / ANSWER_BYTES_PER_S)
        node.link.send(data)
        return node

    @staticmethod
    def _select(node: Node, db: int) -> None:
        """By itself: commands behind a SELECT that is refused would run in another database."""
        try:
            node.link.ask("SELECT", db)
        except ReplyError as error:
            if str(error).startswith(PASSING):
                raise ConnectionError(str(error)) from None
            raise LacksDatabase(db) if str(error).startswith("ERR") else error from None
        node.db = db

    def _replies(self) -> Iterator[tuple[bytes, Reply]]:
        for address, node in list(self.nodes.items()):
            keys, node.keys = node.keys, []
            for index, key in enumerate(keys):
                try:
                    reply = node.link.read()
                except OSError as error:
                    self._lose(address)
                    self._give_up(keys[index:], f"{address}: {error}")
                    break
                yield key, reply
        yield from self.unsent
        self.unsent.clear()

    def _give_up(self, keys: Iterable[bytes], why: str) -> None:
        self.unsent += [(key, ReplyError("TRYAGAIN " + why)) for key in keys]

    def _node(self, address: Address) -> Node:
        if address not in self.nodes:
            link = Link(address, self.login)
            if address in self.lost:  # what it has not read yet must not come behind what is sent now
                link.ask_all([pack("CLIENT", "KILL", "ADDR", str(self.lost.pop(address)))])
            self.nodes[address] = Node(link)
        return self.nodes[address]

    def _lose(self, address: Address) -> None:
        node = self.nodes.pop(address, None)
        if node is not None:
            node.link.close()
            self.lost[address] = node.link.own_address

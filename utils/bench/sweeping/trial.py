"""One case made ready on one server: its data, its connections and the bytes that they send."""
import contextlib
import functools
import time
from collections.abc import Sequence

from cluster_under_test import ReplyError

from . import ways
from .case import Case
from .fixtures import fixtures_of
from .link import Exchange, Link
from .setups import Target
from .templates import Command, Size, expand

COMMANDS_PER_WRITE = 1000

# For each round trip, what each connection sends.
Load = list[Sequence[Exchange]]


@functools.cache
def _fixture_writes(text: str, size: Size, lane: int) -> list[Exchange]:
    commands = expand(text, size, lane)
    return [Exchange.of(commands[first:first + COMMANDS_PER_WRITE]) for first in range(0, len(commands), COMMANDS_PER_WRITE)]


def _names_of(reply: object) -> tuple[tuple[str, str], ...]:
    parts = {f"reply{at}": part for at, part in enumerate(reply)} if isinstance(reply, list) else {"reply": reply}
    return tuple((name, part.decode("latin-1") if isinstance(part, bytes) else str(part)) for name, part in parts.items())


class Trial:
    """A context manager. Entering empties the server, builds the data and sends the request once. Any error reply, then or
    later, raises ReplyError."""

    def __init__(self, target: Target, case: Case, size: Size, way: str) -> None:
        self.target, self._case, self._size, self._way = target, case, size, way
        self.connection_count = 1 if case.alone else size.connection_count
        self._links: list[Link] = []
        self._trips: list[list[list[Command]]] = []  # of each connection
        self._cleanup: list[Command] = []

    def __enter__(self) -> "Trial":
        try:
            self.target.call("FLUSHALL", "SYNC")
            for lane in range(self.connection_count):
                self._open(lane)
            self.unpipelined: Load = list(zip(*([Exchange.of(trip) for trip in trips] for trips in self._trips)))
            self.send(self.unpipelined)
        except BaseException:
            self.__exit__()
            raise
        return self

    def __exit__(self, *_: object) -> None:
        for link in self._links:
            link.close()
        if self._cleanup:
            with contextlib.closing(self._connect(0)) as link:
                for command in self._cleanup:
                    link.call(*command)

    def _connect(self, lane: int) -> Link:
        target = self.target
        if self._case.cluster:
            return Link(target.cluster_ports[lane % len(target.cluster_ports)])
        return target.connect(lane, with_tls=self._way == "tls")

    def _open(self, lane: int) -> None:
        case, size = self._case, self._size
        self._links.append(link := self._connect(lane))
        for text in fixtures_of(case):
            for exchange in _fixture_writes(text, size, lane):
                link.exchange(exchange)
        replies = [reply for command in expand(case.setup, size, lane) if (reply := link.call(*command)) != "OK"]
        reply = _names_of(replies[-1]) if "<reply" in case.request + case.cleanup else ()
        self._cleanup += expand(case.cleanup, size, lane, reply)
        for command in ways.greeting(self._way):
            link.exchange(Exchange.of([command]))
        self._trips.append(ways.round_trips(self._way, expand(case.request, size, lane, reply)))

    def pipelined(self, depth: int) -> Load:
        """`depth` requests in one write."""
        return [[Exchange(b"".join(trip.request for trip in trips) * depth, sum(trip.reply_count for trip in trips) * depth,
                          b"".join(trip.replies for trip in trips) * depth) for trips in zip(*self.unpipelined)]]

    def request_bytes(self) -> int:
        """Of one request, in both directions."""
        return sum(len(trip[0].request) + len(trip[0].replies) for trip in self.unpipelined)

    def send(self, load: Load) -> None:
        for trip in load:
            for link, exchange in zip(self._links, trip):
                link.socket.sendall(exchange.request)
            for link, exchange in zip(self._links, trip):
                link.receive(exchange)

    def cost_ns(self, load: Load, seconds: float) -> float:
        """Sends the load again and again, at least once. Returns the servers' CPU time for one pass on one connection."""
        before_ns, end, count = self.target.cpu_ns(), time.monotonic() + seconds, 0
        while count == 0 or time.monotonic() < end:
            try:
                self.send(load)
            except ReplyError as error:
                raise ReplyError(f"from {self.target.name}, in a later request: {error}") from error
            count += self.connection_count
        return (self.target.cpu_ns() - before_ns) / count

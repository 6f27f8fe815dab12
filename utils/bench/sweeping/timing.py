"""Times a case on all servers in turns."""
import contextlib
import statistics
from dataclasses import dataclass, field

from cluster_under_test import ReplyError
from suite.process import in_turn

from .case import Case
from .fixtures import has_size
from .setups import OURS, Target
from .templates import LARGE, SMALL, TENFOLD, Size
from .trial import Trial
from .ways import NotApplicable

DEPTH_MAX = 16
PIPELINE_BYTES_MAX = 2_000_000  # of a connection, which writes all of them before it reads


@dataclass
class Point:
    """One case at one size, with or without a pipeline."""
    size: str
    connection_count: int
    is_pipelined: bool
    depth: int
    round_trips: float  # for each request
    request_bytes: int
    rounds_ns: dict[str, list[float]]  # by server: CPU time for a request in each round
    kernel_ns: float = 0  # estimated

    def cost_ns(self, server: str = OURS) -> float:
        return statistics.median(self.rounds_ns[server])

    def least_ns(self) -> float:
        return min(map(self.cost_ns, self.rounds_ns))

    def best_peer(self) -> str | None:
        peers = [name for name in self.rounds_ns if name != OURS]
        return min(peers, key=self.cost_ns) if peers else None

    def ratio(self) -> float:
        """The median of the rounds' ratios: what disturbs a round disturbs both sides."""
        return statistics.median(a / b for a, b in zip(self.rounds_ns[OURS], self.rounds_ns[self.best_peer() or OURS]))


@dataclass
class Result:
    command: str
    title: str
    complexities: list[str]  # as documented, of each command in the request
    complexity: str  # of the command itself
    points: list[Point] = field(default_factory=list)
    refusals: dict[str, str] = field(default_factory=dict)  # by server: the error that it replied


class Timer:
    def __init__(self, targets: list[Target], way: str, round_count: int, turn_s: float) -> None:
        self._targets, self._way, self._round_count, self._turn_s = targets, way, round_count, turn_s
        # The kernel's share is estimated from the cheapest server's round trip, and from its time to move a byte.
        # With fewer connections, more round trips have to wake the server.
        pings = [self._price(Case("PING", alone=alone), size) for size, alone in ((SMALL, False), (LARGE, False), (SMALL, True))]
        self._trip_ns = {ping.connection_count: ping.least_ns() for ping in pings}
        copy = self._price(Case("GET <string>"), LARGE)
        self._byte_ns = max(copy.least_ns() - self._trip_ns[copy.connection_count], 0) / copy.request_bytes

    def measure(self, case: Case, result: Result) -> None:
        """Fills `result`. A peer that refuses the first request is left out; any other error ends the case."""
        try:
            for size in (SMALL, LARGE, TENFOLD) if has_size(case) else (SMALL,):
                result.points += self._points(case, size, result.refusals)
        except NotApplicable:
            pass
        except ReplyError as error:
            result.refusals[OURS] = str(error)
            result.points.clear()
        for point in result.points:
            point.kernel_ns = point.round_trips * self._trip_ns[point.connection_count] + point.request_bytes * self._byte_ns

    def _price(self, case: Case, size: Size) -> Point:
        """Every row depends on it, so it is the median of several."""
        return sorted((self._points(case, size, {})[0] for _ in range(3)), key=Point.least_ns)[1]

    def _points(self, case: Case, size: Size, refusals: dict[str, str]) -> list[Point]:
        with contextlib.ExitStack() as stack:
            trials = {OURS: stack.enter_context(Trial(self._targets[0], case, size, self._way))}
            for peer in (target for target in self._targets[1:] if target.name not in refusals and not case.cluster):
                try:
                    trials[peer.name] = stack.enter_context(Trial(peer, case, size, self._way))
                except ReplyError as error:
                    refusals[peer.name] = str(error)
            depth = self._depth(trials)
            points = [] if size is TENFOLD else [self._point(trials, size, None)]
            points.append(self._point(trials, size, depth))
        return points

    def _depth(self, trials: dict[str, Trial]) -> int:
        """The same for all servers; less for a request so slow or so long that a full pipeline would overrun a turn."""
        slowest_ns = max(trial.cost_ns(trial.unpipelined, 0) * trial.connection_count for trial in trials.values())
        fitting = min(4 * self._turn_s * 1e9 / max(slowest_ns, 1), PIPELINE_BYTES_MAX / trials[OURS].request_bytes())
        return max(min(int(fitting), DEPTH_MAX), 1)

    def _point(self, trials: dict[str, Trial], size: Size, depth: int | None) -> Point:
        loads = {name: trial.pipelined(depth) if depth else trial.unpipelined for name, trial in trials.items()}
        rounds_ns: dict[str, list[float]] = {name: [] for name in trials}
        for _, name in in_turn(self._round_count, trials):
            rounds_ns[name].append(trials[name].cost_ns(loads[name], self._turn_s) / (depth or 1))
        return Point(size.name, trials[OURS].connection_count, depth is not None, depth or 1, len(loads[OURS]) / (depth or 1),
                     trials[OURS].request_bytes(), rounds_ns)

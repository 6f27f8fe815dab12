"""The results of one set-up and way, as Markdown with the worst rows first."""
import re
import statistics
from collections.abc import Sequence

from .setups import OURS
from .templates import LARGE, TENFOLD
from .timing import Point, Result

TITLE_LENGTH_MAX = 110
Row = tuple[Result, Point]


def _cell(text: str) -> str:
    return (text if len(text) <= TITLE_LENGTH_MAX else text[:TITLE_LENGTH_MAX] + "…").replace("|", "\\|")


def _table(heading: str, columns: str, lines: Sequence[str], row_count: int) -> str:
    if not lines:
        return ""
    shown = lines[:row_count or None]
    rest = f"\n{len(lines) - len(shown):,} more rows are left out.\n" if len(shown) < len(lines) else ""
    rows = (columns, " | ".join("---" for _ in columns.split("|")), *shown)
    return f"\n### {heading}\n\n" + "".join(f"| {row} |\n" for row in rows) + rest


def _start(result: Result, point: Point) -> str:
    pipeline = point.depth if point.is_pipelined else "none"
    return f"`{_cell(result.title)}` | {point.size} | {pipeline} | {point.cost_ns() / 1000:,.2f}"


def _ratios(heading: str, rows: list[Row], row_count: int) -> str:
    if not rows:
        return ""
    ratios = [point.ratio() for _, point in rows]
    heading += (f": geometric mean {statistics.geometric_mean(ratios):.2f}, "
                f"{sum(ratio > 1 for ratio in ratios):,} of {len(rows):,} above 1")
    lines = [f"{_start(result, point)} | {point.cost_ns(point.best_peer() or OURS) / 1000:,.2f} | {point.best_peer()} | "
             f"{point.ratio():.2f}" for result, point in sorted(rows, key=lambda row: -row[1].ratio())]
    return _table(heading, "request | size | pipeline | Torc, µs | best peer, µs | peer | ratio", lines, row_count)


def _documented_growth(complexity: str) -> int:
    """By how much ten times the size may cost more, going by the terms in O(…) that are no logarithm."""
    terms = " ".join(re.findall(r"O\(([^)]*)\)", re.sub(r"log ?(\([^)]*\)|\w+)", "1", complexity)))
    return 100 if re.search(r"[A-Z] ?\* ?[A-Z]", terms) else 10 if re.search(r"[A-Za-z]", terms) else 1


def _growth(result: Result) -> tuple[float, str] | None:
    """How far the growth exceeds what the documentation, the bytes and the peer explain; and the table's line."""
    by_size = {point.size: point for point in result.points if point.is_pipelined}
    if TENFOLD.name not in by_size:
        return None
    large, tenfold = by_size[LARGE.name], by_size[TENFOLD.name]
    growth = tenfold.cost_ns() / large.cost_ns()
    expected = max(tenfold.request_bytes / large.request_bytes, *map(_documented_growth, result.complexities))
    of_peer = "-"
    if peer := tenfold.best_peer():
        peer_growth = tenfold.cost_ns(peer) / large.cost_ns(peer)
        expected, of_peer = min(expected, max(peer_growth, 1)), f"{peer_growth:.1f}"
    return growth / expected, (f"`{_cell(result.title)}` | {tenfold.cost_ns() / 1000:,.2f} | {growth:.1f} | {of_peer} | "
                               f"{expected:.1f} | {_cell(result.complexity)}")


def _errors(results: list[Result]) -> list[str]:
    """That a peer lacks a command is not worth a line."""
    return [f"`{_cell(result.title)}` | {server} | {_cell(error)}" for result in results
            for server, error in result.refusals.items()
            if server == OURS or not re.search("unknown (sub|redis )?command", error, re.IGNORECASE)]


def markdown(heading: str, results: list[Result], row_count: int) -> str:
    """`row_count`: of each table at most; 0 for all."""
    own: list[Row] = []
    kernel: list[Row] = []
    alone: list[Row] = []
    for result, point in ((result, point) for result in results for point in result.points):
        if peer := point.best_peer():
            (kernel if 2 * point.kernel_ns >= point.cost_ns(peer) else own).append((result, point))
        elif point.size != TENFOLD.name:
            alone.append((result, point))
    alone.sort(key=lambda row: -row[1].cost_ns())
    ratios = [point.ratio() for _, point in own + kernel]
    mean = f"; the geometric mean of {len(ratios):,} ratios is {statistics.geometric_mean(ratios):.2f}" if ratios else ""
    growths = sorted(filter(None, map(_growth, results)), reverse=True)
    return (f"\n## {heading}\n\nCases: {len(results):,}{mean}.\n"
            + _ratios("The command's own work dominates", own, row_count)
            + _ratios("The kernel's work dominates", kernel, row_count)
            + _table("Without a peer", "request | size | pipeline | Torc, µs", [_start(*row) for row in alone], row_count)
            + _table("Growth at ten times the size", "request | Torc, µs | growth | the peer's | expected | documented",
                     [line for _, line in growths], row_count)
            + _table("Not timed, because of an error reply", "request | server | error", _errors(results), 0))

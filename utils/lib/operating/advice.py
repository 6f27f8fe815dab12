"""What to do about the figures of a report: a few sentences, the weightiest first."""
from __future__ import annotations

from typing import Any, Iterable, Iterator

# A reply of POOL STATS, a row of POOL PREFIXES or a line of CLIENT LIST, by name.
Figures = dict[str, Any]
# A sentence, behind the share of the memory, reads or commands that it is about.
Advice = tuple[float, str]

SENTENCES_MAX = 5
TELLING_READS_MIN = 1000
HALF, PRESENT, TWICE = 1, 2, 3  # points of a curve


def of(stats: Figures, prefixes: list[Figures], clients: list[Figures], others: Iterable[Advice] = ()) -> list[str]:
    found = [*others, *_on_memory(stats), *_on_causes(stats), *_on_prefixes(stats, prefixes), *_on_clients(clients)]
    for pool in stats["pools"]:
        if pool["limit-bytes"] != stats["limit-bytes"]:
            found += _on_curve(pool, f"the max of pool {pool['name']}")
    sentences = [sentence for _, sentence in sorted(found, reverse=True)[:SENTENCES_MAX]]
    reads = stats["hits"] + stats["misses"]
    if reads < TELLING_READS_MIN:
        return [*sentences[:SENTENCES_MAX - 1], f"There were only {reads:,} reads lately: ask again under the usual load."]
    return sentences or [f"Change nothing: {percent(stats['hits'] / reads, 1)} of the reads are hits, and nothing stands out."]


def percent(share: float, digits: int = 0) -> str:
    return f"{100 * share:.{digits}f} %"


def size(byte_count: float) -> str:
    for unit in ("B", "KB", "MB", "GB"):
        if byte_count < 1000:
            return f"{byte_count:.3g} {unit}"
        byte_count /= 1024
    return f"{byte_count:,.1f} TB"


def shown(text: bytes) -> str:
    """Names come from clients, and must not steer a terminal."""
    return "".join(c if c.isprintable() else ascii(c)[1:-1] for c in text.decode(errors="backslashreplace"))


def _on_memory(stats: Figures) -> Iterator[Advice]:
    if not stats["limit-bytes"]:
        yield 0.05, f"Set maxmemory: the keys take {size(stats['bytes'])}, and nothing keeps them from growing."
    yield from _on_curve(stats, "the memory")
    evicted = stats["misses-evicted"] / max(stats["hits"] + stats["misses"], TELLING_READS_MIN)
    if evicted >= 0.02 and stats["policy"].partition("-")[2] in ("lru", "fifo", "random"):
        better = stats["policy"].partition("-")[0] + "-s3fifo"
        yield evicted / 5, f"Try maxmemory-policy {better}: {percent(evicted)} of the reads miss a key that was evicted."


def _on_curve(figures: Figures, what: str) -> Iterator[Advice]:
    if not figures["curve"] or figures["hits"] + figures["misses"] < TELLING_READS_MIN:
        return
    (half_bytes, half, half_error), (_, now, _), (twice_bytes, twice, twice_error) = (
        figures["curve"][point] for point in (HALF, PRESENT, TWICE))
    if twice - twice_error - now >= min(0.01, (1 - now) / 4) and twice > now:
        yield 2 * (twice - now), (f"Twice {what}, {size(twice_bytes)}, would raise the hit ratio from {percent(now, 1)} "
                                  f"to {percent(twice, 1)}.")
    elif now - half + half_error < 0.01:
        yield 0.1, f"Half {what}, {size(half_bytes)}, would do: the hit ratio would be {percent(half, 1)} for {percent(now, 1)}."


def _on_causes(stats: Figures) -> Iterator[Advice]:
    reads = max(stats["hits"] + stats["misses"], TELLING_READS_MIN)
    if (expired := stats["misses-expired"] / reads) >= 0.05:
        yield expired, f"Longer TTLs would help: {percent(expired)} of the reads miss a key that has expired."
    if (first := stats["misses-first-use"] / reads) >= 0.2:
        yield first / 2, f"No memory helps the {percent(first)} of the reads that ask for a key that was never there."


def _on_prefixes(stats: Figures, prefixes: list[Figures]) -> Iterator[Advice]:
    all_bytes = max(sum(row["bytes"] for row in prefixes), 1)
    all_reads = sum(row["hits"] + row["misses"] for row in prefixes)
    if all_reads < TELLING_READS_MIN:
        return
    all_misses = max(sum(row["misses"] for row in prefixes), 1)
    for row in prefixes:
        name = f"`{row['prefix']}`" + (f" in database {row['db']}" if row["db"] else "")
        share, unread = row["bytes"] / all_bytes, row["never-read"] or 0
        if share >= 0.1 and unread >= 0.7:
            yield share * unread, f"{name} takes {percent(share)} of memory, and {percent(unread)} of it is never read."
        if row["misses"] >= max(all_reads / 20, row["hits"]) and row["misses"] >= all_misses / 3 and len(prefixes) > 1:
            hit_ratio = row["hits"] / (row["hits"] + row["misses"])
            yield row["misses"] / all_reads, (f"{name} has {percent(row['misses'] / all_misses)} of the misses: "
                                              f"only {percent(hit_ratio)} of its reads are hits.")
        if stats["policy"].startswith("volatile-") and share >= 0.25 and row["expires"] < row["keys"] / 2 and not stats["pools"]:
            yield share / 2, f"{name} takes {percent(share)} of memory, mostly without a TTL, so it cannot be evicted."


def _on_clients(clients: list[Figures]) -> Iterator[Advice]:
    all_commands = sum(client["tot-cmds"] for client in clients)
    if len(clients) >= 5 and all_commands >= TELLING_READS_MIN and (share := clients[0]["tot-cmds"] / all_commands) >= 0.6:
        who = " ".join(filter(None, (clients[0]["name"], "at", clients[0]["addr"])))
        yield share / 4, f"The client {who} has sent {percent(share)} of the commands of all {len(clients)} clients."

#!/usr/bin/env python3
"""What whole applications cost their server: the CPU time of all its processes for a page, a message or a job.

utils/bench/applications.py SERVER PEER [--object-cache FILE] [--setups NAME...] [--cases NAME...]

The set-ups are those of drop_in.py. All are up at once and take turns; figures are medians of the rounds.

page, flush  need Debian's wordpress, wordpress-theme-twentytwentythree, mariadb-server, php-mysql and php-redis, and
             includes/object-cache.php of the plugin Redis Object Cache. flush clears a group of 50 keys among many others.
scan         needs rspamd
bullmq       needs bullmq in NODE_PATH; bullmq-in-slot has a hash tag in the queue's name
sidekiq      needs ruby-sidekiq and ruby-redis-namespace
"""
import argparse
import contextlib
import functools
import os
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections.abc import Callable

from application_loads import Application, Jobs, Rspamd, WordPress
from drop_in import VALUE, Setup, send_all, start

# Pages, messages or jobs in a round.
COUNTS = {"page": 100, "scan": 500, "bullmq": 2000, "bullmq-in-slot": 2000, "sidekiq": 4000}
FLUSH_KEY_COUNTS = (100_000, 1_000_000)


def cost_us(application: Application, count: int, setup: Setup) -> float:
    before = sum(setup.cpu_us())
    application.work(setup.ports, count)
    return (sum(setup.cpu_us()) - before) / count


def print_row(title: str, measure: Callable[[Setup], float], setups: dict[str, Setup], rounds: int) -> bool:
    """A first round, which fills the caches, is not counted. Returns false if a set-up has failed."""
    runs: dict[str, list[float]] = {name: [] for name in setups}
    for number in range(1 + rounds):
        for name in sorted(runs, reverse=number % 2 == 1):
            try:
                runs[name].append(measure(setups[name]))
            except (RuntimeError, subprocess.SubprocessError) as error:
                print(f"{title}, {name}: {error}", file=sys.stderr)
                del runs[name]
    cells = (f"{statistics.median(runs[name][1:]):,.0f}" if name in runs else "fails" for name in setups)
    print(f"| {title} | {' | '.join(cells)} |", flush=True)
    return len(runs) == len(setups)


def print_flushes(site: WordPress, setups: dict[str, Setup], rounds: int) -> bool:
    verdicts = []
    for filled, wanted in zip((0, *FLUSH_KEY_COUNTS), FLUSH_KEY_COUNTS):
        commands = [("SET", f"wp:other:{i}", VALUE) for i in range(filled, wanted)]
        for setup in setups.values():
            send_all(setup, commands)
        verdicts.append(print_row(f"flush among {wanted:,} keys, ms", lambda setup: site.flush_group_s(setup.ports) * 1000,
                                  setups, rounds))
    return all(verdicts)


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    for program in "server", "peer":
        parser.add_argument(program, type=lambda path: os.path.abspath(shutil.which(path) or path))
    usual, cases = ["peer", "single", "cache", "copies"], [*COUNTS, "flush"]
    parser.add_argument("--object-cache", metavar="FILE")
    parser.add_argument("--setups", nargs="+", choices=[*usual, "pair", "five", "tags"], default=usual)
    parser.add_argument("--cases", nargs="+", choices=cases, default=cases)
    parser.add_argument("--rounds", type=int, default=3)
    options = parser.parse_args()
    if {"page", "flush"} & set(options.cases) and not os.path.isfile(options.object_cache or ""):
        parser.error("the cases page and flush need a file for --object-cache")
    return options


def main() -> None:
    options = parse_options()
    with contextlib.ExitStack() as stack:
        folder = stack.enter_context(tempfile.TemporaryDirectory(prefix="applications-"))
        setups = {name: start(name, options, stack) for name in options.setups}
        site = functools.cache(lambda: WordPress(stack, folder, options.object_cache))
        applications: dict[str, Callable[[], Application]] = {
            "page": site,
            "scan": lambda: Rspamd(stack, folder),
            "bullmq": lambda: Jobs("node", "bullmq.js", "mail"),
            "bullmq-in-slot": lambda: Jobs("node", "bullmq.js", "{mail}"),
            "sidekiq": lambda: Jobs("ruby", "sidekiq.rb", "jobs")}
        print(f"| | {' | '.join(setups)} |\n|{'---|' * (len(setups) + 1)}")
        verdicts = [print_row(f"{name}, µs of CPU", functools.partial(cost_us, make(), COUNTS[name]), setups, options.rounds)
                    for name, make in applications.items() if name in options.cases]
        if "flush" in options.cases:
            verdicts.append(print_flushes(site(), setups, options.rounds))
    sys.exit(not all(verdicts))


if __name__ == "__main__":
    main()

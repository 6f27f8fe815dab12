#!/usr/bin/env python3
"""The CPU time of every command, divided by that of the best peer. README.md has the method.

utils/bench/sweep.py SERVER --peers valkey-server redis-server [--setups NAME...] [--ways NAME...] [--commands PATTERN...]

single   one server with one thread
threads  one server with four
whole    three nodes with one partition, against the first peer with a replica
spread   three nodes with the default number of partitions, likewise
cache    three nodes set as in conf/cache.conf, likewise

It exits with 1 if a command has neither a case nor an exemption, or if Torc replies with an error.
"""
import argparse
import dataclasses
import fnmatch
import json
import re
import sys
from collections.abc import Iterator

from suite.process import Failure, note, program, version_of
from sweeping import report, ways
from sweeping.catalog import Catalog
from sweeping.setups import CLUSTERS, OURS, THREADS, Launcher, Target
from sweeping.timing import Result, Timer

TURN_MS_SERVER = 4
TURN_MS_CLUSTER = 25


def parse_options() -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("server", type=program)
    parser.add_argument("--peers", nargs="+", type=program, default=[], help="without any, only absolute costs are printed")
    parser.add_argument("--setups", nargs="+", choices=[*THREADS, *CLUSTERS], default=["single"])
    parser.add_argument("--ways", nargs="+", choices=ways.WAYS, default=["resp2"])
    parser.add_argument("--commands", nargs="+", default=["*"], help="names from COMMAND LIST or patterns: get 'xinfo|*'")
    parser.add_argument("--busy-poll-us", type=int, help="Torc's setting; its default if not given")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--turn-ms", type=float, help=f"of one server; {TURN_MS_SERVER}, or {TURN_MS_CLUSTER} for a cluster")
    parser.add_argument("--rows", type=int, default=40, help="of each table; 0 for all")
    parser.add_argument("--json", help="a file for every round of every row")
    return parser.parse_args()


def name_peers(binaries: list[str]) -> dict[str, str]:
    """By product and version, such as `Valkey 9.1.0`."""
    peers = {re.sub(r" server v=(\S+).*", r" \1", version_of(binary)): binary for binary in binaries}
    if len(peers) < len(binaries):
        raise Failure("two peers have the same version")
    return peers


def sweep(targets: list[Target], catalog: Catalog, way: str, options: argparse.Namespace) -> list[Result]:
    is_cluster = bool(targets[0].cluster_ports)
    timer = Timer(targets, way, options.rounds, (options.turn_ms or (TURN_MS_CLUSTER if is_cluster else TURN_MS_SERVER)) / 1000)
    cases = [case for case in catalog.cases
             if any(fnmatch.fnmatch(catalog.name_of(case.command), pattern.lower()) for pattern in options.commands)
             and case.runs_on(is_cluster) and ways.allows(way, case, catalog.specs_of(case))]
    if not cases:
        note(f"{way}: no case matches")
    results = []
    for number, case in enumerate(cases, 1):
        note(f"{number}/{len(cases)} {case.title}")
        name = catalog.name_of(case.command)
        complexities = [spec.complexity for spec in catalog.specs_of(case)]
        results.append(Result(name, case.title, complexities, catalog.specs[name].complexity))
        timer.measure(case, results[-1])
    return results


def sweep_all(options: argparse.Namespace) -> Iterator[tuple[str, str, list[Result]]]:
    arguments = "" if options.busy_poll_us is None else f"--busy-poll-us {options.busy_poll_us}"
    for setup in options.setups:
        with Launcher(with_tls="tls" in options.ways) as launcher:
            targets = launcher.setup(setup, options.server, arguments, name_peers(options.peers))
            catalog = Catalog(targets[0])
            if gaps := catalog.gaps():
                raise Failure("\n".join(gaps))
            for way in options.ways:
                yield setup, way, sweep(targets, catalog, way, options)


def main() -> int:
    options = parse_options()
    sweeps, has_errors = [], False
    for setup, way, results in sweep_all(options):
        print(report.markdown(f"{setup}, {way}", results, options.rows), flush=True)
        has_errors |= any(OURS in result.refusals for result in results)
        sweeps.append({"setup": setup, "way": way, "results": [dataclasses.asdict(result) for result in results]})
        if options.json:
            with open(options.json, "w", encoding="utf-8") as file:
                json.dump({"settings": vars(options), "version": version_of(options.server), "sweeps": sweeps}, file)
    return int(has_errors)


if __name__ == "__main__":
    try:
        sys.exit(main())
    except Failure as failure:
        sys.exit(f"error: {failure}")

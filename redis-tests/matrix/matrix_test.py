#!/usr/bin/env python3
"""Everything with everything: the data set (things.py) makes every journey (journeys.py) in every set-up (setups.py), and
each cell comes out as the table of conf/manual/TOGETHER.md says.

    matrix_test.py --server PATH                         all cells
    matrix_test.py --server PATH tier: :join,drain       a column and two rows; a cell is SET-UP:JOURNEY
    matrix_test.py --server PATH --sample

A set-up makes its journeys one after the other, each with a new generation of the data. After a failure it is made anew.
"""
import argparse
import concurrent.futures
import os
import re
import sys
import time
import traceback

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from contents import Contents, Reference  # noqa: E402
from declared import find_gaps  # noqa: E402
from exports import running  # noqa: E402
from journeys import JOURNEYS  # noqa: E402
from outcome import Refused  # noqa: E402
from setups import SETUPS, OneServer  # noqa: E402

MANUAL = os.path.join(HERE, "..", "..", "conf", "manual", "TOGETHER.md")
SAMPLE = ("cluster.conf:checkpoint", "tier:backup,full-disk", "threads:changes")


def read_table():
    """By set-up and journey: what the manual says."""
    with open(MANUAL, encoding="utf-8") as file:
        text = file.read()
    heading, _, *rows = ([cell.strip(" `") for cell in line.split("|")[1:-1]]
                         for line in re.search(r"^\| journey \|.*?\n\n", text, re.S | re.M)[0].strip().splitlines())
    table = {(setup, row[0]): cell for row in rows for setup, cell in zip(heading[1:], row[1:])}
    assert table.keys() == {(setup, journey) for setup in SETUPS for journey in JOURNEYS}, "the manual has other cells"
    for cell in set(table.values()) - {"same"}:
        for reason in re.fullmatch(r"(?:refused:|same but) (.*)", cell)[1].split(", "):
            assert re.search(rf"^\| (refused:|but) {reason} \|", text, re.M), f"the manual does not explain '{reason}'"
    return table


def choose(patterns):
    """By set-up: its journeys."""
    cells = set()
    for pattern in patterns:
        setups, _, journeys = (part.split(",") if part else None for part in pattern.partition(":"))
        if unknown := {*(setups or ())} - SETUPS.keys() | {*(journeys or ())} - JOURNEYS.keys():
            sys.exit(f"there is no {', '.join(unknown)}; set-ups: {' '.join(SETUPS)}; journeys: {' '.join(JOURNEYS)}")
        cells |= {(setup, journey) for setup in setups or SETUPS for journey in journeys or JOURNEYS}
    return {setup: chosen for setup in SETUPS if (chosen := [journey for journey in JOURNEYS if (setup, journey) in cells])}


def travel(setup, journey):
    """The cell, and what there is to say if it is the wrong one."""
    setup.rewrite()
    try:
        lacking = JOURNEYS[journey](setup)
    except Refused as refused:
        return f"refused: {refused}", ""
    if not lacking:
        return "same", ""
    return f"same but {', '.join(sorted(lacking))}", "\n".join(text for texts in lacking.values() for text in texts[:3])


def run_column(options, reference, table, name, journeys):
    """Returns the cells that have failed."""
    failed, waiting = [], list(journeys)
    while waiting:
        setup, is_started = SETUPS[name](options.server), False
        setup.contents = Contents(reference, 1, has_siblings=setup.is_cluster)
        try:
            while waiting:
                journey, began = waiting.pop(0), time.monotonic()
                try:
                    if not is_started:
                        setup.start()
                        is_started = True
                    cell, details = travel(setup, journey)
                except Exception as error:  # the other cells go on
                    told = "".join(traceback.format_exception(error)) + setup.logs()
                    cell, details = "broken", f"{type(error).__name__}: {error}" if options.brief else told
                is_right = cell == table[name, journey]
                verdict = "" if is_right else f"; FAILED, the manual says '{table[name, journey]}'\n{details}"
                print(f"{name}:{journey} {cell} ({time.monotonic() - began:.0f} s){verdict}", flush=True)
                if not is_right:
                    failed.append(f"{name}:{journey}")
                    break
        finally:
            setup.stop()
    return failed


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True, type=os.path.abspath)
    parser.add_argument("cells", nargs="*", default=[":"], metavar="SET-UPS:JOURNEYS")
    parser.add_argument("--sample", action="store_true", help=" ".join(SAMPLE))
    parser.add_argument("--at-a-time", type=int, default=3, metavar="SET-UPS")
    parser.add_argument("--without", action="append", default=[], metavar="GROUP",
                        help="leaves a group of things out, such as indexes, to see what else fails")
    parser.add_argument("--brief", action="store_true", help="shows a failure without its stack and the servers' logs")
    options = parser.parse_args()
    table, columns = read_table(), choose(SAMPLE if options.sample else options.cells)
    with running(OneServer(options.server)) as plain:
        reference = Reference(plain.nodes[0], options.without)
        failed = find_gaps(plain.nodes[0], reference.things(1))
    with concurrent.futures.ThreadPoolExecutor(options.at_a_time) as pool:
        # Clusters take longest, so they begin.
        for cells in pool.map(lambda name: run_column(options, reference, table, name, columns[name]), reversed(columns)):
            failed += cells
    print("\n".join(f"FAILED: {text}" for text in failed) or f"all {sum(map(len, columns.values()))} cells are right")
    return 1 if failed else 0


if __name__ == "__main__":
    sys.exit(main())

#!/usr/bin/env python3
"""Prints what a run of ctest has skipped, one `name: reason` a line: `skipped_tests.py JUNIT_FILE`.

A test is skipped as a whole (its last line of output is the reason), or passes with some cases of Python's unittest skipped,
or with a doctest message that begins "not checked: ".
"""

import re
import sys
from typing import Iterator
from xml.etree import ElementTree

SKIPPED_COUNT = re.compile(r"^OK \(.*skipped=(\d+)", re.MULTILINE)
SKIPPED_REASON = re.compile(r"\bskipped ['\"](.*)['\"]$", re.MULTILINE)
NOT_CHECKED = re.compile(r"MESSAGE: not checked: (.*)")


def skipped(report: ElementTree.Element) -> Iterator[str]:
    for test in report.iter("testcase"):
        name, output = test.get("name"), test.findtext("system-out", "").strip()
        outcome = test.find("skipped")
        if outcome is not None:
            # To ctest a test whose program is missing is skipped here, and failed in its summary.
            if outcome.get("message", "").startswith("SKIP_"):
                reason = output.rpartition("\n")[2]
                yield f"{name}: {reason or 'no reason given'}"
        elif count := sum(map(int, SKIPPED_COUNT.findall(output))):
            reasons = "; ".join(dict.fromkeys(SKIPPED_REASON.findall(output)))
            yield f"{name}, {count} of its cases: {reasons or 'run it with -v for the reason'}"
        for reason in NOT_CHECKED.findall(output):
            yield f"{name}, one of its cases: {reason}"


if __name__ == "__main__":
    for line in skipped(ElementTree.parse(sys.argv[1]).getroot()):
        print(line)

#!/usr/bin/env python3
"""Runs black-box tests, and records their duration and CPU time in redis-tests/weights.txt.

weigh_tests.py BUILD [CTEST_ARGUMENT...]      for example: utils/lib/weigh_tests.py build/dev -R redis_tier

ctest starts the longest tests first, and as many at a time as fit on the cores. Run this on a quiet machine.
"""

import json
import os
import signal
import subprocess
import sys
import tempfile
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from typing import Any

WEIGHTS = Path(__file__).resolve().parents[2] / "redis-tests" / "weights.txt"
HEADING = "# Test, its seconds and its CPU seconds with the dev build. utils/lib/weigh_tests.py writes this file.\n"
SKIPPED = 77


def weigh(test: dict[str, Any]) -> tuple[int, int] | None:
    """Seconds and CPU seconds of the test and the processes that it has waited for; None unless it has passed."""
    properties = {entry["name"]: entry["value"] for entry in test["properties"]}
    environment = {**os.environ, **dict(entry.split("=", 1) for entry in properties.get("ENVIRONMENT", []))}
    began = time.monotonic()
    with tempfile.TemporaryFile("w+", errors="replace") as log:
        process = subprocess.Popen(test["command"], cwd=properties["WORKING_DIRECTORY"], env=environment,
                                   stdin=subprocess.DEVNULL, stdout=log, stderr=log, start_new_session=True)
        timeout = threading.Timer(properties.get("TIMEOUT", 1500), os.killpg, (process.pid, signal.SIGKILL))
        timeout.start()
        _, status, usage = os.wait4(process.pid, 0)
        timeout.cancel()
        process.returncode = os.waitstatus_to_exitcode(status)
        if process.returncode not in (0, SKIPPED) and "PASS_REGULAR_EXPRESSION" not in properties:
            log.seek(0)
            print(f"{log.read()[-6000:]}\n{test['name']} FAILED", flush=True)
            return None
    weight = round(time.monotonic() - began), round(usage.ru_utime + usage.ru_stime)
    print(test["name"], *weight, flush=True)
    return weight


def main(build: str, chosen: list[str]) -> int:
    listing = subprocess.run(["ctest", "--test-dir", f"{build}/redis-tests", "--show-only=json-v1", *chosen],
                             stdout=subprocess.PIPE, text=True, check=True).stdout
    tests = json.loads(listing[listing.index("{"):])["tests"]
    # One more than there are cores, since most tests wait most of the time.
    with ThreadPoolExecutor(len(os.sched_getaffinity(0)) + 1) as pool:
        weights = list(pool.map(weigh, tests))
    rows = {line.split()[0]: line for line in WEIGHTS.read_text().splitlines(keepends=True)[1:]}
    rows |= {test["name"]: f"{test['name']} {weight[0]} {weight[1]}\n" for test, weight in zip(tests, weights) if weight}
    WEIGHTS.write_text(HEADING + "".join(sorted(rows.values())))
    return 0 if all(weights) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]) if len(sys.argv) > 1 else __doc__)

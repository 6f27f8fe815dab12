#!/usr/bin/env python3
"""Runs clang-tidy on C++ files, and fails unless it has seen each of them and found nothing: `clang_tidy.py BUILD FILE...`.

BUILD has a compile_commands.json with one entry for each .cc file. Reading headers is most of the work, so the files of a room
of src/ are read together. A file that has passed is not read again until it, its header or the checks change.
A file on which clang-tidy crashes fails, until clang_tidy_crashes.txt names it with the check to switch off.
"""

import hashlib
import json
import os
import re
import shlex
import subprocess
import sys
from collections import defaultdict
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

CRASHES = Path("utils/lib/clang_tidy_crashes.txt")
CHECKS = Path(".clang-tidy")
TOGETHER_MAX = 40
ROOM = re.compile(r"src/((types|features)/[^/]+|[^/]+)/")
COUNT_OF_WARNINGS = re.compile(r"^\d+ warnings?( and \d+ errors?)? generated\.\n", re.MULTILINE)


def checks_switched_off() -> dict[str, str]:
    """By file."""
    rows = (line.split() for line in CRASHES.read_text().splitlines() if line and not line.startswith("#"))
    return {file: ",".join(f"-{check}" for check in checks) for file, *checks in rows}


class Linter:
    def __init__(self, build: Path) -> None:
        self.build = build
        self.switched_off = checks_switched_off()
        entries = json.loads((build / "compile_commands.json").read_text())
        # Of a file that is also compiled with planted bugs, the first entry.
        self.commands = {os.path.relpath(entry["file"]): entry["command"] for entry in reversed(entries)}
        (build / "passed").mkdir(exist_ok=True)

    def stamp(self, file: str) -> Path:
        """Exists if the file has passed as it is now."""
        texts = (path.read_bytes() for path in (Path(file), Path(file).with_suffix(".h"), CHECKS, CRASHES) if path.exists())
        return self.build / "passed" / hashlib.sha256(b"\0".join((file.encode(), *texts))).hexdigest()

    def groups(self, files: list[str]) -> list[list[str]]:
        """The largest first, so that no core waits for the last."""
        rooms = defaultdict(list)
        for file in files:
            room = ROOM.match(file)
            rooms[room[0] if room and file not in self.switched_off else file].append(file)
        groups = [room[i:i + TOGETHER_MAX] for room in rooms.values() for i in range(0, len(room), TOGETHER_MAX)]
        return sorted(groups, key=len, reverse=True)

    def flags(self, file: str) -> list[str]:
        """Those of the nearest file that is compiled. The public headers are the engine's, and benchmarks use its rooms."""
        file = re.sub("^(include/torc|utils/bench)/", "src/engine/", file)
        nearest = max(self.commands, key=lambda other: len(os.path.commonprefix([other, file])))
        words = shlex.split(self.commands[nearest])
        return [word for word in words[1:words.index("-o")] if word != "-Werror"]

    def source(self, files: list[str]) -> str:
        if len(files) == 1 and files[0].endswith(".cc"):
            return files[0]
        # The static analyzer looks into included source files only if the main file's name has this word.
        unit = self.build / f"UnifiedSource-{files[0].replace('/', '-')}.cc"
        unit.write_text("".join(f'#include "{Path(file).resolve()}"  // NOLINT(bugprone-suspicious-include)\n' for file in files))
        return str(unit)

    def lint(self, files: list[str]) -> bool:
        off = [f"--checks={self.switched_off[files[0]]}"] if files[0] in self.switched_off else []
        done = subprocess.run(["clang-tidy-22", "--quiet", f"--config-file={CHECKS}", *off, self.source(files), "--",
                               *self.flags(files[0]), "-Wno-unknown-warning-option"],
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, errors="replace", check=False)
        said = COUNT_OF_WARNINGS.sub("", done.stdout)
        if done.returncode < 0 or done.returncode > 128:
            said = (f"{said[:4000]}\nclang-tidy crashed on one of: {' '.join(files)}\n"
                    f"Name that file in {CRASHES}, with the check that crashes.\n")
        print(said, end="", flush=True)
        if done.returncode == 0:
            for file in files:
                self.stamp(file).touch()
        return done.returncode == 0


def main(build: str, files: list[str]) -> int:
    linter = Linter(Path(build))
    pending = [file for file in files if not linter.stamp(file).exists()]
    with ThreadPoolExecutor(len(os.sched_getaffinity(0))) as pool:
        verdicts = list(pool.map(linter.lint, linter.groups(pending)))
    for file in files:
        if file in linter.switched_off:
            print(f"{file}: without {linter.switched_off[file][1:]}, on which clang-tidy crashes")
    print(f"clang-tidy: {len(files)} changed files, of which {len(files) - len(pending)} had passed before")
    return 0 if all(verdicts) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1], sys.argv[2:]) if len(sys.argv) > 1 else __doc__)

#!/usr/bin/env python3
"""Tests of utils/lib/clang_tidy.py in a small project: with a stand-in that crashes, and with clang-tidy itself."""

import json
import os
import shutil
import subprocess
import sys
import tempfile
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
FILES = [f"src/ds/{name}.cc" for name in "abc"]
# Notes its calls. Crashes on b.cc, also where that is included, unless the check `fragile` is off.
STAND_IN = """#!/bin/bash
echo "$*" >>calls
for word; do [[ $word == *.cc ]] && grep -qF b.cc - "$word" <<<"$word" && [[ $* != *=-fragile* ]] && kill -SEGV $$; done
exit 0
"""


class ClangTidy(unittest.TestCase):
    def setUp(self):
        self.folder = Path(tempfile.mkdtemp()).resolve()
        self.addCleanup(shutil.rmtree, self.folder)
        self.path = os.environ["PATH"]
        for file in (*FILES, "utils/lib/clang_tidy_crashes.txt"):
            self.write(file, "")
        self.write("build/compile_commands.json",
                   json.dumps([{"file": str(self.folder / file), "command": f"c++ -std=c++23 -o x -c {file}"} for file in FILES]))
        shutil.copy(ROOT / ".clang-tidy", self.folder)

    def write(self, name, text):
        (self.folder / name).parent.mkdir(parents=True, exist_ok=True)
        (self.folder / name).write_text(text)

    def use_stand_in(self):
        self.write("bin/clang-tidy-22", STAND_IN)
        (self.folder / "bin/clang-tidy-22").chmod(0o755)
        self.path = f"{self.folder}/bin:{self.path}"

    def lint(self, *files):
        done = subprocess.run([sys.executable, ROOT / "utils/lib/clang_tidy.py", "build", *files], cwd=self.folder, text=True,
                              env={**os.environ, "PATH": self.path}, stdout=subprocess.PIPE, check=False)
        return done.returncode, done.stdout

    def test_a_crash_fails_and_names_its_file_until_that_is_listed_with_a_check(self):
        self.use_stand_in()
        status, said = self.lint(*FILES)
        self.assertEqual(status, 1)
        self.assertRegex(said, "clang-tidy crashed on one of: .*src/ds/b.cc")
        self.write("utils/lib/clang_tidy_crashes.txt", "# comment\nsrc/ds/b.cc fragile\n")
        status, said = self.lint(*FILES)
        self.assertEqual(status, 0, said)
        self.assertIn("src/ds/b.cc: without fragile", said)

    def test_a_file_that_has_passed_is_read_again_when_its_header_changes(self):
        self.use_stand_in()
        for header, calls in (("", 1), ("", 1), ("int a;", 2)):
            self.write("src/ds/a.h", header)
            self.assertEqual(self.lint(FILES[0])[0], 0)
            self.assertEqual(len((self.folder / "calls").read_text().splitlines()), calls)

    @unittest.skipUnless(shutil.which("clang-tidy-22"), "utils/check lint installs clang-tidy")
    def test_findings_of_checks_and_of_the_analyzer_show_in_files_that_are_read_together(self):
        self.assertEqual(self.lint(*FILES)[0], 0)
        self.write(FILES[1], "double Half(int a) { return 1.5 * (a / 2); }\n")
        self.write(FILES[2], "int Gone() { int* p = new int(1); delete p; return *p; }\n")
        for _ in range(2):
            status, said = self.lint(*FILES)
            self.assertEqual(status, 1)
            self.assertRegex(said, r"b\.cc:1:.*bugprone-integer-division")
            self.assertRegex(said, r"c\.cc:1:.*clang-analyzer-cplusplus.NewDelete")


if __name__ == "__main__":
    unittest.main()

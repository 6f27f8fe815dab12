#!/usr/bin/env python3
"""conf/manual/DIRECTIVES.md says of each directive what the server does, and utils/directives repairs a page that does not.

directives_page_test.py --server PATH [unittest's arguments]
"""
import os
import re
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from server_under_test import take_flags  # noqa: E402

ROOT = os.path.join(HERE, "..", "..")
SERVER = ""


def run_tool(*words: str) -> "subprocess.CompletedProcess[str]":
    return subprocess.run([sys.executable, os.path.join(ROOT, "utils", "directives"), SERVER, *words], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


class Page(unittest.TestCase):
    def test_it_is_up_to_date(self) -> None:
        done = run_tool("--check")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_wrong_missing_and_obsolete_rows_are_found_and_repaired(self) -> None:
        with open(os.path.join(ROOT, "conf", "manual", "DIRECTIVES.md"), encoding="utf-8") as file:
            good = file.read()
        bad = re.sub(r"^\| `port` \| `6379` \|", "| `gone` | | | yes | obsolete |\n| `port` | `1` |", good, flags=re.M)
        bad = re.sub(r"^(\| `threads` \|.*?)\| no \|", r"\1| yes |", bad, flags=re.M)
        bad = re.sub(r"^\| `hz` \|.*\n", "", bad.replace("`io-threads`, ", ""), flags=re.M)
        with tempfile.NamedTemporaryFile("w+", encoding="utf-8", suffix=".md") as page:
            page.write(bad)
            page.flush()
            done = run_tool("--check", "--page", page.name)
            self.assertEqual(done.returncode, 1)
            for words in ("-| `gone` |", "+| `port` | `6379` |", "+| `threads` |", "+| `hz` |", "`io-threads`", "out of date"):
                self.assertIn(words, done.stdout)
            done = run_tool("--page", page.name)
            self.assertEqual(done.returncode, 1)
            self.assertIn("`hz` has no meaning yet", done.stdout)
            page.seek(0)
            repaired, _, added = page.read().partition("\n## Not described yet\n")
        self.assertEqual(repaired, re.sub(r"^\| `hz` \|.*\n", "", good, flags=re.M))
        self.assertIn("| `hz` | `10` |", added)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

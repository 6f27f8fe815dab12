#!/usr/bin/env python3
"""What utils/plan calculates, and what it says to wrong questions."""
import importlib.machinery
import importlib.util
import os
import re
import subprocess
import sys
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
PLAN = os.path.join(ROOT, "utils", "plan")
sys.dont_write_bytecode = True
loader = importlib.machinery.SourceFileLoader("plan", PLAN)
plan = importlib.util.module_from_spec(importlib.util.spec_from_loader("plan", loader))
sys.modules["plan"] = plan
loader.exec_module(plan)


def ask(*words):
    done = subprocess.run([sys.executable, PLAN, *words], text=True, capture_output=True, check=False)
    return done.returncode, done.stdout + done.stderr


class Plan(unittest.TestCase):
    def test_it_gives_back_what_was_measured(self):
        """µs of CPU for a request, from utils/bench/THREADS.md and utils/bench/CLUSTER.md."""
        for reads, pipeline, measured in ((1, 1, 6.2), (1, 16, 0.56), (0, 1, 41), (0, 16, 9.5)):
            load = plan.Load(1, 1, 1, 1, reads, pipeline, 3)
            self.assertAlmostEqual(load.cpu_us() / measured, 1, delta=0.05)

    def test_a_string_takes_what_was_measured(self):
        """From conf/manual/SIZING.md, utils/bench/MANY_KEYS.md and utils/bench/CLUSTER.md."""
        for key_and_value, measured in ((24, 42.7), (80, 108), (112, 137), (1012, 1032)):
            self.assertAlmostEqual(plan.string_bytes(key_and_value) / measured, 1, delta=0.02)
        self.assertRegex(ask("--keys", "1e9", "--ops", "1e6", "--nodes", "10")[1], r"3 min to restart .* 3\.\d h to restore")

    def test_values_that_pack_take_less(self):
        for ratio, taken in (("1", "987 MB"), ("4", "255 MB"), ("1000", "41 MB")):
            self.assertIn(f"keys take {taken}", ask("--keys", "1e6", "--value", "990", "--ops", "1", "--packing", ratio)[1])

    def test_more_of_anything_takes_no_fewer_nodes(self):
        def smallest(**more):
            words = {"keys": "1e9", "ops": "1e6", "memory": "64gb", "cores": "4", **more}
            answer = ask(*(part for name, value in words.items() for part in ("--" + name, value)))
            self.assertEqual(answer[0], 0, answer[1])
            return int(answer[1].split(" nodes,")[0].split()[-1])

        least = smallest()
        self.assertGreater(least, 3)
        for more in ({"keys": "3e9"}, {"ops": "3e7"}, {"value": "1000"}, {"memory": "32gb"}, {"copies": "5"}):
            self.assertGreater(smallest(**more), least, more)

    def test_a_number_of_nodes_is_judged(self):
        code, told = ask("--keys", "1e9", "--ops", "1e6", "--nodes", "4")
        self.assertEqual(code, 1)
        self.assertIn("Not enough memory. 10 would be enough.", told)
        code, told = ask("--keys", "1e9", "--ops", "1e12", "--cores", "1")
        self.assertEqual(code, 1)
        self.assertIn("are not enough: CPU", told)

    def test_the_advised_maxmemory_fits_the_machine(self):
        for megabytes in (256, 8192, 65536):
            _, told = ask("--keys", "1e7", "--value", "2000", "--ops", "5e4", "--memory", f"{megabytes}mb", "--copies", "2")
            self.assertLessEqual(int(re.search(r"maxmemory to (\d+)mb", told)[1]) * 1.33 + 20, megabytes)

    def test_two_copies_outlast_a_node_if_there_is_a_witness(self):
        small = ("--keys", "1000", "--ops", "1", "--copies")
        self.assertRegex(ask(*small, "2")[1], r"(?s)3 nodes,.*of the keys pause")
        self.assertIn("no witness", ask(*small, "2", "--nodes", "2")[1])
        self.assertIn("wait for its return", ask(*small, "1")[1])

    def test_wrong_questions_are_told_why(self):
        for words, reason in ((("--keys", "many", "--ops", "1"), "'many' is no number such as"),
                              (("--keys", "1", "--ops", "0"), "--ops must be more than 0"),
                              (("--keys", "1", "--ops", "1", "--nodes", "2"), "at least the number of copies, 3"),
                              (("--keys", "1", "--ops", "1", "--reads", "101"), "a percentage")):
            code, told = ask(*words)
            self.assertEqual(code, 2)
            self.assertIn(reason, told)


if __name__ == "__main__":
    unittest.main()

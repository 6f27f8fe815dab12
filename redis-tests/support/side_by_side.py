"""unittest's main for tests that mostly wait: several run at a time, each on a thread of its own."""
import concurrent.futures
import sys
import time
import unittest

AT_A_TIME = 4


def cases_of(suite):
    for item in suite:
        yield from cases_of(item) if isinstance(item, unittest.TestSuite) else [item]


class Runner(unittest.TextTestRunner):
    def run(self, test):
        def run_case(case):
            began, result = time.monotonic(), unittest.TestResult()
            case.run(result)
            print(f"{case} ... {'ok' if result.wasSuccessful() else 'FAILED'} in {time.monotonic() - began:.0f} s", flush=True)
            return result

        total = unittest.TestResult()
        with concurrent.futures.ThreadPoolExecutor(AT_A_TIME) as pool:
            for result in pool.map(run_case, cases_of(test)):
                total.testsRun += result.testsRun
                total.failures += result.failures + result.errors
        for case, trace in total.failures:
            print(f"\nFAILED: {case}\n{trace}", file=sys.stderr)
        print(f"Ran {total.testsRun} tests, {len(total.failures)} failures")
        if total.testsRun == 0:
            sys.exit("no test was chosen")
        return total


def main():
    unittest.main(testRunner=Runner)

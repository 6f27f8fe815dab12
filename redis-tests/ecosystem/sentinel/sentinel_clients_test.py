#!/usr/bin/env python3
"""Clients and job queues that ask Sentinel for the primary go on by themselves when it is killed.

sentinel_clients_test.py --server PATH [--peer redis-server]

Each program beside this file gets the Sentinels' ports in TORC_TEST_PORTS, and increments the key `count:NAME` again and again,
the job queues through a job. None handles a failover itself.
"""
import os
import signal
import subprocess
import sys
import time

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path[:0] = [os.path.join(HERE, ".."), os.path.join(HERE, "..", "..", "support")]
from libraries import LibraryTest, modules, need_modules  # noqa: E402
from replicas import await_that, run_tests  # noqa: E402
from sentinels import SupervisedTest  # noqa: E402

NAMES = ("ioredis", "redis-py", "celery", "redis-rb", "sidekiq")


def counts(node):
    return [int(count or 0) for count in node.ask("MGET", *(f"count:{name}" for name in NAMES))]


class Clients(SupervisedTest, LibraryTest):
    down_after_ms = 5000
    failover_timeout_ms = 60000

    def test_all_go_on_with_the_new_primary(self):
        need_modules()
        python, ruby = self.python_with("celery", "python3-celery"), self.ruby_with("redis", "sidekiq")
        (primary, *others), sentinels = self.supervised()
        environment = dict(os.environ, NODE_PATH=modules(), C_FORCE_ROOT="1",
                           TORC_TEST_PORTS=",".join(str(link.socket.getpeername()[1]) for link in sentinels))
        for command in (["node", "counting.js"], [python, "counting.py"], [ruby, "counting.rb"],
                        [python, "-m", "celery", "--quiet", "--app", "counting", "worker", "--concurrency", "1", "--loglevel", "FATAL"],
                        ["sidekiq", "--require", "./counting.rb", "--concurrency", "1"]):
            program = subprocess.Popen(command, cwd=HERE, env=environment, start_new_session=True)
            self.addCleanup(program.wait)
            self.addCleanup(os.killpg, program.pid, signal.SIGKILL)
        await_that(lambda: min(counts(others[0])) > 5, lambda: f"{NAMES}: {counts(primary)}", 120)
        primary.kill()
        killed = time.monotonic()
        await_that(lambda: any(node.info()["role"] == "master" for node in others), others[0].told, 180)
        promoted = time.monotonic()
        new = next(node for node in others if node.info()["role"] == "master")
        before = counts(new)
        await_that(lambda: all(now > then + 5 for now, then in zip(counts(new), before)), lambda: f"{before}, {counts(new)}", 120)
        print(f"a new primary after {promoted - killed:.1f} s, all go on after {time.monotonic() - killed:.1f} s")


if __name__ == "__main__":
    run_tests(sys.argv[:])

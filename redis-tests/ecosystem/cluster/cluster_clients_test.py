#!/usr/bin/env python3
"""Cluster clients of many languages, whose cluster loses a node and gets it back.

Run against a server:   cluster_clients_test.py [--server PATH] [--threads N,…] [--quick] [--modules FOLDER] [TEST]…

Each library has a program here. It does everyday tasks, then writes one value after the other and prints "+ NUMBER" for
each that was acknowledged and "- NUMBER ERROR" for the others, until the file TORC_TEST_OVER is there; then it does
the same tasks again, with the same clients. Meanwhile a node is killed and started again. What must hold: no acknowledged
write is lost, errors end within ERRORS_END_S, and there are none when the node returns (php-redis has some).

--threads: of the nodes, in turn. --quick leaves out what needs npm or a compiler. A redis-server as the server under test
makes a Redis Cluster without replicas, of which no node is killed.
"""
import os
import subprocess
import sys
import tempfile
import threading
import time
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, ".."))
sys.path.insert(0, os.path.join(HERE, "..", "..", "support"))
from cluster_under_test import Client, Cluster, ClusterClient  # noqa: E402
from libraries import LibraryTest, modules, need_modules, use_modules  # noqa: E402
from redis_cluster import RedisCluster  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SERVER = "torc-server"
THREADS = (1, 2)
ERRORS_END_S = 3
TIMEOUT_S = 120
CALM = 100  # writes without an error that make sure of all nodes
LINES = []  # of the nodes' configuration


class Program:
    """A program of another language; its lines with the time at which each came."""

    def __init__(self, command, environment):
        self.process = subprocess.Popen(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                        text=True, errors="replace")
        self.began = time.monotonic()
        self.lines = []
        self.reader = threading.Thread(target=self.read)
        self.reader.start()

    def read(self):
        for line in self.process.stdout:
            self.lines.append((time.monotonic(), line.rstrip("\n")))

    def writes(self, sign, since=0.0):
        return [(at, line) for at, line in self.lines[:] if at >= since and line.startswith(sign + " ")]

    def longest_pause(self, since):
        """Between two acknowledged writes."""
        acknowledged = [since] + [at for at, _ in self.writes("+", since)]
        return max(after - before for before, after in zip(acknowledged, acknowledged[1:]))

    def told(self):
        return "\n".join(line for _, line in self.lines if not line.startswith("+ "))[-4000:]

    def await_that(self, condition):
        while not condition():
            if self.process.poll() is not None:
                raise AssertionError("the program ended early\n" + self.told())
            if time.monotonic() > self.began + TIMEOUT_S:
                raise AssertionError("in vain\n" + self.told())
            time.sleep(0.01)  # one step of a bounded poll

    def await_calm(self, since):
        """Until the last writes of many were acknowledged, all of them after a moment."""
        def calm():
            last = [(at, line) for at, line in self.lines[-CALM:] if at >= since]
            return len(last) == CALM and all(line.startswith("+ ") for _, line in last)
        self.await_that(calm)

    def end(self):
        if self.process.poll() is None:
            self.process.kill()
        self.process.wait()
        self.reader.join()
        self.process.stdout.close()


class WithCluster(LibraryTest):
    errors_at_return = 0

    def setUp(self):
        folder = tempfile.TemporaryDirectory()
        self.addCleanup(folder.cleanup)
        self.over = os.path.join(folder.name, "over")
        self.is_redis = os.path.basename(SERVER).startswith("redis-server")
        self.cluster = RedisCluster(SERVER) if self.is_redis else Cluster(SERVER, lines=LINES, threads=THREADS)
        self.addCleanup(self.cluster.stop)
        self.cluster.start()
        self.ports = [node.port for node in self.cluster.nodes]
        if not self.is_redis:
            self.cluster.wait_placed(TIMEOUT_S)
            self.slots = self.cluster.nodes[0].call("CLUSTER", "SLOTS")

    def wait_settled(self):
        """Until a node that has returned leads again what it led."""
        end = time.monotonic() + TIMEOUT_S
        while not (self.cluster.is_settled() and all(node.call("CLUSTER", "SLOTS") == self.slots for node in self.cluster.nodes)):
            self.assertLess(time.monotonic(), end, self.cluster.logs())
            time.sleep(0.01)  # one step of a bounded poll

    def run_program(self, *command, **environment):
        environment = dict(os.environ, TORC_TEST_PORTS=",".join(map(str, self.ports)), TORC_TEST_OVER=self.over, **environment)
        program = Program(command, environment)
        self.addCleanup(program.end)
        program.await_calm(0)
        if not self.is_redis:
            self.lose_a_node(program)
        with open(self.over, "wb"):
            pass
        program.process.wait(TIMEOUT_S)
        program.reader.join()
        self.assertEqual(program.process.returncode, 0, program.told())
        self.assertEqual(program.lines[-1][1], "done", program.told())
        return [int(line.split()[1]) for _, line in program.writes("+")]

    def lose_a_node(self, program):
        victim = self.cluster.nodes[0]  # which all clients were told of first
        killed = time.monotonic()
        victim.kill()
        program.await_calm(killed)
        errors = program.writes("-", killed)
        pause = program.longest_pause(killed)
        lasted = errors[-1][0] - killed if errors else 0
        print(f"{len(errors)} errors, the last after {lasted:.2f} s; longest pause {pause:.2f} s ", end="", flush=True)
        self.assertLess(max(lasted, pause), ERRORS_END_S, program.told())
        victim.start()
        self.cluster.wait_up()
        returned = time.monotonic()
        self.cluster.wait_ok()
        self.wait_settled()
        program.await_calm(time.monotonic())
        print(f"and {program.longest_pause(returned):.2f} s at its return ", end="", flush=True)
        self.assertLessEqual(len(program.writes("-", returned)), self.errors_at_return, program.told())

    def check_written(self, numbers):
        client = ClusterClient(self.ports)
        self.addCleanup(client.close)
        lost = [number for number in numbers if client.call("GET", f"trickle:{number}") != str(number).encode()]
        self.assertEqual(lost, [])


class Node(WithCluster):
    @classmethod
    def setUpClass(cls):
        need_modules()

    def run_file(self, name):
        return self.run_program("node", os.path.join(HERE, name), NODE_PATH=modules())

    def test_ioredis(self):
        self.check_written(self.run_file("ioredis.js"))

    def test_node_redis(self):
        self.check_written(self.run_file("node_redis.js"))

    def test_bullmq(self):
        self.check_written(self.run_file("bullmq.js"))

    def test_socket_io(self):
        self.run_file("socket_io.js")


class Indexes(WithCluster):
    """The tasks that ecosystem_test.py gives these libraries, over a cluster client. No node is killed."""

    def run_tasks(self, *command, **environment):
        environment = dict(os.environ, TORC_TEST_PORT=str(self.ports[0]), TORC_TEST_CLUSTER="1", **environment)
        done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True,
                              timeout=TIMEOUT_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_redis_om(self):
        need_modules()
        self.run_tasks("node", "--test", os.path.join(HERE, "..", "redis_om_test.js"), NODE_PATH=modules())

    def test_redisvl(self):
        self.run_tasks(self.python_with_redisvl(), os.path.join(HERE, "..", "redisvl_tasks.py"))


class Quick(WithCluster):
    def test_redis_py(self):
        python = self.python_with("redis.cluster", "python3-redis")
        self.check_written(self.run_program(python, os.path.join(HERE, "redis_py.py")))


class Slow(WithCluster):
    def test_php_redis(self):
        php = self.php_with("php-redis", "new ReflectionClass('RedisCluster');", "php-redis")
        self.errors_at_return = 5  # README.md
        self.check_written(self.run_program(php, os.path.join(HERE, "php_redis.php")))

    def test_redis_cli(self):
        self.need("redis-cli", "redis-tools")
        self.check_written(self.run_program("sh", os.path.join(HERE, "redis_cli.sh")))

    @staticmethod
    def misses_a_node(node):
        client = Client(node.port)
        try:
            return b"fail " in client.call("CLUSTER", "NODES")  # not "fail?": then it still has its slots
        finally:
            client.close()

    def run_tool(self, *command, says):
        done = subprocess.run(command, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True, timeout=TIMEOUT_S, check=False)
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertRegex(done.stdout, says)

    def test_what_looks_at_the_whole_cluster(self):
        self.need("redis-benchmark", "redis-tools")
        *_, port = self.ports
        address = f"127.0.0.1:{port}"

        def look(count):
            self.run_tool("redis-cli", "--cluster", "info", address, says=f"keys in {count} masters")
            self.run_tool("redis-cli", "--cluster", "call", address, "PING", says=f"(?s)(127.0.0.1:.*PONG.*){{{count}}}")
            self.run_tool("redis-benchmark", "--cluster", "-p", str(port), "-t", "set,get", "-n", "20000", "-r", "1000", "-q",
                          says="(?s)SET: .*GET: ")

        self.run_tool("redis-cli", "--cluster", "check", address, says="All 16384 slots covered")
        look(3)
        if self.is_redis:
            return
        victim = self.cluster.nodes[0]
        victim.kill()
        while not all(self.misses_a_node(node) for node in self.cluster.running()):
            time.sleep(0.01)  # one step of a poll that the test's time limit ends
        self.cluster.wait_ok()
        look(2)
        victim.start()
        self.cluster.wait_ok()
        self.wait_settled()
        self.run_tool("redis-cli", "--cluster", "check", address, says="All 16384 slots covered")
        look(3)

    def test_redis_rb(self):
        self.check_written(self.run_program(self.ruby_with("redis"), os.path.join(HERE, "redis_rb.rb")))

    def test_redisc(self):
        with tempfile.TemporaryDirectory() as folder:
            program = self.build_go(os.path.join(HERE, "redisc.go"), folder, "gomodule/redigo", "mna/redisc")
            self.check_written(self.run_program(program))


def main():
    global SERVER, THREADS
    argv = sys.argv[:]
    for server in take_flags(argv, "--server"):
        SERVER = os.path.abspath(server) if os.sep in server else server
    for threads in take_flags(argv, "--threads"):
        THREADS = tuple(map(int, threads.split(",")))
    for folder in take_flags(argv, "--modules"):
        use_modules(folder)
    if "--quick" in argv:
        argv[argv.index("--quick")] = "Quick"
        LINES.append("cluster-partitions 64")
    unittest.main(argv=argv, verbosity=2, warnings="ignore")


if __name__ == "__main__":
    main()

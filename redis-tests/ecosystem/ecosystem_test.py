#!/usr/bin/env python3
"""Client libraries, job queues, caches and tools of many languages, at the tasks people give them.

Run against any server:   ecosystem_test.py [--server PATH] [--server-arg ARG]… [--quick] [--modules FOLDER] [TEST]…
With --cluster the server is three nodes of Torc, whose standalone ports are behind HAProxy; with --kills one of them is killed
and returns again and again.
With --file NAME it starts from that file of conf/. TORC_TEST_DB is the database of the frameworks' caches.

The libraries come unmodified from Debian (utils/lib/packages.sh names the packages) and, for Node.js, from npm:
`npm ci` puts the versions that package-lock.json pins into FOLDER (default build/ecosystem), once. --quick leaves out
what takes long or needs npm or a compiler. What is not installed is said and skipped; so is each task that needs a
command which the server does not have, and the end of the output lists those.
"""
import contextlib
import functools
import os
import re
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from cluster_under_test import Client  # noqa: E402
from libraries import LibraryTest, modules, need_modules, use_modules  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from shipped import shipped  # noqa: E402
from standalone_cluster import BalancedCluster, StruckCluster  # noqa: E402

SERVER = "redis-server"
SERVER_ARGS = []
CLUSTER = None  # what starts it
EXAMPLES = os.path.join(HERE, "..", "..", "conf", "start")  # what conf/manual/START.md shows
TIMEOUT_S = 180
LACKING = set()  # what skipped tasks said they need


class WithServer(LibraryTest):
    def setUp(self):
        self.server = CLUSTER(SERVER) if CLUSTER else Server(SERVER, *SERVER_ARGS)
        self.addCleanup(self.server.stop)

    def tearDown(self):
        self.assertIsNone(self.server.process.poll(), "the server ended during the test")

    def run_tasks(self, command, **environment):
        """Runs a test program of another language; its output is shown when it fails."""
        environment = {**os.environ, "TORC_TEST_PORT": str(self.server.port), **environment}
        kills = getattr(self.server, "kills", None)
        while True:
            done = subprocess.run(command, env=environment, stdout=subprocess.PIPE, stderr=subprocess.STDOUT,
                                  timeout=TIMEOUT_S, check=False)
            out = done.stdout.decode(errors="replace")
            self.assertEqual(done.returncode, 0, out)
            if kills is None or self.server.kills > kills:
                break
            with contextlib.closing(Client(self.server.port, 30)) as link:
                link.call("FLUSHALL")
        LACKING.update(re.findall(r"needs ([A-Z, ]+)", out))
        return out

    def run_example(self, *command, **environment):
        self.run_tasks([sys.executable, os.path.join(HERE, "page_tasks.py"), *command], **environment)


class Node(WithServer):
    @classmethod
    def setUpClass(cls):
        need_modules()

    def run_file(self, name):
        out = self.run_tasks(["node", "--test", "--test-reporter=tap", os.path.join(HERE, name)], NODE_PATH=modules())
        self.assertRegex(out, r"(?m)^# fail 0$")
        counts = re.findall(r"(?m)^# (?:pass|skipped) (\d+)$", out)
        self.assertGreater(sum(map(int, counts)), 3, out)

    def test_example(self):
        self.run_example("node", os.path.join(EXAMPLES, "page.js"), NODE_PATH=modules())

    def test_session_store(self):
        self.run_file("session_store_test.js")

    def test_ioredis(self):
        self.run_file("ioredis_test.js")

    def test_node_redis(self):
        self.run_file("node_redis_test.js")

    def test_bullmq(self):
        self.run_file("bullmq_test.js")

    def test_socket_io(self):
        self.run_file("socket_io_test.js")

    def test_rate_limiter(self):
        self.run_file("rate_limiter_test.js")

    def test_redlock(self):
        self.run_file("redlock_test.js")

    def test_redis_om(self):
        self.run_file("redis_om_test.js")


class Python(WithServer):
    def run_file(self, name, module, package):
        self.run_tasks([self.python_with(module, package), os.path.join(HERE, name)])


class QuickPython(Python):
    def test_example(self):
        self.run_example(self.python_with("redis", "python3-redis"), os.path.join(EXAMPLES, "page.py"))

    def test_redis_py(self):
        self.run_file("redis_py_tasks.py", "redis", "python3-redis")

    def test_django_cache(self):
        self.run_file("django_cache_tasks.py", "django_redis", "python3-django-redis")

    def test_rq(self):
        self.run_file("rq_tasks.py", "rq", "python3-rq")


class Celery(Python):
    def test_celery(self):
        self.run_file("celery_tasks.py", "celery", "python3-celery")


class RedisVl(WithServer):
    def test_redisvl(self):
        self.run_tasks([self.python_with_redisvl(), os.path.join(HERE, "redisvl_tasks.py")])


class QuickPhp(WithServer):
    def test_example(self):
        php = self.php_with("phpredis", "new Redis();", "php-redis")
        self.run_example(php, "-S", "localhost:{port}", os.path.join(EXAMPLES, "page.php"))

    def run_part(self, part, needed, packages):
        php = self.php_with(part, needed, packages)
        self.assertIn("\ndone\n", self.run_tasks([php, os.path.join(HERE, "php_tasks.php"), part]))

    def test_phpredis(self):
        self.run_part("phpredis", "new Redis();", "php-redis")

    def test_predis(self):
        self.run_part("predis", "new Redis(); require 'Predis/autoload.php';", "php-redis php-predis")

    def test_symfony(self):
        self.run_part("symfony", "new Redis(); require 'Predis/autoload.php'; "
                      "require 'Symfony/Component/Cache/autoload.php';", "php-redis php-predis php-symfony-cache")

    def test_laravel(self):
        self.run_part("laravel", "new Redis(); require 'Predis/autoload.php'; require 'Illuminate/Redis/autoload.php'; "
                      "require 'Illuminate/Cache/autoload.php'; require 'Illuminate/Queue/autoload.php';",
                      "php-redis php-predis php-illuminate-redis php-illuminate-cache php-illuminate-queue")


class QuickExporter(WithServer):
    def test_redis_exporter(self):
        if CLUSTER is StruckCluster:
            self.skipTest("a node that is killed takes its counts with it, as a single server does")
        self.need("prometheus-redis-exporter", "prometheus-redis-exporter")
        # It names the process that it watches, so it is given one node and not the load balancer.
        port = self.server.nodes[0].standalone_port if CLUSTER else self.server.port
        self.run_tasks([sys.executable, os.path.join(HERE, "exporter_tasks.py")], TORC_TEST_PORT=str(port))


class Ruby(WithServer):
    def run_file(self, name, *gems):
        self.assertIn("\ndone\n", self.run_tasks([self.ruby_with(*gems), os.path.join(HERE, name)]))

    def test_example(self):
        self.run_example(self.ruby_with("redis", "webrick"), os.path.join(EXAMPLES, "page.rb"))

    def test_redis_rb(self):
        self.run_file("redis_rb_tasks.rb", "redis")

    def test_rails_cache(self):
        self.run_file("rails_cache_tasks.rb", "redis", "active_support", "connection_pool")

    def test_sidekiq(self):
        self.run_file("sidekiq_tasks.rb", "sidekiq")


class Go(WithServer):
    def build(self, source, folder):
        return self.build_go(source, folder, "gomodule/redigo")

    def test_redigo(self):
        with tempfile.TemporaryDirectory() as folder:
            self.assertIn("\ndone\n", self.run_tasks([self.build(os.path.join(HERE, "redigo_tasks.go"), folder)]))

    def test_example(self):
        with tempfile.TemporaryDirectory() as folder:
            self.run_example(self.build(os.path.join(EXAMPLES, "page.go"), folder))


def slow_ones_left_out():
    for case in list(globals().values()):
        if isinstance(case, type) and issubclass(case, WithServer) and not case.__name__.startswith("Quick"):
            for name in [name for name in dir(case) if name.startswith("test_")]:
                setattr(case, name, None)


def main():
    global SERVER, CLUSTER
    argv = sys.argv[:]
    for flag, kind in (("--cluster", BalancedCluster), ("--kills", StruckCluster)):
        if flag in argv:
            argv.remove(flag)
            CLUSTER = kind
    for file in take_flags(argv, "--file"):
        CLUSTER = functools.partial(shipped, file=file)
    for server in take_flags(argv, "--server"):
        SERVER = os.path.abspath(server) if os.sep in server else server
    SERVER_ARGS.extend(take_flags(argv, "--server-arg"))
    for folder in take_flags(argv, "--modules"):
        use_modules(folder)
    if "--quick" in argv:
        argv.remove("--quick")
        slow_ones_left_out()
    done = unittest.main(argv=argv, verbosity=2, exit=False)
    for line in sorted(LACKING):
        print("not tried, the server has no", line)
    sys.exit(not done.result.wasSuccessful())


if __name__ == "__main__":
    main()

"""Real applications, unmodified, for applications.py. Each keeps its files in a given folder, and stays on loopback."""
import concurrent.futures
import contextlib
import http.client
import json
import os
import random
import shutil
import subprocess
from collections.abc import Mapping, Sequence
from typing import Any, Protocol

from waiting import until

from free_ports import free_port

HERE = os.path.dirname(os.path.abspath(__file__))
WORDPRESS = "/usr/share/wordpress"
# Requests that an application has in flight.
AT_ONCE = 2

Ports = Sequence[int]


class Application(Protocol):
    def work(self, ports: Ports, count: int) -> None:
        """Does so many pages, messages or jobs with the server at these ports. Raises an error unless all are right."""


def start_program(stack: contextlib.ExitStack, words: Sequence[str], **options: Any) -> None:
    process = stack.enter_context(subprocess.Popen(words, stdout=subprocess.DEVNULL, **options))
    stack.callback(process.terminate)


def fetch(port: int, path: str, headers: Mapping[str, str] = {}, body: str | None = None) -> bytes:
    with contextlib.closing(http.client.HTTPConnection("127.0.0.1", port, timeout=60)) as link:
        link.request("GET" if body is None else "POST", path, body, headers)
        response = link.getresponse()
        content = response.read()
    if response.status != 200:
        raise RuntimeError(f"{path}: HTTP {response.status} {content[-200:]!r}")
    return content


class WordPress:
    """Debian's, with its default theme and MariaDB. `object_cache`: the drop-in of the plugin Redis Object Cache."""

    POST_COUNT = 50

    def __init__(self, stack: contextlib.ExitStack, folder: str, object_cache: str):
        self.site, self.port = os.path.join(folder, "site"), free_port()
        shutil.copytree(WORDPRESS, self.site, ignore_dangling_symlinks=True, ignore=shutil.ignore_patterns(".htaccess"))
        for name in "wp-config.php", "wp-task.php":
            shutil.copy(os.path.join(HERE, "apps", name), self.site)
        shutil.copy(object_cache, os.path.join(self.site, "wp-content", "object-cache.php"))
        self.environment = {**os.environ, "DB_SOCKET": self.start_database(stack, folder), "SITE_PORT": str(self.port)}
        self.posts = self.task(0, "install", str(self.POST_COUNT)).split()
        start_program(stack, ["php", "-d", "opcache.enable=1", "-S", f"127.0.0.1:{self.port}", "-t", self.site],
                      env=self.environment, stderr=subprocess.DEVNULL)
        until(lambda: fetch(self.port, "/"), "WordPress's first page", 30)

    @staticmethod
    def start_database(stack: contextlib.ExitStack, folder: str) -> str:
        """Returns its socket."""
        path = os.path.join(folder, "db.sock")
        common = ["--no-defaults", f"--datadir={folder}/db", *(["--user=root"] if os.geteuid() == 0 else [])]
        subprocess.run(["mariadb-install-db", *common], check=True, capture_output=True)
        start_program(stack, ["/usr/sbin/mariadbd", *common, "--skip-networking", "--skip-grant-tables", f"--socket={path}"],
                      stderr=subprocess.DEVNULL)
        create = ["mariadb", "--no-defaults", f"--socket={path}", "-e", "CREATE DATABASE wordpress"]
        until(lambda: subprocess.run(create, capture_output=True, check=False).returncode == 0, "MariaDB", 30)
        return path

    def task(self, port: int, *words: str) -> str:
        done = subprocess.run(["php", os.path.join(self.site, "wp-task.php"), *words], capture_output=True, text=True,
                              check=False, env={**self.environment, "CACHE_PORT": str(port)})
        if done.returncode != 0:
            raise RuntimeError((done.stdout + done.stderr)[-300:])
        return done.stdout

    def work(self, ports: Ports, count: int) -> None:
        def view(number: int) -> None:
            post = number % self.POST_COUNT
            page = fetch(self.port, f"/?p={self.posts[post]}", {"Cache-Port": str(ports[number % len(ports)])})
            if f"Post {post}<".encode() not in page:
                raise RuntimeError(f"post {post} is not on its page")

        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(view, range(count)))

    def flush_group_s(self, ports: Ports) -> float:
        return float(self.task(ports[0], "flush"))


class Rspamd:
    """One for each server, started at its first use. It learns messages of 200 words, and then scans others like them."""

    LEARNED_COUNT = 60  # of each kind

    def __init__(self, stack: contextlib.ExitStack, folder: str):
        self.stack, self.folder = stack, folder
        self.scan_ports: dict[int, int] = {}
        self.chance = random.Random(1)

    def message(self, kind: str) -> str:
        words = (f"{self.chance.choice((kind, 'plain'))}{int(self.chance.paretovariate(0.5)) % 5000}x" for _ in range(200))
        return (f"From: sender@example.invalid\r\nTo: list@example.invalid\r\nSubject: A message\r\n"
                f"Message-ID: <{self.chance.getrandbits(64)}@example.invalid>\r\n\r\n{' '.join(words)}\r\n")

    def start(self, ports: Ports) -> int:
        scan_port, learn_port = free_port(), free_port()
        folder = os.path.join(self.folder, str(scan_port))
        os.mkdir(folder)
        variables = {"SCAN_PORT": scan_port, "LEARN_PORT": learn_port, "DBDIR": folder, "RUNDIR": folder, "LOCAL_CONFDIR": folder,
                     "SERVERS": "round-robin:" + ",".join(f"127.0.0.1:{port}" for port in ports)}
        start_program(self.stack, ["rspamd", "--no-fork", "--insecure", "--config", os.path.join(HERE, "apps", "rspamd.conf"),
                                   *(f"--var={name}={value}" for name, value in variables.items())])
        until(lambda: fetch(scan_port, "/ping") and fetch(learn_port, "/ping"), "Rspamd", 60)
        for kind in ("spam", "ham") * self.LEARNED_COUNT:
            fetch(learn_port, f"/learn{kind}", body=self.message(kind))
        return scan_port

    def work(self, ports: Ports, count: int) -> None:
        if ports[0] not in self.scan_ports:
            self.scan_ports[ports[0]] = self.start(ports)

        def scan(number: int, kind: str, message: str) -> None:
            envelope = {"IP": f"192.0.2.{number % 250 + 1}", "From": "sender@example.invalid",
                        "Rcpt": f"user{number % 100}@example.invalid"}
            symbols = json.loads(fetch(self.scan_ports[ports[0]], "/checkv2", envelope, message))["symbols"]
            if f"BAYES_{kind.upper()}" not in symbols:
                raise RuntimeError(f"{kind} is taken for {sorted(symbols)}")

        kinds = [("spam", "ham")[number % 2] for number in range(count)]
        with concurrent.futures.ThreadPoolExecutor(AT_ONCE) as pool:
            list(pool.map(scan, range(count), kinds, [self.message(kind) for kind in kinds]))


class Jobs:
    """A program of jobs/, which sends empty jobs through the queue of that name. It knows one address."""

    def __init__(self, runner: str, program: str, queue: str):
        self.runner, self.program, self.queue = runner, os.path.join(HERE, "jobs", program), queue

    def work(self, ports: Ports, count: int) -> None:
        subprocess.run([self.runner, self.program, str(ports[0]), self.queue, str(count)], check=True, timeout=600)

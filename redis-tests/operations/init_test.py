#!/usr/bin/env python3
"""torc-admin init, as a new operator uses it: real nodes run from the folders that it writes, unedited.

init_test.py --server PATH [unittest's arguments]
"""
import base64
import contextlib
import http.client
import os
import re
import ssl
import subprocess
import sys
import tempfile
import time
import unittest
from pathlib import Path

ROOT = Path(__file__).resolve().parents[2]
sys.dont_write_bytecode = True
sys.path[:0] = [str(ROOT / "redis-tests" / "support"), str(ROOT / "utils" / "lib")]
from copying.link import Address, Link, Login, ReplyError  # noqa: E402
from free_ports import node_ports  # noqa: E402
from operating.node import Node  # noqa: E402
from server_under_test import take_flags  # noqa: E402

SERVER = "torc-server"
LOCAL = ["127.0.0.1", "127.0.0.2", "127.0.0.3"]
DISTANT = ["a.invalid", "192.0.2.2", "2001:db8::3"]  # never contacted
STANDALONE_OFFSET, HTTP_OFFSET = 1000, 3000
WAIT_S = 120

# What frameworks send beside reads and writes. The URL comes by standard input, because it has the password.
APPLICATION = """
import redis
url = input()
client = redis.Redis.from_url(url, ssl_ca_certs="torc-cluster/ca.crt", ssl_check_hostname=True)
client.client_setname("worker")
assert any(other["name"] == "worker" for other in client.client_list())
assert client.info()["maxmemory_policy"] == "noeviction"
assert client.pipeline().rpush("jobs", 2, 1).sort("jobs").execute() == [2, [b"1", b"2"]]
assert client.register_script("return redis.call('LPOP', KEYS[1])")(["jobs"]) == b"2"
assert client.blpop("jobs") == (b"jobs", b"1")
assert client.publish("news", "none") == 0
cache = redis.Redis.from_url(url[:-1] + "1", ssl_ca_certs="torc-cluster/ca.crt")
assert cache.set("page", "text", ex=60) and cache.keys() == [b"page"] and cache.flushdb()
"""


class InFolder(unittest.TestCase):
    def setUp(self):
        scratch = tempfile.TemporaryDirectory(prefix='torc "init" ')  # paths need quotes in a configuration file
        self.addCleanup(scratch.cleanup)
        self.folder = Path(scratch.name)
        self.cluster = self.folder / "torc-cluster"

    def admin(self, *arguments, **environment):
        done = subprocess.run([sys.executable, "-B", ROOT / "utils" / "torc-admin", *arguments], cwd=self.folder, text=True,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, **environment},
                              timeout=WAIT_S, umask=0, check=False)
        return done.returncode, done.stdout

    def says(self, status, pattern, *arguments, **environment):
        ended, text = self.admin(*arguments, **environment)
        self.assertEqual(ended, status, text)
        self.assertRegex(text, pattern)
        return text

    def files(self):
        return {path: path.read_bytes() for path in self.folder.rglob("*") if path.is_file()}


class Running(InFolder):
    def setUp(self):
        super().setUp()
        self.port = node_ports(1, STANDALONE_OFFSET, HTTP_OFFSET)
        self.nodes = {}

    def init(self, purpose):
        text = self.says(0, "rediss://", "init", *LOCAL, "--for", purpose, "--memory", "256mb", "--port", str(self.port))
        self.tls = ssl.create_default_context(cafile=self.cluster / "ca.crt")
        self.tls.verify_flags |= ssl.VERIFY_X509_STRICT
        self.do_as_told(text)
        return re.search(r"rediss://\S+", text)[0]

    def do_as_told(self, text):
        for file in re.findall(r"^    torc-server (\S+) &$", text, re.M):
            self.start(file)
        self.says(0, "The cluster is safe", *re.search(r"^    torc-admin (.*)", text, re.M)[1].split())
        self.wait_settled()

    def start(self, file):
        host = Path(file).parent.name
        with open(self.folder / f"{host}.log", "ab") as log:
            self.nodes[host] = subprocess.Popen([SERVER, file], cwd=self.folder, stdout=log, stderr=log)
        self.addCleanup(self.nodes[host].wait)
        self.addCleanup(self.nodes[host].kill)

    def wait(self, holds):
        end = time.monotonic() + WAIT_S
        while not holds():
            if time.monotonic() > end:
                logs = (log.read_text(errors="replace") for log in self.folder.glob("*.log"))
                self.fail("\n".join([self.admin("status", "torc-cluster")[1], *logs]))
            time.sleep(0.1)  # one step of a bounded poll

    def wait_settled(self):
        count = len(self.nodes)

        def is_safe(host):
            node = Node(Address(host, self.port), Login("monitor", self.password("monitor"), self.tls))
            try:
                leaders = sum(listed.slots > 0 for listed in node.listed().values())
                info = node.fields("CLUSTER", "INFO")
            except (OSError, ReplyError):
                return False
            return (leaders, info.get("cluster_health"), info.get("cluster_partitions_moving")) == (count, "safe", "0")
        self.wait(lambda: all(map(is_safe, self.nodes)))

    def password(self, user):
        return (self.cluster / f"{user}.password").read_text().strip()

    def ask(self, user, host, *words):
        login = Login(user, user and self.password(user), self.tls)
        with contextlib.closing(Link(Address(host, self.port + STANDALONE_OFFSET), login)) as link:
            return link.ask(*words)

    def refuses(self, error, user, *words):
        with self.assertRaisesRegex(ReplyError, error):
            self.ask(user, LOCAL[0], *words)

    def get(self, user, path):
        login = user and {"Authorization": "Basic " + base64.b64encode(f"{user}:{self.password(user)}".encode()).decode()}
        with contextlib.closing(http.client.HTTPSConnection(LOCAL[1], self.port + HTTP_OFFSET, context=self.tls)) as link:
            link.request("GET", path, headers=login or {})
            reply = link.getresponse()
            return reply.status, reply.read().decode()

    def run_application(self, url):
        # The first Python may be one that does not see Debian's modules.
        for python in (sys.executable, "/usr/bin/python3"):
            if subprocess.run([python, "-c", "import redis"], stderr=subprocess.DEVNULL, check=False).returncode == 0:
                subprocess.run([python, "-c", APPLICATION], input=url, text=True, cwd=self.folder, timeout=WAIT_S, check=True)
                return
        self.skipTest("the Python module redis is not installed (Debian package: python3-redis)")

    def check_permissions(self):
        self.refuses("NOAUTH", None, "GET", "session:1")
        self.refuses("WRONGPASS", None, "AUTH", "default", "")
        for command in ("CONFIG GET cluster-secret", "ACL LIST", "FLUSHALL", "SHUTDOWN", "MONITOR"):
            for user in ("app", "monitor"):
                self.refuses("NOPERM", user, *command.split())
        for command in ("GET session:1", "SCAN 0", "SET a b"):
            self.refuses("NOPERM", "monitor", *command.split())
        status, metrics = self.get("monitor", "/metrics")
        self.assertEqual(status, 200)
        for name in ("redis_cluster_", "redis_commands_latencies_usec", "torc_pool_hits", "torc_tls_server_cert_expires"):
            self.assertIn(name, metrics)
        self.assertEqual(self.get("monitor", "/v1/keys/session:1")[0], 403)
        self.assertEqual(self.get(None, "/metrics")[0], 401)
        self.assertEqual(self.get(None, "/livez")[0], 200)

    def test_from_three_hosts_to_a_restored_backup(self):
        self.run_application(self.init("webapp"))
        sessions = {f"session:{number}": b"%d" % number for number in range(100)}
        self.ask("app", LOCAL[0], "MSET", *(word for pair in sessions.items() for word in pair))
        self.check_permissions()
        self.says(0, "bytes of data", "backup", "torc-cluster", "backup")

        self.nodes[LOCAL[0]].kill()
        self.wait(lambda: self.admin("status", "torc-cluster", "--user", "monitor")[0] == 3)
        self.assertEqual(self.ask("app", LOCAL[1], "MGET", *sessions), list(sessions.values()))

        self.start(f"torc-cluster/machines/{LOCAL[0]}/torc.conf")
        self.do_as_told(self.says(0, "joins", "init", "--add", "127.0.0.4"))
        self.assertEqual(self.ask("operator", "127.0.0.4", "CONFIG", "GET", "maxmemory")[1], b"%d" % (177 * 2**20))

        self.ask("app", "127.0.0.4", "FLUSHDB")
        self.says(0, "100 keys are restored", "restore", "backup", "torc-cluster", "--server", SERVER)
        self.assertEqual(self.ask("app", "127.0.0.4", "MGET", *sessions), list(sessions.values()))

    def test_a_cache_takes_renewed_certificates_while_it_runs(self):
        self.init("cache")
        self.assertEqual(self.ask("operator", LOCAL[0], "CONFIG", "GET", "cluster-durability")[1], b"none")
        self.ask("operator", LOCAL[0], "CONFIG", "SET", "tls-auto-reload-interval", 1)
        self.says(0, "are new", "init", "--renew", "--name", "balancer.invalid")

        def has_the_name():
            with contextlib.closing(Link(Address(LOCAL[0], self.port), Login(tls=self.tls))) as link:
                return ("DNS", "balancer.invalid") in link.socket.getpeercert()["subjectAltName"]
        self.wait(has_the_name)
        self.says(0, "was told to stay", "drain", f"torc-cluster/machines/{LOCAL[1]}", "--cancel")


class Written(InFolder):
    def test_secrets_are_private_and_machines_get_only_their_own(self):
        self.says(0, r"rediss://app:\w{64}@cache.invalid:8001/0", "init", *DISTANT, "--for", "data", "--name", "cache.invalid")
        private = [(self.cluster / name).read_bytes().strip() for name in ("ca.key", "app.password", "operator.password")]
        for path, content in self.files().items():
            if re.search(rb"PRIVATE KEY|[0-9a-f]{64}\b", content):
                self.assertEqual(path.stat().st_mode & 0o777, 0o600, path)
            if "machines" in path.parts:
                self.assertFalse(any(secret in content for secret in private), path)
        self.assertEqual(self.cluster.stat().st_mode & 0o777, 0o700)

    def test_a_machine_has_the_places_of_the_service_and_its_own_name(self):
        self.says(0, "three quarters", "init", *DISTANT, "--for", "cache")
        service = (ROOT / "utils" / "package" / "debian" / "torc-server.service").read_text()
        for host, kind in zip(DISTANT, ("-verify_hostname", "-verify_ip", "-verify_ip")):
            folder = self.cluster / "machines" / host
            text = "".join(path.read_text() for path in folder.glob("*.conf"))
            self.assertNotIn("\nmaxmemory ", text)
            self.assertIn("WorkingDirectory=" + re.search(r"^dir (.*)", text, re.M)[1], service)
            for name in re.findall(r" /etc/torc/(\S+)", text):
                self.assertTrue((folder / name).exists(), name)
                self.assertIn(name, re.search(r'^files="(.*)"', (folder / "install.sh").read_text(), re.M)[1].split())
            subprocess.run(["openssl", "verify", "-x509_strict", "-CAfile", self.cluster / "ca.crt", kind, host,
                            folder / "node.crt"], stdout=subprocess.DEVNULL, check=True)

    def test_the_planner_agrees_with_what_it_says_will_fit(self):
        text = self.says(0, "16 GB", "init", *DISTANT, "--for", "data", "--memory", "16gb")
        keys = int(re.search(r"about ([\d,]+) values of 100 bytes", text)[1].replace(",", ""))
        question = ("plan", "--ops", "1", "--memory", "16gb", "--nodes", "3", "--keys")
        self.says(0, "3 nodes", *question, str(keys))
        self.says(1, "Not enough memory", *question, str(keys * 1.15))

    def test_a_mistake_is_named_and_nothing_is_written(self):
        for cause, line in (("needs 3 hosts", "a b"), ("a is named twice", "a b A"), ("has a port", "a b c:7001"),
                            ("is a list", "a,b,c"), ("no valid IP", "a b 10.0.0.256"), ("no host name", "a b ../c"),
                            ("has a user", "a b root@c"), ("no address at which", "a b 0.0.0.0"),
                            ("cannot reach 127.0.0.1", "a b 127.0.0.1"), ("give a unit", "a b c --memory 16"),
                            ("1024 to 22767", "a b c --port 30000")):
            self.says(2, cause, "init", *line.split(), "--for", "cache")
        self.says(2, "--for", "init", *DISTANT)
        self.says(1, "cannot create nowhere/x", "init", *DISTANT, "--for", "cache", "--folder", "nowhere/x")
        self.says(1, "apt install openssl", "init", *DISTANT, "--for", "cache", PATH=str(self.folder))
        self.says(1, "no folder of torc-admin init", "init", "--add", "d")
        self.says(2, "no folder of torc-admin init", "status", ".")
        self.assertEqual(list(self.folder.iterdir()), [])

    def test_it_overwrites_nothing(self):
        self.says(0, "scp", "init", *DISTANT, "--for", "cache")
        (self.cluster / "ca.key").unlink()
        before = self.files()
        self.says(1, "overwrites nothing", "init", *DISTANT, "--for", "data")
        self.says(1, "overwrites nothing", "init", "--add", "d.invalid", DISTANT[0])
        self.says(1, "ca.key is missing", "init", "--add", "d.invalid")
        self.says(2, "is a whole cluster", "drain", "torc-cluster")
        self.assertEqual(self.files(), before)


if __name__ == "__main__":
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

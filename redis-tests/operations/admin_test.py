#!/usr/bin/env python3
"""utils/torc-admin, as an operator calls it.

admin_test.py --server PATH [unittest's arguments]
"""
import os
import re
import shutil
import subprocess
import sys

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "cluster"))
import cluster_test  # noqa: E402
import side_by_side  # noqa: E402
from certificates import Certificates  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402

STRICT_BY_DEFAULT = """import ssl
def create(create_lenient=ssl.create_default_context, **options):
    context = create_lenient(**options)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    return context
ssl.create_default_context = create
"""


def admin(*arguments, **environment):
    """The exit status, and all that was printed."""
    done = subprocess.run([sys.executable, "-B", os.path.join(HERE, "..", "..", "utils", "torc-admin"), *arguments], text=True,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, env={**os.environ, **environment}, timeout=120)
    return done.returncode, done.stdout


def at(node):
    return f"127.0.0.1:{node.port}"


class Operated(cluster_test.ClusterTest):
    threads = (1,)

    def setUp(self):
        super().setUp()
        self.cluster.wait_placed()
        self.nodes = self.cluster.nodes
        self.fill(self.client())

    def says(self, status, pattern, *arguments, **environment):
        ended, text = admin(*arguments, **environment)
        self.assertRegex(text, pattern)
        self.assertEqual(ended, status, text)
        return text

    def comes_to_say(self, status, pattern, *arguments):
        def does():
            self.ended, self.text = admin(*arguments)
            return self.ended == status and re.search(pattern, self.text)
        self.until(does, 60, lambda: f"{self.ended}: {self.text}")
        return self.text


class Failing(Operated):
    lines = ("cluster-partitions 16", "write-copies all")

    def test_status_follows_the_loss_of_two_nodes_and_recover_brings_the_keys_back(self):
        first, second, third = self.nodes
        text = self.comes_to_say(0, "16 safe, 0 at risk, 0 down", "status", at(first))
        rows = re.findall(r"^\w{8} +127.0.0.1:\d+ +well +(\d+) +([\d,]+) +\S+ of \S+ +yes$", text, re.M)
        self.assertEqual([sum(int(cell.replace(",", "")) for cell in column) for column in zip(*rows)],
                         [16384, cluster_test.KEYS], text)
        self.says(0, "nothing to recover", "recover", at(first))
        first.kill()
        self.comes_to_say(3, rf"(?s){at(first)} +gone.*is gone.*Start it", "status", f"{at(first)},{at(second)}")
        second.kill()
        self.comes_to_say(4, "16 down", "status", at(third))
        self.says(0, "Only the node.*the cluster is down", "report", at(third))
        command = self.comes_to_say(4, r"(?s)(continues from the copy.*){16}--confirm", "recover", at(third)).splitlines()[-1]
        self.says(1, "not the token", "recover", at(third), "--confirm", "0")
        self.says(0, "All partitions are served", *command.split()[1:])
        self.check(self.client())


class Draining(Operated):
    count = 4
    lines = ("cluster-partitions 16", "cluster-available-prefix cart:")

    def test_a_node_may_be_killed_as_soon_as_drain_returns(self):
        node, client = self.nodes[3], self.client()
        for i in range(50):
            client.call("SET", f"cart:{i}", i)
        self.says(0, "told to stay", "drain", at(node), "--cancel")
        self.says(0, "may be stopped", "drain", at(node))
        self.assertEqual(node.figures("INFO", "everything")["available_items"], "0")
        self.says(0, "may be stopped", "drain", at(node))
        self.says(1, "no member", "drain", at(node), "--cancel")
        self.says(1, "drain it anyway with --force", "drain", at(self.nodes[2]))
        node.kill()
        self.assertNotIn(at(node), self.says(0, "16 safe", "status", at(self.nodes[0])))
        self.check(self.client())


class Alone(Operated):
    count = 1
    lines = ("cluster-partitions 16", "cluster-copies 1")

    def test_a_backup_is_taken_checked_and_restored(self):
        node, server = self.nodes[0], ("--server", cluster_test.SERVER)
        file = os.path.join(self.cluster.folder, "a backup")
        self.says(0, "^torc-admin: ", "backup", at(node), file)
        self.says(0, "is complete", "check", file, *server)
        node.call("FLUSHALL")
        self.says(0, "are restored", "restore", file, at(node), *server)
        self.check(self.client())
        self.says(0, "nodes", "plan", "--keys", "1e6", "--ops", "1e4")
        for command in ("backup", "restore", "import", "plan"):
            self.says(0, f"^usage: torc-admin {command} ", command, "--help")

    def test_status_takes_a_url_and_a_single_server(self):
        self.says(0, "16 safe", "status", f"redis://{at(self.nodes[0])}/0")
        self.assertNotIn("sesame", self.says(2, "only host and port", "status", f"redis://:sesame@{at(self.nodes[0])}"))
        self.says(2, "TLS has options", "status", f"rediss://{at(self.nodes[0])}")
        self.says(2, "names a database", "status", f"redis://{at(self.nodes[0])}/3")
        server = Server(cluster_test.SERVER)
        self.addCleanup(server.stop)
        self.link(server.port).call("SET", "k", "v")
        self.says(0, r"primary +0 +1 ", "status", at(server))
        self.says(1, "not a node of a cluster", "drain", at(server))
        self.link(server.port).call("REPLICAOF", "127.0.0.1", free_port())
        self.says(3, "no link to its primary", "status", at(server))

    def test_mistakes_are_named(self):
        node = self.nodes[0]
        self.says(2, "is not HOST:PORT", "status", "localhost")
        self.says(2, "is not HOST:PORT", "drain", "127.0.0.1:1,127.0.0.1:2")
        self.says(1, r"127.0.0.1:\d+: .*refused", "status", f"127.0.0.1:{free_port()}")
        self.says(1, "No such file.*absent.crt", "status", at(node), "--cacert", "absent.crt")
        self.says(1, "no other node", "drain", at(node))
        node.call("CONFIG", "SET", "requirepass", "open sesame")
        self.says(1, "NOAUTH.*TORC_PASSWORD", "status", at(node))
        self.says(1, "WRONGPASS", "status", at(node), TORC_PASSWORD="other")
        self.says(0, r"well +16384 .* yes", "status", at(node), TORC_PASSWORD="open sesame")
        self.says(0, "bytes of data", "backup", at(node), self.cluster.folder, TORC_PASSWORD="open sesame")
        server = Server(cluster_test.SERVER)
        self.addCleanup(server.stop)
        self.says(1, f"WRONGPASS.*TORC_TO_PASSWORD.*{at(node)}", "import", at(server), at(node), TORC_TO_PASSWORD="other")
        self.says(1, f"NOAUTH.*TORC_FROM_PASSWORD.*{at(node)}", "import", at(node), at(server), TORC_PASSWORD="open sesame")
        password_file = os.path.join(self.cluster.folder, "password")
        with open(password_file, "wb") as file:
            file.write(b"\xe4\n")
        self.says(1, "WRONGPASS", "status", at(node), "--password-file", password_file)
        self.says(1, "password is no file of certificates", "status", at(node), "--cacert", password_file)
        self.link(server.port).call("CONFIG", "SET", "requirepass", b"\xe4")
        self.says(0, "primary", "status", at(server), "--password-file", password_file)
        for option in ("--memory", "--network"):
            self.says(2, f"{option} is 64 .*give a unit", "plan", "--keys", "1e6", "--ops", "1", option, "64")

    def test_an_authority_is_taken_as_the_server_takes_it(self):
        files, port = Certificates(), free_port()
        self.addCleanup(shutil.rmtree, files.folder)
        server = Server(cluster_test.SERVER)
        self.addCleanup(server.stop)
        self.link(server.port).call("CONFIG", "SET", "tls-cert-file", files["server.crt"], "tls-key-file", files["server.key"],
                                    "tls-auth-clients", "no", "tls-port", port)
        # The default of Python 3.13, for those before it.
        with open(files["sitecustomize.py"], "w", encoding="ascii") as file:
            file.write(STRICT_BY_DEFAULT)
        self.says(0, "primary", "status", f"127.0.0.1:{port}", "--cacert", files["ca.crt"], PYTHONPATH=files.folder)
        self.says(1, "verify failed", "status", f"127.0.0.1:{port}", "--cacert", files["other.crt"])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    side_by_side.main()

#!/usr/bin/env python3
"""A user's key patterns hold on every port of a cluster, for every command that COMMAND DOCS lists with a key: directly, in a
transaction and through a script. test/features/acl/key_checks_test.cc shows the same of one engine, with more calls.

key_access_test.py --server PATH [unittest's arguments]
"""
import base64
import http.client
import json
import os
import random
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client, ReplyError  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

SERVER = "torc-server"
HIDDEN = "classified"  # in the values of keys that the user may not read
FILLERS = {"string": "SET KEY VALUE", "list": "RPUSH KEY VALUE 1", "set": "SADD KEY VALUE 1", "hash": "HSET KEY a VALUE",
           "sorted-set": "ZADD KEY 1 VALUE", "stream": "XADD KEY 1-1 a VALUE", "json": 'JSON.SET KEY $ "VALUE"',
           "geo": "GEOADD KEY 1 1 VALUE", "array": "ARSET KEY 0 VALUE", "hyperloglog": "PFADD KEY VALUE"}
LOGIN = {"Authorization": "Basic " + base64.b64encode(b"u:pw").decode()}


def fields(pairs):
    return dict(zip((name.decode() for name in pairs[::2]), pairs[1::2]))


def documented(docs):
    """The words that name each command, its group and its arguments."""
    for name, pairs in fields(docs).items():
        doc = fields(pairs)
        yield name.split("|"), doc["group"].decode(), doc.get("arguments", [])
        yield from documented(doc.get("subcommands", []))


def words_for(arguments, rng):
    """A call by the syntax, with None for each key. Every count is 2, and so is every repetition."""
    for argument in map(fields, arguments):
        flags, kind = argument.get("flags", []), argument["type"].decode()
        counted = kind == "key" and "multiple" in flags
        if "optional" in flags and not counted and rng.random() < 0.7:
            continue
        for i in range(2 if "multiple" in flags else 1):
            if "token" in argument and (i == 0 or "multiple_token" in flags):
                yield argument["token"].decode()
            if kind == "key" or argument["name"] in (b"destination", b"key2"):
                yield None
            elif kind in ("oneof", "block"):
                yield from words_for([rng.choice(argument["arguments"])] if kind == "oneof" else argument["arguments"], rng)
            elif kind != "pure-token":
                yield "2" if argument["name"].startswith(b"num") else "0.01" if argument["name"] == b"timeout" else "1"


class KeyAccess(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        lines = ("cluster-partitions 8", "cluster-forward yes", "user u on >pw ~ok:* %R~ro:* +@all")
        cls.cluster = StandaloneCluster(SERVER, lines=lines, threads=(2, 1, 1))
        cls.addClassCleanup(cls.cluster.stop)
        cls.node, cls.http_port = cls.cluster.nodes[0], free_port()
        cls.node.options += ["--http-port", str(cls.http_port)]
        cls.cluster.start_placed()

    def setUp(self):
        self.admin = self.link(self.node.standalone_port)
        self.guarded = []
        self.admin.call("FLUSHALL")
        for group, line in FILLERS.items():
            for prefix in ("ok", "ro", "no"):
                for key in (f"{prefix}:{group}", f"{prefix}:{{{group}}}"):
                    self.admin.call(*line.replace("KEY", key).replace("VALUE", HIDDEN if prefix == "no" else "1").split())
                    self.guarded += [key] if prefix != "ok" else []
        self.before = self.guarded_values()

    def tearDown(self):
        self.assertEqual(self.guarded_values(), self.before)

    def guarded_values(self):
        names = sorted(self.admin.call("KEYS", "[rn]o:*"))
        return names, [(self.admin.call("DUMP", key), self.admin.call("PTTL", key)) for key in self.guarded]

    def link(self, port, *login):
        client = Client(port, 60)
        self.addCleanup(client.close)
        if login:
            client.call("AUTH", *login)
        return client

    def replies(self, user, words):
        """To the call by itself, in a transaction, and from a script."""
        script = ["EVAL", "return redis.pcall(unpack(ARGV))", 0, *words]
        user.send(words, ["MULTI"], words, ["EXEC"], script)
        alone, _, queued, executed, scripted = (user.read_item() for _ in range(5))
        self.assertNotIn(HIDDEN, str((alone, executed, scripted)), words)
        return alone, queued, scripted

    def check_all_commands(self, port, key_form):
        user, rng, count = self.link(port, "u", "pw"), random.Random(1), 0
        for name, group, arguments in documented(self.admin.call("COMMAND", "DOCS")):
            # MIGRATE would connect to a host. Channels and QUORUM's key only route a command.
            if name == ["migrate"] or group in ("pubsub", "cluster") or "key_spec_index" not in str(arguments):
                continue
            arity = self.admin.call("COMMAND", "INFO", "|".join(name))[0][1]
            calls = ([*name, *words_for(arguments, rng)] for _ in range(100))
            template = next(call for call in calls if len(call) >= abs(arity))
            kind = group if group in FILLERS else "string"
            for position in (i for i, word in enumerate(template) if word is None):
                count += 1
                words = [key_form % ("ok", kind) if word is None else word for word in template]
                words[position] = key_form % ("no", kind)
                alone, queued, scripted = self.replies(user, words)
                self.assertRegex(str(alone), "^NOPERM", words)
                self.assertRegex(str(queued), "^NOPERM|not allowed inside", words)
                self.assertIsInstance(scripted, ReplyError, words)
                words[position] = key_form % ("ro", kind)
                if "BLOCK" not in words and name[0] not in ("pfcount", "pfdebug"):  # as in Redis, a reader may update a cache
                    self.replies(user, words)  # tearDown sees if it writes
        self.assertGreater(count, 350)

    def test_the_standalone_port_with_keys_of_several_slots(self):
        self.check_all_commands(self.node.standalone_port, "%s:%s")

    def test_commands_that_are_forwarded(self):
        self.check_all_commands(self.node.port, "%s:{%s}")

    def test_keys_that_no_key_argument_names(self):
        self.admin.call("RPUSH", "ok:names", "string")
        self.admin.call("FT.CREATE", "all", "SCHEMA", "a", "TAG")
        self.admin.call("FT.CREATE", "mine", "PREFIX", 1, "ok:", "SCHEMA", "a", "TAG")
        self.admin.call("FT.CREATE", "read", "PREFIX", 1, "ro:", "SCHEMA", "a", "TAG")
        self.assertIn(HIDDEN, str(self.admin.call("FT.SEARCH", "all", "*")))
        for port in (self.node.standalone_port, self.node.port):
            user = self.link(port, "u", "pw")
            for line in ("SORT ok:names BY nosort GET no:*", "SORT_RO ok:names BY no:* GET no:{*}", "FT.SEARCH all *",
                         "FT.AGGREGATE all * LOAD *", "FT.PROFILE all SEARCH QUERY *", "FT.TAGVALS all a",
                         "FT.GET mine no:hash", "FT.MGET mine ok:hash no:hash", "FT.DEL mine ro:hash DD",
                         "FT.DROPINDEX read DD", "FT.DROPINDEX all DD", "FT.CREATE new PREFIX 1 no: SCHEMA a TAG",
                         "FT.SEARCH new *", "QUORUM ok:{string} R 1 GET no:{string}", "QUORUM ok:{string} W 1 DEL ro:{string}"):
                self.replies(user, line.split())

    def request(self, method, path, **headers):
        link = http.client.HTTPConnection("127.0.0.1", self.http_port, timeout=60)
        self.addCleanup(link.close)
        link.request(method, path, body=b"new" if method == "PUT" else None,
                     headers={**LOGIN, **{name.replace("_", "-"): value for name, value in headers.items()}})
        reply = link.getresponse()
        return reply.status, reply.read()

    def test_the_http_port(self):
        etag = '"%s"' % self.admin.call("DIGEST", "ro:string").decode()
        for headers in ({}, {"If_Match": "*"}, {"If_Match": etag}):
            for query in ("", "?read-copies=1"):
                for key in ("no:string", "%6eo%3astring", "no:absent", "no:list"):
                    for method in ("GET", "HEAD"):
                        self.assertEqual(self.request(method, f"/v1/keys/{key}{query}", **headers)[0], 403, key)
            for key in ("no:string", "ro:string", "ro:absent"):
                for method in ("PUT", "DELETE"):
                    self.assertEqual(self.request(method, f"/v1/keys/{key}", **headers)[0], 403, (method, key, headers))
        self.assertEqual(self.request("GET", "/v1/keys/ro:string"), (200, b"1"))
        self.assertEqual(self.request("PUT", "/v1/keys/ok:string")[0], 204)
        _, batch = self.request("GET", "/v1/keys?key=ok:string&key=no:string&key=ro:string&key=no:absent")
        self.assertEqual([each["status"] for each in json.loads(batch)], [200, 403, 200, 403])


if __name__ == "__main__":
    for server in take_flags(sys.argv, "--server"):
        SERVER = os.path.abspath(server)
    unittest.main(verbosity=2, warnings="ignore")

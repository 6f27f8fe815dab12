#!/usr/bin/env python3
"""Scripts over several slots that make many dependent calls, or compute for long: they wait on a stack of their own.

long_scripts_test.py --server PATH [unittest's arguments]
"""
import os
import signal
import sys
import unittest

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "cluster"))
import cluster_test  # noqa: E402
from server_under_test import take_flags  # noqa: E402
from shortcuts_test import Shortcuts  # noqa: E402

# No reply can be guessed, and both lists change with every call.
MOVE_ALL = """local moved = 0
for element in function() return redis.call('LPOP', 'from') or nil end do
  moved = redis.call('RPUSH', 'to', element)
end
return moved"""
COMPUTE = """redis.call('SET', 'a', 1)
local n = 0
for i = 1, tonumber(ARGV[1]) do n = n + 1 end
return redis.call('INCRBY', 'b', n)"""


class LongScripts(Shortcuts):
    def fill(self, count):
        elements = [b"element %d" % i for i in range(count)]
        self.links[0].call("RPUSH", "from", *elements)
        return elements

    def start_endless(self):
        """Returns its connection, once it has the lock on a key."""
        runner = self.link(self.nodes[1].standalone_port)
        runner.socket.settimeout(60)
        runner.send(("EVAL", COMPUTE, 0, 1e18))
        self.until(lambda: b"wait=transaction" in self.nodes[1].call("CLIENT", "LIST"), 30)
        return runner

    def test_dependent_calls_are_not_replayed_for_each_reply(self):
        elements = self.fill(600)
        # Restarts would repeat this work 360,000 times, which outlasts the script's ten seconds.
        working = MOVE_ALL.replace("  moved =", "  for _ = 1, 20000 do end moved =")
        self.assertEqual(self.links[0].call("EVAL", working, 0), len(elements))
        self.assertEqual(self.pipeline(self.links[1], [("LRANGE", "to", 0, -1), ("EXISTS", "from")]), [elements, 0])

    def test_it_sees_its_own_writes_in_commands_over_the_whole_database(self):
        self.fill(200)
        rest = ("return {redis.call('DBSIZE'), redis.call('KEYS', '*'), redis.call('SWAPDB', 0, 1), redis.call('LLEN', 'to'), "
                "redis.call('SELECT', 1), redis.call('LLEN', 'to'), redis.call('FLUSHALL'), redis.call('LLEN', 'to')}")
        self.assertEqual(self.links[2].call("EVAL", MOVE_ALL.replace("return moved", rest), 0),
                         [1, [b"to"], "OK", 0, "OK", 200, "OK", 0])

    def test_more_of_them_than_there_are_stacks_all_end(self):
        walk = "local at, n = 'k0', 0 while at do at = redis.call('GET', at) n = n + 1 end return n"
        self.links[0].call("MSET", *(word for i in range(70) for word in (f"k{i}", f"k{i + 1}")))
        links = [self.link(min(self.nodes, key=lambda node: node.threads).standalone_port) for _ in range(40)]
        for link in links:
            link.socket.settimeout(60)
            link.send(("EVAL_RO", walk, 0))
        self.assertEqual([link.read() for link in links], [71] * len(links))

    def test_its_node_serves_others_while_it_computes_and_its_script_is_flushed(self):
        runner = self.start_endless()
        for count in range(1, 20):
            self.assertEqual(self.links[1].call("INCR", "other"), count)
        self.assertEqual(self.links[1].call("SCRIPT", "FLUSH"), "OK")
        self.assertIn(b"wait=transaction", self.nodes[1].call("CLIENT", "LIST"))
        self.assertIn("stopped after 5 seconds", str(runner.read_item()))
        self.assertEqual(self.links[0].call("EXISTS", "a", "b"), 0)

    def test_one_that_computes_for_a_while_runs_once(self):
        self.assertEqual(self.links[1].call("EVAL", COMPUTE, 0, 20_000_000), 20_000_000)
        self.assertEqual(self.links[0].call("MGET", "a", "b"), [b"1", b"20000000"])

    def test_it_ends_without_effect_when_its_client_is_killed_or_its_node_stops(self):
        self.start_endless()
        self.assertEqual(self.links[1].call("CLIENT", "KILL", "LADDR", f"127.0.0.1:{self.nodes[1].standalone_port}"), 1)
        self.assertEqual(self.links[0].call("MSETNX", "a", 2, "b", 2), 1)
        self.until(lambda: b"wait=transaction" not in self.nodes[1].call("CLIENT", "LIST"))
        self.start_endless()
        process = self.nodes[1].process
        self.nodes[1].kill(signal.SIGTERM)
        self.assertEqual(process.returncode, 0, self.nodes[1].log())
        self.assertEqual(self.links[0].call("MGET", "a", "b"), [b"2", b"2"])


if __name__ == "__main__":
    cluster_test.SERVER = os.path.abspath((take_flags(sys.argv, "--server") or [cluster_test.SERVER])[0])
    unittest.main(verbosity=2)

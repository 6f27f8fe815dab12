#!/usr/bin/env python3
"""The page says only what it knows: to a user with few rights, of a server in trouble, and once it hears nothing.

    /usr/bin/python3 page_facts_test.py --server PATH [unittest's arguments]
"""
import contextlib
import itertools
import os
import re
import signal

from page_case import PageCase, main

from cluster_under_test import ReplyError
from read_through import Application, Request, zipf

WATCHER = ("watcher", "on", ">pass", "+info")
NOT_FOR_YOU = "You may not see this"


def popular(count: int, seed: int) -> list[Request]:
    """30 MB in all."""
    return [(b"page:%d" % rank, 5000, 0) for rank in itertools.islice(zipf(6000, 0.5, seed), count)]


def read_through(port: int, requests: list[Request]) -> None:
    """A node that loses a lead with a write in flight closes the connection."""
    with contextlib.suppress(ConnectionError), contextlib.closing(Application(port)) as application:
        application.run(requests)


class Login(PageCase):
    def test_a_wrong_password_is_called_wrong(self) -> None:
        self.start("--requirepass", "s\u00e9cret")
        self.open()
        self.wait_text("#state", "Not logged in")
        self.assertEqual(self.text("#login-error"), "")
        self.log_in("", "guess")
        self.wait_text("#login-error", "password is wrong")
        self.assertEqual(self.card("Operations"), "")
        self.log_in("", "s\u00e9cret")
        self.wait_text("#state", "Healthy")
        self.assertNotIn("Password", self.text("main"))
        self.click("#user")
        self.wait_text("#state", "Not logged in")

    def test_a_user_who_may_see_nothing_is_told_so_and_another_logs_in(self) -> None:
        self.start("--requirepass", "secret", "--user", "app", "on", ">pass", "+get", "--user", *WATCHER)
        self.open()
        self.log_in("app", "pass")
        self.wait_text("#login-error", "it needs +info")
        self.log_in("watcher", "pass")
        self.wait_text("#state", "Healthy")

    def test_a_password_that_is_changed_ends_the_login(self) -> None:
        link = self.link(self.start("--user", *WATCHER).port)
        self.open()
        self.wait_text("#state", "Healthy")
        self.click("#user")
        self.log_in("watcher", "pass")
        self.wait_card("Slow log", NOT_FOR_YOU)
        link.call("ACL", "SETUSER", "watcher", "resetpass", ">other")
        link.call("CLIENT", "KILL", "USER", "watcher")
        self.wait_text("#login-error", "password is wrong")
        self.assertIn("figures below are old", self.text("#notices"))


class RestrictedUser(PageCase):
    def open_as_watcher(self) -> None:
        self.open()
        self.click("#user")
        self.log_in("watcher", "pass")
        self.wait_text("#user", "Log out")

    def test_a_cluster_that_is_down_is_not_called_healthy(self) -> None:
        cluster = self.start_cluster("user " + " ".join(WATCHER))
        self.open_as_watcher()
        for node in cluster.nodes[1:]:
            node.kill()
        self.wait_text("#state", "Health not known")
        self.assertIn("cluster node", self.text("#about"))
        for selector in ("#notices", "#cluster"):
            self.assertIn(NOT_FOR_YOU, self.text(selector))
        self.assertNotRegex(self.text("body"), "Healthy|single server|No replicas|online")

    def test_what_is_withheld_is_not_shown_as_empty(self) -> None:
        link = self.link(self.start("--user", *WATCHER).port)
        link.call("SET", "user:1", "a")
        self.open_as_watcher()
        for title in ("Prefixes", "Busiest clients", "Hit ratio, keys and memory", "Hit ratio with more or less memory",
                      "Slow log", "Hot keys", "Latency"):
            self.wait_card(title, NOT_FOR_YOU)
        # Now the command is allowed, but not the keys.
        link.call("ACL", "SETUSER", "watcher", "+pool|stats", "+pool|prefixes")
        self.wait_card("Prefixes", "right to read the keys")
        self.assertNotIn("No keys", self.text("body"))

    def test_polling_is_no_error_of_a_client(self) -> None:
        for port in (lambda: self.start("--threads", "2", "--user", *WATCHER).port,
                     lambda: self.start_cluster("user " + " ".join(WATCHER)).nodes[0].port):
            link = self.link(port())
            link.call("CONFIG", "RESETSTAT")
            self.open()
            self.wait_card("Prefixes", "No keys")
            self.open_as_watcher()
            self.wait_card("Prefixes", NOT_FOR_YOU)
            self.wait_card("Commands", "None in the last")
            self.assertIn("None since", self.card("Errors that clients got"))
            self.assertIn(b"total_error_replies:0\r\n", link.call("INFO", "stats"))
            self.assertEqual(link.call("ACL", "LOG"), [])


class Causes(PageCase):
    def share_of(self, cause: str) -> float:
        found = re.search(cause + r" ([\d.]+)%", self.text("#causes"))
        return float(found[1]) if found else 0

    def test_a_full_cluster_refuses_writes_and_more_memory_would_help(self) -> None:
        cluster = self.start_cluster("maxmemory 16mb", "maxmemory-policy noeviction", "cluster-durability none")
        port = cluster.nodes[0].standalone_port
        read_through(port, popular(20_000, 1))
        self.link(port).call("CONFIG", "RESETSTAT")
        read_through(port, popular(10_000, 2))
        self.open()
        self.wait_text("#curve-note", "Writes were refused")
        self.assertGreater(self.share_of("write refused"), 50)
        cured = re.search(r"more memory cures\s+(\d+)", self.text("#totals"))
        self.assertGreater(int(cured[1]) if cured else 0, 50)
        curve = self.browser.execute_script("return document.querySelector('#curve').getAttribute('aria-label')")
        _, _, present, twice, *_ = map(float, re.findall(r"([\d.]+)%", curve))
        self.assertGreater(twice, present + 10)
        seeds = itertools.count(3)

        def is_refusing() -> bool:
            read_through(port, popular(200, next(seeds)))
            return bool(re.search("Writes have been refused.*More memory would help", self.text("#notices")))
        self.wait("no refused writes are named", is_refusing)

    def test_a_restart_deletes_nothing(self) -> None:
        cluster = self.start_cluster("maxmemory 20mb", "maxmemory-policy allkeys-lru", "cluster-durability none")
        port = cluster.nodes[0].standalone_port
        read_through(port, popular(20_000, 1))
        cluster.nodes[2].kill()
        cluster.wait_ok()
        cluster.nodes[2].start()
        cluster.wait_placed()
        self.link(port).call("CONFIG", "RESETSTAT")
        read_through(port, popular(10_000, 2))
        self.open()
        self.wait_text("#causes", "evicted")
        self.assertNotIn("deleted", self.text("#causes"))
        self.assertLess(self.share_of("first use"), 25)


class Layout(PageCase):
    def test_long_names_stay_within_their_cards(self) -> None:
        name = "W" * 200
        link = self.link(self.start("--slowlog-log-slower-than", "0", "--maxmemory", "64mb",
                                    "--pool", name[:64], "prefix", "W", "max", "1mb", "policy", "noeviction").port)
        for command in (("CLIENT", "SETNAME", name), ("ACL", "SETUSER", name, "on", "nopass", "+@all", "~*"), ("AUTH", name, "x"),
                        ("HOTKEYS", "START", "METRICS", 1, "SIZE"), ("SET", name + ":1", "x" * 1_000_000)):
            link.call(*command)
        self.addCleanup(self.browser.execute_cdp_cmd, "Emulation.clearDeviceMetricsOverride", {})
        for width in (1200, 760, 360):
            self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                         {"width": width, "height": 800, "deviceScaleFactor": 1, "mobile": False})
            self.open()

            def is_named_everywhere() -> bool:
                link.call("GET", name)
                cards = map(self.card, ("Pools", "Busiest clients", "Users", "Slow log", "Largest keys"))
                return all(name[:40] in text for text in (self.text("#notices"), *cards))
            self.wait("the name is missing", is_named_everywhere)
            self.assertEqual(self.browser.execute_script(
                "return [document.documentElement, ...document.querySelectorAll('.card, #notices li')]"
                ".filter(box => box.scrollWidth > box.clientWidth).map(box => box.innerText.slice(0, 30))"), [], width)


class Nodes(PageCase):
    def old_cards(self) -> list[bool]:
        """For each card, whether it is faded and says when its figures are from."""
        return list(self.browser.execute_script(
            "return [...document.querySelectorAll('section .card:has(*)')].filter(card => card.checkVisibility())"
            ".map(card => /^\"Old: as of \\d\\d:/.test(getComputedStyle(card, '::before').content) &&"
            "getComputedStyle(card.firstElementChild).opacity < .5)"))

    def test_all_figures_are_plainly_old_while_the_node_is_silent(self) -> None:
        node = self.start_cluster().nodes[0]
        self.open()
        self.wait_card("Prefixes", "No keys")
        self.wait("figures seem old", lambda: not any(self.old_cards()))
        node.kill()
        self.wait_text("#state", "No answer")
        self.assertRegex(self.text("#notices"), r"All figures below are old: they are from \d\d:\d\d:\d\d")
        self.assertEqual(set(self.old_cards()), {True})
        self.assertNotRegex(self.text("body"), r"no reads|no commands|, up \d")
        node.start()
        self.wait("figures stay old", lambda: not any(self.old_cards()))

    def test_so_are_those_of_a_server_that_hangs(self) -> None:
        server = self.start()
        self.open()
        self.wait_text("#state", "Healthy")
        os.kill(server.process.pid, signal.SIGSTOP)
        self.addCleanup(os.kill, server.process.pid, signal.SIGCONT)
        self.wait("figures seem new", lambda: set(self.old_cards()) == {True})

    def test_a_node_that_restarts_without_a_disk_has_one_row(self) -> None:
        """Its old id is a member until its copies are rebuilt, which takes minutes here."""
        cluster = self.start_cluster("cluster-durability none")
        read_through(cluster.nodes[0].standalone_port, popular(2000, 1))
        for node in cluster.nodes:
            node.call("CONFIG", "SET", "cluster-move-rate", "10kb")
        self.open()
        self.wait("not all nodes are online", lambda: self.text("#nodes").count("online") == 3)
        rows = [row[:2] for row in self.rows("#nodes")]
        cluster.nodes[2].kill()
        self.wait_text("#nodes", "down")
        cluster.nodes[2].start()
        self.wait_text("#notices", "has restarted without its data")
        self.assertEqual(len(cluster.nodes[0].call("CLUSTER", "SHARDS")), 4)
        self.wait("not the same three rows", lambda: [row[:2] for row in self.rows("#nodes")] == rows)
        self.wait_text("#workload-title", "on 3 nodes")


class Figures(PageCase):
    def test_failures_are_those_of_a_stated_period(self) -> None:
        link = self.link(self.start().port)
        link.call("SET", "text", "a")

        def fail(times: int) -> None:
            for _ in range(times):
                self.assertRaises(ReplyError, link.call, "INCR", "text")
        fail(100)
        self.open()
        self.wait_card("Commands", "None in the last")
        fail(3)
        self.wait("not three failures", lambda: [row[::4] for row in self.rows("[aria-label=Commands]")] == [["incr", "3"]])
        self.assertRegex(self.card("Commands"), r"In the last (\d+ s|minute)\.")
        self.assertEqual(self.rows("[aria-label='Errors that clients got']"), [["ERR", "3", "103"]])

    def test_every_busy_client_is_listed_or_counted(self) -> None:
        port = self.start().port
        links = [self.link(port) for _ in range(120)]
        for number, link in enumerate(links):
            link.call("CLIENT", "SETNAME", f"app-{number}")
        self.open()

        def work() -> str:
            for link in links:
                link.call("GET", "key")
                link.call("CLIENT", "ID")  # as monitoring might send it
            return self.card("Busiest clients")
        self.wait("the rest is not counted", lambda: "and 112 more" in work())
        self.click("[aria-label='Busiest clients'] + button")
        self.wait("not all are listed", lambda: len(set(re.findall(r"app-\d+", work()))) == 120)

    def test_memory_is_told_by_its_use(self) -> None:
        cluster = self.start_cluster("cluster-durability none")
        read_through(cluster.nodes[0].standalone_port, [(b"page:%d" % number, 5000, 0) for number in range(3000)])
        self.open()
        self.wait("the cluster's memory has no parts",
                  lambda: re.search(r"keys 1[45](\.\d)? MiB, copies (29|30)(\.\d)? MiB, all else \d", self.text("#totals")))
        uses = dict((name, size) for name, size in self.rows("[aria-label='What the memory is used for']"))
        own, copies = (float(uses[name].removesuffix(" MiB")) for name in ("Keys and values", "Copies of other nodes' keys"))
        self.assertAlmostEqual(own + copies, 14.8, delta=0.5)
        self.assertIn("All else", uses)


if __name__ == "__main__":
    main()

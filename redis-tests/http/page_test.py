#!/usr/bin/env python3
"""The page of the HTTP port in a headless Chromium.

    /usr/bin/python3 page_test.py --server PATH [unittest's arguments]
"""
import http.server
import os
import re
import subprocess
import threading

from page_case import PageCase, main
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys

from cluster_under_test import Client, Cluster, ClusterClient
from free_ports import free_port
from read_through import Application

MARKUP = "<img/src=x/onerror=document.title='run'>"
# What a page of somebody else may try; it says what it got.
OTHER_PAGE = """<!doctype html><title>…</title><script>
const url = "http://127.0.0.1:PORT/v1/status";
const tries = [
  fetch(url, {credentials: "include"}).then(reply => reply.text()),
  fetch(url, {mode: "no-cors", credentials: "include"}).then(reply => reply.text()),
  new Promise((done, failed) => {
    const script = Object.assign(document.createElement("script"), {src: url, onload: () => done("ran"), onerror: failed});
    document.head.append(script);
  }),
];
Promise.allSettled(tries).then(all => { document.title = "got:" + all.map(one => one.value || "").join(""); });
</script>"""


def fill_cache(port):
    """Half of the reads are hits."""
    application = Application(port)
    requests = [(b"large:%d" % number, 5000, 0) for number in range(500)]
    requests += [(b"<b>:%d" % number, 10, 0) for number in range(1000)]
    application.run(requests * 2)
    application.close()


class SingleServer(PageCase):
    def test_figures_are_there_and_names_are_text(self):
        server = self.start("--slowlog-log-slower-than", "0", "--threads", "2")
        client = Client(server.port)
        self.addCleanup(client.close)
        client.call("CLIENT", "SETNAME", MARKUP)
        client.call("HOTKEYS", "START", "METRICS", "1", "SIZE")
        client.call("SET", MARKUP, "x" * 5000)
        self.open()
        self.wait_text("#state", "Healthy")
        self.wait_text("#tables", MARKUP)
        for title in ("Shards", "Slow log", "Largest keys", "Replication", "Data"):
            self.assertIn(title, self.text("#tables"))

        def is_counting():
            client.call("GET", MARKUP)
            return "get" in self.text("[aria-label=Commands]") and "100%" in self.text("#charts :nth-child(2) > .now")
        self.wait("no reads are shown", is_counting)
        self.assertEqual(self.browser.execute_script("return document.querySelectorAll('main img').length"), 0)
        self.assertIn("Torc", self.browser.title)
        # A violated policy, a failed request or an error of the script would be in it.
        self.assertEqual(self.browser.get_log("browser"), [])
        self.check_keyboard()
        server.stop()
        self.wait_text("#notices", "does not answer")

    def check_keyboard(self):
        chart = self.browser.find_element(By.CSS_SELECTOR, "[role=slider]")
        chart.send_keys(Keys.HOME)
        self.assertRegex(chart.get_attribute("aria-valuetext"), r"^\d\d:\d\d:\d\d: ")
        chart.send_keys(Keys.ESCAPE)
        self.assertRegex(chart.get_attribute("aria-valuetext"), "^now: ")

    def test_a_pool_that_is_nearly_full_is_named(self):
        server = self.start("--pool", "jobs", "prefix", "job:", "max", "1mb", "--pool", "cache", "db", "1", "policy", "allkeys-lru")
        client = Client(server.port)
        self.addCleanup(client.close)
        self.open()
        self.wait("no pool is shown", lambda: re.search(r"jobs\s+noeviction.*\s1 MiB", self.text("[aria-label=Pools]"), re.S))
        self.assertEqual(self.text("#notices"), "")
        for number in range(1000):
            client.call("SET", f"job:{number}", "x" * 1000)
        self.wait_text("#notices", "The pool jobs is nearly full")
        self.assertEqual(self.browser.get_log("browser"), [])

    def test_the_curve_is_drawn_and_prefixes_sort(self):
        fill_cache(self.start("--maxmemory", "64mb", "--maxmemory-policy", "allkeys-s3fifo").port)
        self.open()
        self.wait_text("#curve", "you are here")
        self.assertIn("50%", self.text("#totals"))

        def prefixes():
            return [cell.text for cell in self.browser.find_elements(By.CSS_SELECTOR, "[aria-label=Prefixes] td:first-child")]
        self.assertEqual(prefixes(), ["large:*", "<b>:*"])
        self.browser.find_element(By.XPATH, "//table[@aria-label='Prefixes']//button[.='Keys']").send_keys(Keys.ENTER)
        self.assertEqual(prefixes(), ["<b>:*", "large:*"])
        self.browser.switch_to.active_element.send_keys(Keys.ENTER)
        self.assertEqual(prefixes(), ["large:*", "<b>:*"])
        self.assertEqual(self.browser.get_log("browser"), [])

    def test_it_fits_a_phone(self):
        pool = ("--pool", "pages", "prefix", "page:", "policy", "allkeys-s3fifo", "min", "10mb", "max", "100mb")
        fill_cache(self.start("--maxmemory", "1gb", *pool).port)
        self.browser.execute_cdp_cmd("Emulation.setDeviceMetricsOverride",
                                     {"width": 360, "height": 740, "deviceScaleFactor": 1, "mobile": True})
        self.addCleanup(self.browser.execute_cdp_cmd, "Emulation.clearDeviceMetricsOverride", {})
        self.open()
        self.wait_text("#curve", "you are here")
        self.assertLessEqual(self.browser.execute_script("return document.documentElement.scrollWidth"), 360)

    def test_a_user_logs_in_and_other_pages_read_nothing(self):
        self.start("--requirepass", "secret")
        self.open()
        self.assertNotIn("Healthy", self.text("body"))
        self.log_in("default", "secret")
        self.wait_text("#state", "Healthy")
        self.browser.get(f"http://default:secret@127.0.0.1:{self.port}/v1/status")  # the browser keeps this login
        self.assertIn("used_memory", self.browser.page_source)
        content = OTHER_PAGE.replace("PORT", str(self.port)).encode()

        class Other(http.server.BaseHTTPRequestHandler):
            def do_GET(self):
                self.send_response(200)
                self.send_header("Content-Type", "text/html; charset=utf-8")
                self.end_headers()
                self.wfile.write(content)

            def log_message(self, *_):
                pass

        other = http.server.ThreadingHTTPServer(("127.0.0.1", free_port()), Other)
        self.addCleanup(other.server_close)
        threading.Thread(target=other.serve_forever, daemon=True).start()
        self.addCleanup(other.shutdown)
        self.browser.get(f"http://127.0.0.1:{other.server_port}/")
        self.wait("the other page does not end", lambda: self.browser.title.startswith("got:"))
        self.assertEqual(self.browser.title, "got:")


class ClusterNode(PageCase):
    def test_a_node_that_is_lost_is_shown(self):
        self.port = free_port()
        cluster = Cluster(self.server, threads=(1,))
        self.addCleanup(cluster.stop)
        cluster.nodes[0].start("--http-port", str(self.port))
        for node in cluster.nodes[1:]:
            node.start()
        cluster.wait_up()
        cluster.wait_ok()
        self.open()
        self.wait_text("#ring", "all slots served")
        self.wait("not all nodes are online", lambda: self.text("#nodes").count("online") == 3)
        cluster.nodes[2].kill()
        self.wait_text("#nodes", "down")
        self.wait_text("#notices", f"127.0.0.1:{cluster.nodes[2].port} is")
        self.wait_text("#moves", "from")
        cluster.nodes[1].kill()
        self.wait_text("#notices", "no leader")

    def test_the_cache_is_that_of_all_nodes(self):
        cluster = self.start_cluster()
        fill_cache(cluster.nodes[1].standalone_port)
        self.open()
        self.wait_text("#workload-title", "on 3 nodes")
        self.assertIn("1,500", self.text("#totals"))
        cluster.nodes[2].kill()
        self.wait_text("#workload-title", "on 2 of 3 nodes")

    def test_the_demo_shows_two_carts_and_then_one(self):
        demo = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "utils", "demo", "cart")
        with subprocess.Popen([demo, "--server", self.server, "--page"], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True) as shop:
            self.addCleanup(shop.terminate)
            pages = [shop.stdout.readline().split()[1] for _ in "ABC"]

            def shows(page, *values):
                self.browser.get(page)
                cells = "table[aria-label='Watched keys'] td:last-child"
                self.wait(f"not {values}", lambda: self.browser.execute_script(
                    "return [...document.querySelectorAll(arguments[0])].map(cell => cell.textContent)", cells) == list(values))

            print(file=shop.stdin, flush=True)
            shows(pages[0], "1", "3", "6", "Monday")
            shows(pages[2], "(none)", "2", "(none)", "Friday")
            self.wait_text("#notices", "Available keys are served")
            print(file=shop.stdin, flush=True)
            for page in pages:
                shows(page, "(none)", "4", "6", "Friday")
            shop.communicate("\n\n", timeout=60)

    def test_a_move_is_shown_with_its_progress(self):
        self.port = free_port()
        cluster = Cluster(self.server, threads=(1,), lines=("cluster-move-rate 20kb",))
        self.addCleanup(cluster.stop)
        cluster.nodes[0].start("--http-port", str(self.port))
        for node in cluster.nodes[1:]:
            node.start()
        cluster.wait_ok()
        client = ClusterClient(node.port for node in cluster.nodes)
        self.addCleanup(client.close)
        for i in range(1000):
            client.call("SET", f"key{i}", os.urandom(5000))
        self.open()
        self.wait_text("#ring", "3 nodes")
        new_port = free_port()
        cluster.add().start("--http-port", str(new_port))
        self.wait_text("#copies", "to D")
        self.assertTrue(self.browser.find_elements(By.CSS_SELECTOR, "#ring .copy"))
        self.wait_text("#tasks", "left")
        self.assertRegex(self.text("#tasks"), r"Moving partitions led here\s+\d+%, .*B/s")
        self.port = new_port
        self.open()
        self.wait_text("#state", "Rebalancing")
        self.wait("no copies arrive from all three", lambda: self.text("#copies").count("copying") == 3)


if __name__ == "__main__":
    main()

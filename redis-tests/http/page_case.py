"""A test case with a headless Chromium, for the page of the HTTP port.

Needs Debian's packages chromium, chromium-driver and python3-selenium.
"""
import os
import shutil
import sys
import tempfile
import unittest
from collections.abc import Callable

from selenium import webdriver
from selenium.common.exceptions import TimeoutException
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.by import By
from selenium.webdriver.common.keys import Keys
from selenium.webdriver.support.ui import WebDriverWait

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from cluster_under_test import Client  # noqa: E402
from free_ports import free_port  # noqa: E402
from server_under_test import Server, take_flags  # noqa: E402
from standalone_cluster import StandaloneCluster  # noqa: E402

TIMEOUT_S = 60


def start_browser(folder: str) -> webdriver.Chrome:
    options = webdriver.ChromeOptions()
    options.binary_location = "/usr/bin/chromium"
    for flag in ("--headless", "--disable-gpu", "--disable-quic", "--no-first-run", "--disable-background-networking",
                 "--disable-component-update", "--disable-sync", f"--user-data-dir={folder}"):
        options.add_argument(flag)
    if hasattr(os, "geteuid") and os.geteuid() == 0:
        options.add_argument("--no-sandbox")
    options.set_capability("goog:loggingPrefs", {"browser": "ALL"})
    return webdriver.Chrome(service=Service("/usr/bin/chromedriver"), options=options)


class PageCase(unittest.TestCase):
    server = "torc-server"
    browser: webdriver.Chrome

    @classmethod
    def setUpClass(cls) -> None:
        folder = tempfile.mkdtemp(prefix="torc-page-")
        cls.addClassCleanup(shutil.rmtree, folder, ignore_errors=True)
        cls.browser = start_browser(folder)
        cls.addClassCleanup(cls.browser.quit)

    def start(self, *settings: str) -> Server:
        self.port = free_port()
        server = Server(self.server, "--http-port", str(self.port), *settings)
        self.addCleanup(server.stop)
        return server

    def start_cluster(self, *lines: str) -> StandaloneCluster:
        """The page is that of its first node."""
        self.port = free_port()
        cluster = StandaloneCluster(self.server, lines=("cluster-partitions 16", *lines), threads=(1, 2, 1))
        self.addCleanup(cluster.stop)
        cluster.nodes[0].options += ["--http-port", str(self.port)]
        cluster.start_placed()
        return cluster

    def link(self, port: int) -> Client:
        link = Client(port, TIMEOUT_S)
        self.addCleanup(link.close)
        return link

    def open(self) -> None:
        self.browser.get_log("browser")  # what there was before
        self.browser.get(f"http://127.0.0.1:{self.port}/")

    def log_in(self, user: str, password: str) -> None:
        """By the form, which must be open or about to open."""
        name = self.browser.find_element(By.ID, "login-user")
        self.wait("there is no form to log in", name.is_displayed)
        name.clear()
        name.send_keys(user, Keys.TAB)
        self.browser.switch_to.active_element.send_keys(password, Keys.ENTER)

    def click(self, selector: str) -> None:
        self.browser.execute_script("document.querySelector(arguments[0]).click()", selector)

    def text(self, selector: str) -> str:
        return str(self.browser.execute_script("const found = document.querySelector(arguments[0]);"
                                               "return found?.innerText ?? found?.textContent ?? ''", selector))

    def card(self, title: str) -> str:
        """The text of the card with this heading; empty if it is not shown."""
        return str(self.browser.execute_script(
            "return [...document.querySelectorAll('.card')].find(card => card.checkVisibility() &&"
            "card.querySelector('h3')?.textContent === arguments[0])?.innerText ?? ''", title))

    def rows(self, selector: str) -> list[list[str]]:
        """The cells of a table."""
        return list(self.browser.execute_script(
            "return [...document.querySelectorAll(arguments[0] + ' tbody tr')]"
            ".map(row => [...row.cells].map(cell => cell.textContent))", selector))

    def wait(self, what: str, condition: Callable[[], object]) -> None:
        try:
            WebDriverWait(self.browser, TIMEOUT_S, 0.2).until(lambda _: condition())
        except TimeoutException:
            self.fail(f"{what}; the page says: {self.text('body')}")

    def wait_text(self, selector: str, part: str) -> None:
        self.wait(f"no '{part}' in {selector}", lambda: part in self.text(selector))

    def wait_card(self, title: str, part: str) -> None:
        self.wait(f"no '{part}' in the card {title}", lambda: part in self.card(title))


def main() -> None:
    PageCase.server = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main()

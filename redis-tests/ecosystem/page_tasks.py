#!/usr/bin/env python3
"""An example of conf/manual/START.md, as its readers run it, with the server that listens at TORC_TEST_PORT.

page_tasks.py COMMAND [ARGUMENT]…   starts the example; {port} among the arguments is where it has to listen, and so is PORT.
Started by ecosystem_test.py. Only the standard library is used.
"""
import os
import subprocess
import sys
import time
import urllib.error
import urllib.request

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402

TIMEOUT_S = 60


def read(port, path):
    with urllib.request.urlopen(f"http://localhost:{port}{path}", timeout=10) as reply:
        return reply.read().decode().splitlines()


def first_page(process, port, path):
    """The example listens some time after it was started."""
    deadline = time.monotonic() + TIMEOUT_S
    while True:
        try:
            return read(port, path)
        except urllib.error.HTTPError:
            raise
        except OSError:
            assert process.poll() is None and time.monotonic() < deadline, "the example does not come up"
            time.sleep(0.02)  # one step of a bounded poll


def main():
    port, server = free_port(), Link(os.environ["TORC_TEST_PORT"])
    environment = dict(os.environ, PORT=str(port), REDIS_URL=f"redis://localhost:{os.environ['TORC_TEST_PORT']}")
    process = subprocess.Popen([word.replace("{port}", str(port)) for word in sys.argv[1:]], env=environment)
    try:
        page, readers = first_page(process, port, "/products/7")
        assert page.startswith("/products/7, made at "), page
        assert readers == "readers: 1", readers
        assert read(port, "/products/7") == [page, "readers: 2"], "the page comes from the cache"
        assert read(port, "/products/8")[1] == "readers: 1"
        assert 50 < server.ask("TTL", "page:/products/7") <= 60
        server.ask("DEL", "page:/products/7")
        assert read(port, "/products/7")[0] != page, "the page is made again once it is out of the cache"
    finally:
        process.terminate()
        process.wait(10)


if __name__ == "__main__":
    main()

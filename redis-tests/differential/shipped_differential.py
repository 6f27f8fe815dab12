#!/usr/bin/env python3
"""The differential test against a server, or three nodes, with a file of conf/.

shipped_differential.py --server PATH --file NAME --differential PATH [differential's flags, --peer among them]
"""
import argparse
import os
import subprocess
import sys

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from link import Link  # noqa: E402
from shipped import CLUSTER_FILES, shipped  # noqa: E402


def main():
    parser = argparse.ArgumentParser(description=__doc__, allow_abbrev=False)
    for name in ("--server", "--file", "--differential"):
        parser.add_argument(name, required=True)
    options, flags = parser.parse_known_args()
    if options.file in CLUSTER_FILES:
        flags += ["--no-encodings", "--clock-skew", "3"]
    server = shipped(os.path.abspath(options.server), options.file, "enable-debug-command yes")
    try:
        # The peer is asked for these too.
        link = Link(server.port)
        for name in ("maxmemory", "maxmemory-policy"):
            value = link.ask("CONFIG", "GET", name)[1].decode().replace("s3fifo", "lru")
            flags += ["--peer-arg", f"--{name}", "--peer-arg", value]
        return subprocess.run([options.differential, *flags, "--ours", str(server.port), "--no-places"], check=False).returncode
    finally:
        server.stop()


if __name__ == "__main__":
    sys.exit(main())

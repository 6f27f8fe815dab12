"""A server that has loaded a backup, for nobody else: it listens on a socket in a folder of its own."""
from __future__ import annotations

import os
import shutil
import subprocess
import time
from types import TracebackType

from backup.rdb_stream import BadBackup
from copying.link import Address, Link, ReplyError

ROOT = os.path.join(os.path.dirname(os.path.realpath(__file__)), "..", "..", "..")
POLL_S = 0.005
DATABASES = 10_000  # the most that a cluster can have
DAMAGED = "the backup is damaged or cut off, or of a newer version"


def find_server(wanted: str | None) -> str:
    built = os.path.join(ROOT, "build", "release", "src", "torc-server")
    for candidate in [wanted] if wanted else [built, "torc-server", "redis-server"]:
        if candidate is not None and (path := shutil.which(candidate)):
            return os.path.abspath(path)
    raise BadBackup("this takes a torc-server of its own, and there is none here; --server tells where")


def omissions_in(log: list[str]) -> list[str]:
    """What a server has not loaded, in its words."""
    return [line.split(" # ")[-1] for line in log if "is left out" in line]


class ScratchServer:
    """`folder`: with the files that it is to load; `options` say which."""

    def __init__(self, binary: str, folder: str, *options: str) -> None:
        self.folder = folder
        self.address = Address(os.path.join(folder, "socket"), 0)
        self.log = os.path.join(folder, "log")
        with open(self.log, "wb") as log:
            self.process = subprocess.Popen(
                [binary, "--port", "0", "--unixsocket", self.address.host, "--unixsocketperm", "700", "--dir", folder,
                 "--save", "", "--databases", str(DATABASES), *options],
                stdin=subprocess.DEVNULL, stdout=log, stderr=log, cwd=folder)

    def __enter__(self) -> ScratchServer:
        try:
            while not self._is_loaded():
                if self.process.poll() is not None:
                    raise BadBackup(f"{DAMAGED}: {self._reason()}")
                time.sleep(POLL_S)
        except BaseException:
            self.process.kill()
            self.process.wait()
            raise
        return self

    def __exit__(self, kind: type[BaseException] | None, error: BaseException | None, trace: TracebackType | None) -> None:
        self.process.kill()  # it has nothing to keep
        self.process.wait()

    def omissions(self) -> list[str]:
        return omissions_in(self._lines())

    def _lines(self) -> list[str]:
        with open(self.log, encoding="utf-8", errors="replace") as log:
            return log.read().splitlines()

    def _is_loaded(self) -> bool:
        try:
            link = Link(self.address)
            told = link.ask("INFO", "persistence")
            link.close()
            return b"\nloading:0" in told
        except (OSError, ReplyError):
            return False

    def _reason(self) -> str:
        lines = self._lines() or ["it says nothing"]
        fatal = [line for line in lines if "Fatal" in line or "rror" in line]
        return (fatal or lines)[-1].split(" # ")[-1]

"""What a cluster is for. The shipped files in conf/ decide what follows from that; nothing here repeats their lines."""
from __future__ import annotations

from dataclasses import dataclass
from pathlib import Path

from operating.node import Failure

FILES = {"cache": "cache.conf", "webapp": "webapp.conf", "data": "cluster.conf"}
# Directives that depend on the machine, so that the shipped files only have examples of them.
OF_THE_MACHINE = {"cluster-nodes", "bind", "port", "standalone-port", "http-port", "tls-cluster", "maxmemory", "dir"}
# The server's, for a file that does not name them.
DEFAULTS = {"cluster-copies": "3", "maxmemory-policy": "noeviction"}


@dataclass(frozen=True)
class Purpose:
    lines: list[list[str]]  # each directive: its name, and the rest of its line

    @staticmethod
    def read(path: Path) -> Purpose:
        lines = (line.strip() for line in path.read_text(encoding="utf-8").splitlines())
        return Purpose([line.split(maxsplit=1) for line in lines if line and not line.startswith("#")])

    @staticmethod
    def shipped(name: str) -> Purpose:
        programs = Path(__file__).resolve().parents[2]
        for path in (programs / "conf" / FILES[name], programs.parent / "conf" / FILES[name]):  # installed; in a checkout
            if path.is_file():
                return Purpose.read(path)
        raise Failure(f"{programs / 'conf' / FILES[name]} is missing: Torc is not fully installed")

    def value(self, directive: str) -> str:
        return {**DEFAULTS, **{line[0]: line[-1] for line in self.lines}}[directive]

    def offset(self, directive: str) -> int:
        """How far that port is above `port`."""
        given = self.value(directive)
        return int(given) if given.startswith("+") else int(given) - int(self.value("port"))

    def text(self, name: str) -> str:
        lines = [" ".join(line) for line in self.lines if line[0] not in OF_THE_MACHINE]
        return "\n".join([f"# The same on all nodes. These lines are from {FILES[name]}, which explains them.", *lines]) + "\n"

"""The folder that `torc-admin init` writes. The other commands take it in place of an address, a user and certificates.

    cluster.json                 what init was told
    ca.crt, ca.key               the authority; only init needs its key
    purpose.conf, secrets.conf   the lines that every machine gets
    app.url, USER.password       for clients
    machines/HOST/               what goes to that machine

The folders in machines/ are the list of nodes, so deleting one forgets that node.
"""
from __future__ import annotations

import json
from dataclasses import asdict, dataclass
from pathlib import Path

from copying.link import Address

OPERATOR = "operator"


@dataclass(frozen=True)
class Settings:
    purpose: str
    founders: list[str]  # the hosts of cluster-nodes, in its order
    names: list[str]  # by which clients may reach any node
    port: int
    standalone_port: int
    http_port: int
    memory_bytes: int | None  # of each machine


@dataclass(frozen=True)
class ClusterFolder:
    path: Path

    @property
    def settings_file(self) -> Path:
        return self.path / "cluster.json"

    @property
    def authority_certificate(self) -> Path:
        return self.path / "ca.crt"

    @property
    def authority_key(self) -> Path:
        return self.path / "ca.key"

    @property
    def url_file(self) -> Path:
        return self.path / "app.url"

    @property
    def machines(self) -> Path:
        return self.path / "machines"

    def password_file(self, user: str) -> Path:
        return self.path / f"{user}.password"

    def write_settings(self, settings: Settings) -> None:
        self.settings_file.write_text(json.dumps(asdict(settings), indent=2) + "\n", encoding="utf-8")

    def settings(self) -> Settings:
        try:
            return Settings(**json.loads(self.settings_file.read_text(encoding="utf-8")))
        except (FileNotFoundError, NotADirectoryError):
            raise OSError(f"{self.path} is no folder of torc-admin init: it has no {self.settings_file.name}") from None
        except (TypeError, ValueError) as error:
            raise OSError(f"{self.settings_file} is damaged: {error}") from None

    def hosts(self) -> list[str]:
        return sorted(machine.name for machine in self.machines.glob("[!.]*") if machine.is_dir())


class FolderNodes(list[Address]):
    """The addresses that a cluster's folder stands for, or the one that a machine's folder in it does."""

    def __init__(self, path: Path) -> None:
        whole = path.resolve()
        around = ClusterFolder(whole.parent.parent)
        is_machine = whole.parent == around.machines and around.settings_file.exists()
        self.folder = around if is_machine else ClusterFolder(path)
        port = self.folder.settings().port
        super().__init__(Address(host, port) for host in ([whole.name] if is_machine else self.folder.hosts()))
        if not self:
            raise OSError(f"{self.folder.machines} has no machine's folder")

"""The folder for one machine. Its files name the places that the Debian package's service uses, and `install` puts them there.

A node at a loopback address shares this machine with the others, so it runs from its folder instead.
"""
from __future__ import annotations

import re
import shutil
from pathlib import Path

from copying.cluster_folder import ClusterFolder, Settings
from copying.link import Address
from planning.model import Machine
from provisioning import certificates, files
from provisioning.hosts import is_loopback

PURPOSE_FILE, SECRETS_FILE = "purpose.conf", "secrets.conf"
SERVICE_FOLDER, SERVICE_DATA, SERVICE_LOG = Path("/etc/torc"), Path("/var/lib/torc"), Path("/var/log/torc/torc-server.log")
# In every certificate, for clients on the node's own machine and through an SSH tunnel.
LOCAL_NAMES = ["localhost", "127.0.0.1", "::1"]
RELOAD_S = 60


def sized(memory_bytes: float) -> Machine:
    return Machine(memory=memory_bytes, cores=0, network_bits=0)


def write(cluster: ClusterFolder, host: str, memory_bytes: int | None, peers: str, final_path: Path) -> None:
    """`peers`: the line by which the node finds the others. `final_path`: where `cluster` will be once it is complete."""
    settings = cluster.settings()
    home = ClusterFolder(final_path.resolve()).machines / host if is_loopback(host) else SERVICE_FOLDER
    with files.new_folder(cluster.machines / host) as folder:
        files.write(folder / "node.key", certificates.new_key())
        certify(cluster, [host, *settings.names], folder)
        for shared in (cluster.authority_certificate, cluster.path / PURPOSE_FILE, cluster.path / SECRETS_FILE):
            files.write(folder / shared.name, shared.read_text(encoding="utf-8"))
        files.write(folder / "tls.conf", _tls_text(home))
        files.write(folder / "torc.conf", _main_text(settings, host, memory_bytes, peers, home))
        if is_loopback(host):
            (folder / "data").mkdir()
        else:
            shutil.copyfile(Path(__file__).with_name("install.sh"), folder / "install.sh")


def certify(cluster: ClusterFolder, names: list[str], folder: Path) -> None:
    files.write(folder / "node.crt", certificates.issue(cluster, folder / "node.key", [*names, *LOCAL_NAMES]))


def peers_line(directive: str, hosts: list[str], port: int) -> str:
    return " ".join([directive, *(str(Address(host, port)) for host in hosts)])


def _main_text(settings: Settings, host: str, memory_bytes: int | None, peers: str, home: Path) -> str:
    lines = [f"# The node at {host}. Add your own lines at the end: a later line overrides an earlier one.",
             *(f"include {_quoted(home / name)}" for name in (PURPOSE_FILE, SECRETS_FILE, "tls.conf")),
             peers,
             f"cluster-announce-ip {host}",
             # The machine need not have the address itself: it may be behind NAT, or resolve its own name to 127.0.1.1.
             f"bind {host}" if is_loopback(host) else "bind * -::*",
             "port 0",
             f"tls-port {settings.port}",
             f"standalone-tls-port {settings.standalone_port}",
             f"http-port {settings.http_port}"]
    if memory_bytes is not None:
        lines.append(f"maxmemory {sized(memory_bytes).maxmemory_mb()}mb")
    lines += [f"dir {_quoted(home / 'data')}"] if is_loopback(host) else [f"dir {SERVICE_DATA}", f"logfile {SERVICE_LOG}"]
    return "\n".join(lines) + "\n"


def _tls_text(home: Path) -> str:
    return f"""\
# TLS on every port. Nodes show one another their certificates; clients log in by password.
tls-cluster yes
tls-http yes
tls-auth-clients no
tls-ca-cert-file {_quoted(home / "ca.crt")}
tls-cert-file {_quoted(home / "node.crt")}
tls-key-file {_quoted(home / "node.key")}
tls-auto-reload-interval {RELOAD_S}
"""


def _quoted(path: Path) -> str:
    text = str(path)
    if re.fullmatch(r"[\w/.:+-]+", text):
        return text
    return '"' + re.sub(r'["\\\x00-\x1f]', lambda found: f"\\x{ord(found[0]):02x}", text) + '"'

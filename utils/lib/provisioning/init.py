"""Writes all that a new cluster needs: for each machine a folder with its configuration, the cluster's secret and a certificate,
and passwords for the application, the operator and the monitor. It contacts no machine, and prints the commands that follow.

    torc-admin init 10.0.0.1 10.0.0.2 10.0.0.3 --for cache
    torc-admin init --add 10.0.0.4

--for cache     every key may be evicted; no disk, two copies
--for webapp    a web application's cache, which is evicted, beside its sessions and jobs, which are not
--for data      keys that must last; a log on disk, three copies

With 127.0.0.1 127.0.0.2 127.0.0.3 the nodes run on this machine, from their folders.
"""
from __future__ import annotations

import argparse
import os
from dataclasses import replace
from pathlib import Path

from copying.cluster_folder import ClusterFolder, Settings
from operating.node import Failure
from planning.model import SAFE_NODES_MIN, amount
from provisioning import certificates, files, hosts, machine, next_steps, users
from provisioning.purpose import FILES, Purpose

USUAL_FOLDER = "torc-cluster"
MEMORY_BYTES_MIN, MEMORY_BYTES_MAX = 64 * 2**20, 2**50
# The service may not open lower ports. From 32768 on Linux takes ports for outgoing connections, which could block the bus.
PORT_MIN, PORT_MAX = 1024, 32767 - next_steps.BUS_OFFSET


class Mistake(Exception):
    """In the arguments."""


def add_options(parser: argparse.ArgumentParser) -> None:
    parser.add_argument("hosts", nargs="*", type=hosts.parse, metavar="HOST",
                        help="the name or IP address at which the other nodes and the clients reach a machine")
    task = parser.add_mutually_exclusive_group(required=True)
    task.add_argument("--for", dest="purpose", choices=list(FILES), help="what the new cluster is for")
    task.add_argument("--add", action="store_true", help="writes folders for further nodes of a cluster")
    task.add_argument("--renew", action="store_true",
                      help=f"signs all nodes' certificates anew, for {certificates.NODE_YEARS} years")
    parser.add_argument("--folder", type=Path, default=Path(USUAL_FOLDER), help=f"the cluster's folder ({USUAL_FOLDER})")
    parser.add_argument("--memory", type=amount, metavar="BYTES",
                        help="of each machine, or what Torc may have of it, such as 16gb (all that the node finds)")
    parser.add_argument("--port", type=int, help="for cluster clients; the other ports follow it (as in the shipped files)")
    parser.add_argument("--name", type=hosts.parse, action="append", default=[], dest="names", metavar="HOST",
                        help="a further name in all certificates, such as a load balancer's; the URL has the first")


def run(options: argparse.Namespace) -> int:
    _check_options(options)
    cluster = ClusterFolder(options.folder)
    memory_bytes = None if options.memory is None else int(options.memory)
    if options.add:
        paragraphs = _add(cluster, options.hosts, memory_bytes)
    elif options.renew:
        paragraphs = _renew(cluster, options.names)
    else:
        purpose = Purpose.shipped(options.purpose)
        port = options.port or int(purpose.value("port"))
        paragraphs = _create(cluster, purpose, Settings(
            purpose=options.purpose, founders=options.hosts, names=options.names, memory_bytes=memory_bytes, port=port,
            standalone_port=port + purpose.offset("standalone-port"), http_port=port + purpose.offset("http-port")))
    print("\n\n".join(paragraphs))
    return 0


def _check_options(options: argparse.Namespace) -> None:
    if options.purpose and len(options.hosts) < SAFE_NODES_MIN:
        raise Mistake(f"a cluster needs {SAFE_NODES_MIN} hosts to survive the loss of one, not {len(options.hosts)}")
    if options.add and not options.hosts:
        raise Mistake("--add needs the new machine's host")
    if options.add and options.names:
        raise Mistake("--name is for all nodes: give it to --renew")
    if options.renew and (options.hosts or options.memory is not None):
        raise Mistake("--renew is for all nodes, and takes neither hosts nor --memory")
    if options.port is not None and not options.purpose:
        raise Mistake("--port is chosen when the cluster is created")
    if options.port is not None and not PORT_MIN <= options.port <= PORT_MAX:
        raise Mistake(f"--port is {PORT_MIN} to {PORT_MAX}: lower ones need root, and nodes also use the port "
                      f"{next_steps.BUS_OFFSET} above it, which must not be among those of outgoing connections")
    if options.memory is not None and options.memory < MEMORY_BYTES_MIN:
        raise Mistake(f"--memory is {options.memory:,.0f} bytes, and a node needs at least 64mb: give a unit, as in 16gb")
    if options.memory is not None and options.memory > MEMORY_BYTES_MAX:
        raise Mistake("--memory is more than any machine has")


def _check_hosts(cluster: ClusterFolder, named: list[str]) -> None:
    if twice := next((host for host in named if named.count(host) > 1), None):
        raise Mistake(f"{twice} is named twice: each node needs a host of its own, on this machine 127.0.0.1, 127.0.0.2, …")
    local = [host for host in named if hosts.is_loopback(host)]
    if local and len(local) < len(named):
        raise Mistake(f"other machines cannot reach {local[0]}: either all hosts are loopback addresses, or none is")
    if "localhost" in local:
        raise Mistake("localhost may be several addresses: write 127.0.0.1")
    if local and set("*?[") & set(str(cluster.path.resolve())):
        raise Mistake(f"the server would take {cluster.path.resolve()} for a pattern: choose a --folder without *, ? and [")


def _create(cluster: ClusterFolder, purpose: Purpose, settings: Settings) -> list[str]:
    _check_hosts(cluster, settings.founders)
    if os.path.lexists(cluster.path):
        raise Failure(f"{cluster.path} exists, and init overwrites nothing. --add gives its cluster a further node, "
                      "and --folder names another folder")
    peers = machine.peers_line("cluster-nodes", settings.founders, settings.port)
    with files.new_folder(cluster.path) as path:
        new = ClusterFolder(path)
        new.write_settings(settings)
        files.write(path / ".gitignore", "*\n", files.PUBLIC)
        files.write(path / machine.PURPOSE_FILE, purpose.text(settings.purpose), files.PUBLIC)
        files.write(path / machine.SECRETS_FILE, users.create(new))
        files.write(new.url_file, next_steps.application_url(new) + "\n")
        certificates.create_authority(new)
        new.machines.mkdir()
        for host in settings.founders:
            machine.write(new, host, settings.memory_bytes, peers, cluster.path)
    return [f"{cluster.path} has the cluster's keys and passwords. Keep it private, and keep a copy.",
            next_steps.what_fits(settings, purpose), next_steps.how_to_start(cluster, settings.founders),
            next_steps.how_to_connect(cluster, purpose)]


def _add(cluster: ClusterFolder, added: list[str], memory_bytes: int | None) -> list[str]:
    settings, known = cluster.settings(), cluster.hosts()
    if not known:
        raise Failure(f"{cluster.machines} has no machine's folder, so a new node would not know whom to join")
    if taken := next((host for host in added if os.path.lexists(cluster.machines / host)), None):
        raise Failure(f"{cluster.machines / taken} exists, and init overwrites nothing. A machine that replaces that one can "
                      "take the same folder")
    _check_hosts(cluster, [*known, *added])
    peers = machine.peers_line("cluster-join", known, settings.port)
    for host in added:
        machine.write(cluster, host, memory_bytes or settings.memory_bytes, peers, cluster.path)
    return [next_steps.how_to_start(cluster, added), "A new node joins the others, and gets its share of the keys by itself."]


def _renew(cluster: ClusterFolder, further_names: list[str]) -> list[str]:
    settings, known = cluster.settings(), cluster.hosts()
    if not known:
        raise Failure(f"{cluster.machines} has no machine's folder")
    settings = replace(settings, names=list(dict.fromkeys([*settings.names, *further_names])))
    for host in known:
        machine.certify(cluster, [host, *settings.names], cluster.machines / host)
    cluster.write_settings(settings)
    return [f"The certificates in {cluster.machines} are new.", next_steps.how_to_renew(cluster, known)]

"""What init tells the operator: what will fit, the commands that follow, and how clients connect."""
from __future__ import annotations

import shlex
from urllib.parse import quote

from copying.cluster_folder import ClusterFolder, Settings
from copying.link import Address
from planning.model import keys_that_fit, shown_bytes, string_bytes
from provisioning import machine, users
from provisioning.hosts import is_loopback
from provisioning.purpose import Purpose

BUS_OFFSET = 10000
COPY = "torc-init-copy"  # of a machine's folder, in the home folder there
WAIT_S = 60
EXAMPLE_MEMORY_BYTES = 8 * 2**30
EXAMPLE_KEY_BYTES, EXAMPLE_VALUE_BYTES = 20, (100, 1000)


def application_url(cluster: ClusterFolder) -> str:
    settings = cluster.settings()
    address = Address([*settings.names, *settings.founders][0], settings.standalone_port)
    return f"rediss://{users.APPLICATION}:{quote(users.password_of(cluster, users.APPLICATION), safe='')}@{address}/0"


def what_fits(settings: Settings, purpose: Purpose) -> str:
    sized = machine.sized(settings.memory_bytes or EXAMPLE_MEMORY_BYTES)
    copies, evicts = int(purpose.value("cluster-copies")), purpose.value("maxmemory-policy") != "noeviction"
    # A cache makes room for a lost node's copies by evicting. Other clusters must keep that room free.
    nodes_up = len(settings.founders) - (0 if evicts else 1)
    small, large = (_rounded_down(keys_that_fit(string_bytes(EXAMPLE_KEY_BYTES + size), copies, nodes_up, sized))
                    for size in EXAMPLE_VALUE_BYTES)
    if settings.memory_bytes:
        limit = f"Each node uses up to {sized.maxmemory_mb():,} MB of its machine's {shown_bytes(sized.memory)}. That holds"
    else:
        limit = ("Without --memory, each node uses up to three quarters of its machine's. "
                 f"Machines of {shown_bytes(sized.memory)} hold")
    beyond = "; beyond that, keys are evicted" if evicts else ", with room to lose a node"
    return (f"{limit}\nabout {small:,} values of {EXAMPLE_VALUE_BYTES[0]} bytes or {large:,} of {EXAMPLE_VALUE_BYTES[1]:,}, "
            f"in {copies} copies{beyond}.")


def how_to_start(cluster: ClusterFolder, hosts: list[str]) -> str:
    settings = cluster.settings()
    if is_loopback(hosts[0]):
        heading = "Start on this machine:"
        commands = [f"torc-server {shlex.quote(str(cluster.machines / host / 'torc.conf'))} &" for host in hosts]
    else:
        heading = (f"Open ports {settings.port} and {settings.port + BUS_OFFSET} between the machines, {settings.port} and "
                   f"{settings.standalone_port} to clients and to this machine, and {settings.http_port} to monitoring.\n"
                   "Install Torc's package on each machine. Then run:")
        commands = [_install_command(cluster, host) for host in hosts]
    # The others are safe without a new node, so only that one can tell whether it has joined.
    asked = cluster.path if hosts == settings.founders else cluster.machines / hosts[-1]
    return _block(heading, [*commands, f"torc-admin status {shlex.quote(str(asked))} --wait {WAIT_S}"])


def how_to_renew(cluster: ClusterFolder, hosts: list[str]) -> str:
    if is_loopback(hosts[0]):
        return f"The nodes load them within {machine.RELOAD_S} seconds."
    return _block(f"Each node loads its own within {machine.RELOAD_S} seconds of this, without a restart:",
                  [_install_command(cluster, host) for host in hosts])


def how_to_connect(cluster: ClusterFolder, purpose: Purpose) -> str:
    settings = cluster.settings()
    notes = [f"Its client must trust {cluster.authority_certificate}."]
    pools = [words for words in (line[-1].split() for line in purpose.lines if line[0] == "pool") if words[1:2] == ["db"]]
    if pools:
        named = ", ".join(f"/{db} is the pool '{name}'" for name, _, db, *_ in pools)
        notes.append(f"Keys in /0 are never evicted; {named}.")
    if not settings.names:
        notes.append("Every node serves all keys, but this URL fails with its node: see 'Go to production' in START.md.")
    metrics = Address(settings.founders[0], settings.http_port)
    return "\n".join([_block(f"The application's URL, also in {cluster.url_file}:", [application_url(cluster)]), "", *notes,
                      f"Each node has metrics, as at https://{metrics}/metrics, for the user {users.MONITOR} with "
                      f"{cluster.password_file(users.MONITOR)}."])


def _install_command(cluster: ClusterFolder, host: str) -> str:
    """The copy has secrets, so it is deleted whether or not the installation succeeds."""
    source = shlex.quote(str(cluster.machines / host))
    target = shlex.quote(f"[{host}]:{COPY}" if ":" in host else f"{host}:{COPY}")
    return f"scp -rp {source} {target} && ssh -t {host} 'sudo sh {COPY}/install.sh; rm -r {COPY}'"


def _block(heading: str, lines: list[str]) -> str:
    return "\n".join([heading, "", *(f"    {line}" for line in lines)])


def _rounded_down(count: int) -> int:
    """To two digits: the estimate has no more."""
    return count - count % 10 ** max(len(str(count)) - 2, 0)

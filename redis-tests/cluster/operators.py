"""What operators and their machines do in faults.py: rollouts, damaged files, lost nodes, reused addresses, bad disks."""
import signal
import threading
import time

from cluster_under_test import Cluster, ClusterClient, ReplyError
from disk_faults import DAMAGES, SlowDisks, damage, files_of, keep_old, set_full
from probes import open_probes, recovery_plan, says_yes
from strikes import PATIENCE_S, Strikes

KINDS = ("rollouts", "damages", "recoveries", "swaps", "slow disks", "full disks")
# A node that says ok for so long while a key is not served lies. It is several times what a failover takes on a busy machine.
UNSERVED_S = 8


def wait_for(condition, what):
    end = time.monotonic() + PATIENCE_S
    while True:
        try:
            if condition():
                return
        except (OSError, ReplyError):
            pass  # the node is starting
        if time.monotonic() > end:
            raise TimeoutError("in vain: " + what)
        time.sleep(0.05)  # one step of a bounded poll


class Operators(Strikes):
    """Half of the faults are an operator's. Each begins when all is safe, so an intact copy of every write remains."""

    def __init__(self, cluster, chance, load, *more):
        super().__init__(cluster, chance, *more)
        self.load = load
        self.disks = SlowDisks(self.machines, cluster.folder)
        self.told.update(dict.fromkeys(KINDS, 0))
        self.due = []
        for node in self.machines:
            open_probes(node)

    def strike(self):
        if self.chance.random() < 0.5 or self.draining is not None:
            return super().strike()
        self.due = self.due or self.chance.sample(KINDS, len(KINDS))
        kind = self.due.pop()
        self.told[kind] += 1
        self.wait_safe()
        acts = (self.roll_out, self.damage_file, self.lose_two, self.swap_addresses, self.slow_disk, self.fill_disk)
        return acts[KINDS.index(kind)](self.chance.choice(self.cluster.nodes))

    def wait_safe(self):
        wait_for(lambda: all(node.figures()["cluster_health"] == "safe" and says_yes(node, "/readyz")
                             for node in self.cluster.nodes) and self.cluster.is_placed(), "all is safe")

    def roll_out(self, _):
        """As Kubernetes does it, by readiness alone, or as the manual says."""
        wipes, asks = self.chance.random() < 0.5, self.chance.random() < 0.5
        for node in self.cluster.nodes:
            if asks:
                wait_for(lambda node=node: says_yes(node, "/stopz"), f"{node.port} may be stopped")
            self.before()
            node.kill(signal.SIGTERM)
            if wipes:
                node.wipe()
            node.start()
            wait_for(lambda node=node: says_yes(node, "/readyz"), f"{node.port} is ready")
        return f"rolled out {'without' if wipes else 'with'} disks"

    def damage_file(self, node):
        """While another node is away, so that the damaged one has writes which only one more has."""
        node.kill(signal.SIGTERM)
        keep_old(node)
        node.start()
        self.wait_safe()
        away, *others = self.chance.sample([other for other in self.cluster.nodes if other is not node], 2)
        away.kill()
        time.sleep(1.5)  # for writes that it misses
        self.before()
        others[0].kill()
        time.sleep(0.5)  # the mark of the log's end is a tenth of a second behind it
        node.kill()
        name, how = self.chance.choice(files_of(node)), self.chance.choice(DAMAGES)
        if self.chance.random() < 0.5:
            name = [name for name in files_of(node) if name.startswith("log.")][-1]
        damage(node, name, how)
        node.start()
        away.start()
        time.sleep(2.5)  # for an election that must not be won
        others[0].start()
        return f"{node.port}'s {name} is {how}"

    def lose_two(self, _):
        """Clients rest until all copies have their writes, so the loss that is confirmed is none."""
        lost = self.chance.sample(self.cluster.nodes, 2 if self.cluster.nodes[0].figures()["cluster_copies"] == "3" else 1)
        asked = self.chance.choice([node for node in self.cluster.nodes if node not in lost])
        self.load.goes_on.clear()
        time.sleep(2)  # likewise
        for node in lost:
            node.kill()
        self.load.goes_on.set()
        wait_for(lambda: int(asked.figures()["cluster_nodes_gone"]) >= len(lost) or asked.figures()["cluster_health"] == "safe",
                 "the loss is noticed")

        def serves_all():
            _, command = recovery_plan(asked)
            if command is not None:
                asked.call(*command)
            return asked.figures()["cluster_partitions_down"] == "0" and "no quorum" not in str(asked.call("CLUSTER", "HEALTH"))
        time.sleep(2.5)  # until what is down shows
        wait_for(serves_all, "the recovery")
        for node in lost:
            if self.chance.random() < 0.5:
                node.wipe()
            node.start()
        return f"{' and '.join(str(node.port) for node in lost)} lost, and recovered from"

    def swap_addresses(self, node):
        """A node of another cluster with the same name and secret takes this one's place on the bus for a while."""
        if self.cluster.hosts is not None:
            return self.kill(node)
        other = Cluster(self.cluster.binary, 3, ["cluster-partitions 4"], (1,))
        try:
            other.start()
            other.wait_ok(PATIENCE_S)
            stranger = other.nodes[0]
            stranger.kill()
            node.kill()
            stranger.start("--cluster-port", str(node.port + 10000))
            time.sleep(self.chance.uniform(2, 4))  # how long it lasts is a part of the fault
            known = [one.figures()["cluster_known_nodes"] for one in other.running()]
            names = {line.split()[0] for line in other.nodes[1].call("CLUSTER", "NODES").splitlines()}
            mixed = any(name in one.call("CLUSTER", "NODES") for one in self.cluster.running() for name in names)
            if mixed or set(known) != {"3"}:
                self.load.anomalies.append(f"two clusters have mixed at {node.port}'s address")
        finally:
            other.stop()
        node.start()
        return f"{node.port}'s address was another cluster's"

    def slow_disk(self, node):
        self.disks.set(node, self.chance.choice((50, 100, 300)))
        time.sleep(self.chance.uniform(2, 8))  # likewise
        self.disks.set(node, 0)
        return f"{node.port}'s disk was slow"

    def fill_disk(self, node):
        set_full(node, True)
        time.sleep(self.chance.uniform(1, 8))  # likewise
        set_full(node, False)
        return f"{node.port}'s disk was full"


class HealthAudit(threading.Thread):
    """Reads keys of many slots. While one is not served, every node that answers must come to say so."""

    def __init__(self, load, nodes):
        super().__init__()
        self.load, self.nodes = load, nodes

    def run(self):
        client = ClusterClient(self.load.ports, timeout_s=0.5)
        client.retry_s = 0.05
        number, ok_since = 0, {}
        while not self.load.stop.wait(0.2):
            try:
                client.call("GET", f"audit:{number}")
                number, ok_since = number + 1, {}
                continue
            except (OSError, ReplyError):
                pass
            for node in self.nodes:
                port = node.port
                if not Cluster.is_ok(node):
                    ok_since.pop(port, None)
                elif time.monotonic() > ok_since.setdefault(port, time.monotonic()) + UNSERVED_S:
                    self.load.anomalies.append(f"{port} has said ok for {UNSERVED_S} s while audit:{number} was not served")
                    return
        client.close()

"""What goes wrong in faults.py: processes that end or hang, links that fail, clocks that jump, nodes that come and go."""
import signal
import time

from cluster_under_test import ReplyError

PATIENCE_S = 180  # for a machine that has no time for its nodes
JUMPS_S = (-3600, -60, 60, 3600)


class Strikes:
    """Faults that `chance` chooses, one after the other. `told` counts each kind."""

    def __init__(self, cluster, chance, clocks=(), kills_all=False, spares=()):
        """`spares`: nodes beside the cluster's that may join it; then others leave, too."""
        self.machines = [*cluster.nodes, *spares]
        self.nodes_min = len(cluster.nodes)
        self.draining = None
        self.wipes = True
        self.before = lambda: None  # is called right before a process or a link fails
        self.cluster, self.chance, self.clocks, self.kills_all = cluster, chance, clocks, kills_all
        self.told = {"kills": 0, "stops": 0, "wipes": 0, "pauses": 0, "cuts": 0, "jumps": 0,
                     "joins": 0, "drains": 0, "weights": 0, "losses": 0}

    def strike(self):
        """One fault, until all is as it was; only a clock stays wrong while others happen. Says what it was."""
        if self.clocks and self.chance.random() < 0.25:
            return self.jump()
        if len(self.machines) > self.nodes_min and self.chance.random() < 0.35:
            return self.change_members()
        self.before()
        if self.cluster.hosts is not None and self.chance.random() < 0.6:
            return self.cut()
        kind = self.chance.random()
        if self.kills_all and kind < 0.15:
            return self.kill_all()
        node = self.chance.choice(self.cluster.nodes)
        if kind < 0.3:
            return self.end(node)
        if kind < 0.4 and self.wipes and self.cluster.is_placed():
            return self.wipe(node)
        return self.kill(node) if kind < 0.7 else self.suspend(node)

    def change_members(self):
        """It does not wait for the moves that follow: they meet the next faults."""
        nodes = self.cluster.nodes
        if self.has_left():
            return self.take_out(self.draining) + " is drained"
        kind, node = self.chance.random(), self.chance.choice(nodes)
        may_go = len(nodes) > self.nodes_min
        if kind < 0.35 and len(nodes) < len(self.machines):
            self.told["joins"] += 1
            nodes.append(self.chance.choice([spare for spare in self.machines if spare not in nodes]))
            nodes[-1].start()
            return f"{nodes[-1].port} joins"
        if kind < 0.55 and may_go:
            self.told["drains"] += 1
            self.draining = self.draining or node
            return f"{self.draining.port} is to be drained: {self.drain()}"
        if kind < 0.75 and may_go and self.draining is None and self.cluster.is_placed():
            self.told["losses"] += 1
            return self.take_out(node) + " is lost for good"
        if kind < 0.9:
            self.told["weights"] += 1
            node.call("CONFIG", "SET", "cluster-weight", self.chance.randint(1, 3))
            return f"{node.port} has another weight"
        for node in nodes:
            self.end(node)
            self.cluster.wait_ok(PATIENCE_S)
        return "all restarted in turn"

    def drain(self):
        try:
            return self.draining.call("CLUSTER", "DRAIN")
        except ReplyError as error:  # it has not found the others again yet
            return error

    def has_left(self):
        return self.draining is not None and "may be stopped" in self.draining.log().rsplit("Server initialized", 1)[-1]

    def take_out(self, node):
        node.kill()
        node.wipe()
        self.cluster.nodes.remove(node)
        self.draining = None
        return str(node.port)

    def settle(self):
        """After the last fault every move must come to its end."""
        end = time.monotonic() + PATIENCE_S
        while self.draining is not None and time.monotonic() < end:
            self.take_out(self.draining) if self.has_left() else self.drain()
            time.sleep(0.2)  # one step of a bounded poll
        self.cluster.wait_placed(PATIENCE_S if self.draining is None else 0)

    def jump(self):
        """One node's clock is wrong from now on; that of the last one is set right."""
        self.told["jumps"] += 1
        for clock in self.clocks:
            clock.set(0)
        which = self.chance.randrange(len(self.clocks))
        shift_s = self.chance.choice(JUMPS_S)
        self.clocks[which].set(shift_s)
        return f"{self.machines[which].port}'s clock jumps by {shift_s} s"

    def cut(self):
        """One node is cut off from some or all others, for what it says, what it hears, or both."""
        self.told["cuts"] += 1
        chance, hosts, nodes = self.chance, self.cluster.hosts, [self.machines.index(node) for node in self.cluster.nodes]
        lonely = chance.choice(nodes)
        others = [other for other in nodes if other != lonely]
        others = chance.sample(others, chance.randint(1, len(others)))
        ways = chance.choice([("says",), ("hears",), ("says", "hears")])
        links = [(lonely, other) for other in others if "says" in ways]
        links += [(other, lonely) for other in others if "hears" in ways]
        for link in links:
            hosts.cut(*link)
        time.sleep(chance.uniform(0.1, 4))  # how long it lasts is a part of the fault
        for link in links:
            hosts.heal(*link)
        return f"{self.machines[lonely].port} cut off from {len(others)}: {' and '.join(ways)} nothing"

    def kill_all(self):
        self.told["kills"] += len(self.cluster.nodes)
        for node in self.cluster.nodes:
            node.kill()
        self.cluster.start()
        return "all killed"

    def end(self, node):
        self.told["stops"] += 1
        node.kill(signal.SIGTERM)
        node.start()
        return f"{node.port} told to stop"

    def wipe(self, node):
        self.told["kills"] += 1
        self.told["wipes"] += 1
        self.before()
        node.kill()
        node.wipe()
        node.start()
        return f"{node.port} killed, and its disk lost"

    def kill(self, node):
        self.told["kills"] += 1
        node.kill()
        time.sleep(self.chance.uniform(0, 1.5))  # how long it is gone is a part of the fault
        node.start()
        return f"{node.port} killed"

    def suspend(self, node):
        self.told["pauses"] += 1
        node.process.send_signal(signal.SIGSTOP)
        time.sleep(self.chance.uniform(0.1, 3))  # likewise
        node.process.send_signal(signal.SIGCONT)
        return f"{node.port} suspended"

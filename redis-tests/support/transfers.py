"""Clients of standalone-port that move amounts between accounts on all nodes, so that their sum stays 0."""
import random
import threading

from cluster_under_test import Client
from replicas import await_that

CONNECTIONS = 8  # of each thread


class Transfers:
    """Runs within `with`. Each transfer also sets `last:ACCOUNT` of both accounts to its own name."""

    accounts = [f"account:{i}" for i in range(200)]

    def __init__(self, cluster, nodes=None):
        self.names, self.errors = [], []
        self.is_over = False
        self.threads = [threading.Thread(target=self.run, args=pair) for pair in enumerate(nodes or cluster.nodes)]

    def __enter__(self):
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_):
        self.is_over = True
        for thread in self.threads:
            thread.join()

    def await_more(self, count=50):
        goal = len(self.names) + count
        await_that(lambda: len(self.names) >= goal, lambda: str(self.errors))

    def run(self, number, node):
        rng, links, count = random.Random(number), [], 0
        try:
            links += [Client(node.standalone_port, 30) for _ in range(CONNECTIONS)]
            while not self.is_over:
                names = [f"{number}.{count + i}" for i in range(CONNECTIONS)]
                count += CONNECTIONS
                for link, name in zip(links, names):
                    source, target = rng.sample(self.accounts, 2)
                    link.send(("MULTI",), ("INCRBY", source, -7), ("INCRBY", target, 7),
                              ("SET", f"last:{source}", name), ("SET", f"last:{target}", name), ("EXEC",))
                for link, name in zip(links, names):
                    reply = [link.read_item() for _ in range(6)][-1]
                    self.names.append(name) if isinstance(reply, list) else self.errors.append(reply)
        except OSError as error:
            self.errors.append(error)
        finally:
            for link in links:
                link.close()

"""A test case whose connections end with it."""
import unittest

from cluster_under_test import Client
from replicas import await_that


class LinkedCase(unittest.TestCase):
    cluster = None

    def link(self, port):
        link = Client(port, 60)
        self.addCleanup(link.close)
        return link

    def until(self, condition, seconds=30):
        await_that(condition, self.id if self.cluster is None else self.cluster.logs, seconds)

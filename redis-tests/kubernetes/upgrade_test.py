#!/usr/bin/env python3
"""What Helm's upgrades and rollbacks do to the StatefulSet, with an API server and no pods. Needs no torc-server.

upgrade_test.py [unittest's arguments]
"""
import json
import os
import shutil
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from api_server import PROGRAMS, ApiServer  # noqa: E402
from image import ROOT  # noqa: E402
from local_kubernetes import call  # noqa: E402
from server_under_test import take_flags  # noqa: E402

CHART = f"{ROOT}/utils/package/helm/torc"
AUTOSCALED = "autoscaling.enabled=true,autoscaling.maxReplicas=9"


def setUpModule():
    server = ApiServer()
    unittest.addModuleCleanup(server.close)
    server.start()


class Release:
    """The cases that hold for both of Helm's ways to apply a manifest."""
    method = None

    def setUp(self):
        self.name = f"torc-{os.urandom(3).hex()}"

    def helm(self, values):
        return call("helm", "upgrade", "--install", self.name, CHART, self.method, f"--set={values}")

    def roll_back(self, *revision):
        call("helm", "rollback", self.name, *revision)

    def autoscale(self, count):
        call("kubectl", "scale", "statefulset", self.name, f"--replicas={count}")

    def replicas(self):
        return int(call("kubectl", "get", "statefulset", self.name, "-o", "jsonpath={.spec.replicas}"))

    def test_a_rollback_leaves_the_number_of_pods_to_the_autoscaler(self):
        self.helm(AUTOSCALED)
        for count in (4, 8):
            self.autoscale(count)
            self.helm(f"{AUTOSCALED},image.tag=v{count}")
            self.assertEqual(self.replicas(), count)
        for revision in ("2", "1", "3"):
            self.roll_back(revision)
            self.assertEqual(self.replicas(), 8)

    def test_turning_autoscaling_on_keeps_the_pods_and_so_does_each_later_upgrade(self):
        self.helm("replicas=4")
        for tag in ("a", "b"):
            self.helm(f"{AUTOSCALED},image.tag={tag}")
            self.assertEqual(self.replicas(), 4)
        self.autoscale(6)
        for tag in ("c", "d"):
            self.helm(f"{AUTOSCALED},image.tag={tag}")
            self.assertEqual(self.replicas(), 6)


class ClientSide(Release, unittest.TestCase):
    method = "--server-side=false"


class ServerSide(Release, unittest.TestCase):
    method = "--server-side=true"

    def hand_over(self, count):
        """As the manual says."""
        field = {"apiVersion": "apps/v1", "kind": "StatefulSet", "metadata": {"name": self.name}, "spec": {"replicas": count}}
        call("kubectl", "apply", "--server-side", "--field-manager=handover", "-f", "-", stdin=json.dumps(field))

    def test_revisions_have_no_number_once_the_autoscaler_has_changed_it(self):
        self.helm("replicas=4")
        self.helm(AUTOSCALED)
        for count in (5, 6):
            self.autoscale(count)
            self.helm(f"{AUTOSCALED},image.tag=v{count}")
        self.roll_back()
        self.assertEqual(self.replicas(), 6)
        self.assertRaisesRegex(AssertionError, "conflict", self.roll_back, "2")
        self.assertEqual(self.replicas(), 6)

    def test_after_a_handover_no_revision_with_autoscaling_has_a_number(self):
        self.helm("replicas=4")
        self.hand_over(4)
        self.helm(AUTOSCALED)
        self.assertEqual(self.replicas(), 4)
        self.autoscale(6)
        self.helm(f"{AUTOSCALED},image.tag=next")
        self.roll_back()
        self.assertEqual(self.replicas(), 6)

    def test_after_a_handover_a_rollback_that_turns_autoscaling_on_keeps_the_pods(self):
        self.helm(AUTOSCALED)
        self.helm("replicas=4")
        self.hand_over(4)
        self.roll_back()
        self.assertEqual(self.replicas(), 4)

    def test_a_release_whose_volumes_may_have_been_enlarged_is_warned_and_not_refused(self):
        self.assertRaisesRegex(AssertionError, "config.maxdisk is 80gb", self.helm, "config.maxdisk=80gb")
        self.assertNotIn("maxdisk", self.helm("config.maxdisk=3gb"))
        self.assertIn("240Gi", self.helm("config.maxdisk=80gb"))


if __name__ == "__main__":
    if missing := [name for name in PROGRAMS if not shutil.which(name)]:
        print(f"{', '.join(missing)}: not on PATH (utils/check kubernetes installs them)")
        sys.exit(77)
    take_flags(sys.argv, "--server")
    unittest.main(verbosity=2)

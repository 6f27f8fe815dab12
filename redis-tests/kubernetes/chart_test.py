#!/usr/bin/env python3
"""What the Helm chart renders and refuses, without Kubernetes. Needs helm.

chart_test.py --server PATH [unittest's arguments]
"""
import json
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
sys.path.insert(0, os.path.join(HERE, "..", "support"))
from certificates import Certificates  # noqa: E402
from image import ROOT, dockerfile  # noqa: E402
from local_kubernetes import call  # noqa: E402
from sandbox import read, write  # noqa: E402
from server_under_test import take_flags  # noqa: E402

CHART = f"{ROOT}/utils/package/helm/torc"
SERVER = None
TLS = "tls.enabled=true,tls.existingSecret=certificates"
MONITORED = "serviceMonitor.enabled=true,serviceMonitor.basicAuthSecret=monitor,prometheusRule.enabled=true"
KEDA = "autoscaling.enabled=true,autoscaling.by=keda,autoscaling.prometheusAddress=http://prometheus:9090"
SETUPS = ["mode=cluster", "mode=cache", "mode=single", "mode=single,volume.enabled=false", "mode=single,durability=disk",
          "durability=disk,copies=5,replicas=5", "mode=cache,copies=1", TLS, f"mode=single,{TLS}",
          f"{MONITORED},{TLS},tls.authClients=true", "autoscaling.enabled=true", "maxmemory=1500mb",
          "spread.hosts=none,spread.zones=none", f"{MONITORED},{KEDA}", "autoscaling.enabled=true,autoscaling.by=external",
          "assignedUser=true", "config.maxdisk=5gb,config.tier-dir=/var/lib/torc/cold", "mode=cache,config.maxdisk=80gb",
          f"{TLS},config.memcached-port=11211,config.memcached-tls-port=11212", "mode=single,config.memcached-port=6380",
          "resources.limits.cpu=1000m,resources.requests.memory=2147483648", "resources.requests=null"]
REFUSALS = {
    "replicas=2": "replicas is 2, but copies is 3",
    "replicas=2,mode=cache": "replicas is 2, but mode cache needs 3",
    "volume.enabled=false": "volume.enabled is false, but mode cluster",
    "mode=cache,volume.enabled=true": "volume.enabled is true, but mode cache",
    "mode=cache,durability=disk": "durability is disk, but there is no volume",
    "mode=cache,volume.storageClass=fast": "volume.storageClass is set, but there is no volume",
    "mode=single,replicas=3": "replicas is 3, but mode single",
    "mode=single,copies=2": "copies is 2, but mode single",
    "mode=single,autoscaling.enabled=true": "autoscaling.enabled is true, but mode single",
    "mode=single,disruptionBudget=true": "disruptionBudget is true, but mode single",
    "mode=single,config.cluster-weight=2": "config.cluster-weight is set, but mode single",
    "resources.limits=null": "maxmemory is 60%, but resources.limits.memory is not set",
    "maxmemory=76%": "at most 75%",
    "maxmemory=2gb": "maxmemory is 2gb, but resources.limits.memory is 2Gi: it takes 2743Mi",
    "tls.enabled=true": "tls.existingSecret names no Secret",
    "tls.existingSecret=certificates": "tls.enabled is false",
    "tls.authClients=true": "tls.enabled is false",
    "autoscaling.enabled=true,replicas=6": "autoscaling.maxReplicas is 6, but replicas is 6",
    "autoscaling.enabled=true,resources.requests.cpu=null": "resources.requests.cpu, which is not set",
    KEDA: "autoscaling.by is keda, but serviceMonitor.enabled is false",
    f"{MONITORED},autoscaling.enabled=true,autoscaling.by=keda": "autoscaling.prometheusAddress is not set",
    f"{KEDA},autoscaling.by=cpu": "autoscaling.prometheusAddress is set, but autoscaling.by is cpu",
    "serviceMonitor.enabled=true": "serviceMonitor.basicAuthSecret is not set",
    "prometheusRule.enabled=true": "serviceMonitor.enabled is false",
    "podLabels.app=shop": "podLabels.app is set by the chart",
    "config.requirepass=x": "config.requirepass would be stored in a ConfigMap",
    "config.port=7000": "config.port is set by the chart",
    "config.cluster-zone=a": "config.cluster-zone is set by the chart",
    "mode=single,replicas=2,copies=2": "(?s)replicas is 2.*copies is 2",
    "resources.limits.memory=512Mi": "resources.requests.memory is 2Gi, but resources.limits.memory is 512Mi",
    "resources.limits.memory=2G": "resources.requests.memory is 2Gi, but resources.limits.memory is 2G",
    "resources.limits.cpu=500m": "resources.requests.cpu is 1, but resources.limits.cpu is 500m",
    "resources.limits.cpu=2,resources.requests.cpu=2.5": "resources.requests.cpu is 2.5, but resources.limits.cpu is 2",
    "config.maxdisk=80gb": "config.maxdisk is 80gb, but volume.size is 10Gi: it takes 240Gi",
    "mode=single,config.maxdisk=20000000000": "config.maxdisk is .*, but volume.size is 10Gi",
    "config.maxdisk=80Gi": "config.maxdisk is 80Gi, which is no size",
    "config.tier-dir=/mnt/ssd": "config.tier-dir is /mnt/ssd, but a pod can write only",
    "config.logfile=/var/log/torc/torc.log": "config.logfile is /var/log/torc/torc.log, but a pod can write only",
    "config.memcached-port=8080": "config.memcached-port is 8080, which is taken",
    "config.memcached-port=70000": "config.memcached-port is 70000, which is no port",
    "config.sentinel-port=6380": "config.sentinel-port is 6380, which is taken",
    f"{TLS},config.memcached-port=11211,config.memcached-tls-port=11211": "config.memcached-tls-port is 11211, which is taken",
    "config.memcached-tls-port=11212": "config.memcached-tls-port is set, but tls.enabled is false",
    "assignedUser=true,podSecurityContext.fsGroup=5": "podSecurityContext.fsGroup is set, but assignedUser is true",
    "podSecurityContext.runAsUser=0": "podSecurityContext.runAsUser is 0, but runAsNonRoot is true",
    "enabled=false": "enabled is false",
    "fullnameOverride=Shop": "the name Shop must",
    # By the schema.
    "maxmemoryPolicy=allkeys-ttl": "maxmemoryPolicy",
    "volume.size=0Gi": "size",
    "podSecurityContext.enabled=false": "enabled",
    "mode=sentinel": "mode",
    "replica=5": "replica",
    "replicas=0": "replicas",
    "tls.enable=true": "enable",
    "maxmemory=1Gi": "maxmemory",
    "config.timeout=0\nport 1": "timeout",
}


def render(values, *flags, release="torc"):
    return call("helm", "template", release, CHART, "--namespace=shop", f"--set={values}", *flags)


def config_of(rendered):
    return re.sub(r"(?m)^    ", "", re.search(r"torc.conf: \|\n((?:    .*\n)+)", rendered)[1])


def user_of(rendered):
    return dict(re.findall(r"(runAsUser|runAsGroup|fsGroup): (\S+)", rendered))


class ChartTest(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.mkdtemp(prefix="chart_test_")
        self.addCleanup(shutil.rmtree, self.folder)

    def test_the_plain_manifest_is_what_the_chart_renders(self):
        self.assertEqual(read(f"{ROOT}/utils/package/container/kubernetes.yaml"), call(f"{ROOT}/utils/package/helm/manifest"),
                         "run utils/package/helm/manifest >utils/package/container/kubernetes.yaml")

    def test_the_images_have_the_version_of_the_server(self):
        image = "image: torc:" + re.search(r" v=(\S+)", call(SERVER, "--version"))[1] + "\n"
        self.assertIn(image, render("mode=cluster"))
        self.assertIn(image, read(f"{ROOT}/utils/package/container/compose.yaml"))

    def test_each_setup_passes_the_linter_and_the_servers_check(self):
        certificates = Certificates()
        self.addCleanup(shutil.rmtree, certificates.folder)
        secret = write(f"{self.folder}/secret.conf", f"requirepass {'p' * 64}\ncluster-secret {'s' * 64}\n")
        paths = {"/etc/torc/secret/secret.conf": secret, "/etc/torc/tls/tls": certificates["server"],
                 "/etc/torc/tls/ca": certificates["ca"], "/var/lib/torc": self.folder}
        for values in SETUPS:
            with self.subTest(values):
                call("helm", "lint", "--strict", CHART, f"--set={values}")
                config = re.sub("|".join(paths), lambda found: paths[found[0]], config_of(render(values)))
                call(SERVER, "--check-config", write(f"{self.folder}/torc.conf", config))

    def test_a_refusal_names_its_cause(self):
        for values, cause in REFUSALS.items():
            with self.subTest(values):
                done = subprocess.run(["helm", "template", CHART, f"--set={values}"], capture_output=True, text=True, check=False)
                self.assertNotEqual(done.returncode, 0)
                self.assertRegex(done.stderr.partition("Error:")[2], cause)
        with self.assertRaisesRegex(AssertionError, "choose another release name"):
            render("mode=cluster", release="x" * 48)

    def test_directives_keep_their_meaning_through_yaml(self):
        values = write(f"{self.folder}/values.yaml", """config:
            cluster-forward: yes
            cluster-read-lease: no
            cluster-replace-after: 0
            proto-max-bulk-len: 100000000
            notify-keyspace-events: ""
            user: [a on, b off]
        """)
        config = config_of(render("mode=cache", f"--values={values}")).splitlines()
        self.assertEqual(config[-9:], ["cluster-forward yes", "cluster-on-quorum-loss empty", "cluster-read-lease no",
                                       "cluster-replace-after 0", 'notify-keyspace-events ""', "proto-max-bulk-len 100000000",
                                       "threads 1", "user a on", "user b off"])

    def test_the_shards_follow_the_pods_cores_and_not_its_machines(self):
        for values, threads in {"mode=cluster": ["1"], "mode=single": ["1"], "resources.requests.cpu=3": ["1"],
                                "resources.requests.cpu=5500m": ["6"], "resources.requests.cpu=100": ["64"],
                                "resources.requests=null": ["1"], "config.threads=2": ["2"],
                                "resources.limits.cpu=8": []}.items():
            with self.subTest(values):
                self.assertEqual(re.findall(r"(?m)^threads (.*)", config_of(render(values))), threads)

    def test_the_pods_do_not_depend_on_their_number(self):
        three, seven = (render(f"mode=cache,replicas={count}") for count in (3, 7))
        self.assertEqual(three.replace("  replicas: 3\n", "  replicas: 7\n"), seven)

    def test_only_an_autoscaler_that_follows_the_cluster_removes_pods(self):
        def autoscaler(values):
            return render(f"{MONITORED},{values}", "--show-only=templates/autoscaler.yaml")
        self.assertIn("selectPolicy: Disabled", autoscaler("autoscaling.enabled=true"))
        for values in (KEDA, "autoscaling.enabled=true,autoscaling.by=external"):
            self.assertRegex(autoscaler(values), r"(?s)torc_cluster_nodes_wanted.*scaleDown:.*type: Pods, value: 1,")
            self.assertIn("DRAIN_SAFELY", render(f"{MONITORED},{values}"))
        self.assertNotIn("DRAIN_SAFELY", render("autoscaling.enabled=true"))
        self.assertIn('{job="torc/shop/torc"}', autoscaler(KEDA))

    def test_a_release_of_another_name_shares_no_name_with_this_one(self):
        rendered = render(f"{MONITORED},autoscaling.enabled=true", release="shop")
        names = set(re.findall(r"(?m)^  name: (.*)", rendered))
        self.assertEqual(names, {"shop-torc", "shop-torc-nodes", "shop-torc-standalone"})
        self.assertNotRegex(rendered, r"app: torc\b|[ .]torc-(nodes|\d)|secretName: .?torc|stop, torc")

    def test_it_is_a_subchart_that_can_be_switched_off_or_taken_twice(self):
        shutil.copytree(CHART, f"{self.folder}/charts/torc")
        write(f"{self.folder}/Chart.yaml", json.dumps({"apiVersion": "v2", "name": "shop", "version": "1.0.0", "dependencies": [
            {"name": "torc", "version": "*", "alias": alias, "condition": f"{alias}.enabled"} for alias in ("pages", "carts")]}))

        def stateful_sets(values):
            rendered = call("helm", "template", "shop", self.folder, f"--set=global.domain=shop,{values}")
            return sorted(re.findall(r"kind: StatefulSet\nmetadata:\n  name: (.*)", rendered))
        self.assertEqual(stateful_sets("pages.enabled=true,carts.enabled=false"), ["shop-torc"])
        self.assertEqual(stateful_sets("pages.enabled=false,carts.enabled=false"), [])
        self.assertEqual(stateful_sets("pages.mode=cache,carts.fullnameOverride=carts"), ["carts", "shop-torc"])

    def test_the_user_can_be_chosen_or_left_to_the_platform(self):
        default = {"runAsUser": "637", "runAsGroup": "637", "fsGroup": "637"}
        # helm upgrade --reuse-values may bring neither value.
        for values in ("mode=cluster", "podSecurityContext=null,assignedUser=null"):
            self.assertEqual(user_of(render(values)), default)
        chosen = write(f"{self.folder}/values.yaml", "podSecurityContext: {runAsUser: 1000680000, runAsGroup: 0}")
        self.assertEqual(user_of(render("mode=cluster", f"--values={chosen}")),
                         {**default, "runAsUser": "1000680000", "runAsGroup": "0"})
        self.assertEqual(user_of(render("assignedUser=true")), {})
        self.assertIn("runAsNonRoot: true", render("assignedUser=true"))

    def test_memcached_has_a_service_that_is_not_exposed_with_the_standalone_one(self):
        def service(values):
            found = [text for text in render(values).split("---") if "name: torc-memcached\n" in text]
            return "".join(found)
        both = service(f"{TLS},config.memcached-port=11211,config.memcached-tls-port=11212,standaloneService.type=LoadBalancer")
        self.assertEqual(re.findall(r"port: (\d+)", both), ["11211", "11212"])
        self.assertNotIn("LoadBalancer", both)
        self.assertEqual(service("config.memcached-port=0"), "")

    def test_the_hook_has_the_secret_as_it_was_when_its_container_started(self):
        path = re.search(r'SECRET_AT_START = "(.*)"', read(f"{ROOT}/utils/package/container/pod"))[1]
        self.assertIn(f"{{name: secret, mountPath: {path}, subPath: secret.conf}}", render("mode=cluster"))

    def test_the_chart_and_the_image_listen_on_ipv6_where_there_is_any(self):
        entrypoint = json.loads(re.search(r"(?m)^ENTRYPOINT (.*)", dockerfile())[1])
        self.assertEqual(entrypoint[entrypoint.index("--bind") + 1:], ["*", "-::*"])
        call(SERVER, "--check-config", write(f"{self.folder}/torc.conf", ""), *entrypoint[2:])
        for mode in ("cluster", "cache", "single"):
            self.assertIn("\nbind * -::*\n", config_of(render(f"mode={mode}")))

    @unittest.skipUnless(shutil.which("promtool"), "no promtool")
    def test_the_alerts_fire_for_the_job_of_their_release_and_for_no_other(self):
        rendered = render(MONITORED, "--show-only=templates/monitoring.yaml")
        job = re.search(r"targetLabel: job, replacement: (\S+)}", rendered)[1]
        write(f"{self.folder}/torc.rules.yml", re.search(r"  groups:\n(  .*\n)+", rendered)[0])
        cases = read(f"{ROOT}/utils/monitoring/torc.rules_test.yml")

        def play(name):
            renamed = re.sub(r'(job="|job: |of )torc\b(-\w+)?', rf"\g<1>{name}", cases)
            call("promtool", "test", "rules", write(f"{self.folder}/cases.yml", renamed))
        play(job)
        with self.assertRaises(AssertionError) as failure:
            play("torc/other/torc")
        self.assertEqual(set(re.findall(r"got:\s*(\S+)", str(failure.exception))), {"[]"})

    @unittest.skipUnless(shutil.which("docker-compose"), "no docker-compose")
    def test_compose_needs_both_secrets_and_publishes_to_this_machine_alone(self):
        def config(*variables):
            return call("env", "-u", "TORC_PASSWORD", "-u", "TORC_CLUSTER_SECRET", *(f"{name}=x" for name in variables),
                        "docker-compose", "-f", f"{ROOT}/utils/package/container/compose.yaml", "config", "--format=json")
        for given, missing in (("TORC_PASSWORD", "TORC_CLUSTER_SECRET"), ("TORC_CLUSTER_SECRET", "TORC_PASSWORD")):
            self.assertRaisesRegex(AssertionError, f"variable {missing} is missing", config, given)
        services = json.loads(config("TORC_PASSWORD", "TORC_CLUSTER_SECRET"))["services"].values()
        self.assertEqual([port["host_ip"] for service in services for port in service["ports"]], ["127.0.0.1"] * 3)


if __name__ == "__main__":
    if not shutil.which("helm"):
        print("helm: not on PATH (utils/check kubernetes installs it)")
        sys.exit(77)
    SERVER = os.path.abspath(take_flags(sys.argv, "--server")[0])
    unittest.main(verbosity=2)

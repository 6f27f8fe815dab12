"""Several hosts on one machine, each with a network namespace of its own, and links between them that can be cut in one
direction or both. All of it is within a namespace of the test's own, so nothing is left when the test ends.
"""
import os
import subprocess
import sys
import time

NETWORK = "10.77.0"
OWN_NETWORK = "TORC_TEST_HAS_OWN_NETWORK"
HOST_LIFE_S = 36000  # should the test end without a word
NOBODY = "02:00:00:00:00:01"  # frames to this address get lost


def run_in_own_network():
    """Runs this program again where the network is its own. False if that is not permitted here."""
    if os.environ.get(OWN_NETWORK):
        return True
    if subprocess.run(["unshare", "--net", "true"], check=False, stderr=subprocess.DEVNULL).returncode != 0:
        return False
    sys.stdout.flush()
    os.environ[OWN_NETWORK] = "1"
    os.execvp("unshare", ["unshare", "--net", sys.executable, *sys.argv])


def ip(*words, host=None):
    subprocess.run([*(host or []), "ip", *words], check=True)


class Hosts:
    """Host i has the address NETWORK.(i + 1); the test itself has another one and reaches all of them, always."""

    def __init__(self, count):
        ip("link", "set", "lo", "up")
        ip("link", "add", "hosts", "type", "bridge")
        ip("address", "add", f"{NETWORK}.254/24", "dev", "hosts")
        ip("link", "set", "hosts", "up")
        self.holders = []
        for i in range(count):
            self.add(i)

    def add(self, i):
        holder = subprocess.Popen(["unshare", "--net", "sleep", str(HOST_LIFE_S)])
        self.holders.append(holder)
        end = time.monotonic() + 10
        while os.readlink(f"/proc/{holder.pid}/ns/net") == os.readlink("/proc/self/ns/net"):
            if time.monotonic() > end:
                raise RuntimeError("a network namespace does not come")
            time.sleep(0.01)  # one step of a bounded poll
        ip("link", "add", f"host{i}", "type", "veth", "peer", "name", "eth0", "netns", str(holder.pid))
        ip("link", "set", f"host{i}", "master", "hosts", "up")
        inside = self.enter(i)
        ip("link", "set", "lo", "up", host=inside)
        ip("address", "add", f"{self.address(i)}/24", "dev", "eth0", host=inside)
        ip("link", "set", "eth0", "up", host=inside)

    @staticmethod
    def address(i):
        return f"{NETWORK}.{i + 1}"

    def enter(self, i):
        """What a command begins with that runs on that host."""
        return ["nsenter", f"--net=/proc/{self.holders[i].pid}/ns/net"]

    def cut(self, sender, receiver):
        """What the one sends no longer reaches the other; neither is told."""
        ip("neighbour", "replace", self.address(receiver), "lladdr", NOBODY, "dev", "eth0", "nud", "permanent",
           host=self.enter(sender))

    def heal(self, sender, receiver):
        ip("neighbour", "delete", self.address(receiver), "dev", "eth0", host=self.enter(sender))

    def close(self):
        for link in ["hosts", *(f"host{i}" for i in range(len(self.holders)))]:
            subprocess.run(["ip", "link", "delete", link], check=False)  # it is gone if its host is
        for holder in self.holders:
            holder.kill()
            holder.wait()

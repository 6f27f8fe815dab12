"""Runs a test where it may start a kubelet: in namespaces and control groups of its own, so that nothing outlasts it.

The network has no way out. The control groups lie below those of the caller, whose limits therefore hold for the pods too.
"""
import os
import subprocess
import sys
import tempfile
import time

FOLDER = "TORC_TEST_SANDBOX"
CGROUPS = "/sys/fs/cgroup"
NAMESPACES = ["--net", "--mount", "--uts", "--ipc", "--cgroup", "--pid", "--fork", "--kill-child", "--mount-proc"]
# A kubelet sets these for the whole machine, unless it finds them so. It is shown files in their place.
KUBELET_SYSCTLS = {"vm/overcommit_memory": 1, "vm/panic_on_oom": 0, "kernel/panic": 10, "kernel/panic_on_oops": 1,
                   "kernel/keys/root_maxkeys": 1000000, "kernel/keys/root_maxbytes": 25000000}


def run(*words):
    subprocess.run(words, check=True)


def write(path, text):
    os.makedirs(os.path.dirname(path), exist_ok=True)
    with open(path, "w", encoding="utf-8") as file:
        file.write(text)
    return path


def read(path):
    with open(path, encoding="utf-8") as file:
        return file.read()


def hierarchies():
    """This process's group in each hierarchy of cgroup v1, by the hierarchy's controllers or name."""
    lines = (line.split(":", 2) for line in read("/proc/self/cgroup").splitlines())
    return {controllers: path for _, controllers, path in lines if controllers}


def _mount_point(controllers):
    return f"{CGROUPS}/{controllers.removeprefix('name=')}"


def obstacle():
    """Why there can be no sandbox here, or None."""
    if FOLDER in os.environ:
        return None
    if subprocess.run(["unshare", *NAMESPACES, "true"], check=False, stderr=subprocess.DEVNULL).returncode != 0:
        return "no namespaces here"
    if "memory" not in hierarchies() or not os.access(f"{CGROUPS}/memory", os.W_OK):
        return "no writable control groups of version 1 here"
    return None


def enter():
    """Runs this program again in the sandbox, and exits with its status. There it returns a folder for temporary files."""
    if FOLDER in os.environ:
        _furnish(os.environ[FOLDER])
        return os.environ[FOLDER]
    groups = [f"{_mount_point(name)}{path.rstrip('/')}/torc-test-{os.getpid()}" for name, path in hierarchies().items()]
    try:
        for group in groups:
            _make_group(group)
        with tempfile.TemporaryDirectory(prefix="torc_k8s_") as folder:
            # The shell is process 1, and reaps orphans.
            status = subprocess.call(["unshare", *NAMESPACES, "bash", "-c", '"$@"; exit', "-", sys.executable, *sys.argv],
                                     env={**os.environ, FOLDER: folder},
                                     preexec_fn=lambda: [write(f"{group}/cgroup.procs", "0") for group in groups])
    finally:
        for group in groups:
            _remove_group(group)
    sys.exit(status)


def _make_group(group):
    os.mkdir(group)
    for name in ("cpuset.cpus", "cpuset.mems"):
        if os.path.exists(f"{group}/{name}"):
            write(f"{group}/{name}", read(f"{group}/../{name}"))


def _remove_group(group):
    end = time.monotonic() + 30
    for path, _, _ in os.walk(group, topdown=False):
        while read(f"{path}/cgroup.procs") and time.monotonic() < end:
            time.sleep(0.1)  # one step of a bounded poll
        os.rmdir(path)


def _furnish(folder):
    run("mount", "--make-rshared", "/")
    run("mount", "-t", "sysfs", "-o", "ro", "sysfs", "/sys")
    for path in (folder, "/run", "/var/lib", "/var/log", CGROUPS):
        run("mount", "-t", "tmpfs", "-o", "mode=755", "tmpfs", path)
    for controllers in hierarchies():
        os.mkdir(_mount_point(controllers))
        run("mount", "-t", "cgroup", "-o", controllers, "cgroup", _mount_point(controllers))
    for name in ("vm", "kernel", "fs"):
        run("mount", "--bind", "-o", "ro", f"/proc/sys/{name}", f"/proc/sys/{name}")
    for name, value in KUBELET_SYSCTLS.items():
        run("mount", "--bind", write(f"{folder}/sysctl/{name}", f"{value}\n"), f"/proc/sys/{name}")

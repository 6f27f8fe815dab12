"""What happens to a node's disk: it grows slow or full, and files of its clusterdir are damaged."""
import os
import resource
import shutil
import subprocess

SLOW_SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "slow_disk.c")
DAMAGES = ("deleted", "cut", "emptied", "old")


def data_of(node):
    return os.path.join(node.folder, "clusterdir")


def files_of(node):
    """Below its clusterdir."""
    return sorted(os.path.relpath(os.path.join(folder, name), data_of(node))
                  for folder, _, names in os.walk(data_of(node)) for name in names)


def keep_old(node):
    """A copy of the files of a node that does not run, for damage(…, "old")."""
    shutil.rmtree(data_of(node) + ".old", ignore_errors=True)
    shutil.copytree(data_of(node), data_of(node) + ".old")


def damage(node, name, how):
    """A file that was not there when keep_old was called is deleted by "old"."""
    path, old = os.path.join(data_of(node), name), os.path.join(data_of(node) + ".old", name)
    if how == "old" and os.path.exists(old):
        os.replace(shutil.copy(old, path + ".restored"), path)
    elif how in ("deleted", "old"):
        os.remove(path)
    else:
        os.truncate(path, os.path.getsize(path) // 2 if how == "cut" else 0)


def set_full(node, is_full):
    """No file of a running node may grow beyond its present log; nor may the text of its own log, which is far shorter."""
    sizes = [os.path.getsize(os.path.join(data_of(node), name)) for name in files_of(node) if name.startswith("log.")]
    limit = sizes[-1] if is_full else resource.RLIM_INFINITY
    resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (limit, resource.RLIM_INFINITY))


class SlowDisks:
    """For nodes that have not been started yet. Needs a C compiler."""

    def __init__(self, nodes, folder, slow="/clusterdir/"):
        library = os.path.join(folder, "libslow_disk.so")
        subprocess.run([os.environ.get("CC", "cc"), "-O2", "-shared", "-fPIC", "-o", library, SLOW_SOURCE, "-ldl"], check=True)
        for node in nodes:
            preloaded = " ".join(filter(None, [node.environment.get("LD_PRELOAD"), library]))
            node.environment = {**node.environment, "LD_PRELOAD": preloaded, "TORC_SLOW_DISK": os.path.join(node.folder, "slow"),
                                "TORC_SLOW_FOLDER": slow,
                                "ASAN_OPTIONS": "verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", "")}

    @staticmethod
    def set(node, delay_ms):
        with open(node.environment["TORC_SLOW_DISK"], "wb") as file:
            file.truncate(delay_ms)

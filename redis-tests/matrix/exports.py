"""The journeys on which the data leaves its set-up: a backup, an import, and CHANGES."""
import contextlib
import os
import subprocess

from cluster_under_test import ReplyError
from outcome import expect_refusal, recovered
from setups import KEY_TEXT, OneServer, setting, until
from visitor import Visitor

ADMIN = os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "..", "utils", "torc-admin")


def run_admin(*arguments):
    done = subprocess.run([ADMIN, *arguments], stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=120, check=False)
    assert done.returncode == 0, f"torc-admin {arguments[0]}: {done.stderr[-500:]}"


@contextlib.contextmanager
def running(setup):
    try:
        setup.start()
        yield setup
    finally:
        setup.stop()


def twin_of(setup):
    return running(setup.twin())


def backup_and_restore(setup):
    """Over later data. In a cluster it is taken at one kind of port, and restored at the other."""
    file, saved = os.path.join(setup.folder, "backup"), setup.contents
    options = ("--server", setup.binary, *(("--key-command", f"echo {KEY_TEXT}") if setup.is_encrypted else ()))
    run_admin("backup", f"127.0.0.1:{setup.nodes[0].standalone_port}", file, *options)
    setup.rewrite()
    run_admin("restore", file, f"127.0.0.1:{setup.nodes[-1].port}", "--replace", *options)
    setup.contents = saved
    return lacking_now_and_later(setup)


def import_into_twin(setup):
    with twin_of(setup) as twin:
        run_admin("import", f"127.0.0.1:{setup.nodes[0].port}", f"127.0.0.1:{twin.nodes[0].port}", "--cut-over", "--verify",
                  "--pause", "20", "--hold", "0")
        with Visitor(setup.nodes[0]) as visitor:
            visitor.client.call("CLIENT", "UNPAUSE")
        twin.contents = setup.contents
        return lacking_now_and_later(twin)


def lacking_now_and_later(setup):
    lacking = setup.differences()
    if lacking.keys() == {"users"}:
        with Visitor(setup.nodes[0]) as visitor:
            visitor.write({"user": setup.contents.things["user"]})
        setup.keep_users()
    if lacking.keys() <= {"users"}:
        recovered(setup)
    return lacking


def changes(setup):
    """A plain server is fed with them while the data set is written from nothing, and then once more."""
    node = setup.nodes[0]
    if setup.is_cluster and setting(node, "cluster-changes-memory") == "0":
        expect_refusal(node, ("CHANGES", "$"), "set cluster-changes-memory", "switched off")
    options = ("WITHAVAILABLE",) if setup.is_cluster else ()
    with Visitor(node) as visitor:
        visitor.client.call("FLUSHALL")
        visitor.client.call("FUNCTION", "FLUSH")
    with running(OneServer(setup.binary)) as mirror, Visitor(mirror.nodes[0]) as visitor:
        place, refused = "$", []

        def has_seen(mark):
            """With three nodes, each has a copy of all."""
            nonlocal place
            place, commands = node.call("CHANGES", place, "COUNT", 10_000, *options)
            for db, command in commands:
                reply = visitor.run(db, [command])[0] if b"SLOTS" not in command[1:2] else None  # the flush above
                refused.extend([f"{command!r:.100}: {reply}"] if isinstance(reply, ReplyError) else [])
            return not commands and visitor.run(0, [("GET", "mark")])[0] == mark
        has_seen(None)
        for mark in (b"first", b"second"):
            setup.rewrite()
            with Visitor(node) as writer:
                writer.client.call("SET", "mark", mark)
            until(lambda: has_seen(mark), "the last change")
        lacking = setup.differences(mirror.nodes)
    return lacking | ({"commands that the mirror refuses": refused} if refused else {})

"""The journeys of servers and nodes; and the list of all.

A journey gets a set-up that holds the data set, and leaves it so. It returns what a copy of the data lacks, by group, or raises
Refused once it has seen the refusal.
"""
import signal

from exports import backup_and_restore, changes, import_into_twin, run_admin, twin_of
from mishaps import aborted_transaction, eviction, full_disk
from outcome import Refused, expect_refusal, recovered
from setups import figure, until
from visitor import Visitor


def restart_from_log(setup):
    if not setup.has_disk:
        lose_all(setup)
    setup.restart()
    recovered(setup)


def restart_from_checkpoint(setup):
    if not setup.has_disk:
        lose_all(setup)
    setup.save_and_restart()
    if not setup.is_cluster:
        setup.assert_same("after a restart from a rewritten log")
        setup.cool()
        setup.nodes[0].call("SAVE")
        setup.restart("--appendonly", "no")
        setup.assert_same("after a restart from a snapshot")
        setup.restart()
    recovered(setup)


def lose_all(setup):
    def count_warnings():
        return sum(node.log().count("EMPTY") for node in setup.nodes)
    before = count_warnings()
    setup.restart()
    with Visitor(setup.nodes[0]) as visitor:
        assert visitor.run(0, [("DBSIZE",), ("FT._LIST",), ("FUNCTION", "LIST")]) == [0, [], []], "something is left"
    assert count_warnings() > before, "no log says that the cluster is empty"
    setup.set_policy()
    raise Refused("no disk")


def follow(follower, primary):
    follower.call("REPLICAOF", "127.0.0.1", primary.port)
    await_stream(follower, primary)


def await_stream(follower, primary):
    end = int(figure(primary, "master_repl_offset"))
    until(lambda: figure(follower, "master_link_status") == "up" and int(figure(follower, "slave_repl_offset")) >= end,
          "the replica")


def replica(setup):
    primary = setup.nodes[0]
    if setup.is_cluster:
        expect_refusal(primary, ("PSYNC", "?", -1), "cluster", "no stream")
    with twin_of(setup) as twin:
        follow(twin.nodes[0], primary)
        lacking = setup.differences(twin.nodes)
        setup.rewrite()
        await_stream(twin.nodes[0], primary)
        return setup.differences(twin.nodes) | lacking


def failover(setup):
    return failover_of_node(setup) if setup.is_cluster else failover_to_replica(setup)


def failover_to_replica(setup):
    with twin_of(setup) as twin:
        follow(twin.nodes[0], setup.nodes[0])
        setup.rewrite()
        await_stream(twin.nodes[0], setup.nodes[0])
        setup.nodes[0].kill()
        twin.nodes[0].call("REPLICAOF", "NO", "ONE")
        twin.contents = setup.contents
        lacking = twin.differences()
        twin.save_and_restart()
        lacking |= twin.differences()
    setup.restart()
    return lacking


def failover_of_node(setup):
    *others, lost = setup.nodes
    lost.kill()
    for node in others:
        until(lambda: node.figures()["cluster_nodes_gone"] == "1" and node.figures()["cluster_state"] == "ok", "the failover")
    setup.assert_same("while a node is gone", others)
    setup.contents = setup.contents.following()
    setup.contents.write(others[0])
    lost.start()
    setup.wait_ready()
    recovered(setup)


def need_cluster(setup):
    if not setup.is_cluster:
        expect_refusal(setup.nodes[0], ("CLUSTER", "INFO"), "cluster support disabled", "no cluster")


def rebuild(setup):
    need_cluster(setup)
    node = setup.nodes[1]
    node.kill()
    node.wipe()
    node.start()
    setup.wait_ready()
    recovered(setup)


def join(setup):
    need_cluster(setup)
    setup.add_node()
    recovered(setup)
    remove_last(setup)


def drain(setup):
    """What the node takes with it was written while it led."""
    need_cluster(setup)
    setup.add_node()
    setup.rewrite()
    remove_last(setup)
    recovered(setup)


def remove_last(setup):
    run_admin("drain", f"127.0.0.1:{setup.nodes[-1].standalone_port}", "--timeout", "100")
    setup.nodes.pop().kill(signal.SIGTERM)
    setup.wait_ready()


JOURNEYS = {
    "log": restart_from_log, "checkpoint": restart_from_checkpoint, "failover": failover, "rebuild": rebuild, "join": join,
    "drain": drain, "replica": replica, "backup": backup_and_restore, "import": import_into_twin, "changes": changes,
    "abort": aborted_transaction, "eviction": eviction, "full-disk": full_disk,
}

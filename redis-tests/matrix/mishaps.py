"""The journeys on which something goes wrong where the data is: an aborted transaction, full memory, a full disk."""
import itertools
import os
import resource

from cluster_under_test import ReplyError
from outcome import recovered
from setups import BALLAST_DB, figure, until
from visitor import Visitor

BALLAST_BYTES = 32 << 10
HARMS = (("FLUSHALL",), ("FLUSHDB",), ("SWAPDB", 0, 1), ("FUNCTION", "FLUSH"), ("FUNCTION", "DELETE", "shop"),
         ("FT.DROPINDEX", "docs"), ("FT.DROPINDEX", "docs", "DD"), ("FT.ALIASDEL", "shop"), ("FT.DICTDEL", "words", "always"),
         ("FT.SYNUPDATE", "docs", "more", "boot", "sneaker"), ("ACL", "DELUSER", "ann"), ("XGROUP", "DESTROY", "jobs", "workers"))


def aborted_transaction(setup):
    """By WATCH, by a command that is refused, and by DISCARD. One harm at a time: a refusal of one would hide the others.
    In database 1 too, since a cluster refuses to flush available keys in a transaction."""
    keys = [thing.key for thing in setup.contents.things.values()
            if thing.key and thing.db == 0 and thing.group != "available keys"]
    with Visitor(setup.nodes[0]) as visitor:
        for db, harm in itertools.product((0, 1), (*HARMS, ("DEL", *keys))):
            for commands in ([("WATCH", "watched"), ("INCR", "watched"), ("MULTI",), harm, ("EXEC",)],
                             [("MULTI",), harm, ("GET",), ("EXEC",)]):
                reply = visitor.run(db, commands)[-1]
                assert reply is None or isinstance(reply, ReplyError), f"a transaction with {harm[0]} was not aborted: {reply}"
            visitor.run(db, [("MULTI",), harm, ("DISCARD",)])
    recovered(setup)


def add_ballast(visitor, numbers):
    """It does not compress. Returns the errors."""
    replies = visitor.run(BALLAST_DB, [("SET", f"ballast:{next(numbers)}", os.urandom(BALLAST_BYTES)) for _ in range(16)])
    return [reply for reply in replies if isinstance(reply, ReplyError)]


def eviction(setup):
    """Each key is whole or gone, the indexes know which, and nothing else goes. Those that have gone are written again."""
    things, answers, numbers = setup.contents.things, setup.contents.answers, itertools.count()
    keyed = {name: thing for name, thing in things.items() if thing.key}
    with Visitor(setup.nodes[0]) as visitor:
        def find_gone():
            return {name for name, thing in keyed.items() if visitor.run(thing.db, [("EXISTS", thing.key)]) == [0]}

        def count_evicted():
            return sum(int(figure(node, "evicted_keys")) for node in setup.nodes)
        used = max(int(figure(node, "used_memory")) for node in setup.nodes)
        small_tier = {"maxdisk": "8mb"} if setup.has_tier else {}
        before = setup.configure(maxmemory=used + (8 << 20), maxmemory_policy="allkeys-lru", **small_tier)
        evicted = count_evicted()
        until(lambda: not add_ballast(visitor, numbers) and count_evicted() > evicted + 30 and find_gone(),
              "evictions, and writes")
        setup.configure(**before)
        setup.drop_ballast()
        gone = find_gone()
        for name, thing in keyed.items():
            assert name in gone or visitor.read(thing) == answers[name], f"{name} is neither whole nor gone"
        if "dictionary" in things:
            left = sum(name not in gone and thing.db == 0 and thing.key.startswith("doc:") for name, thing in keyed.items())
            found = visitor.run(0, [("FT.SEARCH", "shop", "*", "LIMIT", 0, 0)])[0]
            assert found == [left], f"{left} documents are left, and the index has {found}"
    setup.contents.write(setup.nodes[0], gone)
    recovered(setup)


def limit_files(node, size):
    resource.prlimit(node.process.pid, resource.RLIMIT_FSIZE, (size, resource.RLIM_INFINITY))


def full_disk(setup):
    """At one node. It is read meanwhile, and written anew afterwards."""
    node, numbers = setup.nodes[-1], itertools.count()
    with Visitor(setup.nodes[0]) as visitor:
        for _ in range(40 if setup.has_tier else 1):
            assert not add_ballast(visitor, numbers)
        limit_files(node, 100_000)
        if setup.has_tier:
            before = setup.configure(maxmemory="1mb")
            until(lambda: figure(node, "tier_status") == "failing", "a tier that notices")
            setup.configure(**before)
        # Its reply may wait for the disk.
        visitor.client.send(("SELECT", BALLAST_DB), *(("SET", f"last:{number}", bytes(BALLAST_BYTES)) for number in range(16)))
        if setup.has_disk:
            until(lambda: figure(node, "aof_last_write_status") == "err", "a log that notices")
        if setup.is_cluster and setup.has_disk:
            until(lambda: all(other.figures()["cluster_size"] == "2" for other in setup.nodes), "other leaders")
        setup.assert_same("while the disk is full", setup.nodes[:1])
        limit_files(node, resource.RLIM_INFINITY)
    until(lambda: figure(node, "aof_last_write_status") == "ok", "a log that goes on")
    until(lambda: not setup.has_tier or figure(node, "tier_status") == "ok", "a tier that goes on")
    setup.wait_ready()
    setup.drop_ballast()
    setup.rewrite()
    recovered(setup)

"""A cluster through redis-py. Started by cluster_clients_test.py, which says what is printed and why."""
import os
import threading
import time

from redis.cluster import ClusterNode, RedisCluster

PORTS = [int(port) for port in os.environ["TORC_TEST_PORTS"].split(",")]
COUNT = 500


def expect(found, wanted):
    assert found == wanted, f"found {found!r} where {wanted!r} was expected"


def waits(r, key):
    """Pushes an element once somebody waits for it."""
    got = []
    waiter = threading.Thread(target=lambda: got.append(r.blpop(key, timeout=20)))
    waiter.start()
    while all(node["blocked_clients"] == 0 for node in r.info("clients", target_nodes=RedisCluster.PRIMARIES).values()):
        time.sleep(0.01)  # one step of a poll that the test's time limit ends
    r.rpush(key, "element")
    waiter.join()
    expect(got, [(key.encode(), b"element")])


def listens(r, channel):
    listener = r.pubsub()
    listener.subscribe(channel)
    expect(listener.get_message(timeout=10)["type"], "subscribe")
    r.publish(channel, "hello")
    expect(listener.get_message(timeout=10)["data"], b"hello")
    listener.close()


def tasks(r, name):
    keys = [f"{name}:{i}" for i in range(COUNT)]
    for i, key in enumerate(keys):
        r.set(key, i)
    pipeline = r.pipeline()
    for key in keys:
        pipeline.incr(key)
    expect(pipeline.execute(), [i + 1 for i in range(COUNT)])
    expect(r.mget_nonatomic(keys), [b"%d" % (i + 1) for i in range(COUNT)])
    expect(len(set(r.scan_iter(f"{name}:*", count=50))), COUNT)
    expect(r.delete(*keys), COUNT)
    r.mset({f"{{{name}}}a": 1, f"{{{name}}}b": 2})
    expect(r.mget(f"{{{name}}}a", f"{{{name}}}b"), [b"1", b"2"])
    expect(r.eval("return redis.call('INCRBY', KEYS[1], redis.call('GET', KEYS[2]))", 2, f"{{{name}}}a", f"{{{name}}}b"), 3)
    waits(r, f"{name}:queue")
    listens(r, f"{name}:news")
    print("ok", name, flush=True)


def trickle(r):
    number = 0
    while not os.path.exists(os.environ["TORC_TEST_OVER"]):
        number += 1
        try:
            r.set(f"trickle:{number}", number)
            print("+", number, flush=True)
        except Exception as error:  # of any kind: the test counts them
            print("-", number, repr(error), flush=True)
        time.sleep(0.001)  # a steady trickle, no flood


def main():
    # redis-py before 4.4 never gets over the loss of a node that it asks first where the slots are: here it is the last.
    nodes = [ClusterNode("127.0.0.1", port) for port in reversed(PORTS)]
    r = RedisCluster(startup_nodes=nodes, dynamic_startup_nodes=False)
    if os.environ.get("TORC_TEST_ONLY_WRITES"):
        trickle(r)
        return
    tasks(r, "before")
    trickle(r)
    tasks(r, "after")
    print("done")


main()

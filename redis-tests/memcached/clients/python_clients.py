"""python_clients.py write|read ADDRESS...: pymemcache, pylibmc in both protocols, and Django's cache on each of them."""
import sys

import django.conf
import django.core.cache
import pylibmc
import pymemcache

PHASE, *SERVERS = sys.argv[1:]
VALUES = {"text": "é", "bytes": b"\0\r\n", "number": 7, "object": {"list": [1, 2.5]}, "large": "x" * 500_000}


def named(prefix):
    return {f"{prefix}:{name}": value for name, value in VALUES.items()}


def with_pymemcache():
    client = pymemcache.HashClient(SERVERS, serde=pymemcache.serde.pickle_serde, default_noreply=False)
    if PHASE == "write":
        assert client.set_many(named("pymemcache"), expire=1000) == []
    assert client.get_many([*named("pymemcache"), "none"]) == named("pymemcache")
    value, cas = client.gets("pymemcache:number")
    assert client.cas("pymemcache:number", value, cas) is True and client.cas("pymemcache:number", 0, cas) is False
    assert client.incr("pymemcache:number", 2) == 9 and client.decr("pymemcache:number", 2) == 7
    assert not client.add("pymemcache:text", "") and client.touch("pymemcache:text", 2000) and not client.delete("none")


def with_pylibmc(prefix, binary):
    client = pylibmc.Client(SERVERS, binary=binary, behaviors={"cas": True, "ketama": True, "tcp_nodelay": True})
    if PHASE == "write":
        assert client.set_multi(named(prefix), time=1000, min_compress_len=1000) == []
    assert client.get_multi([*named(prefix), "none"]) == named(prefix)
    value, cas = client.gets(f"{prefix}:number")
    assert client.cas(f"{prefix}:number", value, cas) and not client.cas(f"{prefix}:number", 0, cas)
    assert client.incr(f"{prefix}:number", 2) == 9 and client.decr(f"{prefix}:number", 2) == 7
    assert len(client.get_stats()) == len(SERVERS)


def with_django(backend):
    cache = django.core.cache.caches[backend]
    if PHASE == "write":
        assert cache.set_many(named(backend), timeout=60 * 86400) == []
    assert cache.get_many(named(backend)) == named(backend)
    assert cache.incr(f"{backend}:number") == 8 and cache.decr(f"{backend}:number") == 7
    assert cache.get_or_set("made", lambda: [1]) == [1] and cache.touch("made") and cache.delete("made")
    cache.set("passed", 1, timeout=0)
    assert cache.get("passed") is None


BACKENDS = ("PyMemcacheCache", "PyLibMCCache")
django.conf.settings.configure(CACHES={name: {"BACKEND": f"django.core.cache.backends.memcached.{name}", "LOCATION": SERVERS}
                                       for name in BACKENDS})
with_pymemcache()
with_pylibmc("text", binary=False)
with_pylibmc("binary", binary=True)
for name in BACKENDS:
    with_django(name)

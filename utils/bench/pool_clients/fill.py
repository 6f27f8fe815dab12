"""Readers of one page, each through a Django cache of its own. Started by ../pools.py: fill.py PORT READERS SECONDS"""
import random
import sys
import threading
import time
from importlib import import_module

PORT, READERS, SECONDS = map(int, sys.argv[1:])
# Caches with the same URL would share their connections.
import_module("django.conf").settings.configure(CACHES={
    str(number): {"BACKEND": "django_redis.cache.RedisCache", "LOCATION": f"redis://127.0.0.1:{PORT}/1?client_name={number}"}
    for number in range(READERS)})
caches = import_module("django.core.cache").caches


def fill() -> str:
    sys.stdout.write(f"fill {time.time()}\n")
    time.sleep(0.2)
    return "page"


def read(number: int) -> None:
    cache = caches[str(number)]
    end = time.monotonic() + SECONDS
    while time.monotonic() < end:
        time.sleep(random.uniform(0, 0.2))
        cache.get_or_set("page", fill, 1)


for reader in range(READERS):
    threading.Thread(target=read, args=(reader,)).start()

"""redis-py and Celery for sentinel_clients_test.py. The worker imports this file for its task."""
import contextlib
import os
import ssl
import time

import redis
from celery import Celery
from kombu.exceptions import OperationalError

PORTS = os.environ["TORC_TEST_PORTS"].split(",")
AUTHORITY = os.environ.get("TORC_TEST_AUTHORITY")
CHECKS = {"ssl_ca_certs": AUTHORITY, "ssl_cert_reqs": ssl.CERT_REQUIRED} if AUTHORITY else {}
TLS = {"ssl": True, **CHECKS} if AUTHORITY else {}
primary = redis.Sentinel([("127.0.0.1", int(port)) for port in PORTS], sentinel_kwargs=TLS, **TLS).master_for("cache")
app = Celery(broker=";".join(f"sentinel://127.0.0.1:{port}" for port in PORTS), broker_use_ssl=CHECKS,
             broker_transport_options={"master_name": "cache", "sentinel_kwargs": TLS})


@app.task(name="count")
def count():
    primary.incr("count:celery")


if __name__ == "__main__":
    for _ in range(6000):
        with contextlib.suppress(redis.ConnectionError, OperationalError):
            primary.incr("count:redis-py")
            count.delay()
        time.sleep(0.1)  # the pace of the load

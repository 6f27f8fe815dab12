"""The HTTP probes of a cluster's nodes, and what the nodes say of their health."""
import http.client

from cluster_under_test import ADDRESSES
from free_ports import free_port


def open_probes(node):
    """From its next start on."""
    node.http_port = free_port()
    node.options += ["--http-port", str(node.http_port)]


def get(node, path):
    """Status and text; (None, "") while nobody listens."""
    link = http.client.HTTPConnection(ADDRESSES.get(node.port, "127.0.0.1"), node.http_port, timeout=30)
    try:
        link.request("GET", path)
        reply = link.getresponse()
        return reply.status, reply.read().decode()
    except OSError:
        return None, ""
    finally:
        link.close()


def says_yes(node, path):
    return get(node, path)[0] == 200


def health_of(node):
    """CLUSTER HEALTH, with dictionaries for its maps."""
    def decoded(value):
        if isinstance(value, list):
            return [as_dict(item) for item in value]
        return value and value.decode()

    def as_dict(items):
        return {name.decode(): decoded(value) for name, value in zip(items[::2], items[1::2])}
    return as_dict(node.call("CLUSTER", "HEALTH"))


def recovery_plan(node):
    """The text of CLUSTER RECOVER, and the command that confirms it, if there is one."""
    text = node.call("CLUSTER", "RECOVER").decode()
    last = text.splitlines()[-1]
    return text, last.split() if last.startswith("CLUSTER RECOVER CONFIRM ") else None

"""Names and addresses of machines, as they go into certificates, configuration files and URLs."""
from __future__ import annotations

import argparse
import ipaddress
import re

NAME = re.compile(r"(?!-)[a-z0-9-]{1,63}(?<!-)(\.(?!-)[a-z0-9-]{1,63}(?<!-))*")
NAME_LENGTH_MAX = 253


def ip_of(host: str) -> ipaddress.IPv4Address | ipaddress.IPv6Address | None:
    try:
        return ipaddress.ip_address(host)
    except ValueError:
        return None


def is_loopback(host: str) -> bool:
    ip = ip_of(host)
    return ip.is_loopback if ip else host == "localhost"


def parse(text: str) -> str:
    """For argparse. Each machine has one spelling: a name in lower case, an address in its shortest form."""
    host = text.lower().removeprefix("[").removesuffix("]").removesuffix(".")
    if mistake := _mistake_in(host):
        raise argparse.ArgumentTypeError(f"'{text}' {mistake}")
    return str(ip_of(host) or host)


def _mistake_in(host: str) -> str | None:
    if ip := ip_of(host):
        if ip.is_unspecified or ip.is_multicast or "%" in host:
            return "is no address at which others can reach one machine"
        return None
    if "," in host or " " in host:
        return "is a list: give each host as an argument of its own"
    if "@" in host or "://" in host:
        return "has a user or a scheme: give only the host"
    if re.fullmatch(r".+:\d+", host):
        return "has a port: give only the host, and --port for all"
    if host.rpartition(".")[2].isdigit():
        return "is no valid IP address"
    if not NAME.fullmatch(host) or len(host) > NAME_LENGTH_MAX:
        return "is no host name that a certificate can have: only a-z, 0-9, - and . are allowed"
    return None

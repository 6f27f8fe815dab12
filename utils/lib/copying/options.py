"""Options of programs that get into a server: user, password, TLS."""
from __future__ import annotations

import argparse
import os
import ssl
from pathlib import Path

from copying.cluster_folder import OPERATOR, FolderNodes
from copying.link import Address, Login

USUAL_PORT = 6379


def _without_url_parts(text: str) -> str:
    """HOST:PORT of redis://HOST[:PORT][/0]. What else a URL may say is refused, so that it is never ignored."""
    scheme, is_url, rest = text.partition("://")
    if not is_url:
        return text
    if "@" in rest or "?" in rest:
        raise ValueError("the URL may have only host and port: user and password have options of their own (--help)")
    if scheme not in ("redis", "valkey"):
        raise ValueError(f"write redis:// or HOST:PORT, not {scheme}://. TLS has options of its own (--help)")
    place, _, database = rest.partition("/")
    if database not in ("", "0"):
        raise ValueError(f"'{text}' names a database, but this works on all")
    return place if ":" in place.rpartition("]")[2] else f"{place}:{USUAL_PORT}"


def address(text: str) -> Address:
    """For argparse: HOST:PORT, or a redis:// URL."""
    try:
        if "," in text:
            raise ValueError(f"'{text}' is not HOST:PORT of one server")
        return Address.parse(_without_url_parts(text))
    except ValueError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def addresses(text: str) -> list[Address]:
    """For argparse: HOST:PORT,HOST:PORT, or a folder of torc-admin init."""
    if not os.path.isdir(text):
        if ":" not in text:
            raise argparse.ArgumentTypeError(f"'{text}' is not HOST:PORT, and not a folder")
        return [address(part) for part in text.split(",")]
    try:
        return FolderNodes(Path(text))
    except OSError as error:
        raise argparse.ArgumentTypeError(str(error)) from None


def one_node(text: str) -> list[Address]:
    """For argparse: the same, of a single node."""
    if not os.path.isdir(text):
        return [address(text)]
    nodes = addresses(text)
    if len(nodes) > 1:
        raise argparse.ArgumentTypeError(f"'{text}' is a whole cluster: name one of the folders in its machines/")
    return nodes


def add_login(parser: argparse.ArgumentParser, side: str, place: str) -> None:
    """`side`: what the options begin with, if anything."""
    group = parser.add_argument_group(f"to get into the {place}")
    prefix = _prefix(side)
    group.add_argument(prefix + "user", metavar="NAME")
    group.add_argument(prefix + "password-file", metavar="FILE",
                       help=f"its first line; or the environment's {_variable(side)}: a command line is for all to see")
    group.add_argument(prefix + "tls", action="store_true")
    group.add_argument(prefix + "cacert", metavar="FILE", help="who signs its certificates; else whom this machine trusts")
    group.add_argument(prefix + "cert", metavar="FILE")
    group.add_argument(prefix + "key", metavar="FILE")


def login(options: argparse.Namespace, side: str, nodes: list[Address], is_only_side: bool = False) -> Login:
    """`is_only_side`: no other server is involved, so TORC_PASSWORD can only mean this one.

    If `nodes` come from a cluster's folder, that has what the options leave open: the authority, the operator, and the passwords.
    """
    user, file, wants_tls, authority, certificate, key = (
        getattr(options, f"{side}_{what}" if side else what)
        for what in ("user", "password_file", "tls", "cacert", "cert", "key"))
    if isinstance(nodes, FolderNodes):
        user, authority = user or OPERATOR, authority or str(nodes.folder.authority_certificate)
        if not file and nodes.folder.password_file(user).exists():
            file = str(nodes.folder.password_file(user))
    context = _tls_context(authority, certificate, key) if wants_tls or authority or certificate else None
    password = os.environ.get(_variable(side), os.environ.get(_variable("")) if is_only_side else None)
    if file:
        with open(file, "rb") as lines:  # a password is any bytes
            password = os.fsdecode(lines.readline().rstrip(b"\r\n"))
    return Login(user, password, context, f"{_prefix(side)}password-file, or {_variable(side)}")


def _tls_context(authority: str | None, certificate: str | None, key: str | None) -> ssl.SSLContext:
    for path in filter(None, (authority, certificate, key)):
        os.stat(path)  # ssl names no file in its errors
    try:
        context = ssl.create_default_context(cafile=authority)
    except ssl.SSLError as error:
        raise OSError(f"{authority} is no file of certificates in PEM: {error}") from None
    # As the server and redis-cli. From Python 3.13 on the default refuses an authority as `openssl req -x509` makes it.
    context.verify_flags &= ~ssl.VERIFY_X509_STRICT
    context.check_hostname = authority is None  # an authority of one's own signs nothing else
    if certificate:
        try:
            context.load_cert_chain(certificate, key)
        except ssl.SSLError as error:
            raise OSError(f"{certificate} and {key or 'its key'} are no certificate and its key in PEM: {error}") from None
    return context


def _prefix(side: str) -> str:
    return f"--{side}-" if side else "--"


def _variable(side: str) -> str:
    return f"TORC_{side.upper()}_PASSWORD" if side else "TORC_PASSWORD"

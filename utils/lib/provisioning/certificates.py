"""A cluster's authority and its nodes' certificates, made by the openssl command.

They have the extensions that strict verifiers demand, such as Python's from 3.13 on. `openssl ca` signs them, because in OpenSSL
3.0 nothing else can date a certificate back: a machine whose clock is behind would refuse one that begins now.
"""
from __future__ import annotations

import secrets
import subprocess
import tempfile
from datetime import datetime, timedelta, timezone
from pathlib import Path
from typing import Iterable

from copying.cluster_folder import ClusterFolder
from operating.node import Failure
from provisioning import files
from provisioning.hosts import ip_of

AUTHORITY_YEARS, NODE_YEARS = 20, 5
BACKDATED = timedelta(days=1)

# In place of the system's file, whose defaults differ between distributions.
CONFIGURATION = """\
[req]
distinguished_name = any_name
[ca]
default_ca = torc
[torc]
database = index
serial = serial
new_certs_dir = .
default_md = sha256
policy = any_name
x509_extensions = extensions
[any_name]
commonName = supplied
[extensions]
subjectKeyIdentifier = hash
authorityKeyIdentifier = keyid:always
"""
AUTHORITY_EXTENSIONS = """\
basicConstraints = critical, CA:true, pathlen:0
keyUsage = critical, keyCertSign, cRLSign
"""
# A node is also the client of other nodes.
NODE_EXTENSIONS = """\
basicConstraints = critical, CA:false
keyUsage = critical, digitalSignature
extendedKeyUsage = serverAuth, clientAuth
"""


def new_key() -> str:
    return _openssl("genpkey", "-algorithm", "EC", "-pkeyopt", "ec_paramgen_curve:P-256")


def create_authority(cluster: ClusterFolder) -> None:
    files.write(cluster.authority_key, new_key())
    # Its name is unique, so that a client can trust the authorities of several clusters.
    certificate = _sign(cluster.authority_key, f"Torc authority {secrets.token_hex(4)}", AUTHORITY_EXTENSIONS, AUTHORITY_YEARS,
                        ["-selfsign", "-keyfile", str(cluster.authority_key.absolute())])
    files.write(cluster.authority_certificate, certificate, files.PUBLIC)


def issue(cluster: ClusterFolder, key: Path, hosts: Iterable[str]) -> str:
    """Returns a certificate for that key, valid for these names and addresses."""
    for needed in (cluster.authority_key, cluster.authority_certificate, key):
        if not needed.is_file():
            raise Failure(f"{needed} is missing, and a certificate cannot be signed without it")
    names = ", ".join(f"{'IP' if ip_of(host) else 'DNS'}:{host}" for host in dict.fromkeys(hosts))
    return _sign(key, "Torc node", f"{NODE_EXTENSIONS}subjectAltName = {names}\n", NODE_YEARS,
                 ["-cert", str(cluster.authority_certificate.absolute()), "-keyfile", str(cluster.authority_key.absolute())])


def _sign(key: Path, common_name: str, extensions: str, years: int, signer: list[str]) -> str:
    now = datetime.now(timezone.utc)
    start, end = (f"{moment:%Y%m%d%H%M%SZ}" for moment in (now - BACKDATED, now + timedelta(days=365.25 * years)))
    with tempfile.TemporaryDirectory(prefix="torc-init-") as scratch:
        Path(scratch, "configuration").write_text(CONFIGURATION + extensions, encoding="ascii")
        Path(scratch, "index").touch()
        _openssl("req", "-new", "-config", "configuration", "-key", str(key.absolute()), "-subj", f"/CN={common_name}",
                 "-out", "request", folder=scratch)
        return _openssl("ca", "-batch", "-config", "configuration", "-in", "request", "-notext", "-rand_serial",
                        "-startdate", start, "-enddate", end, *signer, folder=scratch)


def _openssl(*arguments: str, folder: str | None = None) -> str:
    try:
        done = subprocess.run(["openssl", *arguments], cwd=folder, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                              errors="replace", check=False)
    except FileNotFoundError:
        raise Failure("certificates are made by the openssl command, which is not on PATH: apt install openssl") from None
    if done.returncode != 0:
        raise Failure(f"openssl {arguments[0]} has failed: {done.stderr.strip()}")
    return done.stdout

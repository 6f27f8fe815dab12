"""A new cluster's secret and users. Machines get only the digests of the passwords."""
from __future__ import annotations

import hashlib
import secrets

from copying.cluster_folder import OPERATOR, ClusterFolder
from provisioning import files

APPLICATION, MONITOR = "app", "monitor"
SECRET_BYTES = 32

# Only the operator has CONFIG GET: it returns cluster-secret, with which a client can act as any user.
RULES = {
    # Of @dangerous it has what frameworks send: INFO (most job queues), CLIENT LIST (RQ, BullMQ), FLUSHDB, KEYS and DELMATCH (to
    # clear a cache), SORT (RQ), ROLE (Sentinel clients) and FT.DROPINDEX (object mappers).
    APPLICATION: "~* &* +@all -@admin -@dangerous +info +client|list +flushdb +keys +delmatch +sort +sort_ro +role +ft.dropindex",
    OPERATOR: "~* &* +@all",
    # Without any key pattern it sees neither the names of keys nor the arguments in the slow log.
    MONITOR: "-@all +ping +info +latency|histogram +latency|latest +slowlog|get +slowlog|len +pool|stats "
             "+cluster|info +cluster|health +cluster|nodes +cluster|shards",
}


def create(cluster: ClusterFolder) -> str:
    """Writes a password file for each user, and returns the lines for the nodes."""
    lines = ["# The same on all nodes. The users' passwords are in the folder that torc-admin init has written.",
             f"cluster-secret {secrets.token_hex(SECRET_BYTES)}", "user default off resetpass resetkeys resetchannels -@all"]
    for user, rules in RULES.items():
        password = secrets.token_hex(SECRET_BYTES)
        files.write(cluster.password_file(user), password + "\n")
        lines.append(f"user {user} on #{hashlib.sha256(password.encode()).hexdigest()} {rules}")
    return "\n".join(lines) + "\n"


def password_of(cluster: ClusterFolder, user: str) -> str:
    return cluster.password_file(user).read_text(encoding="utf-8").strip()

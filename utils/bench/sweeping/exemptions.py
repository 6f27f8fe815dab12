"""The commands that have no case, by reason."""

_BY_REASON = {
    "ends the server or the connection": "shutdown quit",
    "turns the connection into a stream": "monitor",
    "stops other clients, or needs a script that does not end": "client|pause function|kill script|kill",
    "reads or writes files; compare.py times saves and rewrites": "save bgsave bgrewriteaof config|rewrite acl|load acl|save",
    "replication; replication_cost.py times it": "replicaof slaveof failover replconf psync sync",
    "needs a second server": "migrate",
    "only nodes and logs send it": "cluster|forward pool|load pool|release pool|tally",
    "changes the cluster's members or slots": """
        cluster|addslots cluster|addslotsrange cluster|bumpepoch cluster|delslots cluster|delslotsrange cluster|drain
        cluster|failover cluster|flushslots cluster|forget cluster|meet cluster|recover cluster|replicate cluster|reset
        cluster|saveconfig cluster|set-config-epoch cluster|setslot""",
    "is off by default, and only names a node to a client that connects": "sentinel",
    "starts work in the background": "cluster|repair",
    "is for tests and debuggers": "debug pfdebug pfselftest script|debug",
    "needs an ID that changes with every request; FT.AGGREGATE times the rows": "ft.cursor|read ft.cursor|del",
    "needs a recorded latency spike": "latency|graph",
}
EXEMPT = {name: reason for reason, names in _BY_REASON.items() for name in names.split()}

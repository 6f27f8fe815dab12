#!/usr/bin/env python3
"""What main stores and offers is kept: files of earlier servers load, and their commands and settings are still there.

released_test.py --server PATH                  compares the server with every folder beside this file
released_test.py --server PATH --write NAME     makes such a folder with this server

A folder holds what one server wrote (snapshot, log before and after a rewrite and encrypted, an encrypted backup, ACL file,
configuration after CONFIG REWRITE), and in `holds.json` what these files must hold, its commands with their arities and the names of its settings.
The first is named after its commit. Whoever changes how something is written adds a folder in the same commit, named
after what is new: the test fails until then.
"""
import argparse
import json
import os
import re
import shutil
import signal
import subprocess
import sys
import tempfile
import time

sys.path.insert(0, os.path.join(os.path.dirname(os.path.abspath(__file__)), "..", "support"))
from free_ports import free_port  # noqa: E402
from link import Link  # noqa: E402

HERE = os.path.dirname(os.path.abspath(__file__))
BACKUP = os.path.join(HERE, "..", "..", "utils", "backup")
SEALED = "backup.torcbak"
FAR_MS = 4102444800000  # the year 2100
DATABASES = (0, 7)
KEY = ("--encryption-key-command", "echo " + "a" * 64)
LIBRARY = "#!lua name=mylib\nredis.register_function('double', function(keys, args) return args[1] * 2 end)\n"

# One command a line. Together they bring every type in every form, and every kind of effect that a log holds.
COMMANDS = f"""
SELECT 0
SET plain value
SET number 12345
SET empty ""
SET deadline v PXAT {FAR_MS}
SETRANGE long 3000 end
APPEND plain " and more"
INCRBYFLOAT float 3.25
SETBIT bits 100 1
PFADD hyperloglog a b c d e
MSET m1 1 m2 2 m3 3
DEL m2
RENAME m3 m4
RPUSH list a b 3 -4 {"x" * 300}
LINSERT list BEFORE b between
LPOP list
SADD numbers 1 2 3 500000
SADD words one two 3
SADD popped a
SPOP popped
SADD tags kept deadline 7
FIELDPEXPIREAT tags {FAR_MS} deadline 7
POOL SET pages db 7 prefix page: prefix views/ policy volatile-s3fifo min 1mb max 40% ttl 60 max-ttl 90 fill-wait 500 grace 3
POOL SET gone db 1
POOL DEL gone
HSET hash field value number 17 {"f" * 80} long
HINCRBY hash number 3
HSET fields kept v deadline v gone v
HPEXPIREAT fields {FAR_MS} FIELDS 1 deadline
HDEL fields gone
ZADD zset 1 one 2.5 two -inf least
ZINCRBY zset 0.25 one
GEOADD places 13.361389 38.115556 Palermo 15.087269 37.502669 Catania
XADD stream 1-1 f v
XADD stream 2-1 f v g w
XADD stream 3-1 other "a b"
XADD stream 4-1 f v
XDEL stream 2-1
XGROUP CREATE stream group 0
XREADGROUP GROUP group ann COUNT 2 STREAMS stream >
XACK stream group 1-1
XGROUP CREATECONSUMER stream group bob
XADD named 9000000000000-1 f v
XCFGSET named IDMP-DURATION 300 IDMP-MAXSIZE 5
XADD named IDMP producer first * f v
XADD named IDMP producer first * f again
XADD named IDMPAUTO other * f w
ARSET array 3 short 17 1.5 "" {"y" * 40}
ARMSET array 5000000000 far 1 gone 2 gone
ARDEL array 1
ARDELRANGE array 2 0
ARRING ring 3 a b c d
ARRING ring 5 e
ARSEEK ring 9
ARINSERT ring f
BF.INSERT bloom CAPACITY 2 ITEMS a b c
BF.INSERT sparse CAPACITY 1000000 ITEMS a b
CF.INSERT cuckoo CAPACITY 4 ITEMS a a b c c c c
CF.DEL cuckoo b
CMS.INITBYPROB counts 0.1 0.1
CMS.INCRBY counts a 3 b 5
CMS.MERGE counts 1 counts WEIGHTS 2
TOPK.RESERVE top 2 2 2 0.9
TOPK.INCRBY top a 5 b 9 c 12 d 1
TDIGEST.CREATE digest COMPRESSION 2
TDIGEST.ADD digest {" ".join(str(i * i) for i in range(30))}
JSON.SET document $ {{"n":1,"list":[1.5,null,"é"],"on":true,"gone":{{}}}}
JSON.MSET document $.text ["a"] scalar $ 18446744073709551615
JSON.MERGE document $ {{"gone":null,"more":{{"n":2}}}}
JSON.NUMINCRBY document $..n 0.25
JSON.ARRINSERT document $.list -1 1e20 -7
JSON.DEL document $.list[?@==null]
JSON.TOGGLE document .on
JSON.SET document $.halves [0.1,2] FPHA FP16
JSON.SET document $.floats [0.123456789] FPHA FP32
FT.CREATE index PREFIX 1 hash SCHEMA field TEXT
FT.ALTER index SCHEMA ADD number NUMERIC
FT.ALIASADD alias index
FT.SYNUPDATE index group value worth
FT.DICTADD dictionary word
FT.SUGADD suggestions Torque 2 PAYLOAD more
FT.SUGADD suggestions torc 1.5
VADD vectors VALUES 3 1 2 3 first SETATTR {{"n":1}}
VADD vectors VALUES 3 -1 0.5 0 second
VADD signs REDUCE 2 VALUES 3 1 -2 3 first BIN M 8
MC.SET item "F70000 E5" value
MC.SET item "MA E6" " and more"
MC.DEL item "I E7"
MULTI
SET transaction 1
INCR transaction
EXEC
EVAL "redis.call('set', KEYS[1], ARGV[1]) redis.call('pexpireat', KEYS[1], {FAR_MS})" 1 script done
COPY plain copied
PERSIST copied
SELECT 7
SET elsewhere yes
RPUSH moved 1 2 3
MOVE moved 0
SELECT 0
"""

CONFIG = b"""# kept by CONFIG REWRITE
maxmemory-policy allkeys-lru
save 900 1 300 10
client-output-buffer-limit pubsub 64mb 16mb 90
user ann on >secret ~jobs:* &news:* +@read +set -@dangerous (%R~other:* +get)
"""
SETTINGS = {"maxmemory": "1gb", "slowlog-max-len": "77", "notify-keyspace-events": "Ex", "hz": "20"}
ACL = b"user default on nopass ~* &* +@all\nuser bob on >pass ~cache:* resetchannels -@all +get +set\n"


def words_of(line):
    """Words with "double quotes"."""
    return [quoted if quoted or not plain else plain for quoted, plain in
            ((m.group(1) or "", m.group(2)) for m in re.finditer(r'"([^"]*)"|(\S+)', line))]


def readable(value):
    """A reply as JSON can hold it: text as latin-1, one character for each byte."""
    if isinstance(value, bytes):
        return value.decode("latin-1")
    if isinstance(value, list):
        return [readable(item) for item in value]
    return value


class Server:
    def __init__(self, binary, folder, *args, config=None):
        self.port = free_port()
        self.log_path = os.path.join(folder, "server.log")
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                [binary, *([config] if config else []), "--port", str(self.port), "--bind", "127.0.0.1",
                 "--dir", folder, *args], stdout=log, stderr=log, cwd=folder)
        deadline = time.monotonic() + 60
        while True:
            try:
                self.link = Link(self.port)
                if b"\nloading:0" in self.link.ask("INFO", "persistence"):
                    return
            except OSError:
                pass
            if self.process.poll() is not None or time.monotonic() > deadline:
                self.stop()
                with open(self.log_path, encoding="utf-8", errors="replace") as log:
                    sys.exit(f"{binary} does not start:\n{log.read()}")
            time.sleep(0.01)  # one step of a bounded poll

    def stop(self, how=signal.SIGTERM):
        if self.process.poll() is None:
            self.process.send_signal(how)
            self.process.wait(60)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.stop()


def stream_of(link, key):
    groups = []
    for group in link.ask("XINFO", "GROUPS", key):
        fields = dict(zip(group[::2], group[1::2]))
        name = fields[b"name"]
        pending = link.ask("XPENDING", key, name, "-", "+", 1000)
        consumers = sorted(dict(zip(c[::2], c[1::2]))[b"name"] for c in link.ask("XINFO", "CONSUMERS", key, name))
        groups.append([name, fields[b"last-delivered-id"], fields[b"entries-read"], consumers,
                       [[entry[0], entry[1], entry[3]] for entry in pending]])
    info = link.ask("XINFO", "STREAM", key)
    info = dict(zip(info[::2], info[1::2]))
    producers = [[info[name] for name in (b"idmp-duration", b"idmp-maxsize", b"pids-tracked", b"iids-tracked",
                                          b"iids-added", b"iids-duplicates")]] if b"idmp-duration" in info else []
    return [link.ask("XRANGE", key, "-", "+"), info[b"last-generated-id"], info[b"entries-added"],
            info[b"max-deleted-entry-id"], groups, *producers]


# By type: commands that tell what a sketch holds, each with the arguments after the key. They show how it hashes, too.
OF_SKETCHES = {
    b"MBbloom--": ("BF.DEBUG", "BF.MEXISTS a b c d"),
    b"MBbloomCF": ("CF.INFO", "CF.COUNT a", "CF.COUNT b", "CF.COUNT c"),
    b"CMSk-TYPE": ("CMS.INFO", "CMS.QUERY a b c"),
    b"TopK-TYPE": ("TOPK.LIST WITHCOUNT", "TOPK.COUNT a b c d"),
    b"TDIS-TYPE": ("TDIGEST.INFO", "TDIGEST.QUANTILE 0 0.5 1"),
}


def value_of(link, key, kind):
    if kind in OF_SKETCHES:
        return [link.ask(name, key, *arguments) for name, *arguments in map(str.split, OF_SKETCHES[kind])]
    if kind == b"ReJSON-RL":
        return link.ask("JSON.GET", key)
    if kind == b"trietype0":
        return link.ask("FT.SUGGET", key, "tor", "WITHSCORES", "WITHPAYLOADS")
    if kind == b"vectorset":
        return [[name, link.ask("VEMB", key, name), link.ask("VGETATTR", key, name)] for name in link.ask("VRANGE", key, "-", "+")]
    if key == b"item":
        return link.ask("MC.GETS", key, "v c u")[:3]
    if key == b"tags":
        return [[member, min(link.ask("FIELDTTL", key, member), 10**6)] for member in sorted(link.ask("SMEMBERS", key))]
    if kind == b"string":
        return link.ask("GET", key)
    if kind == b"list":
        return link.ask("LRANGE", key, 0, -1)
    if kind == b"set":
        return sorted(link.ask("SMEMBERS", key))
    if kind == b"zset":
        return link.ask("ZRANGE", key, 0, -1, "WITHSCORES")
    if kind == b"array":
        return [link.ask("ARSCAN", key, 0, 2**64 - 2), link.ask("ARNEXT", key)]
    if kind == b"stream":
        return stream_of(link, key)
    flat = link.ask("HGETALL", key)
    return sorted([field, value, link.ask("HPEXPIRETIME", key, "FIELDS", 1, field)[0]]
                  for field, value in zip(flat[::2], flat[1::2]))


def data_of(link):
    data = {}
    for database in DATABASES:
        link.ask("SELECT", database)
        for key in sorted(link.ask("KEYS", "*")):
            kind = link.ask("TYPE", key)
            held = [kind, link.ask("PEXPIRETIME", key), value_of(link, key, kind)]
            data[f"{database} {key.decode()}"] = readable(held)
    link.ask("SELECT", 0)
    data["functions"] = readable(link.ask("FUNCTION", "LIST", "WITHCODE"))
    if pools := link.ask("POOL", "LIST"):
        data["pools"] = readable(pools)
    if link.ask("FT._LIST"):
        data["indexes"] = readable([link.ask("FT._DUMP"), link.ask("FT.SEARCH", "alias", "value @number:[20 20]", "NOCONTENT")])
    return data


def commands_of(link):
    """{name: arity}, subcommands as container|name."""
    arities = {}
    for command in link.ask("COMMAND"):
        arities[command[0].decode()] = command[1]
        for sub in command[9] if len(command) > 9 else ():
            arities[sub[0].decode()] = sub[1]
    return arities


def users_of(link):
    return sorted(readable(link.ask("ACL", "LIST")))


def settings_of(link):
    flat = readable(link.ask("CONFIG", "GET", "*"))
    return dict(zip(flat[::2], flat[1::2]))


def fill(link):
    link.ask("FUNCTION", "LOAD", LIBRARY)
    for line in COMMANDS.strip().split("\n"):
        link.ask(*words_of(line))


def wait_for_rewrite(link):
    link.ask("BGREWRITEAOF")
    deadline = time.monotonic() + 30
    while True:
        info = link.ask("INFO", "persistence").decode()
        if "aof_rewrite_in_progress:0" in info and "aof_rewrite_scheduled:0" in info:
            return
        if time.monotonic() > deadline:
            sys.exit("the log's rewrite does not end")
        time.sleep(0.01)  # one step of a bounded poll


def write_files(binary, folder):
    """All that a server keeps on disk; returns what it holds."""
    held = {}
    log = os.path.join(folder, "log")
    rewritten = os.path.join(folder, "rewritten")
    snapshot = os.path.join(folder, "snapshot")
    for path in (log, rewritten, snapshot):
        os.makedirs(path)
    with Server(binary, log, "--appendonly", "yes", "--save", "") as server:
        fill(server.link)
        held["data"] = data_of(server.link)
    shutil.copytree(os.path.join(log, "appendonlydir"), os.path.join(rewritten, "appendonlydir"))
    with Server(binary, rewritten, "--appendonly", "yes", "--save", "") as server:
        wait_for_rewrite(server.link)
        server.link.ask("SET", "behind", "the rewrite")
        server.link.ask("DEL", "behind")
    encrypted = shutil.copytree(rewritten, os.path.join(folder, "encrypted"))
    subprocess.run([binary, "--encrypt", os.path.join(encrypted, "appendonlydir"), *KEY], check=True, stdout=subprocess.DEVNULL)
    with Server(binary, snapshot, "--save", "") as server:
        fill(server.link)
        server.link.ask("SAVE")
        subprocess.run([BACKUP, "save", f"127.0.0.1:{server.port}", os.path.join(folder, SEALED), "--key-command", KEY[1]], check=True)
        held["commands"] = commands_of(server.link)
        held["settings"] = sorted(settings_of(server.link))
    with open(os.path.join(folder, "torc.conf"), "wb") as file:
        file.write(CONFIG)
    with Server(binary, folder, config=os.path.join(folder, "torc.conf")) as server:
        for name, value in SETTINGS.items():
            server.link.ask("CONFIG", "SET", name, value)
        server.link.ask("CONFIG", "REWRITE")
        held["config"] = {name: value for name, value in settings_of(server.link).items()
                          if name in SETTINGS or name in ("maxmemory-policy", "save", "client-output-buffer-limit")}
        held["config users"] = users_of(server.link)
    with open(os.path.join(folder, "users.acl"), "wb") as file:
        file.write(ACL)
    with Server(binary, folder, "--aclfile", os.path.join(folder, "users.acl")) as server:
        server.link.ask("ACL", "SETUSER", "carl", "on", "~*", "+@all", "-@admin", "max-requests=100", "over-limit=refuse")
        server.link.ask("ACL", "SAVE")
        held["users"] = users_of(server.link)
    return held


def clean(folder):
    """Only what is read again stays."""
    for path, _, names in os.walk(folder):
        for name in names:
            if name in ("server.log", "torc.lock") or (name == "dump.rdb" and path == folder):
                os.remove(os.path.join(path, name))
    # The configuration names this machine's folder and port.
    path = os.path.join(folder, "torc.conf")
    with open(path, encoding="utf-8") as file:
        lines = [line for line in file if not re.match(r"(dir|port|bind|pidfile) ", line)]
    with open(path, "w", encoding="utf-8") as file:
        file.writelines(lines)


def forms_of(folder):
    """How the files of a folder are written: versions, and names that a reader must know."""
    forms = set()
    for path, _, names in os.walk(folder):
        for name in names:
            if not name.endswith((".rdb", ".aof", ".manifest", SEALED)):
                continue
            with open(os.path.join(path, name), "rb") as file:
                content = file.read()
            forms.update(match.decode() for match in re.findall(rb"\A(?:(?:REDIS|VALKEY)\d+|TORCENC\d|TORCBAK\d)", content))
            if name == SEALED or content.startswith(b"TORCENC"):
                continue  # the rest is random, and now and then looks like a field
            forms.update(match.decode() for match in re.findall(rb"^#TORC:H \d+|^#TORC:\w", content, re.MULTILINE))
            forms.update("field " + match.decode() for match in re.findall(rb"\xfa[\x01-\x3f]([a-z-]{4,40})", content))
            forms.update("log " + match.decode() for match in re.findall(rb"\r\n(select)\r\n", content, re.IGNORECASE))
    return forms


def differences(what, expected, found):
    keys = [key for key in expected if key not in found or expected[key] != found[key]]
    keys += [key for key in found if key not in expected]
    return [f"{what}: {key!r}: {expected.get(key)!r:.200} became {found.get(key)!r:.200}" for key in keys]


def accepts(new, old):
    """Whether every call that had the old arity still has the new one."""
    return new == old or (new < 0 and abs(old) >= -new)


def offers(held, link):
    """Commands and settings that an earlier server had and this one lacks."""
    commands = commands_of(link)
    settings = settings_of(link)
    wrong = [f"the command {name} is gone, or has another arity: {arity} became {commands.get(name)}"
             for name, arity in held["commands"].items() if name not in commands or not accepts(commands[name], arity)]
    return wrong + [f"the setting {name} is gone" for name in held["settings"]
                    if name not in settings and not link.ask("CONFIG", "GET", name)]


def compare(binary, folder):
    """What the server makes of the files of an earlier one."""
    with open(os.path.join(HERE, folder, "holds.json"), encoding="utf-8") as file:
        held = json.load(file)
    wrong = []
    with tempfile.TemporaryDirectory(prefix="torc-released-") as copy:
        shutil.copytree(os.path.join(HERE, folder), copy, dirs_exist_ok=True)
        for files, args in (("log", ("--appendonly", "yes")), ("rewritten", ("--appendonly", "yes")), ("snapshot", ()),
                            ("encrypted", ("--appendonly", "yes", *KEY))):
            if files == "encrypted" and "encryption-key-command" not in held["settings"]:
                continue
            with Server(binary, os.path.join(copy, files), "--save", "", *args) as server:
                wrong += differences(files, held["data"], data_of(server.link))
                missing = offers(held, server.link)
        wrong += missing
        if os.path.exists(os.path.join(copy, SEALED)):
            with Server(binary, copy, "--save", "") as server:
                subprocess.run([BACKUP, "restore", os.path.join(copy, SEALED), f"127.0.0.1:{server.port}", "--server", binary,
                                "--key-command", KEY[1]], check=True)
                wrong += differences(SEALED, held["data"], data_of(server.link))
        with Server(binary, copy, config=os.path.join(copy, "torc.conf")) as server:
            now = settings_of(server.link)
            wrong += differences("torc.conf", held["config"], {name: now.get(name) for name in held["config"]})
            wrong += differences("torc.conf", {"users": held["config users"]}, {"users": users_of(server.link)})
        with Server(binary, copy, "--aclfile", os.path.join(copy, "users.acl")) as server:
            wrong += differences("users.acl", {"users": held["users"]}, {"users": users_of(server.link)})
    return [f"{folder}: {line}" for line in wrong]


def unknown_forms(binary, folders):
    """What the server writes in a way in which no released one did."""
    known = set()
    for name in folders:
        known |= forms_of(os.path.join(HERE, name))
    with tempfile.TemporaryDirectory(prefix="torc-released-") as folder:
        write_files(binary, folder)
        new = forms_of(folder) - known
    return [f"{', '.join(sorted(new))}: a form that no earlier server wrote: add its files with "
            "released_test.py --server PATH --write NAME"] if new else []


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--server", required=True)
    parser.add_argument("--write", metavar="NAME")
    options = parser.parse_args()
    binary = os.path.abspath(options.server)
    if options.write:
        folder = os.path.join(HERE, options.write)
        os.makedirs(folder)
        held = write_files(binary, folder)
        clean(folder)
        with open(os.path.join(folder, "holds.json"), "w", encoding="utf-8") as file:
            json.dump(held, file, indent=1, sort_keys=True)
            file.write("\n")
        return
    folders = sorted(name for name in os.listdir(HERE) if os.path.exists(os.path.join(HERE, name, "holds.json")))
    wrong = [line for name in folders for line in compare(binary, name)]
    wrong += unknown_forms(binary, folders)
    if wrong:
        sys.exit("\n".join(wrong))
    print(f"what {len(folders)} earlier servers wrote and offered is there")


if __name__ == "__main__":
    main()

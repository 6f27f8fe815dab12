"""Changes of which client tracking says nothing. The source's counters of commands betray them.

Redis invalidates no key for SWAPDB, nor for what XREADGROUP and its kin do to a stream. A write command that is in none of
the lists here may be as silent, so all keys are copied again after it. Commands of modules are not among those: the module API
invalidates every key that was opened for writing.
"""
from __future__ import annotations

import re
from typing import Collection, Iterator, NamedTuple

from copying.link import Link, Reply, ReplyError, pack

# The write commands of Redis 8.8 and Valkey 9.1 that invalidate whatever they change. Functions are copied at the cut-over.
ANNOUNCED = frozenset("""
    append ardel ardelrange arinsert armset arring arseek arset bitfield bitop blmove blmpop blpop brpop brpoplpush bzmpop
    bzpopmax bzpopmin copy decr decrby del delex delifeq expire expireat flushall flushdb function|delete function|flush
    function|load function|restore geoadd georadius georadiusbymember geosearchstore getdel getex getset hdel hexpire hexpireat
    hgetdel hgetex hincrby hincrbyfloat hmset hpersist hpexpire hpexpireat hset hsetex hsetnx incr incrby incrbyfloat increx
    linsert lmove lmpop lpop lpush lpushx lrem lset ltrim migrate move mset msetex msetnx persist pexpire pexpireat pfadd
    pfmerge psetex rename renamenx restore restore-asking rpop rpoplpush rpush rpushx sadd sdiffstore set setbit setex setnx
    setrange sinterstore smove sort spop srem sunionstore unlink xadd xdel xtrim zadd zdiffstore zincrby zinterstore zmpop
    zpopmax zpopmin zrangestore zrem zremrangebylex zremrangebyrank zremrangebyscore zunionstore""".split())
# Those that change a stream silently.
OF_STREAMS = frozenset("""
    xack xackdel xautoclaim xcfgset xclaim xdelex xgroup xgroup|create xgroup|createconsumer xgroup|delconsumer xgroup|destroy
    xgroup|setid xidmprecord xnack xreadgroup xsetid""".split())
SWAP = "swapdb"
RESET = "config|resetstat"  # hides what ran before it


class Calls(NamedTuple):
    """What has run between two looks."""
    of_streams: set[str]
    of_any_key: set[str]


class SilentCalls:
    """`trusted`: commands that the operator knows to invalidate what they change."""

    def __init__(self, link: Link, trusted: Collection[str]) -> None:
        self.link, self.trusted = link, trusted
        self.is_torc = b"\ntorc_version:" in link.ask("INFO", "server")  # whose own commands all invalidate
        self.flags: dict[str, list[str] | None] = {}  # by command; None: the source does not describe it
        self._learn_commands()
        self.counts = self._count()

    def take(self) -> Calls:
        """Those since the last call."""
        before, self.counts = self.counts, self._count()
        ran = {name for name, count in self.counts.items() if count != before.get(name)}
        if any(self.counts.get(name, 0) < count for name, count in before.items()):
            ran.add(RESET)
        if ran - self.flags.keys():  # a module was loaded
            self._learn_commands()
            self.flags = {**dict.fromkeys(ran), **self.flags}
        of_streams = {name for name in ran if name in OF_STREAMS or name == RESET or self.flags[name] is None}
        of_any_key = {name for name in ran if name in (SWAP, RESET) or self._is_unknown_write(name)}
        return Calls(of_streams, of_any_key - (set(self.trusted) - {SWAP}))

    def _is_unknown_write(self, name: str) -> bool:
        flags = self.flags[name] or []
        return "write" in flags and "module" not in flags and name not in ANNOUNCED | OF_STREAMS and not self.is_torc

    def _count(self) -> dict[str, int]:
        found = re.findall(rb"^cmdstat_([^:]+):calls=(\d+)", self.link.ask("INFO", "commandstats"), re.M)
        return {name.decode(errors="replace").lower(): int(count) for name, count in found if int(count)}

    def _learn_commands(self) -> None:
        """The whole table, which has renamed commands under the names that their counters have."""
        table = self.link.ask_all([pack("COMMAND")])[0]
        if not isinstance(table, ReplyError):
            self.flags.update(_flags_in(table))


def _flags_in(table: Reply) -> Iterator[tuple[str, list[str]]]:
    for entry in table:
        yield entry[0].decode(errors="replace").lower(), entry[2]
        if len(entry) > 9:
            yield from _flags_in(entry[9])

"""The ways in which a client sends a command."""
import hashlib

from .case import Case
from .catalog import Spec
from .templates import KEY_PREFIX, Command

WAYS = ("resp2", "resp3", "multi", "script", "tls")
SCRIPT = b"return redis.call(unpack(ARGV))"
SCRIPT_WORDS_MAX = 7000  # Lua's unpack() takes fewer than 8,000
_DIGEST = hashlib.sha1(SCRIPT).hexdigest().encode()
_FORBIDDING_FLAG = {"multi": "no_multi", "script": "noscript"}


class NotApplicable(Exception):
    """The case cannot be sent this way at this size."""


def allows(way: str, case: Case, specs: list[Spec]) -> bool:
    if case.cluster:
        return way in ("resp2", "resp3")
    return way not in _FORBIDDING_FLAG or not (case.bare or any(_FORBIDDING_FLAG[way] in spec.flags for spec in specs))


def greeting(way: str) -> list[Command]:
    """What a connection sends once, after the set-up."""
    greetings: dict[str, list[Command]] = {"resp3": [(b"HELLO", b"3")], "script": [(b"SCRIPT", b"LOAD", SCRIPT)]}
    return greetings.get(way, [])


def round_trips(way: str, commands: list[Command]) -> list[list[Command]]:
    """What a client without a pipeline writes for one request, each time waiting for the replies."""
    if way == "multi":
        return [[(b"MULTI",), *commands, (b"EXEC",)]]
    return [[_in_script(command) if way == "script" else command] for command in commands]


def _in_script(command: Command) -> Command:
    if len(command) > SCRIPT_WORDS_MAX:
        raise NotApplicable
    keys = [word for word in command if word.startswith(KEY_PREFIX)]
    return (b"EVALSHA", _DIGEST, b"%d" % len(keys), *keys, *command)

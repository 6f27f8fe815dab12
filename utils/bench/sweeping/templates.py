"""Turns the text of a case into commands of one size, for one connection.

    A ; B          two commands
    'a b'          one word
    [ words ]      the words once for each element, with <i> counting from 1
    10[ words ]    the words ten times
    each COMMAND   the command once for each element; `10each`: ten times
    <list>         the key of a fixture (fixtures.py); any other name that is not below is a key that does not exist yet
    <value>        a string of the size's bytes
    <text>         a string short enough for a quadratic command
    <n> <mid>      the number of elements, and half of it
    <lane>         the connection's number. Keys contain it, so connections never share a key
    <reply>        the last reply of the set-up that is not OK; <reply0> is its first element
    <x> <y>        two numbers between 0 and 1 that depend on <i>
"""
import functools
import random
import re
import shlex
from collections.abc import Iterator
from dataclasses import dataclass
from typing import Any

Command = tuple[bytes, ...]
KEY_PREFIX = b"k:"
PLACEHOLDER = re.compile(r"<([a-z]\w*)>")
EACH = re.compile(r"^(\d*)each ?")
SIZED = re.compile(r"(?:^| )(?:\[|each) |<(?:value|text|n|mid)>")
_STRIDES = {"x": 0.618034, "y": 0.414214}  # irrational steps spread evenly


@dataclass(frozen=True)
class Size:
    name: str
    element_count: int
    value_bytes: int
    connection_count: int


SMALL = Size("small", 10, 64, 16)
LARGE = Size("large", 1000, 100_000, 4)
TENFOLD = Size("tenfold", 10_000, 1_000_000, 4)


@functools.cache
def _letters(count: int) -> str:
    return "".join(random.Random(count).choices("abcdefghijklmnopqrstuvwxyz0123456789", k=count))


class _Names(dict[str, Any]):
    """The values of placeholders. Text is Latin-1, so that a binary reply passes through unchanged."""

    def __missing__(self, name: str) -> str:
        if name in _STRIDES:
            return f"{self['i'] * _STRIDES[name] % 1:.5f}"
        return f"{KEY_PREFIX.decode()}{self['lane']}:{name}"

    def fill(self, words: list[str]) -> list[bytes]:
        return [word.format_map(self).encode("latin-1") for word in words]

    def count_to(self, count: int) -> Iterator[None]:
        for i in range(1, count + 1):
            self["i"] = i
            yield


def _command(words: list[str], names: _Names, count: int) -> Command:
    start = next((at for at, word in enumerate(words) if re.fullmatch(r"\d*\[", word)), None)
    if start is None:
        return tuple(names.fill(words))
    end = words.index("]", start)
    repeated = [word for _ in names.count_to(int(words[start][:-1] or count)) for word in names.fill(words[start + 1:end])]
    return (*names.fill(words[:start]), *repeated, *_command(words[end + 1:], names, count))


@functools.lru_cache(maxsize=128)
def expand(text: str, size: Size, lane: int, reply: tuple[tuple[str, str], ...] = ()) -> list[Command]:
    """`reply`: the values of <reply> and its elements, by name."""
    count = size.element_count
    names = _Names(reply, lane=lane, n=count, mid=count // 2, value=_letters(size.value_bytes),
                   text=_letters(max(count // 10, 10)))
    formats = PLACEHOLDER.sub(r"{\1}", text.replace("{", "{{").replace("}", "}}"))
    commands = []
    for words in map(shlex.split, formats.split(" ; ") if text else ()):
        if each := EACH.match(words[0]):
            commands += [tuple(names.fill(words[1:])) for _ in names.count_to(int(each[1] or count))]
        else:
            commands.append(_command(words, names, count))
    return commands

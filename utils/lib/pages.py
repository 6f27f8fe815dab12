"""What utils/tidy.py asks of the pages (*.md).

- A link within the repository leads to a file, and to a heading of it.
- In a table, what stands as `code` in a column headed *directive*, *command* or *message* is the server's: the name, or the
  text between any two … of a message, is a literal of src/. So is what examples give to redis-cli and torc-server.
"""

import os
import re

_LINK = re.compile(r"\]\(([^()\s]+)\)")
_CODE = re.compile(r"`([^`]+)`")
_FENCE = re.compile(r"^(```|~~~)")
_ASKED = re.compile(r"\bredis-cli(?: -\S+(?: [^A-Z\s-]\S*)?)* ([A-Z]{2}[A-Z -]*)")
_STARTED = re.compile(r"^\s*(?:torc-server|utils/run)\b([^#]*)")
_RULER = re.compile(r"^\|(\s*:?-+:?\s*\|)+\s*$")
_NEIGHBOURS = re.compile(r'"\s*\n\s*"')  # "one " "text"
_LITERAL = re.compile(r'(?<!\\)"((?:[^"\\\n]|\\.)*)"')


class Literals:
    """The texts between quotes in source files."""

    def __init__(self, sources):
        whole = "\n".join(_NEIGHBOURS.sub("", source) for source in sources)
        literals = [literal.replace('\\"', '"') for literal in _LITERAL.findall(whole)]
        self.names = {literal.lower() for literal in literals}
        self.words = {word for literal in self.names for word in re.findall(r"[\w-]+", literal)}
        self.text = "\n".join(literals)

    def lacks(self, kind, code):
        """What of `code` is no literal; empty if all is."""
        if kind == "message":
            return next((part for part in code.split("…") if part.strip() not in self.text), "")
        if kind == "option":
            return "" if code[2:] in self.names or code in self.text else code
        if kind == "directive":
            name = code.split()[0]
            return "" if name in self.names else name
        words = re.match(r"(?:[A-Z](?:[A-Z0-9-]|\.[A-Z])* ?)*", code).group().lower().split()  # none: a command of the shell
        if words and words[0] not in self.names:
            return words[0].upper()
        return next((word.upper() for word in words[1:] if word not in self.words), "")


def lines(text, are_code):
    """(number, line) of each line within code blocks, or outside of them."""
    fenced = False
    for number, line in enumerate(text.split("\n"), 1):
        if _FENCE.match(line):
            fenced = not fenced
        elif (fenced or line.startswith("    ")) == are_code:
            yield number, line


def prose(text):
    return lines(text, are_code=False)


def anchors(text):
    """The names that links use for the headings of a page."""
    found = set()
    for _, line in prose(text):
        heading = re.match(r"#+ (.*)", line)
        if heading:
            name = re.sub(r"[^\w\- ]", "", re.sub(r"\]\([^)]*\)", "", heading.group(1)).lower()).replace(" ", "-")
            number = 0
            while (unique := f"{name}-{number}" if number else name) in found:
                number += 1
            found.add(unique)
    return found


def dead_links(root, path, text, read):
    """(line, why) of each link of the page that leads nowhere."""
    for number, line in prose(text):
        for target in _LINK.findall(re.sub(r"`[^`]*`", "", line)):
            if re.match(r"[a-z]+:", target):
                continue
            file, _, anchor = target.partition("#")
            there = os.path.normpath(os.path.join(os.path.dirname(path), file)) if file else path
            if not os.path.exists(os.path.join(root, there)):
                yield number, f"there is no {there}"
            elif anchor and there.endswith(".md") and anchor not in anchors(text if there == path else read(there)):
                yield number, f"{there} has no heading #{anchor}"


def named_in_tables(text):
    """(line, kind, code) of what tables say is the server's."""
    kinds, before = [], ""
    for number, line in prose(text):
        if _RULER.match(line):
            kinds = [cell.strip() for cell in before.strip("|").split("|")]
        elif not line.startswith("|"):
            kinds = []
        elif kinds:
            cells = re.split(r"(?<!\\)\|", line.strip().strip("|"))
            for kind, cell in zip(kinds, cells):
                if kind in ("directive", "command", "message"):
                    yield from ((number, kind, code.replace("\\|", "|")) for code in _CODE.findall(cell))
        before = line


def named_in_examples(text):
    """The same of what examples ask the server for."""
    for number, line in lines(text, are_code=True):
        yield from ((number, "command", asked) for asked in _ASKED.findall(line))
        for arguments in _STARTED.findall(line):
            yield from ((number, "option", name) for name in re.findall(r" (--[a-z][a-z-]+)", arguments))


def findings(root, paths, read):
    """(path, line, rule, what) for all pages among `paths`."""
    pages = [path for path in paths if path.endswith(".md")]
    named = [(path, *found) for path in pages for find in (named_in_tables, named_in_examples)
             for found in find(read(path))]
    for path in pages:
        for number, why in dead_links(root, path, read(path), read):
            yield path, number, "dead-link", why
    if named:
        literals = Literals(read(path) for path in paths if path.startswith("src/") and path.endswith((".cc", ".h")))
        for path, number, kind, code in named:
            missing = literals.lacks(kind, code)
            if missing:
                yield path, number, "unknown-name", f"src/ has no {kind} `{missing.strip()}`"

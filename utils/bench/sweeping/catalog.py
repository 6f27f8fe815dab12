"""All cases, held against the server's own table of commands."""
from dataclasses import dataclass

from . import collection_cases, key_cases, module_cases, server_cases
from .case import Case
from .exemptions import EXEMPT
from .setups import Target
from .templates import EACH


@dataclass(frozen=True)
class Spec:
    flags: frozenset[str]
    complexity: str


def _pairs(words: list) -> dict:
    return dict(zip(words[::2], words[1::2]))


class Catalog:
    """Commands have the names that COMMAND LIST gives them: `get`, `object|encoding`."""

    def __init__(self, ours: Target) -> None:
        self.specs: dict[str, Spec] = {}
        self._containers: set[str] = set()
        docs = _pairs(ours.call("COMMAND", "DOCS"))
        for info in ours.call("COMMAND", "INFO"):
            self._add(info, docs)
        # A help text is a constant, so one set-up is enough for it.
        helps = [Case(name.upper().replace("|", " "), cluster=name == "cluster|help", single=name != "cluster|help")
                 for name in self.specs if name.endswith("|help")]
        self.cases = [*key_cases.CASES, *collection_cases.CASES, *module_cases.CASES, *server_cases.CASES, *helps]

    def _add(self, info: list, docs: dict) -> None:
        name, arity, flags, subcommands = info[0].decode(), info[1], info[2], info[9]
        doc = _pairs(docs.get(info[0], []))
        self.specs[name] = Spec(frozenset(flags), doc.get(b"complexity", b"").decode())
        if subcommands and arity != -1:
            self._containers.add(name)
        for subcommand in subcommands:
            self._add(subcommand, _pairs(doc.get(b"subcommands", [])))

    def name_of(self, command: str) -> str:
        words = EACH.sub("", command).lower().split(" ")
        return name if (name := "|".join(words[:2])) in self.specs else words[0]

    def specs_of(self, case: Case) -> list[Spec]:
        """Of all commands in its request."""
        return [self.specs[self.name_of(command)] for command in case.request.split(" ; ")]

    def gaps(self) -> list[str]:
        """What is wrong with the coverage, a sentence each."""
        covered = {self.name_of(case.command) for case in self.cases}
        names = self.specs.keys() - self._containers
        return [*(f"{name} has neither a case nor an exemption" for name in sorted(names - covered - EXEMPT.keys())),
                *(f"{name} has both a case and an exemption" for name in sorted(covered & EXEMPT.keys())),
                *(f"{name} is not a command of the server" for name in sorted((covered | EXEMPT.keys()) - names))]

"""A case: one command, with what must exist before it and what keeps the data steady. All of it is text for templates.py."""
from dataclasses import dataclass, replace


@dataclass(frozen=True)
class Case:
    command: str  # "GET/STRLEN <string>" in a table stands for one case of each command
    undo: str = ""  # follows the command in every request, and is timed with it
    before: str = ""  # precedes the command in every request, and is timed with it
    setup: str = ""  # runs once on each connection, after the fixtures that the case names
    cleanup: str = ""  # runs at the end, for what FLUSHALL does not remove
    alone: bool = False  # it acts on the whole server, so it has one connection
    bare: bool = False  # it depends on the connection's state, so it runs in neither MULTI nor a script
    cluster: bool = False  # it is sent to the port for cluster clients
    single: bool = False  # a cluster does not run it

    def runs_on(self, is_cluster: bool) -> bool:
        return not (self.single if is_cluster else self.cluster)

    @property
    def request(self) -> str:
        return " ; ".join(part for part in (self.before, self.command, self.undo) if part)

    @property
    def title(self) -> str:
        return self.request + (f" (after {self.setup})" if self.setup else "")


def table(*rows: str | Case) -> list[Case]:
    """A row that is only text is a command that leaves the data as it is."""
    cases = []
    for row in rows:
        case = Case(row) if isinstance(row, str) else row
        words = case.command.split(" ")
        at = next((at for at, word in enumerate(words[:2]) if "/" in word), 0)
        cases += [replace(case, command=" ".join([*words[:at], name, *words[at + 1:]])) for name in words[at].split("/")]
    return cases

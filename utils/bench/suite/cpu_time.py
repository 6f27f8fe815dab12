"""CPU time of a process, to the nanosecond while it rests (see probe.h)."""
import pathlib
from collections.abc import Collection


def threads_cpu_ns(pid: int, but: Collection[str] = ()) -> int:
    """Of the threads that it has now, except those with such a name."""
    return sum(int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
               if not but or (task / "comm").read_text().strip() not in but)

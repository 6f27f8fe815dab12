"""CPU time of a process, to the nanosecond while it rests (see probe.h)."""
import pathlib
import time
from collections.abc import Collection


def threads_cpu_ns(pid: int, but: Collection[str] = ()) -> int:
    """Of the threads that it has now, except those with such a name."""
    return sum(int((task / "schedstat").read_text().split()[0]) for task in pathlib.Path(f"/proc/{pid}/task").iterdir()
               if not but or (task / "comm").read_text().strip() not in but)


def process_cpu_ns(pid: int) -> int:
    """By the clock that clock_getcpuclockid() names. It includes threads that have ended: Redis starts one for each VSIM."""
    return time.clock_gettime_ns(~pid << 3 | 2)

"""Wall clocks of single servers that a test sets, while their monotonic clocks stay true. Needs a C compiler."""
import os
import struct
import subprocess

SOURCE = os.path.join(os.path.dirname(os.path.abspath(__file__)), "shifted_clock.c")


def build(folder):
    """The library that is preloaded into servers (shifted_clock.c)."""
    library = os.path.join(folder, "libshifted_clock.so")
    subprocess.run([os.environ.get("CC", "cc"), "-O2", "-shared", "-fPIC", "-o", library, SOURCE], check=True)
    return library


class ShiftedClock:
    """Of one server; `environment` is what it is started with. It keeps its shift when the server starts again."""

    def __init__(self, library, path):
        self.path, self.shift_s = path, 0
        self.set(0)
        self.environment = {"LD_PRELOAD": library, "TORC_CLOCK_SHIFT": path,
                            "ASAN_OPTIONS": "verify_asan_link_order=0:" + os.environ.get("ASAN_OPTIONS", "")}

    def set(self, shift_s, paused_s=0):
        """So many seconds ahead of this machine's clock, from now on; and as if it had stood still for `paused_s`, with the leases'."""
        self.shift_s = shift_s
        with open(self.path, "r+b" if os.path.exists(self.path) else "w+b", buffering=0) as file:
            file.write(struct.pack("=qq", round(shift_s * 1e9), round(paused_s * 1e9)))

#!/usr/bin/env python3
"""Reads from a torc-server, or from the one in a Debian package, that it is hardened.

    hardening_test.py build/release/src/torc-server | build/package/torc_*.deb

Debian's static Lua has stack protection and fortified calls of its own, so an import of __stack_chk_fail proves nothing.
The calls must come from Torc's functions, which a stripped binary still names in its dynamic symbols.
"""
import bisect
import os
import re
import subprocess
import sys
import tempfile


def output(*command):
    return subprocess.run(command, text=True, stdout=subprocess.PIPE, check=True, env={**os.environ, "LC_ALL": "C"}).stdout


def checks_called_by_torc(binary):
    """The names of the C library's checking functions that functions in the namespace torc call."""
    symbols = re.findall(r"^ *\d+: (\w+) +(\w+) FUNC .* _ZNK?4torc", output("readelf", "-W", "--dyn-syms", binary), re.M)
    functions = sorted((int(start, 16), int(start, 16) + int(size, 0)) for start, size in symbols)
    called = set()
    with subprocess.Popen(["objdump", "-d", "--no-show-raw-insn", binary], text=True, stdout=subprocess.PIPE) as listing:
        for line in listing.stdout:
            call = "_chk" in line and re.match(r" *(\w+):.*<(__\w+_chk|__stack_chk_fail)[@$]", line)
            if call:
                address = int(call[1], 16)
                before = bisect.bisect(functions, (address + 1, 0))
                if before > 0 and address < functions[before - 1][1]:
                    called.add(call[2])
    return called


def protections(binary):
    headers, called = output("readelf", "-W", "--program-headers", "--dynamic", binary), checks_called_by_torc(binary)
    return {"position-independent executable": re.search(r"FLAGS_1.*\bPIE\b", headers),
            "full RELRO": "GNU_RELRO" in headers and "BIND_NOW" in headers,
            "stack not executable": re.search(r"GNU_STACK.* RW +0", headers),
            "stack protector": "__stack_chk_fail" in called,
            "_FORTIFY_SOURCE": called - {"__stack_chk_fail"}}


def main(path):
    with tempfile.TemporaryDirectory(prefix="torc-hardening-") as folder:
        if path.endswith(".deb"):
            output("dpkg-deb", "--extract", path, folder)
            path = os.path.join(folder, "usr", "bin", "torc-server")
        found = protections(path)
    for name, is_there in found.items():
        print(f"{name}: {'yes' if is_there else 'NO'}")
    return 0 if all(found.values()) else 1


if __name__ == "__main__":
    sys.exit(main(sys.argv[1]) if len(sys.argv) == 2 else __doc__)

"""Finds the client libraries that tests in this folder use; what is not installed is said and skipped."""
import os
import shutil
import subprocess
import sys
import unittest

HERE = os.path.dirname(os.path.abspath(__file__))
MODULES = os.path.join(HERE, "..", "..", "build", "ecosystem")
GO_SOURCES = "/usr/share/gocode"  # where Debian puts the sources of Go's libraries
NPM_TIMEOUT_S = 900


def read(path):
    with open(path, "rb") as file:
        return file.read()


def npm_ci():
    """Installs the pinned modules unless they are there. Returns why not, or nothing."""
    for tool in ("node", "npm"):
        if shutil.which(tool) is None:
            return f"{tool} is not installed (Node.js 26 has it)"
    stamp = os.path.join(MODULES, "installed")
    lock = read(os.path.join(HERE, "package-lock.json"))
    if os.path.exists(stamp) and read(stamp) == lock:
        return None
    os.makedirs(MODULES, exist_ok=True)
    for name in ("package.json", "package-lock.json"):
        shutil.copy(os.path.join(HERE, name), MODULES)
    done = subprocess.run(["npm", "ci", "--ignore-scripts", "--no-audit", "--no-fund"], cwd=MODULES,
                          stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=NPM_TIMEOUT_S, check=False)
    if done.returncode != 0:
        return "npm ci failed: " + done.stdout.decode()[-500:]
    with open(stamp, "wb") as file:
        file.write(lock)
    return None


def need_modules():
    reason = npm_ci()
    if reason:
        raise unittest.SkipTest(reason)


def use_modules(folder):
    global MODULES
    MODULES = os.path.abspath(folder)


def modules():
    """Where Node.js looks for what npm_ci installed: NODE_PATH."""
    return os.path.join(os.path.abspath(MODULES), "node_modules")


class LibraryTest(unittest.TestCase):
    def need(self, tool, packages):
        path = shutil.which(tool)
        if path is None:
            self.skipTest(f"{tool} is not installed (Debian packages: {packages})")
        return path

    def python_with(self, module, package):
        # The first Python may be one that does not see Debian's modules.
        for python in (sys.executable, "/usr/bin/python3"):
            if subprocess.run([python, "-c", f"import {module}"], stderr=subprocess.DEVNULL, check=False).returncode == 0:
                return python
        return self.skipTest(f"the Python module {module} is not installed (Debian package: {package})")

    def python_with_redisvl(self):
        return os.environ.get("TORC_REDISVL_PYTHON") or self.skipTest(
            "TORC_REDISVL_PYTHON names no Python that has RedisVL (utils/check clients installs one if there is micromamba)")

    def php_with(self, part, needed, packages):
        php = self.need("php", "php-cli")
        probe = subprocess.run([php, "-r", needed], stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL, check=False)
        if probe.returncode != 0:
            self.skipTest(f"{part} is not installed (Debian packages: {packages})")
        return php

    def ruby_with(self, *gems):
        ruby = self.need("ruby", "ruby")
        for gem in gems:
            if subprocess.run([ruby, "-e", f"require '{gem}'"], stderr=subprocess.DEVNULL, check=False).returncode != 0:
                package = "activesupport" if gem == "active_support" else gem.replace("_", "-")
                self.skipTest(f"{gem} is not installed (Debian package: ruby-{package})")
        return ruby

    def build_go(self, source, folder, *libraries):
        """The program made of a source file, in `folder`. A library is a path below github.com."""
        go = self.need("go", "golang-go")
        for library in libraries:
            if not os.path.isdir(os.path.join(GO_SOURCES, "src/github.com", library)):
                self.skipTest(f"{library} is not installed (Debian package: golang-github-{library.replace('/', '-')}-dev)")
        environment = dict(os.environ, GO111MODULE="off", GOPATH=GO_SOURCES, GOCACHE=folder, GOTOOLCHAIN="local")
        program = os.path.join(folder, "program")
        done = subprocess.run([go, "build", "-o", program, source], env=environment,
                              stdout=subprocess.PIPE, stderr=subprocess.STDOUT, timeout=600, check=False)
        self.assertEqual(done.returncode, 0, done.stdout.decode())
        return program

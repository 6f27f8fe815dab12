#!/usr/bin/env python3
"""What `cmake --install` leaves: a server that runs, and an engine that other programs can be built with. The programs are
the examples of conf/manual/INSTALL.md, in a folder of their own.

    install_test.py --build build/dev [--whole] [unittest's arguments]

--whole also builds the engine anew within the program that fetches it, which takes minutes.
"""

import glob
import os
import re
import shutil
import subprocess
import sys
import tempfile
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))
sys.path.insert(0, os.path.join(ROOT, "redis-tests", "support"))
from server_under_test import Server, take_flags  # noqa: E402

BUILD = ""
WHOLE = False


def run(*command, **options):
    done = subprocess.run(command, text=True, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE,
                          stderr=subprocess.STDOUT, check=False, **options)
    if done.returncode != 0:
        raise AssertionError(f"{' '.join(command)}\nexit status {done.returncode}\n{done.stdout}")
    return done.stdout


def cached(name):
    """A value of the build's CMake cache."""
    with open(os.path.join(BUILD, "CMakeCache.txt"), encoding="utf-8") as cache:
        found = re.search(rf"^{name}:\w+=(.*)$", cache.read(), re.M)
    return found.group(1) if found else ""


def examples(language):
    with open(os.path.join(ROOT, "conf", "manual", "INSTALL.md"), encoding="utf-8") as page:
        return re.findall(rf"^```{language}\n(.*?)^```$", page.read(), re.M | re.S)


class Installed(unittest.TestCase):
    @classmethod
    def setUpClass(cls):
        cls.folder = tempfile.mkdtemp(prefix="torc-install-")
        cls.addClassCleanup(shutil.rmtree, cls.folder)
        cls.prefix = os.path.join(cls.folder, "prefix")
        run("cmake", "--install", BUILD, "--prefix", cls.prefix)

    def program(self, cmake_text=""):
        """A new folder with the example's main.cc."""
        folder = tempfile.mkdtemp(dir=self.folder)
        for name, text in (("main.cc", examples("cpp")[0]), ("CMakeLists.txt", cmake_text)):
            with open(os.path.join(folder, name), "w", encoding="utf-8") as file:
                file.write(text)
        return folder

    def configure(self, folder, *settings):
        run("cmake", "-G", "Ninja", "-S", folder, "-B", os.path.join(folder, "build"),
            f"-DCMAKE_CXX_COMPILER={cached('CMAKE_CXX_COMPILER')}", *settings)
        return os.path.join(folder, "build")

    def test_the_server_takes_its_configuration_and_runs(self):
        binary = os.path.join(self.prefix, "bin", "torc-server")
        run(binary, "--check-config", os.path.join(self.prefix, "etc", "torc", "torc.conf"), cwd=self.folder)
        server = Server(binary)
        self.addCleanup(server.stop)
        self.assertTrue(server.answers())

    def test_the_manual_and_the_programs_for_moving_data_are_there(self):
        self.assertTrue(glob.glob(os.path.join(self.prefix, "share", "doc", "*", "manual", "START.md")))
        for program in ("import", "backup"):
            self.assertIn("usage:", run(os.path.join(self.prefix, "share", "torc", program), "--help"))

    def test_torc_admin_is_on_the_path_with_all_its_commands(self):
        for command in ("init", "status", "drain", "recover", "backup", "check", "restore", "import", "plan"):
            self.assertIn(f"usage: torc-admin {command} ", run(os.path.join(self.prefix, "bin", "torc-admin"), command, "--help"))

    def test_torc_admin_init_finds_the_files_that_it_reads(self):
        for purpose in ("cache", "webapp", "data"):
            run(os.path.join(self.prefix, "bin", "torc-admin"), "init", "a.invalid", "b.invalid", "c.invalid", "--for", purpose,
                "--folder", os.path.join(self.folder, purpose))

    def test_links_in_the_manual_and_between_all_pages_lead_to_installed_files(self):
        manual, monitoring = (os.path.join(self.prefix, "share", *parts)
                              for parts in (("doc", "torc", "manual"), ("torc", "monitoring")))
        for page in [*glob.glob(manual + "/**/*.md", recursive=True), os.path.join(monitoring, "README.md")]:
            folder = os.path.dirname(page)
            with open(page, encoding="utf-8") as file:
                targets = re.findall(r"\]\(([\w./-]+)[#)]", file.read())
            is_for_operators = folder in (manual, monitoring) and page != os.path.join(manual, "README.md")
            for target in targets:
                if is_for_operators or target.endswith(".md"):
                    self.assertTrue(os.path.exists(os.path.normpath(os.path.join(folder, target))), f"{page}: {target}")

    def test_the_files_for_monitoring_are_there(self):
        self.assertLessEqual({"README.md", "grafana-dashboard.json", "torc.rules.yml", "torc.rules_test.yml"},
                             set(os.listdir(os.path.join(self.prefix, "share", "torc", "monitoring"))))

    @unittest.skipUnless(shutil.which("groff"), "groff is not installed")
    def test_manual_pages_have_no_errors(self):
        for page in ("man1/torc-server.1", "man1/torc-admin.1", "man5/torc.conf.5"):
            path = os.path.join(self.prefix, "share", "man", page)
            done = subprocess.run(["groff", "-man", "-Tutf8", "-ww", "-z", path], capture_output=True, text=True, check=True)
            self.assertEqual(done.stderr, "")

    def test_a_staged_installation_stays_in_its_folder(self):
        staged = os.path.join(self.folder, "staged")
        run("cmake", "--install", BUILD, "--prefix", "/usr", "--component", "configuration",
            env=dict(os.environ, DESTDIR=staged))
        self.assertEqual(os.listdir(staged), ["usr"])

    def test_a_program_finds_the_engine_by_cmake(self):
        folder = self.program(examples("cmake")[0])
        build = self.configure(folder, f"-DCMAKE_PREFIX_PATH={self.prefix}")
        run("cmake", "--build", build)
        self.assertEqual(run(os.path.join(build, "program")), "hello\n")

    def test_a_program_finds_the_engine_by_pkg_config(self):
        folder = self.program()
        command = examples("sh")[0].replace("c++ ", cached("CMAKE_CXX_COMPILER") + " ", 1)
        library = os.path.dirname(run("find", self.prefix, "-name", "torc.pc").strip())
        run("sh", "-c", command, cwd=folder, env=dict(os.environ, PKG_CONFIG_PATH=library))
        self.assertEqual(run(os.path.join(folder, "program")), "hello\n")

    def test_a_program_fetches_the_engine_from_a_repository(self):
        text = examples("cmake")[1].replace("/srv/git/torc", self.repository()).replace("GIT_TAG main", "GIT_TAG HEAD")
        build = self.configure(self.program(text), "-DCMAKE_BUILD_TYPE=Debug")
        plan = run("ninja", "-C", build, "-t", "commands", "program")
        self.assertIn("libtorc.a", plan)
        self.assertNotIn("torc_server", plan)
        if WHOLE:
            run("cmake", "--build", build)
            self.assertEqual(run(os.path.join(build, "program")), "hello\n")

    def repository(self):
        """This checkout as a repository of its own, with what is not committed yet."""
        copy = os.path.join(self.folder, "repository")
        files = run("git", "-c", "safe.directory=*", "ls-files", "-z", "--cached", "--others", "--exclude-standard", cwd=ROOT)
        for name in files.split("\0"):
            if os.path.isfile(os.path.join(ROOT, name)):
                os.makedirs(os.path.join(copy, os.path.dirname(name)), exist_ok=True)
                shutil.copy(os.path.join(ROOT, name), os.path.join(copy, name))
        run("git", "init", "-q", copy)
        run("git", "add", "-A", cwd=copy)
        run("git", "-c", "user.name=test", "-c", "user.email=test@example.org", "commit", "-qm", "All", cwd=copy)
        return copy


if __name__ == "__main__":
    BUILD = os.path.abspath(take_flags(sys.argv, "--build")[0])
    WHOLE = "--whole" in sys.argv
    unittest.main(argv=[argument for argument in sys.argv if argument != "--whole"])

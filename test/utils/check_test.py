#!/usr/bin/env python3
"""Tests of utils/check's parts, with the system's programs replaced by small fakes that write down their calls."""

import json
import os
import subprocess
import tempfile
import unittest

ROOT = os.path.dirname(os.path.dirname(os.path.dirname(os.path.abspath(__file__))))

COMMITTER = "export GIT_AUTHOR_NAME=a GIT_AUTHOR_EMAIL=a GIT_COMMITTER_NAME=a GIT_COMMITTER_EMAIL=a"


class Sandbox(unittest.TestCase):
    def setUp(self):
        self.folder = tempfile.TemporaryDirectory()
        self.addCleanup(self.folder.cleanup)
        self.bin = os.path.join(self.folder.name, "bin")
        os.mkdir(self.bin)

    def fake(self, name, script):
        """A program called `name` that notes its arguments in `calls` and then does `script`."""
        path = os.path.join(self.bin, name)
        with open(path, "w", encoding="utf-8") as file:
            file.write(f'#!/bin/bash\necho "{name} $*" >>"{self.folder.name}/calls"\n{script}\n')
        os.chmod(path, 0o755)

    def calls(self):
        try:
            with open(os.path.join(self.folder.name, "calls"), encoding="utf-8") as file:
                return file.read().splitlines()
        except FileNotFoundError:
            return []

    def bash(self, script, path=None):
        env = dict(os.environ, PATH=path or self.bin + ":" + os.environ["PATH"], CI="true",
                   policy_file=os.path.join(self.folder.name, "policy-rc.d"))
        return subprocess.run(["/bin/bash", "-uo", "pipefail", "-c", script], cwd=self.folder.name, env=env, text=True,
                              stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, check=False)


class Packages(Sandbox):
    # Installed is what has a file of its name in the folder `installed`; installing makes one.
    DPKG = 'name="${@: -1}"; [[ -e installed/$name ]] && echo installed || exit 1'
    APT = """[[ $* == *" update"* ]] && touch lists
    [[ $* == *" install "* ]] || exit 0
    [[ -e lists ]] || exit 100
    ls "$policy_file" >/dev/null && echo services-held
    for name; do [[ $name == p-* ]] && touch "installed/$name"; done; exit 0"""

    def setUp(self):
        super().setUp()
        os.mkdir(os.path.join(self.folder.name, "installed"))
        self.fake("dpkg-query", self.DPKG)
        self.fake("apt-get", self.APT)

    def install(self, before="is_root() { true; }", path=None):
        return self.bash(f"source {ROOT}/utils/lib/packages.sh; {before}; install_packages p-a p-b", path)

    def touch(self, name):
        with open(os.path.join(self.folder.name, name), "w", encoding="utf-8"):
            pass

    def apt_calls(self):
        return [call for call in self.calls() if call.startswith("apt-get")]

    def test_nothing_is_asked_of_apt_when_all_is_there(self):
        self.touch("installed/p-a")
        self.touch("installed/p-b")
        done = self.install(before="is_root() { false; }; can_sudo() { false; }")
        self.assertEqual((done.returncode, done.stdout, self.apt_calls()), (0, "", []))

    def test_only_what_is_missing_is_installed_and_services_stay_off(self):
        self.touch("installed/p-a")
        self.touch("lists")
        done = self.install()
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual(len(self.apt_calls()), 1)
        self.assertTrue(self.apt_calls()[0].endswith("--no-install-recommends p-b"))
        self.assertIn("services-held", done.stdout)
        self.assertFalse(os.path.exists(os.path.join(self.folder.name, "policy-rc.d")))

    def test_package_lists_are_fetched_when_installing_fails_without_them(self):
        done = self.install()
        self.assertEqual(done.returncode, 0, done.stdout)
        self.assertEqual([("update" in call, "install" in call) for call in self.apt_calls()],
                         [(False, True), (True, False), (False, True)])

    def test_without_permission_it_says_what_to_run(self):
        done = self.install(before="is_root() { false; }; can_sudo() { false; }")
        self.assertEqual(done.returncode, 1)
        self.assertIn("needs root", done.stdout)
        self.assertIn("apt-get install -y --no-install-recommends p-a p-b", done.stdout)
        self.assertEqual(self.apt_calls(), [])

    def test_what_apt_cannot_install_is_named(self):
        self.fake("apt-get", "echo 'no network' >&2; exit 100")
        done = self.install()
        self.assertEqual(done.returncode, 1)
        self.assertIn("no network", done.stdout)
        self.assertIn("could not install: p-a p-b", done.stdout)

    def test_a_checkout_that_is_not_ones_own_is_said_to_be(self):
        done = self.bash(f"source {ROOT}/utils/lib/packages.sh; touch build; use_build_folder")
        self.assertEqual(done.returncode, 1)
        self.assertIn("cannot be written to", done.stdout)
        done = self.bash(f"rm build; source {ROOT}/utils/lib/packages.sh; use_build_folder")
        self.assertEqual((done.returncode, done.stdout), (0, ""))

    def test_another_system_is_told_what_to_install_itself(self):
        done = self.install(path=os.path.join(self.folder.name, "none") + ":/nowhere", before="true")
        self.assertEqual(done.returncode, 1)
        self.assertIn("Debian 12", done.stdout)


class Steps(Sandbox):
    def steps(self, script):
        os.makedirs(os.path.join(self.folder.name, "build"), exist_ok=True)
        return self.bash(f'root="{self.folder.name}"; jobs=2; source {ROOT}/utils/lib/steps.sh; {script}')

    def ctest(self, summary, status):
        self.fake("ctest", f"printf '%b' '{summary}'; exit {status}")

    def test_the_last_line_counts_steps_and_tests(self):
        self.ctest("100% tests passed, 0 tests failed out of 12\\n", 0)
        done = self.steps("step good true; run_tests asan; finish")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (0, "13 passed, 0 failed"))

    def test_failures_are_counted_named_and_in_the_status(self):
        self.ctest("80% tests passed, 1 tests failed out of 5\\n\\nThe following tests FAILED:\\n"
                   "\\t  3 - store (Failed)\\nErrors while running CTest\\n", 8)
        done = self.steps("step good true; step bad false; run_tests asan; finish")
        lines = done.stdout.splitlines()
        self.assertEqual((done.returncode, lines[-1]), (1, "5 passed, 2 failed"))
        self.assertIn("failed: bad", lines)
        self.assertIn("failed: tests (asan): store", lines)

    def test_work_in_idle_time_is_waited_for_shown_and_counted(self):
        done = self.steps('in_idle_time "$root/idle.log" sh -c "echo made; exit 3"; step rest finish_idle_work; finish')
        self.assertEqual(done.stdout.splitlines()[-4:], ["made", "", "failed: rest", "0 passed, 1 failed"])

    def test_a_report_of_any_process_fails_and_is_shown(self):
        self.assertEqual(self.steps("mkdir r; echo other >r/p.1; has_no_reports r").returncode, 0)
        done = self.steps("echo 'WARNING: ThreadSanitizer: data race' >r/p.2; has_no_reports r")
        self.assertEqual((done.returncode, done.stdout), (1, "--- r/p.2\nWARNING: ThreadSanitizer: data race\n"))

    def test_a_path_leads_to_the_test_of_its_room(self):
        rooms = {"src/wal/batch.cc": "wal", "src/node/consensus/consensus.cc": "node", "test/types/zset": "types_zset",
                 "src/features/acl/x.h": "features_acl", "test/sim/driver/x.cc": "sim_driver", "src/main.cc": "",
                 "test/support/x.cc": "", "README.md": ""}
        for path, room in rooms.items():
            done = self.steps(f"root={ROOT}; room_of {path}")
            self.assertEqual((done.stdout.strip(), done.returncode == 0), (room, bool(room)), path)

    def test_a_ctest_that_dies_without_a_summary_is_a_failure(self):
        self.ctest("Segmentation fault\\n", 139)
        done = self.steps("run_tests asan; finish")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "0 passed, 1 failed"))

    def project(self, tests):
        """Configures build/p, a CMake project of nothing but these tests."""
        with open(os.path.join(self.folder.name, "CMakeLists.txt"), "w", encoding="utf-8") as file:
            file.write(f"cmake_minimum_required(VERSION 4.4)\nproject(p NONE)\nenable_testing()\n"
                       f"include({ROOT}/utils/lib/tests.cmake)\n{tests}")
        done = self.bash("cmake -G Ninja -B build/p")
        self.assertEqual(done.returncode, 0, done.stdout)

    def test_what_did_not_run_is_listed_and_is_not_counted_as_passed(self):
        self.project(r"""
            add_test(NAME good COMMAND true)
            add_test(NAME long COMMAND false)
            torc_label(long long)
            torc_skipped_tests("no peer" compared)
            add_test(NAME partly COMMAND printf "%2000s\na ... skipped 'no tool'\nOK (skipped=1)\n" x)
            add_test(NAME unit COMMAND echo "a.cc:1: MESSAGE: not checked: no file")""")
        done = self.steps("run_tests p -LE long; finish")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-4:]), (0, [
            "skipped: compared: no peer",
            "skipped: partly, 1 of its cases: no tool", "skipped: unit, one of its cases: no file", "3 passed, 0 failed"]))
        done = self.steps("run_tests p; finish")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-2:]), (1, ["failed: tests (p): long", "3 passed, 1 failed"]))

    def test_tests_take_slots_by_their_share_of_a_core(self):
        with open(os.path.join(self.folder.name, "weights.txt"), "w", encoding="utf-8") as file:
            file.write("# heading\nwaits 30 2\nworks 30 45\ngone 1 1\n")
        self.project("".join(f"add_test(NAME {name} COMMAND true)\n" for name in ("waits", "works", "new")) +
                     "torc_weigh_tests(weights.txt)")
        tests = json.loads(self.bash("ctest --test-dir build/p --show-only=json-v1 | sed -n '/^{/,$p'").stdout)["tests"]
        slots = {test["name"]: {entry["name"]: entry["value"] for entry in test["properties"]}.get("PROCESSORS", 1)
                 for test in tests}
        self.assertEqual(slots, {"waits": 1, "works": 6, "new": 3})

    def test_changed_files_are_all_since_the_last_linted_commit_and_headers_bring_their_source(self):
        changed = f"source {ROOT}/utils/lib/linters.sh; changed_files"
        done = self.steps(COMMITTER + """
            git init -q . && mkdir -p .ci src/ds test utils/lib && touch src/ds/{old,b,c}.cc src/ds/{c,d}.h test/exempt.cc
            echo test/exempt.cc >utils/lib/unlinted_files.txt && git add . && git commit -qm 1 && git rev-parse HEAD >.ci/linted
            echo 1 | tee src/ds/b.cc >test/exempt.cc && git commit -qam 2
            echo 1 >src/ds/d.h && git commit -qam 3
            echo 1 >src/ds/c.h && touch src/ds/new.cc test/new.cc README.md
            """ + changed)
        expected = ["src/ds/b.cc", "src/ds/c.cc", "src/ds/c.h", "src/ds/d.h", "src/ds/new.cc", "test/new.cc"]
        self.assertEqual(sorted(done.stdout.split()), expected)
        done = self.steps(f"echo {'1' * 40} >.ci/linted; {changed}")
        self.assertEqual(sorted(done.stdout.split()), sorted([*expected, "src/ds/old.cc"]))

    def test_a_part_is_remembered_until_a_file_that_it_reads_changes(self):
        def run(before, outcome="true"):
            return self.steps(f"""source {ROOT}/utils/lib/passed_parts.sh; inputs_of() {{ echo src; }}
                part_a() {{ echo ran; skip b "no tool"; step a {outcome}; }}
                {before}; recall_part a || run_part a; finish""").stdout.splitlines()

        self.assertIn("failed: a", run("git init -q . && mkdir src && echo 1 >src/a", "false"))
        self.assertIn("ran", run("true"))
        remembered = run("echo 1 >other")
        self.assertNotIn("ran", remembered)
        self.assertEqual(remembered[-2:], ["skipped: b: no tool", "1 passed, 0 failed"])
        self.assertIn("ran", run("echo 2 >src/a", "sed -i s/2/3/ src/a"))
        self.assertIn("ran", run("echo 2 >src/a"))
        self.assertNotIn("ran", run("echo 1 >src/a"))

    def test_a_build_shows_its_progress_and_the_compilers_messages_and_fails_with_them(self):
        os.mkdir(os.path.join(self.folder.name, "p"))
        with open(os.path.join(self.folder.name, "p", "build.ninja"), "w", encoding="utf-8") as file:
            file.write("rule cc\n  command = $does\n  description = Building CXX object $out\n"
                       "build a.o: cc\n  does = touch a.o\nbuild b.o: cc a.o\n  does = echo b.cc: wrong; false\n")
        done = self.bash(f"source {ROOT}/utils/lib/build.sh; compile p")
        self.assertEqual(done.returncode, 1)
        self.assertRegex(done.stdout, r"compiling: 50 %, about \d+ min \d+ s left\n(.*\n)*b.cc: wrong\n")

    def test_format_looks_at_every_file_and_fails_if_one_is_off(self):
        self.fake("clang-format-14", '[[ $* != *bad.cc* ]]')
        make = "git init -q . && mkdir src && touch good.cc good.h && git add . && "
        self.assertEqual(self.steps(make + "mkdir ours && touch ours/bad.cc && check_format").returncode, 0)
        done = self.steps("touch src/bad.cc; check_format")
        self.assertEqual(done.returncode, 1)
        self.assertIn("--fix", done.stdout)


class Fuzzing(Sandbox):
    def fuzz(self, arguments):
        """Of two targets, of which `bad` has a finding."""
        self.fake("configure", "true")
        self.fake("compile", "true")
        self.fake("fuzz_good_fuzz", "echo 'stat::number_of_executed_units: 7' >&2")
        self.fake("fuzz_bad_fuzz", "echo 'stat::number_of_executed_units: 2' >&2; exit 77")
        return self.bash(f"""root=$PWD; jobs=2; mkdir -p build/fuzz; ln -sfn "$PWD/bin" build/fuzz/test
            printf 'good a corpus\\nbad other\\n' >build/fuzz/fuzz_targets.txt
            source {ROOT}/utils/lib/steps.sh; source {ROOT}/utils/lib/fuzz.sh; check_fuzz {arguments}; finish""")

    def test_runs_and_findings_are_listed_and_a_finding_fails(self):
        done = self.fuzz("5 good bad")
        self.assertRegex(done.stdout, r"\| `good` \| \d+ \| 7 \| 0 \|\n\| `bad` \| \d+ \| 2 \| 1 \|")
        self.assertEqual((done.returncode, done.stdout.splitlines()[-1]), (1, "3 passed, 1 failed"))
        self.assertRegex("\n".join(self.calls()), "fuzz_good_fuzz -max_total_time=5 .* a corpus")

    def test_an_unknown_target_is_refused_with_a_list(self):
        done = self.fuzz("5 goo")
        self.assertEqual(done.returncode, 2)
        self.assertIn("only: backup_file bad good", done.stdout)


@unittest.skipUnless(all(os.path.exists(f"/usr/bin/{name}") for name in ("flake8", "mypy", "shellcheck")),
                     "utils/check lint installs the linters")
class Linters(Sandbox):
    def findings(self, files, exempt=""):
        """The linters that fail in a repository of these files."""
        for name, text in {**files, "utils/lib/unlinted_files.txt": exempt}.items():
            path = os.path.join(self.folder.name, name)
            os.makedirs(os.path.dirname(path), exist_ok=True)
            with open(path, "w", encoding="utf-8") as file:
                file.write(text)
        done = self.bash(f'git init -q .; mkdir build; root=$PWD; source {ROOT}/utils/lib/steps.sh; '
                         f'source {ROOT}/utils/lib/linters.sh; '
                         'for name in flake8 mypy shellcheck; do step $name check_$name; done; finish')
        return [line.removeprefix("failed: ") for line in done.stdout.splitlines() if line.startswith("failed: ")]

    def test_new_files_are_linted_also_without_an_ending(self):
        self.assertEqual(self.findings({"test/a_test.py": "import os\n", "utils/b": "#!/bin/sh\necho $1\n",
                                        "utils/c": "#!/usr/bin/env python3\ndef f(x):\n    return x\n"}),
                         ["flake8", "mypy", "shellcheck"])

    def test_listed_files_are_exempt_and_tests_need_no_annotations(self):
        self.assertEqual(self.findings({"utils/old.py": "import os\n", "utils/old.sh": "echo $1\n",
                                        "test/a_test.py": f"def f(x):\n    return x + '{'x' * 113}'\n"},
                                       exempt="utils/old.py\nutils/old.sh\n"), [])


class Arguments(unittest.TestCase):
    def test_an_unknown_mode_is_refused_before_anything_is_done(self):
        done = subprocess.run([os.path.join(ROOT, "utils", "check"), "nonsense"], capture_output=True, text=True,
                              check=False)
        self.assertEqual(done.returncode, 2)
        self.assertIn("unknown argument 'nonsense'", done.stderr)


if __name__ == "__main__":
    unittest.main()

# shellcheck shell=bash
# The steps of utils/check. Each prints a heading, does one thing and is counted; none stops the others, except
# that tests need a build. The caller sets $root (the repository) and $jobs (how much to do at once),
# and has made $root/build.
# shellcheck disable=SC2154

passed=0
failed=0
failures=()
# Said again at the end, which may be all that is kept of a long log.
failure_causes=
# What was not checked, one `name: reason` a line. A file, because steps also run in subshells.
skipped_list=$(mktemp "$root/build/skipped.XXXXXX")

# skip NAME REASON
skip() { echo "$1: $2" >>"$skipped_list"; }

heading() { printf '\n== %s (%ds)\n' "$1" "$SECONDS"; }

# log_of WORD...: a file in build/ that is named after the words, so that steps do not overwrite each other's logs.
log_of() { echo "build/$(tr -cs 'A-Za-z0-9_' . <<<"$*")log"; }

# step NAME COMMAND...: runs it and counts it.
step() {
  local name=$1
  shift
  heading "$name"
  if "$@"; then
    passed=$((passed + 1))
  else
    failed=$((failed + 1))
    failures+=("$name")
    return 1
  fi
}

# step_or_skip NAME COMMAND...: a step that skips itself as tests do, by printing the reason and exiting with 77.
step_or_skip() {
  local name=$1 log
  log=$root/$(log_of "$name")
  shift
  heading "$name"
  "$@" 2>&1 | tee "$log"
  case ${PIPESTATUS[0]} in
    0) passed=$((passed + 1)) ;;
    77) skip "$name" "$(tail -n 1 "$log")" ;;
    *)
      failed=$((failed + 1))
      failures+=("$name")
      return 1
      ;;
  esac
}

finish() {
  local name
  echo
  awk '!seen[$0]++ { print "skipped: " $0 }' "$skipped_list"
  rm "$skipped_list"
  printf '%s' "$failure_causes"
  for name in "${failures[@]}"; do echo "failed: $name"; done
  echo "$passed passed, $failed failed"
  exit $((failed > 0))
}

# The checkout may belong to another user than the one who runs this (containers).
git_here() { git -c safe.directory="$root" -C "$root" "$@"; }

# cxx_files: C++ files that git knows, or would add in folders of its own, one a line.
cxx_files() {
  { git_here ls-files -- '*.cc' '*.h'
    git_here ls-files --others --exclude-standard -- {src,include,test,redis-tests,utils}/{'*.cc','*.h'}
  } | sort -u |
    while read -r file; do [[ -f $file ]] && echo "$file"; done
}

check_format() {
  cxx_files | xargs -r -d '\n' -n 16 -P "$jobs" clang-format-14 --dry-run -Werror ||
    { echo "utils/check --fix formats these files"; return 1; }
}

fix_format() { cxx_files | xargs -r -d '\n' -n 16 -P "$jobs" clang-format-14 -i; }

# has_no_reports FOLDER: prints the sanitizer's reports that it has, and fails if there is one.
has_no_reports() {
  local file result=0
  while read -r file; do
    echo "--- $file"
    cat "$file"
    result=1
  done < <(grep -rl 'WARNING: ThreadSanitizer' "$1")
  return "$result"
}

# room_of PATH: the name of the unit test for a file or folder of src/ or test/, as test/CMakeLists.txt forms it.
room_of() {
  [[ $1/ =~ ^(src|test)/((types|features)/[^/]+|sim/driver|[^/]+)/ ]] || return
  local room=${BASH_REMATCH[2]}
  [[ -d $root/src/$room || $room == sim* ]] && [[ -d $root/test/$room && $room != @(types|features) ]] && echo "${room//\//_}"
}

# in_idle_time LOG COMMAND...: starts it, to run whenever a core has nothing else to do.
in_idle_time() {
  idle_log=$1
  shift
  (
    self=$BASHPID
    chrt --idle --pid 0 "$self" 2>/dev/null || renice -n 19 -p "$self" >/dev/null # some containers refuse the first
    "$@"
  ) >"$idle_log" 2>&1 &
  idle_pid=$!
}

# finish_idle_work: waits for that command, shows its output and returns its status.
finish_idle_work() {
  local result=0
  wait "$idle_pid" || result=$?
  cat "$idle_log"
  return "$result"
}

# run_tests PRESET[/FOLDER] CTEST_ARGUMENT...: each test of ctest that ran counts as one; ctest's own summary stays visible.
# Tests and cases that skip themselves are listed.
run_tests() {
  local preset=$1 log bad total
  log=$(log_of "$@" ctest)
  local report=$root/${log%.log}.xml
  shift
  heading "tests ($preset)"
  rm -f "$report"
  CTEST_PARALLEL_LEVEL=$jobs ctest --test-dir "build/$preset" --output-on-failure --no-tests=error \
    --output-junit "$report" --test-output-size-passed 1000000 "$@" 2>&1 | tee "$log"
  read -r bad total < <(sed -nE 's/.*, ([0-9]+) tests failed out of ([0-9]+).*/\1 \2/p
    s/^100% tests passed out of ([0-9]+).*/0 \1/p' "$log") || true
  if [[ -z ${total:-} ]]; then
    failed=$((failed + 1))
    failures+=("tests ($preset): ctest gave no summary")
    return 1
  fi
  python3 "${BASH_SOURCE[0]%/*}/skipped_tests.py" "$report" >>"$skipped_list" 2>/dev/null ||
    skip "tests ($preset)" "$report cannot be read, so it is unknown which of them skipped themselves"
  # ctest's summary counts a skipped test as passed.
  passed=$((passed + total - bad - $(grep -cE '^[[:space:]]+[0-9]+ - [^ ]+ \(Skipped\)' "$log")))
  failed=$((failed + bad))
  ((bad > 0)) || return 0
  failures+=("tests ($preset): $(failed_tests "$log")")
  failure_causes+=$(grep -E '^(FAIL|ERROR): |, line [0-9]+, in test_|^[A-Za-z_.]+Error\b|: (FATAL )?ERROR: |^SUMMARY: |^DIFFERENCE at |^  (command|ours|peer): ' "$log" |
    head -n 24 | cut -c 1-300)$'\n'
  return 1
}

# run_black_box PRESET CTEST_ARGUMENT...: each of these tests takes as many slots as it needs quarters of a core with the dev build
# (torc_weigh_tests). With sanitizers it needs more, so there are fewer.
run_black_box() {
  local slots=$((jobs * 4))
  [[ $1 == dev ]] || slots=$((jobs * 3))
  # A suppressed report stops a node while its stack is symbolised. Under more load that takes long enough for a failover.
  [[ $1 != tsan ]] || slots=$((jobs * 3 / 2))
  run_tests "$1/redis-tests" "${@:2}" -j "$slots"
}

failed_tests() {
  sed -nE '/\(Skipped\)/d; s/^[[:space:]]+[0-9]+ - ([^ ]+) \(.*/\1/p' "$1" | sort -u | paste -sd ' '
}

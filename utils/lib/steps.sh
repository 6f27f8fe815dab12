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
skipped_list=$root/build/skipped.txt
: >"$skipped_list"
ctest_label_left_out=
configure_arguments=()

# skip NAME REASON
skip() { echo "$1: $2" >>"$skipped_list"; }

heading() { printf '\n== %s (%ds)\n' "$1" "$SECONDS"; }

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
  local name=$1 log=$root/build/step.log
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

configure() {
  cmake --preset "$1" "${configure_arguments[@]}" >"build/$1.configure.log" 2>&1 || { cat "build/$1.configure.log"; return 1; }
}

build() {
  local preset=$1
  shift
  configure "$preset" && cmake --build --preset "$preset" -j "$jobs" "$@"
}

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

# build_former_server COMMIT: builds that commit's server from git, and names it to the tests of upgrades.
build_former_server() {
  local folder=$root/build/former/$1
  if [[ ! -d $folder ]]; then
    mkdir -p "$folder.part/build" && git_here archive "$1" | tar -x -C "$folder.part" && mv "$folder.part" "$folder" || return
  fi
  (cd "$folder" && build release --target torc-server) || return
  export TORC_FORMER_SERVER=$folder/build/release/src/torc-server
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
# Tests with the label $ctest_label_left_out are listed as skipped, as are tests and cases that skip themselves.
run_tests() {
  local preset=$1 log=build/${1//\//.}.ctest.log bad total name
  local report=$root/${log%.log}.xml
  shift
  heading "tests ($preset)"
  if [[ -n $ctest_label_left_out ]]; then
    while read -r name; do
      skip "$name" "left to utils/check $ctest_label_left_out"
    done < <(ctest --test-dir "build/$preset" -N -L "^$ctest_label_left_out\$" "$@" | sed -nE 's/^ *Test +#[0-9]+: //p')
    set -- "$@" -LE "^$ctest_label_left_out\$"
  fi
  rm -f "$report"
  ctest --test-dir "build/$preset" --output-on-failure --no-tests=error -j "$jobs" \
    --output-junit "$report" --test-output-size-passed 1000000 "$@" 2>&1 | tee "$log"
  read -r bad total < <(sed -nE 's/.*, ([0-9]+) tests failed out of ([0-9]+).*/\1 \2/p' "$log") || true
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
  failure_causes+=$(grep -E '^(FAIL|ERROR): |, line [0-9]+, in test_|^[A-Za-z_.]+Error\b|: (FATAL )?ERROR: |^SUMMARY: ' "$log" |
    head -n 15 | cut -c 1-300)$'\n'
  return 1
}

failed_tests() {
  sed -nE '/\(Skipped\)/d; s/^[[:space:]]+[0-9]+ - ([^ ]+) \(.*/\1/p' "$1" | sort -u | paste -sd ' '
}

# changed_files: .cc files of the source touched since this branch left its origin (or by the last commit), with
# uncommitted changes; a header stands for the .cc file of its name.
changed_files() {
  local base file
  base=$(git_here merge-base HEAD '@{upstream}' 2>/dev/null || git_here merge-base HEAD origin/HEAD 2>/dev/null)
  if [[ -z $base || $base == "$(git_here rev-parse HEAD)" ]]; then
    base=$(git_here rev-parse -q --verify HEAD~1) || return 0
  fi
  { git_here diff --name-only "$base" -- src; git_here ls-files --others --exclude-standard -- src; } |
    sed -E 's/\.h$/.cc/' | grep '\.cc$' | sort -u |
    while read -r file; do [[ -f $file ]] && echo "$file"; done
}

# start_lint PRESET: clang-tidy over changed files, in idle time.
start_lint() {
  rm -f build/lint.deadline
  in_idle_time build/lint.idle.log lint "$1"
}

# finish_lint [SECONDS]: waits for it. Files that it has not begun within SECONDS from now are skipped, so that a large
# change stays checkable.
finish_lint() {
  [[ -z ${1:-} ]] || echo $((EPOCHSECONDS + $1)) >build/lint.deadline
  finish_idle_work
}

lint() {
  local files looked_at=build/lint.log result=0
  mapfile -t files < <(changed_files)
  : >"$looked_at"
  if ((${#files[@]} == 0)); then
    echo "no changed source files"
    return 0
  fi
  # The build compiles files together; here each is looked at by itself.
  cmake --preset "$1" -B build/lint -DTORC_TOGETHER=OFF >build/lint.configure.log 2>&1 ||
    { cat build/lint.configure.log; return 1; }
  export lint_build=build/lint looked_at skipped_list
  export -f lint_one skip
  # shellcheck disable=SC2016  # $1 is the inner shell's
  printf '%s\n' "${files[@]}" | xargs -d '\n' -n 1 -P "$jobs" bash -c 'lint_one "$1"' lint || result=1
  echo "clang-tidy: $(wc -l <"$looked_at") of ${#files[@]} changed files looked at"
  return "$result"
}

lint_one() {
  local output result=0
  if [[ -s build/lint.deadline ]] && ((EPOCHSECONDS >= $(<build/lint.deadline))); then
    skip "clang-tidy $1" "out of time (TORC_LINT_SECONDS)"
    return 0
  fi
  output=$(clang-tidy-14 -p "$lint_build" --quiet --extra-arg=-Wno-unknown-warning-option \
    --extra-arg=-Wno-unused-command-line-argument "$1" 2>&1) || result=$?
  if ((result > 128)); then
    skip "clang-tidy $1" "clang-tidy itself crashed"
    return 0
  fi
  grep -vE '^[0-9]+ warnings?( and [0-9]+ errors?)? generated\.$|^$' <<<"$output"
  echo "$1" >>"$looked_at"
  return "$result"
}

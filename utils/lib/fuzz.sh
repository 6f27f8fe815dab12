# shellcheck shell=bash
# `utils/check fuzz`, on top of steps.sh. For each target build/fuzz/runs/NAME has the log, the inputs that failed
# (findings/) and those that reached new code (corpus/), with which the next run begins.
# shellcheck disable=SC2154

fuzz_runs=build/fuzz/runs
# The reader of backups is Python, and has a mutation test in place of a libFuzzer target.
backup_target=backup_file

fuzz_names() {
  cut -d ' ' -f 1 build/fuzz/fuzz_targets.txt
  echo "$backup_target"
}

# fuzz_one NAME SECONDS: stops at the first finding.
fuzz_one() {
  local folder=$fuzz_runs/$1 began=$EPOCHSECONDS status=0
  mkdir -p "$folder/corpus" "$folder/findings"
  if [[ $1 == "$backup_target" ]]; then
    python3 test/utils/backup_file_test.py --seconds "$2"
  else
    # Leaks are looked for at the end: after each input that takes most of the time.
    "build/fuzz/test/fuzz_$1_fuzz" -max_total_time="$2" -timeout=120 -detect_leaks=0 -print_final_stats=1 \
      -artifact_prefix="$folder/findings/" "$folder/corpus" "$(sed -n "s/^$1 //p" build/fuzz/fuzz_targets.txt)"
  fi >"$folder/log" 2>&1 || status=$?
  echo "$((status != 0)) $((EPOCHSECONDS - began))" >"$folder/result"
  echo "$1: done"
}

# fuzz_report NAME...: prints a table in Markdown, and counts each target as a test.
fuzz_report() {
  local name findings seconds runs
  printf '\n| target | seconds | runs | findings |\n|---|---|---|---|\n'
  for name; do
    read -r findings seconds <"$fuzz_runs/$name/result" || findings=1 seconds=0
    runs=$(sed -n 's/^stat::number_of_executed_units: *//p' "$fuzz_runs/$name/log" | tail -n 1)
    echo "| \`$name\` | $seconds | ${runs:-0} | $findings |"
    if ((findings == 0)); then
      passed=$((passed + 1))
    else
      failed=$((failed + 1))
      failures+=("fuzzing $name: see $fuzz_runs/$name/log")
    fi
  done
}

# check_fuzz SECONDS [NAME...]: without names, all targets.
check_fuzz() {
  local seconds=$1 name names=("${@:2}") targets=()
  step "configure (fuzz)" configure fuzz || return
  ((${#names[@]} > 0)) || mapfile -t names < <(fuzz_names)
  for name in "${names[@]}"; do
    if ! grep -qxF -- "$name" <<<"$(fuzz_names)"; then
      echo "utils/check fuzz: there is no target '$name', only: $(fuzz_names | sort | xargs)" >&2
      exit 2
    fi
    [[ $name == "$backup_target" ]] || targets+=("fuzz_${name}_fuzz")
    rm -f "$fuzz_runs/$name/result"
  done
  ((${#targets[@]} == 0)) || step "build (fuzz)" compile build/fuzz "${targets[@]}" || return
  heading "fuzzing ${#names[@]} targets for $seconds s each, $jobs at a time"
  export fuzz_runs backup_target
  export -f fuzz_one
  # shellcheck disable=SC2016  # the arguments are the inner shell's
  printf '%s\n' "${names[@]}" | xargs -n 1 -P "$jobs" bash -c 'fuzz_one "$2" "$1"' fuzz "$seconds"
  fuzz_report "${names[@]}"
}

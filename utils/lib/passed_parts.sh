# shellcheck shell=bash
# Which parts of utils/check have passed for which tree, on top of steps.sh and parts.sh. build/passed/PART-FINGERPRINT has a line
# that says where and how fast, and then what the part has skipped.
# shellcheck disable=SC2154

# record_of PART: the name of that file, for the files that the part reads as they are now, committed or not.
record_of() {
  local paths files fingerprint
  read -ra paths < <(inputs_of "$1")
  files=$(git_here ls-files --cached --others --exclude-standard -- "${paths[@]}" 2>/dev/null) || return
  fingerprint=$(sort -u <<<"$files" | xargs -d '\n' sha256sum 2>/dev/null | sha256sum)
  echo "$root/build/passed/$1-${fingerprint::16}"
}

# run_part PART: runs it, and records it if it passes and its files have not changed meanwhile.
run_part() {
  local record began=$SECONDS failed_before=$failed skipped_before commit
  record=$(record_of "$1")
  skipped_before=$(wc -l <"$skipped_list")
  commit=$(git_here describe --always --dirty=" with changes" 2>/dev/null)
  rm -f "$record"
  "part_$1"
  ((failed == failed_before)) && [[ -n $record && $record == "$(record_of "$1")" ]] || return 0
  mkdir -p "${record%/*}"
  {
    echo "passed at $commit in $(((SECONDS - began + 30) / 60)) min"
    tail -n "+$((skipped_before + 1))" "$skipped_list"
  } >"$record"
}

# recall_part PART: succeeds if it has passed for this tree. It then counts as one step, and its skips are listed again.
recall_part() {
  local record
  record=$(record_of "$1") && [[ -f $record ]] || return
  step "$1" head -n 1 "$record"
  tail -n +2 "$record" >>"$skipped_list"
}

# show_parts PART...: fails unless all have passed.
show_parts() {
  local part record result=0
  for part; do
    if record=$(record_of "$part") && [[ -f $record ]]; then
      printf '%-12s%s, %d skipped\n' "$part" "$(head -n 1 "$record")" $(($(wc -l <"$record") - 1))
    else
      printf '%-12s%s\n' "$part" "has not passed for this tree"
      result=1
    fi
  done
  return "$result"
}

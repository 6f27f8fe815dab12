# shellcheck shell=bash
# How the scripts of utils/ build, from the top of the checkout. A preset of CMakePresets.json is built in build/PRESET.
# Scripts that configure or compile in the same folder take turns, by the file FOLDER.lock.

# use_compiler_cache: CCACHE_DIR (default build/ccache) keeps what was compiled.
use_compiler_cache() {
  export CCACHE_DIR=${CCACHE_DIR:-$PWD/build/ccache} CCACHE_BASEDIR=${CCACHE_BASEDIR:-$PWD}
}

# configure PRESET [CMAKE_ARGUMENT...]: silent unless it fails.
configure() {
  local log=build/$1.configure.log
  flock 9 || return
  cmake --preset "$@" >"$log" 2>&1
  local result=$?
  # When the preset's compiler has changed, CMake starts over and forgets the preset's other variables.
  if grep -q 'require your cache to be deleted' "$log"; then
    cmake --preset "$@" --fresh >"$log" 2>&1
    result=$?
  fi
  ((result == 0)) || cat "$log" >&2
  return "$result"
} 9>"build/$1.lock"

# build PRESET [TARGET...]
build() { configure "$1" && compile "build/$1" "${@:2}"; }

# compile FOLDER [TARGET...]: builds in a configured folder. Shows the compiler's messages, the progress and the time left.
compile() {
  flock 9 || return
  pending_objects "$@" >"$1/pending.txt"
  NINJA_STATUS='[%f/%t] ' ninja -C "$1" -j "$(nproc)" "${@:2}" | show_progress "$1/pending.txt"
  return "${PIPESTATUS[0]}"
} 9>"$1.lock"

# pending_objects FOLDER [TARGET...]: a line `OBJECT WORK` for each object file that has to be compiled. WORK is the size of its
# sources, plus a constant for the headers.
pending_objects() {
  local folder=$1 object unit bytes
  shift
  # Under its own name a dry run would stop at the check whether CMake has to run again.
  cp "$folder/build.ninja" "$folder/dry-run.ninja"
  NINJA_STATUS='' ninja -C "$folder" -f dry-run.ninja -n "$@" | sed -n 's/^Building CXX object //p' | while read -r object; do
    unit=$folder/${object%.o} bytes=0
    [[ ! -f $unit ]] || bytes=$(sed -n 's/^#include "\(.*\)"$/\1/p' "$unit" | xargs -r -d '\n' cat | wc -c)
    echo "$object $((bytes + 15000))"
  done
}

# show_progress PENDING_OBJECTS: filters ninja's output. One line that changes on a terminal, elsewhere a line for each tenth.
show_progress() {
  local -A work=()
  local line object size all=0 finished=0 tenths=0 began=$SECONDS percent left wipe=''
  [[ ! -t 1 ]] || wipe=$'\r\e[K'
  while read -r object size; do work[$object]=$size all=$((all + size)); done <"$1"
  while IFS= read -r line; do
    if [[ $line =~ ^\[[0-9]+/[0-9]+\]\ Building\ CXX\ object\ (.*) ]]; then
      finished=$((finished + ${work[${BASH_REMATCH[1]}]:-0}))
      ((finished > 0)) || continue
      percent=$((100 * finished / all)) left=$(((SECONDS - began) * (all - finished) / finished))
      line="compiling: $percent %"
      # The first few objects say little about the rest.
      ((percent < 10)) || line+=", about $((left / 60)) min $((left % 60 / 10 * 10)) s left"
      ((percent < 100)) || line="linking"
      if [[ -n $wipe ]]; then
        printf '%s%s' "$wipe" "$line"
      elif ((percent / 10 > tenths)); then
        tenths=$((percent / 10))
        echo "$line"
      fi
    elif [[ ! $line =~ ^(\[[0-9]+/[0-9]+\]\ |ninja:\ (Entering|no\ work)) ]]; then
      echo "$wipe$line"
    fi
  done
  printf '%s' "$wipe"
}

# build_quickly TARGET [PACKAGE...]: installs what the server and the caller need, and builds the target in build/dev.
build_quickly() {
  use_build_folder && use_compiler_cache || return
  # shellcheck disable=SC2154  # packages.sh has it
  install_packages "${quick_build_packages[@]}" "${@:2}" && build dev "$1"
}

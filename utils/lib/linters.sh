# shellcheck shell=bash
# Linters, as steps of utils/check (after steps.sh). They look at files that unlinted_files.txt does not name: a list, not git's
# history, because a clone may be shallow.
# shellcheck disable=SC2154

# only_linted: filters names of files. Each that exists and is not in that list comes out once.
only_linted() {
  local file
  sort -u | { grep -vxFf "$root/utils/lib/unlinted_files.txt" || true; } |
    while read -r file; do [[ ! -f $file || -L $file ]] || echo "$file"; done
}

# linted_files python|shell: the files of that language that git knows or would add, by ending or by first line.
linted_files() {
  local file first ending=py interpreter='python3?'
  [[ $1 == shell ]] && ending=sh interpreter='(ba)?sh'
  git_here ls-files --cached --others --exclude-standard -- .ci conf redis-tests src test utils ':!*/corpus/*' | only_linted |
    while read -r file; do
      if [[ ${file##*/} == *.* ]]; then
        [[ $file == *.$ending ]] || continue
      else
        read -r -n 80 first <"$file"
        [[ $first =~ ^#!.*[/\ ]$interpreter($|\ ) ]] || continue
      fi
      echo "$file"
    done
}

# Debian's programs are named by path: another Python may come first on PATH, with other versions of them.
check_flake8() {
  linted_files python | xargs -r -d '\n' /usr/bin/flake8 --isolated --max-line-length 130
}

# Tests need no annotations. Each file is checked by itself, since programs in different folders may share a name;
# of what it imports only the signatures count.
check_mypy() {
  linted_files python | { grep -vE '^(test|redis-tests)/' || true; } |
    MYPYPATH=utils/lib:redis-tests/support:redis-tests/cluster:redis-tests/ecosystem xargs -r -d '\n' -n 1 /usr/bin/mypy --config-file= \
      --cache-dir build/mypy --no-error-summary --disallow-untyped-defs --follow-imports=silent
}

check_shellcheck() {
  linted_files shell | xargs -r -d '\n' /usr/bin/shellcheck --norc --external-sources
}

# changed_files: C++ files that differ from the commit that .ci/linted names, or all in a clone that lacks it. With a header comes
# the .cc file of its name.
changed_files() {
  local base
  if base=$(git_here merge-base HEAD "$(grep -v '^#' "$root/.ci/linted")" 2>/dev/null); then
    git_here diff --name-only "$base"
    git_here ls-files --others --exclude-standard -- src include test redis-tests utils
  else
    cxx_files
  fi | sed -nE '/\.cc$/p; /^(src|include)\/.*\.h$/{p; s/\.h$/.cc/p}' | only_linted
}

check_clang_tidy() {
  local files
  mapfile -t files < <(changed_files)
  configure edit -B build/lint -DTORC_TOGETHER=OFF &&
    python3 "${BASH_SOURCE[0]%/*}/clang_tidy.py" build/lint "${files[@]}"
}

#!/bin/bash
# lint.sh [clang-format|pyflakes|clang-tidy]...: runs these checks, or all three, with $JOBS jobs.
# The exit code is 1 if one found something, else 77 if one could not run.
#
# clang-format and pyflakes check every file. clang-tidy takes a quarter of a minute for a file, so
# it checks those whose code has changed since $clean, a commit at which it found nothing, and leaves
# out the files of the release $first. Moving a file does not change it. CLEAN=274757f checks all
# newer files. After a run without findings, $clean may be moved on.
set -euo pipefail
cd "$(dirname "$0")/.."
jobs=${JOBS:-$(nproc)}
first=274757f
clean=${CLEAN:-f1466e6a}
build=build-lint
skipped=77

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
status=0

# check_files COMMAND...: runs it on the files named in $work/files, $batch at a time.
check_files() {
  echo "$1: $(wc -l < "$work/files") files"
  [[ -s $work/files ]] && xargs -a "$work/files" -P "$jobs" -n "${batch:-100}" "$@" || status=1
}

# new_files PATTERN...: those that $first does not have, by content or by their last folder and name.
new_files() {
  git diff --find-renames -l0 --diff-filter=A --name-only "$first" -- "$@" |
    awk -F/ '{ name = $(NF - 1) "/" $NF } NR == FNR { old[name]; next } !(name in old)' \
      <(git ls-tree -r --name-only "$first" src tests) -
}

# Those in which more than blanks, comments, includes and include guards have changed.
changed_files() {
  git diff --no-color --no-ext-diff --find-renames -l0 -U0 -w --diff-filter=d "$clean" -- \
    '*.h' '*.cc' |
    awk '/^\+\+\+ / { file = substr($2, 3); next } /^--- / { next }
      /^[-+]/ && !/^.[ ]*(\/\/.*|#include.*|#(ifndef|define|endif).*_H_)?$/ { print file }' | uniq
}

# A header is checked in a source that includes it: the one of its own name, if there is one.
source_of() {
  local included
  included=$(basename "$(dirname "$1")")/$(basename "$1")
  if [[ $1 == *.h ]]; then
    { grep -xF "${1%.h}.cc" "$work/sources" ||
      xargs -a "$work/sources" grep -lE "^#include \"(.*/)?$included\""; } | sed -n 1p
  else
    grep -xF "$1" "$work/sources"
  fi || true
}

run_clang_tidy() {
  if [[ ! -e .git ]] || ! git rev-parse "$first^{commit}" "$clean^{commit}" &> /dev/null; then
    echo "clang-tidy: not run, as it needs the commits $first and $clean (git fetch --unshallow)"
    [[ $status -ne 0 ]] || status=$skipped
    return
  fi
  # An index of its own knows of the files that nobody has added yet.
  cp "$(git rev-parse --git-path index)" "$work/index"
  export GIT_INDEX_FILE=$work/index
  git add --intent-to-add .

  new_files 'src/*.cc' 'tests/*.cc' > "$work/sources"
  # One small source is always checked, so that a broken set-up shows at once.
  { find src -name faults_text.cc; changed_files; } | while read -r file; do source_of "$file"; done |
    sort -u > "$work/files"

  # clang cannot read g++'s precompiled headers, so it gets a build folder without them, in which
  # nothing is built.
  cmake --preset release -B "$build" -DKINDRED_PRECOMPILE=OFF -DCMAKE_UNITY_BUILD=OFF \
    -DKINDRED_TESTS=ON > "$work/cmake" || { cat "$work/cmake"; exit 1; }
  # Headers are included through links in the build folder, which keep only their last folder.
  local headers
  headers=$(new_files '*.h' | grep -oE '/[^/]+/[^/]+$' | sed 's/\./\\./g' | paste -sd '|')
  batch=1 check_files clang-tidy --quiet -p "$build" --header-filter="(${headers:-none})\$"
}

[[ $# -gt 0 ]] || set -- clang-format pyflakes clang-tidy
for check in "$@"; do
  case $check in
    clang-format)
      find src tests redis-compat-tests/hiredis -name '*.h' -o -name '*.cc' > "$work/files"
      check_files clang-format --dry-run -Werror
      ;;
    pyflakes)
      find .ci conf packaging redis-compat-tests tests -name node_modules -prune -o -name '*.py' \
        -print > "$work/files"
      check_files pyflakes3
      ;;
    clang-tidy) run_clang_tidy ;;
    *)
      echo "error: '$check' is not clang-format, pyflakes or clang-tidy" >&2
      exit 2
      ;;
  esac
done
exit "$status"

#!/bin/bash
# lint.sh [JOBS]: looks for faults in the sources without running them. It looks at what is newer than
# the commit $first, committed or not: clang-format at each line of C++, clang-tidy (.clang-tidy says
# for what) and pyflakes at each file. A renamed file is as old as it was.
#
# clang-tidy takes a quarter of a minute for a file, so the C++ tools look only at files that have
# changed since $clean, a commit at which they had found nothing in any; clang-tidy not at those in
# which only comments and includes have. CLEAN=274757f has them look at all; then $clean may be moved
# on.
set -euo pipefail
cd "$(dirname "$0")/.."
jobs=${1:-$(nproc)}
first=274757f
clean=${CLEAN:-568d1d5}
build=build-lint

if [[ ! -e .git ]] || ! git cat-file -e "$first^{commit}" || ! git cat-file -e "$clean^{commit}"; then
  echo "lint: left out, as this folder has no history that tells what is new"
  exit 0
fi

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
# An index of its own knows of the files that nobody has added yet.
cp "$(git rev-parse --git-path index)" "$work/index"
export GIT_INDEX_FILE=$work/index
git add --intent-to-add .

new_files() {
  git diff --find-renames -l0 --diff-filter=A --name-only "$first" -- "$@"
}

failed=()
# check NAME COMMAND...: runs it for the files named in $work/files.
check() {
  local name=$1
  shift
  echo "$name: $(wc -l < "$work/files") files"
  [[ ! -s $work/files ]] || "$@" || failed+=("$name")
}

is_formatted() {
  git diff --no-color --no-ext-diff --find-renames -l0 -U0 "$first" -- '*.h' '*.cc' |
    awk 'NR == FNR { wanted["b/" $0]; next } /^diff --git/ { keep = $4 in wanted } keep' \
      "$work/files" - | clang-format-diff -p1 > "$work/formatted"
  [[ ! -s $work/formatted ]] || { cat "$work/formatted"; return 1; }
}
git diff --diff-filter=d --name-only "$clean" -- '*.h' '*.cc' > "$work/files"
check clang-format is_formatted

new_files '*.py' > "$work/files"
check pyflakes xargs -a "$work/files" pyflakes3

# A header is looked at in a source that includes it: the one of its own name, if there is one.
new_files 'src/*.cc' 'tests/*.cc' > "$work/sources"
git diff --no-color --no-ext-diff --find-renames -l0 -U0 "$clean" -- '*.h' '*.cc' |
  awk '/^\+\+\+ / { file = substr($2, 3); next } /^--- / { next }
    /^[-+]/ && !/^.[ ]*(\/\/.*|#include.*|#(ifndef|define|endif).*_H_)?$/ { print file }' | uniq |
  while read -r file; do
    if [[ $file == *.h ]]; then
      { grep -xF "${file%.h}.cc" "$work/sources" ||
        xargs -a "$work/sources" grep -lF "#include \"${file#src/}\""; } | head -n 1
    else
      grep -xF "$file" "$work/sources"
    fi || true
  done | sort -u > "$work/files"

# clang cannot read g++'s precompiled headers, so it gets a build folder without them, in which
# nothing is built.
cmake --preset release -B "$build" -DKINDRED_PRECOMPILE=OFF -DCMAKE_UNITY_BUILD=OFF \
  -DKINDRED_TESTS=ON > "$work/cmake" ||
  { cat "$work/cmake"; exit 1; }
headers=$(new_files '*.h' | sed 's/\./\\./g' | paste -sd '|')
check clang-tidy xargs -a "$work/files" -P "$jobs" -n 1 \
  clang-tidy --quiet -p "$build" --header-filter="(${headers:-none})\$"

if [[ ${#failed[@]} -gt 0 ]]; then
  echo "lint: ${failed[*]} found something"
  exit 1
fi
echo "lint: nothing found"

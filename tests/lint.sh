#!/bin/bash
# lint.sh [clang-format|pyflakes|shellcheck|clang-tidy]...: runs these checks, or all, with $JOBS jobs.
# The exit code is 1 if one found something, or could not run.
#
# tidy.py says which files clang-tidy checks. The others check every file.
set -euo pipefail
cd "$(dirname "$0")/.."
jobs=${JOBS:-$(nproc)}

work=$(mktemp -d)
trap 'rm -rf "$work"' EXIT
status=0

# check_files COMMAND...: runs it on the files named in $work/files.
check_files() {
  echo "$1: $(wc -l < "$work/files") files"
  [[ -s $work/files ]] && xargs -a "$work/files" -P "$jobs" -n 100 "$@" || status=1
}

[[ $# -gt 0 ]] || set -- clang-format pyflakes shellcheck clang-tidy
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
    shellcheck)
      find .ci conf packaging redis-compat-tests src tests third_party -name node_modules -prune \
        -o -type f -exec awk 'FILENAME ~ /\.sh$/ || /^#!.*[\/ ](ba|da)?sh( |$)/ { print FILENAME }
                              { nextfile }' {} + > "$work/files"
      check_files shellcheck
      ;;
    clang-tidy) JOBS=$jobs tests/tidy.py || status=1 ;;
    *)
      echo "error: '$check' is not clang-format, pyflakes, shellcheck or clang-tidy" >&2
      exit 2
      ;;
  esac
done
exit "$status"

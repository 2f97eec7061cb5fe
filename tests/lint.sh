#!/bin/bash
# lint.sh [clang-format|pyflakes|clang-tidy]...: runs these checks, or all three, with $JOBS jobs.
# The exit code is 1 if one found something, else 77 if one could not run.
#
# clang-format and pyflakes check every file. tidy.py says which files clang-tidy checks.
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
    clang-tidy) JOBS=$jobs tests/tidy.py || status=$((status ? status : $?)) ;;
    *)
      echo "error: '$check' is not clang-format, pyflakes or clang-tidy" >&2
      exit 2
      ;;
  esac
done
exit "$status"

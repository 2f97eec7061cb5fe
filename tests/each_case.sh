#!/bin/bash
# each_case.sh PROGRAM: runs each case of a GoogleTest program in a process of its own.
set -euo pipefail
cases=$("$1" --gtest_list_tests | grep -c '^  ')
status=0
for ((index = 0; index < cases; index++)); do
  GTEST_TOTAL_SHARDS=$cases GTEST_SHARD_INDEX=$index "$1" || status=1
done
exit "$status"

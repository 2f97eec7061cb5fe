#!/bin/bash
# version.sh [write|check]: prints the version, which is set in CMakeLists.txt alone. Some files are
# used straight from the repository, and need a copy of it. `write` updates these copies, and
# `check` fails if one differs.
set -euo pipefail
cd "$(dirname "$0")/.."

number='[0-9]+\.[0-9]+\.[0-9]+'
version=$(sed -En "s/^project\(kindred VERSION ($number) .*/\1/p" CMakeLists.txt)
: "${version:?CMakeLists.txt has none}"

# each_copy FUNCTION: calls it with a file, and the pattern of what precedes the version there.
each_copy() {
  "$1" conf/helm/kindred/Chart.yaml '^version: |^appVersion: '
  "$1" conf/openapi.yaml '^  version: '
  for file in conf/kubernetes/kindred.yaml packaging/compose.yaml README.md docs/start/containers.md; do
    "$1" "$file" 'kindred:'
  done
}

write() {
  sed -Ei "s/($2)$number/\1$version/g" "$1"
}

check() {
  if [[ $(grep -Eo "($2)$number" "$1" | grep -Eo "$number" | sort -u) != "$version" ]]; then
    echo "error: the version in $1 is not $version; run \`make version\`" >&2
    exit 1
  fi
}

case ${1-} in
  "") echo "$version" ;;
  write | check) each_copy "$1" ;;
  *)
    echo "usage: $0 [write|check]" >&2
    exit 2
    ;;
esac

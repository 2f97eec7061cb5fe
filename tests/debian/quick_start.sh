#!/bin/bash
# The README's quick start: `make run`, then a write on one node that the others read. It uses the
# default ports, so check.sh runs it in a network of its own.
set -euo pipefail
cd "$(dirname "$0")/../.."
work=$(mktemp -d)

set -m
make run DIR="$work/data" > "$work/output" 2>&1 &
cluster=$!
trap 'kill -INT -- -$cluster || true; wait; cat "$work/output"; rm -rf "$work"' EXIT

until grep -qs 'redis-cli -p 7001' "$work/output"; do
  kill -0 $cluster
  [[ $SECONDS -lt 120 ]] || { echo "error: the cluster has not started" >&2; exit 1; }
  sleep 0.2
done

# expect REPLY PORT COMMAND...
expect() {
  local reply
  reply=$(timeout 30 redis-cli -p "${@:2}")
  [[ $reply == "$1" ]] || { echo "error: '${*:3}' returned '$reply', not '$1'" >&2; exit 1; }
}

expect OK 7001 set hello world
expect world 7002 get hello
expect 1 7002 incr visits
expect 2 7003 incr visits
build/kindred status 127.0.0.1:7001

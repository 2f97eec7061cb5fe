#!/bin/bash
# package.sh [JOBS]: writes build/kindred.deb with profile-guided optimisation. The program is built
# twice in build-package/. The first one counts its branches while redis-benchmark runs against
# nodes of this script's own, on loopback ports from TRAINING_PORT on. The second is laid out by
# these counts. With PGO=no it is built once, without them.
set -euo pipefail
cd "$(dirname "$0")/.."
jobs=${1:-$(nproc)}
port=${TRAINING_PORT:-17001}
build="build-package"
work=$(mktemp -d)
cluster=

stop_cluster() {
  [[ -z $cluster ]] || { kill -TERM "$cluster" 2> /dev/null || true; wait "$cluster" || true; }
  cluster=
}
trap 'stop_cluster; rm -rf "$work"' EXIT

# build TARGET FLAGS. Without warnings: with profiles GCC 12 gives false ones about Abseil.
build() {
  cmake --preset release -B "$build" -DKINDRED_TESTS=OFF -DCCACHE=OFF -DCMAKE_CXX_FLAGS="-w $2"
  cmake --build "$build" -j "$jobs" --target "$1"
}

# Its first line says that its own nodes listen. Before that the ports may be somebody else's.
start_cluster() {
  "$build/kindred" local --nodes "$1" --port "$port" --dir "$work/$1" > "$work/said" 2>&1 &
  cluster=$!
  for _ in $(seq 600); do
    if grep -q 'their logs are in' "$work/said"; then return; fi
    kill -0 "$cluster" 2> /dev/null || break
    sleep 0.1
  done
  cat "$work/said" >&2
  echo "error: no nodes run on port $port; TRAINING_PORT=N chooses another" >&2
  exit 1
}

# load REQUESTS PIPELINE COMMAND...
load() {
  timeout 300 redis-benchmark -q -p "$port" -r 100000 -n "$1" -P "$2" "${@:3}" > /dev/null
}

train() {
  local value key=key:__rand_int__
  local both="redis.call('incr', KEYS[1]) return redis.call('incr', KEYS[2])"
  value=$(printf '%0100d' 0)
  start_cluster "$1"
  load 100000 16 set "$key" "$value"
  load 20000 1 set "$key" "$value"
  load 10000 1 set "$key" "$value" ex 1000
  load 400000 16 get "$key"
  load 50000 1 get "$key"
  load 100000 16 get "absent:$key"
  load 10000 1 incr hot
  load 5000 1 mget "$key" "$key" "$key"
  load 5000 1 eval "$both" 2 '{hot}a' '{hot}b'
  load 3000 1 eval "$both" 2 "a:$key" "b:$key"
  load 20000 16 del "$key"
  stop_cluster
}

if [[ ${PGO:-yes} == no ]]; then
  build deb ""
else
  build kindred -fprofile-generate
  find "$build" -name '*.gcda' -delete
  echo "Training the program."
  train 1
  train 3
  # Threads lose some counts, and code that was not trained is to be optimised as usual.
  build deb "-fprofile-use -fprofile-correction -fprofile-partial-training"
fi
mkdir -p build
cp "$build/kindred.deb" build/kindred.deb
echo "build/kindred.deb is written."

#!/bin/bash
# check.sh STEP...: `build` makes the image from this work tree, on a base from debootstrap, so no
# registry is needed. Any other step NAME or NAME:PATTERN runs NAME_test.py, or its matching cases.
# Needs root and micromamba. The images and the tools from conda-forge are kept in build-containers/.
#
#   DEBIAN_MIRROR  by default the one that this machine's apt uses
set -euo pipefail
cd "$(dirname "$0")/../.."
kept=$PWD/build-containers
base=localhost/kindred-base
export CONTAINERS_CONF=$PWD/tests/containers/containers.conf CONTAINERS_STORAGE_CONF=$kept/storage.conf

fail() {
  echo "error: $1" >&2
  exit 1
}

install_tools() {
  command -v micromamba > /dev/null || fail "these tests install their tools with micromamba, which is missing"
  micromamba create --yes --quiet --prefix "$kept/tools" --override-channels --channel conda-forge \
    docker-compose etcd minio-server kubernetes-helm=4.2 kubernetes-client=1.34 kubernetes-server=1.34
}

make_base() {
  local mirror
  mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format "\$(REPO_URI)" 'Label: Debian' | sed -n 1p)}
  rm -rf "$kept/base"
  unshare --mount debootstrap --variant=minbase bookworm "$kept/base" ${mirror:+"$mirror"}
  tar -C "$kept/base" --exclude='*.deb' -c . | podman import --quiet - "$base"
  rm -rf "$kept/base"
}

build() {
  podman image exists "$base" || make_base
  make image ENGINE=podman BASE="$base" PGO="${PGO:-no}" IMAGE_FLAGS="--pull=never --network=host ${IMAGE_FLAGS-}"
}

# run_test NAME [PATTERN]. The test reaches no network but its own, and its processes and mounts end
# with it. The shell stays, to reap orphans.
run_test() {
  PATH=$kept/tools/bin:$PATH PYTHONPATH=tests/process/lib:tests/process \
    timeout --foreground --signal=KILL 1h unshare --net --pid --mount-proc --kill-child bash -ec '
      ip link set lo up
      mount --bind /dev/null /etc/resolv.conf
      mount -t tmpfs tmpfs /run
      KINDRED_OWN_NETWORK=1 /usr/bin/python3 "$@" || exit' - "tests/containers/$1_test.py" "${@:2}"
}

[[ $# -gt 0 ]] || fail "name a step: build, image, chart or rollout"
[[ $EUID -eq 0 ]] || fail "these tests make networks and control groups, which needs root"
mkdir -p "$kept"
printf '[storage]\ndriver = "overlay"\ngraphroot = "%s"\nrunroot = "/run/kindred-containers"\n' \
  "$kept/storage" > "$CONTAINERS_STORAGE_CONF"
[[ -x $kept/tools/bin/helm ]] || install_tools

status=0
for step in "$@"; do
  case $step in
    build) build ;;
    *:*) run_test "${step%%:*}" "${step#*:}" || status=1 ;;
    *) run_test "$step" || status=1 ;;
  esac
done
exit "$status"

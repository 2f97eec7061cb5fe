#!/bin/bash
# check.sh [build|run|storage|package|test]...: checks this work tree on a minimal Debian 13, in
# these steps or in all. Needs root. The Debian root is kept, so a later run builds only what changed.
#
#   DEBIAN_ROOT    its folder; by default build-debian13
#   DEBIAN_MIRROR  by default the one that this machine's apt uses
set -euo pipefail
cd "$(dirname "$0")/../.."
root=${DEBIAN_ROOT:-build-debian13}
make=(make "JOBS=${JOBS:-$(nproc)}")

online() { tests/debian/in_root.sh "$root" "$@"; }
offline() { tests/debian/in_root.sh --offline "$root" "$@"; }
install_packages() { online apt-get install -qq --no-install-recommends "$@"; }

make_root() {
  local mirror
  mirror=${DEBIAN_MIRROR:-$(apt-get indextargets --format "\$(REPO_URI)" 'Label: Debian' | sed -n 1p)}
  debootstrap --variant=minbase trixie "$root" ${mirror:+"$mirror"}
  mkdir "$root/kindred"
}

step_build() {
  install_packages make
  online "${make[@]}" build
}

step_run() {
  step_build
  install_packages redis-tools
  offline tests/debian/quick_start.sh
}

step_storage() {
  step_build
  install_packages python3 strace xz-utils
  for name in released_data crash sync_order disk_damage disk_faults disk_full; do
    offline tests/process/run "$name"
  done
}

step_package() {
  install_packages make python3 systemd
  online "${make[@]}" deps-build-package
  offline "${make[@]}" package
  offline tests/process/run package
}

step_test() {
  install_packages make
  online "${make[@]}" test
}

[[ $# -gt 0 ]] || set -- run storage package test
for step in "$@"; do
  declare -F "step_$step" > /dev/null || { echo "error: there is no step '$step'" >&2; exit 2; }
done
[[ $EUID -eq 0 ]] || { echo "error: making and entering a Debian root needs root" >&2; exit 1; }

[[ -d $root/kindred ]] || make_root
cp /etc/hosts /etc/resolv.conf "$root/etc"
# npm trusts whom this machine trusts, such as a proxy.
cp /etc/ssl/certs/ca-certificates.crt "$root/etc/host-certificates.crt"
echo cafile=/etc/host-certificates.crt > "$root/root/.npmrc"
# By content, so that unchanged files keep their times and are not compiled again.
rsync -rlp --checksum --delete --exclude=/.git --exclude-from=.gitignore ./ "$root/kindred"
online apt-get update -qq
for step in "$@"; do
  echo "== Debian 13: $step"
  "step_$step"
done
echo "Passed on Debian 13: $*"

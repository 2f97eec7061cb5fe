#!/bin/bash
# in_root.sh [--offline] ROOT COMMAND...: runs the command in /kindred of the Debian root ROOT, with
# a clean environment. Its mounts and processes end with it. With --offline it has a loopback
# network of its own, so it can use any port. Needs root.
set -euo pipefail

if [[ $$ -ne 1 ]]; then
  namespaces=(--mount --pid)
  [[ $1 != --offline ]] || namespaces+=(--net)
  exec unshare "${namespaces[@]}" --kill-child "$0" "$@"
fi

if [[ $1 == --offline ]]; then
  ip link set lo up
  shift
fi
root=$(realpath "$1")
mount --bind "$root" "$root"
cd "$root"
mount -t proc proc proc
mount --rbind /dev dev
mount --rbind /sys sys
# Tests make user namespaces, which the kernel refuses after chroot.
pivot_root . mnt
umount --lazy /mnt
cd /kindred
# This shell stays, to reap orphans.
env -i HOME=/root LANG=C.UTF-8 DEBIAN_FRONTEND=noninteractive PATH=/usr/local/bin:/usr/sbin:/usr/bin \
  ${http_proxy:+"http_proxy=$http_proxy"} ${https_proxy:+"https_proxy=$https_proxy"} "${@:2}"

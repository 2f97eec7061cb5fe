#!/bin/bash
# install.sh install|uninstall BUILD PREFIX [DESTDIR]: puts what was built in the folder BUILD where it
# belongs, or removes it from there; settings and data stay. All folders may be relative.
set -euo pipefail

what=$1
build=$2
if [[ -z $3 ]]; then
  echo "error: PREFIX is empty: name the folder to install into" >&2
  exit 1
fi
prefix=$(realpath -ms -- "$3")
destdir=${4:+$(realpath -ms -- "$4")}

if [[ $what == uninstall ]]; then
  for file in bin/kindred lib/systemd/system/kindred.service lib/sysusers.d/kindred.conf \
    share/bash-completion/completions/kindred share/doc/kindred/copyright \
    share/man/man1/kindred.1.gz lib/systemd/system/kindred-backup.{service,timer}; do
    rm -fv -- "$destdir$prefix/$file"
  done
  exit
fi

# Whoever installs, everybody may run it.
umask 022
# Of an installation by root, perhaps; who owns the folder may remove it.
rm -f "$build/install_manifest.txt"
DESTDIR=$destdir cmake --install "$build" --prefix "$prefix"
if [[ -z $destdir && $prefix =~ ^/usr(/local)?$ ]]; then
  echo "To run it as a service:"
  echo "  systemd-sysusers && systemctl daemon-reload && systemctl enable --now kindred"
fi

#!/bin/bash
# copyright.sh FILE: writes the notices of the third-party code that is compiled into the program,
# in Debian's format. They come from the copyright files of the installed packages. Shared libraries
# bring their own, and Boost's licence asks for none in object code.
set -euo pipefail
exec > "$1"

cat << 'END'
Format: https://www.debian.org/doc/packaging-manuals/copyright-format/1.0/
Upstream-Name: Kindred
Comment: This file covers only the third-party code that is compiled into the
 program: Chart.js, CLI11, hnswlib, nlohmann-json, RocksDB and xxHash. Chart.js
 includes @kurkle/color, Copyright 2022 Jukka Kurkela, under the same licence. Each
 path below begins with the name of the Debian package that the code comes from.
END

for package in libjs-chart.js libcli11-dev libhnswlib-dev nlohmann-json3-dev librocksdb-dev libxxhash-dev; do
  notice=/usr/share/doc/$package/copyright
  if [[ -f $notice ]]; then
    echo
    sed -e '1,/^$/d' -e "s|^Files: |&$package/|" "$notice"
  else
    echo "warning: $notice is missing, so $1 lacks its notice" >&2
  fi
done

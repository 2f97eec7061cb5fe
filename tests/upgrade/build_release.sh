#!/bin/bash
# build_release.sh COMMIT [JOBS]: builds that commit as build-COMMIT/build/kindred, unless it is there.
set -euo pipefail
cd "$(dirname "$0")/../.."
folder=build-$1
[[ ! -x $folder/build/kindred ]] || exit 0
if ! git cat-file -e "$1^{commit}" 2> /dev/null; then
  echo "error: this folder's git history does not have the release $1" >&2
  exit 1
fi
mkdir -p "$folder"
git archive "$1" | tar -x -C "$folder"
make -C "$folder" build JOBS="${2:-$(nproc)}"

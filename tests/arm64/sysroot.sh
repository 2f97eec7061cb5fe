#!/bin/bash
# sysroot.sh FOLDER: unpacks the arm64 packages of Kindred's libraries into FOLDER/sysroot, unless
# they are there. apt reads this system's sources but has a state of its own, so nothing is installed.
set -euo pipefail
folder=$(realpath -m "$1")
root=$folder/sysroot
state=$folder/apt

names=$("$(dirname "$0")/../../third_party/install-deps.sh" --list build)
packages=(libc6-dev libgtest-dev librapidcheck-dev)
for name in $names; do
  [[ $name != lib* && $name != *-dev ]] || packages+=("$name")
done
[[ ! -e $root/packages || $(< "$root/packages") != "${packages[*]}" ]] || exit 0

rm -rf "$root" "$state"
mkdir -p "$root/usr/lib" "$state"/{lists,archives}/partial
touch "$state/status"
cat > "$state/apt.conf" << END
#clear APT::Architectures;
#clear APT::Update;
APT::Architecture "arm64";
APT::Architectures { "arm64"; };
Dir::Cache "$state";
Dir::State "$state";
Dir::State::status "$state/status";
END
apt-get -c "$state/apt.conf" -qq update
apt-get -c "$state/apt.conf" -qq install --download-only --no-install-recommends "${packages[@]}"

ln -s usr/lib "$root/lib"
for package in "$state"/archives/*.deb; do
  dpkg-deb --fsys-tarfile "$package" | tar -x --keep-directory-symlink -C "$root"
done
# An absolute link would lead out of the sysroot.
find "$root/usr/lib" -lname '/*' | while read -r link; do
  ln -sfnr "$root$(readlink "$link")" "$link"
done
rm -r "$state"
echo "${packages[*]}" > "$root/packages"

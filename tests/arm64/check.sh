#!/bin/bash
# Cross-builds the unit tests of src/storage for arm64 in build-arm64/, with $JOBS jobs, and runs
# them under qemu-user.
set -euo pipefail
cd "$(dirname "$0")/../.."
build=$PWD/build-arm64
root=$build/sysroot
folders=(tests/unit/storage/*)
programs=("${folders[@]/*\//unit_}")

tests/arm64/sysroot.sh "$build"
export PKG_CONFIG_SYSROOT_DIR=$root
export PKG_CONFIG_LIBDIR=$root/usr/lib/aarch64-linux-gnu/pkgconfig:$root/usr/share/pkgconfig
# The cross compiler does not find lld.
cmake --preset release -B "$build" -DKINDRED_TESTS=ON -DLLD=OFF \
  -DCMAKE_SYSTEM_NAME=Linux -DCMAKE_SYSTEM_PROCESSOR=aarch64 -DCMAKE_SYSROOT="$root" \
  -DCMAKE_C_COMPILER=aarch64-linux-gnu-gcc -DCMAKE_CXX_COMPILER=aarch64-linux-gnu-g++ \
  -DCMAKE_FIND_ROOT_PATH_MODE_{LIBRARY,INCLUDE,PACKAGE}=ONLY -DCMAKE_FIND_ROOT_PATH_MODE_PROGRAM=NEVER
cmake --build "$build" -j "${JOBS:-$(nproc)}" --target "${programs[@]}"
aarch64-linux-gnu-gcc -Wall -shared -fPIC -o "$build/emulated_execl.so" tests/arm64/emulated_execl.c

# A server's processor. The default one has pointer authentication, which is slow to emulate.
export QEMU_CPU=neoverse-n1 QEMU_LD_PREFIX=$root QEMU_SET_ENV=LD_PRELOAD=$build/emulated_execl.so
export RC_PARAMS=seed=1
# qemu-user does not pass MADV_HUGEPAGE on to the kernel, and has no io_setup.
huge_pages=HugePageArenaTest.TheSystemIsAskedForHugePages
echo "skip unit_rocks: $huge_pages"
echo "skip unit_disk: AsyncReads.*"
left_out="$huge_pages:AsyncReads.*"
failed=()
for program in "${programs[@]}"; do
  # Skips are printed as tests/skips.py reads them.
  timeout --foreground 1800 qemu-aarch64 "$build/tests/$program" --gtest_filter="-$left_out" |
    sed -uE "s/^\[  SKIPPED \] (.*) \([0-9]+ ms\)$/skip $program: \1/" || failed+=("$program")
done
echo "Programs that failed on arm64: ${failed[*]:-none}"
[[ ${#failed[@]} -eq 0 ]]

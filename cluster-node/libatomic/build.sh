#!/bin/sh
# Builds x64.so and arm64.so beside this file, or into the given folder. The output is committed, because users have no compiler.
# Needs Debian 12's gcc and gcc-aarch64-linux-gnu.
set -eu
here=$(dirname "$0")
to=${1:-$here}
build() {
  # --auxiliary: the loader takes the function from the host's libatomic if there is one, and otherwise from this file.
  echo 'LIBATOMIC_1.0 { global: __atomic_compare_exchange; local: *; };' |
    "$@" -O2 -Wall -Wextra -Werror -fPIC -ffreestanding -fno-tree-loop-distribute-patterns -shared -nostdlib -s \
      -Wl,--auxiliary=libatomic.so.1,--version-script=/dev/stdin,--no-undefined,--build-id=none,-z,noexecstack,-z,norelro \
      -Wl,-z,noseparate-code "$here/compare-exchange.c"
}
build x86_64-linux-gnu-gcc -mcx16 -o "$to/x64.so"
build aarch64-linux-gnu-gcc -mno-outline-atomics -o "$to/arm64.so"
chmod 644 "$to/x64.so" "$to/arm64.so"

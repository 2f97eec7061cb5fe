// Preloaded into the emulated tests, so that the children of the crash tests run under qemu too.
// Otherwise qemu would have to be registered with the kernel (binfmt_misc).
#include <limits.h>
#include <stdarg.h>
#include <stdlib.h>
#include <unistd.h>

enum { kArgumentsMax = 16 };

int execl(const char* path, const char* name, ...) {
  char program[PATH_MAX];
  if (realpath(path, program) == NULL) return -1;  // /proc/self/exe would soon be qemu itself

  char* arguments[kArgumentsMax] = {"qemu-aarch64", "-0", (char*)name, program};
  va_list rest;
  va_start(rest, name);
  for (int i = 4; (arguments[i] = va_arg(rest, char*)) != NULL; ++i) {
    if (i + 1 == kArgumentsMax) abort();
  }
  va_end(rest);
  unsetenv("LD_PRELOAD");
  return execvp(arguments[0], arguments);
}

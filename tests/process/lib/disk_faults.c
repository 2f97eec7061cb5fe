/* Makes calls on files fail in the process that it is loaded into (LD_PRELOAD), as
 * disk_faults.py asks for in the file that KINDRED_DISK_FAULTS names:
 *
 *   CALL ERRNO TIMES PART
 *
 * The next TIMES calls of CALL (-1: all) on a file whose path has PART return ERRNO. A write that
 * fails so has written half of its bytes first, as a disk that fills up may do; a sync that fails
 * so loses all that was written to the file since the last one, as Linux does not keep such pages.
 *
 * The CALL `nowait` is a read with RWF_NOWAIT. With `hang`, the page cache has nothing of these
 * files, and a read that may wait does so until the fault ends. It says so on standard error.
 * With `stall`, a write waits until the fault ends.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

static pthread_mutex_t mutex = PTHREAD_MUTEX_INITIALIZER;
static char current[512]; /* what was asked for last */
static long left;         /* of its TIMES */

/* The error that this call is to have, or 0. */
static int fault(const char* call, const char* path) {
  const char* place = getenv("KINDRED_DISK_FAULTS");
  char text[sizeof(current)] = "";
  char name[32], part[256] = "";
  int error = 0;
  long times = 0;
  if (place == NULL || path == NULL) return 0;
  int file = (int)syscall(SYS_openat, AT_FDCWD, place, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  ssize_t size = syscall(SYS_read, file, text, sizeof(text) - 1);
  syscall(SYS_close, file);
  if (size <= 0 || sscanf(text, "%31s %d %ld %255s", name, &error, &times, part) < 3) return 0;
  if (strcmp(name, call) != 0 || strstr(path, part) == NULL) return 0;
  pthread_mutex_lock(&mutex);
  if (strcmp(text, current) != 0) {
    strcpy(current, text);
    left = times;
  }
  if (left == 0) error = 0;
  if (left > 0) --left;
  pthread_mutex_unlock(&mutex);
  return error;
}

static int fault_at(const char* call, int file) {
  char link[64], path[4096];
  snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
  ssize_t size = readlink(link, path, sizeof(path) - 1);
  if (size <= 0 || path[0] != '/') return 0;
  path[size] = '\0';
  return fault(call, path);
}

#define FAIL_IF(fault)          \
  do {                          \
    const int error_ = (fault); \
    if (error_ != 0) {          \
      errno = error_;           \
      return -1;                \
    }                           \
  } while (0)

#define FILES_MAX 4096
static off_t synced[FILES_MAX]; /* up to where each file was, by descriptor */

static int sync_file(int file, long call) {
  const int error = fault_at("sync", file);
  const off_t end = file < FILES_MAX ? lseek(file, 0, SEEK_CUR) : -1;
  if (error == 0) {
    const int result = (int)syscall(call, file);
    if (result == 0 && end >= 0) synced[file] = end;
    return result;
  }
  static const char zeros[4096];
  for (off_t at = end >= 0 ? synced[file] : 0; at < end; at += (off_t)sizeof(zeros)) {
    const off_t size = end - at < (off_t)sizeof(zeros) ? end - at : (off_t)sizeof(zeros);
    syscall(SYS_pwrite64, file, zeros, size, at);
  }
  errno = error;
  return -1;
}

int fdatasync(int file) { return sync_file(file, SYS_fdatasync); }
int fsync(int file) { return sync_file(file, SYS_fsync); }

ssize_t write(int file, const void* bytes, size_t size) {
  while (fault_at("stall", file) != 0) usleep(10000);
  const int error = fault_at("write", file);
  if (error != 0) {
    syscall(SYS_write, file, bytes, size / 2);
    errno = error;
    return -1;
  }
  return syscall(SYS_write, file, bytes, size);
}

ssize_t pwrite(int file, const void* bytes, size_t size, off_t offset) {
  FAIL_IF(fault_at("write", file));
  return syscall(SYS_pwrite64, file, bytes, size, offset);
}

static void hang_at(int file) {
  if (fault_at("hang", file) != 0) fputs("a read hangs\n", stderr);
  while (fault_at("hang", file) != 0) usleep(10000);
}

ssize_t preadv2(int file, const struct iovec* parts, int count, off_t offset, int flags) {
  if ((flags & RWF_NOWAIT) == 0) hang_at(file);
  FAIL_IF(fault_at("hang", file));
  FAIL_IF(fault_at("nowait", file));
  FAIL_IF(fault_at("read", file));
  return syscall(SYS_preadv2, file, parts, count, offset, 0, flags);
}

ssize_t pread(int file, void* bytes, size_t size, off_t offset) {
  hang_at(file);
  FAIL_IF(fault_at("read", file));
  return syscall(SYS_pread64, file, bytes, size, offset);
}

/* Kindred's own code calls them by these names. */
ssize_t pread64(int, void*, size_t, off_t) __attribute__((alias("pread")));
ssize_t preadv64v2(int, const struct iovec*, int, off_t, int) __attribute__((alias("preadv2")));

int posix_fallocate(int file, off_t offset, off_t size) {
  const int error = fault_at("write", file);
  if (error != 0) return error;
  return syscall(SYS_fallocate, file, 0, offset, size) == 0 ? 0 : errno;
}

int open(const char* path, int flags, ...) {
  va_list rest;
  va_start(rest, flags);
  const mode_t mode = flags & (O_CREAT | O_TMPFILE) ? va_arg(rest, mode_t) : 0;
  va_end(rest);
  FAIL_IF(fault("open", path));
  const int file = (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
  if (file >= 0 && file < FILES_MAX) synced[file] = 0;
  return file;
}

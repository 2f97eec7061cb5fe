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
 * With `stall`, a write waits until the fault ends. With `slow`, a read takes 20 ms.
 *
 * With `cut`, the power fails at the next sync: the process is killed, and the value log loses the
 * later half of the writes that are not synced. Other files lose nothing.
 *
 * If KINDRED_MEMINFO names a file, the process reads that as /proc/meminfo.
 */
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <pthread.h>
#include <signal.h>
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

#define PATH_BYTES 512

/* Returns `path`, or NULL if this is no file. */
static const char* path_of(int file, char path[PATH_BYTES]) {
  char link[64];
  snprintf(link, sizeof(link), "/proc/self/fd/%d", file);
  ssize_t size = readlink(link, path, PATH_BYTES - 1);
  if (size <= 0 || path[0] != '/') return NULL;
  path[size] = '\0';
  return path;
}

static int fault_at(const char* call, int file) {
  char path[PATH_BYTES];
  return fault(call, path_of(file, path));
}

/* What a write to the value log has replaced. Its files are reused, so a lost write leaves older
 * bodies behind, not zeros. */
struct Undo {
  struct Undo* earlier;
  long number;
  char path[PATH_BYTES];
  off_t offset;
  size_t size;
  char bytes[];
};
static pthread_mutex_t undo_mutex = PTHREAD_MUTEX_INITIALIZER;
static struct Undo* unsynced; /* the latest first */
static long writes;

static ssize_t write_at(int file, const void* bytes, size_t size, off_t offset) {
  char path[PATH_BYTES];
  if (path_of(file, path) == NULL || strstr(path, ".vlog") == NULL)
    return syscall(SYS_pwrite64, file, bytes, size, offset);
  struct Undo* undo = calloc(1, sizeof(struct Undo) + size);
  pthread_mutex_lock(&undo_mutex);
  *undo = (struct Undo){.earlier = unsynced, .number = ++writes, .offset = offset, .size = size};
  strcpy(undo->path, path);
  /* `file` may have O_DIRECT, which wants an aligned buffer. */
  const int plain = (int)syscall(SYS_openat, AT_FDCWD, path, O_RDONLY | O_CLOEXEC);
  syscall(SYS_pread64, plain, undo->bytes, size, offset);
  syscall(SYS_close, plain);
  unsynced = undo;
  const ssize_t written = syscall(SYS_pwrite64, file, bytes, size, offset);
  pthread_mutex_unlock(&undo_mutex);
  return written;
}

static void take_back(const struct Undo* undo) {
  const int file = (int)syscall(SYS_openat, AT_FDCWD, undo->path, O_WRONLY | O_CLOEXEC);
  if (file < 0) return;
  syscall(SYS_pwrite64, file, undo->bytes, undo->size, undo->offset);
  syscall(SYS_close, file);
}

/* The writes to this file up to number `last` are now on the disk, or lost. */
static void settle(int file, long last, int are_lost) {
  char path[PATH_BYTES];
  if (path_of(file, path) == NULL) return;
  pthread_mutex_lock(&undo_mutex);
  for (struct Undo** link = &unsynced; *link != NULL;) {
    struct Undo* undo = *link;
    if (undo->number > last || strcmp(undo->path, path) != 0) {
      link = &undo->earlier;
      continue;
    }
    if (are_lost) take_back(undo);
    *link = undo->earlier;
    free(undo);
  }
  pthread_mutex_unlock(&undo_mutex);
}

static void cut_power(void) {
  pthread_mutex_lock(&undo_mutex); /* for good */
  long count = 0;
  for (const struct Undo* undo = unsynced; undo != NULL; undo = undo->earlier) ++count;
  for (const struct Undo* undo = unsynced; count > 0; undo = undo->earlier, count -= 2)
    take_back(undo);
  kill(getpid(), SIGKILL);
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
  if (fault_at("cut", file) != 0) cut_power();
  const long last = __atomic_load_n(&writes, __ATOMIC_SEQ_CST);
  const int error = fault_at("sync", file);
  const off_t end = file < FILES_MAX ? lseek(file, 0, SEEK_CUR) : -1;
  if (error == 0) {
    const int result = (int)syscall(call, file);
    if (result == 0 && end >= 0) synced[file] = end;
    if (result == 0) settle(file, last, 0);
    return result;
  }
  settle(file, last, 1);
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
  while (fault_at("stall", file) != 0) usleep(10000);
  const int error = fault_at("write", file);
  if (error != 0) write_at(file, bytes, size / 2, offset);
  FAIL_IF(error);
  return write_at(file, bytes, size, offset);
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
  if (fault_at("slow", file) != 0) usleep(20000);
  FAIL_IF(fault_at("read", file));
  return syscall(SYS_pread64, file, bytes, size, offset);
}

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
  const char* meminfo = getenv("KINDRED_MEMINFO");
  if (meminfo != NULL && strcmp(path, "/proc/meminfo") == 0) path = meminfo;
  const int file = (int)syscall(SYS_openat, AT_FDCWD, path, flags, mode);
  if (file >= 0 && file < FILES_MAX) synced[file] = 0;
  return file;
}

/* Kindred's own code calls them by these names. */
ssize_t pread64(int, void*, size_t, off_t) __attribute__((alias("pread")));
ssize_t preadv64v2(int, const struct iovec*, int, off_t, int) __attribute__((alias("preadv2")));
ssize_t pwrite64(int, const void*, size_t, off_t) __attribute__((alias("pwrite")));
int posix_fallocate64(int, off_t, off_t) __attribute__((alias("posix_fallocate")));
int open64(const char*, int, ...) __attribute__((alias("open")));

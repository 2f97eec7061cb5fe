/* Sets the wall clock of the process that it is loaded into (LD_PRELOAD) ahead of the machine's by
 * as many milliseconds as the file says that KINDRED_CLOCK names; it may change at any time. Steady
 * clocks stay as they are, as nobody can set them.
 */
#define _GNU_SOURCE
#include <fcntl.h>
#include <stdlib.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <time.h>
#include <unistd.h>

static long ahead_ms(void) {
  const char* place = getenv("KINDRED_CLOCK");
  char text[32] = "";
  if (place == NULL) return 0;
  const int file = (int)syscall(SYS_openat, AT_FDCWD, place, O_RDONLY | O_CLOEXEC);
  if (file < 0) return 0;
  syscall(SYS_read, file, text, sizeof(text) - 1);
  syscall(SYS_close, file);
  return strtol(text, NULL, 10);
}

int clock_gettime(clockid_t clock, struct timespec* now) {
  const int result = (int)syscall(SYS_clock_gettime, clock, now);
  if (result != 0 || (clock != CLOCK_REALTIME && clock != CLOCK_REALTIME_COARSE)) return result;
  const long ahead = ahead_ms();
  now->tv_sec += ahead / 1000;
  now->tv_nsec += ahead % 1000 * 1000000;
  if (now->tv_nsec >= 1000000000) {
    now->tv_nsec -= 1000000000;
    ++now->tv_sec;
  } else if (now->tv_nsec < 0) {
    now->tv_nsec += 1000000000;
    --now->tv_sec;
  }
  return 0;
}

int gettimeofday(struct timeval* restrict now, void* restrict zone) {
  struct timespec exact;
  (void)zone;
  clock_gettime(CLOCK_REALTIME, &exact);
  now->tv_sec = exact.tv_sec;
  now->tv_usec = exact.tv_nsec / 1000;
  return 0;
}

time_t time(time_t* told) {
  struct timespec exact;
  clock_gettime(CLOCK_REALTIME, &exact);
  if (told != NULL) *told = exact.tv_sec;
  return exact.tv_sec;
}

/*
 * Preloaded into a tracker: speeds up its monotonic clock and the timers of its event loops. The file FAST_CLOCK holds a `struct
 * setting`, which fast-clock.ts writes. Other timed waits, such as `Atomics.wait`, are not adjusted. Needs Linux 5.11.
 */
#include <dlfcn.h>
#include <fcntl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/epoll.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

static const int64_t NS_PER_SECOND = 1000000000, NS_PER_MS = 1000000;

static volatile const struct setting {
  int64_t speed;
  int64_t until_ns; /* from this real time on, the clock continues at its normal speed */
} *setting;

static int (*real_clock_gettime)(clockid_t, struct timespec *);

__attribute__((constructor)) static void open_setting(void) {
  if (setting != NULL) return;
  real_clock_gettime = (int (*)(clockid_t, struct timespec *))dlsym(RTLD_NEXT, "clock_gettime");
  int file = open(getenv("FAST_CLOCK"), O_RDONLY | O_CLOEXEC);
  setting = mmap(NULL, sizeof *setting, PROT_READ, MAP_SHARED, file, 0);
  if (setting == MAP_FAILED) abort();
  close(file);
}

static int64_t real_ns(void) {
  struct timespec now;
  real_clock_gettime(CLOCK_MONOTONIC, &now);
  return now.tv_sec * NS_PER_SECOND + now.tv_nsec;
}

static struct timespec timespec_of(int64_t ns) { return (struct timespec){ns / NS_PER_SECOND, ns % NS_PER_SECOND}; }

int clock_gettime(clockid_t clock, struct timespec *now) {
  /* The constructor of another library may ask first. */
  open_setting();
  if (clock != CLOCK_MONOTONIC && clock != CLOCK_MONOTONIC_COARSE) return real_clock_gettime(clock, now);
  int64_t real = real_ns();
  int64_t until = setting->until_ns;
  int64_t fast = real < until ? real : until;
  *now = timespec_of(real + fast * (setting->speed - 1));
  return 0;
}

int epoll_pwait(int epoll, struct epoll_event *events, int count, int timeout_ms, const sigset_t *mask) {
  int64_t speed = real_ns() < setting->until_ns ? setting->speed : 1;
  struct timespec timeout = timespec_of(timeout_ms * NS_PER_MS / speed);
  return (int)syscall(SYS_epoll_pwait2, epoll, events, count, timeout_ms < 0 ? NULL : &timeout, mask, _NSIG / 8);
}

int epoll_wait(int epoll, struct epoll_event *events, int count, int timeout_ms) {
  return epoll_pwait(epoll, events, count, timeout_ms, NULL);
}

// Preloaded into a process, it behaves like an SMB share: below $REFUSED_LOCKS, a read lock cannot become a write lock.
// With $LOCK_OUTAGE, every lock there fails, as on NFS without its lock service.

#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

// SQLite reads under a lock of this many bytes, and upgrades it to write.
#define SHARED_BYTES 510

static int is_on_share(int fd) {
  char link[64], path[PATH_MAX] = "";
  const char *share = getenv("REFUSED_LOCKS");
  snprintf(link, sizeof link, "/proc/self/fd/%d", fd);
  return share && readlink(link, path, sizeof path - 1) > 0 && strncmp(path, share, strlen(share)) == 0;
}

int fcntl64(int fd, int command, ...) {
  va_list rest;
  va_start(rest, command);
  struct flock *lock = va_arg(rest, struct flock *);
  va_end(rest);
  if (command == F_SETLK && getenv("LOCK_OUTAGE") && is_on_share(fd)) {
    errno = ENOLCK;
    return -1;
  }
  if (command == F_SETLK && lock->l_type == F_WRLCK && lock->l_len == SHARED_BYTES && is_on_share(fd)) {
    errno = EACCES;
    return -1;
  }
  int (*real)(int, int, ...) = dlsym(RTLD_NEXT, "fcntl64");
  return real(fd, command, lock);
}

int fcntl(int fd, int command, ...) __attribute__((alias("fcntl64")));

// For LD_PRELOAD. While the file SLOW_SYNC exists, each sync of this process takes 0.85 seconds longer.

#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>

static void delay(void) {
  const char *file = getenv("SLOW_SYNC");
  if (file != NULL && access(file, F_OK) == 0) usleep(850000);
}

int fsync(int fd) {
  delay();
  return syscall(SYS_fsync, fd);
}

int fdatasync(int fd) {
  delay();
  return syscall(SYS_fdatasync, fd);
}

// Preloaded into Node, it loses one pthread_cond_signal for the thread pool while several threads wait, as glibc's bug 25847 does.
// LOSE_SIGNAL is the number of that signal, or "exit" for the first one after `exit` was called. The file SIGNAL_LOST reports the loss.

#include <dlfcn.h>
#include <fcntl.h>
#include <pthread.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <unistd.h>

static pthread_cond_t *_Atomic pool;
static _Atomic int waiting;
static _Atomic int signals;
static _Atomic int lost;

static void lose_next(void) { lost = signals + 1; }

static void begin(void) {
  const char *which = getenv("LOSE_SIGNAL");
  // Handlers run before destructors, and the latest first.
  if (strcmp(which, "exit") == 0) atexit(lose_next);
  else lost = atoi(which);
}

int pthread_cond_wait(pthread_cond_t *condition, pthread_mutex_t *mutex) {
  static pthread_once_t once = PTHREAD_ONCE_INIT;
  int (*real)(pthread_cond_t *, pthread_mutex_t *) = dlsym(RTLD_NEXT, "pthread_cond_wait");
  char name[16];
  prctl(PR_GET_NAME, name);
  if (strcmp(name, "libuv-worker") != 0) return real(condition, mutex);
  pthread_once(&once, begin);
  pool = condition;
  waiting++;
  int result = real(condition, mutex);
  waiting--;
  return result;
}

int pthread_cond_signal(pthread_cond_t *condition) {
  int (*real)(pthread_cond_t *) = dlsym(RTLD_NEXT, "pthread_cond_signal");
  bool is_lost = condition == pool && waiting > 1 && ++signals == lost;
  if (!is_lost) return real(condition);
  close(creat(getenv("SIGNAL_LOST"), 0600));
  return 0;
}

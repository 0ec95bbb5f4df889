/* Who used the cores. This shows whether the server or the load was the limit, and whether other programs interfered. */
#ifndef CPU_H
#define CPU_H

#include <stdint.h>

#include "options.h"

/* Ticks since boot, 100 a second. */
struct server_ticks {
  uint64_t core_busy;
  uint64_t core_all;
  uint64_t process; /* 0 when --server-pid was not given */
};

/* The CPU time that the server's core and process have used so far. */
struct server_ticks server_ticks_now(const struct options *options);

/*
 * Writes two shares of the time since `before`: serverBusy, in which the server's core was busy, and othersOnServerCore, in which it
 * was busy with other programs (only with --server-pid).
 */
void report_server(struct server_ticks before, const struct options *options);

/* CPU time of this program. It spins, so any difference to the time passed went to other programs. */
uint64_t own_cpu_nanoseconds(void);

#endif

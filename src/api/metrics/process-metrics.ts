import { readdir, readFile } from 'node:fs/promises';
import { Counter, Gauge, type Registry } from '@prometheus-io/client';
import { threadSeconds } from '../../runtime/threads/thread-seconds.ts';

/**
 * Registers the usual metrics of a process, under the names that Prometheus libraries give them, so that ready-made dashboards work.
 * They are measured when somebody asks. The library's own collection also runs timers all the time.
 */
export function registerProcess(registry: Registry): void {
  const registers = [registry];
  const startedAt = Date.now() / 1_000 - process.uptime();
  new Counter({
    name: 'process_cpu_seconds_total',
    help: 'CPU time that the process has used, on all cores',
    registers,
    collect() {
      const { user, system } = process.cpuUsage();
      this.reset();
      this.inc((user + system) / 1e6);
    },
  });
  gauge('process_resident_memory_bytes', 'memory that the process uses', () => process.memoryUsage.rss());
  gauge('process_start_time_seconds', 'when the process started, Unix time', () => startedAt);
  // Only Linux tells these.
  if (process.platform !== 'linux') return;
  new Counter({
    name: 'swarmkeeper_thread_cpu_seconds_total',
    help: 'CPU time of each thread, which can use one core; `other` is the sum of the rest',
    labelNames: ['thread'],
    registers,
    collect() {
      this.reset();
      for (const [thread, seconds] of Object.entries(threadSeconds())) this.inc({ thread }, seconds);
    },
  });
  gauge('process_open_fds', 'open files and connections', async () => (await readdir('/proc/self/fd')).length);
  gauge('process_max_fds', 'maximum number of open files and connections', mostDescriptors);

  function gauge(name: string, help: string, value: () => number | Promise<number>): void {
    new Gauge({
      name,
      help,
      registers,
      async collect() {
        this.set(await value());
      },
    });
  }
}

async function mostDescriptors(): Promise<number> {
  const limit = /^Max open files +(\d+)/m.exec(await readFile('/proc/self/limits', 'utf8'));
  return limit === null ? Number.POSITIVE_INFINITY : Number(limit[1]);
}

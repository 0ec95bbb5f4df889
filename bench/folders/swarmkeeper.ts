import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { SCAN_MS_PER_FILE } from '../../src/sharing/follow/followed-files.ts';
import { WITH_MEMORY_PROBE } from '../../test/harness/used-memory.ts';
import { type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';
import { announced, polled } from '../transfer/events.ts';
import { FOLDER, type FolderSystem, type Seat } from './system.ts';

const START_MS = 900_000;
const LEAST_IDLE_SECONDS = 60;

/** `share --watch` and `get --follow`, without a tracker. */
export const swarmkeeper: FolderSystem = {
  name: 'swarmkeeper',
  // The time between two full scans.
  idleSeconds: (files) => Math.max(LEAST_IDLE_SECONDS, (files * SCAN_MS_PER_FILE) / 1000),
  hasProbe: true,
  async start(publisher, followers, isProbed) {
    const running: Program<unknown>[] = [];
    const run = async ({ machine, home }: Seat, args: string[], ready: (child: ChildProcess) => Promise<unknown>) => {
      const probe = isProbed && home === publisher.home ? [`NODE_OPTIONS=${WITH_MEMORY_PROBE.NODE_OPTIONS}`] : [];
      const command = ['env', `XDG_DATA_HOME=${join(home, 'data')}`, ...probe, LAUNCHER, ...args, '--json'] as const;
      running.push(await machine.run(() => startProgram(command, ready, { cwd: home, deadlineMs: START_MS })));
    };
    let reportMemory: ((bytes: number) => void) | undefined;
    await run(publisher, ['share', '--watch', FOLDER], async (child) => {
      createInterface({ input: child.stdout! }).on('line', (line) => {
        const { event, bytes } = JSON.parse(line);
        if (event === 'memory') reportMemory?.(bytes);
      });
      await announced(child, 'published');
    });
    const versions = followers.map(() => 0);
    // One after another: if thirty started at the same time, each would take half a minute.
    for (const [i, follower] of followers.entries()) {
      await run(follower, ['get', '--follow', FOLDER], async (child) => {
        createInterface({ input: child.stdout! }).on('line', (line) => {
          const { event, version } = JSON.parse(line);
          if (event === 'updated') versions[i] = version;
        });
        await announced(child, 'updated');
      });
    }
    let reached = 0;
    return {
      publisherPid: running[0].pid,
      followerPid: running[1].pid,
      async update() {
        await polled(async () => versions.every((version) => version > reached));
        reached = Math.max(...versions);
      },
      usedBytes: () =>
        new Promise((resolve) => {
          reportMemory = resolve;
          running[0].kill('SIGUSR2');
        }),
      async stop() {
        await Promise.all(running.map((program) => program.stop('SIGKILL')));
      },
    };
  },
};

import type { ChildProcess } from 'node:child_process';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';
import { announced, polled } from '../transfer/events.ts';
import { FOLDER, type FolderSystem, type Seat } from './system.ts';

const START_MS = 900_000;

/** `share --watch` and `get --follow`, without a tracker. */
export const swarmkeeper: FolderSystem = {
  name: 'swarmkeeper',
  async start(publisher, followers) {
    const running: Program<unknown>[] = [];
    const run = async ({ machine, home }: Seat, args: string[], ready: (child: ChildProcess) => Promise<unknown>) => {
      const command = ['env', `XDG_DATA_HOME=${join(home, 'data')}`, LAUNCHER, ...args, '--json'] as const;
      running.push(await machine.run(() => startProgram(command, ready, { cwd: home, deadlineMs: START_MS })));
    };
    await run(publisher, ['share', '--watch', FOLDER], (child) => announced(child, 'published'));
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
      async update() {
        await polled(async () => versions.every((version) => version > reached));
        reached = Math.max(...versions);
      },
      async stop() {
        await Promise.all(running.map((program) => program.stop('SIGKILL')));
      },
    };
  },
};

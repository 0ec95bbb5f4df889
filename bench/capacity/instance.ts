/** The one instance that `capacity` fills, loads and restarts. */

import type { ChildProcess } from 'node:child_process';
import { readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { createInterface } from 'node:readline';
import { askText } from '../../src/cli/tracker-client/api-client.ts';
import { type MemoryWatch, watchMemory } from '../memory-use.ts';
import { announcedPort, type Program, startProgram } from '../program.ts';
import { LAUNCHER } from '../runner/install.ts';

export interface InstanceOptions {
  /** The data folder. */
  readonly folder: string;
  readonly intervalSeconds: number;
}

export interface LargeInstance extends Program<number>, AsyncDisposable {
  readonly port: number;
  /** Since its start. */
  readonly memory: MemoryWatch;
  /** Resolves when it has checked its tables, which it does while it serves. */
  readonly checked: Promise<void>;
}

/** The same after a restart, so that the clients find it again. */
export const PORT = 6_969;
const START_DEADLINE_MS = 1_800_000;

/** Resolves when it listens for clients. */
export async function startInstance({ folder, intervalSeconds }: InstanceOptions): Promise<LargeInstance> {
  const where = ['--host', '127.0.0.1', '--port', `${PORT}`, '--data', folder];
  const how = ['--interval', `${intervalSeconds}`, '--log-level', 'info'];
  const checked = Promise.withResolvers<void>();
  let memory!: MemoryWatch;
  const ready = (child: ChildProcess): Promise<number> => {
    memory = watchMemory(child.pid!);
    createInterface({ input: child.stderr! }).on('line', (line) => {
      if (line.includes('is intact')) checked.resolve();
      if (/\b(?:warn|error|fatal)\b/i.test(line)) console.error(`the instance says: ${line}`);
    });
    return announcedPort(child);
  };
  const command = [LAUNCHER, 'tracker', '--json', ...where, ...how] as const;
  const program = await startProgram(command, ready, { deadlineMs: START_DEADLINE_MS });
  return { ...program, port: PORT, memory, checked: checked.promise, [Symbol.asyncDispose]: () => program.stop() };
}

export async function stateHashOf({ port }: LargeInstance): Promise<string> {
  const cluster = JSON.parse(await askText({ host: '127.0.0.1', port }, '/api/v1/cluster'));
  return (cluster as { members: { stateHash: string }[] }).members[0].stateHash;
}

/** Returns the bytes of each file, by its path within the folder. */
export function fileSizes(folder: string): Map<string, number> {
  const sizes = new Map<string, number>();
  for (const name of readdirSync(folder, { recursive: true, encoding: 'utf8' })) {
    const stats = statSync(join(folder, name), { throwIfNoEntry: false });
    if (stats?.isFile()) sizes.set(name, stats.size);
  }
  return sizes;
}

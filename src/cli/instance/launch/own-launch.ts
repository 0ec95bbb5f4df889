import { realpathSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { isSea } from 'node:sea';
import type { Launch } from '../../../api/launch-schemas.ts';
import { type Flag, SECRET_KINDS } from '../../options/flags.ts';
import { TRACKER_FLAGS } from '../../options/instance-flags.ts';
import type { Invocation } from '../../options/invocation.ts';
import { LAUNCHER } from '../../own-program.ts';
import { ownManager } from './own-manager.ts';
import { startOptions } from './start-options.ts';

/** Tells an instance of `up` how `up` was started, as JSON. */
export const LAUNCH_VARIABLE = 'SWARMKEEPER_LAUNCH_OF_UP';

/** Returns how this process was started. It contains no secrets. */
export function ownLaunch(invocation: Invocation, { cluster, data }: Pick<Launch, 'cluster' | 'data'>): Launch {
  return {
    program: programName(),
    options: startOptions(invocation),
    cluster,
    data,
    variables: SECRET_VARIABLES.filter((name) => process.env[name]),
    isWindows: process.platform === 'win32',
    manager: ownManager(),
    up: null,
  };
}

/** Returns what the user types to run this program. */
export function programName(): string {
  const isWindows = process.platform === 'win32';
  // There the launcher is a script of npm.
  if (isWindows && !isSea()) return 'swarmkeeper';
  // npm and npx add such folders only while they run.
  const folders = (process.env.PATH ?? '').split(delimiter).filter((folder) => !folder.includes('node_modules'));
  const found = folders.map((folder) => realPathOf(join(folder, isWindows ? 'swarmkeeper.exe' : 'swarmkeeper')));
  const first = found.find((path) => path !== undefined);
  return first !== undefined && first === realPathOf(LAUNCHER) ? 'swarmkeeper' : LAUNCHER;
}

const SECRET_VARIABLES = SECRET_KINDS.flatMap((kind) =>
  Object.values<Flag>(TRACKER_FLAGS).flatMap(({ secret }) => (secret?.kind === kind && secret.variable) || []),
);

function realPathOf(path: string): string | undefined {
  try {
    return realpathSync(path);
  } catch {
    return undefined;
  }
}

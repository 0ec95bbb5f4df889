/** aquatic, a tracker in Rust that keeps nothing on disk. Its default is one worker of each kind, which suits one core. */
import { existsSync, readFileSync, writeFileSync } from 'node:fs';
import { delimiter, join } from 'node:path';
import { waitFor } from '../../src/runtime/testing/wait-for.ts';
import { type RunningServer, startPinned } from '../server.ts';
import { freePort } from './free-port.ts';

export type AquaticProgram = 'aquatic_udp' | 'aquatic_ws';

/** Returns how to install the program, or false if it is on the PATH. */
export function missingAquatic(program: AquaticProgram): string | false {
  const isInstalled = (process.env.PATH ?? '').split(delimiter).some((folder) => existsSync(join(folder, program)));
  const command = `cargo install --locked --no-default-features --features mimalloc ${program}`;
  return !isInstalled && `missing: ${program}; ${command}, and add it to the PATH`;
}

/**
 * @param configuration returns the lines of its TOML file
 * @param prefix a command that runs the program, such as `env`
 */
export async function startAquatic(
  program: AquaticProgram,
  directory: string,
  configuration: (port: number) => readonly string[],
  prefix: readonly [string, ...string[]] = ['env'],
): Promise<RunningServer> {
  const port = await freePort();
  const file = join(directory, 'aquatic.toml');
  writeFileSync(file, `${configuration(port).join('\n')}\n`);
  const tables = program === 'aquatic_udp' ? ['udp', 'udp6'] : ['tcp', 'tcp6'];
  const socket = new RegExp(`^\\s*\\d+: \\w+:${port.toString(16).toUpperCase().padStart(4, '0')} 0+:0000 `, 'm');
  // It prints nothing when it is ready.
  return startPinned([...prefix, program, '-c', file], async ({ pid }) => {
    await waitFor(`the port of ${program}`, () =>
      tables.some((table) => socket.test(readFileSync(`/proc/${pid}/net/${table}`, 'latin1'))),
    );
    return port;
  });
}

import { readFileSync } from 'node:fs';

/** Read only once, because an upgrade replaces the file while the old code keeps running. */
let version: string | undefined;

/** Returns the version of this program, such as `1.2.3`. */
export function programVersion(): string {
  version ??= JSON.parse(readFileSync(new URL('../../package.json', import.meta.url), 'utf8')).version as string;
  return version;
}

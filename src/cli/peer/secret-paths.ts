import { resolve } from 'node:path';
import { variableFor } from '../options/configuration.ts';
import { readConfigurationFile } from '../options/configuration-file.ts';
import type { Flag } from '../options/flags.ts';
import { expandHome } from '../options/home-paths.ts';
import { TRACKER_FLAGS } from '../options/instance-flags.ts';
import { START_ENVIRONMENT } from '../start-environment.ts';
import { configurationPath, type WhichPeer } from './running/peer-data.ts';

/** The options that name a data folder or a file with a secret. Other commands use the same names as `tracker`. */
const SECRET_OPTIONS = Object.entries<Flag>(TRACKER_FLAGS)
  .filter(([, flag]) => flag.secret)
  .map(([usage]) => usage.slice('--'.length, usage.indexOf(' ')));

export interface SecretOptions extends WhichPeer {
  readonly keyFile?: string | undefined;
  readonly tlsKey?: string | undefined;
}

/** Returns those that a command's options, the environment, or any table of the configuration file name. @throws {CommandError} BAD_CONFIG */
export async function secretPaths(options: SecretOptions): Promise<string[]> {
  const file = configurationPath(options);
  const tables = file === undefined ? [] : Object.values((await readConfigurationFile(file, 'peer')).tables);
  const set = SECRET_OPTIONS.flatMap((key) => [
    START_ENVIRONMENT[variableFor(key)],
    ...tables.map((each) => each[key]),
  ]);
  return [options.keyFile, options.tlsKey, ...set].flatMap((path) =>
    typeof path === 'string' && path !== '' ? resolve(expandHome(path)) : [],
  );
}

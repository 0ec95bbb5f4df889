import { resolve } from 'node:path';
import { variableFor } from '../options/configuration.ts';
import { readConfigurationFile } from '../options/configuration-file.ts';
import { expandHome } from '../options/home-paths.ts';
import { START_ENVIRONMENT } from '../start-environment.ts';
import { configurationPath, type WhichPeer } from './running/peer-data.ts';

/** The options, of any command, that name a data folder or a file with a secret. */
const SECRET_OPTIONS = [
  ...['data', 'key-file', 'second-key-file', 'tls-key', 'etcd-key'],
  ...['admin-token-file', 'viewer-token-file', 'broker-login-file', 'etcd-login-file'],
];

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

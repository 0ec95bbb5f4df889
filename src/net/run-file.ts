// A running instance leaves its tokens in its data folder, where only its user and root can read them. It tells programs on its machine the
// path of that file, so they need no option, whatever their home folder or temporary folder is.

import { readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { replaceFile } from '../runtime/files/replace-file.ts';
import { familyOf, isLoopback, isWildcard, withoutZone } from './address.ts';
import { isOwnAddress } from './address-kind.ts';

const RUN_FILE = 'run.json';
const MAX_BYTES = 64 << 10;

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface RunTokens {
  /** Only this run accepts it. So it is worthless if another program has taken the port since. */
  readonly runToken: string;
  /** Every instance of the cluster accepts it. Show it to the user, and send it nowhere. */
  readonly operatorToken: string;
}

export function runFileIn(folder: string): string {
  return join(folder, RUN_FILE);
}

/** @param endpoints where the instance serves HTTP; they may have wildcards @throws the system's error */
export function writeRunFile(path: string, tokens: RunTokens, endpoints: readonly Endpoint[]): Promise<void> {
  return replaceFile(path, JSON.stringify({ version: 1, ...tokens, endpoints }), { isSynced: false });
}

/**
 * Returns the tokens of the instance that listens at this address of this machine; undefined if this user may not have them.
 * @param path as the server has named it. Any program could name any file, so the file itself must confirm the address
 */
export async function readRunFile(path: string, { host, port }: Endpoint): Promise<RunTokens | undefined> {
  if (basename(path) !== RUN_FILE || !(isLoopback(host) || isOwnAddress(host))) return undefined;
  try {
    const stats = await stat(path);
    if (!stats.isFile() || stats.size > MAX_BYTES) return undefined;
    const { runToken, operatorToken, endpoints } = JSON.parse(await readFile(path, 'utf8'));
    const listensThere = endpoints.some((each: Endpoint) => each.port === port && covers(each.host, host));
    return listensThere ? { runToken: String(runToken), operatorToken: String(operatorToken) } : undefined;
  } catch {
    // The file belongs to another user, or is not an instance's.
    return undefined;
  }
}

function covers(listening: string, host: string): boolean {
  if (isWildcard(listening)) return familyOf(listening) === familyOf(host);
  return withoutZone(listening) === withoutZone(host);
}

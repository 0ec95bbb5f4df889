// A running instance leaves its tokens in its data folder, where only its user and root can read them. It tells programs on its machine the
// path of that file, so they need no option, whatever their home folder or temporary folder is.

import { createHmac, randomUUID } from 'node:crypto';
import { readFile, stat } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { replaceFile } from '../runtime/files/replace-file.ts';
import { isLoopback, withoutZone } from './address.ts';
import { isOwnAddress } from './address-kind.ts';
import { expandWildcards } from './wildcard-hosts.ts';

/** Each start replaces it, and a data folder may have files of the user too. So the name must be one that nobody else uses. */
const RUN_FILE = 'swarmkeeper-run.json';
const MAX_BYTES = 64 << 10;

export interface Endpoint {
  readonly host: string;
  readonly port: number;
}

export interface RunTokens {
  /** Only this run accepts it. */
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

/** Returns how an instance shows that its run wrote the file. The file outlasts the run, and then any program may take the port. */
export function proofOf(runToken: string, challenge: string): string {
  return createHmac('sha256', runToken).update(challenge).digest('base64url');
}

/**
 * Returns the tokens of the instance that listens at this address of this machine; undefined if this user may not have them.
 * @param ask returns the JSON with which the server at that address answers a path
 */
export async function findRunTokens(
  { host, port }: Endpoint,
  ask: (path: string) => Promise<unknown>,
): Promise<RunTokens | undefined> {
  if (!isLoopback(host) && !isOwnAddress(host)) return undefined;
  const challenge = randomUUID();
  const { runFile, proof } = Object(await ask(`/api/v1/caller?challenge=${challenge}`));
  try {
    // Any program could name any file, or pass the challenge on to an instance. So the file must confirm the run and the address.
    if (basename(runFile) !== RUN_FILE) return undefined;
    const stats = await stat(runFile);
    if (!stats.isFile() || stats.size > MAX_BYTES) return undefined;
    const { runToken, operatorToken, endpoints } = JSON.parse(await readFile(runFile, 'utf8'));
    const hosts = endpoints.filter((each: Endpoint) => each.port === port).map((each: Endpoint) => each.host);
    const listensThere = expandWildcards(hosts).map(withoutZone).includes(withoutZone(host));
    const isConfirmed = listensThere && proof === proofOf(runToken, challenge);
    return isConfirmed ? { runToken, operatorToken: String(operatorToken) } : undefined;
  } catch {
    // There is no such file, it belongs to another user, or it is not an instance's.
    return undefined;
  }
}

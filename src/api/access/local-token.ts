import { lstatSync, mkdirSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { systemShowsOwners } from '../../net/tcp/connection-owner.ts';

/** Folder in which peers leave their tokens, and instances their addresses, for the other programs of their user. */
const FOLDER = join(tmpdir(), `swarmkeeper-${process.geteuid?.() ?? 'user'}`);
const OTHERS = 0o077;

/**
 * Stores the token of a peer for other programs of this user.
 * @param hosts addresses on which the server listens
 * @returns a function that deletes the token
 */
export function publishToken(token: string, hosts: readonly string[], port: number): () => void {
  const files = hosts.map((host) => fileOf(host, port));
  try {
    mkdirSync(FOLDER, { recursive: true, mode: 0o700 });
    if (!isPrivate()) return () => {};
    for (const file of files) {
      rmSync(file, { force: true });
      writeFileSync(file, token, { mode: 0o600, flag: 'wx' });
    }
  } catch {
    // Without the file, pages must be opened at the address that the server prints.
  }
  return () => {
    if (readToken(hosts[0], port) === token) for (const file of files) rmSync(file, { force: true });
  };
}

/** Reads the token of this user's server at exactly this address. While that server runs, no other can listen there. */
export function readToken(host: string, port: number): string | undefined {
  try {
    return isPrivate() ? readFileSync(fileOf(host, port), 'utf8') : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Tells other programs of this user where an instance listens.
 * @param group its multicast group for clients, `ADDRESS:PORT`
 * @returns a function that deletes the note
 */
export function noteInstance(group: string, host: string, port: number): () => void {
  return publishToken('', [`${group}@${host}`], port);
}

/** Returns where instances of this user with that group listen, or listened when they were killed. */
export function notedInstances(group: string): { host: string; port: number }[] {
  const prefix = `${group.replaceAll(':', '_')}@`;
  try {
    const notes = isPrivate() ? readdirSync(FOLDER).filter((name) => name.startsWith(prefix)) : [];
    return notes.map((name) => {
      const at = name.lastIndexOf('-');
      return { host: name.slice(prefix.length, at).replaceAll('_', ':'), port: Number(name.slice(at + 1)) };
    });
  } catch {
    return [];
  }
}

/**
 * Returns the URL at which this user opens the pages of a peer. If the system does not reveal which user owns a connection, the
 * URL contains the token, in the fragment, which browsers do not send.
 * @param url of the home page
 */
export function pagesAddress(url: string, token = tokenOf(url)): string {
  return systemShowsOwners || token === undefined ? url : `${url}#token=${token}`;
}

function tokenOf(url: string): string | undefined {
  const { hostname, port } = new URL(url);
  return readToken(hostname.replace(/^\[(.*)\]$/, '$1'), Number(port));
}

function fileOf(host: string, port: number): string {
  return join(FOLDER, `${host.replaceAll(':', '_')}-${port}`);
}

/**
 * Returns whether only this user can use the folder. Any user can write to the temporary folder and may have created it first.
 */
function isPrivate(): boolean {
  const { uid, mode } = lstatSync(FOLDER);
  return process.geteuid === undefined || (uid === process.geteuid() && (mode & OTHERS) === 0);
}

import { hash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import type { Address } from './peer-control.ts';

/**
 * Returns the folder for the data of peers without --data. A relative $XDG_DATA_HOME is ignored, as the XDG Base Directory
 * Specification requires.
 */
export function defaultPeerFolder(): string {
  const base = process.env.XDG_DATA_HOME ?? '';
  return join(isAbsolute(base) ? base : join(homedir(), '.local', 'share'), 'swarmkeeper-peer');
}

/** Returns the absolute path of the folder for the data of peers. @param data the folder that the user named, if any */
export function peerFolder(data: string | undefined): string {
  return data === undefined ? defaultPeerFolder() : resolve(data);
}

/** Returns the folder, inside `peerFolder`, of the one peer that keeps everything. */
export function lastingFolder(data: string | undefined): string {
  return join(peerFolder(data), 'peer');
}

/**
 * Returns the folder, inside `peerFolder`, of the commands that download to a folder. Each download folder has its own, because the
 * verified pieces of a content are those of the files there, not of another copy.
 */
export function downloadsFolder(data: string, downloads: string): string {
  return join(data, 'get', hash('sha1', resolve(downloads)));
}

/** Opens the list of trackers that answered in a group earlier. Peers add to it. */
export async function trackerMemory(data: string, group: Address) {
  const { TrackerFile } = await import('../discovery/trackers/tracker-memory.ts');
  return new TrackerFile(join(data, 'trackers.json'), group);
}

/** Resolves the links in the path of a folder, which need not exist yet. */
export function realFolder(path: string): string {
  try {
    return realpathSync.native(path);
  } catch {
    return dirname(path) === path ? path : join(realFolder(dirname(path)), basename(path));
  }
}

import { hash } from 'node:crypto';
import { realpathSync } from 'node:fs';
import { homedir } from 'node:os';
import { basename, dirname, isAbsolute, join, resolve } from 'node:path';
import { hasLocalLocks } from '../../../peer/disk/local-locks.ts';
import { type MachineLock, thisMachine } from '../../../peer/disk/machine-lock.ts';
import type { Address } from '../peer-control.ts';
import { SharedHome } from './shared-home.ts';

/** By their data folders. Their locks last as long as the process. */
const homes = new Map<string, SharedHome>();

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

/** Returns `OwnData.receivers`. The user's usual peer may receive beside one that has other data. @param data absolute */
export function receiversFor(data: string): string[] {
  return [...new Set([data, defaultPeerFolder()])];
}

/**
 * Returns the folder with the databases of this machine. That is `peerFolder`, unless machines share a home folder, or
 * it refuses locks.
 * @throws {StorageError}
 */
export function machineFolder(data: string | undefined): string {
  return sharedHome(data)?.find() ?? peerFolder(data);
}

/** See `SharedHome.reserve`. A folder that the user has named is never split, so it only gets a warning. */
export function reserveMachineFolder(data: string | undefined): string | undefined {
  if (data === undefined) return sharedHome(data)?.reserve();
  const folder = peerFolder(data);
  if (!hasLocalLocks(realFolder(folder))) return undefined;
  return `the locks in ${folder} do not reach other machines; give each machine its own --data, or their databases get damaged`;
}

/** See `SharedHome.subfolder`. */
export function machineSubfolder(data: string | undefined): string | undefined {
  return sharedHome(data)?.subfolder;
}

/** See `SharedHome.lockDownload`. */
export function lockDownload(data: string | undefined, folder: string, wanted: string): MachineLock | undefined {
  return sharedHome(data)?.lockDownload(realFolder(folder), wanted, realFolder(homedir()));
}

/** Returns the folder, inside `machineFolder`, of the one peer that keeps everything. */
export function lastingFolder(data: string | undefined): string {
  return join(machineFolder(data), 'peer');
}

/** Returns the folder with the options and settings of this machine. It need not exist. */
export function optionsFolder(data: string | undefined): string {
  return sharedHome(data)?.findOptions() ?? lastingFolder(data);
}

/** Returns the folder with the saved key and the password, which hold for all machines of the user. */
export function settingsFolder(data: string | undefined): string {
  return join(peerFolder(data), 'peer');
}

/**
 * Returns the folder, inside `machineFolder`, of the commands that download to a folder. Each download folder has its
 * own, because the verified pieces of a content are those of the files there, not of another copy.
 */
export function downloadsFolder(data: string, downloads: string): string {
  return join(data, 'get', hash('sha1', resolve(downloads)));
}

/** Opens the list of trackers that answered in a group earlier. Peers add to it. */
export async function trackerMemory(data: string, group: Address) {
  const { TrackerFile } = await import('../../../peer/discovery/trackers/tracker-memory.ts');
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

function sharedHome(data: string | undefined): SharedHome | undefined {
  // A Mac takes another name in each network, so it would pass for a second machine while its peer runs.
  if (data !== undefined || process.platform === 'darwin') return undefined;
  const folder = defaultPeerFolder();
  if (!homes.has(folder)) {
    homes.set(folder, new SharedHome(folder, thisMachine(), { hasLocalLocks: hasLocalLocks(realFolder(folder)) }));
  }
  return homes.get(folder);
}

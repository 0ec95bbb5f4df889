import { existsSync, statSync } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { isAdvisedName } from '../../api/warnings/launch-commands.ts';
import { CommandError } from '../command-error.ts';

/** The largest number of instances that `up` can run. */
const MOST_FOLDERS = 7;
/** A folder that contains one of these files is the data folder of an instance. */
const INSTANCE_FILES = ['log.db', 'etcd.db'];

/**
 * Returns the data folders of the instances that `up` runs: DATA/1, DATA/2, ... A single instance uses DATA itself, as `tracker`
 * does. If the cluster grows later, that instance stays in DATA and the others join it, so no data is lost.
 * @throws {CommandError} FEWER_INSTANCES if DATA holds more instances than `count`: the missing ones might be needed for a
 *   majority; TWO_CLUSTERS if both DATA and DATA/1 belong to an instance
 */
export function instanceFolders(data: string, count: number): string[] {
  const numbers = Array.from({ length: MOST_FOLDERS }, (_, i) => i + 1);
  const used = numbers.filter((n) => isUsed(join(data, String(n))));
  const alone = isUsed(data);
  if (alone && used.includes(1)) {
    throw new CommandError(
      'TWO_CLUSTERS',
      `both ${data} and ${join(data, '1')} contain the data of a first instance: move away the one that you do not need, or use another --data`,
    );
  }
  const last = used.at(-1) ?? 0;
  if (last > count) {
    throw new CommandError(
      'FEWER_INSTANCES',
      `${data} holds a cluster of more than ${count} ${count === 1 ? 'instance' : 'instances'}, which needs a majority of them to work: use --instances ${instancesIn(data)}, or another --data`,
    );
  }
  return numbers
    .slice(0, count)
    .map((n) => (n === 1 && (alone || (count === 1 && last === 0)) ? data : join(data, String(n))));
}

/** Returns the fewest instances that `instanceFolders` accepts for this folder. */
export function instancesIn(data: string): number {
  const last = numberedFolders(data).findLastIndex(isUsed) + 1;
  return last + 1 - (last % 2);
}

/**
 * Returns the folder for an instance that `tracker` starts without --data. It must not use DATA itself next to the instances of `up`,
 * because `up` would then refuse to start.
 */
export function folderOfTracker(data: string): string {
  return isUsed(join(data, '1')) && !isUsed(data) ? join(data, 'tracker') : data;
}

/**
 * Returns whether the peer of `up --data DATA` keeps its data in DATA too. A repair gives only the instance a new folder: the peer would
 * otherwise stop sharing everything.
 * @param home the cluster's default folder
 */
export function holdsPeer(data: string, home: string): boolean {
  return dirname(data) !== home || !isAdvisedName(basename(data));
}

/** Returns DATA/1, DATA/2, ..., whether or not they exist. */
export function numberedFolders(data: string): string[] {
  return Array.from({ length: MOST_FOLDERS }, (_, i) => join(data, String(i + 1)));
}

/** Returns whether `up` would find the data of an instance in this folder. */
export function hasInstances(data: string): boolean {
  return [data, ...numberedFolders(data)].some(isUsed);
}

/** Returns when an instance in this folder, or in a numbered one, last wrote a change, as Unix time in milliseconds; 0 if none did. */
export function lastWritten(data: string): number {
  const names = [...INSTANCE_FILES, 'tracker.db'].flatMap((name) => [name, `${name}-wal`]);
  const paths = [data, ...numberedFolders(data)]
    .filter(isUsed)
    .flatMap((folder) => names.map((name) => join(folder, name)));
  return Math.max(0, ...paths.map((path) => statSync(path, { throwIfNoEntry: false })?.mtimeMs ?? 0));
}

function isUsed(folder: string): boolean {
  return INSTANCE_FILES.some((file) => existsSync(join(folder, file)));
}

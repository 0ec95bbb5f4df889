import { readFileSync } from 'node:fs';
import { isIP } from 'node:net';
import { dirname } from 'node:path';
import { formatEndpoint, type PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { makeFolder } from '../../../runtime/files/make-folder.ts';
import { PRIVATE_FOLDER } from '../../../runtime/files/private-files.ts';
import { replaceFileSync } from '../../../runtime/files/replace-file.ts';
import type { RememberedTracker, TrackerMemory } from '../cluster/cluster-sockets.ts';

/** Trackers remembered for one group. The one that answered longest ago is forgotten first. */
export const MAX_REMEMBERED = 8;
/** Groups for which trackers are remembered. */
const MAX_GROUPS = 20;

/**
 * Remembers in a file which trackers answered, most recent first, for the next start in a network without multicast.
 * Clusters in different multicast groups are kept apart. Without the file or with a damaged one, nothing is remembered.
 */
export class TrackerFile implements TrackerMemory {
  readonly #path: string;
  readonly #group: string;

  constructor(path: string, group: PeerEndpoint) {
    this.#path = path;
    this.#group = formatEndpoint(group);
  }

  get trackers(): readonly RememberedTracker[] {
    return this.#read()[this.#group] ?? [];
  }

  add(tracker: PeerEndpoint, isNamed = false): void {
    const groups = this.#read();
    const name = formatEndpoint(tracker);
    const before = groups[this.#group] ?? [];
    const known = before.find((each) => formatEndpoint(each) === name);
    if (known !== undefined && known === before[0] && (known.isNamed || !isNamed)) return;
    const { host, port } = tracker;
    const first = { host, port, ...((isNamed || known?.isNamed) && { isNamed: true }) };
    const now = [first, ...before.filter((each) => each !== known)].slice(0, MAX_REMEMBERED);
    const others = Object.entries(groups).filter(([group]) => group !== this.#group);
    const all = Object.fromEntries([[this.#group, now], ...others.slice(0, MAX_GROUPS - 1)]);
    try {
      makeFolder(dirname(this.#path), PRIVATE_FOLDER);
      replaceFileSync(this.#path, JSON.stringify({ version: 1, groups: all }), {
        isSynced: false,
        hasOtherWriters: true,
      });
    } catch {
      // It only helps to find the cluster later. If the folder cannot be written to, other errors say so.
    }
  }

  #read(): Record<string, RememberedTracker[]> {
    try {
      const { version, groups } = JSON.parse(readFileSync(this.#path, 'utf8'));
      return version === 1 && Object.values(groups).every(isListOfEndpoints) ? groups : {};
    } catch {
      return {};
    }
  }
}

function isListOfEndpoints(value: unknown): value is PeerEndpoint[] {
  return (
    Array.isArray(value) &&
    value.every(({ host, port }) => isIP(host) !== 0 && Number.isInteger(port) && port > 0 && port <= 65_535)
  );
}

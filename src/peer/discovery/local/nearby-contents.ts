import type { ListedContent } from '../cluster/cluster-api.ts';
import { ClaimedVersions } from './claimed-versions.ts';
import type { NamedContent } from './neighbour-messages.ts';

/** Machines that are named for one content. */
export const MAX_NAMED_MACHINES = 10;
/** Contents that one search or list holds, and the part of them that one address may add. */
export const MAX_NEARBY_CONTENTS = 200_000;
export const MAX_CONTENTS_OF_HOST = 50_000;

/** A machine that answered. */
export interface Neighbour {
  /** Its host name, as it says. */
  readonly machine: string;
  /** Its address; undefined for this peer itself. */
  readonly host: string | undefined;
}

/** A content that peers in this network have. */
export interface NearbyContent extends ListedContent {
  /** The host names of the machines whose users shared it. Empty if there are only downloaded copies. */
  readonly sharedBy: readonly string[];
  /** For the user: `shared by pc-1 (192.0.2.1)`, or `a copy on pc-2 (192.0.2.2)`. */
  readonly origin: string;
}

type Growing = { -readonly [Key in keyof NearbyContent]: NearbyContent[Key] };

/** Combines what several peers say about their contents. */
export class NearbyContents {
  readonly versions = new ClaimedVersions();
  /** By sha1 and name. Otherwise a stranger could hide a content by giving its sha1 another name first. */
  readonly #found = new Map<string, Growing>();
  readonly #countOfHost = new Map<string | undefined, number>();

  get all(): NearbyContent[] {
    return [...this.#found.values()];
  }

  get size(): number {
    return this.#found.size;
  }

  /** Call this once for each content of a peer. @returns false if a limit was reached, so that some were left out */
  add({ machine, host }: Neighbour, contents: Iterable<NamedContent>): boolean {
    const who = host === undefined ? 'this peer' : `${machine} (${host})`;
    for (const { sha1, name, size, isComplete, sharedAt, version } of contents) {
      const count = this.#countOfHost.get(host) ?? 0;
      if (count >= MAX_CONTENTS_OF_HOST || this.#found.size >= MAX_NEARBY_CONTENTS) return false;
      this.#countOfHost.set(host, count + 1);
      this.versions.add({ sha1, name, isComplete, isShared: sharedAt !== null, version });
      const key = `${sha1} ${name}`;
      const first = { sha1, name, size, seeders: 0, leechers: 0, completed: 0, sharedAt: null, sharedBy: [] };
      const found: Growing = this.#found.get(key) ?? { ...first, origin: `a copy on ${who}` };
      this.#found.set(key, found);
      found[isComplete ? 'seeders' : 'leechers']++;
      if (sharedAt === null) {
        if (isComplete) found.completed++;
        continue;
      }
      if (found.sharedAt === null) found.origin = `shared by ${who}`;
      found.sharedAt = Math.min(found.sharedAt ?? sharedAt, sharedAt);
      const { sharedBy } = found;
      if (sharedBy.length < MAX_NAMED_MACHINES && !sharedBy.includes(machine)) found.sharedBy = [...sharedBy, machine];
    }
    return true;
  }
}

import { hash } from 'node:crypto';
import { join } from 'node:path';
import { withEnding } from '../../bittorrent/repaired-paths.ts';

/** Where a download is, whichever version it has. */
export interface Place {
  /** The download folder, an absolute path. */
  readonly folder: string;
  /** The name of its file or folder there. */
  readonly savedAs: string;
}

export function pathOfPlace({ folder, savedAs }: Place): string {
  return join(folder, savedAs);
}

/** Returns the name of something that an update keeps for a place, such as `.swarmkeeper-update-lesson`. */
export function hiddenName({ savedAs }: Place, purpose: 'update' | 'disk' | 'new' | 'versions'): string {
  const name = `.swarmkeeper-${purpose}-${savedAs}`;
  return withEnding(name, '', false) === name ? name : withEnding(name, `-${hash('sha1', savedAs)}`, false);
}

/** Returns where the work folder of a place may be. */
export function workFoldersOf(place: Place): { readonly beside: string; readonly inside: string } {
  return {
    beside: join(place.folder, hiddenName(place, 'update')),
    inside: join(pathOfPlace(place), '.swarmkeeper-update'),
  };
}

// Release 0.6.0 kept the choices of a path in its entry, where they end with `remove`, and where no other peer finds them.

import type { Entry } from '../../paths/entry.ts';
import type { Peer } from '../peer.ts';
import { type ChoiceNote, choiceNotesOf, hasExclusions } from './choice-notes.ts';

/** Returns them as notes, the one of a private send last. */
export function storedChoicesOf({ saved }: Entry): ChoiceNote[] {
  const { choices, source } = saved ?? {};
  const watched = source?.role === 'watch' ? source : undefined;
  return [choices?.shared, watched, choices?.sent]
    .filter((each) => each !== undefined)
    .map(({ sha1, exclude, ticks, followLinks }) => ({ sha1, exclude, ticks, followLinks }));
}

/** Copies their exclusions to the notes of the user. The entries keep them, for a return to that release. */
export async function adoptStoredChoices(peer: Peer, userFolder: string): Promise<void> {
  const notes = choiceNotesOf(peer, userFolder);
  for (const entry of peer.paths.entries.all) {
    const stored = storedChoicesOf(entry).filter(hasExclusions);
    if (entry.path !== undefined && stored.length > 0) await notes.adopt(entry.path, stored);
  }
}

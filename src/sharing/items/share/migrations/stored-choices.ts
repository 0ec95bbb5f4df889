// Release 0.6.0 kept the choices of a path in its entry, where they end with `remove`, and where no other peer finds them.

import { folderChoicesOf } from '../../../base/folder-choices.ts';
import type { Entry } from '../../../entries/entry.ts';
import type { EntryRecord } from '../../../entries/entry-record.ts';
import type { Peer } from '../../peer.ts';
import { choiceNotesOf, watchedChoicesOf } from '../exclusions/choice-notes.ts';
import { type ChoiceNote, hasExclusions } from '../exclusions/starting-choices.ts';

interface FormerRecord extends EntryRecord {
  /** What the version `sha1` has left out. */
  readonly choices?: Partial<Record<'sent' | 'shared', ChoiceNote>> | undefined;
}

/** Moves the choices of an entry to the notes of the user. Never rejects. */
export async function migrateChoices(entry: Entry, peer: Peer, userFolder: string): Promise<void> {
  const { choices }: FormerRecord = entry.saved ?? {};
  const watched = watchedChoicesOf(entry).filter(hasExclusions);
  if (entry.path === undefined || (choices === undefined && watched.length === 0)) return;
  const areNoted = await choiceNotesOf(peer, userFolder).rewrite(entry.path, (later) => {
    // A watched path keeps its choices itself too, so they are needed only in place of missing notes.
    const stored = [choices?.shared, ...(later.length === 0 ? watched : []), choices?.sent];
    const missing = stored
      .filter((each) => each !== undefined)
      .filter(({ sha1 }) => !later.some((note) => note.sha1 === sha1));
    return [...missing.map((note) => ({ sha1: note.sha1, ...folderChoicesOf(note) })), ...later];
  });
  const without: FormerRecord = { choices: undefined };
  // After a failure, the next start finds the notes and tries again.
  if (areNoted && choices) await entry.save(without).catch(() => {});
}

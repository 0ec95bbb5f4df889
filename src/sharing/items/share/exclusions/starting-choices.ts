// Decides from the notes of a folder what its next share or send leaves out. In doubt, a file stays out.

import { addUp, allExclusions } from '../../../../peer/disk/tree/exclusions.ts';
import type { Exclusions, SourceChoices } from '../../../../peer/disk/tree/source.ts';

export interface ChoiceNote extends SourceChoices {
  /** The version that was made with exactly these choices. Missing if it may have had further ones. */
  readonly sha1?: string | undefined;
  /** See `Exclusions`. By default, it is the path by which the notes are read. */
  readonly root?: string | undefined;
}

/** Returns the folder's own exclusions, which hold until the user lifts them. @param notes the latest last @param root absolute */
export function rememberedIn(notes: readonly ChoiceNote[], root: string): Exclusions[] {
  // A note without `remembered` has not applied the earlier ones, so it has not lifted them either.
  const last = notes.findLast((note) => note.remembered !== undefined || hasExclusions(note));
  const sets = last ? allExclusions(last, last.root ?? root) : [];
  return sets.filter(({ isInherited }) => !isInherited);
}

/**
 * Returns the choices for a correction: the exclusions of the delivered version, and later ones. So a command that lifts one for a
 * colleague does not bring the solutions to a class. The private paths that were named for these machines stay named.
 * @param own the one of `notes` that belongs to the delivered version
 */
export function choicesToCorrect(notes: readonly ChoiceNote[], own: ChoiceNote, root: string): SourceChoices {
  const later = rememberedIn(notes.slice(notes.indexOf(own)), root);
  const remembered = addUp([...allExclusions(own, own.root ?? root), ...later]);
  return { remembered, named: own.named, followLinks: own.followLinks };
}

/** Ticks count even if all are set: they say that the user has taken an exclusion back. */
export function hasExclusions({ exclude = [], ticks = [] }: SourceChoices): boolean {
  return exclude.length + ticks.length > 0;
}

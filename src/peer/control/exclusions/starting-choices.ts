// Decides from the notes of a folder what its preview leaves out at first. In doubt, a file starts unticked.

import type { SourceChoices } from '../../disk/tree/source.ts';
import { type ChoiceNote, hasExclusions } from './choice-notes.ts';

/**
 * Joins the choices of the listed version with the last exclusions of any command.
 * @param notes the latest last
 * @param own the one of `notes` that belongs to the listed version, if any
 * @param isCorrection true if machines have that version. Exclusions from before it would take files away from them
 */
export function startingChoices(
  notes: readonly ChoiceNote[],
  own: ChoiceNote | undefined,
  isCorrection: boolean,
): SourceChoices {
  const last = notes.slice(own && isCorrection ? notes.indexOf(own) : 0).findLast(hasExclusions);
  const { exclude = [], ticks = [], followLinks } = own ?? {};
  if (!last || last === own) return { exclude, ticks, followLinks };
  // Within one list, a later pattern with `!` would bring back what the other command has excluded.
  const { exclude: lastPatterns = [], ticks: lastTicks = [] } = last;
  const ownPatterns = exclude.filter((pattern) => !lastPatterns.includes(pattern));
  const bringsBack = lastPatterns.some((pattern) => pattern.startsWith('!'));
  // A tick overrules all patterns, also those that the user has typed since.
  const ownTicks = lastPatterns.length > 0 ? ticks.filter(({ isTicked }) => !isTicked) : ticks;
  return {
    exclude: bringsBack ? [...lastPatterns, ...ownPatterns] : [...ownPatterns, ...lastPatterns],
    ticks: [...ownTicks, ...lastTicks],
    followLinks,
  };
}

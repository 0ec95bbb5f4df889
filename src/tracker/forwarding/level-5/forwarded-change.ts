// A slave does not know the feature level of the master that will get its request. A master of level 5 logs a content's factors as they
// arrive, and no instance could read an entry without them. It also records a removal only if that has a reason.

import { changedFactors } from '../../answering/users/changed-records.ts';
import { textOfHex } from '../../base/log/reports.ts';
import {
  type ContentChange,
  FACTOR_NAMES,
  type Factors,
  NO_FACTORS,
  type PrivateChange,
} from '../../base/user-records.ts';
import type { SiteContents } from '../../state/users/site-contents.ts';

/** Returns true if `forAnyMaster` reads the state, which must then be current. */
export function omitsFactors({ contents = [] }: PrivateChange): boolean {
  return contents.some((content) => omittedFactors(content).length > 0);
}

/** Returns the same change in a form that has the same effect on a master of level 5. */
export function forAnyMaster(state: SiteContents, change: PrivateChange): PrivateChange {
  const removed = new Set(change.removeContents);
  const factors = new Map<string, Factors>();
  const contents = change.contents?.map((content) => {
    const { sha1 } = content;
    const before = factors.get(sha1) ?? (removed.has(sha1) ? NO_FACTORS : state.factorsOf(textOfHex(sha1)));
    const after = changedFactors(before, content);
    factors.set(sha1, after);
    return { ...content, ...after, omitted: omittedFactors(content) };
  });
  return { ...change, contents, removalReason: change.removalReason ?? '' };
}

function omittedFactors(content: ContentChange): (keyof Factors)[] {
  return FACTOR_NAMES.filter((name) => content[name] === undefined);
}

// What accepting an offer does besides adding files. A first delivery only adds files, whatever its options.

import type { OfferView } from '../../../../../src/api/peer/peer-schemas.ts';

export interface OfferEffect {
  readonly title: string;
  readonly text: string;
}

const FOLLOWS = { title: 'It will keep changing.', text: 'You get each new version, until you remove it.' };
const REPLACES = 'It replaces an earlier delivery.';
const CORRECTS = 'It corrects an earlier delivery.';
const EDITS_STAY = 'Your edits stay, and get another name only if the sender changed that file.';

export function effectsOf({ isCorrection, isMirror, isUpdate, keepsEdits, isFollowed }: OfferView): OfferEffect[] {
  if (isFollowed) return isCorrection ? [FOLLOWS, { title: REPLACES, text: EDITS_STAY }] : [FOLLOWS];
  if (!isCorrection) return [];
  if (keepsEdits) return [{ title: CORRECTS, text: EDITS_STAY }];
  if (isMirror || isUpdate)
    return [{ title: REPLACES, text: 'Your edits get another name, and other replaced files are not kept.' }];
  return [{ title: CORRECTS, text: 'Your edits get another name, and replaced files are kept.' }];
}

/** The peer refuses the others in bulk. */
export function worksInBulk({ isMirror, isUpdate, isFollowed }: OfferView): boolean {
  return !isMirror && !isUpdate && !isFollowed;
}

// What a delivery does about an earlier one of the same path. README.md has the table.

import { FILE_POLICIES } from '../base/file-policy.ts';
import type { UpdateStyle } from '../store/stage/staged-update.ts';
import type { Offer } from './offer-messages.ts';

/** `mirror` is `--update` for a private content. Stored deliveries and the API know it by that name. */
export type DeliveryMode = 'plain' | 'update' | 'mirror' | 'keep-edits' | 'follow';

const COMMANDS = {
  plain: 'send',
  update: '--update',
  mirror: '--update',
  'keep-edits': '--keep-edits',
  follow: 'get --follow',
} as const;

/** @param isPrivate true if the offer came through a channel. The fields of the other kind of offer do not count */
export function modeOf({ follow, update, correction, isMirror, keepsEdits }: Offer, isPrivate: boolean): DeliveryMode {
  if (follow) return 'follow';
  if (isPrivate) {
    if (keepsEdits) return 'keep-edits';
    return isMirror ? 'mirror' : 'plain';
  }
  if (update) return 'update';
  return correction ? 'keep-edits' : 'plain';
}

/** Returns whether success means that the path with the sender's name has exactly the sender's files. */
export function isExact(mode: DeliveryMode): boolean {
  return mode === 'update' || mode === 'mirror';
}

export function policyOf(mode: DeliveryMode): UpdateStyle {
  return FILE_POLICIES[COMMANDS[mode]];
}

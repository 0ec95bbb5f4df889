// What a delivery does about an earlier one of the same path. README.md has the table.

import { FILE_POLICIES } from '../base/file-policy.ts';
import type { UpdateStyle } from '../update/stage/staged-update.ts';

export const DELIVERY_MODES = ['plain', 'update', 'keep-edits', 'follow'] as const;
export type DeliveryMode = (typeof DELIVERY_MODES)[number];

const COMMANDS = {
  plain: 'send',
  update: '--update',
  'keep-edits': '--keep-edits',
  follow: 'get --follow',
} as const;

/** Returns whether success means that the path with the sender's name has exactly the sender's files. */
export function isExact(mode: DeliveryMode): boolean {
  return mode === 'update';
}

export function policyOf(mode: DeliveryMode): UpdateStyle {
  return FILE_POLICIES[COMMANDS[mode]];
}

/** Returns the name of a mode in the API and the library, which call a private update `mirror`. */
export function shownMode(mode: DeliveryMode, isPrivate: boolean): DeliveryMode | 'mirror' {
  return mode === 'update' && isPrivate ? 'mirror' : mode;
}

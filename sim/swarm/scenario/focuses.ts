import type { Focus } from './run-seed.ts';

/** Searches for one kind of fault each, for `--focus` and for planted faults. */
export const FOCUSES = {
  'equal-folders': { story: 'recipients', actions: ['equal folders'] },
  'other-folder': { story: 'recipients', actions: ['update from another folder'] },
  'old-address': { story: 'recipients', actions: ['correction after a move'] },
  'reused-address': { story: 'recipients', actions: ['absent machine moves', 'stale tile'] },
  'full-disk': { story: 'recipients', actions: ['full disk'] },
  'renamed-sender': { story: 'recipients', actions: ['rename the sender'] },
  'shared-twin': { story: 'recipients', actions: ['shared twin'] },
  follower: { story: 'recipients', actions: ['update beside a follower'] },
} satisfies Record<string, Focus>;

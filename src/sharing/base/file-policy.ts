// Users work in the files that they have downloaded. Each command therefore answers two questions: what happens to a
// file that the user has edited, and what happens to a file that a new version replaces or deletes. The table below has
// the answers, and only `--overwrite` overrules them. The Download Manager's defaults equal the rows `get` and `peer`.

import type { OnEdit } from '../../peer/swarm/download-options.ts';

export type OnReplaced =
  /** Nothing of an earlier download is replaced. */
  | 'refuse'
  /** The files move to a visible folder, where they stay. */
  | 'keep'
  /** The files are given up. After an update, `get --previous` can bring them back until the next one. */
  | 'discard';

export interface FilePolicy {
  readonly onEdit: OnEdit;
  readonly onReplaced: OnReplaced;
}

export const FILE_POLICIES = {
  /** Also for an update or a delivery that finds no earlier version. */
  get: { onEdit: 'pause', onReplaced: 'refuse' },
  'get --update': { onEdit: 'rename', onReplaced: 'discard' },
  'get --follow': { onEdit: 'keep', onReplaced: 'discard' },
  /** Two URLs of one command must not end at the same path. */
  'get URL': { onEdit: 'keep', onReplaced: 'refuse' },
  'get URL --background': { onEdit: 'keep', onReplaced: 'discard' },
  /** For a followed path. */
  resume: { onEdit: 'rename', onReplaced: 'discard' },
  /** For a download that the peer opens again by itself. */
  peer: { onEdit: 'keep', onReplaced: 'refuse' },
  send: { onEdit: 'rename', onReplaced: 'keep' },
  /** The last two are options of both `send` and `share --to`. */
  '--keep-edits': { onEdit: 'keep', onReplaced: 'keep' },
  '--update': { onEdit: 'rename', onReplaced: 'discard' },
} as const satisfies Record<string, FilePolicy>;

// Release 0.8.0 kept the `ws=` and `xs=` of a waiting magnet link in the entry's field `linkUrls`, beside the link's job.

import type { LinkUrls } from '../../../../bittorrent/magnet.ts';
import type { EntryRow, EntryTable } from '../entry-table.ts';

interface FormerState {
  readonly contents?: Record<string, { readonly link?: object }>;
  readonly linkUrls: Readonly<Record<string, LinkUrls>>;
}

/** @throws {StorageError} */
export function moveLinkUrls(entries: EntryTable): void {
  entries.rewrite(() => entries.having('linkUrls').map(withUrlsInJobs));
}

function withUrlsInJobs(row: EntryRow): EntryRow {
  const { linkUrls, ...state }: FormerState = JSON.parse(row.state);
  for (const [sha1, job] of Object.entries(state.contents ?? {})) {
    if (job.link) Object.assign(job.link, linkUrls[sha1]);
  }
  return { ...row, state: JSON.stringify(state) };
}

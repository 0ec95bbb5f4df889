// Deliveries and downloads from URLs are stored in the rows of their entries. So they move and end with them.

import type { Jobs } from '../store/jobs.ts';
import type { UrlEntries } from '../urls/url-job.ts';
import type { Entries } from './entries.ts';
import { withValue } from './entry-record.ts';

/** A delivery has the sha1 of its content as its ID, unless it names a watched path. */
export function deliveryJobs<State extends { readonly path?: string | undefined }>(entries: Entries): Jobs<State> {
  return {
    async all() {
      return new Map(entries.all.flatMap(({ saved }) => Object.entries(saved?.deliveries ?? {}) as [string, State][]));
    },
    async save(id, state) {
      const named = state?.path === undefined ? entries.withSha1(id) : entries.atPath(state.path);
      const entry = named ?? entries.all.find(({ saved }) => saved?.deliveries?.[id]);
      await entry?.save({ deliveries: withValue(entry.saved?.deliveries, id, state) });
    },
  };
}

export function urlEntries(entries: Entries): UrlEntries {
  return {
    jobs: () => entries.all.flatMap(({ saved }) => saved?.url ?? []),
    at: ({ folder, name }) => entries.at({ folder, savedAs: name }),
    join: (id, { folder, name }) => entries.join(id, entries.at({ folder, savedAs: name })),
    save: async (id, job) => await entries.withSha1(id)?.save({ url: job && { ...job, id } }),
    end(id) {
      const entry = entries.withSha1(id);
      entries.leave(id);
      if (entry) entries.endIfEmpty(entry);
    },
  };
}

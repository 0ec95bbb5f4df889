// Deliveries and downloads from URLs are stored in the rows of their entries. So they move and end with them.

import type { Jobs } from '../../peer/store/database/jobs.ts';
import type { UrlEntries } from '../urls/url-job.ts';
import type { Entries } from './entries.ts';
import type { Entry } from './entry.ts';
import { withValue } from './entry-record.ts';

/** A delivery has the sha1 of its content as its ID, unless it names a watched path. */
export function deliveryJobs<State extends { readonly path?: string | undefined }>(entries: Entries): Jobs<State> {
  return {
    async all() {
      const jobs = new Map<string, State>();
      for (const entry of entries.all) {
        for (const [id, state] of Object.entries(entry.saved?.deliveries ?? {})) {
          jobs.set(id, state as State);
          // The last run may have ended while the content was moving to another path.
          const owner = entries.withSha1(id) ?? entry;
          if (owner !== entry) await Promise.all([saveIn(owner, id, state), saveIn(entry, id, undefined)]);
        }
      }
      return jobs;
    },
    async save(id, state) {
      const named = state?.path === undefined ? entries.withSha1(id) : entries.atPath(state.path);
      const entry = named ?? entries.all.find(({ saved }) => saved?.deliveries?.[id]);
      if (entry) await saveIn(entry, id, state);
    },
  };
}

/** Returns whether the stored delivery of a content has reached its machines, or was ended by the user. */
export function isDeliveryOver(entry: Entry, sha1: string): boolean {
  const { end }: { end?: string } = entry.saved?.deliveries?.[sha1] ?? {};
  return end === 'complete' || end === 'withdrawn';
}

function saveIn(entry: Entry, id: string, delivery: object | undefined): Promise<void> {
  return entry.save({ deliveries: withValue(entry.saved?.deliveries, id, delivery) });
}

export function urlEntries(entries: Entries): UrlEntries {
  return {
    jobs: () => entries.all.flatMap(({ saved }) => saved?.url ?? []),
    at: ({ folder, name }) => entries.at({ folder, savedAs: name }),
    join: (id, { folder, name }) => entries.join(id, entries.at({ folder, savedAs: name })),
    // `save` writes the same row, and reports a failure.
    allowHere: (id) => void entries.audiences.allowHere(entries.withSha1(id)).catch(() => {}),
    audienceOf: (id) => entries.audiences.of(entries.withSha1(id)),
    save: async (id, job) => await entries.withSha1(id)?.save({ url: job && { ...job, id } }),
    end(id) {
      const entry = entries.withSha1(id);
      entries.leave(id);
      if (entry) entries.endIfEmpty(entry);
    },
  };
}

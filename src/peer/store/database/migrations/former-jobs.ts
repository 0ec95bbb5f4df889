// Releases 0.4.0 and 0.5.0 kept seven kinds of job in the table JOB, each under another kind of ID. This gives each job
// to the entry of its path.
//
//   kind       its ID                                          becomes the entry's
//   content    the sha1                                        contents[sha1]
//   policy     random                                          source
//   update     the path, or the folder and the sha1            update, or contents[sha1].update
//   request    a hash of the command                           requests[hash]
//   awaited    a hash of the path                              awaited
//   delivery   the sha1, or the beginning of the path's key    deliveries[ID]
//   url        random                                          url

import { hash } from 'node:crypto';
import { basename, dirname } from 'node:path';
import type { Place } from '../../../disk/place.ts';
import type { PeerDatabase } from '../database.ts';
import type { EntryRow } from '../entry-table.ts';
import type { FormerJob } from './job-table.ts';

/** The fields of any kind that the conversion reads. All others are copied. */
interface JobState {
  readonly folder: string;
  readonly savedAs?: string;
  readonly name: string;
  readonly path?: string;
  readonly sha1: string;
  readonly key: string;
  readonly magnet?: string;
  readonly leavesEdits?: boolean;
  readonly underOtherName?: { readonly saveAs: string; readonly job: JobState };
}

interface Draft extends Pick<EntryRow, 'folder' | 'name'> {
  id: string;
  readonly fields: Record<string, object | undefined> & { contents?: Record<string, object> };
}

/** @throws {StorageError} */
export function convertFormerJobs(database: PeerDatabase): void {
  database.entries.rewrite(() => {
    const jobs = database.formerJobs.takeAll();
    const conversion = new Conversion(database);
    // An update tells the place of a content that has no rows yet.
    const updatesFirst = jobs.toSorted((a, b) => Number(b.kind === 'update') - Number(a.kind === 'update'));
    for (const job of updatesFirst) conversion.add(job);
    return conversion.rows;
  });
}

class Conversion {
  readonly #database: PeerDatabase;
  readonly #drafts = new Map<string, Draft>();
  /** By the sha1 of the next version. */
  readonly #updated = new Map<string, Draft>();

  constructor(database: PeerDatabase) {
    this.#database = database;
  }

  get rows(): EntryRow[] {
    return Array.from(this.#drafts.values(), ({ fields, ...row }) => ({ ...row, state: JSON.stringify(fields) }));
  }

  add({ kind, id, state }: FormerJob): void {
    const job: JobState = JSON.parse(state);
    switch (kind) {
      case 'content':
        this.#addToContent(id, job);
        break;
      case 'policy':
        this.#addSource(id, job);
        break;
      case 'update':
        this.#addUpdate(id, job);
        break;
      case 'request':
        // The job does not name its folder. The hash contains it, so only the right entry will ever match.
        for (const folder of this.#database.foldersWith(job.savedAs!)) {
          const { fields } = this.#at({ folder, savedAs: job.savedAs! });
          fields.requests = { ...fields.requests, [id]: job.key };
        }
        break;
      case 'awaited': {
        const draft = this.#at({ folder: job.folder, savedAs: job.name });
        // Programs may know this ID.
        draft.id = id;
        draft.fields.awaited = job;
        break;
      }
      case 'delivery': {
        const { fields } = job.path === undefined ? this.#of(id) : this.#at(placeOf(job.path));
        fields.deliveries = { ...fields.deliveries, [id]: job };
        break;
      }
      case 'url':
        this.#at({ folder: job.folder, savedAs: job.name }).fields.url = { ...job, id };
    }
  }

  #addToContent(sha1: string, job: object): void {
    const { fields } = this.#of(sha1);
    fields.contents = { ...fields.contents, [sha1]: { isPaused: false, ...fields.contents?.[sha1], ...job } };
  }

  #addSource(id: string, job: JobState): void {
    const { path, folder, savedAs } = job;
    const place = path === undefined ? savedAs && { folder, savedAs } : placeOf(path);
    const draft = place ? this.#at(place) : undefined;
    // A follower without a place finds its entry by its content.
    const free = draft && !draft.fields.source ? draft : this.#draft(`source ${id}`);
    free.fields.source = job;
  }

  #addUpdate(id: string, job: JobState): void {
    const { leavesEdits, savedAs, ...rest } = job.underOtherName?.job ?? job;
    const update = { ...rest, onEdit: leavesEdits ? 'keep' : 'rename', saveAs: job.underOtherName?.saveAs };
    if (savedAs === undefined) {
      this.#addToContent(basename(id), { update });
      return;
    }
    const { folder, ...begun } = update;
    const draft = this.#at({ folder, savedAs });
    draft.fields.update = begun;
    const sha1 = /btih:(\w{40})/.exec(job.magnet ?? '')?.[1];
    if (sha1) this.#updated.set(sha1, draft);
  }

  #of(sha1: string): Draft {
    const folder = this.#database.renamed(sha1)?.folder;
    const savedAs = this.#database.saved(sha1)?.name;
    if (folder !== undefined && savedAs !== undefined) return this.#at({ folder, savedAs });
    return this.#drafts.get(sha1) ?? this.#updated.get(sha1) ?? this.#draft(sha1);
  }

  #at(place: Place): Draft {
    return this.#draft(`${place.folder}\0${place.savedAs}`, place);
  }

  #draft(key: string, place?: Place): Draft {
    const known = this.#drafts.get(key);
    if (known) return known;
    const folder = place?.folder ?? null;
    const name = place?.savedAs ?? null;
    const stored = this.#database.entries.at(folder, name);
    const draft = { id: stored?.id ?? hash('sha1', key), folder, name, fields: JSON.parse(stored?.state ?? '{}') };
    this.#drafts.set(key, draft);
    return draft;
  }
}

function placeOf(path: string): Place {
  return { folder: dirname(path), savedAs: basename(path) };
}

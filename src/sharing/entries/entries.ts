// The registry of entries. It finds an entry by its ID, by its place (a folder and a name), or by a sha1 that it has.
// One rule assigns contents to entries: a content belongs to the entry of its path.
//
// A download does not know its path until its torrent has arrived. Until then, it has an entry without a place. It
// then moves to the entry of its path, and the ID that the user has already seen stays valid:
// - if that entry is empty, it takes over the ID;
// - otherwise it keeps its own ID, and the download's ID becomes an alias for it.
//
// An empty entry has nothing in the user's list (`Entry.isEmpty`). Its object may still exist, but `get` hides it.

import { basename, dirname, resolve } from 'node:path';
import type { ContentJob, ContentOwner } from '../../peer/content/content-job.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Place } from '../../peer/disk/place.ts';
import { mayExist } from '../base/may-exist.ts';
import { Entry, type EntryParts, PlacedEntry } from './entry.ts';
import { EntryAudiences } from './entry-audiences.ts';
import { type EntryRecord, withValue } from './entry-record.ts';

const ID_BYTES = 20;
const NO_FIELDS: EntryRecord = {};

/** The entry that a sha1 belongs to. */
interface Membership {
  readonly entry: Entry;
  /** Undefined for a download from a URL, and for a content that is not open yet. */
  readonly content: PeerContent | undefined;
}

/** Methods throw `StoreError`. */
export class Entries implements ContentOwner {
  readonly audiences: EntryAudiences;
  readonly #parts: EntryParts;
  /** By folder, then by name. Even an empty entry stays here, because a command may still hold a reference to it. */
  readonly #placed = new Map<string, Map<string, PlacedEntry>>();
  readonly #placeless = new Set<Entry>();
  readonly #byId = new Map<string, Entry>();
  /** Maps the ID of a download that has moved into an existing entry to the ID of that entry. It is not stored. */
  readonly #aliases = new Map<string, string>();
  readonly #bySha1 = new Map<string, Membership>();

  constructor(parts: EntryParts) {
    this.#parts = parts;
    this.audiences = new EntryAudiences(parts);
  }

  /** Includes the empty entries. */
  get all(): Entry[] {
    return [...this.#placed.values().flatMap((byName) => byName.values()), ...this.#placeless];
  }

  /** Returns the entry with this ID, unless it is empty. */
  get(id: string): Entry | undefined {
    const entry = this.#byId.get(this.#aliases.get(id) ?? id);
    return entry?.isEmpty ? undefined : entry;
  }

  /** Returns the entry of a place, and creates an empty one if there is none. @param id for a new entry */
  at({ folder: given, savedAs }: Place, id?: string): PlacedEntry {
    // A known folder is resolved already.
    const folder = this.#placed.has(given) ? given : resolve(given);
    const byName = this.#placed.get(folder) ?? new Map<string, PlacedEntry>();
    const known = byName.get(savedAs);
    if (known) return known;
    const entry = new PlacedEntry(id ?? this.#newId(), { folder, savedAs }, this.#parts);
    this.#placed.set(folder, byName.set(savedAs, entry));
    this.#byId.set(entry.id, entry);
    return entry;
  }

  /** Like `at`, for a path as the user has typed it. */
  atPath(typed: string): PlacedEntry {
    const path = resolve(typed);
    return this.at({ folder: dirname(path), savedAs: basename(path) });
  }

  /** Returns the entries of the folders that contain a place, the nearest first. */
  above({ folder }: Pick<Place, 'folder'>): PlacedEntry[] {
    const parent = dirname(folder);
    if (parent === folder) return [];
    const entry = this.#placed.get(parent)?.get(basename(folder));
    return [...(entry ? [entry] : []), ...this.above({ folder: parent })];
  }

  /** Creates an entry for a download whose path is not known yet. */
  withoutPlace(id = this.#newId()): Entry {
    const entry = new Entry(id, this.#parts);
    this.#placeless.add(entry);
    this.#byId.set(id, entry);
    return entry;
  }

  /** Returns the entry of a content. Undefined only if the content has left the list. */
  of(content: PeerContent): Entry | undefined {
    return this.withSha1(content.sha1);
  }

  /** Returns the entry that has this sha1 in `Entry.sha1s`. If its content has a new path, it is reassigned first. */
  withSha1(sha1: string): Entry | undefined {
    const content = this.#parts.contents.get(sha1);
    if (content) this.#assign(content);
    return this.#bySha1.get(sha1)?.entry;
  }

  /**
   * Reads the stored entries.
   * @param expectsContents true if the peer will resume their contents. Their sha1s then join the entries in advance
   */
  async load(expectsContents: boolean): Promise<void> {
    for (const { id, place, saved = NO_FIELDS } of await this.#parts.records.load()) {
      const entry = place ? this.at(place, id) : this.withoutPlace(id);
      entry.saved = saved;
      if (!expectsContents) continue;
      for (const sha1 of [saved.sha1, saved.url?.id, ...Object.keys(saved.contents ?? {})]) {
        if (sha1 !== undefined) this.join(sha1, entry);
      }
    }
  }

  /** Call this once the contents are resumed. It drops the stored sha1s and entries that have not come back. */
  async prune(): Promise<void> {
    for (const [sha1, { entry, content }] of this.#bySha1) {
      const { contents, url } = entry.saved ?? NO_FIELDS;
      const hasJob = Boolean(contents?.[sha1]) || url?.id === sha1;
      if (!content && !hasJob) this.leave(sha1);
    }
    // An entry with an unfinished update stays, because its disk may only be unmounted.
    for (const entry of this.all.filter(({ isEmpty, saved }) => isEmpty && saved && !saved.update)) {
      // A path that still exists keeps its ID for its next version. Another path may be serving the same bytes.
      if (entry.path === undefined || !(await mayExist(entry.path))) this.endIfEmpty(entry);
    }
  }

  /** Assigns a sha1 to an entry, and moves what its former entry has stored about it. Its content may open later. */
  join(sha1: string, entry: Entry): void {
    const former = this.#bySha1.get(sha1)?.entry;
    const content = this.#parts.contents.get(sha1);
    this.#bySha1.set(sha1, { entry, content });
    if (former === entry) this.audiences.joined(entry, content);
    else this.#move(sha1, content, former, entry);
    this.#write();
  }

  /** The reverse of `join`. An entry with a place keeps its ID, because its next version may follow. */
  leave(sha1: string): void {
    const entry = this.#bySha1.get(sha1)?.entry;
    if (!entry) return;
    this.#bySha1.delete(sha1);
    this.#detach(sha1, entry);
    if (!entry.place) this.endIfEmpty(entry);
    this.#write();
  }

  /** If an entry is empty, deletes its row and retires its ID. The next item at the same place gets a new ID. */
  endIfEmpty(entry: Entry): void {
    if (!entry.isEmpty) return;
    for (const [alias, id] of this.#aliases) if (id === entry.id) this.#aliases.delete(alias);
    // Only an unfinished update stays stored, so that the next run can finish its switch.
    const update = entry.saved?.update;
    this.#setId(entry, this.#newId(), update && { update });
    if (this.#placeless.delete(entry)) this.#byId.delete(entry.id);
    this.#write();
  }

  // ---- `ContentOwner`: called by the list of contents ----

  contentChanged(sha1: string): void {
    const content = this.#parts.contents.get(sha1);
    if (content) this.#assign(content);
    else this.leave(sha1);
  }

  drives(sha1: string): boolean {
    const saved = this.#bySha1.get(sha1)?.entry.saved;
    return (saved?.source ?? saved?.url) !== undefined;
  }

  contentJobs(): Map<string, ContentJob> {
    return new Map(this.all.flatMap(({ saved }) => Object.entries(saved?.contents ?? {})));
  }

  contentJob(sha1: string): ContentJob | undefined {
    return this.withSha1(sha1)?.saved?.contents?.[sha1];
  }

  async saveContentJob(sha1: string, job: ContentJob | undefined): Promise<void> {
    const entry = this.withSha1(sha1);
    await entry?.save({ contents: withValue(entry.saved?.contents, sha1, job) });
  }

  // ---- Moving sha1s and IDs between entries ----

  /** Puts a content into the entry of its path. Without a path, it stays in its entry, or gets one. */
  #assign(content: PeerContent): void {
    const { sha1, place } = content;
    const placed = place && this.at(place);
    const earlier = this.#bySha1.get(sha1);
    // The user may add the same bytes at another path while their removal is still under way. That is a new item, and
    // must inherit nothing from the removed one.
    const isNewItem = earlier?.content && earlier.content !== content && earlier.entry !== placed;
    if (isNewItem && !this.#parts.contents.isReplacing(sha1)) this.leave(sha1);
    const known = this.#bySha1.get(sha1);
    const entry = placed ?? known?.entry ?? this.#awaiting(content) ?? this.withoutPlace();
    if (entry !== known?.entry || content !== known.content) this.join(sha1, entry);
  }

  /** Returns the entry in which `get --follow` waits for a content of this name, if there is one. */
  #awaiting({ folder, saveAs = '' }: PeerContent): Entry | undefined {
    const entry = this.#placed.get(folder)?.get(saveAs);
    return entry?.saved?.awaited && entry.sha1s.length === 0 ? entry : undefined;
  }

  /** @param from undefined if the sha1 had no entry */
  #move(sha1: string, content: PeerContent | undefined, from: Entry | undefined, to: Entry): void {
    const { records } = this.#parts;
    const receipt = from?.saved?.receipts?.[sha1];
    const fields = from && this.#detach(sha1, from);

    // A download that moves is still the same item, and keeps its ID and its networks. A content that was shared from
    // another path, or opened for another place, is a second item with equal bytes.
    const options = from?.place ? content?.wanted : undefined;
    const isShared = options?.sharedMs !== undefined;
    const isSameItem = !isShared && options?.place === undefined;
    if (from && isSameItem && from.contents.length === 0 && !from.saved?.url) this.#passId(from, to);

    to.sha1s = to.sha1s.concat(sha1);
    if (fields) records.set(to, merged(to.saved, isShared ? { deliveries: fields.deliveries } : fields));
    if (receipt) records.set(to, { ...to.saved, receipts: withValue(to.saved?.receipts, sha1, receipt) });
    // Without a place, only the sha1 tells the next run which content the row belongs to.
    if (!to.place && to.saved?.sha1 !== sha1) records.set(to, { ...to.saved, sha1 });
    // Even a row without fields stores the ID.
    if (!to.saved) records.set(to, NO_FIELDS);

    this.audiences.joined(to, content, isSameItem ? from?.saved : undefined);
    if (from && isSameItem) this.endIfEmpty(from);
  }

  /** Removes a sha1 from an entry. Returns the fields that were stored about it, if there were any. */
  #detach(sha1: string, entry: Entry): EntryRecord | undefined {
    entry.sha1s = entry.sha1s.filter((each) => each !== sha1);
    const saved = entry.saved ?? NO_FIELDS;
    const job = saved.contents?.[sha1];
    const delivery = saved.deliveries?.[sha1];
    const url = saved.url?.id === sha1 ? saved.url : undefined;
    if (!job && !delivery && !url && saved.sha1 !== sha1) return undefined;
    this.#parts.records.set(entry, {
      ...saved,
      sha1: saved.sha1 === sha1 ? undefined : saved.sha1,
      url: url ? undefined : saved.url,
      contents: withValue(saved.contents, sha1, undefined),
      deliveries: withValue(saved.deliveries, sha1, undefined),
    });
    return { url, contents: job && { [sha1]: job }, deliveries: delivery && { [sha1]: delivery } };
  }

  /** Makes the ID of `from` lead to `to`, as its own ID or as an alias. `from` gets a new one. */
  #passId(from: Entry, to: Entry): void {
    const { id } = from;
    this.#setId(from, this.#newId(), from.saved);
    if (to.isEmpty) this.#setId(to, id, to.saved);
    else this.#aliases.set(id, to.id);
  }

  /** Rows are keyed by ID, so the old row is deleted. @param record for the new row; undefined writes none */
  #setId(entry: Entry, id: string, record: EntryRecord | undefined): void {
    const { records } = this.#parts;
    records.set(entry, undefined);
    this.#byId.delete(entry.id);
    entry.id = id;
    this.#byId.set(id, entry);
    records.set(entry, record);
  }

  /** Writes without a sync. The rows of a new content are written later, and their sync covers this write too. */
  #write(): void {
    const { records } = this.#parts;
    records.write(false).catch(records.warn);
  }

  #newId(): string {
    return this.#parts.scope.random.bytes(ID_BYTES).toString('hex');
  }
}

/** Adds the fields that `#detach` has returned to the record of another entry. */
function merged(record: EntryRecord | undefined, { url, contents, deliveries }: EntryRecord): EntryRecord {
  return {
    ...record,
    ...(url && { url }),
    ...(contents && { contents: { ...record?.contents, ...contents } }),
    ...(deliveries && { deliveries: { ...record?.deliveries, ...deliveries } }),
  };
}

// The list of entries, and the one rule for what belongs to which: a content belongs to the entry of its path.
//
// A download does not know its path before its torrent has arrived. It has an entry without a place until then, and takes
// that ID along to its path. If the path has an entry already, that one's ID stays, and the first ID leads there too.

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

/** `content` is undefined for a URL, and for a content that is expected. */
interface Membership {
  readonly entry: Entry;
  readonly content: PeerContent | undefined;
}

/** Methods throw `StoreError`. */
export class Entries implements ContentOwner {
  readonly audiences: EntryAudiences;
  readonly #parts: EntryParts;
  /** By folder and name. A place keeps its object even while it is empty, because a command may be holding it. */
  readonly #placed = new Map<string, Map<string, PlacedEntry>>();
  readonly #placeless = new Set<Entry>();
  readonly #byId = new Map<string, Entry>();
  /** The IDs of downloads that have joined another entry, with the ID of that one. */
  readonly #joined = new Map<string, string>();
  readonly #bySha1 = new Map<string, Membership>();

  constructor(parts: EntryParts) {
    this.#parts = parts;
    this.audiences = new EntryAudiences(parts);
  }

  /** Also the empty ones. */
  get all(): Entry[] {
    return [...this.#placed.values().flatMap((byName) => byName.values()), ...this.#placeless];
  }

  /** Returns the entry with this ID, unless it is empty. */
  get(id: string): Entry | undefined {
    const entry = this.#byId.get(this.#joined.get(id) ?? id);
    return entry?.isEmpty ? undefined : entry;
  }

  /** Returns the entry of a place, which may be empty. */
  at({ folder: given, savedAs }: Place, id?: string): PlacedEntry {
    const folder = this.#placed.has(given) ? given : resolve(given);
    const byName = this.#placed.get(folder) ?? new Map<string, PlacedEntry>();
    const known = byName.get(savedAs);
    if (known) return known;
    const entry = new PlacedEntry(id ?? this.#newId(), { folder, savedAs }, this.#parts);
    this.#placed.set(folder, byName.set(savedAs, entry));
    this.#byId.set(entry.id, entry);
    return entry;
  }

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

  /** @param sha1 one of `Entry.sha1s` */
  withSha1(sha1: string): Entry | undefined {
    const content = this.#parts.contents.get(sha1);
    if (content) this.#assign(content);
    return this.#bySha1.get(sha1)?.entry;
  }

  /** Reads the entries of earlier runs. @param expectsContents true if the peer will resume them */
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

  /** Ends the entries of earlier runs of which nothing was resumed. */
  async prune(): Promise<void> {
    for (const [sha1, { entry, content }] of this.#bySha1) {
      const { contents, url } = entry.saved ?? NO_FIELDS;
      if (!content && !contents?.[sha1] && url?.id !== sha1) this.leave(sha1);
    }
    // The disk of an update may be away.
    for (const entry of this.all.filter(({ isEmpty, saved }) => isEmpty && saved && !saved.update)) {
      // A path whose bytes are served from another one keeps its ID for its next version.
      if (entry.path === undefined || !(await mayExist(entry.path))) this.endIfEmpty(entry);
    }
  }

  /** Gives a sha1 to an entry, with all that is stored about it. Its content may come later. */
  join(sha1: string, entry: Entry): void {
    const { records, contents } = this.#parts;
    const from = this.#bySha1.get(sha1)?.entry;
    const content = contents.get(sha1);
    this.#bySha1.set(sha1, { entry, content });
    if (from === entry) {
      this.audiences.joined(entry, content);
      this.#write();
      return;
    }
    const receipt = from?.saved?.receipts?.[sha1];
    const taken = from && this.#takeOut(sha1, from);
    // A download that moves is still the same item. Two shared paths with equal bytes are not.
    const { sharedMs, place } = (from?.place && content?.wanted) ?? {};
    const isSameItem = sharedMs === undefined && place === undefined;
    if (from && isSameItem && from.contents.length === 0 && !from.saved?.url) this.#passId(from, entry);
    entry.sha1s = entry.sha1s.concat(sha1);
    if (taken)
      records.set(entry, merged(entry.saved, sharedMs === undefined ? taken : { deliveries: taken.deliveries }));
    if (receipt) records.set(entry, { ...entry.saved, receipts: withValue(entry.saved?.receipts, sha1, receipt) });
    if (!entry.place && entry.saved?.sha1 !== sha1) records.set(entry, { ...entry.saved, sha1 });
    if (!entry.saved) records.set(entry, NO_FIELDS);
    this.audiences.joined(entry, content, isSameItem ? from?.saved : undefined);
    if (from && isSameItem) this.endIfEmpty(from);
    this.#write();
  }

  /** The reverse of `join`. An entry with a place keeps its ID, because its next version may be about to come. */
  leave(sha1: string): void {
    const entry = this.#bySha1.get(sha1)?.entry;
    if (!entry) return;
    this.#bySha1.delete(sha1);
    this.#takeOut(sha1, entry);
    if (!entry.place) this.endIfEmpty(entry);
    this.#write();
  }

  /** Ends an entry and its ID, unless the list still has something of it. */
  endIfEmpty(entry: Entry): void {
    if (!entry.isEmpty) return;
    for (const [id, heir] of this.#joined) if (heir === entry.id) this.#joined.delete(id);
    // The next run must still find an interrupted switch.
    const update = entry.saved?.update;
    this.#setId(entry, this.#newId(), update && { update });
    if (this.#placeless.delete(entry)) this.#byId.delete(entry.id);
    this.#write();
  }

  // ---- For the list of contents ----

  contentChanged(sha1: string): void {
    const content = this.#parts.contents.get(sha1);
    if (content) this.#assign(content);
    else this.leave(sha1);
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

  #assign(content: PeerContent): void {
    const { sha1, place } = content;
    const placed = place && this.at(place);
    const earlier = this.#bySha1.get(sha1);
    // The same bytes may be added elsewhere while their removal is still under way.
    const isOther = earlier?.content && earlier.content !== content && earlier.entry !== placed;
    if (isOther && !this.#parts.contents.isReplacing(sha1)) this.leave(sha1);
    const known = this.#bySha1.get(sha1);
    const entry = placed ?? known?.entry ?? this.#awaiting(content) ?? this.withoutPlace();
    if (entry !== known?.entry || content !== known.content) this.join(sha1, entry);
  }

  /** Returns the entry that has been waiting for a content of this name. */
  #awaiting({ folder, saveAs = '' }: PeerContent): Entry | undefined {
    const entry = this.#placed.get(folder)?.get(saveAs);
    return entry?.saved?.awaited && entry.sha1s.length === 0 ? entry : undefined;
  }

  /** Removes a sha1 from an entry. Returns the fields that were stored about it, if there were any. */
  #takeOut(sha1: string, entry: Entry): EntryRecord | undefined {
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

  #passId(from: Entry, to: Entry): void {
    const { id } = from;
    this.#setId(from, this.#newId(), from.saved);
    if (to.isEmpty) this.#setId(to, id, to.saved);
    else this.#joined.set(id, to.id);
  }

  #setId(entry: Entry, id: string, record: EntryRecord | undefined): void {
    const { records } = this.#parts;
    records.set(entry, undefined);
    this.#byId.delete(entry.id);
    entry.id = id;
    this.#byId.set(id, entry);
    records.set(entry, record);
  }

  /** No sync is needed: the rows of a new content come later, and make this durable too. */
  #write(): void {
    const { records } = this.#parts;
    records.write(false).catch(records.warn);
  }

  #newId(): string {
    return this.#parts.scope.random.bytes(ID_BYTES).toString('hex');
  }
}

function merged(record: EntryRecord | undefined, { url, contents, deliveries }: EntryRecord): EntryRecord {
  return {
    ...record,
    ...(url && { url }),
    ...(contents && { contents: { ...record?.contents, ...contents } }),
    ...(deliveries && { deliveries: { ...record?.deliveries, ...deliveries } }),
  };
}

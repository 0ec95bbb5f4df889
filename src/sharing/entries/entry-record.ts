// What `peer.db` keeps of an entry, and how it gets there.
//
// A peer that remembers is alone with its database. It writes whole rows, and a row that could not be written goes along
// with the next one. Commands share a database with other processes, and resume nothing by themselves. They write only
// the few fields that the next command needs, one at a time.

import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { Version } from '../../peer/base/versions/version.ts';
import type { ContentJob } from '../../peer/content/content-job.ts';
import type { NetworkIds } from '../../peer/discovery/network/audience.ts';
import type { FollowedLinks } from '../../peer/disk/file-layer.ts';
import type { Place } from '../../peer/disk/place.ts';
import type { EntryRow } from '../../peer/store/database/entry-table.ts';
import type { Storage } from '../../peer/store/storage.ts';
import type { Logger } from '../../runtime/logger.ts';
import type { UpdateJob } from '../update/update-job.ts';
import type { KeptFile } from '../update/work-folders/kept-files.ts';
import type { StoredUrlJob } from '../urls/url-job.ts';
import type { SavedSource } from './version-source.ts';

/** A request to follow a name that nobody has shared yet. `GetOptions` of the library describes the options. */
export interface NameRequest {
  readonly name: string;
  /** An absolute path. */
  readonly folder: string;
  readonly peers?: readonly PeerEndpoint[] | undefined;
  readonly files?: readonly string[] | undefined;
  readonly sequential?: boolean | undefined;
  readonly atomic?: boolean | undefined;
  readonly publisher?: string | undefined;
}

/** What the offer of a private content has said. */
export interface Receipt {
  /** The sender's address. */
  readonly host: string;
  /** The identity under which this peer has received it, in hex. Each login of a machine has its own. */
  readonly machine: string;
  /** The ID of the sender's hand-out. Missing if the sender has only passed the content on. */
  readonly handOut?: string | undefined;
  /** True if it was sent for people to write in. */
  readonly keepsEdits?: boolean | undefined;
  /** The pinned target of the login that has sent it. Missing if the offer has named none. */
  readonly replyTo?: string | undefined;
  /** Only if it is a hand-in for this user. */
  readonly answerTo?: readonly Answer[] | undefined;
}

/** What a hand-in says about itself. */
export interface Answer {
  /** These two are from the `Receipt` of the hand-out. */
  readonly handOut: string;
  readonly machine: string;
  /** True if it has the same files as the hand-out, or as that part of it. */
  readonly isUnchanged: boolean;
}

/** A delivery with `--update`. */
export interface ReceivedUpdate {
  /** Its files may be discarded for another folder. Missing once they have come without the option too. */
  readonly sha1?: string | undefined;
  readonly key: string;
  /** See `Offer`. */
  readonly sequence: number;
}

/** A share whose sha1 another path serves (`twins.ts`). Bytes are in base64. */
export interface StoredTwin {
  readonly metainfo: string;
  readonly manifest: string | undefined;
  readonly version: Version | undefined;
  /** For these two, see `PeerContentOptions`. */
  readonly follows: FollowedLinks | undefined;
  readonly sharedMs: number;
  /** True if it has passed the sha1 on because its own files had changed. */
  readonly hasChanged?: boolean | undefined;
  readonly isPaused: boolean;
}

/** A plain download has only `networks`. */
export interface EntryRecord {
  /** Where it is offered to neighbours. Missing if it has only sent contents. See `entry-audiences.ts`. */
  readonly networks?: NetworkIds | undefined;
  /** See `AskedVisibility`. */
  readonly isUnlisted?: boolean | undefined;
  /** Its content, until that has a place. */
  readonly sha1?: string | undefined;
  /** The watched path or the followed key. */
  readonly source?: (SavedSource & { readonly isPaused: boolean }) | undefined;
  readonly awaited?: NameRequest | undefined;
  readonly url?: StoredUrlJob | undefined;
  /** The update that has locked the work folder. */
  readonly update?: UpdateJob | undefined;
  /** The last files of the user that updates have renamed. */
  readonly kept?: readonly KeptFile[] | undefined;
  /** By sha1. */
  readonly contents?: Readonly<Record<string, ContentJob>> | undefined;
  /** By sha1. */
  readonly twins?: Readonly<Record<string, StoredTwin>> | undefined;
  /** By the IDs that `../send/deliveries/` gives them. */
  readonly deliveries?: Readonly<Record<string, object>> | undefined;
  /** For the keys of its present and its next version. */
  readonly receivedUpdates?: readonly ReceivedUpdate[] | undefined;
  /** By sha1, the latest last. One may outlast its content. */
  readonly receipts?: Readonly<Record<string, Receipt>> | undefined;
  /**
   * The key that each `get --follow` has led to, by a hash of the command. So the same command continues without a
   * search: nobody may have its sha1 any more, and a stranger may have its name.
   */
  readonly requests?: Readonly<Record<string, string>> | undefined;
}

export interface RecordedEntry {
  readonly id: string;
  readonly place: Place | undefined;
  /** Only `EntryRecords` changes it. Undefined while the entry has no row. */
  saved: EntryRecord | undefined;
}

const KEPT_BY_COMMANDS: ReadonlySet<string> = new Set<keyof EntryRecord>(['update', 'url', 'requests']);

/** Methods throw `StoreError`. */
export class EntryRecords {
  readonly #storage: Storage;
  readonly #remembers: boolean;
  readonly #logger: Logger;
  /** A text is the ID of a deleted row. */
  readonly #unwritten = new Set<RecordedEntry | string>();
  #hasWarned = false;

  constructor(storage: Storage, remembers: boolean, logger: Logger) {
    this.#storage = storage;
    this.#remembers = remembers;
    this.#logger = logger;
  }

  /** The oldest first. */
  async load(): Promise<RecordedEntry[]> {
    return (await this.#storage.entries.call('entries')).map(({ id, folder, name, state }) => ({
      id,
      place: folder === null || name === null ? undefined : { folder, savedAs: name },
      saved: JSON.parse(state),
    }));
  }

  /**
   * Changes some fields. If that fails, they stay as they were.
   * @param isDurable if false, unchanged fields are not written again; see also `EntryCalls`
   */
  async save(entry: RecordedEntry, fields: EntryRecord, isDurable = true): Promise<void> {
    const before = entry.saved;
    const names = Object.keys(fields) as (keyof EntryRecord)[];
    if (!isDurable && names.every((name) => JSON.stringify(fields[name]) === JSON.stringify(before?.[name]))) return;
    this.set(entry, { ...before, ...fields });
    try {
      await (this.#remembers ? this.write(isDurable) : this.#patch(entry, fields, isDurable));
    } catch (error) {
      for (const name of names) {
        if (entry.saved && entry.saved[name] === fields[name])
          this.set(entry, { ...entry.saved, [name]: before?.[name] });
      }
      throw error;
    }
  }

  /** Replaces a record with the next `write`. @param record undefined deletes the row */
  set(entry: RecordedEntry, record: EntryRecord | undefined): void {
    const hadRow = entry.saved !== undefined;
    entry.saved = record;
    if (this.#remembers && (record || hadRow)) this.#unwritten.add(record ? entry : entry.id);
  }

  /** Writes all changes in one transaction. */
  async write(isDurable: boolean): Promise<void> {
    if (this.#unwritten.size === 0) return;
    const changes = [...this.#unwritten];
    this.#unwritten.clear();
    const deletedIds = changes.flatMap((each) => (typeof each === 'string' ? each : []));
    const rows = changes.flatMap((each) => (typeof each !== 'string' && each.saved ? rowOf(each, each.saved) : []));
    try {
      await this.#storage.entries.call('writeEntries', rows, deletedIds, isDurable);
    } catch (error) {
      for (const each of changes) this.#unwritten.add(each);
      throw error;
    }
    this.#hasWarned = false;
  }

  /** Reports a failed write that nobody waits for. */
  readonly warn = ({ message }: Error): void => {
    if (!this.#hasWarned) this.#logger.warn(`cannot save the list for the next start: ${message}`);
    this.#hasWarned = true;
  };

  async #patch(entry: RecordedEntry, fields: EntryRecord, isDurable: boolean): Promise<void> {
    const kept = Object.entries(fields).filter(([name]) => KEPT_BY_COMMANDS.has(name));
    if (kept.length === 0) return;
    const patch = Object.fromEntries(kept.map(([name, value]) => [name, value ?? null]));
    await this.#storage.entries.call('patchEntry', rowOf(entry, patch), isDurable);
  }
}

/** Returns a copy of a field with one value changed; undefined if it is empty then. @param value undefined deletes it */
export function withValue<Value>(
  field: Readonly<Record<string, Value>> | undefined,
  key: string,
  value: Value | undefined,
): Record<string, Value> | undefined {
  const { [key]: _, ...others } = field ?? {};
  if (value !== undefined) return { ...others, [key]: value };
  return Object.keys(others).length > 0 ? others : undefined;
}

function rowOf({ id, place }: RecordedEntry, state: object): EntryRow {
  return { id, folder: place?.folder ?? null, name: place?.savedAs ?? null, state: JSON.stringify(state) };
}

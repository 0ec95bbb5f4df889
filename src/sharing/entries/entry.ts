// An entry is one item in the user's list: a file or folder through all its versions. A sha1 names only bytes, and
// changes with each version. The entry keeps its ID until the user removes it.

import { isDeepStrictEqual } from 'node:util';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import { type Place, pathOfPlace } from '../../peer/disk/place.ts';
import type { PlacedRecord } from '../../peer/store/database/version-records.ts';
import type { FilePolicy } from '../base/file-policy.ts';
import type { Dropped } from '../update/stage/locked-place.ts';
import type { UpdateStatus } from '../update/stage/update-status.ts';
import type { UpdateOptions } from '../update/update-job.ts';
import type { KeptFile } from '../update/work-folders/kept-files.ts';
import { EntryLoop, type LoopOwner } from './entry-loop.ts';
import type { EntryRecord, EntryRecords, RecordedEntry } from './entry-record.ts';
import { joinKept, keptList } from './kept-list.ts';
import type { VersionSource } from './version-source.ts';
import { VersionedPath, type VersionedPathParts } from './versioned-path.ts';

export interface EntryParts extends VersionedPathParts {
  readonly records: EntryRecords;
}

/** The base class has no place: its download does not know its name yet. Methods throw `StoreError`. */
export class Entry implements RecordedEntry, LoopOwner {
  /** 40 hexadecimal digits, so that it fits wherever a sha1 does. Only `Entries` changes it, like `sha1s`. */
  id: string;
  /** The sha1s of its contents, and `WebStatus.id` if it comes from a URL. The oldest comes first. */
  sha1s: readonly string[] = [];
  saved: EntryRecord | undefined;
  protected readonly parts: EntryParts;
  #loop: EntryLoop | undefined;
  /** The kept files that the last check did not find. They stay stored, because their disk may only be unmounted. */
  #absent: ReadonlySet<KeptFile> | undefined;

  constructor(id: string, parts: EntryParts) {
    this.id = id;
    this.parts = parts;
  }

  get place(): Place | undefined {
    return undefined;
  }

  /** Absolute. */
  get path(): string | undefined {
    return undefined;
  }

  /** The sha1 of the update under way. */
  get next(): string | undefined {
    return undefined;
  }

  /** Its present version, an update under way, and the same files for another audience. */
  get contents(): PeerContent[] {
    return this.sha1s.flatMap((sha1) => this.parts.contents.get(sha1) ?? []);
  }

  /** Undefined unless it is watched or followed. Commands and offers bring the versions of all others. */
  get source(): VersionSource | undefined {
    return this.#loop?.source;
  }

  get loop(): EntryLoop {
    this.#loop ??= new EntryLoop(this, this.parts);
    return this.#loop;
  }

  /** The sha1s that it shares while another path serves them. */
  get twinSha1s(): string[] {
    return Object.keys(this.saved?.twins ?? {});
  }

  /** Whether the user's list shows nothing for it. */
  get isEmpty(): boolean {
    const { awaited, twins } = this.saved ?? {};
    return this.sha1s.length === 0 && !this.source && !awaited && !twins && this.next === undefined;
  }

  /** The files of the user that updates have renamed, in this run or an earlier one. The oldest first. */
  get kept(): KeptFile[] {
    return this.#storedKept.filter((file) => !this.#absent?.has(file));
  }

  addKept(files: readonly KeptFile[]): void {
    if (files.length > 0) this.save({ kept: joinKept(this.kept, files) }).catch(this.parts.records.warn);
  }

  /** Checks the disk, and hides the files of `kept` that the user has moved or deleted. */
  async checkKept(): Promise<void> {
    const stored = this.#storedKept;
    if (stored.length === 0) return;
    const found = await keptList(stored, []);
    const before = this.kept;
    this.#absent = new Set(stored.filter((file) => !found.includes(file)));
    if (!isDeepStrictEqual(before, this.kept)) for (const { sha1 } of this.contents) this.parts.contents.tell(sha1);
  }

  /** A followed path stores a list of its own, which counts while the entry has none. */
  get #storedKept(): readonly KeptFile[] {
    return this.saved?.kept ?? this.source?.state.kept ?? [];
  }

  /** See `EntryRecords.save`. */
  save(fields: EntryRecord, isDurable?: boolean): Promise<void> {
    return this.parts.records.save(this, fields, isDurable);
  }

  async saveSource(isDurable: boolean): Promise<void> {
    const { source, isPaused } = this.loop;
    const key = this.place && source?.requests?.length ? source.state.key : null;
    const added = key === null ? [] : source!.requests!.splice(0).map((request) => [request, key]);
    const requests = added.length > 0 && { requests: { ...this.saved?.requests, ...Object.fromEntries(added) } };
    const saved = this.save({ source: source && { ...source.saved, isPaused }, ...requests }, isDurable || !!requests);
    await (isDurable ? saved : saved.catch(this.parts.records.warn));
  }

  /** Call this after the scope has closed. */
  async close(): Promise<void> {
    await this.#loop?.close();
  }
}

/** The entry of a path. Its commands run in its loop, and `VersionedPath` describes them. */
export class PlacedEntry extends Entry {
  readonly #place: Place;
  #versions: VersionedPath | undefined;

  constructor(id: string, place: Place, parts: EntryParts) {
    super(id, parts);
    this.#place = place;
  }

  override get place(): Place {
    return this.#place;
  }

  override get path(): string {
    return pathOfPlace(this.#place);
  }

  /** Only the loop may call those of its methods that change something. */
  get versions(): VersionedPath {
    this.#versions ??= new VersionedPath(this, this.parts);
    return this.#versions;
  }

  get present(): string | undefined {
    return this.#versions?.present;
  }

  override get next(): string | undefined {
    return this.#versions?.next;
  }

  /** What the update under way does with the user's files. */
  get nextPolicy(): FilePolicy | undefined {
    return this.#versions?.nextPolicy;
  }

  updateOf(content: PeerContent): UpdateStatus | undefined {
    return this.#versions?.updateOf(content);
  }

  record(): Promise<PlacedRecord | undefined> {
    return this.versions.record();
  }

  update(wanted: WantedContent, options?: UpdateOptions): Promise<PeerContent> {
    return this.loop.run(() => this.versions.update(wanted, options));
  }

  cancel(drops?: Dropped): Promise<void> {
    return this.loop.run(() => this.versions.cancel(drops));
  }

  revert(): Promise<PeerContent> {
    return this.loop.run(() => this.versions.revert());
  }

  deleteVersions(): Promise<void> {
    return this.loop.run(() => this.versions.deleteVersions());
  }

  /** Waits for a switch under way, and for the tidying up after it. Staged files stay for the next run. */
  override async close(): Promise<void> {
    await super.close();
    await this.#versions?.endStage();
    await super.close();
  }
}

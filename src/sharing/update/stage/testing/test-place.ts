import { join } from 'node:path';
import { formatInfoHash } from '../../../../bittorrent/info-hash.ts';
import { Bitfield } from '../../../../peer/base/bitfield.ts';
import { type TestEntry, type TestTree, testManifest } from '../../../../peer/base/manifest/testing/test-manifest.ts';
import type { Place } from '../../../../peer/disk/place.ts';
import { markIn } from '../../../../peer/store/base/file-stamp.ts';
import { readMetainfo } from '../../../../peer/store/base/local-metainfo.ts';
import { FILES_PER_ROW } from '../../../../peer/store/database/database-format.ts';
import type { PackedEntries } from '../../../../peer/store/database/file-entries.ts';
import type { LiveRecord, NewRecord } from '../../../../peer/store/database/version-records.ts';
import { temporaryFolder } from '../../../../runtime/testing/storage-faults.ts';
import type { KeptFile } from '../../work-folders/kept-files.ts';
import type { HandOver } from '../hand-over.ts';
import { LockedPlace } from '../locked-place.ts';
import type { UpdateCalls, UpdateStyle } from '../staged-update.ts';
import { FOLDER, type TreeTexts } from './random-trees.ts';

export const PIECE_LENGTH = 16_384;

export function versionOf(entries: TreeTexts): TestTree {
  const entryOf = (text: string): TestEntry =>
    text === FOLDER ? { isFolder: true } : text.startsWith('-> ') ? { target: text.slice(3) } : text;
  const given = Object.fromEntries([...entries].map(([path, text]) => [path, entryOf(text)]));
  return testManifest(given, { name: 'lesson', pieceLength: PIECE_LENGTH });
}

/** With the entries of its files by index, as releases up to 0.4.0 take them. */
type TestRecord = Omit<LiveRecord, 'lists'> & {
  readonly stamps: readonly (string | undefined)[];
  readonly made: readonly (string | undefined)[];
  readonly madeFolder: string | undefined;
};

/** Does with a real folder what a peer does, without its network, threads and database. */
export class TestPlace {
  readonly place: Place;
  readonly top: string;
  /** Everything that was reported. */
  readonly kept: KeptFile[] = [];
  /** The pieces that the last update has hashed on the disk, and those that it has fetched. */
  work = { hashed: 0, fetched: 0 };
  style: UpdateStyle = {};
  /** The files of the next version that `--files` leaves out. */
  unwanted: LiveRecord['unwanted'];
  beforeSwitch = () => {};
  /** What the database would have. */
  record: TestRecord;
  /** If defined, updates trust the record of all files but those at these paths. */
  suspects: string[] | undefined;
  /** That of an earlier release may take its place. */
  Locked = LockedPlace;
  readonly #calls: () => UpdateCalls;

  /** It begins with a version of which nothing is on the disk. */
  constructor(calls: () => UpdateCalls, savedAs = 'lesson') {
    this.place = { folder: temporaryFolder(), savedAs };
    this.top = join(this.place.folder, savedAs);
    this.#calls = calls;
    const { metainfo, info } = testManifest({ nothing: 'x' }, { name: 'lesson' });
    const unknown = { manifest: undefined, manifestHash: undefined, version: undefined, unwanted: undefined };
    const files = { pieceOffsets: [], stamps: [], made: [], madeFolder: undefined, isApplied: false };
    this.record = { sha1: formatInfoHash(info.infoHash), metainfo, renamed: new Map(), ...unknown, ...files };
  }

  /** Takes the files that are there for a download of this version, of which this peer has created nothing. */
  found({ info, metainfo, manifest }: TestTree): void {
    this.record = { ...this.record, sha1: formatInfoHash(info.infoHash), metainfo, manifest: manifest.bytes };
  }

  /** @param manifest null for none */
  update({ info, metainfo, data, ...tree }: TestTree, manifest: Uint8Array | null = tree.manifest.bytes) {
    return this.#locked(async (locked) => {
      const next = { sha1: formatInfoHash(info.infoHash), metainfo, manifest: undefined, unwanted: this.unwanted };
      const opened = await locked.open(this.liveRecord(), { ...next, ...this.style });
      if (manifest) locked.saveManifest(manifest);
      const have = Bitfield.fromWire(opened.have, info.pieceCount);
      const unverified = Bitfield.fromWire(opened.unverified, info.pieceCount);
      const spared = new Set(this.style.onEdit === 'keep' ? locked.userModified().pieces : []);
      this.work = { hashed: unverified.count, fetched: 0 };
      for (let pieces = [...Bitfield.full(info.pieceCount)].filter((piece) => !have.has(piece)); ;) {
        for (const piece of pieces) {
          if (unverified.has(piece) && locked.check(piece)) continue;
          if (spared.delete(piece)) continue;
          this.work.fetched++;
          await locked.write(piece, data.subarray(piece * info.pieceLength, (piece + 1) * info.pieceLength));
        }
        this.beforeSwitch();
        const finished = await locked.finish(undefined);
        if (!('lost' in finished)) return this.#take(locked, finished);
        pieces = finished.lost;
      }
    });
  }

  /** Fetches a version, or some of its pieces. It is overtaken before its switch. */
  stage(
    { info, metainfo, data }: TestTree,
    pieces: Iterable<number> = Bitfield.full(info.pieceCount),
    inspect = (_: LockedPlace) => {},
  ): Promise<void> {
    return this.#locked(async (locked) => {
      await locked.open(this.liveRecord(), {
        sha1: formatInfoHash(info.infoHash),
        metainfo,
        manifest: undefined,
        unwanted: undefined,
      });
      inspect(locked);
      for (const piece of pieces)
        await locked.write(piece, data.subarray(piece * info.pieceLength, (piece + 1) * info.pieceLength));
    });
  }

  revert() {
    return this.#locked(async (locked) => {
      await locked.previous();
      return this.#take(locked, await locked.revert(this.liveRecord()));
    });
  }

  /** What a peer does when it starts. */
  recover(): Promise<void> {
    return this.#locked(async () => {});
  }

  async #locked<Result>(act: (locked: LockedPlace) => Promise<Result>): Promise<Result> {
    const locked = new this.Locked(this.place, this.#calls());
    let isDone = false;
    try {
      const recovered = await locked.recover();
      if (recovered) this.#take(locked, recovered);
      const result = await act(locked);
      isDone = recovered === undefined && result !== undefined;
      return result;
    } finally {
      await locked.unlock(isDone ? 'staged' : 'nothing');
    }
  }

  liveRecord(): LiveRecord {
    const { stamps, made, madeFolder, metainfo } = this.record;
    const lists = {
      stamps: packed(stamps.map((changed) => changed && `0 ${changed}`)),
      made: packed(made, madeFolder),
    };
    const paths = Array.from(readMetainfo(metainfo).info.files, ({ path }) => path.slice(1).join('/'));
    const isSuspect = (index: number) => this.suspects!.includes(paths[index]) || markIn(stamps[index]) !== undefined;
    return { ...this.record, lists, suspects: this.suspects && [...paths.keys()].filter(isSuspect) };
  }

  #entriesOf({ sha1, runs, files }: NewRecord): Partial<TestRecord> & Pick<TestRecord, 'stamps' | 'made'> {
    // An earlier release has returned the lists themselves.
    if (!files) return {} as TestRecord;
    const next = (earlier: readonly (string | undefined)[], changed: readonly (string | undefined)[]) => {
      const entries = sha1 === this.record.sha1 ? [...earlier] : [];
      for (const { from, to, count } of sha1 === this.record.sha1 ? [] : runs) {
        for (let at = 0; at < count; at++) entries[to + at] = earlier[from + at];
      }
      for (const [at, index] of files.indexes.entries()) entries[index] = changed[at];
      return entries;
    };
    return { stamps: next(this.record.stamps, files.stamps), made: next(this.record.made, files.made) };
  }

  #take<Result extends HandOver>(locked: LockedPlace, handOver: Result): Result {
    const { record, kept } = handOver;
    this.record = {
      ...record,
      ...this.#entriesOf(record),
      isApplied: true,
      pieceOffsets: record.isProven ? record.pieceOffsets : [],
    };
    this.kept.push(...kept);
    locked.handedOver();
    return handOver;
  }
}

function packed(entries: readonly (string | undefined)[], folder?: string): PackedEntries {
  const rows = new Map([[-FILES_PER_ROW, JSON.stringify(new Array(FILES_PER_ROW).fill(folder, -1))]]);
  for (let first = 0; first < entries.length; first += FILES_PER_ROW) {
    rows.set(first, JSON.stringify(entries.slice(first, first + FILES_PER_ROW)));
  }
  const bytes = Buffer.from([...rows.values()].join(''));
  return { bytes, rows: Array.from(rows, ([first, text]) => [first, Buffer.byteLength(text)]), slots: undefined };
}

import { hash } from 'node:crypto';
import { join } from 'node:path';
import type { StatementSync } from 'node:sqlite';
import { PIECE_HASH_BYTES, type TorrentInfo } from '../../../src/bittorrent/metainfo.ts';
import { readMetainfo } from '../../../src/peer/store/base/local-metainfo.ts';
import { partName, partTag } from '../../../src/peer/store/base/part-names.ts';
import { DATA } from '../peer-process.ts';
import type { Inode } from '../world/inode.ts';
import type { Machine } from '../world/machine.ts';
import { Violation } from '../world/world.ts';

const ROWS = `SELECT sha1, folder, name, metainfo, json_group_array(offset) AS offsets
  FROM CHUNK LEFT JOIN CONTENT USING (sha1) LEFT JOIN SAVED USING (sha1) LEFT JOIN TORRENT USING (sha1) GROUP BY sha1`;

type Rows = { sha1: string; folder: string; name: string; metainfo: Uint8Array | null; offsets: string };

/**
 * Compares the rows of `CHUNK` with the bytes that the worst power cut would leave. It reads both without the store.
 */
export class ChunkCheck {
  /** Paths that the user has changed. The peer cannot know that immediately, so rows at or below them prove nothing. */
  readonly userModified = new Set<string>();
  /**
   * Removals with files that have not succeeded. They delete the files before the rows, so that they work on a full
   * disk. In between, a file is missing as if the user had deleted it.
   */
  unfinishedRemovals = 0;
  readonly #machine: Machine;
  readonly #infos = new Map<string, TorrentInfo>();
  /** The rows and the states of their files that were found true, so that they need no second hashing. */
  readonly #verified = new Set<string>();
  #query: StatementSync | undefined;

  constructor(machine: Machine) {
    this.#machine = machine;
  }

  /** @throws {Violation} */
  check(): void {
    const db = this.#machine.disk.find(`${DATA}/peer/peer.db`)?.database?.connection;
    if (!this.#query && db?.prepare("SELECT 1 FROM sqlite_schema WHERE name = 'TORRENT'").get()) {
      this.#query = db.prepare(ROWS);
    }
    for (const rows of (this.#query?.all() ?? []) as Rows[]) {
      const wrong = (JSON.parse(rows.offsets) as number[]).find((offset) => !this.#isTrue(rows, offset));
      if (wrong === undefined || this.#isSwitching()) continue;
      const row = `(${rows.sha1.slice(0, 8)}, ${wrong})`;
      throw new Violation('chunk-row', `${this.#machine.name} has the row ${row}, but its disk lacks that piece`);
    }
  }

  #isTrue({ sha1, folder, name, metainfo }: Rows, offset: number): boolean {
    if (!metainfo) return false;
    const { disk } = this.#machine;
    const info = this.#infos.get(sha1) ?? readMetainfo(metainfo).info;
    this.#infos.set(sha1, info);
    const end = Math.min(offset + info.pieceLength, info.size);
    const tag = partTag(info.files.withTop(name), sha1);
    const parts: { inode: Inode; start: number; length: number }[] = [];
    for (const [index, { kind, path, offset: start, length }] of [...info.files].entries()) {
      if (kind !== 'file' || Math.max(start, offset) >= Math.min(start + length, end)) continue;
      const names = [folder, name, ...path.slice(1)];
      if (this.userModified.has(join(folder, name)) || this.userModified.has(join(...names))) return true;
      const temporary = names.with(-1, partName(names.at(-1)!, tag, index));
      const inode = disk.find(temporary.join('/')) ?? disk.find(names.join('/'));
      if (!inode) return this.unfinishedRemovals > 0;
      parts.push({ inode, start, length });
    }
    const key = `${sha1} ${offset} ${parts.map(({ inode }) => inode.ctimeNs)}`;
    if (this.#verified.has(key)) return true;
    const piece = Buffer.alloc(end - offset);
    for (const { inode, start, length } of parts) {
      inode.durableBytes.subarray(Math.max(0, offset - start), length).copy(piece, Math.max(0, start - offset));
    }
    const at = (offset / info.pieceLength) * PIECE_HASH_BYTES;
    const isTrue = hash('sha1', piece, 'buffer').equals(info.pieceHashes.subarray(at, at + PIECE_HASH_BYTES));
    if (isTrue) this.#verified.add(key);
    return isTrue;
  }

  /** While the journal of a switch exists, it overrules the rows of the old version. */
  #isSwitching(): boolean {
    return this.#machine.disk.root.walk().some(([path]) => /\/journal-\w+\.json$/.test(path));
  }
}

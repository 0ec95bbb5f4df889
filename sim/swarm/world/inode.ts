import type { DatabaseSync } from 'node:sqlite';
import { Emitter } from '../../../src/runtime/emitter.ts';
import type { Random } from '../../../src/runtime/testing/random.ts';
import { isFiller, payloadFile } from './payload.ts';

/** A power cut keeps or loses each unsynced page on its own. */
const PAGE_BYTES = 4096;
const EMPTY_PAGE = Buffer.alloc(PAGE_BYTES);

export type InodeKind = 'file' | 'folder' | 'link';

/** A file, a folder or a symbolic link, under any number of names. */
export class Inode {
  readonly kind: InodeKind;
  readonly number: number;
  readonly birthNs: bigint;
  mtimeNs: bigint;
  ctimeNs: bigint;
  mode: number;
  links = 0;
  /** The bytes of a file, or the target of a link. Change them with `write` and `resize`. */
  bytes: Buffer = Buffer.alloc(0);
  /** Of a folder. */
  readonly entries = new Map<string, Inode>();
  /** Of a folder: what `fs.watch` reports. */
  readonly changes = new Emitter<{ readonly type: 'rename' | 'change'; readonly name: string }>();
  /** Its latest name. */
  place: { readonly folder: Inode; readonly name: string } | undefined;
  /** If SQLite has opened the file: its database, with a connection that keeps it in memory. */
  database: { readonly uri: string; readonly connection: DatabaseSync } | undefined;
  /** What the disk still has of the pages that were written since the last sync, by their offsets. */
  readonly #formerPages = new Map<number, Buffer>();

  constructor(kind: InodeKind, number: number, mode: number, nowNs: bigint) {
    this.kind = kind;
    this.number = number;
    this.mode = mode;
    this.birthNs = nowNs;
    this.mtimeNs = nowNs;
    this.ctimeNs = nowNs;
  }

  /** The bytes that are left after the worst power cut. */
  get durableBytes(): Buffer {
    if (this.#formerPages.size === 0) return this.bytes;
    const bytes = Buffer.from(this.bytes);
    for (const [offset, page] of this.#formerPages) page.copy(bytes, offset);
    return bytes;
  }

  resize(length: number): void {
    const payload = payloadFile();
    this.bytes = payload?.length === length ? payload : Buffer.concat([this.bytes], length);
  }

  write(offset: number, bytes: Uint8Array): void {
    const end = offset + bytes.length;
    const payload = payloadFile();
    if (payload && (bytes === payload || isFiller(bytes))) {
      if (end > this.bytes.length) this.bytes = payload.subarray(0, end);
      return;
    }
    if (end > this.bytes.length) this.resize(end);
    for (let at = offset - (offset % PAGE_BYTES); at < end; at += PAGE_BYTES) {
      if (this.#formerPages.has(at)) continue;
      const page = this.bytes.subarray(at, at + PAGE_BYTES);
      this.#formerPages.set(at, page.equals(EMPTY_PAGE) ? EMPTY_PAGE : Buffer.from(page));
    }
    this.bytes.set(bytes, offset);
  }

  sync(): void {
    this.#formerPages.clear();
  }

  cutPower(random: Random): void {
    for (const [offset, page] of this.#formerPages) if (random.chance(0.5)) page.copy(this.bytes, offset);
    this.sync();
    for (const entry of this.entries.values()) entry.cutPower(random);
  }

  /** Yields everything below this folder, with paths from there. */
  *walk(prefix = ''): Generator<[path: string, inode: Inode]> {
    for (const [name, entry] of this.entries) {
      yield [prefix + name, entry];
      yield* entry.walk(`${prefix}${name}/`);
    }
  }
}

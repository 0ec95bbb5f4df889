import { readdirSync, statSync } from 'node:fs';
import { join, relative } from 'node:path';
import type { TestContext } from 'node:test';
import { formatInfoHash } from '../../../bittorrent/info-hash.ts';
import { temporaryFolder } from '../../../runtime/testing/storage-faults.ts';
import { type TestEntry, type TestTree, testManifest } from '../../base/manifest/testing/test-manifest.ts';
import { stateTable } from '../../disk/state-table.ts';
import type { NotCopied } from '../../disk/tree/tree.ts';
import type { ContentToOpen, OpenContent } from '../messages/storage-messages.ts';
import { Storage } from '../storage.ts';
import { inProcessScope } from './in-process-machine.ts';
import { partPath } from './part-path.ts';
import { type TestLinks, withLinks } from './with-links.ts';

export const PIECE = 64 * 1024;

/** With `isShared`, the files are the user's, and all of them are hashed. */
type OpenOptions = Partial<ContentToOpen> & { readonly isShared?: boolean };

/** A download into a real folder through `Storage`, without a network or real threads. */
export class TestCopy {
  readonly tree: TestTree;
  readonly sha1: string;
  readonly folder: string;
  readonly dataFolder = temporaryFolder();
  readonly storage = new Storage(this.dataFolder, inProcessScope());
  /** What each `finish` that applied a manifest has reported. */
  readonly reports: (readonly NotCopied[])[] = [];
  /** How often the storage asked for a piece, as it does before it hashes one again. */
  questions = 0;
  #isOpen = false;

  /** @param links those that the torrent lists itself */
  constructor(
    t: TestContext,
    entries: Readonly<Record<string, TestEntry>>,
    folder = temporaryFolder(),
    links?: TestLinks,
  ) {
    const tree = testManifest(entries, { pieceLength: PIECE });
    this.tree = links ? withLinks(tree, links) : tree;
    this.sha1 = formatInfoHash(this.tree.info.infoHash);
    this.folder = folder;
    this.storage.listen({ has: () => ++this.questions > 0, applied: (_, notCopied) => this.reports.push(notCopied) });
    t.after(() => this.storage.close());
  }

  get pieces(): number[] {
    return Array.from({ length: this.tree.info.pieceCount }, (_, piece) => piece);
  }

  /** @param name inside the content's folder */
  path(name = ''): string {
    return join(this.folder, this.tree.info.name, name);
  }

  part(name = ''): string {
    return partPath(this.path(name), this.sha1);
  }

  /** Returns the paths of all files inside the content's folder. */
  files(): string[] {
    return readdirSync(this.path(), { recursive: true, withFileTypes: true })
      .filter((entry) => entry.isFile())
      .map((entry) => relative(this.path(), join(entry.parentPath, entry.name)))
      .sort();
  }

  /** Opens the content, after a clean stop if it is open, and hashes its unverified pieces. */
  async open({ isShared, ...options }: OpenOptions = {}): Promise<OpenContent> {
    const { sha1, folder, storage, tree } = this;
    await this.close();
    const share = isShared ? ({ purpose: 'share', hashed: { states: stateTable(0) } } as const) : undefined;
    const opened = await storage
      .of(sha1)
      .open({ sha1, folder, metainfo: tree.metainfo, ...share, ...options }, tree.info.pieceCount);
    this.#isOpen = true;
    for (const piece of opened.unverified) if (await storage.of(sha1).check(piece)) opened.have.add(piece);
    return opened;
  }

  async close(): Promise<void> {
    if (this.#isOpen) await this.storage.closeContent(this.sha1);
    this.#isOpen = false;
  }

  /** Opens the content, and checks that it can be downloaded. */
  async begin(options: OpenOptions = {}, overwrite = false): Promise<OpenContent> {
    const opened = await this.open(options);
    await this.storage.of(this.sha1).claim({ overwrite });
    return opened;
  }

  async giveManifest(manifest = this.tree.manifest): Promise<void> {
    await this.storage.of(this.sha1).saveManifest(manifest.bytes);
  }

  async put(pieces = this.pieces): Promise<void> {
    for (const piece of pieces) {
      const data = this.tree.data.subarray(piece * PIECE, (piece + 1) * PIECE);
      const bytes = new Uint8Array(new SharedArrayBuffer(data.length));
      bytes.set(data);
      await this.storage.of(this.sha1).write([{ piece, bytes }]);
    }
  }

  /** Writes the missing pieces and finishes. @returns the pieces that the store would hash again */
  async complete(): Promise<readonly number[]> {
    await this.put();
    return await this.storage.of(this.sha1).finish(true);
  }

  /** Reads all bytes as an upload does. */
  async read(): Promise<Buffer> {
    const into = new Uint8Array(new SharedArrayBuffer(this.tree.info.size));
    if (!this.storage.of(this.sha1).readCached(0, into)) await this.storage.of(this.sha1).read(0, into);
    return Buffer.from(into);
  }
}

export function modeOf(path: string): number {
  return statSync(path).mode & 0o7777;
}

/** Returns the disk space that a file takes. */
export function usedBytes(path: string): number {
  return statSync(path).blocks * 512;
}

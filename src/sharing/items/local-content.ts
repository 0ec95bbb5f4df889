import { join } from 'node:path';
import type { ContentFile } from '../../bittorrent/files/file-table.ts';
import { formatEndpoint } from '../../bittorrent/magnet.ts';
import { fileFilter } from '../../peer/base/file-filter.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { ReadableFile } from '../../peer/disk/user-file.ts';
import { renamedFiles } from '../../peer/store/base/renamed-files.ts';
import { streamContent } from '../../peer/swarm/content-stream.ts';
import type { Download } from '../../peer/swarm/download.ts';
import type { ContentStatus } from '../base/peer-control.ts';
import { PeerError } from '../base/peer-error.ts';
import type { Entry } from '../entries/entry.ts';
import { changedChoice } from './files/file-choice.ts';
import { bytesOfFile, type FilesPage, fileViews } from './files/file-views.ts';
import type { ItemFiles } from './files/item-files.ts';
import { mapPieces } from './files/piece-states.ts';
import { type ServedContent, servedContent } from './files/served-content.ts';
import { type Activity, activityOf, type ConnectedPeer, connectedPeers } from './status/content-status.ts';

/** A file or folder whose name the disk cannot store. `from` is its path in the torrent, with slashes. */
export interface RenamedPath {
  readonly from: string;
  readonly path: string;
}

/** Something to report to the user about one content. */
export type ContentNotice =
  /** A tracker refused the content, or must not be asked. */
  | { readonly type: 'refused'; readonly message: string }
  /** The peer at HOST:PORT sent wrong pieces, which are downloaded again. */
  | { readonly type: 'fault'; readonly peer: string; readonly pieces: number; readonly isBanned: boolean }
  /** Names that the disk cannot store were changed. */
  | { readonly type: 'renamed'; readonly files: readonly RenamedPath[] }
  /** A web seed fails, lacks these files, or has another version of them. Or the `xs=` of a magnet link fails. */
  | { readonly type: 'web seed'; readonly url: string; readonly message: string; readonly files: readonly string[] };

/**
 * The details of one content of a peer in this process, as plain data. Methods about pieces and files throw {PeerError} NOT_NOW until
 * the metadata is known.
 */
export class LocalContent {
  readonly #content: PeerContent;
  readonly #entry: Entry | undefined;
  readonly #isThere: () => boolean;
  readonly #statusOf: (content: PeerContent) => ContentStatus;

  constructor(
    content: PeerContent,
    entry: Entry | undefined,
    isThere: () => boolean,
    statusOf: (content: PeerContent) => ContentStatus,
  ) {
    this.#statusOf = statusOf;
    this.#content = content;
    this.#entry = entry;
    this.#isThere = isThere;
  }

  get isRemoved(): boolean {
    return !this.#isThere();
  }

  get status(): ContentStatus {
    return this.#statusOf(this.#content);
  }

  get activity(): Activity {
    return activityOf(this.#content);
  }

  get peers(): ConnectedPeer[] {
    return connectedPeers(this.#content);
  }

  /** Undefined until the metadata is known. */
  get layout(): { readonly pieceLength: number; readonly pieceCount: number } | undefined {
    const info = this.#content.download?.info;
    return info && { pieceLength: info.pieceLength, pieceCount: info.pieceCount };
  }

  /** Its name in the torrent, and whether it is a folder. Undefined until the metadata is known. */
  get naming(): { readonly name: string; readonly isFolder: boolean } | undefined {
    const info = this.#content.download?.info;
    return info && { name: info.name, isFolder: info.isFolder };
  }

  /** Its files for a web server. Undefined unless all of them are complete and being shared. */
  get served(): ServedContent | undefined {
    const { download, state, wanted } = this.#content;
    const isWhole = state === 'seeding' && download !== undefined && download.have.count === download.info.pieceCount;
    return isWhole && wanted.metainfo ? servedContent(download, wanted.metainfo) : undefined;
  }

  /** Empty until the metadata is known. */
  get renamed(): RenamedPath[] {
    const { download, folder } = this.#content;
    const files = download ? renamedFiles(download) : [];
    return files.map(({ torrentPath, path }) => ({ from: torrentPath.join('/'), path: join(folder, ...path) }));
  }

  /** Calls the listener with later notices, and with the problems of web seeds so far. */
  onNotice(listener: (notice: ContentNotice) => void): void {
    const content = this.#content;
    let areNamesTold = false;
    const tellRenamed = () => {
      if (areNamesTold || !content.download) return;
      areNamesTold = true;
      const files = this.renamed;
      if (files.length > 0) listener({ type: 'renamed', files });
    };
    content.on((event) => {
      tellRenamed();
      if (event.type === 'refused' || event.type === 'web seed') listener(event);
      if (event.type === 'fault') listener({ ...event, peer: formatEndpoint(event.peer) });
    });
    tellRenamed();
    for (const problem of content.webProblems) listener({ type: 'web seed', ...problem });
  }

  /** Returns one bit per piece that the peer has, starting with the highest bit of the first byte. */
  pieces(): { pieceLength: number; pieceCount: number; have: Uint8Array } {
    const { info, have } = this.#download;
    return { pieceLength: info.pieceLength, pieceCount: info.pieceCount, have: have.bytes.slice() };
  }

  /** Writes the state of each piece into `map`; see `PIECE_HERE`. */
  mapPieces(map: Uint8Array): void {
    mapPieces(this.#download, map);
  }

  torrent(): Uint8Array {
    if (this.#content.sent) throw new PeerError('PRIVATE', 'a content that was sent privately has no torrent file');
    const { metainfo } = this.#content.wanted;
    if (metainfo === undefined) throw notNow();
    return Uint8Array.from(metainfo);
  }

  /** Counts only whole pieces; see `itemFiles`. */
  files(): FilesPage {
    return fileViews(this.#download, 0, Number.POSITIVE_INFINITY);
  }

  /** Returns its files with the user's edits. Most commands never ask for them. */
  async itemFiles(): Promise<ItemFiles> {
    const download = this.#download;
    const { ItemFiles } = await import('./files/item-files.ts');
    return new ItemFiles(this.#content, download, this.#entry);
  }

  /** @throws as `changedChoice`; {@link StoreError} */
  async choose(paths: readonly string[], isWanted: boolean): Promise<void> {
    const { info, unwanted } = this.#download;
    await this.#content.choose(changedChoice(info, unwanted, paths, isWanted));
  }

  /** Adds the files that match one of the patterns to the wanted ones. @throws {StoreError} */
  async alsoWant(patterns: readonly string[]): Promise<void> {
    const paths = this.#matching(patterns).map(({ path }) => path.join('/'));
    await this.choose(paths, true);
  }

  /** Returns the patterns that match none of its files. */
  unmatched(patterns: readonly string[]): string[] {
    return patterns.filter((pattern) => this.#matching([pattern]).length === 0);
  }

  /** Hashes the files again, and resolves when that is over. @throws {PeerError} NOT_NOW, immediately */
  recheck(): Promise<void> {
    const { download, state } = this.#content;
    if (download && state !== 'checking') return this.#content.recheck();
    throw new PeerError('NOT_NOW', 'this content cannot be checked now; see its state');
  }

  /**
   * Returns the verified bytes of a file. Missing parts are downloaded first, and reading throws as `streamContent`.
   * @param path with slashes
   * @throws {PeerError} NOT_FOUND; NOT_NOW if the missing parts will not arrive
   */
  file(path: string): ReadableFile {
    const { download, state } = this.#content;
    const index = download?.info.files.indexOf(path);
    if (!download || index === undefined)
      throw new PeerError('NOT_FOUND', `this content has no file ${JSON.stringify(path)}`);
    const offset = download.info.files.offsetOf(index);
    const length = download.info.files.lengthOf(index);
    const mayWait = state === 'downloading' && !download.unwanted.has(index);
    if (!mayWait && bytesOfFile(download, index) < length) {
      throw new PeerError('NOT_NOW', 'this file is incomplete and is not being downloaded; resume or choose it');
    }
    return {
      tag: `${download.sha1}-${index}`,
      size: length,
      read: (start, end, signal) => streamContent(download, offset + start, offset + end, signal),
    };
  }

  #matching(patterns: readonly string[]): ContentFile[] {
    const matches = fileFilter(patterns);
    const { files } = this.#download.info;
    return files
      .stored()
      .filter((index) => matches(files.at(index), index, files))
      .map((index) => files.at(index))
      .toArray();
  }

  get #download(): Download {
    const { download } = this.#content;
    if (!download) throw notNow();
    return download;
  }
}

function notNow(): PeerError {
  return new PeerError('NOT_NOW', 'the pieces are not known yet; the peer is still looking for the metadata');
}

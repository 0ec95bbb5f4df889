// Where a release goes. Its place is the feed's folder. If another release or a different file has its name there, it gets a
// subfolder that is named after its sha1.

import type { Stats } from 'node:fs';
import { lstat, rmdir } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { foldCase } from '../../bittorrent/torrent-paths.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import { removeFile } from '../../runtime/files/remove-file.ts';
import { KeyedQueue } from '../../runtime/queue.ts';
import { PeerError } from '../base/peer-error.ts';
import type { FeedParts } from './feed-parts.ts';

/** As many as `list` shows. */
const SUBFOLDER_DIGITS = 10;
const IN_THE_WAY = new Set(['FILE_EXISTS', 'FOLDER_EXISTS']);

export class Placement {
  readonly #parts: FeedParts;
  readonly #names = new KeyedQueue<string>();
  readonly #moves = new KeyedQueue<string>();

  constructor(parts: FeedParts) {
    this.#parts = parts;
  }

  /** See `AddOptions.mayJoin`. */
  readonly mayJoin = (other: string): boolean => !this.#parts.entries.drives(other);

  /** Lets releases of one name take turns, so that the one whose data is there gets the name. */
  inTurn<Result>(name: string, work: () => Promise<Result>): Promise<Result> {
    return this.#names.run(foldCase(name), work);
  }

  /** Chooses the folder of a new download. @throws {PeerError} FOLDER_EXISTS */
  async folderFor({ metainfo, name }: WantedContent, sha1: string, folder: string): Promise<string> {
    // The name in a magnet link proves nothing. The store numbers the true one if another content has it.
    if (!metainfo) return folder;
    const savedAs = visibleName(name!);
    const wasMoved = await statsOf(join(subfoldersOf(folder, sha1)[0], savedAs));
    if (wasMoved) return await this.#subfolder(folder, sha1);
    if (!this.#hasContent(folder, savedAs)) return folder;
    const { manager, scope } = this.#parts;
    const hasSameFiles = await manager.canCrossSeed(metainfo, { folder, savedAs }, this.mayJoin, scope);
    return hasSameFiles ? folder : await this.#subfolder(folder, sha1);
  }

  /** Returns whether the store has refused to overwrite something in the feed's folder. */
  isBlocked(content: PeerContent | undefined, folder: string): boolean {
    return content?.folder === folder && IN_THE_WAY.has(content.reasonCode ?? '');
  }

  /** Starts a blocked download again in its subfolder. @throws {PeerError} FOLDER_EXISTS; {@link StoreError} */
  stepAside(sha1: string, folder: string): Promise<void> {
    const { contents } = this.#parts;
    return this.#moves.run(sha1, async () => {
      if (!this.isBlocked(contents.get(sha1), folder)) return;
      const unfinished = await this.#parts.unfinishedFiles(sha1);
      await contents.resume(sha1, { folder: await this.#subfolder(folder, sha1) });
      for (const path of unfinished) removeFile(path);
    });
  }

  /** Deletes the subfolder of a removed release, if it is empty. */
  async tidy(content: PeerContent, folder: string): Promise<void> {
    if (!subfoldersOf(folder, content.sha1).includes(content.folder)) return;
    // It fails if files have stayed, and those are reported.
    await rmdir(content.folder).catch(() => {});
  }

  /** A feed can name a torrent after the sha1 of another one, and must not write into that or through a link. */
  async #subfolder(folder: string, sha1: string): Promise<string> {
    for (const path of subfoldersOf(folder, sha1)) {
      const stats = await statsOf(path);
      if (stats?.isDirectory() !== false && !this.#hasContent(folder, basename(path))) return path;
    }
    throw new PeerError('FOLDER_EXISTS', `its name is taken in ${folder}, and so is ${sha1}; move one of them away`);
  }

  #hasContent(folder: string, savedAs: string): boolean {
    const { entries } = this.#parts;
    const entry = entries.at({ folder, savedAs });
    const hasContent = entry.contents.length > 0;
    entries.endIfEmpty(entry);
    return hasContent;
  }
}

function subfoldersOf(folder: string, sha1: string): string[] {
  return [join(folder, sha1.slice(0, SUBFOLDER_DIGITS)), join(folder, sha1)];
}

function statsOf(path: string): Promise<Stats | undefined> {
  return lstat(path).catch(() => undefined);
}

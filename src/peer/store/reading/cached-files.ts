import { fileSpans } from '../../../bittorrent/content-layout.ts';
import { SYSTEM_CLOCK } from '../../../runtime/clock.ts';
import type { FileRange } from '../../base/transport/peer-transport.ts';
import { DiskFiles } from '../../disk/disk-files.ts';
import type * as CachedRead from '../../disk/linux-cached-read.ts';
import { mustCloseAfterReading } from '../../disk/open-files.ts';
import { readContent } from '../base/content-reader.ts';
import { PartNames } from '../base/part-names.ts';
import { SealedFiles, type SealOf } from '../base/sealed-files.ts';
import { unlessFileError } from '../base/unless-file-error.ts';
import type { ContentLocation } from '../messages/storage-messages.ts';

let calls: typeof CachedRead | undefined;
let loading: Promise<void> | undefined;

/**
 * The reading thread handles contents with more files than this, because opening and checking many files takes time.
 */
export const MAX_CACHED_FILES = 100;

/**
 * Reads a content's files on the calling thread as far as they are in the page cache, which costs less than asking
 * another thread. Never waits for a disk. Linux only.
 */
export class CachedFiles {
  readonly #disk: DiskFiles;
  /** The same files, checked for changes. */
  readonly #files: SealedFiles;

  /** True once the native calls are loaded. */
  static get isReady(): boolean {
    return calls !== undefined;
  }

  /** Loads the native calls, which only uploads need. Does nothing on systems without them. */
  static makeReady(): Promise<void> {
    loading ??= import('../../disk/linux-cached-read.ts').then(
      (loaded) => {
        calls = loaded;
      },
      () => {},
    );
    return loading;
  }

  /** @returns undefined if the content has too many files, they may not stay open, or its folder does not exist */
  static open(content: ContentLocation, sealOf: SealOf, now = SYSTEM_CLOCK.now): CachedFiles | undefined {
    const { sha1, folder, info, follows, copies, parts } = content;
    const { files } = info;
    if (files.length > MAX_CACHED_FILES || mustCloseAfterReading(folder, files.top)) return undefined;
    const read = (fd: number, into: Uint8Array, offset: number) => calls!.readCached(fd, into, offset);
    const disk = unlessFileError(
      () => new DiskFiles({ folder, follows, copies, readOnly: true, calls: { read }, now }),
    );
    return disk && new CachedFiles(disk, new SealedFiles(files, disk, new PartNames(files, sha1, parts), sealOf, now));
  }

  private constructor(disk: DiskFiles, files: SealedFiles) {
    this.#disk = disk;
    this.#files = files;
  }

  /**
   * @returns false if some of the bytes are not cached or cannot be read; a read from the disk then reports the reason
   */
  read(offset: number, into: Uint8Array): boolean {
    if (!calls) return false;
    const isRead = unlessFileError(() => {
      readContent(this.#files.all, this.#files, offset, into);
      return true;
    });
    return isRead ?? false;
  }

  /**
   * Locates bytes that will be sent directly from their file. The descriptor is valid until the next call.
   * @returns undefined if the bytes span several files, or if `read` would return false
   */
  range(offset: number, length: number): FileRange | undefined {
    const [span, ...others] = fileSpans(this.#files.all, offset, offset + length);
    if (!calls || !span || others.length > 0) return undefined;
    if (!this.#files.all.isStored(span.file)) return undefined;
    const file = unlessFileError(() => this.#files.use(span.file, (path) => this.#disk.descriptor(path)));
    if (file === undefined || !calls.isCached(file, span.offset, length)) return undefined;
    return { file, offset: span.offset, length };
  }

  /** Returns whether a file with some of these bytes is no longer as it was sealed. */
  hasChanged(offset: number, length: number): boolean {
    const indexes = fileSpans(this.#files.all, offset, offset + length).map(({ file }) => file);
    return unlessFileError(() => this.#files.changed(indexes).size > 0) ?? false;
  }

  close(): void {
    this.#files.close();
  }
}

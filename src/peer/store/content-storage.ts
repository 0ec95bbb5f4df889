import type { Bitfield } from '../base/bitfield.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import type { ArrivedPiece, ClaimChoices, ClaimedFiles, ContentToOpen, OpenContent } from './storage-messages.ts';

/**
 * What a download does with its files, wherever they are: in their place (`PlacedContents`), or in the work folder of
 * an update (`StagedContent`). Every method throws `StoreError` with the code of the original error.
 */
export interface ContentCalls {
  /** Opens a content, and adds it if it is new. `pieceCount` must match its metainfo. */
  open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent>;

  /** Returns the stored manifest of a content, which need not be open; undefined if it has none. */
  manifestBytes(sha1: string): Promise<Uint8Array | undefined>;

  /**
   * Checks a manifest against the torrent of an open content, and stores it durably in place of the former one.
   * @returns its hash
   * @throws {StoreError} with a `ManifestErrorCode` if it is refused; the former one then stays
   */
  saveManifest(sha1: string, bytes: Uint8Array): Promise<string>;

  /**
   * Records which files the user does not want, by their indexes. Call `claim` before downloading more files than
   * before.
   */
  choose(sha1: string, unwanted: Bitfield): Promise<void>;

  /**
   * Checks that none of the user's files are in the way. Call it before the download starts. If the wanted files do not
   * fit on their disk, this or the next `put` fails with DISK_FULL.
   */
  claim(sha1: string, choices?: ClaimChoices): Promise<ClaimedFiles>;

  /**
   * Verifies pieces, and writes the right ones. If one fails, all do. Putting one of the others again does no harm.
   * @param pieces their bytes must not change until the promise settles
   * @param isReadSoon false if no peer and no reader is likely to want them soon
   * @returns for each piece whether its hash matches
   */
  put(sha1: string, pieces: readonly ArrivedPiece[], isReadSoon?: boolean): Promise<boolean[]>;

  /** Hashes a chunk on the disk. @returns true if it is correct and its files are not too long */
  check(sha1: string, piece: number): Promise<boolean>;

  /**
   * Marks all chunks as doubtful. The caller must stop sending them as soon as this resolves, and then check each one.
   */
  doubtAll(sha1: string): Promise<void>;

  /**
   * Finishes a complete content: creates its empty files, gives all files their names, applies the manifest, and makes
   * everything durable.
   * @param looksForChanges whether to look for files that another program changed since their chunks were verified
   * @returns the chunks of such files, which are now doubtful and must not be sent; if there are none, the content is
   * complete
   */
  finish(sha1: string, looksForChanges: boolean): Promise<readonly number[]>;

  /**
   * Fills `into`, in shared memory, with the content's bytes from `offset`, if they are all in the page cache.
   * @returns false if not; call `read` then
   */
  readCached(sha1: string, offset: number, into: Uint8Array): boolean;

  /**
   * Locates cached bytes of the content that can be sent directly from their file. The descriptor is valid until the
   * next call.
   * @returns undefined if that is not possible; call `readCached` then
   */
  cachedRange(sha1: string, offset: number, length: number): FileRange | undefined;

  /**
   * Fills `into`, in shared memory, with the content's bytes from `offset`. If a sealed file has changed, it hashes the
   * pieces first, and fails with CHANGED or MISSING only if they are wrong.
   */
  read(sha1: string, offset: number, into: Uint8Array): Promise<void>;
}

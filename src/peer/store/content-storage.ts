import type { Bitfield } from '../base/bitfield.ts';
import type { FileRange } from '../base/transport/peer-transport.ts';
import type { Place } from '../disk/place.ts';
import type {
  ArrivedPiece,
  ClaimChoices,
  ClaimedFiles,
  ContentToOpen,
  OpenContent,
} from './messages/storage-messages.ts';
import type { ExternalBytes } from './reuse/earlier-versions.ts';

/**
 * The pieces of one content: all that a download knows of where they are kept. `Storage.of` returns it. `PlacedContent`
 * keeps them in the content's own files, and a higher layer may supply an `ExternalStorage`.
 *
 * An implementation must guarantee:
 *
 * - **Only a hash makes a piece count.** A piece is in `have`, or reported right, only if its bytes matched the torrent.
 * - **A crash may lose pieces, but never invents one.** After a crash or a power cut, `open` returns in `have` only pieces
 *   whose bytes are on the disk. Any other that may be there is unverified.
 * - **A written piece can be read** as soon as `write` has resolved.
 * - **The user's bytes are never lost.** Only `ClaimChoices.overwrite` allows replacing a file of the user.
 * - **`finish` is durable.** Once it resolves to no pieces, all wanted files are in their place, and survive a power cut.
 * - **The calling thread never waits for a disk,** and the bytes of a piece are not copied on it.
 * - **Every error is a `StoreError`** with the code of the original error. Its `pieces` no longer count.
 *
 * The caller opens, checks the unverified pieces, claims, writes and finishes, in this order, and may then begin again
 * with any step but the first. It may have many writes, checks and reads under way.
 */
export interface ContentStorage {
  /** Opens a content, and adds it if it is new. `pieceCount` must match its metainfo. */
  open(wanted: ContentToOpen, pieceCount: number): Promise<OpenContent>;

  /** Returns the stored manifest of a content, which need not be open; undefined if it has none. */
  manifestBytes(): Promise<Uint8Array | undefined>;

  /**
   * Checks a manifest against the torrent of an open content, and stores it durably in place of the former one.
   * @returns its hash
   * @throws {StoreError} with a `ManifestErrorCode` if it is refused; the former one then stays
   */
  saveManifest(bytes: Uint8Array): Promise<string>;

  /**
   * Records which files the user does not want, by their indexes. Call `claim` before downloading more files than
   * before.
   */
  choose(unwanted: Bitfield): Promise<void>;

  /**
   * Checks that none of the user's files are in the way. Call it before the download starts. If the wanted files do not
   * fit on their disk, this or the next `write` fails with DISK_FULL.
   */
  claim(choices?: ClaimChoices): Promise<ClaimedFiles>;

  /**
   * Verifies pieces, and writes the right ones. If one fails, all do. Writing one of the others again does no harm.
   * @param pieces their bytes must not change until the promise settles
   * @param isReadSoon false if no peer and no reader is likely to want them soon
   * @returns for each piece whether its hash matches
   */
  write(pieces: readonly ArrivedPiece[], isReadSoon?: boolean): Promise<boolean[]>;

  /** Hashes a piece on the disk. @returns true if it is correct and its files are not too long */
  check(piece: number): Promise<boolean>;

  /**
   * Marks all pieces as unverified. The caller must stop sending them as soon as this resolves, and then check each one.
   */
  markAllUnverified(): Promise<void>;

  /**
   * Finishes a complete content: creates its empty files, gives all files their names, applies the manifest, and makes
   * everything durable.
   * @param checksForChanges whether to look for files that another program changed since their pieces were verified
   * @returns the pieces of such files, which are now unverified and must not be sent; if there are none, the content is
   * complete
   */
  finish(checksForChanges: boolean): Promise<readonly number[]>;

  /**
   * Fills `into`, in shared memory, with the content's bytes from `offset`, if they are all in the page cache.
   * @returns false if not; call `read` then
   */
  readCached(offset: number, into: Uint8Array): boolean;

  /**
   * Locates cached bytes of the content that can be sent directly from their file. The descriptor is valid until the
   * next call.
   * @returns undefined if that is not possible; call `readCached` then
   */
  cachedRange(offset: number, length: number): FileRange | undefined;

  /**
   * Fills `into`, in shared memory, with the content's bytes from `offset`. If a sealed file has changed, it hashes the
   * pieces first, and fails with CHANGED or MISSING only if they are wrong.
   */
  read(offset: number, into: Uint8Array): Promise<void>;
}

/**
 * Keeps a content outside its place, while `peer.db` has only the content that it will replace. `finish` switches the
 * two, and ends with `PlacedContent.takeOver`.
 */
export interface ExternalStorage extends ContentStorage, ExternalBytes {
  /** True while `finish` puts the files in place. */
  readonly isSwitching: boolean;
}

/** How a higher layer plugs into the store; see `Storage.extend`. */
export interface StorageExtension {
  /** Chooses the storage of a content, for each call anew. @returns undefined for one in its place */
  storageOf(sha1: string): ExternalStorage | undefined;
  /**
   * Called before the store forgets a content behind a link whose files are to be deleted, which is left to this layer.
   * @param edited the files that must stay, by their paths in the torrent
   */
  keepEdits(place: Place, edited: readonly string[]): Promise<void>;
  /** Called first when the store closes. It may still use the store, and must not reject. */
  close(): Promise<void>;
}

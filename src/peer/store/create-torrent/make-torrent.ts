import { join } from 'node:path';
import type { ContentLayout } from '../../../bittorrent/content-layout.ts';
import { MAX_METAINFO_BYTES, type Sent } from '../../../bittorrent/metainfo.ts';
import { encodeMetainfo, infoEncoder, planContent } from '../../../bittorrent/metainfo-create.ts';
import { encodeManifest, type ManifestParts } from '../../base/manifest/encode-manifest.ts';
import { type Attributes, chunkScaleFor, ManifestError } from '../../base/manifest/manifest.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';
import { filesIn } from '../../disk/tree/packed-files.ts';
import { SHARE_LESS } from '../../disk/tree/source.ts';
import { collectGarbage, LONG_LIST } from '../collect-garbage.ts';
import { readMetainfo } from '../local-metainfo.ts';
import { listStates, type StateList } from '../ownership/state-list.ts';
import { type HashingOptions, hashContent } from './hash-content.ts';
import { type HashMemory, nothingRecalled } from './hash-memory.ts';
import { findSource, isStillAsFound, listTooLong, type ScanOptions, type Source, SourceError } from './source-files.ts';

/** The codes with which reading fails if a file is not as it was found. */
const CHANGES: ReadonlySet<string | undefined> = new Set(['CHANGED', 'MISSING', 'TOO_SHORT', 'NOT_A_FILE']);

export interface MakeTorrentOptions extends ScanOptions, HashingOptions {
  /** What `findSource` has just returned for this path. By default, the path is scanned. */
  readonly source?: Source | undefined;
  /** Is told `Source.secrets` before the hashing, if there are any. */
  readonly onSecrets?: ((paths: readonly string[]) => void) | undefined;
  /** Bytes. Default: depends on the total size. */
  readonly pieceLength?: number;
  /** Starts each file at a new piece, by means of pad files (BEP 47). */
  readonly padFiles?: boolean;
  readonly isPrivate?: boolean;
  /** Makes it a content that is sent to chosen machines. Receives the info dictionary as it would be without that. */
  readonly sent?: ((info: Uint8Array) => Sent) | undefined;
  /** Tiers of URLs (BEP 12). */
  readonly trackers?: readonly (readonly string[])[];
  readonly comment?: string;
  readonly createdBy?: string;
  /** Seconds since 1970. */
  readonly creationDate?: number;
  /** Saves hashing the files again that have not changed since the last torrent of this path. */
  readonly memory?: HashMemory | undefined;
}

export interface MadeTorrent extends Pick<Source, 'leftOut' | 'follows'> {
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** The bytes of its manifest, and their `manifestHash`. */
  readonly manifest: Uint8Array;
  readonly manifestHash: string;
  /** The folder that contains the file or folder; the `folder` for `DownloadManager.add`. */
  readonly folder: string;
  /** The states of its files before they were hashed. */
  readonly states: StateList;
  /** See `Source`. */
  readonly skipped: readonly string[];
}

/**
 * Creates the torrent and the manifest of a file or folder, and hashes it on several threads.
 * @throws {SourceError} {@link TorrentPathError} {@link ContentLayoutError} {@link StoreError} if the torrent cannot be created
 *   or a file cannot be read; CHANGED if a file was resized, added or deleted meanwhile
 */
export async function makeTorrent(path: string, options: MakeTorrentOptions = {}): Promise<MadeTorrent> {
  const made = await make(path, options);
  // The garbage would still be there when the store's threads build their own lists.
  if (made.states.ends.length >= LONG_LIST) await collectGarbage();
  return made;
}

async function make(path: string, options: MakeTorrentOptions): Promise<MadeTorrent> {
  const { pieceLength, padFiles = false, isPrivate = false, memory } = options;
  const source = options.source ?? (await findSource(path, options));
  const { folder, folders, links, skipped, leftOut, follows } = source;
  if (source.secrets.length > 0) options.onSecrets?.(source.secrets);
  const plan = { paths: LOCAL_PATHS, padFiles, ...(pieceLength === undefined ? {} : { pieceLength }) };
  const layout = planContent(source.name, filesIn(source.files), plan);
  const { attributes, states, unsettled } = byIndex(layout, source);
  const chunkScale = chunkScaleFor(layout.size);
  const whole = join(folder, source.name);
  const listed = { layout, chunkScale, states, unsettled };
  const recalled = (await memory?.recall(whole, listed)) ?? nothingRecalled(layout);
  const { hashes, known } = recalled;
  const encodeInfo = infoEncoder(layout);
  const encode = () => {
    const sent = options.sent?.(encodeInfo(hashes));
    return encodeMetainfo(encodeInfo(hashes, { isPrivate, sent }), options);
  };
  // The hashes do not change the length, so it is known before the long work.
  if (encode().length > MAX_METAINFO_BYTES) throw listTooLong(path);
  // Hashing allocates so little that the garbage of the plan would stay until the end.
  if (layout.files.length >= LONG_LIST && known.includes(0)) await collectGarbage();

  const place = { folder, follows, pieceLength: layout.pieceLength, chunkScale };
  const chunks = await hashContent(layout, place, recalled, options).catch((cause) => {
    throw CHANGES.has(cause.code) ? changedMeanwhile(path, cause) : cause;
  });
  if (known.includes(0)) {
    if (!(await isStillAsFound(source, options))) throw changedMeanwhile(path);
    await memory?.remember(whole, listed, hashes, chunks);
  }
  const metainfo = encode();
  const manifest = manifestOf(path, metainfo, { files: attributes, folders, links, chunkScale, chunks });
  return { metainfo, manifest, manifestHash: manifestHash(manifest), folder, states, skipped, leftOut, follows };
}

export function changedMeanwhile(path: string, cause?: unknown): SourceError {
  const message = `${path} was changed while it was being hashed; try again when no program is writing to it`;
  return new SourceError('CHANGED', message, { cause });
}

/** Returns what the layout lacks of each file, by its index in the torrent, which may also have pad files. */
function byIndex({ files }: ContentLayout, source: Source) {
  const found = filesIn(source.files);
  const attributes: (Attributes | undefined)[] = [];
  const unsettled = new Set<number>();
  const states = listStates(files.length, (place) => {
    const file = files[place].kind === 'file' ? found.next().value : undefined;
    attributes.push(file && { mode: file.mode, mtimeUs: file.mtimeUs });
    if (file?.isSettled === false) unsettled.add(place);
    return file?.state;
  });
  return { attributes, states, unsettled };
}

function manifestOf(path: string, metainfo: Uint8Array, parts: ManifestParts): Uint8Array {
  try {
    return encodeManifest(readMetainfo(metainfo).info, parts);
  } catch (cause) {
    if (!(cause instanceof ManifestError)) throw cause;
    throw new SourceError('LIST_TOO_LONG', `${path} cannot be shared: ${cause.message}; ${SHARE_LESS}`, { cause });
  }
}

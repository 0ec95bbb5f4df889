import { join } from 'node:path';
import type { ContentLayout } from '../../bittorrent/content-layout.ts';
import { MAX_METAINFO_BYTES, type Sent } from '../../bittorrent/metainfo.ts';
import { encodeMetainfo, infoEncoder, planContent } from '../../bittorrent/metainfo-create.ts';
import { encodeManifest, type ManifestParts } from '../folders/manifest/encode-manifest.ts';
import { chunkScaleFor, ManifestError } from '../folders/manifest/manifest.ts';
import { manifestHash } from '../folders/manifest/manifest-hash.ts';
import { SHARE_LESS } from '../folders/tree/source.ts';
import { collectGarbage, LONG_LIST } from '../store/collect-garbage.ts';
import { readMetainfo } from '../store/local-metainfo.ts';
import { LOCAL_PATHS } from '../store/local-paths.ts';
import type { SealedStates } from '../store/ownership/sealed-files.ts';
import { type HashingOptions, hashContent } from './hash-content.ts';
import { type HashMemory, nothingRecalled } from './hash-memory.ts';
import {
  type FoundFile,
  findSource,
  isStillAsFound,
  listTooLong,
  type ScanOptions,
  type Source,
  SourceError,
} from './source-files.ts';

/** The codes with which reading fails if a file is not as it was found. */
const CHANGES: ReadonlySet<string | undefined> = new Set(['CHANGED', 'MISSING', 'TOO_SHORT', 'NOT_A_FILE']);

export interface MakeTorrentOptions extends ScanOptions, HashingOptions {
  /** What `findSource` has just returned for this path. By default, the path is scanned. */
  readonly source?: Source | undefined;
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
  readonly states: SealedStates;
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
  if (made.states.length >= LONG_LIST) await collectGarbage();
  return made;
}

async function make(path: string, options: MakeTorrentOptions): Promise<MadeTorrent> {
  const { pieceLength, padFiles = false, isPrivate = false, memory } = options;
  const source = options.source ?? (await findSource(path, options));
  const { folder, folders, links, skipped, leftOut, follows } = source;
  const plan = { paths: LOCAL_PATHS, padFiles, ...(pieceLength === undefined ? {} : { pieceLength }) };
  const layout = planContent(source.name, source.files, plan);
  const files = byIndex(layout, source.files);
  const chunkScale = chunkScaleFor(layout.size);
  const whole = join(folder, source.name);
  const listed = { layout, chunkScale, states: files.map((file) => (file?.isSettled ? file.state : undefined)) };
  const recalled = (await memory?.recall(whole, listed)) ?? nothingRecalled(layout);
  const { hashes, known } = recalled;
  const encodeInfo = infoEncoder(layout);
  const encode = () => {
    const sent = options.sent?.(encodeInfo(hashes));
    return encodeMetainfo(encodeInfo(hashes, { isPrivate, sent }), options);
  };
  // The hashes do not change the length, so it is known before the long work.
  if (encode().length > MAX_METAINFO_BYTES) throw listTooLong(path);

  const place = { folder, follows, pieceLength: layout.pieceLength, chunkScale };
  const chunks = await hashContent(layout, place, recalled, options).catch((cause) => {
    throw CHANGES.has(cause.code) ? changedMeanwhile(path, cause) : cause;
  });
  if (known.includes(0)) {
    if (!(await isStillAsFound(source, options))) throw changedMeanwhile(path);
    await memory?.remember(whole, listed, hashes, chunks);
  }
  const metainfo = encode();
  const manifest = manifestOf(path, metainfo, { files, folders, links, chunkScale, chunks });
  const states = files.map((file) => file?.state);
  return { metainfo, manifest, manifestHash: manifestHash(manifest), folder, states, skipped, leftOut, follows };
}

export function changedMeanwhile(path: string, cause?: unknown): SourceError {
  const message = `${path} was changed while it was being hashed; try again when no program is writing to it`;
  return new SourceError('CHANGED', message, { cause });
}

/** Returns the files by index in the torrent, which may also have pad files. */
function byIndex(layout: ContentLayout, files: readonly FoundFile[]): (FoundFile | undefined)[] {
  const found = files.values();
  return layout.files.map(({ kind }) => (kind === 'file' ? found.next().value : undefined));
}

function manifestOf(path: string, metainfo: Uint8Array, parts: ManifestParts): Uint8Array {
  try {
    return encodeManifest(readMetainfo(metainfo).info, parts);
  } catch (cause) {
    if (!(cause instanceof ManifestError)) throw cause;
    throw new SourceError('LIST_TOO_LONG', `${path} cannot be shared: ${cause.message}; ${SHARE_LESS}`, { cause });
  }
}

import { join } from 'node:path';
import { MAX_METAINFO_BYTES, type Sent } from '../../../bittorrent/metainfo.ts';
import { encodeFileList, encodeMetainfo, infoParts, type MetainfoFields } from '../../../bittorrent/metainfo-create.ts';
import { byteCount, type Earlier, type EncodedList, joinBytes } from '../../../bittorrent/stretches.ts';
import { loadNative } from '../../../net/platform.ts';
import { Scope } from '../../../runtime/scope.ts';
import { type EncodedManifest, encodeNextManifest, type ManifestParts } from '../../base/manifest/encode-manifest.ts';
import { ManifestError, type ManifestInfo } from '../../base/manifest/manifest.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';
import { SHARE_LESS } from '../../disk/tree/source.ts';
import { KNOWN_LISTS } from '../known-info.ts';
import { readMetainfo } from '../local-metainfo.ts';
import { listStates, type StateList, spliceStates } from '../ownership/state-list.ts';
import { poolOf } from '../threads/thread-pool.ts';
import { type HashingOptions, hashContent } from './hash-content.ts';
import { type HashMemory, isSmallFile, type Recalled } from './hash-memory.ts';
import { findSource, isStillAsFound, listTooLong, type ScanOptions, type Source, SourceError } from './source-files.ts';
import { planTorrent, type TorrentPlan } from './torrent-plan.ts';

/** Scanning and hashing this many files leaves tens of megabytes on each thread. */
const MANY_FILES = 50_000;
/** The codes with which reading fails if a file is not as it was found. */
const CHANGES: ReadonlySet<string | undefined> = new Set(['CHANGED', 'MISSING', 'TOO_SHORT', 'NOT_A_FILE']);

export interface MakeTorrentOptions extends ScanOptions, HashingOptions, MetainfoFields {
  /** What `findSource` has just returned for this path. By default, the path is scanned. */
  readonly source?: Source | undefined;
  /** Called before the hashing. It throws to refuse these files. */
  readonly checkSource?: ((source: Source) => void) | undefined;
  /** Is told `Source.secrets` before the hashing, if there are any. */
  readonly onSecrets?: ((paths: readonly string[]) => void) | undefined;
  /** Bytes. Default: depends on the total size. */
  readonly pieceLength?: number;
  /** Makes it the next version of a watched path, which keeps the pieces of the last one in `memory`. */
  readonly isWatched?: boolean;
  readonly isPrivate?: boolean;
  /** Makes it a content that is sent to chosen machines. Receives the info dictionary as it would be without that. */
  readonly sent?: ((info: Uint8Array) => Sent) | undefined;
  /**
   * With `sent`: keeps the pieces of the version that was sent last. Going back to earlier files then gives another
   * sha1. So a plain `send` must not do this: its receivers would rename their edits for files that they have already.
   */
  readonly isUpdate?: boolean | undefined;
  /** Saves hashing the files again that have not changed since the last torrent of this path. */
  readonly memory?: HashMemory | undefined;
}

export interface MadeTorrent extends Pick<Source, 'folder' | 'leftOut' | 'follows'> {
  /** The paths of `leftOut` whose names a torrent cannot contain. */
  readonly skipped: readonly string[];
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** The bytes of its manifest, and their `manifestHash`. */
  readonly manifest: Uint8Array;
  readonly manifestHash: string;
  /** The states of its files before they were hashed. */
  readonly states: StateList;
}

/**
 * Creates the torrent and the manifest of a file or folder, and hashes it on several threads.
 * @throws {SourceError} {@link TorrentPathError} {@link ContentLayoutError} {@link StoreError} if the torrent cannot be
 * created
 *   or a file cannot be read; CHANGED if a file was resized, added or deleted meanwhile
 */
export async function makeTorrent(path: string, options: MakeTorrentOptions = {}): Promise<MadeTorrent> {
  return await make(path, options);
}

async function make(path: string, options: MakeTorrentOptions, mayPad = true): Promise<MadeTorrent> {
  const { pieceLength, isWatched = false, isPrivate = false, scope = Scope.root() } = options;
  const use = isWatched ? 'watched' : options.sent ? 'sent' : 'shared';
  let recalling: Promise<Recalled | undefined> | undefined;
  const onScan = (whole: string): void => {
    recalling = options.memory?.recallBest(whole, use);
  };
  const source = options.source ?? (await findSource(path, { ...options, onScan }));
  const { folder, folders, links, leftOut, follows } = source;
  options.checkSource?.(source);
  if (source.secrets.length > 0) options.onSecrets?.(source.secrets);
  const whole = join(folder, source.name);
  const memory = isWatched || !isSmallFile(source) ? options.memory : undefined;
  const recalled = await (recalling ?? memory?.recallBest(whole, use));
  const earlier = recalled?.hashed;
  const own = recalled?.isOwn ? earlier : undefined;
  const keepsSameLayout = mayPad && use !== 'shared' && own !== undefined;
  const keepsPieces = keepsSameLayout && (isWatched || options.isUpdate);
  const plan = planTorrent(source, earlier, { pieceLength, keepsPieces, keepsSameLayout });
  const { batches, entries, layout, chunkScale, hashes, known, stretches } = plan;
  const lists = earlier?.lists;
  const fileList = encodeFileList(layout.files, lists && { list: lists.info, stretches });
  const encode = () => {
    const sent = options.sent?.(joinBytes(infoParts(layout, fileList, hashes)));
    return infoParts(layout, fileList, hashes, { isPrivate, sent });
  };
  // The hashes do not change the length, so it is known before the long work.
  if (byteCount(encode()) + encodeMetainfo([], options).length > MAX_METAINFO_BYTES) {
    if (keepsSameLayout) return await make(path, { ...options, source, onSecrets: undefined }, false);
    throw listTooLong(path);
  }

  const hashedFolder = { folder, follows, copies: source.copies, pieceLength: layout.pieceLength, chunkScale };
  const chunks = await hashContent(scope, plan, hashedFolder, options).catch((cause) => {
    throw CHANGES.has(cause.code) ? changedMeanwhile(path, cause) : cause;
  });
  // A watcher hears of changes by itself.
  if (!isWatched && known.includes(0) && !(await isStillAsFound(source, options))) throw changedMeanwhile(path);
  const newFiles = stretches.reduce((sum, { from, count }) => (from < 0 ? sum + count : sum), 0);
  if (newFiles >= MANY_FILES) await makeRoom(scope);
  const metainfo = encodeMetainfo(encode(), options);
  // Parsing then takes the files of the plan. For a later version, it has those of the earlier one.
  if (!lists) KNOWN_LISTS.addPlanned(layout.files, LOCAL_PATHS);
  const { info } = readMetainfo(metainfo);
  const parts = { files: entries, folders, links, chunkScale, chunks };
  const { bytes: manifest, list } = manifestOf(
    path,
    info,
    parts,
    lists?.manifest && { list: lists.manifest, stretches },
  );
  const states = statesOf(plan);
  const made = { files: info.files, info: fileList, manifest: list, states };
  const hashed = { batches, entries, lists: made, pieceLength: layout.pieceLength, chunkScale, hashes, chunks };
  await memory?.remember(whole, use, hashed, own);
  const skipped = leftOut.filter(({ reason }) => reason === 'invalid-name').map((each) => each.path);
  return { metainfo, manifest, manifestHash: manifestHash(manifest), folder, states, skipped, leftOut, follows };
}

function statesOf({ entries, stretches, earlier }: TorrentPlan): StateList {
  const stateOf = (index: number) => entries[index].state;
  if (!earlier?.lists) return listStates(entries.length, stateOf);
  const unchanged = stretches.filter(({ from }) => from >= 0);
  return spliceStates(earlier.lists.states, unchanged, entries.length, stateOf);
}

/**
 * The garbage of the hashing threads ends with them, and the next steps need the memory. glibc would keep it for new
 * threads.
 */
async function makeRoom(scope: Scope): Promise<void> {
  await poolOf(scope).endIdleThreads();
  (await loadNative(() => import('../../../net/linux/libc.ts')))?.releaseFreedMemory();
}

export function changedMeanwhile(path: string, cause?: unknown): SourceError {
  const message = `${path} was changed while it was being hashed; try again when no program is writing to it`;
  return new SourceError('CHANGED', message, { cause });
}

function manifestOf(
  path: string,
  info: ManifestInfo,
  parts: ManifestParts,
  earlier?: Earlier<EncodedList>,
): EncodedManifest {
  try {
    return encodeNextManifest(info, parts, earlier);
  } catch (cause) {
    if (!(cause instanceof ManifestError)) throw cause;
    throw new SourceError('LIST_TOO_LONG', `${path} cannot be shared: ${cause.message}; ${SHARE_LESS}`, { cause });
  }
}

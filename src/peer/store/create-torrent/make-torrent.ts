import { join } from 'node:path';
import { byteCount, joinBytes } from '../../../bittorrent/byte-parts.ts';
import { countOf } from '../../../bittorrent/files/file-runs.ts';
import { entriesBytes, writeEntries } from '../../../bittorrent/files/write-entries.ts';
import { isWithin, LIST_LIMITS, type ListLimits, SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import type { Sent } from '../../../bittorrent/metainfo.ts';
import {
  encodeMetainfo,
  type InfoOptions,
  infoParts,
  type MetainfoFields,
} from '../../../bittorrent/metainfo-create.ts';
import { loadNative } from '../../../net/platform.ts';
import { withBytes } from '../../../runtime/free-buffer.ts';
import { Scope } from '../../../runtime/scope.ts';
import { encodeManifest, type ManifestParts } from '../../base/manifest/encode-manifest.ts';
import { ManifestError, type ManifestInfo } from '../../base/manifest/manifest.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import type { StateTable } from '../../disk/state-table.ts';
import { withheldFrom } from '../../disk/tree/missing.ts';
import { SHARE_LESS } from '../../disk/tree/source.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import { poolOf } from '../pool/thread-pool.ts';
import { type HashingOptions, hashContent } from './hash-content.ts';
import { type HashMemory, isSmallFile, type Recalled } from './hash-memory.ts';
import { findSource, isStillAsFound, listTooLong, type ScanOptions, type Source, SourceError } from './source-files.ts';
import type { SteadyFiles } from './steady-files.ts';
import { type Hashed, type PlanChoices, planTorrent, type TorrentPlan } from './torrent-plan.ts';

/** Scanning and hashing this many files leaves tens of megabytes on each thread. */
const MANY_FILES = 50_000;
/** The codes with which reading fails if a file is not as it was found. */
const CHANGES: ReadonlySet<string | undefined> = new Set(['CHANGED', 'MISSING', 'TOO_SHORT', 'NOT_A_FILE']);

export interface MakeTorrentOptions extends ScanOptions, HashingOptions, MetainfoFields {
  /** What `findSource` has just returned for this path. By default, the path is scanned. */
  readonly source?: Source | undefined;
  /** Does the scan instead, for one of several tries. */
  readonly steady?: SteadyFiles | undefined;
  /** Called before the hashing. It throws to refuse these files. */
  readonly checkSource?: ((source: Source) => void) | undefined;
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

type TorrentFields = MakeTorrentOptions & Pick<InfoOptions, 'withheld'>;

export interface MadeTorrent extends Pick<Source, 'folder' | 'leftOut' | 'named' | 'follows'> {
  /** The paths of `leftOut` whose names a torrent cannot contain. */
  readonly skipped: readonly string[];
  /** A torrent file. */
  readonly metainfo: Uint8Array;
  /** The bytes of its manifest, and their `manifestHash`. */
  readonly manifest: Uint8Array;
  readonly manifestHash: string;
  /** The states of its files before they were hashed. */
  readonly states: StateTable;
  /** 1 for each piece whose hash was remembered. */
  readonly unreadPieces: Uint8Array;
}

/**
 * Creates the torrent and the manifest of a file or folder, and hashes it on several threads.
 * @throws {SourceError} {@link TorrentPathError} {@link ContentLayoutError} {@link StoreError} if the torrent cannot be
 * created
 *   or a file cannot be read; CHANGED if a file was resized, added or deleted meanwhile
 */
export async function makeTorrent(path: string, options: MakeTorrentOptions = {}): Promise<MadeTorrent> {
  const { isWatched = false, steady, scope = Scope.root() } = options;
  const use = isWatched ? 'watched' : options.sent ? 'sent' : 'shared';
  let recalling: Promise<Recalled | undefined> | undefined;
  const onScan = (whole: string): void => {
    recalling = options.memory?.recallBest(whole, use);
  };
  const scanning = { ...options, onScan };
  const source = options.source ?? (await (steady ? steady.find(path, scanning) : findSource(path, scanning)));
  const { folder, folders, links, leftOut, named, follows } = source;
  options.checkSource?.(source);
  const whole = join(folder, source.name);
  const memory = isWatched || !isSmallFile(source) ? options.memory : undefined;
  const recalled = await (recalling ?? memory?.recallBest(whole, use));
  const keepsSameLayout = use !== 'shared' && recalled?.isOwn === true;
  const continuesOffer = steady?.isOffered === true && recalled?.isOwn === true;
  const keepsPieces = continuesOffer || (keepsSameLayout && (isWatched || options.isUpdate));
  const withheld = withheldFrom(source);
  const fields = { ...options, withheld: withheld.length > 0 ? withheld : undefined };
  const plan = planWithinLimits(source, recalled?.hashed, { keepsPieces, keepsSameLayout }, fields);
  if (!plan) throw listTooLong(path);
  const { files, layout, chunkScale, hashes, known, unchanged } = plan;
  const hashedFolder = {
    columns: layout.files.columns,
    folder,
    follows,
    copies: source.copies,
    pieceLength: layout.pieceLength,
    chunkScale,
  };
  const chunks = await hashContent(scope, plan, hashedFolder, options).catch((cause) => {
    throw CHANGES.has(cause.code) ? changedMeanwhile(path, cause) : cause;
  });
  // A watcher notices changes by itself, and a retry takes no new files.
  const mustBeSame = !isWatched && !steady?.isRetry && known.includes(0);
  const hasChanged = mustBeSame && !(await isStillAsFound(source, options));
  if (layout.files.length - countOf(unchanged) >= MANY_FILES) await makeRoom(scope);
  const changedBytes = recalled?.isOwn ? plan.changedBytes : Number.POSITIVE_INFINITY;
  await memory?.remember(
    whole,
    use,
    { files, pieceLength: layout.pieceLength, chunkScale, hashes, chunks },
    changedBytes,
  );
  if (hasChanged) throw changedMeanwhile(path);
  const metainfo = withBytes(writeEntries(layout.files), (list) => metainfoOf(plan, list, fields));
  const parts = { modes: files.modes, mtimesUs: files.mtimesUs, folders, links, chunkScale, chunks };
  const manifest = manifestOf(path, readMetainfo(metainfo).info, parts);
  const hashed = { states: files.states, unreadPieces: known };
  const skipped = leftOut.filter(({ reason }) => reason === 'invalid-name').map((each) => each.path);
  return {
    metainfo,
    manifest,
    manifestHash: manifestHash(manifest),
    folder,
    ...hashed,
    skipped,
    leftOut,
    named,
    follows,
  };
}

/** The hashes do not change the length of a torrent, so that is known before the long work. */
function planWithinLimits(
  source: Source,
  earlier: Hashed | undefined,
  choices: PlanChoices,
  options: TorrentFields,
): TorrentPlan | undefined {
  const { pieceLength } = options;
  const plan = planTorrent(source, earlier, { ...choices, pieceLength });
  const size = listSizeOf(plan, options);
  if (isWithin(SHORT_LIST_LIMITS, size)) return plan;
  const isPadded = plan.layout.files.length > source.files.table.length;
  if (!isPadded) return isWithin(LIST_LIMITS, size) ? plan : undefined;
  // Pad files must not make a list too long, neither for a download nor for a preview.
  const plain = planTorrent(source, earlier, { pieceLength });
  const limits = [SHORT_LIST_LIMITS, LIST_LIMITS].find((each) => isWithin(each, listSizeOf(plain, options)));
  return limits && (isWithin(limits, size) ? plan : plain);
}

function listSizeOf({ layout, hashes }: TorrentPlan, options: TorrentFields): ListLimits {
  const none = new Uint8Array(0);
  const { isPrivate = false, withheld } = options;
  const rest = infoParts(layout, none, hashes, { isPrivate, withheld, sent: options.sent?.(none) });
  const bytes = entriesBytes(layout.files) + byteCount(rest) + encodeMetainfo([], options).length;
  return { files: layout.files.length, bytes };
}

/** Returns the torrent file. Nobody need parse its list of files. @param list from `writeEntries` */
function metainfoOf({ layout, hashes }: TorrentPlan, list: Uint8Array, options: TorrentFields): Uint8Array {
  const { isPrivate = false, withheld } = options;
  const sent = options.sent && withBytes(joinBytes(infoParts(layout, list, hashes)), options.sent);
  const metainfo = encodeMetainfo(infoParts(layout, list, hashes, { isPrivate, sent, withheld }), options);
  readMetainfo(metainfo, { files: layout.files, bytes: list.length });
  return metainfo;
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

function manifestOf(path: string, info: ManifestInfo, parts: ManifestParts): Uint8Array {
  try {
    return encodeManifest(info, parts);
  } catch (cause) {
    if (!(cause instanceof ManifestError)) throw cause;
    throw new SourceError('LIST_TOO_LONG', `${path} cannot be shared: ${cause.message}; ${SHARE_LESS}`, { cause });
  }
}

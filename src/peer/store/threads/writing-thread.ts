import { lstatSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { workerData } from 'node:worker_threads';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { foldCase } from '../../../bittorrent/torrent-paths.ts';
import { loadNative } from '../../../net/platform.ts';
import { answerCalls } from '../../../runtime/answer-calls.ts';
import { Logger } from '../../../runtime/logger.ts';
import { atOnce, inTurns, type Steps } from '../../../runtime/steps.ts';
import { type Answers, moving } from '../../../runtime/thread-messages.ts';
import { Bitfield } from '../../base/bitfield.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { readManifest } from '../../base/manifest/parse-manifest.ts';
import { receivedBytes } from '../../base/zeros.ts';
import { DiskFiles, type FileCalls } from '../../disk/disk-files.ts';
import type { DirectWrites } from '../../disk/linux-direct-write.ts';
import { awayDisk, diskGuard, mountsOf, unmountedError } from '../../disk/mount-points.ts';
import { condensed, isWorthRetrying } from '../../disk/tree/not-copied.ts';
import { AppliedManifest } from '../applied-manifest.ts';
import { ChunkStore } from '../chunk-store.ts';
import { noteFormerFiles } from '../compat/former-files.ts';
import { PEER_FILE, PeerDatabase } from '../database.ts';
import { earlierBlob } from '../earlier-blob.ts';
import { earlierVersions, storedVersion } from '../earlier-version.ts';
import { infoSavedAs, knownInfo } from '../known-info.ts';
import { placeDownload, placedAs, placedAsBefore } from '../place-content.ts';
import { installRecord, isUnfinished, liveRecord, recordAt } from '../stage/records.ts';
import { inOrderOfContent } from './content-turns.ts';
import {
  type ContentToOpen,
  type FileNews,
  type FinishedContent,
  notOpen,
  type OpenedContent,
  type VerifiedChunk,
  type WritingCalls,
  type WritingThreadOptions,
} from './storage-messages.ts';

// The thread that writes chunks and owns the database. Only this thread waits for writes to reach a disk.

/** A group that does not fill up ends this long after its first chunk. */
const GROUP_MS = 2_000;
/** Downloads wait for a write that takes longer. */
const SLOW_MS = 2_000;

interface OpenContent {
  readonly store: ChunkStore;
  /** With the paths that its files have on this disk. */
  readonly info: TorrentInfo;
  readonly files: DiskFiles;
  /** Undefined if the files keep their attributes: they are the user's, or a version of `--atomic`. */
  readonly applied: AppliedManifest | undefined;
  /** True for a version of `--atomic`, which only an update changes or deletes. */
  readonly isAtomic: boolean;
  /** @throws {FileError} UNMOUNTED */
  readonly requireDisks: () => void;
  /** See `fullPathOf`. */
  readonly fullPath: string;
  /** Undefined before the first chunk that may bypass the page cache, and null if the system has no such writes. */
  direct?: DirectWrites | null;
  groupTimer?: NodeJS.Timeout | undefined;
  /** The error of a group that ended between requests. The next request reports it. */
  failure?: unknown;
}

/** Defined only while a chunk is written that need not stay in the page cache. */
let directNow: DirectWrites | undefined;
const calls: FileCalls = {
  ...(await loadNative(() => import('../../disk/linux-file-calls.ts'))),
  writeDirectly: (fd, offset, bytes) => directNow?.write(fd, offset, bytes) ?? false,
};
const { dataFolder, logging } = workerData as WritingThreadOptions;
const logger = new Logger(logging, 'writing');
const database = PeerDatabase.open(join(dataFolder, PEER_FILE));
if (readdirSync(dataFolder).some((name) => /^(contents\.json|following\.json|updates|followed)$/.test(name))) {
  (await import('../compat/json-jobs.ts')).importJobs(database, dataFolder);
}
const open = new Map<string, OpenContent>();
/** The stores of the open contents in each place, the oldest first. */
const places = new Map<string, readonly ChunkStore[]>();

/** Returns the same text for all names that some file system takes for the same. */
function fullPathOf(folder: string, name: string): string {
  return `${folder}/${foldCase(name)}`;
}

function openContent(wanted: ContentToOpen): OpenedContent {
  const { sha1, folder, metainfo, saveAs, hashed, isRequested = false, isSequential, manifest } = wanted;
  const isShared = hashed !== undefined;
  const torrent = knownInfo({ sha1, metainfo });
  const saved = database.saved(sha1);
  const isOfFirstRelease = !saved && database.hasContent(sha1);
  // The folder of a shared content may be on a drive that is not mounted. Release 0.1.0 did not record which contents are shared.
  const isSource = isShared || (!isRequested && (saved?.isShared ?? isOfFirstRelease));
  let mounts = isSource || isRequested ? undefined : database.mounts(sha1, folder);
  const away = mounts && awayDisk(mounts, folder, () => knownInfo(storedVersion(database, sha1)!).files);
  if (away) throw unmountedError(away, join(folder, saved!.name));
  const plain = new DiskFiles({ folder, calls, createsFolder: !isSource, beforeCreating: () => requireDisks() });
  const former = isOfFirstRelease ? noteFormerFiles({ database, files: plain, info: torrent }) : saved;
  const isOpen = (other: string) => open.has(other);
  const mayBeOpen = (name: string) => places.has(fullPathOf(folder, name));
  // Choosing names may create trial files.
  const known = isShared ? placedAs(torrent.name, new Map()) : isSource ? placedAsBefore(database, sha1) : undefined;
  const { name, firstChoice, renamed } =
    known ??
    placeDownload({ info: torrent, sha1, former: former?.name, folder, wanted: saveAs, database, isOpen, mayBeOpen });
  const isNewCopy = () => isRequested && !lstatSync(join(folder, name), { throwIfNoEntry: false });
  const isOfUser = isShared || (former?.isShared === true && !isNewCopy());
  const isLink = () => lstatSync(join(folder, name), { throwIfNoEntry: false })?.isSymbolicLink() === true;
  const isAtomic =
    !isOfUser && former?.isShared === false && former.follows !== undefined && (!isRequested || isLink());
  const follows = isShared ? wanted.follows : isOfUser || isAtomic ? former?.follows : undefined;
  const files = follows || wanted.copies ? new DiskFiles({ folder, calls, follows, copies: wanted.copies }) : plain;
  const save = () => database.saveContent({ sha1, folder, metainfo, renamed }, { name, isShared: isOfUser, follows });
  // Opening the store of a new content syncs the database.
  if (former) save();
  else database.withoutSyncs(save);
  const info = infoSavedAs(torrent, name, renamed);
  if (!isOfUser && !mounts) {
    mounts = mountsOf(folder, info.files);
    database.withoutSyncs(() => database.saveMounts(sha1, mounts!));
  }
  const requireDisks = diskGuard(mounts ?? [], join(folder, name));
  if (manifest) database.withoutSyncs(() => atOnce(saveManifest(sha1, info, manifest)));
  const purpose = isShared ? 'share' : isRequested ? 'get' : 'resume';
  const fullPath = fullPathOf(folder, name);
  const others = places.get(fullPath) ?? [];
  const carried = hashed && !former ? others.at(-1)?.carry(sha1, hashed.states) : wanted.carried;
  const store = ChunkStore.open({ database, files, info, purpose, isSequential, carried, hashed: hashed?.states });
  try {
    if (hashed) store.adopt(hashed.states, hashed.areCopies);
  } finally {
    files.close();
  }
  const applied =
    isOfUser || isAtomic ? undefined : new AppliedManifest({ database, store, info, folder: files.folder });
  const notCopied = isOfUser ? undefined : database.notCopied(sha1);
  if (isRequested && notCopied && isWorthRetrying(notCopied)) applied?.reopen();
  const earlier = store.have.isFull
    ? []
    : earlierVersions({ info: torrent, sha1, savedAs: name, wanted: firstChoice, folder, database });
  places.set(fullPath, [...others, store]);
  open.set(sha1, { store, info, files, applied, isAtomic, requireDisks, fullPath });
  if (renamed.size > 0) logger.info({ sha1 }, `${renamed.size} files of ${name} have other names on this disk`);
  const { have, doubtful } = store;
  logger.info(
    { sha1 },
    `opened ${name} in ${folder}: ${have.count} of ${torrent.pieceCount} pieces are there, ${doubtful.count} must be checked`,
  );
  return {
    savedAs: name,
    renamed,
    follows,
    notCopied,
    added: database.added(sha1),
    unwanted: store.unwanted.bytes.slice(),
    isShared: isOfUser,
    manifestHash: database.manifestHash(sha1),
    version: database.version(sha1),
    earlier,
    states: store.takeStates(),
    news: store.takeNews(),
    parts: store.names.shared,
    have: have.bytes.slice(),
    doubtful: doubtful.bytes.slice(),
    isSettled: store.isSettled && applied?.isDone !== false,
  };
}

function* saveManifest(sha1: string, info: TorrentInfo, bytes: Uint8Array, applied?: AppliedManifest): Steps<string> {
  const hash = manifestHash(bytes);
  if (hash === database.manifestHash(sha1)) return hash;
  const manifest = yield* readManifest(bytes, info);
  const save = () => database.saveManifest(sha1, hash, bytes);
  if (applied) yield* applied.replace(hash, manifest, save);
  else save();
  return hash;
}

/** @param bytes a new copy from the database */
function moved(bytes: Uint8Array | undefined): Uint8Array | undefined {
  return moving(bytes, bytes);
}

/** Schedules the end of the open group. */
function planFlush(content: OpenContent): void {
  if (content.store.groupBytes === 0) {
    clearTimeout(content.groupTimer);
    content.groupTimer = undefined;
    return;
  }
  content.groupTimer ??= setTimeout(() => endGroup(content), GROUP_MS);
}

/** Ends a group that did not fill up. More chunks may never come, so it also closes the files. */
function endGroup(content: OpenContent): void {
  clearTimeout(content.groupTimer);
  content.groupTimer = undefined;
  try {
    content.store.flush();
  } catch (error) {
    content.failure = error;
    logger.warn({ err: error }, 'cannot save the last pieces');
  }
  content.files.close();
}

/** @param last what to do before its files are closed */
function closeContent(sha1: string, last = (store: ChunkStore) => store.close()): void {
  const content = contentOf(sha1);
  clearTimeout(content.groupTimer);
  open.delete(sha1);
  const others = places.get(content.fullPath)!.filter((store) => store !== content.store);
  if (others.length > 0) places.set(content.fullPath, others);
  else places.delete(content.fullPath);
  try {
    last(content.store);
  } finally {
    content.files.close();
  }
}

function contentOf(sha1: string): OpenContent {
  const content = open.get(sha1);
  if (!content) throw notOpen(sha1);
  return content;
}

/** Makes a change to an open content. If its last group has failed, throws that error instead. */
function change<Result>(sha1: string, act: (store: ChunkStore) => Result): Result {
  const content = contentOf(sha1);
  const { failure } = content;
  if (failure !== undefined) {
    content.failure = undefined;
    throw failure;
  }
  const beganAt = performance.now();
  try {
    return act(content.store);
  } finally {
    planFlush(content);
    const ms = Math.round(performance.now() - beganAt);
    if (ms > SLOW_MS) logger.info({ sha1, ms }, `a write took ${ms} ms: the disk is busy or slow`);
  }
}

/** `change` for one that needs the manifest, which an idle content has freed. */
function withManifest<Result>(sha1: string, act: (store: ChunkStore) => Result): Result | Promise<Result> {
  const { applied } = contentOf(sha1);
  return applied?.isLoaded === false ? inTurns(applied.load()).then(() => change(sha1, act)) : change(sha1, act);
}

/** `change` for one that may take long because of a large manifest. Other contents are served meanwhile. It leaves no file open. */
async function changeInTurns<Result>(sha1: string, steps: (content: OpenContent) => Steps<Result>): Promise<Result> {
  const content = contentOf(sha1);
  try {
    return await change(sha1, () => inTurns(steps(content)));
  } finally {
    planFlush(content);
    if (content.store.groupBytes === 0) content.files.close();
  }
}

function put({ store, direct, requireDisks }: OpenContent, chunks: readonly VerifiedChunk[]): FileNews {
  requireDisks();
  try {
    for (const { piece, bytes, isCold } of chunks) {
      directNow = isCold && direct ? direct : undefined;
      store.put(piece, receivedBytes(bytes));
    }
  } finally {
    directNow = undefined;
  }
  return store.takeNews();
}

function* finish({ store, applied, requireDisks }: OpenContent, looksForChanges: boolean): Steps<FinishedContent> {
  requireDisks();
  store.flush();
  const changed = looksForChanges ? store.doubtChanged() : [];
  if (changed.length > 0) {
    logger.info(`${changed.length} pieces are hashed again, because their files have changed`);
    return { changed, news: store.takeNews(), notCopied: undefined };
  }
  const taken = store.taken();
  // Missing chunks would make it apply the manifest again, and bring back the folders that the user has moved.
  if (applied && !(taken && applied.isDone)) yield* applied.prepare();
  store.makeEmptyFiles(taken);
  const ofFiles = store.finish();
  const notCopied = applied?.isDone === false ? condensed([...ofFiles, ...(yield* applied.finish())]) : undefined;
  applied?.rest();
  return { changed, news: store.takeNews(), notCopied };
}

/** Closes everything cleanly. Tries all contents, then throws the first error. */
function stop(): void {
  const failures: unknown[] = [];
  const closeAll = () => {
    for (const sha1 of open.keys()) {
      try {
        closeContent(sha1);
      } catch (error) {
        failures.push(error);
      }
    }
  };
  // A sync for each of thousands of contents would take minutes on some disks.
  database.withoutSyncs(closeAll);
  database.close();
  if (failures.length > 0) throw failures[0];
}

const answers: Answers<WritingCalls> = {
  contents: () => database.contents(),
  jobs: (kind) => database.jobs(kind),
  saveJob(kind, id, state, isDurable) {
    if (isDurable) database.saveJob(kind, id, state);
    else database.withoutSyncs(() => database.saveJob(kind, id, state));
  },
  open: (wanted) => database.rememberingRows(() => openContent(wanted)),
  version: (sha1) => database.version(sha1),
  // A download syncs before it is done, and a share gets its version again from the counter.
  saveVersion: (sha1, stored) => database.withoutSyncs(() => database.saveVersion(sha1, stored)),
  manifestBytes: (sha1) => moved(database.manifest(sha1)),
  earlierBlob: (query, part) => moved(earlierBlob(database, query, part)),
  async saveManifest(sha1, bytes) {
    const content = contentOf(sha1);
    const hash = await inTurns(saveManifest(sha1, content.info, bytes, content.applied));
    try {
      content.requireDisks();
      // Files may exist already, and be more open than their sources.
      if (content.applied) await inTurns(content.applied.prepare());
    } catch (error) {
      // The manifest is not at fault.
      content.failure ??= error;
    }
    content.files.close();
    return hash;
  },
  storedVersion(sha1) {
    const stored = storedVersion(database, sha1);
    return moving(stored, stored?.manifest);
  },
  async put(sha1, chunks) {
    const content = contentOf(sha1);
    if (content.direct === undefined && chunks.some(({ isCold }) => isCold)) {
      const native = await loadNative(() => import('../../disk/linux-direct-write.ts'));
      content.direct = native ? new native.DirectWrites() : null;
    }
    return await withManifest(sha1, () => put(content, chunks));
  },
  checked: (sha1, piece, isRight) => change(sha1, (store) => store.checked(piece, isRight)),
  claim: (sha1, { overwrite, keepsEdits, leavesTaken }) =>
    changeInTurns(sha1, function* ({ store, applied, requireDisks }) {
      requireDisks();
      const taken = leavesTaken ? store.taken() : undefined;
      if (taken) return { lost: [], restored: [], taken, news: store.takeNews() };
      if (applied) yield* applied.prepare();
      return { lost: store.claim(overwrite, keepsEdits), restored: store.restored, news: store.takeNews() };
    }),
  choose: (sha1, unwanted) =>
    change(sha1, (store) => {
      if (Buffer.compare(unwanted, store.unwanted.bytes) !== 0) contentOf(sha1).applied?.reopen();
      store.choose(Bitfield.fromWire(unwanted, store.unwanted.size));
    }),
  finish: (sha1, looksForChanges) => changeInTurns(sha1, (content) => finish(content, looksForChanges)),
  news: (sha1) => contentOf(sha1).store.takeNews(),
  verified: (sha1, states) => change(sha1, (store) => store.verified(states)),
  doubtAll(sha1) {
    const content = contentOf(sha1);
    content.failure = undefined;
    content.store.doubtAll();
    if (isWorthRetrying(database.notCopied(sha1) ?? [])) content.applied?.reopen();
    planFlush(content);
    return content.store.takeNews();
  },
  forgetFiles(sha1) {
    const content = open.get(sha1);
    if (content) endGroup(content);
    content?.applied?.rest();
  },
  saveNotCopied: (sha1, notCopied) => database.saveNotCopied(sha1, notCopied),
  close: (sha1) => closeContent(sha1),
  deletable: (sha1) => contentOf(sha1).store.deletable(),
  async remove(sha1, deletesFiles) {
    try {
      // A content whose files could not be opened has rows too.
      if (!open.has(sha1)) return;
      const { store, applied, isAtomic, groupTimer } = contentOf(sha1);
      clearTimeout(groupTimer);
      try {
        if (deletesFiles && applied) await inTurns(applied.deleteAll());
        else if (deletesFiles && !isAtomic) store.deleteFiles();
      } finally {
        closeContent(sha1, () => {});
      }
    } finally {
      database.removeContent(sha1);
    }
  },
  recordAt: (place) => recordAt(database, place),
  isUnfinished: (sha1) => isUnfinished(database, sha1),
  liveRecord(sha1) {
    const content = open.get(sha1);
    if (content) endGroup(content);
    return liveRecord(database, sha1);
  },
  install: (place, record) => installRecord(database, place, record),
  stop,
};
answerCalls<WritingCalls>(inOrderOfContent(answers));

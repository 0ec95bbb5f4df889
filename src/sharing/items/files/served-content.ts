import { contentBytes } from '../../../bittorrent/content-layout.ts';
import { encodeMetainfo } from '../../../bittorrent/metainfo-create.ts';
import type { Manifest, ManifestInfo } from '../../../peer/base/manifest/manifest.ts';
import { readMetainfo } from '../../../peer/store/base/local-metainfo.ts';
import type { StoreError } from '../../../peer/store/messages/storage-messages.ts';
import { StreamEndedError, streamContent } from '../../../peer/swarm/content-stream.ts';
import type { Download } from '../../../peer/swarm/download.ts';
import { inSlices } from '../../../runtime/steps.ts';

/**
 * A complete content as a web server offers it. It has the names of the torrent, whatever the files are called on this
 * disk.
 */
export interface ServedContent {
  readonly sha1: string;
  readonly name: string;
  readonly isFolder: boolean;
  readonly fileCount: number;
  /** Of all files, in bytes. */
  readonly size: number;
  /** @param after the number of files to skip */
  files(after: number, limit: number): ServedFile[];
  /** @param path with slashes, beginning with `name`, as a client asks a web seed for it (BEP 19) */
  find(path: string): ServedFile | undefined;
  /** Returns a torrent file that names this web seed, and no trackers: their URLs may contain the user's passkey. */
  torrent(webSeed: string): Uint8Array;
  /** Returns what its manifest says; undefined if it has none. @throws {StoreError} */
  details(): Promise<ServedDetails | undefined>;
}

/** Modes and times by `ServedFile.index`, and all folders and links. Their paths lack the name of the content. */
export type ServedDetails = Pick<Manifest, 'modes' | 'mtimesUs' | 'folders' | 'links'>;

export interface ServedFile {
  /** Its index in the torrent. */
  readonly index: number;
  /** With slashes, beginning with the name of the content. Names that are unsafe to unpack are changed. */
  readonly path: string;
  readonly size: number;
  readonly isExecutable: boolean;
  /**
   * Yields verified bytes in order. They count as uploads, also for the peer's rate limit.
   * @param end exclusive
   * @throws {StreamEndedError} once the content is no longer shared; {@link StoreError}; the reason of the signal
   */
  read(start: number, end: number, signal: AbortSignal): AsyncGenerator<Buffer, void>;
}

/** The user may raise the rate limit during a wait. */
const LONGEST_WAIT_MS = 1_000;

/** A web seed gets a request for each file. */
const known = new WeakMap<Download, ServedContent>();

export function servedContent(download: Download, metainfo: Uint8Array): ServedContent {
  const content = known.get(download) ?? indexed(download, metainfo);
  known.set(download, content);
  return content;
}

/** Returns the same torrent with one more web seed. */
export function withWebSeed(metainfo: Uint8Array, url: string): Uint8Array {
  const { info, trackers, webSeeds, createdBy } = readMetainfo(metainfo);
  return encodeMetainfo(info.infoBytes, { trackers, webSeeds: [...webSeeds, url], ...(createdBy && { createdBy }) });
}

function indexed(download: Download, metainfo: Uint8Array): ServedContent {
  const { info } = readMetainfo(metainfo);
  const { name, isFolder, infoBytes, files: all } = info;
  const fileAt = (index: number): ServedFile => {
    const offset = all.offsetOf(index);
    return {
      index,
      path: all.textOf(index),
      size: all.lengthOf(index),
      isExecutable: all.isExecutable(index),
      read: (start, end, signal) => upload(download, offset + start, offset + end, signal),
    };
  };
  return {
    sha1: download.sha1,
    name,
    isFolder,
    fileCount: all.count((index) => all.isStored(index)),
    size: contentBytes(info),
    files: (after, limit) => Array.from(all.stored().drop(after).take(limit), fileAt),
    find(path) {
      const index = all.indexOf(path) ?? all.original.indexOf(path);
      return index === undefined ? undefined : fileAt(index);
    },
    torrent: (webSeed) => encodeMetainfo(infoBytes, { webSeeds: [webSeed] }),
    details: detailsOf(download, info),
  };
}

/** Parses each manifest of a content once, however many visitors ask. */
function detailsOf(download: Download, info: ManifestInfo): ServedContent['details'] {
  let known: { hash: string | undefined; details: Promise<ServedDetails | undefined> } | undefined;
  const load = async (hash: string | undefined) => {
    const bytes = hash && (await download.manifest.blob(hash)?.load());
    if (!bytes) return undefined;
    const { readManifest } = await import('../../../peer/base/manifest/parse-manifest.ts');
    const { modes, mtimesUs, folders, links } = await inSlices(readManifest(bytes, info), download.scope.clock);
    return { modes, mtimesUs, folders, links };
  };
  return () => {
    const hash = download.manifest.status.manifest;
    if (!known || known.hash !== hash) known = { hash, details: load(hash) };
    return known.details;
  };
}

async function* upload(download: Download, start: number, end: number, signal: AbortSignal) {
  const { uploadLimiter: limiter, upMeter } = download.connections;
  const isShared = () => download.state === 'seeding' && !download.isClosed && !download.scope.isClosed;
  try {
    for await (let rest of streamContent(download, start, end, signal)) {
      while (rest.length > 0) {
        // Waits only for the bytes that others took before. Otherwise the fastest reader would get the whole rate.
        const dueMs = download.now() + limiter.waitMs(download.now());
        while (isShared() && download.now() < dueMs && !limiter.mayTake(download.now())) {
          const waitMs = Math.min(dueMs - download.now(), LONGEST_WAIT_MS);
          // The checks below say why a wait was cut short.
          await download.scope.sleep(waitMs, signal).catch(() => signal.throwIfAborted());
        }
        signal.throwIfAborted();
        if (!isShared()) throw new StreamEndedError(`${download.savedAs} is no longer shared`);
        const part = rest.subarray(0, Math.min(rest.length, Math.floor(limiter.burstBytes)));
        limiter.take(download.now(), part.length);
        upMeter.add(download.now(), part.length);
        rest = rest.subarray(part.length);
        yield part;
      }
    }
  } catch (error) {
    // As for any upload: the content is paused, and its user learns why.
    if (isShared() && (error as Error).name === 'StoreError') download.filesFailed(error as StoreError);
    throw error;
  }
}

// Shows downloads from URLs among the contents. An unfinished or unshared one has a status of its own, under its ID.
// A shared one is replaced by its content, and its ID then stands for that.

import { resolve } from 'node:path';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { STALL_MS } from '../../../peer/content/stall.ts';
import { shownUrl } from '../../../peer/swarm/web/web-error.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { FILE_POLICIES } from '../../base/file-policy.ts';
import type { ContentStatus, ResumeOptions, Stall, WebStatus } from '../../base/peer-control.ts';
import { PeerError } from '../../base/peer-error.ts';
import { urlEntries } from '../../entries/entry-jobs.ts';
import { UrlMeetings } from '../../urls/meetings.ts';
import { ConnectionSlots } from '../../urls/server/connection-slots.ts';
import type { UrlDownload } from '../../urls/url-download.ts';
import { UrlDownloads } from '../../urls/url-downloads.ts';
import { realWeb, type Web } from '../../urls/web.ts';
import type { Peer } from '../peer.ts';
import type { LocalGetOptions, TorrentBytes } from './start-download.ts';
import { untilBegun } from './until-begun.ts';

type Request = LocalGetOptions & { readonly signal: AbortSignal };

const WITHDRAWN =
  'it is no longer shared, because files from URLs are now shared only on request; to share it, get the URL again with --share';

export interface WebDownloadsOptions {
  readonly web?: Web | undefined;
  /** See `PeerOptions.remembers`. Default: false. */
  readonly remembers?: boolean;
  /** The default download folder. */
  readonly downloads: string;
}

/** `LocalPeer` loads this when it first needs it. */
export class WebDownloads {
  readonly #urls: UrlDownloads;
  readonly #downloads: string;
  readonly #scope: Scope;

  /** @param changed is told the IDs and sha1s whose statuses may have changed */
  constructor(peer: Peer, options: WebDownloadsOptions, changed: (sha1: string) => void, scope: Scope) {
    const { manager, contents, port } = peer;
    const { cluster, neighbours, network } = peer.discovery;
    const { peerId, transport } = manager;
    const meetings = new UrlMeetings({
      peerId,
      port,
      transport,
      cluster,
      neighbours,
      machine: () => network.name,
    });
    manager.sharePort(meetings);
    network.onMoved(() => meetings.moved());
    peer.paths.entries.audiences.changes.on(() => meetings.audiencesChanged());
    const web = options.web ?? realWeb();
    const entries = urlEntries(peer.paths.entries);
    const parts = { scope, manager, contents, entries, meetings, web, slots: new ConnectionSlots() };
    this.#urls = new UrlDownloads(parts, options.remembers ?? false);
    this.#downloads = options.downloads;
    this.#scope = scope;
    this.#urls.on(({ id, job: { file } }) => {
      if (file?.sha1 && contents.get(file.sha1)) changed(file.sha1);
      changed(id);
    });
  }

  /** The IDs that have a status of their own. */
  get listed(): string[] {
    return Array.from(this.#urls.all).flatMap((download) => (isListed(download) ? download.id : []));
  }

  restore(): Promise<void> {
    return this.#urls.restore();
  }

  /**
   * Starts the download of a file, or returns the torrent that the URL has instead.
   * @returns the ID
   * @throws as `untilBegun`, `UrlDownloads.ask` and `add`
   */
  async get(url: string, request: Request): Promise<string | TorrentBytes> {
    const folder = resolve(request.folder ?? this.#downloads);
    const paused = request.paused || request.preview;
    const { onReplaced } = FILE_POLICIES[request.givesUp ? 'get URL' : 'get URL --background'];
    return await untilBegun(url, request, this.#scope, async (asking) => {
      const options = { ...request, ...asking, folder, paused, onReplaced };
      const asked = await this.#urls.ask(url, options);
      if (asked instanceof Uint8Array) return { bytes: asked, called: shownUrl(url) };
      return (await this.#urls.add(asked, options)).id;
    });
  }

  /** For a request that only a torrent can satisfy. @throws {PeerError} NOT_A_TORRENT; as `UrlDownloads.ask` */
  async torrent(url: string, request: Request): Promise<TorrentBytes> {
    const asked = await untilBegun(url, request, this.#scope, (asking) =>
      this.#urls.ask(url, { ...request, ...asking }),
    );
    if (asked instanceof Uint8Array) return { bytes: asked, called: shownUrl(url) };
    asked.reply?.close();
    const advice =
      'only a torrent can be updated, followed or chosen from. Get it without that, and let it overwrite an earlier version';
    throw new PeerError(
      'NOT_A_TORRENT',
      `${shownUrl(url)} is not a usable torrent file: it is another file; ${advice}`,
    );
  }

  /** Returns the sha1 of the content that has replaced a download; any other text unchanged. */
  sha1Of(id: string): string {
    return this.#urls.get(id)?.content?.sha1 ?? id;
  }

  /** Returns undefined unless it is the ID of a download with a status of its own. */
  statusOf(id: string): ContentStatus | undefined {
    const download = this.#urls.get(id);
    return download && isListed(download) ? statusOf(download) : undefined;
  }

  isHidden(content: PeerContent): boolean {
    return this.#urls.isStep(content);
  }

  /** Adds what is known of a content that has come from a URL. */
  describe(content: PeerContent, status: ContentStatus): ContentStatus {
    const download = this.#urls.of(content);
    if (download?.content !== content) return status;
    const downloaded = status.downloaded + download.progress.received.total;
    return { ...status, name: status.savedAs, downloaded, web: webStatusOf(download) };
  }

  stallAfter(id: string, ms: number): Stall | undefined {
    return stallOf(this.#urls.get(id)!, ms);
  }

  pause(id: string): Promise<void> {
    return this.#urls.get(id)!.pause();
  }

  resume(id: string, { folder, ...options }: ResumeOptions): Promise<void> {
    return this.#urls.resume(this.#urls.get(id)!, {
      ...options,
      ...(folder !== undefined && { folder: resolve(folder) }),
    });
  }

  /** See `UrlDownload.deletable`. Returns undefined unless the ID has a status of its own. */
  deletable(id: string, leaving: readonly string[]): ReturnType<UrlDownload['deletable']> | undefined {
    const download = this.#urls.get(id);
    return download && isListed(download) ? download.deletable(leaving) : undefined;
  }

  remove(id: string, deletesFiles: boolean): Promise<void> {
    return this.#urls.get(id)!.remove(deletesFiles);
  }

  /** See `LocalPeer.serveWaiting`. */
  async stay(onWaiting: (name: string, machines: number) => void, signal: AbortSignal): Promise<void> {
    const awaited = Array.from(this.#urls.all).filter(({ waiting }) => waiting > 0);
    for (const { job, waiting } of awaited) onWaiting(job.name, waiting);
    await Promise.all(awaited.map((download) => download.stay(signal)));
  }
}

function isListed({ state }: UrlDownload): boolean {
  return state.name !== 'removed' && (state.name !== 'complete' || state.file.sha1 === undefined);
}

function stallOf({ state, progress }: UrlDownload, ms: number): Stall | undefined {
  return state.name === 'running' ? progress.stallAfter(ms) : undefined;
}

function statusOf(download: UrlDownload): ContentStatus {
  const { id, job, state, progress } = download;
  const isRunning = state.name === 'running';
  const size = state.name === 'complete' ? state.file.size : (progress.size ?? null);
  const bytesDone = state.name === 'complete' ? state.file.size : progress.bytesDone;
  const work = progress.step === 'checking' ? 'checking' : 'downloading';
  const stall = stallOf(download, STALL_MS);
  return {
    id,
    sha1: id,
    name: job.name,
    size,
    folder: job.folder,
    savedAs: job.name,
    state: isRunning ? work : state.name === 'complete' ? 'seeding' : 'paused',
    reason: state.name === 'failed' ? state.message : null,
    reasonCode: state.name === 'failed' ? state.code : null,
    ...(stall && { stall }),
    isPrivate: !job.request?.isShared,
    added: job.addedMs,
    bytesDone,
    bytesLeft: size === null ? null : Math.max(0, size - bytesDone),
    downloaded: progress.received.total,
    uploaded: 0,
    downSpeed: isRunning ? Math.round(progress.speed) : 0,
    upSpeed: 0,
    peers: isRunning ? progress.peers : 0,
    seeders: null,
    leechers: null,
    trackerError: null,
    trackerWarning: null,
    wrongPieces: 0,
    wrongFrom: null,
    web: webStatusOf(download),
  };
}

function webStatusOf({ id, job, state, progress }: UrlDownload): WebStatus {
  const file = state.name === 'complete' ? state.file : undefined;
  const sha256 = file?.sha256 ?? job.request?.sha256 ?? progress.sha256 ?? null;
  const isRunning = state.name === 'running';
  return {
    id,
    url: job.shownUrl,
    sha256,
    digestFrom: file?.digestFrom ?? (job.request?.sha256 ? 'user' : sha256 === null ? null : 'server'),
    isShared: file ? file.sha1 !== undefined : job.request?.isShared === true,
    step: isRunning ? progress.step : null,
    fetcher: (isRunning && progress.fetcher) || null,
    fromServer: progress.fromServer,
    notes: [...(job.sharing === 'withdrawn' ? [WITHDRAWN] : []), ...progress.notes],
  };
}

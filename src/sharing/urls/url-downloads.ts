// Asks web servers for files, and starts their downloads. An entry has at most one, which a repeated request changes.

import { join } from 'node:path';
import { isDeepStrictEqual } from 'node:util';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { checkedName } from '../../peer/content/wanted-content.ts';
import { storableName } from '../../peer/disk/disk-names.ts';
import { openFolder } from '../../peer/disk/download-folder.ts';
import { unlikeWorkFolder } from '../../peer/disk/tree/own-names.ts';
import { notLikePart } from '../../peer/store/base/part-names.ts';
import { shownUrl } from '../../peer/swarm/web/web-error.ts';
import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import type { OnReplaced } from '../base/file-policy.ts';
import { openList } from './digests/open-list.ts';
import { askForEither, askForFile } from './server/first-reply.ts';
import { Reply } from './server/reply.ts';
import { ServerSession, type SessionOptions } from './server/server-session.ts';
import { mayShare, withdrawFile } from './shared-file.ts';
import { typedDigest } from './typed-digest.ts';
import { checkedHeaders, fileNameOf, namesIn, parseUrl, type WebAddress } from './typed-url.ts';
import { UrlDownload, type UrlDownloadOwner } from './url-download.ts';
import { UrlError } from './url-error.ts';
import type { UrlJob, UrlParts, UrlPlace, UrlRequest } from './url-job.ts';
import { isWorkFolder } from './work-folder.ts';

const ID_BYTES = 20;

export interface AskOptions extends Omit<SessionOptions, 'web' | 'slots'> {
  readonly headers?: WebAddress['headers'] | undefined;
  /** A digest, or the path or URL of a list. With it, the URL is never taken for a torrent. */
  readonly sha256?: string | undefined;
  /** For these two, see `WebAddress`. */
  readonly isConfined?: boolean | undefined;
  readonly proxies?: WebAddress['proxies'];
  readonly saveAs?: string | undefined;
  /** A download that is added paused shows its size, so the server is asked in spite of a digest. */
  readonly paused?: boolean | undefined;
  readonly signal: AbortSignal;
}

/** A file to download. Pass it to `add`, or close the reply. */
export interface AskedFile {
  readonly session: ServerSession;
  /** The user's digest. With one, the server is usually not asked yet. */
  readonly sha256: string | undefined;
  readonly reply: Reply | undefined;
}

export interface UrlAddOptions {
  /** An absolute path. */
  readonly folder: string;
  readonly saveAs?: string | undefined;
  /** Asks neighbours for the file, and serves it to them. Otherwise no other machine learns of it. */
  readonly share?: boolean | undefined;
  readonly peers?: readonly PeerEndpoint[] | undefined;
  readonly overwrite?: boolean | undefined;
  readonly paused?: boolean | undefined;
  readonly isUnattended?: boolean | undefined;
  readonly onReplaced?: OnReplaced | undefined;
  readonly signal?: AbortSignal | undefined;
}

export class UrlDownloads {
  readonly #parts: UrlParts;
  readonly #remembers: boolean;
  readonly #changes = new Emitter<UrlDownload>();
  readonly #byId = new Map<string, UrlDownload>();
  /** By the sha1 of the content that each one has, or is about to get. */
  readonly #bySha1 = new Map<string, UrlDownload>();
  readonly #owner: UrlDownloadOwner = {
    save: (download, job) => this.#save(download, job),
    changed: (download) => this.#changed(download),
  };

  /** @param remembers whether the peer resumes its downloads by itself */
  constructor(parts: UrlParts, remembers: boolean) {
    this.#parts = parts;
    this.#remembers = remembers;
    parts.scope.defer(parts.contents.on((sha1) => this.#contentChanged(sha1)));
  }

  get all(): Iterable<UrlDownload> {
    return this.#byId.values();
  }

  get(id: string): UrlDownload | undefined {
    return this.#byId.get(id);
  }

  /** Returns the download that a content has come from, or is a step of. */
  of({ sha1 }: PeerContent): UrlDownload | undefined {
    const download = this.#bySha1.get(sha1);
    return download?.job.file?.sha1 === sha1 ? download : undefined;
  }

  /** Returns whether a content is only a step of a download. */
  isStep(content: PeerContent): boolean {
    const download = this.of(content);
    return isWorkFolder(content.folder) || (download !== undefined && download.state.name !== 'complete');
  }

  on(listener: (download: UrlDownload) => void): () => void {
    return this.#changes.on(listener);
  }

  /** Call this once, after the contents are restored. @throws {StoreError} */
  async restore(): Promise<void> {
    const { contents, entries } = this.#parts;
    // A download that continues finds the file of its copy again.
    for (const { sha1, folder } of contents.all) if (isWorkFolder(folder)) await contents.remove(sha1);
    if (!this.#remembers) return;
    for (const { id, ...job } of entries.jobs().sort((a, b) => a.addedMs - b.addedMs)) {
      if (!mayShare(job)) await withdrawFile(this.#parts, job);
      const isGone = !job.request && job.file?.sha1 !== undefined && !contents.get(job.file.sha1);
      if (isGone) entries.end(id);
      else this.#resume(this.#enter(id, job));
    }
  }

  /**
   * Finds the user's digest. Without one, it asks the server what the URL is, and which version is the present one.
   * @returns the torrent file, if the URL is that of one
   * @throws {UrlError}; the signal's reason
   */
  async ask(text: string, options: AskOptions): Promise<Uint8Array | AskedFile> {
    const { signal, isConfined = false, proxies } = options;
    // The proxy could be any server on the peer's own machine.
    if (isConfined && proxies) {
      throw new UrlError('BAD_REQUEST', "only the peer's own user may choose a proxy; unset the proxy variables");
    }
    const headers = checkedHeaders(options.headers);
    const address = { url: parseUrl(text).href, headers, isConfined, ...(proxies && { proxies }) };
    signal.throwIfAborted();
    const { web, slots } = this.#parts;
    const scope = this.#parts.scope.child();
    const cancel = () => void scope.close(signal.reason);
    signal.addEventListener('abort', cancel);
    let reply: Reply | undefined;
    try {
      const asksFirst = options.paused || this.#wouldReplace(address, options.saveAs);
      const asked = await askServer(address, { ...options, web, slots, asksFirst }, scope);
      if (!(asked instanceof Uint8Array)) reply = asked.reply;
      return asked;
    } finally {
      signal.removeEventListener('abort', cancel);
      if (reply) reply.onClose(() => void scope.close());
      else void scope.close();
    }
  }

  /**
   * Starts the download of a file. A new request takes the place of a stopped or finished one for the same path. With
   * a digest, it waits until this disk, a neighbour or the server shows that the file can be had.
   * @throws {UrlError} IN_USE, CANNOT_FETCH {@link WantedError} BAD_NAME {@link FileError} {@link StoreError}; the
   * signal's reason
   */
  async add({ session, sha256, reply }: AskedFile, options: UrlAddOptions): Promise<UrlDownload> {
    const { folder, saveAs, peers = [], share, overwrite, paused: isPaused, isUnattended = false } = options;
    const { address } = session;
    const { scope } = this.#parts;
    let added: UrlDownload | undefined;
    try {
      const name = usableName(folder, saveAs ?? fileNameOf(new URL(address.url)));
      const request = { address, sha256, isShared: share === true, peers, isUnattended };
      const addedMs = scope.clock.unixMs();
      const job = {
        folder,
        name,
        shownUrl: shownUrl(address.url),
        addedMs,
        request,
        isPaused,
        sharing: 'on request' as const,
      };
      await this.#at(job)?.removal;
      const former = this.#toReplace(job, request, options.onReplaced);
      const download = former ?? this.#enterNew(job);
      if (share) this.#parts.entries.allowHere(download.id);
      // Without ranges, a new start would lose all bytes.
      const isRepeated = download.state.name === 'running' && isDeepStrictEqual(download.job.request, request);
      if (isRepeated && !overwrite) reply?.close();
      else if (reply) await download.start({ job, session, reply, overwrite });
      else {
        added = former ? undefined : download;
        await untilAborted(download.start({ job, session, overwrite }), options.signal);
        const { state } = download;
        if (state.name === 'failed' && state.code === 'CANNOT_FETCH') throw new UrlError(state.code, state.message);
      }
      return download;
    } catch (error) {
      reply?.close();
      // A mistyped address leaves nothing in the list.
      if (added && !added.job.file) await added.remove(false).catch(() => {});
      throw error;
    }
  }

  /** Starts a stopped download again, in another place if one is given. @throws as `add` */
  async resume(download: UrlDownload, { overwrite, folder, saveAs }: Partial<UrlAddOptions>): Promise<void> {
    const { job } = download;
    if (!job.request) return;
    if (folder === undefined && saveAs === undefined) return await download.start({ overwrite });
    const place = { folder: folder ?? job.folder, name: usableName(folder ?? job.folder, saveAs ?? job.name) };
    if ((this.#at(place) ?? download) !== download) throw inUse(place);
    await download.start({ job: { ...job, ...place, isPaused: false }, overwrite });
  }

  /** The server must accept a new request before that request replaces one that may still work. */
  #wouldReplace(address: WebAddress, saveAs: string | undefined): boolean {
    const name = saveAs ?? fileNameOf(new URL(address.url));
    return this.#byId.values().some(({ job, state }) => {
      const isAlive = state.name === 'running' || state.name === 'paused';
      return isAlive && job.name === name && !isDeepStrictEqual(job.request?.address, address);
    });
  }

  #at(place: UrlPlace): UrlDownload | undefined {
    return this.#parts.entries.at(place).sha1s.flatMap((id) => this.#byId.get(id) ?? [])[0];
  }

  /** @throws {UrlError} IN_USE if it is busy with another file */
  #toReplace(place: UrlPlace, { address, sha256 }: UrlRequest, onReplaced?: OnReplaced): UrlDownload | undefined {
    const download = this.#at(place);
    if (download && onReplaced === 'refuse') throw inUse(place);
    const { request, isPaused } = download?.job ?? {};
    const isBusy = request && !isPaused && download?.state.name !== 'failed';
    if (isBusy && request.address.url !== address.url && (!sha256 || sha256 !== request.sha256)) throw inUse(place);
    return download;
  }

  #enterNew(job: UrlJob): UrlDownload {
    // An earlier command may have stored a record of the finished file.
    const { id, file } = this.#parts.entries.at(job).saved?.url ?? {};
    return this.#enter(id ?? this.#parts.scope.random.bytes(ID_BYTES).toString('hex'), { ...job, file });
  }

  #enter(id: string, job: UrlJob): UrlDownload {
    const download = new UrlDownload(id, job, this.#parts, this.#owner);
    this.#byId.set(id, download);
    this.#parts.entries.join(id, job);
    if (job.file?.sha1) this.#bySha1.set(job.file.sha1, download);
    return download;
  }

  #resume(download: UrlDownload): void {
    const { job } = download;
    download.followContent();
    this.#changed(download);
    if (!job.request || job.isPaused) return;
    const started = download.start({ job: { ...job, request: { ...job.request, isUnattended: true } } });
    started.catch((error) => this.#parts.scope.logger.warn(`${download.path} is not resumed: ${error.message}`));
  }

  async #save(download: UrlDownload, job: UrlJob | undefined): Promise<void> {
    const stored = this.#remembers ? job : job?.file && { ...job, request: undefined };
    if (job?.file?.sha1) this.#bySha1.set(job.file.sha1, download);
    const { entries } = this.#parts;
    // A command resumes from its work folder, so it stores only the record of a finished file.
    if (stored || !job) await entries.save(download.id, stored);
    if (job) entries.join(download.id, job);
  }

  #changed(download: UrlDownload): void {
    if (download.state.name === 'removed') {
      this.#byId.delete(download.id);
      this.#parts.entries.end(download.id);
      for (const [sha1, each] of this.#bySha1) if (each === download) this.#bySha1.delete(sha1);
    } else this.#noteShares(download);
    this.#changes.emit(download);
  }

  #noteShares(download: UrlDownload | undefined): void {
    if (!download || download.state.name === 'running') return;
    const { logger } = this.#parts.scope;
    download.leaveToUserIfShared().catch((error) => logger.debug(`url ${download.path}: ${error.message}`));
  }

  #contentChanged(sha1: string): void {
    const { sharedPath, folder = '', savedAs = '' } = this.#parts.contents.get(sha1) ?? {};
    if (sharedPath !== undefined) this.#noteShares(this.#at({ folder, name: savedAs }));
    const download = this.#bySha1.get(sha1);
    if (download?.state.name !== 'complete' || download.state.file.sha1 !== sha1) return;
    download.followContent();
    // A job that stays is deleted at the next start.
    if (!download.content) download.remove(false).catch(() => {});
  }
}

async function askServer(
  address: WebAddress,
  options: AskOptions & SessionOptions & { readonly asksFirst: boolean },
  scope: Scope,
): Promise<Uint8Array | AskedFile> {
  const { sha256: typed, saveAs, asksFirst } = options;
  const url = new URL(address.url);
  const session = new ServerSession(address, options);
  if (typed !== undefined) {
    const sha256 =
      typedDigest(typed) ?? (await openList(typed, [address], options, scope)).digestOf(namesIn(url), saveAs);
    return { session, sha256, reply: asksFirst ? await askForFile(session, scope) : undefined };
  }
  // Whoever may use the peer may name a torrent on its machine, because no other file can be read that way.
  const isFree = address.isConfined && Object.keys(address.headers).length === 0;
  const first = isFree ? new ServerSession({ ...address, isConfined: false }, options) : session;
  const found = await askForEither(first, saveAs ?? '', scope);
  if (!(found instanceof Reply)) return found;
  if (isFree) found.close();
  return { session, sha256: undefined, reply: isFree ? await askForFile(session, scope) : found };
}

function usableName(folder: string, name: string): string {
  return unlikeWorkFolder(notLikePart(storableName(openFolder(folder, true), checkedName(name))));
}

function inUse({ folder, name }: UrlPlace): UrlError {
  return new UrlError(
    'IN_USE',
    `another URL is downloaded to ${join(folder, name)}; choose another folder for this one, or get it alone with --name`,
  );
}

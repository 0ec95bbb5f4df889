// One attempt to bring a URL's file to its path, and to share it.

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { openFolder } from '../../peer/disk/download-folder.ts';
import { isSameStored, type StoredState } from '../../peer/disk/stored-state.ts';
import type { Scope } from '../../runtime/scope.ts';
import { Election } from './election.ts';
import { FileHashes, type HashedFile } from './file-hashes.ts';
import type { Seeker, UrlMeeting } from './meeting.ts';
import { deleteCopies, hasCopy } from './neighbour-copy.ts';
import { fetchTogether, type Obtained } from './obtain.ts';
import { askForFile } from './server/first-reply.ts';
import { isSameVersion, type PartVersion } from './server/part.ts';
import { Parts } from './server/parts.ts';
import { versionIn } from './server/range-fit.ts';
import type { Reply } from './server/reply.ts';
import { ServerFetch, type ServerFetchOptions } from './server/server-fetch.ts';
import type { ServerSession } from './server/server-session.ts';
import { nameAdvice } from './server/suggested-name.ts';
import { ELSEWHERE, forgetContent, isAt, sha1Of, shareFile } from './shared-file.ts';
import { type Among, copyFromThisDisk } from './this-disk.ts';
import { fileNameOf, sourceOf } from './typed-url.ts';
import type { UrlJob, UrlParts, UrlRequest, VerifiedFile } from './url-job.ts';
import type { UrlProgress } from './url-progress.ts';
import { deleteWorkFolder, fileStateAt, inTheWay, UrlWorkFolder } from './work-folder.ts';

/** A file of this size has nearly arrived with the first reply, so no machine waits for another. */
const SMALL_FILE_BYTES = 256 * 1024;

export interface UrlRunOptions {
  readonly job: UrlJob;
  readonly request: UrlRequest;
  /** Allows replacing the file that has the name now. */
  readonly overwrite: boolean;
  readonly session: ServerSession;
  /** True for a new request that has not asked the server, so that its address may be mistyped. */
  readonly isUnproven: boolean;
  /** Enters the swarm of the file, which the download may keep after the run. */
  meet(sha256: string, seeker: Seeker): UrlMeeting | undefined;
  /** Stores what is known of the file. Its content is not listed by itself from then on. */
  record(file: VerifiedFile): Promise<void>;
  /** Is called once nothing is found to be in the way, and some source is known to have the file. */
  begun(): void;
}

/** A file under its final name. */
interface NamedFile extends Pick<HashedFile, 'metainfo'> {
  readonly file: VerifiedFile & { readonly state: StoredState };
}

export class UrlRun {
  /** Whether the bytes have come from the server, so that others may be waiting for them. */
  isFetcher = false;
  readonly #parts: UrlParts;
  readonly #options: UrlRunOptions;
  readonly #scope: Scope;
  readonly #path: string;
  readonly #progress: UrlProgress;

  constructor(parts: UrlParts, options: UrlRunOptions, scope: Scope) {
    this.#parts = parts;
    this.#options = options;
    this.#scope = scope;
    this.#path = join(options.job.folder, options.job.name);
    this.#progress = options.session.options.progress;
  }

  /**
   * @param first the server's reply, if it has just been asked. It may be closed
   * @throws {UrlError} {@link FileError} {@link StoreError}; the system's error; the reason of the scope's signal
   */
  async run(first: Reply | undefined): Promise<VerifiedFile> {
    const { request, session, overwrite } = this.#options;
    const { address, sha256 } = request;
    const progress = this.#progress;
    progress.show('asking', progress.bytesDone);
    if (request.peers.length > 0 && !request.isShared) progress.note('other peers are asked only with --share');
    // With the user's digest, the server is the last resort.
    const reply = first ?? (sha256 === undefined ? await askForFile(session, this.#scope) : undefined);
    try {
      const unknown = { source: sourceOf(address), sha256, size: undefined, validator: undefined };
      const version = reply ? versionIn(reply, address, sha256) : unknown;
      if (reply) this.#noteReply(reply);
      progress.size = version.size ?? progress.size;
      progress.sha256 = version.sha256;
      const present = fileStateAt(this.#path);
      // Other downloads may wait for its connection.
      if (present && !overwrite) reply?.close();
      const found = present && (await this.#recognize(present, version));
      if (present && !found && !overwrite) throw inTheWay(this.#path, this.#whyNot(version));
      if (found) reply?.close();
      return await this.#share(found ?? (await this.#download(reply, version, present)));
    } finally {
      reply?.close();
    }
  }

  #noteReply(reply: Reply): void {
    const { job, request } = this.#options;
    const url = new URL(request.address.url);
    const stated = reply.file.sha256;
    const advice = job.name === fileNameOf(url) ? nameAdvice(url, reply) : undefined;
    if (advice) this.#progress.note(advice);
    if (stated && stated !== (request.sha256 ?? stated) && !reply.file.encoding) {
      this.#progress.note(`the server states another SHA-256, ${stated}`);
    }
  }

  /** Returns the file at the path if it is the wanted one already. */
  async #recognize(state: StoredState, version: PartVersion): Promise<NamedFile | undefined> {
    const { job, request } = this.#options;
    const former = job.file;
    const sha256 = this.#digestOf(version);
    if (sha256 === undefined || state.bytes !== (plainSizeOf(version) ?? state.bytes)) return undefined;
    this.#progress.size = state.bytes;
    this.#options.begun();
    const isUnchanged = former?.sha256 === sha256 && isSameStored(former.state, state);
    const stored = isUnchanged && former.sha1 && (await this.#parts.manager.storage.storedVersion(former.sha1));
    const isKnown = isUnchanged && (stored || !request.isShared);
    const hashed = isKnown
      ? { sha256, metainfo: stored ? stored.metainfo : undefined }
      : await this.#hash(this.#path, state.bytes);
    if (hashed.sha256 !== sha256 || !isSameStored(state, fileStateAt(this.#path))) return undefined;
    await deleteWorkFolder(this.#path);
    const isOurs = isUnchanged && former.isOurs;
    // A later run without a digest needs the validator.
    const isAsBefore = isUnchanged && version.validator === undefined && former.source === version.source;
    const validator = isAsBefore ? former.validator : version.validator;
    const file = { ...this.#verified(version, sha256, state.bytes), validator, isOurs, state };
    return { file, metainfo: hashed.metainfo };
  }

  /** Without a stated digest, that of an earlier download counts while the server has the same version. */
  #digestOf(version: PartVersion): string | undefined {
    const former = this.#options.job.file;
    return version.sha256 ?? (former && isSameVersion(former, version) ? former.sha256 : undefined);
  }

  #whyNot(version: PartVersion): string {
    const former = this.#options.job.file;
    if (this.#options.request.sha256) return 'exists, and does not have the SHA-256 that you gave';
    if (this.#digestOf(version) !== undefined) return "exists, and differs from the server's file";
    const isOutdated = former?.source === version.source && former.validator !== undefined;
    if (isOutdated) return 'is an earlier download, and the server has another version now';
    return "exists, and no digest shows that it is the server's present file";
  }

  async #download(
    reply: Reply | undefined,
    version: PartVersion,
    replaced: StoredState | undefined,
  ): Promise<NamedFile> {
    const { job, request, isUnproven, begun } = this.#options;
    const progress = this.#progress;
    openFolder(job.folder, true);
    const folder = new UrlWorkFolder(this.#path);
    const parts = new Parts(folder.path, request.isShared, this.#scope);
    let isWorthKeeping = true;
    try {
      if (job.file?.sha1) await forgetContent(this.#parts, job.file.sha1, job);
      await parts.load();
      if (!isUnproven || parts.begun.length > 0) begun();
      progress.size = version.size ?? parts.toResume(version)?.version.size;
      const server = this.#serverFetch(parts, folder, { first: reply, version, replacedBytes: replaced?.bytes ?? 0 });
      const obtained = await this.#obtain(server, folder).catch((error) => {
        progress.show('fetching', parts.begun[0]?.bytes ?? 0);
        isWorthKeeping = parts.begun.length > 0 || hasCopy(folder.path);
        throw error;
      });
      const { sha256, size, path } = obtained;
      this.isFetcher = obtained.isFromServer;
      progress.size = size;
      progress.show('checking', size);
      await parts.close();
      // Its pieces could not be hashed without its length.
      const { metainfo } = request.isShared && !obtained.metainfo ? await this.#hash(path, size) : obtained;
      const file = { ...this.#verified(obtained.isFromServer ? server.version : version, sha256, size), isOurs: true };
      await this.#options.record(file);
      return { file: { ...file, state: await folder.finish(path, replaced) }, metainfo };
    } finally {
      await parts.close().finally(() => (isWorthKeeping ? folder.release() : folder.delete()));
    }
  }

  #serverFetch(
    parts: Parts,
    folder: UrlWorkFolder,
    known: Pick<ServerFetchOptions, 'first' | 'version' | 'replacedBytes'>,
  ): ServerFetch {
    const { job, request, session, begun } = this.#options;
    const { manager } = this.#parts;
    const progress = this.#progress;
    const server: ServerFetch = new ServerFetch(parts, {
      session,
      name: job.name,
      sha256: request.sha256,
      ...known,
      limiter: manager.downloadLimiter,
      makeRoom: () => deleteCopies(folder.path),
      onReply: (reply) => {
        this.#noteReply(reply);
        progress.size = reply.file.size ?? progress.size;
        progress.show('fetching', server.bytes);
        begun();
      },
      onBytes: (count) => {
        manager.traffic.downMeter.add(this.#scope.clock.now(), count);
        progress.fromServer += count;
        progress.size = server.version.size;
        progress.receive(count);
        progress.show('fetching', server.bytes);
      },
    });
    return server;
  }

  /** Tries this disk first, then the neighbours, and only then the server. */
  async #obtain(server: ServerFetch, { path: folder }: UrlWorkFolder): Promise<Obtained> {
    const { job, request, session, begun } = this.#options;
    const scope = this.#scope;
    const progress = this.#progress;
    const resumed = await server.prepare(scope);
    if (resumed) return { ...resumed, isFromServer: true };
    const { sha256 } = server.version;
    const fromDisk = async (among: Among) => {
      // A digest that only the server states must not give access to a local file.
      if (request.sha256 === undefined) return undefined;
      const search = { request, sha256: request.sha256, job, folder, progress, onFound: begun };
      const copied = await copyFromThisDisk(this.#parts, search, among, scope);
      return copied && { ...copied, isFromServer: false };
    };
    // A script may have got a new URL and kept the old digest. The server should show that mistake.
    const copied = await fromDisk('same URL or name');
    if (copied) return copied;

    const size = request.sha256 ? undefined : plainSizeOf(server.version);
    const election = new Election(size, scope.clock.now());
    if (!request.sha256) election.expect(size);
    const isWorthMeeting = request.isShared && sha256 !== undefined && election.expectedBytes > SMALL_FILE_BYTES;
    const meeting = isWorthMeeting ? this.#options.meet(sha256, { election, bytes: () => server.bytes }) : undefined;
    progress.show(meeting ? 'waiting' : 'asking', server.bytes);
    // This peer is a member already if it shares the file, and then it is its own neighbour.
    const own = isWorthMeeting && !meeting && (await fromDisk('all'));
    if (!meeting || !sha256) return own || { ...(await server.run(scope)), isFromServer: true };
    const place = { folder: job.folder, savedAs: job.name };
    const crowd = { sha256, size, folder, place, peers: request.peers, meeting, election, progress };
    const calls = { onSource: begun, copyFromThisDisk: () => fromDisk('all') };
    return await fetchTogether(server, this.#parts, { ...crowd, ...calls, session }, scope);
  }

  /** The file is complete even if it cannot be shared. */
  async #share({ file, metainfo }: NamedFile): Promise<VerifiedFile> {
    const { job, request } = this.#options;
    const progress = this.#progress;
    if (!request.isShared || !metainfo) return file;
    const shared = { ...file, sha1: sha1Of(metainfo) };
    const listed = this.#parts.contents.get(shared.sha1);
    if (listed && !isAt(listed, job)) {
      progress.note(`it is complete, but not shared: ${ELSEWHERE}`);
      return file;
    }
    await this.#options.record(shared);
    if (listed?.state === 'seeding' && isSameStored(job.file?.state, file.state)) return shared;
    const toShare = { ...job, ...file, metainfo, isOrigin: this.isFetcher || progress.received.total === 0 };
    const problem = await shareFile(this.#parts, toShare, this.#scope).catch((error: Error) => error.message);
    this.#scope.signal.throwIfAborted();
    if (problem === undefined) return shared;
    progress.note(`it is complete, but not shared: ${problem}`);
    return file;
  }

  #verified(version: PartVersion, sha256: string, size: number): Omit<VerifiedFile, 'isOurs'> {
    const digestFrom = this.#options.request.sha256 ? 'user' : version.sha256 ? 'server' : 'download';
    return { source: version.source, validator: version.validator, sha256, size, digestFrom };
  }

  async #hash(path: string, size: number): Promise<HashedFile> {
    const { request } = this.#options;
    const progress = this.#progress;
    const hashes = new FileHashes(request.isShared ? size : undefined);
    const file = await open(path);
    try {
      await hashes.addFile(file, size, this.#scope.signal, (bytes) => progress.show('checking', bytes));
    } finally {
      await file.close();
    }
    return hashes.result();
  }
}

/** A file that is sent compressed may be saved in either form. */
function plainSizeOf({ size, encoding }: PartVersion): number | undefined {
  return encoding ? undefined : size;
}

// One attempt to bring a URL's file to its path, and to share it.

import { open } from 'node:fs/promises';
import { join } from 'node:path';
import type { Scope } from '../../runtime/scope.ts';
import { openFolder } from '../disk/download-folder.ts';
import { type FileState, isSameState } from '../disk/file-layer.ts';
import { Election } from './election.ts';
import { FileHashes, type HashedFile } from './file-hashes.ts';
import { askForFile } from './first-reply.ts';
import type { Seeker, UrlMeeting } from './meeting.ts';
import { hasCopy } from './neighbour-copy.ts';
import { fetchAlone, fetchTogether, type Obtained } from './obtain.ts';
import { isSameVersion, Part, type PartVersion } from './part.ts';
import type { Reply } from './reply.ts';
import { ATTENDED, Retries, UNATTENDED } from './retries.ts';
import { ServerFetch, versionIn } from './server-fetch.ts';
import { ELSEWHERE, forgetContent, isAt, sha1Of, shareFile } from './shared-file.ts';
import type { UrlJob, UrlParts, UrlRequest, VerifiedFile } from './url-job.ts';
import type { UrlProgress } from './url-progress.ts';
import { deleteWorkFolder, fileStateAt, inTheWay, UrlWorkFolder } from './work-folder.ts';

/** A file of this size has nearly arrived with the first reply, so no machine waits for another. */
export const SMALL_FILE_BYTES = 256 * 1024;

export interface UrlRunOptions {
  readonly job: UrlJob;
  readonly request: UrlRequest;
  /** Allows replacing the file that has the name now. */
  readonly overwrite: boolean;
  readonly progress: UrlProgress;
  /** Enters the swarm of the file, which the download may keep after the run. */
  meet(sha256: string, seeker: Seeker): UrlMeeting | undefined;
  /** Stores what is known of the file. Its content is not listed by itself from then on. */
  record(file: VerifiedFile): Promise<void>;
  /** Is called once nothing is found to be in the way. */
  begun(): void;
}

/** A file under its final name. */
interface NamedFile extends Pick<HashedFile, 'metainfo'> {
  readonly file: VerifiedFile & { readonly state: FileState };
}

export class UrlRun {
  /** Whether the bytes have come from the server, so that others may be waiting for them. */
  isFetcher = false;
  readonly #parts: UrlParts;
  readonly #options: UrlRunOptions;
  readonly #scope: Scope;
  readonly #path: string;
  readonly #retries: Retries;

  constructor(parts: UrlParts, options: UrlRunOptions, scope: Scope) {
    this.#parts = parts;
    this.#options = options;
    this.#scope = scope;
    this.#path = join(options.job.folder, options.job.name);
    this.#retries = new Retries(options.request.isUnattended ? UNATTENDED : ATTENDED, (message) => {
      options.progress.retry(message);
      // The server may be away for hours, and `resume` must not wait for it.
      options.begun();
    });
  }

  /**
   * @param first the server's reply, if it has just been asked
   * @throws {UrlError} {@link FileError} {@link StoreError}; the system's error; the reason of the scope's signal
   */
  async run(first: Reply | undefined): Promise<VerifiedFile> {
    const { request, progress, overwrite } = this.#options;
    const { address, sha256 } = request;
    progress.show('asking', progress.bytesDone);
    const reply =
      first ?? (await askForFile(address, { web: this.#parts.web, retries: this.#retries, scope: this.#scope }));
    try {
      const version = versionIn(reply, address, sha256);
      progress.size = version.size;
      progress.sha256 = version.sha256;
      if (version.sha256 !== (reply.file.sha256 ?? version.sha256)) {
        progress.note(`the server states another SHA-256, ${reply.file.sha256}`);
      }
      const present = fileStateAt(this.#path);
      const found = present && (await this.#recognize(present, version));
      if (present && !found && !overwrite) throw inTheWay(this.#path, this.#whyNot(version));
      if (found) reply.close();
      return await this.#share(found ?? (await this.#download(reply, version, present)));
    } finally {
      reply.close();
    }
  }

  /** Returns the file at the path if it is the wanted one already. */
  async #recognize(state: FileState, version: PartVersion): Promise<NamedFile | undefined> {
    const { job, request } = this.#options;
    const former = job.file;
    const sha256 = this.#digestOf(version);
    if (sha256 === undefined || state.bytes !== (version.size ?? state.bytes)) return undefined;
    this.#options.begun();
    const isUnchanged = former?.sha256 === sha256 && isSameState(former.state, state);
    const stored = isUnchanged && former.sha1 && (await this.#parts.manager.storage.storedVersion(former.sha1));
    const isKnown = isUnchanged && (stored || !request.isShared);
    const hashed = isKnown
      ? { sha256, metainfo: stored ? stored.metainfo : undefined }
      : await this.#hash(this.#path, state.bytes);
    if (hashed.sha256 !== sha256 || !isSameState(state, fileStateAt(this.#path))) return undefined;
    await deleteWorkFolder(this.#path);
    const isOurs = isUnchanged && former.isOurs;
    const file = { ...this.#verified(version, sha256, state.bytes), isOurs, state };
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

  async #download(reply: Reply, version: PartVersion, replaced: FileState | undefined): Promise<NamedFile> {
    const { job, request, progress } = this.#options;
    openFolder(job.folder, true);
    const folder = new UrlWorkFolder(this.#path);
    const part = new Part(folder.path, version, request.isShared, this.#scope);
    let isWorthKeeping = true;
    try {
      this.#options.begun();
      if (job.file?.sha1) await forgetContent(this.#parts, job.file.sha1, job);
      await part.open((bytes) => progress.show('checking', bytes));
      const obtained = await this.#obtain(part, reply, folder).catch((error) => {
        progress.show('fetching', part.bytes);
        isWorthKeeping = part.bytes > 0 || hasCopy(folder.path);
        throw error;
      });
      const { sha256, size, path } = obtained;
      this.isFetcher = obtained.isFromServer;
      progress.show('checking', size);
      await part.close();
      // Its pieces could not be hashed without its length.
      const { metainfo } = request.isShared && !obtained.metainfo ? await this.#hash(path, size) : obtained;
      const file = { ...this.#verified(part.version, sha256, size), isOurs: true };
      await this.#options.record(file);
      return { file: { ...file, state: await folder.finish(path, replaced) }, metainfo };
    } finally {
      await part.close().finally(() => (isWorthKeeping ? folder.release() : folder.delete()));
    }
  }

  #obtain(part: Part, reply: Reply, folder: UrlWorkFolder): Promise<Obtained> {
    const { request, progress } = this.#options;
    const { manager, web } = this.#parts;
    const scope = this.#scope;
    const onBytes = (count: number) => {
      manager.traffic.downMeter.add(scope.clock.now(), count);
      progress.fromServer += count;
      progress.size = part.version.size;
      progress.receive(count);
      progress.show('fetching', part.bytes);
    };
    const fetching = { web, retries: this.#retries, limiter: manager.downloadLimiter, onBytes, onNote: progress.note };
    const server = new ServerFetch(part, reply, { ...request, ...fetching });
    const { sha256, size } = part.version;
    const election = new Election(size, scope.clock.now());
    const isWorthMeeting = request.isShared && sha256 !== undefined && election.mostBytes > SMALL_FILE_BYTES;
    const meeting = isWorthMeeting ? this.#options.meet(sha256, { election, bytes: () => part.bytes }) : undefined;
    progress.show(meeting ? 'waiting' : 'fetching', part.bytes);
    if (!meeting || !sha256) return fetchAlone(part, server, scope);
    const place = { folder: this.#options.job.folder, savedAs: this.#options.job.name };
    const crowd = { sha256, size, folder: folder.path, place, peers: request.peers, meeting, election, progress };
    return fetchTogether(part, server, this.#parts, crowd, scope);
  }

  /** The file is complete even if it cannot be shared. */
  async #share({ file, metainfo }: NamedFile): Promise<VerifiedFile> {
    const { job, request, progress } = this.#options;
    if (!request.isShared || !metainfo) return file;
    const shared = { ...file, sha1: sha1Of(metainfo) };
    const listed = this.#parts.contents.get(shared.sha1);
    if (listed && !isAt(listed, job)) {
      progress.note(`it is complete, but not shared: ${ELSEWHERE}`);
      return file;
    }
    await this.#options.record(shared);
    if (listed?.state === 'seeding' && isSameState(job.file?.state, file.state)) return shared;
    const toShare = { ...job, ...file, metainfo, isOrigin: this.isFetcher || progress.received.total === 0 };
    const problem = await shareFile(this.#parts, toShare, this.#scope).catch((error: Error) => error.message);
    this.#scope.signal.throwIfAborted();
    if (problem === undefined) return shared;
    progress.note(`it is complete, but not shared: ${problem}`);
    return file;
  }

  #verified(version: PartVersion, sha256: string, size: number): Omit<VerifiedFile, 'isOurs'> {
    const digestFrom = this.#options.request.sha256 ? 'user' : version.sha256 ? 'server' : 'download';
    return { ...version, sha256, size, digestFrom };
  }

  async #hash(path: string, size: number): Promise<HashedFile> {
    const { request, progress } = this.#options;
    const hashes = new FileHashes(request.isShared ? size : undefined);
    const file = await open(path);
    try {
      await hashes.addFile(file, size, this.#scope.signal, (bytes) => progress.show('checking', bytes));
    } finally {
      await file.close();
    }
    return hashes.finish();
  }
}

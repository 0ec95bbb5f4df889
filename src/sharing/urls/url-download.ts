// One file from a web server: its request, its run, and afterwards its membership in the swarm of that file.

import { rmSync } from 'node:fs';
import { join } from 'node:path';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { fileError } from '../../peer/disk/disk-errors.ts';
import { isSameStored } from '../../peer/disk/stored-state.ts';
import { orNothing } from '../../peer/disk/system-errors.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { Queue } from '../../runtime/queue.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { Held, Seeker, UrlMeeting } from './meeting.ts';
import type { Reply } from './server/reply.ts';
import { ServerSession } from './server/server-session.ts';
import { mayShare, stayForWaiting, waitingFor, withdrawFile } from './shared-file.ts';
import type { UrlJob, UrlParts, VerifiedFile } from './url-job.ts';
import { UrlProgress } from './url-progress.ts';
import { UrlRun, type UrlRunOptions } from './url-run.ts';
import { deleteWorkFolder, fileStateAt, workFolderOf } from './work-folder.ts';

/** A stall causes no event, so listeners are notified this often to check for one. */
const NOTIFY_MS = 1_000;

export type UrlState =
  | { readonly name: 'running' | 'paused' | 'removed' }
  | { readonly name: 'failed'; readonly code: string; readonly message: string }
  | { readonly name: 'complete'; readonly file: VerifiedFile; readonly isFetcher: boolean };

export interface UrlDownloadOwner {
  /** @param job undefined deletes it @throws {StoreError} */
  save(download: UrlDownload, job: UrlJob | undefined): Promise<void>;
  changed(download: UrlDownload): void;
}

export interface StartOptions {
  /** Replaces the present job. */
  readonly job?: UrlJob | undefined;
  /** Of a new request. */
  readonly session?: ServerSession | undefined;
  /** The server's reply, if it has just been asked. */
  readonly reply?: Reply | undefined;
  readonly overwrite?: boolean | undefined;
}

/** Commands and the end of a run take turns, and only they change the state. Commands throw `StoreError`. */
export class UrlDownload {
  /** Resolves when the last `remove` has ended. Removing a shared file outlasts the user's command. */
  removal: Promise<unknown> | undefined;
  /** Stands for its sha1 in the list, until it becomes a content. No other machine learns it. */
  readonly id: string;
  readonly #parts: UrlParts;
  readonly #owner: UrlDownloadOwner;
  readonly #commands = new Queue();
  #job: UrlJob;
  #state: UrlState;
  #progress: UrlProgress;
  /** Owns the run, while there is one. */
  #runScope: Scope | undefined;
  #membership: { readonly sha256: string; readonly meeting: UrlMeeting; readonly scope: Scope } | undefined;

  /** It is paused, or else complete if the job has no request. */
  constructor(id: string, job: UrlJob, parts: UrlParts, owner: UrlDownloadOwner) {
    this.id = id;
    this.#job = job;
    this.#parts = parts;
    this.#owner = owner;
    this.#progress = new UrlProgress(parts.scope.clock);
    if (job.isPaused) Object.assign(this.#progress, job.shown);
    this.#state = job.request ? { name: 'paused' } : { name: 'complete', file: job.file!, isFetcher: false };
  }

  get job(): UrlJob {
    return this.#job;
  }

  get state(): UrlState {
    return this.#state;
  }

  get progress(): UrlProgress {
    return this.#progress;
  }

  get path(): string {
    return join(this.#job.folder, this.#job.name);
  }

  /** The content that has taken its place, once it is complete and shared. */
  get content(): PeerContent | undefined {
    const sha1 = this.#state.name === 'complete' ? this.#state.file.sha1 : undefined;
    return sha1 === undefined ? undefined : this.#parts.contents.get(sha1);
  }

  /** How many connected machines wait for the file that this one has fetched. */
  get waiting(): number {
    const { content } = this;
    const isFetcher = this.#state.name === 'complete' && this.#state.isFetcher;
    return content && isFetcher ? waitingFor(content, this.#membership?.meeting) : 0;
  }

  /** Starts or resumes it. Resolves once it has begun, or has found an obstacle. */
  async start({ job, session, reply, overwrite = false }: StartOptions = {}): Promise<void> {
    const begun = Promise.withResolvers<void>();
    const command = async () => {
      const isDue = this.#state.name === 'paused' || this.#state.name === 'failed';
      if (!job && !isDue) return begun.resolve();
      await this.#stop({ name: 'paused' });
      // The run may have recorded a file meanwhile.
      const isSamePath = !job || join(job.folder, job.name) === this.path;
      await this.#save({
        ...(job ?? this.#job),
        file: isSamePath ? this.#job.file : undefined,
        isPaused: job?.isPaused,
      });
      if (!mayShare(this.#job)) await withdrawFile(this.#parts, this.#job);
      if (job) this.#progress = session?.options.progress ?? new UrlProgress(this.#parts.scope.clock);
      if (reply) this.#progress.size = reply.file.size;
      if (this.#job.isPaused) begun.resolve();
      else this.#run({ session, reply, overwrite }, begun.resolve);
    };
    try {
      await this.#command(command);
    } finally {
      if (!this.#runScope) reply?.close();
    }
    await begun.promise;
    await this.#commands.drained();
  }

  pause(): Promise<void> {
    return this.#command(async () => {
      if (this.#state.name === 'complete') return;
      await this.#stop({ name: 'paused' });
      const { size, bytesDone } = this.#progress;
      await this.#save({ ...this.#job, isPaused: true, shown: { size, bytesDone } });
      await withdrawFile(this.#parts, this.#job);
    });
  }

  /** The content of a complete one must be removed by itself. @throws also as `WorkFolder` */
  remove(deletesFiles: boolean): Promise<void> {
    const removal = this.#command(async () => {
      if (this.#state.name !== 'complete') {
        await this.#stop({ name: 'paused' });
        await withdrawFile(this.#parts, this.#job);
      }
      if (deletesFiles) await deleteWorkFolder(this.path);
      if (deletesFiles && this.#isDeletable([])) rmSync(this.path);
      await this.#owner.save(this, undefined);
      await this.#stop({ name: 'removed' });
    });
    this.removal = Promise.allSettled([removal]);
    return removal;
  }

  /** Returns the paths that `remove` deletes. @param leaving the sha1s that are removed before it */
  deletable(leaving: readonly string[]): { readonly parts: string; readonly file: string | undefined } {
    return { parts: workFolderOf(this.path), file: this.#isDeletable(leaving) ? this.path : undefined };
  }

  /** Makes a finished file the user's own if the user shares it, so that no removal deletes it. */
  async leaveToUserIfShared(): Promise<void> {
    const isShared = this.#shares.some(({ sent }) => !sent);
    if (!isShared || !this.#job.file?.isOurs) return;
    await this.#command(async () => {
      if (this.#state.name === 'running' || !this.#job.file) return;
      const file = { ...this.#job.file, isOurs: false };
      // It holds for this run even if it cannot be saved.
      this.#job = { ...this.#job, file };
      if (this.#state.name === 'complete') this.#state = { ...this.#state, file };
      await this.#save(this.#job);
    });
  }

  /** Call this when its content has changed. It announces the file only while that is whole and shared. */
  followContent(): void {
    if (this.#state.name !== 'complete') return;
    const { sha256, size } = this.#state.file;
    const { content } = this;
    const isWhole = content?.state === 'seeding' && content.download!.have.isFull;
    if (!isWhole || this.#membership?.sha256 !== sha256) this.#leave();
    if (!isWhole || size === 0) return;
    const held = { sha1: content.sha1, size };
    if (!this.#membership) this.#join(sha256, held);
    else if (this.#membership.meeting.own.phase !== 'complete') this.#membership.meeting.hold(held);
  }

  /** See `stayForWaiting`. */
  async stay(signal: AbortSignal): Promise<void> {
    if (this.waiting > 0) await stayForWaiting(this.content!, this.#membership?.meeting, signal);
  }

  /** The contents with which the user shares or sends its file. */
  get #shares(): PeerContent[] {
    return this.#parts.entries.at(this.#job).contents.filter(({ sharedPath }) => sharedPath !== undefined);
  }

  #isDeletable(leaving: readonly string[]): boolean {
    if (this.#state.name !== 'complete' || this.#shares.some(({ sha1 }) => !leaving.includes(sha1))) return false;
    const { isOurs, state } = this.#state.file;
    const present = orNothing(() => fileStateAt(this.path));
    return isOurs && isSameStored(state, present);
  }

  async #command(work: () => Promise<void>): Promise<void> {
    await this.#commands.run(async () => {
      this.#parts.scope.signal.throwIfAborted();
      if (this.#state.name === 'removed') throw new CodedError('NOT_FOUND', `the download ${this.id} was removed`);
      await work().finally(() => this.#owner.changed(this));
    });
  }

  async #stop(state: UrlState): Promise<void> {
    await this.#runScope?.close();
    this.#runScope = undefined;
    this.#leave();
    this.#state = state;
    this.#parts.scope.logger.debug(`url ${this.path}: ${state.name}`);
  }

  #run({ session, reply, overwrite = false }: StartOptions, begun: () => void): void {
    const scope = this.#parts.scope.child();
    const request = this.#job.request!;
    this.#runScope = scope;
    this.#state = { name: 'running' };
    scope.signal.addEventListener('abort', begun);
    scope.every(NOTIFY_MS, () => this.#owner.changed(this));
    const options: UrlRunOptions = {
      job: this.#job,
      request,
      overwrite,
      session: session ?? this.#resumedSession(begun),
      isUnproven: session !== undefined && reply === undefined,
      begun,
      record: (file) => this.#save({ ...this.#job, file }),
      meet: (sha256, seeker) => {
        const meeting = this.#join(sha256, seeker);
        meeting?.members.add(request.peers);
        return meeting;
      },
    };
    if (options.session.options.isUrgent) options.session.onQueued = begun;
    const run = new UrlRun(this.#parts, options, scope);
    const work = async () => {
      const file = await run.run(reply);
      await this.#save({ ...this.#job, file });
      return file;
    };
    // A command that has stopped the run comes first, and its state holds.
    const end = (next: () => Promise<void>) => this.#command(async () => (scope.isClosed ? undefined : await next()));
    scope
      .run(work)
      .then(
        (file) => end(() => this.#complete(file, run.isFetcher)),
        (error) => end(() => this.#fail(error)),
      )
      .catch((error) => scope.logger.debug(`url ${this.path}: ${error.message}`))
      .finally(begun);
  }

  /** The server may be away for hours, and `resume` must not wait for it. */
  #resumedSession(onRetry: () => void): ServerSession {
    const { address, isUnattended } = this.#job.request!;
    const { web, slots } = this.#parts;
    const options = { web, slots, progress: this.#progress, isUnattended };
    const session = new ServerSession(address, { ...options, isUrgent: true, onRetry });
    session.retries.begun();
    return session;
  }

  async #complete(file: VerifiedFile, isFetcher: boolean): Promise<void> {
    await this.#runScope?.close();
    this.#runScope = undefined;
    // If this fails, the next start finds the file complete.
    await this.#save({ ...this.#job, request: undefined }).catch(() => {});
    this.#state = { name: 'complete', file, isFetcher };
    this.#parts.scope.logger.debug(`url ${this.path}: complete`);
    this.followContent();
  }

  async #fail(error: Error): Promise<void> {
    await this.#stop({ name: 'failed', ...this.#problemOf(error) });
    await withdrawFile(this.#parts, this.#job);
  }

  #problemOf(error: Error & { syscall?: string }): { code: string; message: string } {
    const problem = error.syscall === undefined ? error : fileError(this.path, error);
    return { code: (problem as CodedError).code ?? 'INTERNAL', message: problem.message };
  }

  async #save(job: UrlJob): Promise<void> {
    await this.#owner.save(this, job);
    this.#job = job;
  }

  #join(sha256: string, role: Seeker | Held): UrlMeeting | undefined {
    const scope = this.#parts.scope.child();
    const meeting = this.#parts.meetings.join(sha256, role, scope, () => this.#parts.entries.audienceOf(this.id));
    if (meeting) this.#membership = { sha256, meeting, scope };
    else void scope.close();
    return meeting;
  }

  #leave(): void {
    void this.#membership?.scope.close();
    this.#membership = undefined;
  }
}

// The one loop of an entry. It carries out commands in their order. While there is none, it runs the steps of the
// entry's source, which bring the next version. A new command aborts the step and waits for its end, so only one piece
// of work changes a path at a time. With nothing to do, the loop ends, and an idle entry costs no scope and no timer.
//
// Hashing must not hold up other commands. So a plain share hashes before its turn, and a resume after it.

import type { ResumeOptions } from '../../peer/content/content-list.ts';
import { SourceError } from '../../peer/disk/tree/source.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { PathParts } from './path-parts.ts';
import type { FollowingState, VersionSource } from './version-source.ts';

/** This many former sha1s still name a path, besides the first one. The library promises that. */
const MAX_FORMER = 20;

interface LoopCommand {
  /** Never rejects. */
  carryOut(): Promise<void>;
  /** True for a pause and for the end of the source. They cut short what earlier commands do with the source. */
  readonly isStop: boolean;
}

/** What the loop needs of its entry. */
export interface LoopOwner {
  /** For messages. */
  readonly path: string | undefined;
  /** Stores `source` and `isPaused`. Rejects only if `isDurable`. */
  saveSource(isDurable: boolean): Promise<void>;
}

/** Commands resolve once the loop has carried them out, and throw `StoreError`. None may wait for another one. */
export class EntryLoop {
  readonly #owner: LoopOwner;
  readonly #parts: Pick<PathParts, 'scope' | 'contents'>;
  /** The commands that have not begun, the oldest first. */
  readonly #commands: LoopCommand[] = [];
  #looping: Promise<void> | undefined;
  #source: VersionSource | undefined;
  #stopListening: (() => void) | undefined;
  #isPaused = false;
  /** Lasts from the start of the source until it stops. */
  #started: Scope | undefined;
  /** Owns the steps since the last command. Any command closes it. */
  #steps: Scope | undefined;
  /** Owns the command under way, if that concerns the source. Only a stop closes it early. */
  #steering: Scope | undefined;
  /** The sha1s of its source so far, the oldest first. */
  #former: readonly string[] = [];
  #logged = '';

  constructor(owner: LoopOwner, parts: Pick<PathParts, 'scope' | 'contents'>) {
    this.#owner = owner;
    this.#parts = parts;
  }

  get source(): VersionSource | undefined {
    return this.#source;
  }

  get isPaused(): boolean {
    return this.#isPaused;
  }

  /** Undefined without a source. */
  get status(): FollowingState | undefined {
    const source = this.#source;
    if (!source || !this.#isPaused) return source?.state;
    return { ...source.state, state: 'paused', problem: source.lastingProblem ?? null };
  }

  /** Returns whether this was the sha1 of its source not long ago. */
  hasHad(sha1: string): boolean {
    return this.#former.includes(sha1);
  }

  /**
   * Runs a task that changes the path. Nothing aborts it once it has begun, not even closing.
   * @throws the reason of the signal, if that aborts before the task's turn
   */
  run<Result>(task: () => Promise<Result>, signal?: AbortSignal): Promise<Result> {
    return this.#ask(task, false, signal);
  }

  /** Gives the entry another source. Only a command of this loop may call it. */
  setSource(source: VersionSource, isPaused: boolean, formerSha1s: readonly string[] = []): void {
    this.#release()?.close();
    this.#source = source;
    this.#isPaused = isPaused;
    this.#former = [...formerSha1s, ...this.#former];
    this.#stopListening = source.changed.on(() => this.#changed());
  }

  /**
   * Stops the source, and runs a command that may call `setSource`. If that fails, the former source continues.
   * @param command its scope closes if the path is paused or ended meanwhile
   * @param signal see `run`
   */
  steer<Result>(command: (scope: Scope) => Promise<Result>, signal?: AbortSignal): Promise<Result> {
    return this.#ask(() => this.#whileStopped(command), false, signal);
  }

  /** Moves the source here from another loop, whose step waits for this. Only a command of this loop may call it. */
  takeSourceFrom(other: EntryLoop): void {
    const former = other.#former;
    other.#former = [];
    this.setSource(other.#release()!, false, former);
  }

  /** Pauses the source and its contents. @returns false if an earlier command has ended the source */
  pause(): Promise<boolean> {
    return this.#stop(async ({ sha1s }) => {
      this.#isPaused = true;
      // The source is written first, because it decides at the next start.
      await Promise.all([this.#owner.saveSource(true), ...sha1s.map((sha1) => this.#parts.contents.pause(sha1))]);
    });
  }

  /** @returns as `pause` @throws as `ContentList.resume` */
  async resume(options: ResumeOptions): Promise<boolean> {
    const { resumed } = await this.steer(async ({ signal }) => {
      const source = this.#source;
      if (!source) return { resumed: undefined };
      const isRepair = (await source.restore?.(signal, options.keepEdits)) ?? false;
      this.#parts.scope.signal.throwIfAborted();
      this.#isPaused = false;
      const contents = source.sha1s.map((sha1) => this.#resumeContent(sha1, options, isRepair));
      // During a move, the content is not in the list. Hashing must hold up no other command.
      if ((options.folder ?? options.saveAs) !== undefined) await Promise.allSettled(contents);
      return { resumed: Promise.allSettled([...contents, this.#owner.saveSource(true)]) };
    });
    for (const result of (await resumed) ?? []) if (result.status === 'rejected') throw result.reason;
    return resumed !== undefined;
  }

  /** Ends the source permanently. @param tidyUp runs once the source has closed */
  async end(tidyUp?: (source: VersionSource) => Promise<void>): Promise<void> {
    await this.#stop(async (source) => {
      source.close();
      try {
        await tidyUp?.(source);
      } finally {
        this.#release();
        this.#former = [];
        await this.#owner.saveSource(true);
      }
    });
  }

  /** Call this after the scope has closed. It waits for the step and for all tasks. */
  async close(): Promise<void> {
    while (this.#looping) await this.#looping;
    this.#source?.close();
  }

  #stop(command: (source: VersionSource) => Promise<void>): Promise<boolean> {
    const ifAny = async () => {
      const source = this.#source;
      if (source) await command(source);
      return source !== undefined;
    };
    return this.#ask(() => this.#whileStopped(ifAny), true);
  }

  async #ask<Result>(task: () => Promise<Result>, isStop: boolean, signal?: AbortSignal): Promise<Result> {
    signal?.throwIfAborted();
    const { promise, resolve, reject } = Promise.withResolvers<Result>();
    const withdraw = () => {
      this.#commands.splice(this.#commands.indexOf(command), 1);
      reject(signal?.reason);
    };
    const carryOut = () => {
      signal?.removeEventListener('abort', withdraw);
      return Promise.try(task).then(resolve, reject);
    };
    const command = { carryOut, isStop };
    signal?.addEventListener('abort', withdraw);
    this.#commands.push(command);
    this.#interrupt();
    // A command never begins before its caller has finished what it is doing.
    this.#looping ??= Promise.resolve().then(() => this.#loop());
    return await promise;
  }

  #interrupt(): void {
    void this.#steps?.close();
    if (this.#commands.some(({ isStop }) => isStop)) void this.#steering?.close(cancelledShare(this.#name));
  }

  async #loop(): Promise<void> {
    for (;;) {
      const command = this.#commands.shift();
      if (command) await command.carryOut();
      else if (this.#source && !this.#isPaused && !this.#parts.scope.isClosed) await this.#runSteps(this.#source);
      else break;
    }
    this.#looping = undefined;
  }

  async #runSteps(source: VersionSource): Promise<void> {
    const isNew = this.#started === undefined;
    this.#started ??= this.#parts.scope.child();
    const steps = this.#started.child();
    this.#steps = steps;
    if (isNew) {
      source.start(this.#started);
      this.#changed();
    } else source.recheck();
    while (!steps.isClosed) await source.step(steps);
    await steps.close();
    this.#steps = undefined;
  }

  async #whileStopped<Result>(command: (scope: Scope) => Promise<Result>): Promise<Result> {
    this.#parts.scope.signal.throwIfAborted();
    this.#endRun();
    this.#source?.stop();
    const scope = this.#parts.scope.child();
    this.#steering = scope;
    this.#interrupt();
    try {
      return await command(scope);
    } finally {
      await scope.close();
      this.#steering = undefined;
      this.#changed();
    }
  }

  #endRun(): void {
    void this.#started?.close();
    this.#started = undefined;
  }

  #release(): VersionSource | undefined {
    const source = this.#source;
    this.#endRun();
    this.#stopListening?.();
    this.#source = undefined;
    return source;
  }

  async #resumeContent(sha1: string, options: ResumeOptions, isRepair: boolean): Promise<void> {
    const { contents } = this.#parts;
    const content = contents.get(sha1);
    // Only the repair may touch the files that have stopped a content.
    if (isRepair && content?.reason !== undefined) return;
    // A download that an update replaces must not move, nor keep a permission to overwrite files later.
    await contents.resume(sha1, isRepair || content?.isBeingReplaced ? {} : options);
  }

  /** Passes the status on to the log, the publisher, the listeners of the contents and the next run. */
  #changed(): void {
    const { contents } = this.#parts;
    const { source, status } = this;
    if (!source || !status) return;
    this.#log(source, status);
    source.report?.(status);
    const [first, ...later] = new Set([...this.#former, ...source.sha1s]);
    this.#former = [first, ...later.slice(-MAX_FORMER)];
    for (const sha1 of source.sha1s) {
      const content = contents.get(sha1);
      content?.wake();
      if (content) contents.tell(sha1);
    }
    void this.#owner.saveSource(false);
  }

  #log({ saved }: VersionSource, { state, version, newest, problem }: FollowingState): void {
    const reason = problem ? `: ${problem.message}` : '';
    const text = `${state}, version ${version ?? 0} of ${newest ?? 0}${reason}`;
    if (text !== this.#logged) this.#parts.scope.logger.debug(`${saved.role} ${this.#name}: ${text}`);
    this.#logged = text;
  }

  get #name(): string {
    return this.#owner.path ?? this.#source?.saved.sha1 ?? '';
  }
}

function cancelledShare(path: string): SourceError {
  return new SourceError('ABORTED', `sharing ${path} was cancelled, because its watching was paused or ended`);
}

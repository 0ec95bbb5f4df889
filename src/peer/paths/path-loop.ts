import { once } from 'node:events';
import type { Scope } from '../../runtime/scope.ts';
import { untilAborted } from '../../runtime/until-aborted.ts';
import type { ResumeOptions } from '../content/content-list.ts';
import { SourceError } from '../disk/tree/source.ts';
import type { FollowingState, Policy } from './following/policy.ts';
import type { PathParts } from './path-parts.ts';
import type { PolicyJobs } from './policy-jobs.ts';
import type { VersionedPath } from './versioned-path.ts';

/** This many former sha1s still name a path, besides the first one. A caller may act while the next version appears. */
const MAX_FORMER = 20;

/** What a command asks of the loop. */
type Transition =
  | { readonly name: 'pausing' | 'restarting' | 'ending' }
  | { readonly name: 'resuming'; readonly options: ResumeOptions }
  | { readonly name: 'replacing'; readonly policy: Policy; readonly prepare: (step: Scope) => Promise<unknown> };

type Command = Transition & { readonly outcome: PromiseWithResolvers<unknown> };

/** `step` owns the work of a state. A path that `wasPaused` is shown so until the transition is over. */
type State =
  | { readonly name: 'running' | 'paused'; readonly step: Scope }
  | (Command & { readonly step: Scope; readonly wasPaused: boolean });

export interface PathLoopParts extends Pick<PathParts, 'scope' | 'contents'> {
  readonly jobs: PolicyJobs;
  /** Called when `end` has taken effect. No commands may follow. */
  onEnded(): void;
}

/**
 * The one loop of a watched or followed path. Nothing else starts, steps or stops its policy. A command resolves once
 * the loop has carried it out, and throws `StoreError`. The README shows the states.
 */
export class PathLoop {
  readonly #scope: Scope;
  readonly #parts: PathLoopParts;
  /** What the last command wants. `ended` is final. */
  #desired: 'running' | 'paused' | 'ended';
  /** Those that the loop has yet to begin, the oldest first. */
  readonly #commands: Command[] = [];
  #state: State;
  #policy: Policy;
  #path: VersionedPath | undefined;
  /** Its sha1s so far, the oldest first. */
  readonly #sha1s = new Set<string>();
  /** The IDs of the requests that have led to it, until its path and its key are known. */
  readonly #requests: string[] = [];
  #logged = '';

  constructor(policy: Policy, path: VersionedPath | undefined, isPaused: boolean, parts: PathLoopParts) {
    this.#scope = parts.scope.child();
    this.#parts = parts;
    this.#policy = policy;
    this.#desired = isPaused ? 'paused' : 'running';
    this.#state = { name: this.#desired, step: this.#scope.child() };
    this.moveTo(path);
    policy.changed.on(() => this.#changed());
    this.#scope.defer(() => this.#policy.close());
  }

  get policy(): Policy {
    return this.#policy;
  }

  /** Undefined until a follower has learned it, or has taken it over. */
  get path(): VersionedPath | undefined {
    return this.#path;
  }

  get isEnding(): boolean {
    return this.#desired === 'ended';
  }

  get status(): FollowingState {
    const { state } = this.#policy;
    if (!isShownPaused(this.#state)) return state;
    return { ...state, state: 'paused', problem: this.#policy.lastingProblem ?? null };
  }

  /** Returns whether this was its sha1 not long ago. */
  hasHad(sha1: string): boolean {
    return this.#sha1s.has(sha1);
  }

  /** Call it once. @param sha1 the name of the path so far */
  start(sha1 = this.#policy.saved.sha1): void {
    this.#sha1s.add(sha1);
    this.#scope.spawn(() => this.#loop());
  }

  pause(): Promise<void> {
    if (!this.isEnding) this.#desired = 'paused';
    return this.#ask({ name: 'pausing' });
  }

  /** @throws as `ContentList.resume` */
  async resume(options: ResumeOptions): Promise<void> {
    if (!this.isEnding) this.#desired = 'running';
    await this.#ask({ name: 'resuming', options });
    await this.save();
  }

  /** Lets the policy try again now. A paused path stays paused. */
  async restart(): Promise<void> {
    // A resume may hash for a long time, and then starts the policy anyway.
    if (this.#state.name !== 'resuming') await this.#ask({ name: 'restarting' });
  }

  /**
   * Stops the policy, and runs another one once it is prepared. If that fails, the path continues as it was.
   * @throws as `prepare`, whose scope closes if the path is paused or ended meanwhile
   */
  async replace<Result>(policy: Policy, prepare: (step: Scope) => Promise<Result>): Promise<Result> {
    let prepared: Promise<Result> | undefined;
    await this.#ask({ name: 'replacing', policy, prepare: (step) => (prepared = prepare(step)) });
    await this.save();
    return await prepared!;
  }

  /** Ends the policy permanently, and a follower's update under way. */
  end(): Promise<void> {
    this.#desired = 'ended';
    return this.#ask({ name: 'ending' });
  }

  moveTo(path: VersionedPath | undefined): void {
    if (this.#path?.policy === this.#policy) this.#path.policy = undefined;
    this.#path = path;
    if (path) path.policy = this.#policy;
  }

  /** Remembers that a `get --follow` with this ID has led here. */
  addRequest(id: string): void {
    this.#requests.push(id);
    this.#changed();
  }

  async save(isDurable = true): Promise<void> {
    if (this.isEnding) return;
    const { jobs } = this.#parts;
    const { key } = this.#policy.state;
    const outcome = key !== null && this.#path && { key, savedAs: this.#path.place.savedAs };
    const requests = outcome ? this.#requests.splice(0).map((id) => jobs.requests.save(id, outcome)) : [];
    const job = { ...this.#policy.saved, isPaused: this.#desired === 'paused' };
    await Promise.all([...requests, jobs.save(job, isDurable)]);
  }

  async #ask(transition: Transition): Promise<void> {
    this.#scope.signal.throwIfAborted();
    const outcome = Promise.withResolvers<unknown>();
    this.#commands.push({ ...transition, outcome });
    this.#interrupt();
    await outcome.promise;
  }

  /** Any command ends a lasting state. Only a pause or the end cuts a transition short. */
  #interrupt(): void {
    const { name, step } = this.#state;
    const isLasting = name === 'running' || name === 'paused';
    if (isLasting ? this.#commands.length === 0 : !this.#isStopPending) return;
    void step.close(name === 'replacing' ? cancelledShare(this.#name) : undefined);
  }

  get #isStopPending(): boolean {
    return this.#commands.some(({ name }) => name === 'pausing' || name === 'ending');
  }

  async #loop(): Promise<void> {
    for (let state: State | undefined = this.#state; state; state = this.#choose()) {
      this.#state = state;
      this.#interrupt();
      const work = this.#work(state);
      await Promise.allSettled([work]);
      await state.step.close();
      // The caller continues only after the next state has begun.
      if ('outcome' in state) state.outcome.resolve(work);
      else await work;
    }
    for (const { outcome } of this.#commands.splice(0)) outcome.reject(this.#scope.signal.reason);
    void this.#scope.close();
  }

  /** Returns undefined if the loop is over. */
  #choose(): State | undefined {
    if (this.#scope.isClosed) return undefined;
    const command = this.#commands.shift();
    if (command) return { ...command, step: this.#scope.child(), wasPaused: isShownPaused(this.#state) };
    return this.#desired === 'ended' ? undefined : { name: this.#desired, step: this.#scope.child() };
  }

  async #work(state: State): Promise<unknown> {
    const { step } = state;
    if (state.name === 'running') this.#policy.start(step);
    else this.#policy.stop();
    this.#changed();
    switch (state.name) {
      case 'running':
        while (!step.isClosed) await this.#policy.step(step);
        return;
      case 'paused':
        return step.isClosed || (await once(step.signal, 'abort'));
      case 'pausing':
        // The job is written first, because it decides at the next start.
        return await Promise.all([this.save(), ...this.#policy.sha1s.map((sha1) => this.#parts.contents.pause(sha1))]);
      case 'resuming':
        return await this.#resumeContents(state.options, step.signal);
      case 'restarting':
        return;
      case 'replacing':
        await state.prepare(step);
        return this.#adopt(state.policy);
      case 'ending':
        return await this.#end();
    }
  }

  async #resumeContents(options: ResumeOptions, signal: AbortSignal): Promise<void> {
    const isRepair = !this.isEnding && (await this.#policy.restore?.(signal));
    this.#scope.signal.throwIfAborted();
    const { contents } = this.#parts;
    const resume = async (sha1: string) => {
      const content = contents.get(sha1);
      // Only the repair may touch the files that have stopped a content.
      if (isRepair && content?.reason !== undefined) return;
      // A download that an update replaces must not move, nor keep a permission to overwrite files later.
      await contents.resume(sha1, isRepair || content?.isHeldByUpdate ? {} : options);
    };
    const resumed = Promise.all(this.#policy.sha1s.map(resume));
    // A pause must not wait for hashing. It must wait for a move, during which the content is not in the list.
    const isMove = (options.folder ?? options.saveAs) !== undefined;
    await untilAborted(resumed, isMove ? undefined : signal).catch((error) => {
      if (error !== signal.reason) throw error;
    });
  }

  #adopt(policy: Policy): void {
    this.#policy.close();
    this.#policy = policy;
    this.moveTo(this.#path);
    policy.changed.on(() => this.#changed());
    if (!this.isEnding && !this.#isStopPending) this.#desired = 'running';
  }

  async #end(): Promise<void> {
    const { id, role } = this.#policy.saved;
    this.#policy.close();
    try {
      if (role === 'follow') await this.#path?.cancel();
    } finally {
      this.moveTo(undefined);
      this.#parts.onEnded();
      await this.#parts.jobs.delete(id);
    }
  }

  /** Passes the status on to the log, the publisher, the listeners of the contents and the next run. */
  #changed(): void {
    const { contents, jobs } = this.#parts;
    const { status } = this;
    this.#log(status);
    this.#policy.report?.(status);
    for (const sha1 of this.#policy.sha1s) {
      this.#sha1s.add(sha1);
      const content = contents.get(sha1);
      content?.wake();
      if (content) contents.tell(sha1);
    }
    for (const sha1 of [...this.#sha1s].slice(1, -MAX_FORMER)) this.#sha1s.delete(sha1);
    this.save(false).catch(jobs.warn);
  }

  #log({ state, version, newest, problem }: FollowingState): void {
    const { name } = this.#state;
    const reason = problem ? `: ${problem.message}` : '';
    const text = name === 'running' ? `${state}, version ${version ?? 0} of ${newest ?? 0}${reason}` : name;
    if (text !== this.#logged) this.#scope.logger.debug(`${this.#policy.saved.role} ${this.#name}: ${text}`);
    this.#logged = text;
  }

  get #name(): string {
    return this.#path?.path ?? this.#policy.saved.sha1;
  }
}

function isShownPaused(state: State): boolean {
  return state.name === 'paused' || state.name === 'pausing' || ('wasPaused' in state && state.wasPaused);
}

function cancelledShare(path: string): SourceError {
  return new SourceError('ABORTED', `sharing ${path} was cancelled, because its watching was paused or ended`);
}

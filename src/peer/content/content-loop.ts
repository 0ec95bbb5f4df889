import { Emitter } from '../../runtime/emitter.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { StoreError } from '../store/messages/storage-messages.ts';
import { isStopped, type LoopState } from './content-state.ts';
import { choreOf, type Step, type StepName, type SteppedContent, stepOf } from './content-steps.ts';
import { DesiredState } from './desired-state.ts';
import { interruptionOf, needsHashing, stopOf, successorOf, type Transition } from './next-state.ts';

export interface LoopedContent extends SteppedContent {
  readonly sha1: string;
  readonly name: string | undefined;
  /** Makes announces, connections and listeners follow the state. It may give commands. */
  followState(): void;
  /** Ends its connections. It is called once, after the scope has closed. */
  release(): void;
}

interface RunningStep {
  readonly name: StepName;
  /** Closing it aborts the step. */
  readonly scope: Scope;
}

/**
 * If these steps fail, the commands that wait for them fail too. After the others, the content's reason tells the user
 * what to do.
 */
const REJECTING_STEPS: ReadonlySet<StepName> = new Set(['open', 'choose', 'mark', 'hash', 'verify']);
/** Any failure of these may affect pieces that were verified before. */
const WRITING_STEPS: ReadonlySet<StepName> = new Set(['claim', 'finish', 'verify']);

/**
 * The only owner of a content's state. Others change `desired` and call `update`. The loop then aborts its step if that
 * is no longer wanted, waits for it, and chooses the next. Between steps it holds no task and no timer.
 */
export class ContentLoop {
  readonly desired = new DesiredState();
  readonly #content: LoopedContent;
  /** Fires after each update, and with the error of a step. */
  readonly #updates = new Emitter<Error | undefined>();
  #state: LoopState = { name: 'new' };
  /** Defined until the step has ended, even if it was aborted. */
  #step: RunningStep | undefined;
  /** What the last step has returned, until the next change of state. */
  #outcome: Transition | undefined;
  #isUpdating = false;
  /** True from a stop until the next claim. Until then, the store may report one error from before the resume. */
  #mayGetStaleError = false;

  constructor(content: LoopedContent) {
    this.#content = content;
  }

  get state(): LoopState {
    return this.#state;
  }

  get step(): StepName | undefined {
    return this.#step?.name;
  }

  /** True if it has done all that it can without other peers. */
  get isResting(): boolean {
    if (this.#step) return this.#step.name === 'search' && !this.#step.scope.isClosed;
    return !this.#isDraining;
  }

  /** Call this when what is wanted, or what is there, may have changed. A stop takes effect before it returns. */
  update(): void {
    // A listener gives a command. The running update sees it with its next move.
    if (this.#isUpdating) return;
    this.#isUpdating = true;
    try {
      do this.#content.followState();
      while (this.#move());
    } finally {
      this.#isUpdating = false;
    }
    this.#updates.emit(undefined);
  }

  /** Updates, and waits until the condition holds. @throws the error of a step that fails meanwhile */
  async reach(condition: () => boolean): Promise<void> {
    const reached = Promise.withResolvers<void>();
    const remove = this.#updates.on((error) => {
      if (error) reached.reject(error);
      else if (condition()) reached.resolve();
    });
    this.update();
    await reached.promise.finally(remove);
  }

  /** Waits until the condition holds. Never rejects. */
  async until(condition: () => boolean): Promise<void> {
    await this.#updates.until(() => !this.#isUpdating && condition());
  }

  /** Notes that the files could not be read or written. Call `update` next. */
  noteFailure(error: StoreError): void {
    // A staged download reads unchanged files where they are, and the user may edit them at any time.
    if (error.code === 'LOST_PIECES') this.desired.markUnverified(error.pieces);
    else {
      this.desired.distrust(error);
      this.#stopFor(error);
    }
  }

  #stopFor(error: StoreError): void {
    // Work from before a stop may fail because of the problem that the user has solved since.
    if (!isStopped(this.#state)) this.desired.obstacle ??= { name: 'failed', problem: error };
  }

  /** True while pieces from before a stop are still being written. */
  get #isDraining(): boolean {
    return isStopped(this.#state) && this.#content.download?.isWriting === true;
  }

  /** Changes the state, or starts a step. @returns false if there is nothing to do now */
  #move(): boolean {
    const state = this.#state;
    const { scope, download } = this.#content;
    if (state.name === 'closed') return false;
    if (scope.isClosed) {
      this.#enter({ to: { name: 'closed', last: state }, because: 'it was removed, or the peer stops' });
      this.#content.release();
      return false;
    }
    if (download && !needsHashing(this.desired, download)) this.desired.wantsCheck = false;
    const stop = stopOf(this.desired, this.#content);
    if (stop && !isSameStop(stop.to, state)) return this.#enter(stop);
    const interruption = download && !isStopped(state) && interruptionOf(state, this.desired, download);
    if (interruption) return this.#enter(interruption);
    // Hashing may take hours, and it continues where it was aborted.
    if (this.#step?.name === 'hash' && choreOf(state, this.desired, download!)) void this.#step.scope.close();
    if (this.#step || this.#isDraining) return false;
    if (this.#outcome) return this.#enter(this.#outcome);
    return this.#beginChore() || (!stop && this.#advance());
  }

  #beginChore(): boolean {
    const { desired } = this;
    const { download } = this.#content;
    if (!download) return false;
    const { unverifiedPieces } = desired;
    desired.unverifiedPieces = undefined;
    if (unverifiedPieces) download.markUnverified(unverifiedPieces);
    return this.#begin(choreOf(this.#state, desired, download));
  }

  #advance(): boolean {
    const successor = successorOf(this.#state, this.desired, this.#content);
    if (successor) return this.#enter(successor);
    return this.#begin(stepOf(this.#state, this.desired, this.#content));
  }

  #enter({ to, because }: Transition): true {
    const { scope, sha1, name } = this.#content;
    if (scope.logger.writes('debug')) {
      scope.logger.debug({ sha1 }, `${name ?? sha1}: ${this.#state.name} -> ${to.name}, because ${because}`);
    }
    this.#state = to;
    if (isStopped(to)) this.#mayGetStaleError = true;
    this.#outcome = undefined;
    void this.#step?.scope.close();
    return true;
  }

  #begin(step: Step | undefined): boolean {
    if (!step) return false;
    const scope = this.#content.scope.child();
    this.#step = { name: step.name, scope };
    scope.spawn((signal) => this.#run(step, scope, signal));
    return true;
  }

  async #run({ name, run }: Step, scope: Scope, signal: AbortSignal): Promise<void> {
    try {
      const outcome = await run(signal);
      if (name === 'claim' && !signal.aborted) this.#mayGetStaleError = false;
      if (outcome && !signal.aborted) this.#outcome = outcome;
    } catch (error) {
      this.#stepFailed(name, error as StoreError, signal.aborted);
    }
    this.#step = undefined;
    this.update();
    void scope.close();
  }

  #stepFailed(name: StepName, error: StoreError, wasAborted: boolean): void {
    if (error.code === 'LOST_PIECES' && error.pieces.length > 0) {
      this.noteFailure(error);
      return;
    }
    if (WRITING_STEPS.has(name) || error.code === 'CHUNKS_LOST') this.desired.distrust(error);
    if (error.isDeferred && this.#mayGetStaleError && !wasAborted) {
      // The user may have solved the problem since. The step runs again, and a problem that remains shows again.
      this.#mayGetStaleError = false;
      return;
    }
    // A choice that cannot be saved is dropped, and the former one holds.
    if (name !== 'choose') this.#stopFor(error);
    // Only the error of `open` explains why there is no download.
    const isOfInterest = !wasAborted || name === 'open';
    if (isOfInterest && REJECTING_STEPS.has(name)) this.#updates.emit(error);
  }
}

/** A content that fails again while it is being resumed shows the new problem. */
function isSameStop(next: LoopState, state: LoopState): boolean {
  return next.name === 'failed' ? next === state : next.name === state.name;
}

import type { ReplicatedLog } from '../../../cluster/replicated-log.ts';
import { Emitter } from '../../../runtime/emitter.ts';
import { type LogGroups, MAX_BATCH_BYTES } from '../../answering/log-group.ts';
import type { TrackerState } from '../../state/tracker-state.ts';

/**
 * Decides for all UDP front ends whether they may answer, and keeps requests in order across a gap in the lease.
 *
 * The first front end that cannot answer closes the gate. All front ends then hand back the announces that wait for the
 * log, and later requests are held behind those. When this instance may answer again, the held requests come first. So
 * an announce that is processed a second time never undoes a later one of the same peer.
 *
 * The first master of a cluster also holds requests until it has stored the secret for connection IDs.
 */
export class LeaseGate {
  readonly #log: ReplicatedLog;
  readonly #groups: LogGroups;
  readonly #state: TrackerState;
  readonly #answerHeld: () => void;
  readonly #handBacks = new Emitter<number>();
  #isClosed = false;
  /**
   * Runs while this instance is the master and the gate is closed, because no event reports the return of the lease.
   */
  #polling: NodeJS.Timeout | undefined;
  /**
   * Defined if the gate has closed on a crowded open group: `LogGroups.proposed` at that time, and how often to wait
   * for the next.
   */
  #crowd: { readonly proposed: number; polls: number } | undefined;

  /** @param answerHeld passes the held requests to the front ends again */
  constructor(log: ReplicatedLog, groups: LogGroups, state: TrackerState, answerHeld: () => void) {
    this.#log = log;
    this.#groups = groups;
    this.#state = state;
    this.#answerHeld = answerHeld;
    log.on('role', () => {
      this.close();
      this.#poll();
    });
  }

  /** False while requests may be held. */
  get isOpen(): boolean {
    return !this.#isClosed;
  }

  mayAnswer(): boolean {
    return !this.#isClosed && this.#isReady();
  }

  /**
   * Adds a front end's function that hands back the announces that wait for a group. Returns a function that removes
   * it.
   */
  onClose(handBack: (group: number) => void): () => void {
    return this.#handBacks.on(handBack);
  }

  close(): void {
    if (this.#isClosed) return;
    this.#isClosed = true;
    const { writer, proposed } = this.#groups;
    this.#crowd = writer.bytes > CROWDED_BYTES ? { proposed, polls: CROWDED_MS / POLL_MS } : undefined;
    for (const group of this.#groups.unsettled) this.#handBacks.emit(group);
    this.#poll();
  }

  /**
   * Answers the held requests and admits new ones, if this instance has the lease. Do not call this from a front end.
   */
  tryToOpen(): void {
    if (!this.#isClosed || !this.#isReady()) return;
    // The held announces would be written into the same group again, and those that do not fit would be dropped.
    if (this.#crowd?.proposed === this.#groups.proposed && --this.#crowd.polls > 0) return;
    this.#isClosed = false;
    this.#poll();
    this.#answerHeld();
  }

  #isReady(): boolean {
    return this.#state.connectionIds !== undefined && this.#log.mayAnswer();
  }

  #poll(): void {
    clearInterval(this.#polling);
    const awaitsLease = this.#isClosed && this.#log.status.role === 'master';
    this.#polling = awaitsLease ? setInterval(() => this.tryToOpen(), POLL_MS).unref() : undefined;
  }
}

const POLL_MS = 2;
const CROWDED_BYTES = MAX_BATCH_BYTES / 16;
/** After this time the log seems to be stuck, and requests that change nothing must not wait for it. */
const CROWDED_MS = 1_000;

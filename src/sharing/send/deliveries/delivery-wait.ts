// What "done" means for contents that were offered to other machines. The wait looks at them when they have changed,
// and when one of its own deadlines has come.

import { lacksInWords } from '../../../peer/base/lacks.ts';
import { STALL_MS } from '../../../peer/content/stall.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { shownName, withoutCodes } from '../../../runtime/text/visible-text.ts';
import { untilAborted } from '../../../runtime/until-aborted.ts';
import { firstAfter, THROTTLE_MS, Wakeup } from '../../../runtime/wakeup.ts';
import type { Delivery, MachineStatus, WaitOptions } from '../../base/peer-control.ts';
import { PeerError, timedOut } from '../../base/peer-error.ts';
import { isUncountedWork } from '../../base/progress-timeout.ts';

/** How long to wait for a machine from the moment that it counts as silent. */
export const SILENCE_TIMEOUT_MS = 30_000;
/** If it is unknown who is there, no new machine may have answered for this long before the wait ends. */
export const LATECOMERS_MS = 3_000;

const NOBODY = 'no other machine answered; is `swarmkeeper peer` running there, or is a firewall in the way?';

/** Some machines do not have what was offered to them. */
export class NotEverywhereError<Machine extends MachineStatus = MachineStatus> extends PeerError {
  readonly missing: readonly Machine[];
  readonly total: number;

  constructor(missing: readonly Machine[], total: number) {
    const names = missing
      .map(({ name, state, reason, lacks }) => `${name} (${lacksInWords(lacks) ?? reason ?? state})`)
      .join(', ');
    super(
      'NOT_EVERYWHERE',
      total === 0 ? NOBODY : `${missing.length} of ${total} downloads are not complete: ${names}`,
    );
    this.missing = missing;
    this.total = total;
  }
}

/** Returns whether a machine has all that the delivery contains, as far as its disk can store it. */
export function hasAllBytes({ state }: Pick<MachineStatus, 'state'>): boolean {
  return state === 'done' || state === 'incomplete';
}

export interface DeliveryStatus<Machine extends MachineStatus = MachineStatus> {
  /** One row for each machine and content. */
  readonly machines: Machine[];
  /** True if every machine that is there has answered, so that no latecomer is expected. */
  readonly isSearchComplete?: boolean | undefined;
}

export interface DeliverySource<Machine extends MachineStatus = MachineStatus> {
  status(): Promise<DeliveryStatus<Machine>>;
  /** Calls a listener when `status` may have another result, until the returned function is called. */
  readonly changes: { on(listener: () => void): () => void };
}

export function delivery(source: DeliverySource, scope: Scope): Delivery {
  return {
    machines: async () => (await source.status()).machines,
    completed: (options) => everywhere(source, options ?? {}, scope),
  };
}

/**
 * Resolves when every machine is done.
 * @throws {NotEverywhereError} if the others are complete and some machine declined, stopped, is silent or lacks something
 * @throws {PeerError} TIMED_OUT if no machine has made progress for `timeoutMs`
 */
export async function everywhere<Machine extends MachineStatus>(
  source: DeliverySource<Machine>,
  { signal, onProgress, timeoutMs = Number.POSITIVE_INFINITY }: WaitOptions<Machine[]>,
  scope: Scope,
): Promise<Machine[]> {
  const { clock } = scope;
  const wait = new DeliveryWait(clock.now());
  const timeout = new DeliveryTimeout(timeoutMs, clock.now());
  const waiting = scope.child();
  const stop = signal ? AbortSignal.any([signal, waiting.signal]) : waiting.signal;
  let due = Promise.withResolvers<void>();
  let status: Promise<DeliveryStatus<Machine>> | undefined;
  const wakeup = new Wakeup(waiting, () => due.resolve());
  const stopListening = source.changes.on(() => {
    status = undefined;
    due.resolve();
  });
  try {
    for (;;) {
      stop.throwIfAborted();
      due = Promise.withResolvers();
      const isFresh = status === undefined;
      status ??= source.status();
      const { machines: all, isSearchComplete } = await status;
      const nowMs = clock.now();
      const isOver = wait.isOver(all, nowMs, isSearchComplete);
      const hasTimedOut = timeout.hasPassed(all, nowMs);
      if ((isOver || hasTimedOut) && !isFresh) {
        // The event of a change may still be on its way.
        status = undefined;
        continue;
      }
      onProgress?.(all);
      if (isOver) return requireAllDone(all);
      if (hasTimedOut) throw timedOut('sending', timeoutMs, obstacles(all));
      wakeup.at(firstAfter(nowMs, [...wait.deadlinesMs, timeout.deadlineMs]));
      // Programs redraw in `onProgress`, and expect it several times per second.
      if (onProgress) wakeup.at(nowMs + THROTTLE_MS);
      await untilAborted(due.promise, stop);
    }
  } finally {
    stopListening();
    void waiting.close();
  }
}

function requireAllDone<Machine extends MachineStatus>(all: Machine[]): Machine[] {
  const missing = all.filter(({ state }) => state !== 'done');
  if (missing.length === 0 && all.length > 0) return all;
  throw new NotEverywhereError(missing, all.length);
}

/** For a machine that has no reason yet, because the time limit is shorter than STALL_MS. */
const PLAIN_REASONS = {
  silent: 'no answer',
  asked: 'its user has not accepted yet',
  declined: 'its user declined',
  downloading: 'it receives nothing',
  paused: 'paused by its user',
  incomplete: 'its copy is incomplete',
};

function obstacles(all: readonly MachineStatus[]): string {
  const named = all.flatMap(({ name, state, stall, reason }) =>
    state === 'done' ? [] : `${shownName(name)} (${withoutCodes(stall?.message ?? reason ?? PLAIN_REASONS[state])})`,
  );
  return all.length === 0 ? NOBODY : [...new Set(named)].join(', ');
}

/** Decides when all machines together have made no progress for too long. */
class DeliveryTimeout {
  readonly #timeoutMs: number;
  #progressedAtMs: number;
  #bytesDone = 0;
  /** The most downloads that were accepted at the same time. A machine that only comes and goes makes no progress. */
  #accepted = 0;
  /** While the machines stay as they are, their last progress is at most this old. */
  #longestIdleMs = Number.POSITIVE_INFINITY;

  constructor(timeoutMs: number, nowMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#progressedAtMs = nowMs;
  }

  get deadlineMs(): number {
    return this.#progressedAtMs + this.#timeoutMs;
  }

  /** Must be called with every change of the machines. */
  hasPassed(all: readonly MachineStatus[], nowMs: number): boolean {
    const bytesDone = all.reduce((sum, each) => sum + each.bytesDone, 0);
    const accepted = all.filter((each) => each.state === 'downloading' || hasAllBytes(each)).length;
    const downloading = all.filter(({ state }) => state === 'downloading');
    // A speed is an average that outlasts the data, so only a limit that cannot wait for a stall relies on it.
    const isShort = this.#timeoutMs < STALL_MS;
    const isBusy = downloading.some(({ stall, bytesPerSecond }) =>
      stall ? isUncountedWork(stall) : isShort && bytesPerSecond > 0,
    );
    this.#progressedAtMs = Math.max(this.#progressedAtMs, nowMs - this.#longestIdleMs);
    if (bytesDone !== this.#bytesDone || accepted > this.#accepted) this.#progressedAtMs = nowMs;
    this.#bytesDone = bytesDone;
    this.#accepted = Math.max(this.#accepted, accepted);
    // A machine without a stall has advanced within STALL_MS, perhaps with work that no byte count shows.
    const isAdvancing = !isShort && downloading.some(({ stall }) => !stall);
    this.#longestIdleMs = isBusy ? 0 : isAdvancing ? STALL_MS : Number.POSITIVE_INFINITY;
    if (isBusy || isAdvancing) return false;
    // Otherwise only the short wait for latecomers is left.
    const isAwaited = all.length === 0 || all.some(({ state }) => ['silent', 'asked', 'downloading'].includes(state));
    return isAwaited && nowMs >= this.deadlineMs;
  }
}

/** Decides when nothing more can be expected of the machines. */
export class DeliveryWait {
  readonly #startedAtMs: number;
  /** Since when each silent machine has been so, by id. */
  #silentAtMs = new Map<string, number>();
  #answering = 0;
  #latestAtMs: number;

  constructor(nowMs: number) {
    this.#startedAtMs = nowMs;
    this.#latestAtMs = nowMs;
  }

  /** The times at which `isOver` may become true although no machine changes. */
  get deadlinesMs(): number[] {
    const silentAtMs = Math.max(this.#startedAtMs, ...this.#silentAtMs.values());
    return [silentAtMs + SILENCE_TIMEOUT_MS, this.#latestAtMs + LATECOMERS_MS];
  }

  /** Must be called with every change of the machines. */
  isOver(all: readonly MachineStatus[], nowMs: number, isSearchComplete = false): boolean {
    const answering = all.filter(({ host }) => host !== null).length;
    if (answering !== this.#answering) this.#latestAtMs = nowMs;
    this.#answering = answering;
    if (all.length > 0 && all.every(({ mistake }) => mistake)) return true;
    const silent = all.filter(({ state, mistake }) => state === 'silent' && !mistake);
    this.#silentAtMs = new Map(silent.map(({ id }) => [id, this.#silentAtMs.get(id) ?? nowMs]));
    if (all.some(({ state }) => state === 'asked' || state === 'downloading')) return false;
    const waitingSince = all.length === 0 ? [this.#startedAtMs] : [...this.#silentAtMs.values()];
    if (waitingSince.some((atMs) => nowMs < atMs + SILENCE_TIMEOUT_MS)) return false;
    return isSearchComplete || nowMs >= this.#latestAtMs + LATECOMERS_MS;
  }
}

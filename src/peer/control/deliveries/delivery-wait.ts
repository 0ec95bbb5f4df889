// What "done" means for contents that were offered to other machines.

import type { Emitter } from '../../../runtime/emitter.ts';
import type { Scope } from '../../../runtime/scope.ts';
import { shownName, withoutCodes } from '../../../runtime/text/visible-text.ts';
import { STALL_MS } from '../../content/stall.ts';
import type { Delivery, MachineStatus, WaitOptions } from '../peer-control.ts';
import { PeerError, timedOut } from '../peer-error.ts';
import { isUncountedWork } from '../progress-timeout.ts';

const LOOK_MS = 200;
/** How long to wait for a machine from the moment that it counts as silent. */
export const PATIENCE_MS = 30_000;
/** If it is unknown who is there, no new machine may have answered for this long before the wait ends. */
export const LATECOMERS_MS = 3_000;

const NOBODY = 'no other machine answered; is `swarmkeeper peer` running there, or is a firewall in the way?';

/** Some machines do not have what was offered to them. */
export class NotEverywhereError<Machine extends MachineStatus = MachineStatus> extends PeerError {
  readonly missing: readonly Machine[];
  readonly total: number;

  constructor(missing: readonly Machine[], total: number) {
    const names = missing.map(({ name, state, reason }) => `${name} (${reason ?? state})`).join(', ');
    super(
      'NOT_EVERYWHERE',
      total === 0 ? NOBODY : `${missing.length} of ${total} downloads are not complete: ${names}`,
    );
    this.missing = missing;
    this.total = total;
  }
}

/**
 * Returns true for a machine that is listed only because it was seen in an earlier run. Once it answers, it gets
 * another id.
 */
export function isRemembered({ id }: MachineStatus): boolean {
  return id.includes('@');
}

export interface DeliveryStatus<Machine extends MachineStatus = MachineStatus> {
  /** One entry for each machine and content. */
  readonly machines: Machine[];
  /** True if every machine that is there has answered, so that no latecomer is expected. */
  readonly isSearchComplete?: boolean | undefined;
}

export interface DeliverySource<Machine extends MachineStatus = MachineStatus> {
  status(): Promise<DeliveryStatus<Machine>>;
  /** Emits when the wait may be over, so that it need not last until the next look. */
  readonly settled?: Pick<Emitter, 'on'>;
}

export function delivery(source: DeliverySource, scope: Scope): Delivery {
  return {
    machines: async () => (await source.status()).machines,
    completed: (options) => everywhere(source, options ?? {}, scope),
  };
}

/**
 * Resolves when every machine is done.
 * @throws {NotEverywhereError} if the others are complete and some machine declined, stopped or is silent
 * @throws {PeerError} TIMED_OUT if no machine has made progress for `timeoutMs`
 */
export async function everywhere<Machine extends MachineStatus>(
  source: DeliverySource<Machine>,
  { signal, onProgress, timeoutMs = Number.POSITIVE_INFINITY }: WaitOptions<Machine[]>,
  scope: Scope,
): Promise<Machine[]> {
  const wait = new DeliveryWait(scope.clock.now());
  const timeout = new DeliveryTimeout(timeoutMs, scope.clock.now());
  for (;;) {
    signal?.throwIfAborted();
    const { machines: all, isSearchComplete } = await source.status();
    onProgress?.(all);
    if (wait.isOver(all, scope.clock.now(), isSearchComplete)) {
      const missing = all.filter(({ state }) => state !== 'done');
      if (missing.length === 0 && all.length > 0) return all;
      throw new NotEverywhereError(missing, all.length);
    }
    if (timeout.hasPassed(all, scope.clock.now())) throw timedOut('sending', timeoutMs, obstacles(all));
    await nextLook(source, scope, signal);
  }
}

/** @throws as `Scope.sleep` */
async function nextLook({ settled }: DeliverySource, scope: Scope, signal: AbortSignal | undefined): Promise<void> {
  const waiting = scope.child();
  const news = Promise.withResolvers<void>();
  // The reports for many contents arrive together, and need only one look.
  if (settled) waiting.defer(settled.on(() => waiting.soon(news.resolve)));
  await Promise.race([news.promise, waiting.sleep(LOOK_MS, signal)]).finally(() => waiting.close());
}

/** For a machine that has no reason yet, because the time limit is shorter than STALL_MS. */
const PLAIN_REASONS = {
  silent: 'no answer',
  asked: 'its user has not accepted yet',
  declined: 'its user declined',
  downloading: 'it receives nothing',
  paused: 'paused by its user',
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

  constructor(timeoutMs: number, nowMs: number) {
    this.#timeoutMs = timeoutMs;
    this.#progressedAtMs = nowMs;
  }

  /** Must be called with every look at the machines. */
  hasPassed(all: readonly MachineStatus[], nowMs: number): boolean {
    const bytesDone = all.reduce((sum, each) => sum + each.bytesDone, 0);
    const accepted = all.filter(({ state }) => state === 'downloading' || state === 'done').length;
    const downloading = all.filter(({ state }) => state === 'downloading');
    // A speed is an average that outlasts the data, so only a limit that cannot wait for a stall relies on it.
    const isShort = this.#timeoutMs < STALL_MS;
    const isBusy = downloading.some(({ stall, bytesPerSecond }) =>
      stall ? isUncountedWork(stall) : isShort && bytesPerSecond > 0,
    );
    if (isBusy || bytesDone !== this.#bytesDone || accepted > this.#accepted) this.#progressedAtMs = nowMs;
    this.#bytesDone = bytesDone;
    this.#accepted = Math.max(this.#accepted, accepted);
    // A machine without a stall has advanced within STALL_MS, perhaps with work that no byte count shows.
    if (!isShort && downloading.some(({ stall }) => !stall)) {
      this.#progressedAtMs = Math.max(this.#progressedAtMs, nowMs - STALL_MS);
      return false;
    }
    // Otherwise only the short wait for latecomers is left.
    const isAwaited = all.length === 0 || all.some(({ state }) => ['silent', 'asked', 'downloading'].includes(state));
    return isAwaited && nowMs - this.#progressedAtMs >= this.#timeoutMs;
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

  /** Must be called with every look at the machines. */
  isOver(all: readonly MachineStatus[], nowMs: number, isSearchComplete = false): boolean {
    const answering = all.filter(({ host }) => host !== null).length;
    if (answering !== this.#answering) this.#latestAtMs = nowMs;
    this.#answering = answering;
    if (all.length > 0 && all.every(({ mistake }) => mistake)) return true;
    const silent = all.filter(({ state, mistake }) => state === 'silent' && !mistake);
    this.#silentAtMs = new Map(silent.map(({ id }) => [id, this.#silentAtMs.get(id) ?? nowMs]));
    if (all.some(({ state }) => state === 'asked' || state === 'downloading')) return false;
    const waitingSince = all.length === 0 ? [this.#startedAtMs] : [...this.#silentAtMs.values()];
    if (waitingSince.some((atMs) => nowMs - atMs < PATIENCE_MS)) return false;
    return isSearchComplete || nowMs - this.#latestAtMs >= LATECOMERS_MS;
  }
}

// What "done" means for contents that were offered to other machines.

import { setTimeout as sleep } from 'node:timers/promises';
import type { Delivery, MachineStatus, WaitOptions } from './peer-control.ts';
import { PeerError } from './peer-error.ts';

const LOOK_MS = 200;
/** How long to wait for a machine from the moment that it counts as silent. */
export const PATIENCE_MS = 30_000;
/** Nobody knows how many machines have a label. No new one may have answered for this long before the wait ends. */
export const LATECOMERS_MS = 3_000;

/** Some machines do not have what was offered to them. */
export class NotEverywhereError<Machine extends MachineStatus = MachineStatus> extends PeerError {
  readonly missing: readonly Machine[];
  readonly total: number;

  constructor(missing: readonly Machine[], total: number) {
    const names = missing.map(({ name, state, reason }) => `${name} (${reason ?? state})`).join(', ');
    super(
      'NOT_EVERYWHERE',
      total === 0
        ? 'no other machine answered; is `swarmkeeper peer` running there, or is a firewall in the way?'
        : `${missing.length} of ${total} downloads are not complete: ${names}`,
    );
    this.missing = missing;
    this.total = total;
  }
}

/** Returns true for a machine that is listed only because it was seen in an earlier run. Once it answers, it gets another id. */
export function isRemembered({ id }: MachineStatus): boolean {
  return id.includes('@');
}

export function delivery(machines: () => Promise<MachineStatus[]>): Delivery {
  return { machines, completed: (options) => everywhere(machines, options) };
}

/**
 * Resolves when every machine is done.
 * @param machines returns one entry for each machine and content
 * @throws {NotEverywhereError} if the others are complete and some machine declined, stopped or is silent
 */
export async function everywhere<Machine extends MachineStatus>(
  machines: () => Promise<Machine[]>,
  { signal, onProgress }: WaitOptions<Machine[]> = {},
): Promise<Machine[]> {
  const wait = new DeliveryWait(performance.now());
  for (;;) {
    signal?.throwIfAborted();
    const all = await machines();
    onProgress?.(all);
    if (wait.isOver(all, performance.now())) {
      const missing = all.filter(({ state }) => state !== 'done');
      if (missing.length === 0 && all.length > 0) return all;
      throw new NotEverywhereError(missing, all.length);
    }
    await sleep(LOOK_MS);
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
  isOver(all: readonly MachineStatus[], nowMs: number): boolean {
    const answering = all.filter(({ host }) => host !== null).length;
    if (answering !== this.#answering) this.#latestAtMs = nowMs;
    this.#answering = answering;
    if (all.length > 0 && all.every(({ mistake }) => mistake)) return true;
    const silent = all.filter(({ state, mistake }) => state === 'silent' && !mistake);
    this.#silentAtMs = new Map(silent.map(({ id }) => [id, this.#silentAtMs.get(id) ?? nowMs]));
    if (all.some(({ state }) => state === 'asked' || state === 'downloading')) return false;
    const waitingSince = all.length === 0 ? [this.#startedAtMs] : [...this.#silentAtMs.values()];
    return waitingSince.every((atMs) => nowMs - atMs >= PATIENCE_MS) && nowMs - this.#latestAtMs >= LATECOMERS_MS;
  }
}

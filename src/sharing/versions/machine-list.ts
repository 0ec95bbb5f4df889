import type { Clock } from '../../runtime/clock.ts';
import { compareNames } from '../../runtime/text/name-order.ts';
import { visibleText } from '../../runtime/text/visible-text.ts';
import { MachineIds } from '../machines/machine-ids.ts';
import type { MachineReport, MachineState } from './swarm-messages.ts';

/** If there are more, the one that was silent for longest leaves the list. */
export const MAX_LISTED_MACHINES = 1_000;
/** A follower whose route has changed is missing for a moment. */
const MISSING_MS = 1_500;

/** A follower as it describes itself. None of these fields is authenticated. */
export interface MachineVersion {
  /** Stays the same when the follower restarts. */
  readonly id: string;
  readonly name: string;
  /** Its address; empty if unknown. */
  readonly host: string;
  /** The version that is whole in its folder; 0 for none. */
  readonly number: number;
  readonly state: MachineState;
  readonly problem?: string;
  readonly reason?: string;
  /** Unix time in milliseconds, by this machine's clock. */
  readonly lastSeenMs: number;
  /** False once it has left, or no member is in touch with it. */
  readonly isPresent: boolean;
}

interface Entry extends Pick<MachineReport, 'run' | 'serial'> {
  machine: MachineVersion;
  seenAtMs: number;
}

/** Which machine has which version of one path, according to the reports that its publisher receives. */
export class MachineList {
  /** Ordered by the last report, oldest first. */
  readonly #byId = new Map<string, Entry>();
  readonly #clock: Clock;
  #ids = new MachineIds();

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  /** By name. */
  get all(): MachineVersion[] {
    const all = [...this.#byId.values()].map(({ machine }) => machine);
    return all.sort((a, b) => compareNames(a.name, b.name) || (a.id < b.id ? -1 : 1));
  }

  get hasPresent(): boolean {
    return this.#byId.values().some(({ machine }) => machine.isPresent);
  }

  receive(report: MachineReport): void {
    const { run, serial, name, host = '', number, state, problem, reason } = report;
    const id = this.#idOf(report);
    const before = this.#byId.get(id);
    if (before?.run === run && before.serial > serial) return;
    const machine = { id, name: visibleText(name), host, number, state, lastSeenMs: this.#clock.unixMs() };
    const trouble = {
      ...(problem && { problem: visibleText(problem) }),
      ...(reason && { reason: visibleText(reason) }),
    };
    this.#byId.delete(id);
    this.#byId.set(id, {
      machine: { ...machine, ...trouble, isPresent: state !== 'left' },
      run,
      serial,
      seenAtMs: this.#clock.now(),
    });
    if (this.#byId.size > MAX_LISTED_MACHINES) this.#byId.delete(this.#byId.keys().next().value!);
  }

  /** Decides which machines are present. @param reached see `KeySwarm.reached` @returns whether that has changed */
  expire(nowMs: number, reached: ReadonlySet<string> | undefined): boolean {
    let hasChanged = false;
    for (const entry of this.#byId.values()) {
      const { machine } = entry;
      const isReached = reached?.has(entry.run) === true;
      if (isReached) entry.seenAtMs = nowMs;
      const isPresent = machine.state !== 'left' && nowMs - entry.seenAtMs < MISSING_MS;
      hasChanged ||= isPresent !== machine.isPresent;
      entry.machine = { ...machine, isPresent, ...(isReached && { lastSeenMs: this.#clock.unixMs() }) };
    }
    return hasChanged;
  }

  #idOf(report: MachineReport): string {
    const id = this.#ids.of(Buffer.from(report.machine, 'hex'), Buffer.from(report.run, 'hex'), report.host ?? '');
    if (id !== undefined) return id;
    // Invented machines must not keep real ones out permanently.
    this.#ids = new MachineIds();
    return this.#idOf(report);
  }
}

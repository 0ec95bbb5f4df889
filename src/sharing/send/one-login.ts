// Each login of a machine runs its own peer, which may outlast the logout. All of them answer to the machine's name and
// address. Such a target therefore carries private files only while it means one login.

import { addressKind } from '../../net/address-kind.ts';
import { localMoment } from '../../runtime/text/local-time.ts';
import { isAt, type Likeness } from '../machines/machine-ids.ts';
import { ALL_MACHINES } from '../machines/machine-messages.ts';
import type { KnownMachine, MachineTable } from '../machines/machine-table.ts';
import { answersTo, type Named, pinnedTarget, pinOf, sentAs } from '../machines/targets.ts';

/** The reason of a refusal names at most this many. */
const MAX_CHOICES = 8;

/** The targets that have meant several logins, with the reason for the user. */
export type RefusedTargets = Readonly<Record<string, string>>;

/** A machine's line in `Recipients`. */
interface Line extends Likeness {
  readonly id: string;
  targets: readonly string[];
  readonly outcome?: unknown;
  readonly last?: unknown;
}

/** Applies that rule to the lines of one private delivery. */
export class OneLogin {
  /** A target stays refused when all but one of its logins have left. */
  readonly refused: Map<string, string>;
  readonly #lines: Map<string, Line>;

  constructor(lines: Map<string, Line>, refused: RefusedTargets = {}) {
    this.#lines = lines;
    this.refused = new Map(Object.entries(refused));
  }

  /** Call this when a run begins. The row of a login outlasts its peer by seconds. */
  begin(table: MachineTable, to: readonly string[]): void {
    const { present } = table;
    for (const target of to) {
      const named = present.filter((each) => table.includes(each, target) && mayMeanOtherLogin(each, target));
      if (named.length > 1) table.markUnverified(target);
    }
  }

  /** Returns whether a target is refused, or has been used for another login of the machine. */
  bars(table: MachineTable, machine: KnownMachine, target: string): boolean {
    if (this.refused.has(target)) return true;
    if (!mayMeanOtherLogin(machine, target) || hasReported(this.#lines.get(machine.id))) return false;
    const users = this.#lines.values().filter((line) => hasReported(line) && line.targets.includes(target));
    return users.some((line) => isOtherLogin(machine, table.get(line.id) ?? line));
  }

  /** Refuses the targets of a present machine that include another of its logins too. */
  check(table: MachineTable, machine: KnownMachine, targetsOf: (machine: KnownMachine) => string[]): void {
    if (hasReported(this.#lines.get(machine.id))) return;
    for (const target of targetsOf(machine).filter((each) => mayMeanOtherLogin(machine, each))) {
      const others = table.present.filter((each) => isOtherLogin(machine, each) && targetsOf(each).includes(target));
      const logins = [machine, ...others].filter((each) => !table.unverified.includes(each));
      if (logins.length < 2) continue;
      this.refused.set(target, chooseAmong(logins));
      this.#takeAway(target, () => true);
    }
  }

  /** Call this at a machine's first report. Its logins that have left are then owed nothing under its name. */
  use(machine: KnownMachine, targets: readonly string[]): void {
    for (const target of targets.filter((each) => mayMeanOtherLogin(machine, each))) {
      this.#takeAway(target, (line) => isOtherLogin(machine, line));
    }
  }

  #takeAway(target: string, isMeant: (line: Line) => boolean): void {
    for (const line of this.#lines.values().filter((each) => !hasReported(each) && isMeant(each))) {
      line.targets = line.targets.filter((each) => each !== target);
      if (line.targets.length === 0) this.#lines.delete(line.id);
    }
  }
}

/** Returns whether a target is `all`, or a label of the machine. */
function isGroupOf({ labels }: Named, target: string): boolean {
  return answersTo({ name: ALL_MACHINES, labels }, sentAs(target));
}

/** Peers on loopback are no logins: each stands for a machine. @param target one that includes the machine */
export function mayMeanOtherLogin(machine: KnownMachine, target: string): boolean {
  return !pinOf(target) && !isGroupOf(machine, target) && addressKind(machine.host) !== 'loopback';
}

export function isSameComputer(one: Likeness, other: Likeness): boolean {
  return one.card && other.card ? one.card === other.card : one.host === other.host && one.name === other.name;
}

/** The two may have answered from different addresses of their machine. */
export function isOtherLogin(present: KnownMachine, other: Likeness): boolean {
  if (present.machine === other.machine) return false;
  if (isSameComputer(present, other)) return true;
  return present.name === other.name && isAt({ ...present, addresses: present.contact?.hello.addresses }, other.host);
}

function hasReported(line: Line | undefined): boolean {
  return line?.last !== undefined || line?.outcome !== undefined;
}

/** Explains why a target is refused. */
function chooseAmong(logins: readonly KnownMachine[]): string {
  const startOf = ({ contact }: KnownMachine) => contact?.hello.startedAt ?? 0;
  const latestFirst = logins.toSorted((a, b) => startOf(b) - startOf(a));
  const choices = latestFirst.slice(0, MAX_CHOICES).map((login) => {
    const started = startOf(login) > 0 ? ` (started ${localMoment(startOf(login) * 1_000)})` : '';
    return `--to ${pinnedTarget(login)}${started}`;
  });
  return `${logins.length} logins run a peer there, so none gets it; choose one, listed newest first: ${choices.join(' or ')}`;
}

// All machines that were seen so far may be a small part of a room, for example after the holidays. These rules say who
// still gets a stored delivery once those have it.

import { absentOf, isAmong, type Likeness } from '../../discovery/machine-ids.ts';
import type { SeenMachine } from '../../sending/seen-machines.ts';
import { answersTo, isAddress, isAll, isSameAddress, sentAs } from '../../sending/targets.ts';

/** A part of the stored record. */
export interface Latecomers {
  /** The targets that include any machine: all of a public content, and those under which the sender knew none. */
  readonly open: readonly string[];
  /** The machines that the sender knew under any target. */
  readonly known: readonly Likeness[];
}

export const NO_LATECOMERS: Latecomers = { open: [], known: [] };

/** @param seen all machines that the sender knew before the command */
export function latecomersOf(to: readonly string[], seen: readonly SeenMachine[], isPrivate: boolean): Latecomers {
  const targets = to.filter((target) => !isAddress(target));
  const known = seen.filter((machine) => isMeant(machine, targets));
  return {
    open: targets.filter((target) => !isPrivate || !known.some((machine) => isMeant(machine, [target]))),
    known: known.map(({ machine, name, host }) => ({ machine, name, host })),
  };
}

/** Leaves out the machines that the user has forgotten since. */
export function withoutForgotten({ open, known }: Latecomers, seen: readonly SeenMachine[]): Latecomers {
  return { open, known: known.filter((machine) => isAmong(machine, seen)) };
}

/**
 * Returns who may still come. A name that a machine has answered to means no other.
 * @param counted the machines that have a line in the delivery
 */
export function stillAwaited({ open, known }: Latecomers, counted: readonly Likeness[]): Latecomers {
  const isName = (target: string) => counted.some(({ name }) => answersTo({ name, labels: [] }, sentAs(target)));
  return { open: open.filter((target) => isAll(target) || !isName(target)), known: absentOf(known, counted) };
}

/**
 * Returns the present machines that should get the delivery.
 * @param awaited as `stillAwaited` returns it
 */
export function latecomersAmong(
  present: readonly SeenMachine[],
  to: readonly string[],
  awaited: Latecomers,
  counted: readonly Likeness[],
): SeenMachine[] {
  const meant = present.filter((machine) => isMeant(machine, to));
  return meant.filter((machine) => {
    const isAlike = (other: Likeness) => other.machine === machine.machine;
    const lines = counted.filter(isAlike);
    if (lines.some(({ host }) => isSameAddress(host, machine.host))) return false;
    if (isAmong(machine, awaited.known)) return true;
    // A served machine is left alone at a new address too, unless there are more of its clones than were served.
    return isMeant(machine, awaited.open) && meant.filter(isAlike).length > lines.length;
  });
}

function isMeant(machine: SeenMachine, targets: readonly string[]): boolean {
  return targets.some((target) => answersTo(machine, sentAs(target)));
}

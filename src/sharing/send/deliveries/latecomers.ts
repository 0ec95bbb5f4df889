// The machines that the sender knows may be a small part of a room. These rules say which others still get a stored
// delivery once the known ones have it.

import type { Likeness } from '../../machines/machine-ids.ts';
import type { SeenMachine } from '../../machines/seen-machines.ts';
import { answersTo, isAddress, isAll, isSameAddress, sentAs } from '../../machines/targets.ts';

/** A part of the stored record. */
export interface Latecomers {
  /** The targets that include any machine: all of a public content, and those under which the sender knew none. */
  readonly open: readonly string[];
}

export const NO_LATECOMERS: Latecomers = { open: [] };

/** @param seen all machines that the sender knew before the command */
export function latecomersOf(to: readonly string[], seen: readonly SeenMachine[], isPrivate: boolean): Latecomers {
  const targets = to.filter((target) => !isAddress(target));
  return { open: targets.filter((target) => !isPrivate || !seen.some((machine) => isMeant(machine, [target]))) };
}

/**
 * Returns the targets under which a machine may still come. A name that a machine has answered to means no other.
 * @param counted the machines that have a line in the delivery
 */
export function stillAwaited({ open }: Latecomers, counted: readonly Likeness[]): string[] {
  const isName = (target: string) => counted.some(({ name }) => answersTo({ name, labels: [] }, sentAs(target)));
  return open.filter((target) => isAll(target) || !isName(target));
}

/**
 * Returns the present machines that should get the delivery.
 * @param awaited as `stillAwaited` returns it
 */
export function latecomersAmong(
  present: readonly SeenMachine[],
  awaited: readonly string[],
  counted: readonly Likeness[],
): SeenMachine[] {
  const meant = present.filter((machine) => isMeant(machine, awaited));
  return meant.filter((machine) => {
    const isAlike = (other: Likeness) => other.machine === machine.machine;
    const lines = counted.filter(isAlike);
    if (lines.some(({ host }) => isSameAddress(host, machine.host))) return false;
    // A served machine is left alone at a new address too, unless there are more of its clones than were served.
    return meant.filter(isAlike).length > lines.length;
  });
}

function isMeant(machine: SeenMachine, targets: readonly string[]): boolean {
  return targets.some((target) => answersTo(machine, sentAs(target)));
}

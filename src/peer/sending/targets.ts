// The entries of `--to`: `all`, host names with or without `.local`, labels, and IP addresses.

import { familyOf, formatIp, parseIp, withoutZone } from '../../net/address.ts';
import { ALL_MACHINES } from './offer-messages.ts';

export interface Named {
  readonly name: string;
  /** Names of groups that it belongs to, such as a room. */
  readonly labels: readonly string[];
}

/** A sender compares hundreds of machines with hundreds of targets every second. */
const knownTargets = new WeakMap<Named, ReadonlySet<string>>();

export function isAll(target: string): boolean {
  return target.toLowerCase() === ALL_MACHINES;
}

export function isAddress(target: string): boolean {
  return familyOf(target) !== undefined;
}

/** Returns the form in which a target is sent. Machines know their names without `.local`. */
export function sentAs(target: string): string {
  return target.replace(/(?<=.)\.local\.?$/i, '');
}

/** Returns whether a target is `all`, or the name or a label of the machine. */
export function answersTo(machine: Named, target: string): boolean {
  return targetsOf(machine).has(target.toLowerCase());
}

/** Returns all that `answersTo` accepts, in lower case. */
export function targetsOf(machine: Named): ReadonlySet<string> {
  let targets = knownTargets.get(machine);
  if (!targets) {
    const { name, labels } = machine;
    targets = new Set([ALL_MACHINES, name, name.split('.')[0], ...labels].map((each) => sentAs(each).toLowerCase()));
    knownTargets.set(machine, targets);
  }
  return targets;
}

/** Compares IP addresses in any notation, without their zones. */
export function isSameAddress(a: string, b: string): boolean {
  const [first, second] = [a, b].map((each) => parseIp(withoutZone(each)));
  return first !== undefined && second !== undefined && formatIp(first) === formatIp(second);
}

// The entries of `--to`: `all`, host names with or without `.local`, labels, and IP addresses.
//
// An address may be pinned to one machine, as `ADDRESS@IDENTITY-CARD`. It then means that machine at any address, and
// no other. Tiles have such targets, and a typed address gets one when a machine answers there.

import { familyOf, formatIp, parseIp, withoutZone } from '../../net/address.ts';
import type { Likeness } from './machine-ids.ts';
import { ALL_MACHINES } from './machine-messages.ts';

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

/** Also true for a pinned address. */
export function isAddress(target: string): boolean {
  return familyOf(shownTarget(target)) !== undefined;
}

export type Pin = Pick<Likeness, 'host' | 'machine' | 'card'>;

export function pinnedTarget({ host, machine, card }: Pin): string {
  return card === undefined ? `${host}@${machine}` : `${host}@${machine}-${card}`;
}

/** The reverse of `pinnedTarget`; undefined for any other target. */
export function pinOf(target: string): Pin | undefined {
  if (!target.includes('@')) return undefined;
  const [host, pinned] = target.split('@');
  const [machine, card] = pinned.split('-');
  return { host, machine, card };
}

/** Returns a target without its pin. */
export function shownTarget(target: string): string {
  return pinOf(target)?.host ?? target;
}

/** Returns a text that is equal for all spellings of a target. */
export function spellingOf(target: string): string {
  const pin = pinOf(target);
  if (!pin) return sentAs(target).toLowerCase();
  return `${pin.machine}@${pin.card ?? pin.host}`;
}

/** Returns whether a target includes all machines of another one, as far as their texts show. */
export function coversTarget(target: string, other: string): boolean {
  if (pinOf(target) || pinOf(other)) return isAll(target) || spellingOf(target) === spellingOf(other);
  return answersTo({ name: other, labels: [] }, sentAs(target));
}

/** Returns the form in which a target is sent. Machines know their names without `.local`. */
export function sentAs(target: string): string {
  return shownTarget(target).replace(/(?<=.)\.local\.?$/i, '');
}

/** Returns whether a target is `all`, or the name or a label of the machine. */
export function answersTo(machine: Named, target: string): boolean {
  return targetsOf(machine).has(target.toLowerCase());
}

/** Returns whether a text is the name or the address of a machine, in a form that `--to` takes. */
export function isCalled({ name, host }: { readonly name: string; readonly host: string }, text: string): boolean {
  const target = sentAs(text);
  return (
    isSameAddress(host, text) || (target.toLowerCase() !== ALL_MACHINES && answersTo({ name, labels: [] }, target))
  );
}

export function hasSameLabels(one: Named, other: Named): boolean {
  const textOf = ({ labels }: Named) =>
    labels
      .map((label) => label.toLowerCase())
      .sort()
      .join();
  return textOf(one) === textOf(other);
}

/** Returns all that `answersTo` accepts, in lower case. */
function targetsOf(machine: Named): ReadonlySet<string> {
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

// Why no machine answers to a target, and whether it is worth waiting for one.

import { areSiblings } from '../../runtime/text/did-you-mean.ts';
import { nearestName } from '../../runtime/text/nearest-name.ts';
import { ALL_MACHINES } from './offer-messages.ts';
import { answersTo, isAddress, isSameAddress, type Named, sentAs } from './targets.ts';

/** By then, the machines that run have answered. */
export const ANSWERED_MS = 1_000;
/** A machine with another key says less about a whole group, so its other machines get more time. */
export const GROUP_ANSWERED_MS = 3_000;

/** A machine that is known from elsewhere than its reports. */
export interface KnownMachine extends Named {
  readonly id: string;
  readonly host: string;
  /** All its addresses, if it answers. */
  readonly addresses?: readonly string[] | undefined;
  /** Of its program, if it answers. */
  readonly version?: string;
  /** Why it may not report. */
  readonly reason: string | undefined;
  /** True if it ignores the offer, because only one side has a key, or the keys differ. */
  readonly refuses?: boolean;
  /**
   * Whether it must get the content if `all` or a label includes it. Otherwise it only explains why a target is silent.
   */
  readonly isExpected: boolean;
}

export interface Silence {
  readonly reason: string | undefined;
  /** Set if waiting will not help. */
  readonly mistake?: 'key' | 'name';
}

/** Returns whether a target includes a machine. */
export function includes(target: string, machine: KnownMachine): boolean {
  return isAddress(target) ? isSameAddress(machine.host, target) : answersTo(machine, sentAs(target));
}

/**
 * Explains why the machines that a target includes do not report.
 * @param searchedMs how long they have had to answer
 */
export function silenceOf(target: string, meant: readonly KnownMachine[], searchedMs: number): Silence {
  const [first] = meant;
  const isOne = isAddress(target) || (!isAll(target) && includes(target, { ...first, labels: [] }));
  const isHopeless = meant.every(({ refuses }) => refuses) && searchedMs >= (isOne ? ANSWERED_MS : GROUP_ANSWERED_MS);
  return { reason: first.reason, ...(isHopeless && { mistake: 'key' }) };
}

/** Explains a target that includes no known machine. @param isAnswered true if any other machine answers */
export function unknownTarget(target: string, known: readonly KnownMachine[], isAnswered: boolean): Silence {
  const names = [...known.flatMap(({ name, labels }) => [name, name.split('.')[0], ...labels]), ALL_MACHINES];
  const nearest = isAddress(target) ? undefined : nearestName(sentAs(target), names);
  if (nearest === undefined) {
    return { reason: isAnswered ? `${NO_PEER} \`swarmkeeper machines\` lists the others` : NOBODY };
  }
  const guess = `did you mean ${JSON.stringify(nearest)}?`;
  if (!isAnswered || areSiblings(sentAs(target), nearest)) return { reason: `no answer so far; ${guess}` };
  return { reason: `no machine has this name or label; ${guess}`, mistake: 'name' };
}

/** Explains a target that means only the sender. */
export const OWN_MACHINE: Silence = {
  reason: 'that is this machine; name another one, as `swarmkeeper machines` lists them',
  mistake: 'name',
};

export function isAll(target: string): boolean {
  return target.toLowerCase() === ALL_MACHINES;
}

const NO_PEER = 'no answer; is `swarmkeeper peer` running there?';
const NOBODY = 'no machine answers at all; is `swarmkeeper peer` running there, or is a firewall in the way?';

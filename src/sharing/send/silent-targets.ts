// Why no machine answers to a target, and whether it is worth waiting for one.

import { areSiblings } from '../../runtime/text/did-you-mean.ts';
import { localMoment } from '../../runtime/text/local-time.ts';
import { nearestName } from '../../runtime/text/nearest-name.ts';
import { ALL_MACHINES } from '../machines/machine-messages.ts';
import type { MachineSearch } from '../machines/machine-search.ts';
import type { KnownMachine } from '../machines/machine-table.ts';
import { answersTo, isAddress, isAll, isSameAddress, pinOf, sentAs } from '../machines/targets.ts';

/** By then, the machines that run have answered. */
export const ANSWERED_MS = 1_000;
/** A machine with another key says less about a whole group, so its other machines get more time. */
export const GROUP_ANSWERED_MS = 3_000;

export interface Silence {
  readonly reason: string | undefined;
  /** Set if waiting will not help. */
  readonly mistake?: 'key' | 'name';
  /** See `MachineStatus`. */
  readonly isAmbiguous?: true;
}

/** Explains a target that includes no machine of a delivery. @param searchedMs as for `silenceOf` */
export function explainTarget(
  target: string,
  search: Pick<MachineSearch, 'table' | 'isComplete' | 'isOwn'>,
  searchedMs: number,
): Silence | undefined {
  const { present, refusing, absent } = search.table;
  const mismatch = explainPin(target, present);
  if (mismatch && searchedMs >= ANSWERED_MS) return { reason: mismatch };
  const known = [...present, ...refusing, ...absent];
  const meant = known.filter((machine) => includes(target, machine));
  if (meant.length > 0) return silenceOf(target, meant, searchedMs);
  const isLate = searchedMs >= ANSWERED_MS;
  // A clone has the same name, so the search must have had its time.
  if (search.isOwn(target) && (isLate || search.isComplete)) return OWN_MACHINE;
  return isLate ? unknownTarget(target, known, present.length + refusing.length > 0) : undefined;
}

/**
 * Explains why the machines that a target includes do not report.
 * @param searchedMs how long they have had to answer
 */
export function silenceOf(target: string, meant: readonly KnownMachine[], searchedMs: number): Silence {
  const [first] = meant;
  const isOne = isAddress(target) || (!isAll(target) && includes(target, { ...first, labels: [] }));
  const isHopeless = meant.every(({ refusal }) => refusal) && searchedMs >= (isOne ? ANSWERED_MS : GROUP_ANSWERED_MS);
  return { reason: first.refusal ?? lastSeen(first), ...(isHopeless && { mistake: 'key' }) };
}

/** Explains why a pinned target waits, although a peer that looks like its own answers. */
export function explainPin(target: string, present: readonly KnownMachine[]): string | undefined {
  const pin = pinOf(target);
  if (!pin) return undefined;
  const alike = present.find(({ machine }) => machine === pin.machine);
  if (alike) {
    return `a machine with its identity answers at ${alike.host}, but cannot be told from a clone by its network card; if it is the right one, send to it anew`;
  }
  const hasOtherLogin = pin.card !== undefined && present.some(({ card }) => card === pin.card);
  return hasOtherLogin ? 'somebody else is logged in there, so it waits for the right login' : undefined;
}

function includes(target: string, machine: KnownMachine): boolean {
  const pin = pinOf(target);
  if (pin) return machine.machine === pin.machine && machine.card === pin.card;
  if (isAddress(target)) return machine.isPresent && isSameAddress(machine.host, target);
  return answersTo(machine, sentAs(target));
}

function lastSeen({ isPresent, seenAt }: KnownMachine): string | undefined {
  return isPresent ? undefined : `it was last seen at ${localMoment(seenAt)}`;
}

/** Explains a target that includes no known machine. @param isAnswered true if any other machine answers */
function unknownTarget(target: string, known: readonly KnownMachine[], isAnswered: boolean): Silence {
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

const NO_PEER = 'no answer; is `swarmkeeper peer` running there?';
const NOBODY = 'no machine answers at all; is `swarmkeeper peer` running there, or is a firewall in the way?';

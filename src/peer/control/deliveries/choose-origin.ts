// Chooses the path whose key signs a delivery. An update or a mirror takes the key under which its machines have the
// name, whichever folder it comes from. Folders of one name that go to different machines keep their own keys.

import type { Lineage } from '../../content/signing/lineages.ts';
import { answersTo, isSameAddress, type Named, sentAs } from '../../sending/targets.ts';

export interface OriginQuestion {
  /** The path that is delivered. */
  readonly source: string;
  readonly to: readonly string[];
  readonly isExact: boolean;
  /** True if the path may have been delivered without a note. */
  readonly mayLackNotes: boolean;
  /** The machines that the user has seen. They show which targets mean the same machine. */
  readonly machines: readonly (Named & { readonly host: string })[];
}

/** @param lineages of the name, the oldest first, because the first delivery gets the name on a machine */
export function chooseOrigin(lineages: readonly Lineage[], question: OriginQuestion): string {
  const { source, isExact, mayLackNotes } = question;
  const isMeant = overlapWith(question);
  const isOwn = ({ origin }: Lineage) => origin === source;
  const held = lineages.filter(({ heldBy }) => heldBy.some(isMeant));
  const blocked = lineages.filter(({ blockedAt }) => blockedAt.some(isMeant));
  // An unfinished download has the name too, and a machine that is off may still get its offer.
  const offered = lineages.filter((each) => each.to.some(isMeant) && !blocked.includes(each));
  if (held.some(isOwn)) return source;
  if (!isExact) return [...held, ...offered].find((each) => each.source === source)?.origin ?? source;
  const updated = held.find((each) => each.isExact);
  if (updated) return updated.origin;
  if (mayLackNotes && !blocked.some(isOwn)) return source;
  const likeliest = held.at(0) ?? offered.find(isOwn) ?? offered.find((each) => each.isExact) ?? offered.at(0);
  return likeliest?.origin ?? source;
}

/** Returns whether a target includes all machines of another one, as far as their texts show. */
export function coversTarget(target: string, other: string): boolean {
  return answersTo({ name: other, labels: [] }, sentAs(target));
}

/** Returns the test of whether a name or a target stands for any machine of the delivery. */
function overlapWith({ to, machines }: OriginQuestion): (other: string) => boolean {
  const includes = (target: string, machine: OriginQuestion['machines'][number]) =>
    answersTo(machine, sentAs(target)) || isSameAddress(target, machine.host);
  const meant = machines.filter((machine) => to.some((target) => includes(target, machine)));
  return (other) =>
    to.some((target) => coversTarget(target, other) || coversTarget(other, target)) ||
    meant.some((machine) => includes(other, machine));
}

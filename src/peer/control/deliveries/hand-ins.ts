// Finds the machines of a label that have sent nothing to this one.

import { compareNames } from '../../../runtime/text/name-order.ts';
import type { UndecidedOffer } from '../../sending/received-offer.ts';
import type { Named } from '../../sending/targets.ts';
import type { ContentStatus } from '../peer-control.ts';

/** `HandInsSchema` describes the fields. */
export interface HandIns {
  readonly label: string;
  readonly since: number | null;
  readonly done: number;
  readonly total: number;
  readonly missing: { readonly name: string; readonly reason: string }[];
}

export interface HandInFacts {
  /** The machines that were seen lately. */
  readonly machines: readonly Named[];
  readonly ownLabels: readonly string[];
  readonly contents: readonly ContentStatus[];
  readonly offers: readonly UndecidedOffer[];
}

/** Returns the labels from which the user seems to collect. */
export function handIns({ machines, ownLabels, contents, offers }: HandInFacts): HandIns[] {
  const received = contents.filter(({ sentBy, isShared }) => sentBy !== undefined && !isShared);
  const bySender = Map.groupBy(received, ({ sentBy }) => sentBy);
  const waiting = new Set(offers.filter(({ isPrivate }) => isPrivate).map(({ from }) => from));
  const namesakes = Map.groupBy(machines, ({ name }) => name);
  const reasonOf = (name: string): string | undefined => {
    const sent = bySender.get(name) ?? [];
    if (sent.some(hasArrived)) return namesakes.get(name)!.length > 1 ? 'several machines have this name' : undefined;
    if (waiting.has(name)) return 'its offer waits for you to accept it';
    return sent.length > 0 ? 'its file has not arrived whole' : 'nothing has arrived';
  };
  const labels = [...inLowerCase(machines.flatMap(({ labels }) => labels))].sort(compareNames);
  return labels.flatMap((label) => {
    const members = machines.filter(({ labels }) => inLowerCase(labels).has(label));
    const names = members.map(({ name }) => name).sort(compareNames);
    const senders = names.filter((name) => bySender.has(name) || waiting.has(name));
    // One file from a machine of the same room is no collection.
    const least = inLowerCase(ownLabels).has(label) ? 2 : 1;
    if (senders.length < least) return [];
    const missing = names.flatMap((name) => {
      const reason = reasonOf(name);
      return reason === undefined ? [] : { name, reason };
    });
    const times = senders.flatMap((name) => bySender.get(name) ?? []).flatMap(({ added }) => added ?? []);
    const since = times.length === 0 ? null : times.reduce((first, each) => Math.min(first, each));
    return { label, since, done: names.length - missing.length, total: names.length, missing };
  });
}

/** The user may have marked or moved it since. */
export function hasArrived({ state, bytesDone, bytesLeft, taken }: ContentStatus): boolean {
  return state === 'seeding' || taken !== undefined || (state === 'paused' && bytesLeft === 0 && bytesDone > 0);
}

function inLowerCase(texts: readonly string[]): Set<string> {
  return new Set(texts.map((text) => text.toLowerCase()));
}

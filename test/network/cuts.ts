import type { Lan } from './lan.ts';

/** A way to cut one member off from the others. Clients can still reach it. */
export interface Cut {
  /** Completes "a member that ...". */
  readonly what: string;
  readonly hears: boolean;
  readonly isHeard: boolean;
}

export const CUTS: readonly Cut[] = [
  { what: 'can neither send to the others nor receive', hears: false, isHeard: false },
  { what: 'can send to the others but not receive', hears: false, isHeard: true },
  { what: 'can receive from the others but not send', hears: true, isHeard: false },
];

export async function cutOff(lan: Lan, member: string, members: readonly string[], cut: Cut): Promise<void> {
  if (!cut.hears) await lan.set(members, [member], { block: 'everything' });
  if (!cut.isHeard) await lan.set([member], members, { block: 'everything' });
}

// Words the comparison of the members' data. It claims agreement only for members that were compared.

import type { Agreement, Cluster, Member } from '../../../../src/api/schemas.ts';
import { isLagging } from '../../../../src/api/warnings/cluster-warnings.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { byName } from '../overview/member-order.ts';

export type Verdict = 'alone' | 'all-agree' | 'living-agree' | 'unknown' | 'different';

export interface Comparison {
  readonly member: Member;
  readonly state: 'self' | 'dead' | 'same' | 'different' | 'unknown';
  readonly text: string;
}

export function comparisonsOf({ members, self }: Cluster, agreement: Agreement | undefined): Comparison[] {
  return byName(members).map((member) => {
    if (member.id === self) return { member, state: 'self', text: 'this instance' };
    if (!member.alive) return { member, state: 'dead', text: 'dead, so not compared' };
    const { data = 'unknown', index = 0 } = agreement?.members.find(({ id }) => id === member.id) ?? {};
    if (data === 'unknown') return { member, state: data, text: 'not compared yet' };
    const text = `${data} data after change ${formatCount(index)}`;
    if (data === 'same' && isLagging(member)) return { member, state: 'unknown', text: `${text}, but far behind` };
    return { member, state: data, text };
  });
}

export function verdictOf(comparisons: readonly Comparison[]): Verdict {
  const states = new Set(comparisons.map(({ state }) => state));
  if (states.has('different')) return 'different';
  if (states.has('unknown')) return 'unknown';
  if (!states.has('same')) return 'alone';
  return states.has('dead') ? 'living-agree' : 'all-agree';
}

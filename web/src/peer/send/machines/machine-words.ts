// Describes groups of machines. Pure, so that it can be tested.

import type { MachinesView } from '../../../../../src/api/peer/peer-schemas.ts';
import type { NearbyMachineView } from '../../../../../src/api/peer/send/machine-schemas.ts';
import { shownName } from '../../../../../src/runtime/text/visible-text.ts';

export type Recipient = MachinesView['machines'][number];
type GroupMember = Pick<NearbyMachineView, 'name' | 'labels' | 'accepts'>;

/** Machines that one button stands for. */
export interface Group {
  /** `all`, or a label. */
  readonly target: string;
  readonly count: number;
}

/** Anybody can claim labels. Only the largest groups get a button. */
const MAX_LABELS = 8;
/** Labels that can be targets. One that looks like an IP address would lead to other machines. */
const LABEL = /^(?![\d.]+$)[\w.-]{1,100}$/;

/** Returns `all` and the labels of the machines that take this peer's offers. */
export function groupsOf(machines: readonly GroupMember[]): Group[] {
  const willing = machines.filter(({ accepts }) => accepts);
  const counts = new Map<string, number>();
  for (const { labels } of willing) {
    for (const label of new Set(labels.map((each) => each.toLowerCase()))) {
      if (label !== 'all' && LABEL.test(label)) counts.set(label, (counts.get(label) ?? 0) + 1);
    }
  }
  const labelled = [...counts]
    .map(([target, count]) => ({ target, count }))
    .sort((a, b) => b.count - a.count)
    .slice(0, MAX_LABELS)
    .sort((a, b) => a.target.localeCompare(b.target));
  return [{ target: 'all', count: willing.length }, ...labelled];
}

/** Says who gets what is sent to a group, and names its machines that do not. */
export function groupText({ target, count }: Group, machines: readonly GroupMember[]): string {
  const who = target === 'all' ? 'the machines nearby' : 'machines with this label';
  const locked = machines
    .filter(({ accepts }) => !accepts)
    .filter(({ labels }) => target === 'all' || labels.some((label) => label.toLowerCase() === target))
    .map(({ name }) => shownName(name));
  const leftOut = locked.length > 0 ? ` Left out, because the keys differ: ${locked.join(', ')}.` : '';
  return `Private: only for ${who}. That is ${count} now. A new machine may need to be added on its tile.${leftOut}`;
}

/** For example "28 of 30 have it". */
export function howManyHave(count: number, total: number, what = 'it'): string {
  return `${count} of ${total} ${count === 1 ? 'has' : 'have'} ${what}`;
}

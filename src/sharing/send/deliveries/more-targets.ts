// Sending a content to one more machine leaves its earlier delivery open. The two become one delivery, in which each
// earlier target keeps its outcomes, its mode and its rule for strangers. Only the machines named now check it again.

import { pairUp } from '../../machines/machine-ids.ts';
import type { SeenMachine } from '../../machines/seen-machines.ts';
import { answersTo, isAddress, isSameAddress, pinOf, sentAs, spellingOf } from '../../machines/targets.ts';
import type { OwedMachine } from '../recipients.ts';
import { type DeliveryRecord, ordersOf } from './delivery-record.ts';
import { NO_LATECOMERS } from './latecomers.ts';

/** What a delivery that has not ended still has to do. */
export interface OpenDelivery {
  readonly record: DeliveryRecord;
  /** Its targets, without those that were mistyped. */
  readonly to: readonly string[];
  /** The targets under which a machine that the sender does not know would get it now. */
  readonly forStrangers: readonly string[];
}

/** @param seen the machines that the sender knows, for their labels */
export function withEarlierTargets(
  next: DeliveryRecord,
  earlier: OpenDelivery,
  seen: readonly SeenMachine[],
): DeliveryRecord {
  const named = new Set(next.to.map(spellingOf));
  const kept = earlier.to.filter((target) => !named.has(spellingOf(target)));
  if (kept.length === 0) return next;
  const { record, forStrangers } = earlier;
  const seenAs = pairUp(record.machines, seen);
  const machines = record.machines.flatMap((owed): OwedMachine[] => {
    const targets = owed.targets.filter((target) => kept.includes(target));
    if (targets.length === 0) return [];
    const machine = { name: owed.name, labels: [...owed.targets, ...(seenAs.get(owed)?.labels ?? [])] };
    const again = next.to.filter((target) => !isAddress(target) && answersTo(machine, sentAs(target)));
    const mayMean = (target: string) => pinOf(target)?.machine === owed.machine || isSameAddress(owed.host, target);
    const isNamed = again.length > 0 || next.to.some(mayMean);
    return [{ ...owed, targets: [...again, ...targets], outcome: isNamed ? undefined : owed.outcome }];
  });
  const { open } = record.latecomers ?? NO_LATECOMERS;
  const latecomers = next.latecomers && {
    open: [...next.latecomers.open, ...kept.filter((target) => open.includes(target) && forStrangers.includes(target))],
  };
  const orders = ordersOf(record).map((order) => ({
    ...order,
    to: order.to.filter((target) => kept.includes(target)),
  }));
  const closed = kept.filter((target) => !forStrangers.includes(target));
  // A machine answers to the first target that includes it, so the new mode wins.
  return {
    ...next,
    to: [...next.to, ...kept],
    machines,
    pins: {},
    latecomers,
    earlier: orders.filter(({ to }) => to.length > 0),
    closed,
  };
}

// A command that continues a delivery must mean the same machines, wherever they are now.

import { isAddress, pinOf } from '../../machines/targets.ts';
import { type DeliveryRecord, ordersOf } from './delivery-record.ts';

/** Replaces each typed address with its pinned targets, if it has any. Those of a refused one are several logins. */
function pinnedTargets(to: readonly string[], { pins, refused }: DeliveryRecord): string[] {
  const isPinned = (target: string) => isAddress(target) && pins?.[target]?.length && !refused?.[target];
  return [...new Set(to.flatMap((target) => (isPinned(target) ? pins![target] : target)))];
}

/** Applies `pinnedTargets` to all targets of a record. A machine that several commands name stays with the latest. */
export function pinnedRecord(record: DeliveryRecord): DeliveryRecord {
  const named = new Set<string>();
  const orders = ordersOf(record).map((order) => {
    const to = pinnedTargets(order.to, record).filter((target) => !named.has(target));
    for (const target of to) named.add(target);
    return { ...order, to };
  });
  const machines = record.machines.map((owed) => {
    const isOwn = (target: string) => (pinOf(target) ?? owed).machine === owed.machine;
    return { ...owed, targets: pinnedTargets(owed.targets, record).filter(isOwn) };
  });
  const earlier = orders.slice(1).filter(({ to }) => to.length > 0);
  return { ...record, to: [...named], machines, earlier, pins: undefined };
}

// Equal public files have one sha1, and so one delivery. Each command in it belongs to the path that it has named, and
// lasts while that path shares this sha1. So no path inherits the recipients of another.

import { type DeliveryOrder, type DeliveryRecord, ordersOf } from './delivery-record.ts';
import type { OpenDelivery } from './more-targets.ts';

/** Returns a record with only some of its commands; undefined if none is left. */
export function withOrders(
  record: DeliveryRecord,
  isKept: (order: DeliveryOrder) => boolean,
): DeliveryRecord | undefined {
  const orders = ordersOf(record).filter(isKept);
  if (orders.length === 0) return undefined;
  const [{ mode, signed, entryId, networks }, ...earlier] = orders;
  const to = orders.flatMap((order) => order.to);
  const isNamed = (target: string) => to.includes(target);
  const machines = record.machines
    .map((machine) => ({ ...machine, targets: machine.targets.filter(isNamed) }))
    .filter(({ targets }) => targets.length > 0);
  const latecomers = record.latecomers && { open: record.latecomers.open.filter(isNamed) };
  return { ...record, to, mode, signed, entryId, networks, earlier, machines, latecomers };
}

/** Returns the part of a delivery that a command for one entry never replaces. */
export function ofOtherEntries(delivery: OpenDelivery, entryId: string | undefined): OpenDelivery {
  const others = withOrders(delivery.record, (order) => order.entryId !== entryId);
  return { ...delivery, to: delivery.to.filter((target) => others?.to.includes(target)) };
}

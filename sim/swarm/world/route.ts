// The shared channels that a packet crosses after it has left one card, and before it reaches another.

import type { Channel } from './channel.ts';
import type { Zone } from './zone.ts';

/** Where a card is connected. */
export interface Attachment {
  /** Undefined at the main switch. */
  readonly zone: Zone | undefined;
  /** Its bytes take this many times the usual time on the channels of its zone. Above 1 for a weak signal. */
  readonly cost: number;
}

interface Hop {
  readonly channel: Channel;
  readonly cost: number;
}

/** Empty between two machines of one switch. */
export type Route = readonly Hop[];

export function routeBetween(from: Attachment, to: Attachment): Route {
  const hops: Hop[] = [];
  if (from === to || isDirect(from.zone, to.zone)) return hops;
  if (from.zone) hops.push({ channel: from.zone.up, cost: from.cost });
  if (to.zone) hops.push({ channel: to.zone.down, cost: to.cost });
  return hops;
}

/** Returns whether an access point keeps these two different cards apart. */
export function areIsolated(from: Attachment, to: Attachment): boolean {
  return from.zone === to.zone && from.zone?.inside === 'isolated';
}

/** Returns the bandwidth of the slowest channel for a single connection; Infinity for an empty route. */
export function bytesPerSecondOf(route: Route): number {
  let least = Number.POSITIVE_INFINITY;
  for (const { channel } of route) {
    const crossings = route.filter((hop) => hop.channel === channel);
    const cost = crossings.reduce((sum, hop) => sum + hop.cost, 0);
    least = Math.min(least, channel.bytesPerSecond / cost);
  }
  return least;
}

/** Returns the time that the channels now add to a tiny packet and its reply. */
export function roundTripMs(from: Attachment, to: Attachment): number {
  const hops = [...routeBetween(from, to), ...routeBetween(to, from)];
  return hops.reduce((sum, { channel }) => sum + channel.delayMs, 0);
}

/** Takes a TCP segment along a route. Calls back immediately if the route is empty. */
export function carrySegment(route: Route, connection: object, bytes: number, arrived: () => void): void {
  if (route.length === 0) {
    arrived();
    return;
  }
  const { channel, cost } = route[0];
  const carryFurther = (): void => carrySegment(route.slice(1), connection, bytes, arrived);
  channel.carrySegment(connection, { bytes, cost, arrived: carryFurther });
}

/**
 * Takes a datagram to its receivers. It crosses each channel once for all of them, and a full channel drops it.
 * @param arrived called for each receiver; immediately for those at the sender's switch
 */
export function carryDatagram<Receiver extends { readonly card: Attachment }>(
  from: Attachment,
  receivers: readonly Receiver[],
  { bytes, isToMany }: { readonly bytes: number; readonly isToMany: boolean },
  arrived: (receiver: Receiver) => void,
): void {
  const distant: Receiver[] = [];
  for (const receiver of receivers) {
    if (isDirect(from.zone, receiver.card.zone)) arrived(receiver);
    else distant.push(receiver);
  }
  if (distant.length === 0) return;

  const leaveMainSwitch = (): void => {
    const reachable = distant.filter(({ card }) => !areIsolated(from, card));
    for (const [zone, group] of Map.groupBy(reachable, ({ card }) => card.zone)) {
      const cost = isToMany ? 1 : group[0].card.cost;
      const reachGroup = (): void => {
        for (const receiver of group) arrived(receiver);
      };
      if (zone) zone.down.carryDatagram({ bytes, cost, arrived: reachGroup });
      else reachGroup();
    }
  };
  if (from.zone) from.zone.up.carryDatagram({ bytes, cost: from.cost, arrived: leaveMainSwitch });
  else leaveMainSwitch();
}

function isDirect(from: Zone | undefined, to: Zone | undefined): boolean {
  return from === to && (from === undefined || from.inside === 'direct');
}

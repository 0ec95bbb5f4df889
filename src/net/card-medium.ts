// Linux says which network cards are wireless. Like `nearby.ts`, this only tunes transfers and waits.

import { readFileSync } from 'node:fs';
import type { Clock } from '../runtime/clock.ts';
import { visibleInterfaces } from './nearby.ts';

export type Medium = 'wired' | 'wireless';

/** Reading all cards costs more than opening a connection. */
const CACHE_MS = 5_000;

/** By clock, because each simulated machine has its own. */
const cache = new WeakMap<Clock, { readonly media: ReadonlyMap<string, Medium>; readonly untilMs: number }>();

/** Returns the medium behind each address of this machine, without zones. Empty if the system does not tell. */
export function ownMedia(clock: Clock): ReadonlyMap<string, Medium> {
  let known = cache.get(clock);
  if (!known || clock.now() >= known.untilMs) {
    known = { media: mediaOf(visibleInterfaces(), ueventOf), untilMs: clock.now() + CACHE_MS };
    cache.set(clock, known);
  }
  return known.media;
}

/** Returns `ownMedia` for a machine with these cards. @param uevent returns undefined if the card has no such file */
export function mediaOf(
  cards: ReturnType<typeof visibleInterfaces>,
  uevent: (card: string) => string | undefined,
): Map<string, Medium> {
  const media = new Map<string, Medium>();
  for (const [name, addresses = []] of Object.entries(cards)) {
    // A further address of a card may have a label, such as wlan0:1.
    const text = uevent(name.split(':')[0]);
    if (text === undefined) continue;
    const medium = /^DEVTYPE=wlan$/m.test(text) ? 'wireless' : 'wired';
    for (const { address } of addresses) media.set(address, medium);
  }
  return media;
}

function ueventOf(card: string): string | undefined {
  try {
    return readFileSync(`/sys/class/net/${card}/uevent`, 'latin1');
  } catch {
    // Another system, or a sandbox without /sys.
    return undefined;
  }
}

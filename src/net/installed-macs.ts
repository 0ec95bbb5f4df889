// Node lists only the network cards that are up and have an address. Linux also names the others.

import { existsSync, readdirSync, readFileSync } from 'node:fs';

const CARDS = '/sys/class/net';

/** Returns the MAC addresses of all cards, those of real hardware first. Empty if the system does not tell. */
export function installedMacs(): string[] {
  const folders = orNothing(() => readdirSync(CARDS)).map((name) => `${CARDS}/${name}`);
  const hardware = folders.filter((folder) => existsSync(`${folder}/device`));
  const macOf = (folder: string) => orNothing(() => [readFileSync(`${folder}/address`, 'latin1').trim()]);
  return [...new Set([...hardware, ...folders])].flatMap(macOf).filter((mac) => /^(..:){5}..$/.test(mac));
}

function orNothing(read: () => string[]): string[] {
  try {
    return read();
  } catch {
    // Another system, a sandbox without /sys, or a card that has just been removed.
    return [];
  }
}

import { programVersion } from '../../runtime/program-version.ts';
import type { RandomSource } from '../../runtime/random-source.ts';

/**
 * Returns a random peer ID of 20 bytes that names this client and its version, such as `-Sk1230-` for 1.2.3 (BEP 20).
 */
export function newPeerId(random: RandomSource): Uint8Array {
  const numbers = programVersion().split(/\D/, 3).map(Number);
  // One character for each number; those above 9 are letters.
  const version = numbers.map((number) => Math.min(number, 35).toString(36).toUpperCase()).join('');
  const prefix = Buffer.from(`-Sk${version}0-`);
  return new Uint8Array(Buffer.concat([prefix, random.bytes(20 - prefix.length)]));
}

/** Returns whether a peer ID names any release of this client. */
export function isSwarmkeeper(peerId: Uint8Array): boolean {
  return String.fromCharCode(...peerId).startsWith('-Sk');
}

// The keys that lead to a sent content, and what the ends of a channel prove to each other. No proof is valid on
// another channel.

import { timingSafeEqual } from 'node:crypto';
import { isSignedBy, type SigningKey } from '../../../runtime/ed25519.ts';
import { type TlsKey, tlsKey } from '../../base/encryption/psk-tls.ts';
import type { Channel } from './channel.ts';

type Role = 'sender' | 'recipient';

/**
 * The key of one run of `send`. A sender chooses the pass, so the info-hash keeps it from taking the key of another
 * content.
 */
export function keyOfPass(pass: Uint8Array, infoHash: Uint8Array): TlsKey {
  return tlsKey(pass, 'sent pass', infoHash);
}

/** Shows that one has a key. The role keeps the other end from returning the proof as its own. */
export function proofOfKey(channel: Channel, role: Role, { psk }: TlsKey): Buffer {
  return channel.proofOf(Buffer.concat([Buffer.from(role), psk]));
}

export function provesKey(proof: Uint8Array, channel: Channel, role: Role, key: TlsKey): boolean {
  return timingSafeEqual(proof, proofOfKey(channel, role, key));
}

/** Shows that this end has signed the versions of a content, and does not merely pass one on. */
export function signChannel(channel: Channel, signer: SigningKey): Uint8Array {
  return signer.sign(signedText(channel));
}

/** @param key of a version, 64 digits */
export function hasSignedChannel(signature: Uint8Array, channel: Channel, key: string): boolean {
  return isSignedBy(Buffer.from(key, 'hex'), signedText(channel), signature);
}

/** The same key signs versions. */
const CONTEXT = Buffer.from('swarmkeeper sender\0');

function signedText(channel: Channel): Buffer {
  return Buffer.concat([CONTEXT, channel.proofOf(CONTEXT)]);
}

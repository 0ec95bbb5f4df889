// Anybody can pass a public version on. So its publisher also signs the request to update, and whom it is for.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { isSignedBy, type SigningKey } from '../../runtime/ed25519.ts';
import { parseVersion, type Version } from '../base/versions/version.ts';
import type { Offer } from './offer-messages.ts';

/** The same key signs versions. */
const CONTEXT = Buffer.from('swarmkeeper update\0');

/** @param version from `encodeVersion` */
export function asUpdate(offer: Offer, version: Uint8Array, signer: SigningKey): Offer {
  return { ...offer, update: version, updateProof: signer.sign(signedText(offer, version)) };
}

/** Returns the offered version if its publisher has asked for this update. */
export function provenUpdate(offer: Offer): Version | undefined {
  const { update, updateProof, infoHash } = offer;
  if (!update || !updateProof) return undefined;
  const version = parseVersion(update);
  if (!version || version.isPrivate || version.sha1 !== formatInfoHash(infoHash)) return undefined;
  return isSignedBy(Buffer.from(version.key, 'hex'), signedText(offer, update), updateProof) ? version : undefined;
}

function signedText({ run, to }: Offer, version: Uint8Array): Buffer {
  return Buffer.concat([CONTEXT, run, version, Buffer.from(JSON.stringify(to))]);
}

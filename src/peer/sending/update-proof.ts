// Anybody can pass a public version on. So its publisher also signs the request to update, whom it is for, and whether
// edits stay.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { isSignedBy, type SigningKey } from '../../runtime/ed25519.ts';
import { parseVersion, type Version } from '../base/versions/version.ts';
import type { Offer } from './offer-messages.ts';

/** The same key signs versions and both kinds of request. No signature must pass for another kind. */
const UPDATE_CONTEXT = Buffer.from('swarmkeeper update\0');
const CORRECTION_CONTEXT = Buffer.from('swarmkeeper correction\0');

/** @param version from `encodeVersion` */
export function asUpdate(offer: Offer, version: Uint8Array, signer: SigningKey, keepsEdits = false): Offer {
  const request = keepsEdits ? { ...offer, correction: version } : { ...offer, update: version };
  return { ...request, updateProof: signer.sign(signedText(request, version)) };
}

/** Returns the offered version if its publisher has asked for this update or correction. */
export function provenUpdate(offer: Offer): Version | undefined {
  const { updateProof, infoHash } = offer;
  const encoded = offer.update ?? offer.correction;
  if (!encoded || !updateProof) return undefined;
  const version = parseVersion(encoded);
  if (!version || version.isPrivate || version.sha1 !== formatInfoHash(infoHash)) return undefined;
  return isSignedBy(Buffer.from(version.key, 'hex'), signedText(offer, encoded), updateProof) ? version : undefined;
}

function signedText({ run, to, update }: Offer, version: Uint8Array): Buffer {
  const context = update ? UPDATE_CONTEXT : CORRECTION_CONTEXT;
  return Buffer.concat([context, run, version, Buffer.from(JSON.stringify(to))]);
}

// Anybody can pass a public version on. So its publisher also signs the request to update, whom it is for, and whether
// edits stay.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { isSignedBy, type SigningKey } from '../../runtime/ed25519.ts';
import { parseVersion, type Version } from '../base/versions/version.ts';
import type { Offer } from './offer-messages.ts';

/** The field of an offer that carries the version. */
export type RequestKind = (typeof KINDS)[number];
const KINDS = ['update', 'correction', 'retry'] as const;

/** @param version from `encodeVersion` */
export function asUpdate(offer: Offer, version: Uint8Array, signer: SigningKey, kind: RequestKind = 'update'): Offer {
  const request = { ...offer, [kind]: version };
  return { ...request, updateProof: signer.sign(signedText(request, kind)) };
}

export function requestOf(offer: Offer): RequestKind | undefined {
  return KINDS.find((kind) => offer[kind] !== undefined);
}

/** Returns the offered version if its publisher has signed this request. */
export function provenUpdate(offer: Offer): Version | undefined {
  const { updateProof, infoHash } = offer;
  const kind = requestOf(offer);
  if (!kind || !updateProof) return undefined;
  const version = parseVersion(offer[kind]!);
  if (!version || version.isPrivate || version.sha1 !== formatInfoHash(infoHash)) return undefined;
  return isSignedBy(Buffer.from(version.key, 'hex'), signedText(offer, kind), updateProof) ? version : undefined;
}

/** The same key signs versions and all kinds of request. No signature must pass for another kind. */
function signedText(offer: Offer, kind: RequestKind): Buffer {
  const { run, to, continues = [] } = offer;
  const context = Buffer.from(`swarmkeeper ${kind}\0`);
  return Buffer.concat([context, run, offer[kind]!, Buffer.from(JSON.stringify(to)), ...continues]);
}

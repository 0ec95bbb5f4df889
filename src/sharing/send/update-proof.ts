// Anybody can pass a public version on. So its publisher also signs the request to update, whom it is for, and whether
// edits stay.

import { formatInfoHash } from '../../bittorrent/info-hash.ts';
import { parseVersion, type Version } from '../../peer/base/versions/version.ts';
import { isSignedBy, type SigningKey } from '../../runtime/ed25519.ts';
import type { Offer } from './offer-messages.ts';

/** The same key signs versions and channels. */
const CONTEXT = Buffer.from('swarmkeeper offer\0');

/** Returns whether a public offer would change an earlier download, and so needs the proof. */
export function needsProof({ mode, version, continues }: Offer): boolean {
  if (mode === 'plain') return version !== undefined && continues !== undefined;
  return mode !== 'follow';
}

/** @param offer has a version with the signer's key */
export function withProof(offer: Offer, signer: SigningKey): Offer {
  return { ...offer, updateProof: signer.sign(signedText(offer)) };
}

/** Returns the version of a public offer if it is that of the offered content. Anybody may have passed it on. */
export function namedVersion(offer: Offer): Version | undefined {
  const version = offer.version && parseVersion(offer.version);
  return version?.sha1 === formatInfoHash(offer.infoHash) && !version.isPrivate ? version : undefined;
}

/** Returns the offered version if its publisher has signed this request. */
export function provenVersion(offer: Offer): Version | undefined {
  const version = namedVersion(offer);
  if (!version || !offer.updateProof) return undefined;
  return isSignedBy(Buffer.from(version.key, 'hex'), signedText(offer), offer.updateProof) ? version : undefined;
}

function signedText({ run, version, mode, to, continues = [] }: Offer): Buffer {
  return Buffer.concat([CONTEXT, run, version!, Buffer.from(JSON.stringify([mode, to])), ...continues]);
}

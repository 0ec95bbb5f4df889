// The keys that lead to a sent content, and what the ends of a channel prove to each other. No proof is valid on
// another channel.

import { timingSafeEqual } from 'node:crypto';
import { type TlsKey, tlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import type { Version } from '../../../peer/base/versions/version.ts';
import { isSignedBy, type SigningKey } from '../../../runtime/ed25519.ts';
import type { Channel } from './channel.ts';
import type { Terms } from './channel-messages.ts';

/** What a sender has proven at the start of a channel. */
export class SenderTerms {
  readonly #terms: Terms;
  readonly #channel: Channel;
  /** By key. Each report asks again. */
  readonly #verdicts = new Map<string, boolean>();

  constructor(terms: Terms, channel: Channel) {
    this.#terms = terms;
    this.#channel = channel;
  }

  /** Returns whether the sender has signed the channel with the key of a content's version, and so is its original sender. */
  hasSigned({ version }: { readonly version?: Pick<Version, 'key'> | undefined }): boolean {
    const { signature } = this.#terms;
    if (!signature || !version) return false;
    const verdict = this.#verdicts.get(version.key) ?? hasSignedChannel(signature, this.#channel, version.key);
    this.#verdicts.set(version.key, verdict);
    return verdict;
  }

  /** Recognizes the key for the pieces in this run, without the pass. */
  isKeyOfRun(key: TlsKey): boolean {
    const { proof } = this.#terms;
    return proof !== undefined && timingSafeEqual(proof, proofOfKey(this.#channel, key));
  }
}

/**
 * The key of one run of `send`. A sender chooses the pass, so the info-hash keeps it from taking the key of another
 * content.
 */
export function keyOfPass(pass: Uint8Array, infoHash: Uint8Array): TlsKey {
  return tlsKey(pass, 'sent pass', infoHash);
}

/** Shows that the sender has a key. */
export function proofOfKey(channel: Channel, { psk }: TlsKey): Buffer {
  return channel.proofOf(Buffer.concat([Buffer.from('sender'), psk]));
}

/** Shows that this end has a signing key. For a sender, that is the key of the content's versions. */
export function signChannel(channel: Channel, signer: SigningKey): Uint8Array {
  return signer.sign(signedText(channel));
}

/** @param key 64 digits */
export function hasSignedChannel(signature: Uint8Array, channel: Channel, key: string): boolean {
  return isSignedBy(Buffer.from(key, 'hex'), signedText(channel), signature);
}

/** A sender's key also signs versions. */
const CONTEXT = Buffer.from('swarmkeeper sender\0');

function signedText(channel: Channel): Buffer {
  return Buffer.concat([CONTEXT, channel.proofOf(CONTEXT)]);
}

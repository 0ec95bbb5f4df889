// What a sender has proven at the start of a channel. Release 0.3.0 sends no terms: it signs nothing, and has no pass.
// Both kinds of sender are translated here, so that the rest of the recipient knows only one.

import type { TlsKey } from '../../base/encryption/psk-tls.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { Channel } from './channel.ts';
import type { Terms } from './channel-messages.ts';
import { hasSignedChannel, keyOfPass, keyOfSecret, provesKey } from './proofs.ts';
import type { SigningSenders } from './signing-senders.ts';

/** Each method takes a sent content. */
export interface SenderTerms {
  /** True if the sender's user confirms each code. */
  readonly confirms: boolean;
  /** True if a recipient must ask to be admitted even to a content that it has. */
  readonly admitsEachRun: boolean;
  /** Returns whether the sender has signed the channel with the key of the content's version. */
  hasSigned(content: Pick<PeerContent, 'version'>): boolean;
  /** Returns whether this is its original sender. @param from the name that the sender claims */
  isOriginOf(content: PeerContent, from: string): boolean;
  /** Returns the key for the pieces in this run; undefined while the pass for it is missing. */
  keyOfRun(content: PeerContent, pass: Uint8Array | undefined): TlsKey | undefined;
  /** Recognizes that key without the pass. */
  isKeyOfRun(content: PeerContent, key: TlsKey): boolean;
}

export function statedTerms({ confirms = false, signature, proof }: Terms, channel: Channel): SenderTerms {
  /** By key. Each report asks again. */
  const verdicts = new Map<string, boolean>();
  const hasSigned = ({ version }: Pick<PeerContent, 'version'>): boolean => {
    if (!signature || !version) return false;
    if (!verdicts.has(version.key)) verdicts.set(version.key, hasSignedChannel(signature, channel, version.key));
    return verdicts.get(version.key)!;
  };
  return {
    confirms,
    admitsEachRun: true,
    hasSigned,
    isOriginOf: hasSigned,
    keyOfRun: ({ infoHash }, pass) => pass && keyOfPass(pass, infoHash),
    isKeyOfRun: (_, key) => provesKey(proof, channel, 'sender', key),
  };
}

/** The terms of release 0.3.0. Its only proof is its name, and it updates no single file. */
export function impliedTerms(signingSenders: SigningSenders): SenderTerms {
  const keyOfRun = ({ sent }: PeerContent): TlsKey => keyOfSecret(sent!.secret);
  return {
    confirms: false,
    admitsEachRun: false,
    hasSigned: () => false,
    isOriginOf({ version, sent, download }, from) {
      const isFolder = download?.info.isFolder === true;
      return isFolder && version !== undefined && sent!.from === from && !signingSenders.has(version.key);
    },
    keyOfRun,
    isKeyOfRun: (content, key) => key.identity === keyOfRun(content).identity,
  };
}

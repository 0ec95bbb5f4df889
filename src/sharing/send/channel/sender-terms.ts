// What a sender has proven at the start of a channel.

import type { TlsKey } from '../../../peer/base/encryption/psk-tls.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { Channel } from './channel.ts';
import type { Terms } from './channel-messages.ts';
import { hasSignedChannel, provesKey } from './proofs.ts';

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
  hasSigned({ version }: Pick<PeerContent, 'version'>): boolean {
    const { signature } = this.#terms;
    if (!signature || !version) return false;
    const verdict = this.#verdicts.get(version.key) ?? hasSignedChannel(signature, this.#channel, version.key);
    this.#verdicts.set(version.key, verdict);
    return verdict;
  }

  /** Recognizes the key for the pieces in this run, without the pass. */
  isKeyOfRun(key: TlsKey): boolean {
    return provesKey(this.#terms.proof, this.#channel, key);
  }
}

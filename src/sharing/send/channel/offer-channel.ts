import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import { uncheckedVersion } from '../../../peer/base/versions/version.ts';
import type { ContentAccess, SuppliedContent } from '../content-access.ts';
import { decodeOfferMessage, encodeOfferMessage, type Offer, type Report } from '../offer-messages.ts';
import type { Channel } from './channel.ts';
import { ChannelError } from './channel-messages.ts';
import { PrivateAccess, type PrivateAccessOptions } from './private-access.ts';
import { SenderTerms } from './proofs.ts';
import { PublicAccess, type PublicAccessOptions } from './public-access.ts';

export type OfferChannelOptions = PrivateAccessOptions & PublicAccessOptions;

interface Opening {
  /** Where it accepts peers. */
  readonly sender: PeerEndpoint;
  readonly isPublic: boolean;
  readonly code: string | undefined;
}

/** The recipient's end of one channel, which is about one content. Nobody can replay what arrives in it. */
export class OfferChannel {
  readonly access: ContentAccess;
  /** For both users to compare. */
  readonly code: string | undefined;
  /** True once the channel has ended. */
  isOver = false;
  /** The key of the first offer's version, if the sender has signed the channel with it. */
  signer: string | undefined;
  readonly #channel: Channel;
  readonly #terms: SenderTerms;
  /** The same as `access`, for a private content. */
  readonly #private: PrivateAccess | undefined;
  #infoHash: Uint8Array | undefined;

  /** Reads what the sender proves before its first offer. @throws {ChannelError} */
  static async open(channel: Channel, opening: Opening, options: OfferChannelOptions): Promise<OfferChannel> {
    const { sender, isPublic, code } = opening;
    const proof = isPublic ? undefined : (await channel.expect('proof')).bytes;
    const terms = new SenderTerms(await channel.expect('terms'), channel);
    const access = proof
      ? new PrivateAccess(channel, { sender, proof, terms }, options)
      : new PublicAccess(sender, terms, options);
    return new OfferChannel(channel, terms, access, code);
  }

  private constructor(channel: Channel, terms: SenderTerms, access: ContentAccess, code: string | undefined) {
    this.#channel = channel;
    this.#terms = terms;
    this.access = access;
    this.#private = access instanceof PrivateAccess ? access : undefined;
    this.code = code;
  }

  /** True if only the recipients can get the content. */
  get isPrivate(): boolean {
    return this.#private !== undefined;
  }

  /** The sender's address. */
  get host(): string {
    return this.#channel.host;
  }

  /** @throws {ChannelError} when the channel ends */
  async listen(onOffer: (offer: Offer) => void): Promise<never> {
    try {
      for (;;) {
        const message = await this.#channel.next();
        if (message.kind !== 'offer') {
          this.#private?.receive(message);
          continue;
        }
        const offer = decodeOfferMessage('offer', message.bytes);
        if (!offer) continue;
        this.#offered(offer);
        onOffer(offer);
      }
    } finally {
      this.isOver = true;
      this.#private?.close();
    }
  }

  /** Takes the present state, as often as it may have changed. Also keeps `supplied` in touch with the sender. */
  report(report: Report, supplied: SuppliedContent | undefined): void {
    if (this.isOver) return;
    this.#channel.send({ kind: 'report', bytes: encodeOfferMessage(report) });
    if (supplied) this.access.supply(supplied, report);
  }

  #offered(offer: Offer): void {
    if (!this.#infoHash) {
      this.#infoHash = offer.infoHash;
      const version = offer.version && uncheckedVersion(offer.version);
      if (this.#terms.hasSigned({ version })) this.signer = version!.key;
    }
    const isSame = Buffer.compare(offer.infoHash, this.#infoHash) === 0;
    if (!isSame) throw new ChannelError('the sender offers another content');
    this.access.offered(offer);
  }
}

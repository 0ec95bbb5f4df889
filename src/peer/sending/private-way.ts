// A private content is not offered by datagram. The datagram only invites, and the offers and reports then travel in an encrypted
// connection. Addressing, checking, waiting and the table are the same for both kinds.

import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { PeerContent } from '../content/peer-content.ts';
import type { Offer, Report } from './offer-messages.ts';

/** The sender's connections to the machines that it invited. */
export interface PrivateCarrier {
  /** 20 random bytes that stand for the content in invitations. */
  readonly id: Uint8Array;
  /** Called each time that a machine answers the invitation, with its port for other peers. */
  invited(peer: PeerEndpoint): void;
  /** Sends the offer to each connected machine. Called every second. */
  ask(offerFor: (calledAs: string, host: string) => Offer): void;
  /** `ContentOffers` sets this. @param code for both users to compare, if there is no key */
  onReport:
    | ((report: Report, host: string, code: string | undefined, reply: (offer: Offer) => void) => void)
    | undefined;
  /** Called when the offer is withdrawn or replaced. */
  close(): void;
}

/** A recipient's connection to a sender. With a key, the sender has proven that it has the key. */
export interface PrivateWay {
  /** For both users to compare, if there is no key. */
  readonly code: string | undefined;
  /** True if the peer has the content already, and the sender has proven that it knows its secret. */
  readonly isKnown: boolean;
  /** True if it is known, and this is its original sender or a run that has admitted the peer before. Its user need not be asked. */
  readonly isTrusted: boolean;
  /** True while the sender's user must still confirm the code. */
  readonly awaitsConfirmation: boolean;
  /** True once the connection has ended, or the sender's user has refused the code. */
  readonly isOver: boolean;
  report(report: Report): void;
  /**
   * Starts the download, or lets a content that the peer already has use this sender.
   * @param folder undefined unless the user chose one
   */
  get(offer: Offer, folder: string | undefined): Promise<PeerContent>;
}

// Every offer arrives in a channel. But a public content is then fetched like any other, and a private one needs the
// pass of its run. A `ContentAccess` hides that difference. It decides nothing about the offer.

import type { Version } from '../../peer/base/versions/version.ts';
import type { ContentGetOptions } from '../../peer/content/get-options.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import type { Answer, Receipt } from '../entries/entry-record.ts';
import type { DeliveryMode } from './delivery-mode.ts';
import type { ProvenKey } from './key-question.ts';
import type { Offer, Report } from './offer-messages.ts';

/** What an offer asks of this peer. */
export interface Arrival {
  readonly mode: DeliveryMode;
  readonly isPrivate: boolean;
  /** The sender's name, as it claims. */
  readonly from: string;
  readonly wanted: WantedContent & { readonly name: string };
  /** For a new download. Without a `version`, nothing is updated. */
  readonly options: Pick<ContentGetOptions, 'folder' | 'sent' | 'version' | 'publisher'>;
  /** The version of a public offer, even without a proof. A new download takes its key. It updates nothing. */
  readonly namedVersion?: Version | undefined;
  /** See `Offer`. Only if the sender has proven the key of `version`. */
  readonly sequence?: number | undefined;
  /** See `Offer`. It says nothing about a download unless `isOriginOf` does. */
  readonly continues?: readonly string[] | undefined;
  /** Only for a private offer. */
  readonly receipt?: Receipt | undefined;
  /** Only if it names a hand-out of this user. */
  readonly answer?: Answer | undefined;
  /** The keys of other folders that the sender has proven too. */
  readonly proven?: readonly ProvenKey[] | undefined;
  /** Returns whether the sender may learn that the peer has this content. */
  readonly maySee: (content: PeerContent) => boolean;
  /** Returns whether a download is in a folder that this offer can mean. */
  readonly isInReach: (content: PeerContent) => boolean;
  /** Returns whether this is the original sender of a download that has the key of the version. */
  readonly isOriginOf: (content: PeerContent) => boolean;
}

export interface ContentAccess {
  /** Returns whether the sender may learn that the peer has this content. */
  maySee(content: PeerContent): boolean;
  /** Returns whether an unfinished content may use this sender, although nobody has accepted the sender. */
  maySupply(content: PeerContent): boolean;
  /**
   * Translates an offer into what it asks of this peer.
   * @param chosen the download folder, if the user has chosen one
   * @throws {OfferError} NOT_AS_OFFERED
   */
  arrivalOf(offer: Offer, chosen?: string): Arrival;
  /**
   * Obtains what an accepted arrival needs before it can start, and then starts it.
   * @throws {OfferError} if the sender is gone; {PeerError} if another process has the path; as `start`
   */
  withAccess<Result>(arrival: Arrival, start: (arrival: Arrival) => Promise<Result>): Promise<Result>;
  /** Keeps a content in touch with the sender. It is called with each report. */
  supply(supplied: SuppliedContent, report: Report): void;
  /** Takes each offer of the channel, before the `ReceivedOffer` does. */
  offered(offer: Offer): void;
}

/** The content that an offer has led to. */
export interface SuppliedContent {
  readonly content: PeerContent;
  /** True if the user or the key has accepted this sender, and not only the content. */
  readonly isSenderAccepted: boolean;
}

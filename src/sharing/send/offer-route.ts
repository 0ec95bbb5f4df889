// An offer reaches a machine in datagrams (`share --to`) or in a channel (`send`). A route hides which of the two it
// is. It knows what the sender has proven, and carries the reports back. It decides nothing about the offer.

import type { Version } from '../../peer/base/versions/version.ts';
import type { ContentGetOptions } from '../../peer/content/get-options.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { WantedContent } from '../../peer/content/wanted-content.ts';
import type { Answer, Receipt } from '../entries/entry-record.ts';
import type { DeliveryMode } from './delivery-mode.ts';
import type { ProvenKey } from './key-question.ts';
import type { Offer, Report } from './offer-messages.ts';

/** What an offer asks of this peer, whatever its route. */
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

export interface OfferRoute {
  /** True if only the recipients can get the content. */
  readonly isPrivate: boolean;
  /** The sender's address. */
  readonly host: string;
  /** For both users to compare. */
  readonly code: string | undefined;
  /** True once the offer is known not to be a replay. */
  readonly isProven: boolean;
  /** True once nothing can arrive this way any more. */
  readonly isOver: boolean;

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
  /** Takes the present state, as often as it may have changed. Also keeps `supplied` in touch with the sender. */
  report(report: Report, supplied: SuppliedContent | undefined): void;
}

/** The content that an offer has led to. */
export interface SuppliedContent {
  readonly content: PeerContent;
  /** True if the user or the key has accepted this sender, and not only the content. */
  readonly isSenderAccepted: boolean;
}

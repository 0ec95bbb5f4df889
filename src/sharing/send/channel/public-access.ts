// How a recipient gets a public content: like any other download, with the sender as its first peer.

import { basename, dirname, join } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../../bittorrent/magnet.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { parseVersion, type Version } from '../../../peer/base/versions/version.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { visibleName } from '../../../peer/store/database/saved-name.ts';
import type { Arrival, ContentAccess, SuppliedContent } from '../content-access.ts';
import { OfferError } from '../offer-error.ts';
import { type Offer, offeredAs, type Report } from '../offer-messages.ts';
import { folderOfSender } from '../sender-folder.ts';
import type { SendingPeer } from '../sending-peer.ts';
import type { SenderTerms } from './proofs.ts';

export interface PublicAccessOptions {
  readonly peer: SendingPeer;
  readonly key: MemberKey | null;
  /** Where to save accepted contents, an absolute path. */
  readonly downloads: string;
  /** Starts a public download unless another process of the user has it, or has the `name` that it needs. */
  readonly exclusively?: <Result>(download: ExclusiveDownload, start: () => Promise<Result>) => Promise<Result>;
}

interface ExclusiveDownload {
  readonly folder: string;
  readonly sha1: string;
  readonly name?: string | undefined;
}

export class PublicAccess implements ContentAccess {
  /** Where it accepts peers. */
  readonly #sender: PeerEndpoint;
  readonly #terms: SenderTerms;
  readonly #options: PublicAccessOptions;
  /** True from an offer until its report. */
  #isOfferFresh = false;
  #hasSupplied = false;

  constructor(sender: PeerEndpoint, terms: SenderTerms, options: PublicAccessOptions) {
    this.#sender = sender;
    this.#terms = terms;
    this.#options = options;
  }

  offered(): void {
    this.#isOfferFresh = true;
  }

  maySee(content: PeerContent): boolean {
    return !content.isPrivate;
  }

  maySupply(): boolean {
    return true;
  }

  arrivalOf(offer: Offer, chosen?: string): Arrival {
    const { name, size, from, mode } = offer;
    const { downloads, key } = this.#options;
    const folder = chosen ?? downloads;
    const version = this.#trustedVersion(offer);
    const infoHash = version ? parseInfoHash(version.sha1) : offer.infoHash;
    // No later version can choose another name than the one that was accepted.
    const fixedName = mode === 'follow' && { saveAs: visibleName(name) };
    // As one of `peers`, the sender is never given up. As a neighbour, it spares the network a search.
    const sources = { trackers: [], peers: [this.#sender], neighbours: [this.#sender] };
    const folders = [folder, join(folder, folderOfSender(from))];
    // Accepting in bulk chooses the sender's folder. The first version may have been accepted by itself, one level up.
    if (mode === 'keep-edits' && basename(folder) === folderOfSender(from)) folders.push(dirname(folder));
    const wasAcceptedThere = ({ sha1, expected }: PeerContent): boolean => {
      if (chosen !== undefined || sha1 !== formatInfoHash(infoHash)) return false;
      // Without a key, the user chooses the folder of each offer. After a restart, it looks like any other download.
      if (mode === 'plain') return key === null || expected !== undefined;
      return key === null && expected !== undefined;
    };
    return {
      mode,
      isPrivate: false,
      from,
      wanted: { infoHash, name, size, expected: offeredAs(offer), ...fixedName, ...sources },
      options: { folder, version, publisher: version?.key },
      namedVersion: namedVersion(offer),
      sequence: version && mode !== 'follow' && mode !== 'plain' ? offer.sequence : undefined,
      continues: version && offer.continues?.map((each) => formatInfoHash(each)),
      maySee: (content) => this.maySee(content),
      isInReach: (content) => folders.includes(content.folder) || wasAcceptedThere(content),
      isOriginOf: (content) => !content.isPrivate,
    };
  }

  withAccess<Result>(arrival: Arrival, start: (arrival: Arrival) => Promise<Result>): Promise<Result> {
    const { peer, exclusively } = this.#options;
    const { mode, wanted, options } = arrival;
    peer.discovery.neighbours?.admit(this.#sender);
    const name = mode === 'plain' ? undefined : wanted.name;
    const download = { folder: options.folder, sha1: formatInfoHash(wanted.infoHash), name };
    return exclusively ? exclusively(download, () => start(arrival)) : start(arrival);
  }

  supply({ content, isSenderAccepted }: SuppliedContent, { state, bytesPerSecond }: Report): void {
    // A content that was complete before its check may have dropped the sender.
    if (!this.#hasSupplied && content.state !== 'seeding') {
      content.addPeers([{ ...this.#sender, isNamed: isSenderAccepted }]);
    }
    this.#hasSupplied = true;
    // An offer shows that the sender is there. So a download that receives nothing need not wait for its next try.
    const isFresh = this.#isOfferFresh;
    this.#isOfferFresh = false;
    if (!isFresh || state !== 'downloading' || bytesPerSecond > 0) return;
    this.#options.peer.discovery.neighbours?.admit(this.#sender);
    content.addPeers([{ ...this.#sender, isWaiting: true }]);
  }

  /** Returns undefined for a plain offer, which changes no earlier download. @throws {OfferError} NOT_AS_OFFERED */
  #trustedVersion(offer: Offer): Version | undefined {
    if (offer.mode === 'follow') {
      const version = offer.version && parseVersion(offer.version);
      if (!version || version.isPrivate) throw new OfferError('NOT_AS_OFFERED', 'the offer has no valid version');
      return version;
    }
    if (offer.mode === 'plain' && !(offer.version && offer.continues)) return undefined;
    const version = namedVersion(offer);
    // Anybody can pass a public version on, so its publisher must also have signed the channel.
    if (this.#terms.hasSigned({ version })) return version;
    throw new OfferError('NOT_AS_OFFERED', 'the publisher has not signed this update');
  }
}

/** Returns the version in an offer if it is that of the offered content. */
function namedVersion(offer: Offer): Version | undefined {
  const version = offer.version && parseVersion(offer.version);
  return version?.sha1 === formatInfoHash(offer.infoHash) && !version.isPrivate ? version : undefined;
}

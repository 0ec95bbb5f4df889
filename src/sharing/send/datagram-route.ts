// The route of a public offer. Datagrams get lost, arrive several times and can be replayed. So this route chooses when
// and where to answer, and takes an offer as proven only when the sender has repeated a challenge.

import { basename, dirname, join } from 'node:path';
import { formatInfoHash, parseInfoHash } from '../../bittorrent/info-hash.ts';
import type { PeerEndpoint } from '../../bittorrent/magnet.ts';
import type { MemberKey } from '../../cluster/transport/member-key.ts';
import { parseVersion, type Version } from '../../peer/base/versions/version.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import { visibleName } from '../../peer/store/database/saved-name.ts';
import type { Scope } from '../../runtime/scope.ts';
import { OfferError } from './offer-error.ts';
import type { OfferListener } from './offer-listener.ts';
import { type Offer, offeredAs, type Report, TOKEN_BYTES } from './offer-messages.ts';
import type { Arrival, OfferRoute, SuppliedContent } from './offer-route.ts';
import { folderOfSender } from './sender-folder.ts';
import type { SendingPeer } from './sending-peer.ts';
import { namedVersion, needsProof, provenVersion } from './update-proof.ts';

export interface DatagramRouteOptions {
  readonly scope: Scope;
  readonly peer: SendingPeer;
  readonly key: MemberKey | null;
  readonly listener: Pick<OfferListener, 'send'>;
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

export class DatagramRoute implements OfferRoute {
  readonly isPrivate = false;
  readonly code = undefined;
  readonly isOver = false;
  isProven = false;
  readonly #options: DatagramRouteOptions;
  readonly #challenge: Uint8Array;
  /** Where it accepts peers. */
  #sender: PeerEndpoint;
  #replyTo: PeerEndpoint | undefined;
  /** True if an offer waits for its report. Other reports go out only with another state, reason or question. */
  #isAsked = false;
  #lastReport: Report | undefined;
  #hasSupplied = false;

  constructor(sender: PeerEndpoint, options: DatagramRouteOptions) {
    this.#sender = sender;
    this.#options = options;
    this.#challenge = options.scope.random.bytes(TOKEN_BYTES);
  }

  get host(): string {
    return this.#sender.host;
  }

  /** Takes note of a datagram. */
  heard({ echo, answer }: Offer, from: PeerEndpoint): void {
    // An answer or an echo is the reply to a report, and asks for none.
    if (answer) return;
    if (echo !== undefined) {
      if (Buffer.compare(echo, this.#challenge) !== 0) return;
      this.isProven = true;
      this.#sender = { ...this.#sender, host: from.host };
      return;
    }
    this.#replyTo = from;
    this.#isAsked = true;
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
    const version = versionIn(offer);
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

  report(report: Report, supplied: SuppliedContent | undefined): void {
    if (supplied) this.#supply(supplied, report);
    const last = this.#lastReport;
    const isNews = report.state !== last?.state || report.reason !== last.reason || report.question !== last.question;
    const isDue = isNews || this.#isAsked;
    this.#lastReport = report;
    this.#isAsked = false;
    if (!isDue || !this.#replyTo) return;
    this.#options.listener.send({ ...report, challenge: this.#challenge }, this.#replyTo);
  }

  #supply({ content, isSenderAccepted }: SuppliedContent, { state, bytesPerSecond }: Report): void {
    // A content that was complete before its check may have dropped the sender.
    if (!this.#hasSupplied && content.state !== 'seeding') {
      content.addPeers([{ ...this.#sender, isNamed: isSenderAccepted }]);
    }
    this.#hasSupplied = true;
    // An offer shows that the sender is there. So a download that receives nothing need not wait for its next try.
    if (!this.#isAsked || state !== 'downloading' || bytesPerSecond > 0) return;
    this.#options.peer.discovery.neighbours?.admit(this.#sender);
    content.addPeers([{ ...this.#sender, isWaiting: true }]);
  }
}

/** Returns undefined for a plain offer, which proves no publisher. @throws {OfferError} NOT_AS_OFFERED */
function versionIn(offer: Offer): Version | undefined {
  if (offer.mode === 'follow') {
    const version = offer.version && parseVersion(offer.version);
    if (!version || version.isPrivate) throw new OfferError('NOT_AS_OFFERED', 'the offer has no valid version');
    return version;
  }
  if (!needsProof(offer)) return undefined;
  const version = provenVersion(offer);
  if (!version) throw new OfferError('NOT_AS_OFFERED', 'the publisher has not signed this update');
  return version;
}

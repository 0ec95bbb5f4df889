// One run of a delivery: its offers from the command, or from a restart, until it ends or the process does.

import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import type { PeerContent } from '../../content/peer-content.ts';
import type { ContentOffers, OfferedContent } from '../../sending/content-offers.ts';
import { judged } from '../../sending/judged-report.ts';
import type { Offer } from '../../sending/offer-messages.ts';
import { PrivateSender, type PrivateSenderOptions } from '../../sending/private/private-sender.ts';
import type { Recipients } from '../../sending/recipients.ts';
import type { SendingPeer } from '../../sending/sending-peer.ts';
import { asUpdate } from '../../sending/update-proof.ts';
import { offeredVersion, outcomeNoter, signerOf } from './delivered-version.ts';
import type { DeliveryRecord } from './delivery-record.ts';

export interface RunOptions
  extends Pick<OfferedContent, 'settled' | 'isResumed'>,
    Pick<PrivateSenderOptions, 'confirm'> {
  readonly peer: SendingPeer;
  readonly key: MemberKey | null;
  readonly record: DeliveryRecord;
  /** Its files must be open. */
  readonly content: PeerContent;
}

export function startRun(offers: ContentOffers, options: RunOptions): Recipients {
  const { peer, key, record, content, confirm, settled, isResumed } = options;
  const { id, to, mode } = record;
  // Receivers compare the size with the torrent, so it includes pad files.
  const { size, isFolder } = content.download!.info;
  const common = { infoHash: parseInfoHash(id), name: content.name!, size, settled, isResumed };
  if (mode === 'follow') return offers.offer({ ...common, isFollowed: true, complete: withLatest(options) }, to);
  const demand = {
    mode,
    isFolder,
    isPrivate: content.isPrivate,
    hasEarlier: (record.signed ?? content).version?.number !== 1,
  };
  const signer = signerOf(peer, content, record);
  const version = () => offeredVersion(content, record);
  const note = outcomeNoter(peer, record);
  const offered: OfferedContent = {
    ...common,
    complete: signer && mode === 'update' ? (offer) => asUpdate(offer, version()!, signer) : undefined,
    judge: (report) => {
      note(report);
      return judged(report, demand);
    },
    expect: (receivers) => content.download?.connections.expect(receivers),
  };
  const carrier =
    content.sent && new PrivateSender({ peer, key, content, to, mode, confirm, signer, version: version() });
  return offers.offer(offered, to, carrier);
}

/** Returns the content that a delivery offers now. */
export function sourceOf(peer: SendingPeer, { id, path }: DeliveryRecord): PeerContent | undefined {
  if (path === undefined) return peer.contents.get(id);
  const versions = peer.manager.contents.sharedFrom(path).filter(({ version }) => version?.key.startsWith(id));
  return versions.sort((a, b) => a.version!.number - b.version!.number).at(-1);
}

function withLatest({ peer, record, content }: RunOptions): (offer: Offer) => Offer {
  let latest = content;
  return (offer) => {
    latest = sourceOf(peer, record) ?? latest;
    return { ...offer, size: latest.download!.info.size, follow: latest.encodedVersion };
  };
}

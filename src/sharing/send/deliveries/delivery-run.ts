// One run of a delivery: its offers from the command, or from a restart, until it ends or the process does.

import { parseInfoHash } from '../../../bittorrent/info-hash.ts';
import { isWithin, SHORT_LIST_LIMITS } from '../../../bittorrent/list-limits.ts';
import type { MemberKey } from '../../../cluster/transport/member-key.ts';
import { lacksOf } from '../../../peer/base/lacks.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import { identityOf } from '../../machines/machine-datagrams.ts';
import type { KnownMachine } from '../../machines/machine-table.ts';
import { ownCards } from '../../machines/network-cards.ts';
import { sentAs } from '../../machines/targets.ts';
import { type Caller, ChannelSender, type ChannelSenderOptions } from '../channel/channel-sender.ts';
import type { ContentOffers, OfferedContent } from '../content-offers.ts';
import { isExact } from '../delivery-mode.ts';
import { judged } from '../judged-report.ts';
import { answerFields, type Offer, type Report } from '../offer-messages.ts';
import type { Recipients } from '../recipients.ts';
import type { SendingPeer } from '../sending-peer.ts';
import { offeredVersion, signerOf } from './delivered-version.ts';
import { type DeliveryOrder, type DeliveryRecord, ordersOf } from './delivery-record.ts';
import { OtherFolders } from './other-folders.ts';

export interface RunOptions extends Pick<OfferedContent, 'isResumed'>, Pick<ChannelSenderOptions, 'confirmations'> {
  readonly peer: SendingPeer;
  readonly key: MemberKey | null;
  /** See `DeliveriesOptions`. */
  readonly receivingFolder: string | undefined;
  readonly record: DeliveryRecord;
  readonly recipients: Recipients;
  /** Its files must be open. */
  readonly content: PeerContent;
}

export function startRun(offers: ContentOffers, options: RunOptions): void {
  const { peer, key, record, content, confirmations, recipients, isResumed } = options;
  const orders = ordersOf(record);
  // Receivers compare the size with the torrent, so it includes pad files.
  const { size, isFolder, files } = content.download!.info;
  const isContinued = isResumed || orders.length > 1;
  const common = { infoHash: parseInfoHash(record.id), name: content.name!, size, isResumed, isContinued };
  const ofChannels = { peer, key, content, to: record.to, confirmations };
  if (record.mode === 'follow') {
    offers.offer({ ...common, ...ofLatest(options) }, recipients, new ChannelSender(ofChannels));
    return;
  }
  const terms = orders.map((order) => termsOf(order, options));
  const termsFor = (calledAs: string, machine: KnownMachine | undefined) => {
    const isCalled = (target: string) => sentAs(target) === calledAs;
    // Two machines may have had the same address.
    const target = (machine && recipients.targetsOf(machine).find(isCalled)) ?? record.to.find(isCalled);
    return terms.find(({ targets }) => targets.has(target!)) ?? terms[0];
  };
  const signerFor = (caller: Caller) => termsFor(caller.calledAs, offers.table.withProcess(caller)).signer();
  const ofHandOut = handOutFields(options);
  const isLong = hasLongList(content);
  const offered: OfferedContent = {
    ...common,
    files: isFolder ? files.count((index) => files.isStored(index)) : undefined,
    hasLongList: () => isLong,
    complete: (offer, machine) => ({ ...termsFor(offer.to[0], machine).complete(offer), ...ofHandOut }),
    judge: (report, machine) => termsFor(report.calledAs, machine).judge(report),
    answer: (report, machine) => termsFor(report.calledAs, machine).answer(report),
    expect: (receivers) => content.download?.connections.expect(receivers),
  };
  offers.offer(offered, recipients, new ChannelSender({ ...ofChannels, signerFor }));
}

/** Anybody can make a public offer, so it names no hand-out. */
function handOutFields({ peer, record, content, receivingFolder }: RunOptions): Partial<Offer> {
  if (!content.sent || content.sharedPath === undefined) return {};
  const id = peer.keys?.handOuts.of(content.sharedPath).at(-1)?.id;
  const { machine, interfaces } = peer.discovery.network;
  return {
    ...(id && { handOut: Buffer.from(id, 'hex') }),
    ...(receivingFolder && { machine: identityOf(machine.hostname(), receivingFolder), ...ownCards(interfaces) }),
    ...(record.answer && answerFields(record.answer)),
  };
}

/** Returns how the machines of one command are offered the content, and how their reports count. */
function termsOf(order: DeliveryOrder, { peer, content, record }: RunOptions) {
  const continues = record.continues?.map(parseInfoHash);
  const { mode, signed } = order;
  const { info } = content.download!;
  const others = signed && peer.keys && new OtherFolders(peer.keys, signed, isExact(mode), peer.scope);
  const signer = () => signerOf(peer, content, signed);
  // Whoever only passes a public content on names no publisher.
  const hasVersion = content.isPrivate || signer() !== undefined;
  return {
    targets: new Set(order.to),
    signer,
    complete(offer: Offer): Offer {
      const version = hasVersion ? offeredVersion(peer, content, signed) : undefined;
      return { ...offer, mode, version, sequence: others?.sequence, continues };
    },
    answer: async (report: Report) => await others?.answer(report),
    judge(report: Report): Report {
      const counted = judged(others?.note(report) ?? report, mode);
      return report.state === 'done' ? { ...counted, lacks: lacksOf({ info, notCopied: report.lacks }) } : counted;
    },
  };
}

/** Returns the content that a delivery offers now. */
export function sourceOf(peer: SendingPeer, { id, path }: DeliveryRecord): PeerContent | undefined {
  if (path === undefined) return peer.contents.get(id);
  const versions = peer.manager.contents.sharedFrom(path).filter(({ version }) => version?.key.startsWith(id));
  return versions.sort((a, b) => a.version!.number - b.version!.number).at(-1);
}

/** Returns the parts of an offer to follow that change with the versions. */
function ofLatest({ peer, record, content }: RunOptions): Pick<OfferedContent, 'complete' | 'hasLongList'> {
  let known = content;
  const latest = () => {
    known = sourceOf(peer, record) ?? known;
    return known;
  };
  return {
    complete(offer) {
      const { download, encodedVersion } = latest();
      return { ...offer, size: download!.info.size, mode: 'follow', version: encodedVersion };
    },
    hasLongList: () => hasLongList(latest()),
  };
}

function hasLongList({ download, torrentBytes }: PeerContent): boolean {
  return !isWithin(SHORT_LIST_LIMITS, { files: download?.info.files.length ?? 0, bytes: torrentBytes });
}

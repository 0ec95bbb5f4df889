import { join } from 'node:path';
import { formatEndpoint } from '../../../bittorrent/magnet.ts';
import { lacksOf } from '../../../peer/base/lacks.ts';
import type { PeerContent } from '../../../peer/content/peer-content.ts';
import type { ContentStatus, TakenStatus } from '../../base/peer-control.ts';
import type { Receipt } from '../../entries/entry-record.ts';
import { trackerStatuses } from './tracker-statuses.ts';

const MAX_TAKEN_LISTED = 100;
const MS = 1_000;

/**
 * What a content is doing now: checking its files, or else downloading them. Amounts in bytes, speeds in bytes per
 * second.
 */
export interface Activity {
  readonly done: number;
  readonly total: number;
  readonly downSpeed: number;
  readonly upSpeed: number;
  /** Of bytes that need not be received. */
  readonly reuseSpeed?: number;
  /** The number of connected peers that use uTP; the others use TCP. */
  readonly utpPeers: number;
  readonly encryptedPeers: number;
}

/** `ConnectedPeerSchema` describes the fields. */
export interface ConnectedPeer {
  readonly host: string;
  readonly port: number;
  readonly incoming: boolean;
  readonly transport: 'tcp' | 'utp';
  readonly isEncrypted: boolean;
  readonly client: string;
  readonly pieces: number;
  readonly downSpeed: number;
  readonly upSpeed: number;
  readonly isChoking: boolean;
  readonly amChoking: boolean;
  readonly isInterested: boolean;
  readonly amInterested: boolean;
}

export function contentStatus(
  content: PeerContent,
  ofEntry: Pick<ContentStatus, 'id' | 'update' | 'kept' | 'publicIn' | 'copies' | 'following' | 'delivery'>,
  receipt?: Receipt,
): ContentStatus {
  const { id, update, kept, publicIn, copies, following, delivery } = ofEntry;
  const { version, sharedPath, filesInTheWay } = content;
  const { sha1, name, size, folder, savedAs, state, reason, reasonCode, isPrivate, download, announcing } = content;
  const now = download?.now() ?? 0;
  const { judge, filler, picker, connections } = download?.transfer ?? {};
  const filled = filler?.meter;
  const compression = connections?.compression;
  const webSeeds = connections?.webSeeds?.statuses();
  const trackers = trackerStatuses(content.tiers, content.trackerReports);
  const unlistedWebSeeds = connections?.webSeeds?.unlisted;
  const lacks = download ? lacksOf(download) : [];
  return {
    id,
    sha1,
    name: name ?? null,
    size: size ?? null,
    folder,
    savedAs: savedAs ?? null,
    state,
    reason: reason ?? null,
    reasonCode: reasonCode ?? null,
    ...(content.isPreview && content.hasTorrent && { awaitsChoice: true }),
    ...(filesInTheWay && { filesInTheWay }),
    ...(content.stall && { stall: content.stall }),
    isPrivate,
    ...(sharedPath !== undefined && { isShared: true }),
    ...(content.sent && { sentBy: content.sent.from }),
    ...(receipt?.handOut && { handOut: receipt.handOut }),
    ...(receipt?.replyTo && { replyTo: receipt.replyTo }),
    ...(receipt?.answerTo && { answerTo: [...receipt.answerTo] }),
    added: content.addedMs ?? null,
    bytesDone: download?.bytesDone ?? 0,
    bytesLeft: download ? (picker?.fileBytesLeft ?? 0) : null,
    downloaded: connections?.downMeter.total ?? 0,
    ...(lacks.length > 0 && { lacks }),
    ...(download?.notCopied ? { notCopied: [...download.notCopied] } : {}),
    ...(download?.userModified.length ? { taken: takenStatus(content) } : {}),
    ...(content.isManifestMissing ? { isManifestMissing: true } : {}),
    ...(filled?.total
      ? { reused: filled.total, reuseSpeed: state === 'downloading' ? Math.round(filled.bytesPerSecond(now)) : 0 }
      : {}),
    uploaded: connections?.upMeter.total ?? 0,
    ...(download && seedingStatus(content)),
    ...(compression?.savedDown ? { downloadSaved: compression.savedDown } : {}),
    ...(compression?.savedUp ? { uploadSaved: compression.savedUp } : {}),
    downSpeed: Math.round(connections?.downMeter.bytesPerSecond(now) ?? 0),
    upSpeed: Math.round(connections?.upMeter.bytesPerSecond(now) ?? 0),
    peers: connections?.sessions.size ?? 0,
    seeders: announcing?.seeders ?? null,
    leechers: announcing?.leechers ?? null,
    trackerError: announcing?.failure?.message ?? null,
    ...(announcing?.failure?.code === 'NO_TRACKER' && content.tiers.length === 0 && { isWithoutTracker: true }),
    trackerWarning: announcing?.warning ?? null,
    ...(trackers.length > 0 && { trackers }),
    wrongPieces: judge?.wrongPieces ?? 0,
    wrongFrom: judge?.lastFault ? formatEndpoint(judge.lastFault.peer) : null,
    ...(update && { update }),
    ...(kept?.length ? { kept } : {}),
    ...(copies?.length && { copies }),
    ...(publicIn !== undefined && { publicIn }),
    ...(webSeeds?.length ? { webSeeds } : {}),
    ...(unlistedWebSeeds ? { unlistedWebSeeds } : {}),
    ...(version && { version: { number: version.number, key: version.key, isOwn: sharedPath !== undefined } }),
    ...(following && { following }),
    ...(delivery && { delivery }),
  };
}

function seedingStatus(content: PeerContent): Pick<ContentStatus, 'totals' | 'seedingLimits' | 'hasFinishedSeeding'> {
  const { totals, limits } = content.seeding;
  const { downloaded, uploaded, seedingMs } = totals;
  return {
    totals: { downloaded, uploaded, seedingSeconds: Math.floor(seedingMs / MS) },
    ...(limits.ratio + limits.seconds > 0 && { seedingLimits: limits }),
    ...(content.hasFinishedSeeding && { hasFinishedSeeding: true }),
  };
}

function takenStatus({ download, folder }: PeerContent): TakenStatus {
  const { userModified, info } = download!;
  const files = userModified.slice(0, MAX_TAKEN_LISTED).map(({ index, isMissing }) => ({
    path: join(folder, ...info.files.pathOf(index)),
    why: isMissing ? ('missing' as const) : ('edited' as const),
  }));
  return { count: userModified.length, files, isNew: userModified.some(({ isNew }) => isNew) };
}

export function connectedPeers({ download }: PeerContent): ConnectedPeer[] {
  if (!download) return [];
  const now = download.now();
  return [...download.connections.sessions.values()].map((session) => ({
    ...session.link.remote,
    incoming: session.link.incoming,
    transport: session.link.transport ?? 'tcp',
    isEncrypted: session.link.isEncrypted ?? false,
    client: session.extensions.client,
    // A lone seeder says that it is complete, but announces its pieces one by one.
    pieces: session.hidesPieces ? download.info.pieceCount : session.pieces.bits.count,
    downSpeed: Math.round(session.downMeter.bytesPerSecond(now)),
    upSpeed: Math.round(session.upMeter.bytesPerSecond(now)),
    isChoking: session.requests.isChoking,
    amChoking: session.uploads.amChoking,
    isInterested: session.uploads.isInterested,
    amInterested: session.requests.amInterested,
  }));
}

export function activityOf({ state, download }: PeerContent): Activity {
  if (!download) return { done: 0, total: 0, downSpeed: 0, upSpeed: 0, utpPeers: 0, encryptedPeers: 0 };
  const now = download.now();
  const isChecked = state === 'checking';
  const { bytesDone, unverified, connections, picker } = download;
  const links = [...connections.sessions.values()].map(({ link }) => link);
  return {
    done: isChecked ? unverified.meter.total : bytesDone,
    total: isChecked ? unverified.bytesToCheck : bytesDone + picker.fileBytesLeft,
    downSpeed: (isChecked ? unverified.meter : connections.downMeter).bytesPerSecond(now),
    upSpeed: connections.upMeter.bytesPerSecond(now),
    reuseSpeed: download.filler.meter.bytesPerSecond(now),
    utpPeers: links.filter(({ transport }) => transport === 'utp').length,
    encryptedPeers: links.filter(({ isEncrypted }) => isEncrypted).length,
  };
}

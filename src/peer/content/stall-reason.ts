// The one place that decides why a download makes no progress. Commands, pages and reports only pass the result on.

import { formatEndpoint } from '../../bittorrent/magnet.ts';
import type { Sent } from '../../bittorrent/metainfo.ts';
import { sourceProblem } from '../../net/source-addresses.ts';
import type { Scope } from '../../runtime/scope.ts';
import type { AnnouncingStatus } from '../discovery/announcement.ts';
import type { Audience } from '../discovery/network/audience.ts';
import type { Candidates } from '../swarm/connecting/candidates.ts';
import type { Download } from '../swarm/download.ts';
import type { DownloadState } from '../swarm/download-status.ts';
import type { MetadataFetch } from '../swarm/metadata-fetch.ts';
import { CLOSED_BEFORE_HANDSHAKE } from '../swarm/session/session-ends.ts';
import type { TorrentUrls } from '../swarm/web/torrent-urls.ts';
import type { OpenFile } from './content-state.ts';

/** docs/reference/stalls.md explains each. */
export type StallCode =
  | 'NO_ADDRESS'
  | 'OTHER_NETWORK'
  | 'NO_PEERS'
  | 'UNREACHABLE'
  | 'NO_METADATA'
  | 'MISSING_PIECES'
  | 'NOT_SENDING'
  | 'WRONG_DATA'
  | 'WEB_SEED'
  | 'NO_MANIFEST'
  | 'NO_PUBLISHER'
  | 'DISK'
  | 'FILE_OPEN'
  | 'PREPARING'
  | 'FINISHING';

export interface StallReason {
  readonly code: StallCode;
  /** A clause without the name of the content. It has no local path, because the sender of a content sees it too. */
  readonly message: string;
}

/** Commands and pages add what to do. */
export const OTHER_NETWORK: StallReason = {
  code: 'OTHER_NETWORK',
  message: 'it was not added in this network, so it is not offered here',
};

/** The parts of a `PeerContent` that show its progress, and what prevents it. */
export interface StalledContent {
  readonly scope: Scope;
  readonly sha1: string;
  readonly state: 'metadata' | DownloadState;
  readonly isOpening: boolean;
  readonly isStaged: boolean;
  readonly isPreview: boolean;
  readonly isAway: boolean;
  readonly audience: Audience | undefined;
  readonly torrentBytes: number;
  readonly sent: Sent | undefined;
  readonly tiers: readonly (readonly string[])[];
  readonly announcing: AnnouncingStatus | undefined;
  readonly candidates: Candidates;
  readonly unprovenKey: string | undefined;
  readonly openFile: OpenFile | undefined;
  readonly search: MetadataFetch | undefined;
  readonly torrentUrls: TorrentUrls | undefined;
  readonly download: Download | undefined;
}

/** @param content one that is neither paused nor complete */
export function stallReason(content: StalledContent): StallReason {
  if (content.isAway) return OTHER_NETWORK;
  const local = localReason(content);
  if (local) return local;
  const loss = sourceProblem(content.scope.environment.sources);
  if (loss) return { code: 'NO_ADDRESS', message: loss };
  const { code, message } = connectedReason(content) ?? webSeedReason(content) ?? unconnectedReason(content);
  const obstacle = content.download ? undefined : content.torrentUrls?.obstacle;
  return { code, message: obstacle ? `${message}; ${obstacle}` : message };
}

/** While this machine is the obstacle, the peers are not to blame. */
function localReason(content: StalledContent): StallReason | undefined {
  const { state, isOpening, isStaged, download, unprovenKey, openFile } = content;
  if (openFile) return { code: 'FILE_OPEN', message: openFile.message };
  if ((isOpening && isStaged) || download?.filler.isPreparing) {
    return { code: 'PREPARING', message: 'looking for data that is on the disk already' };
  }
  if (isOpening) return { code: 'DISK', message: 'waiting for the disk to open the files' };
  if (state === 'checking') return { code: 'DISK', message: 'waiting for the disk while the files are checked' };
  if (!download) return undefined;
  const isFinishing = download.picker.isDone && !download.manifest.isAwaited && unprovenKey === undefined;
  if (isFinishing) return { code: 'FINISHING', message: 'all data is there; waiting for the disk to finish the files' };
  // If all sources are banned, the piece that is being verified is probably wrong again.
  const sources = [...download.connections.sources.values()];
  const isRetry = sources.length > 0 && sources.every((each) => download.judge.isBanned(each));
  if (download.isWriting && !isRetry) return { code: 'DISK', message: 'waiting for the disk to write the data' };
  return undefined;
}

function connectedReason(content: StalledContent): StallReason | undefined {
  const { download, search, unprovenKey } = content;
  if (!download) {
    if (content.isPreview && search?.isSaidTooLong) {
      return {
        code: 'NO_METADATA',
        message:
          'its list of files is too long for a preview; to download everything, add it again without choosing files',
      };
    }
    if (!search?.connectedPeers) return undefined;
    return { code: 'NO_METADATA', message: `no connected peer sends the list of files${lostPeer(content)}` };
  }
  const { connections, judge, manifest, picker } = download;
  const peers = [...connections.sessions.values()].filter(({ isEstablished }) => isEstablished);
  if (peers.length === 0 && !picker.isDone) return undefined;
  if (unprovenKey !== undefined) {
    return { code: 'NO_PUBLISHER', message: 'no peer shows that it is from the named publisher; check the key' };
  }
  const holders = peers.filter(({ pieces, hidesPieces }) => pieces.isInteresting || hidesPieces);
  if (manifest.isAwaited && (holders.length > 0 || picker.isDone)) {
    return { code: 'NO_MANIFEST', message: 'no peer sends its manifest, which has links, modes and times' };
  }
  if (holders.length === 0) {
    const message = `no connected peer has the missing pieces${lostPeer(content)}`;
    return webSeedReason(content) ?? { code: 'MISSING_PIECES', message };
  }
  const trusted = holders.find((peer) => !judge.isBanned(peer));
  const { endpoint, link } = trusted ?? holders[0];
  const who = formatEndpoint(endpoint ?? link.remote);
  if (!trusted) return { code: 'WRONG_DATA', message: `${who} sends wrong data; its copy may be damaged` };
  const what = trusted.requests.isChoking ? 'accepts no requests' : 'does not send them';
  const hint = trusted.health.isStalled ? '; the connection may be broken' : '';
  return { code: 'NOT_SENDING', message: `${who} has needed pieces, but ${what}${hint}` };
}

function webSeedReason({ download }: StalledContent): StallReason | undefined {
  const webSeeds = download?.connections.webSeeds;
  const seeds = webSeeds?.statuses() ?? [];
  const seed = seeds.find(({ problem }) => problem !== null) ?? seeds.find(({ state }) => state === 'active');
  if (!seed) return undefined;
  const example = seed.problem ?? `the web seed ${seed.url} sends nothing`;
  const summary = webSeeds?.summary;
  return { code: 'WEB_SEED', message: summary ? `${summary}; ${example}` : example };
}

function unconnectedReason(content: StalledContent): StallReason {
  const { candidates, announcing, tiers, sent } = content;
  if (candidates.size > 0 || sent) {
    return { code: 'UNREACHABLE', message: `no known peer can be reached${lostPeer(content)}` };
  }
  const failure = announcing?.failure;
  // Within one network, a content needs no tracker.
  const isHarmless = !failure || (failure.code === 'NO_TRACKER' && tiers.length === 0);
  const message = isHarmless
    ? `nobody seems to share it now${lostPeer(content)}`
    : `no peer is known: ${failure.message}`;
  return { code: 'NO_PEERS', message };
}

/** The peer that failed last may be the one that has the data. */
function lostPeer({ candidates: { lastFailure }, download }: StalledContent): string {
  if (!lastFailure || download?.connections.isConnectedTo(lastFailure.endpoint)) return '';
  const { endpoint, reason } = lastFailure;
  const hint = reason === CLOSED_BEFORE_HANDSHAKE ? '; it may have paused or removed the content' : '';
  return ` (${formatEndpoint(endpoint)}: ${reason}${hint})`;
}

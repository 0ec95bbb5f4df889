import type { Target } from './target.ts';
import { addresses } from './targets/addresses.ts';
import { apiBodies } from './targets/api-bodies.ts';
import { apiRequests } from './targets/api-requests.ts';
import { backupHeaders } from './targets/backup-headers.ts';
import { bencode } from './targets/bencode.ts';
import { blobMessages } from './targets/blob-messages.ts';
import { brokerMessages } from './targets/broker-messages.ts';
import { byteRanges } from './targets/byte-ranges.ts';
import { calendar } from './targets/calendar.ts';
import { catalogueBatches } from './targets/catalogue-batches.ts';
import { catalogueRequests } from './targets/catalogue-requests.ts';
import { channelMessages } from './targets/channel-messages.ts';
import { compressedBlocks } from './targets/compressed-blocks.ts';
import { consensusMessages } from './targets/consensus-messages.ts';
import { contentOffers } from './targets/content-offers.ts';
import { encryptedHandshakes } from './targets/encrypted-handshakes.ts';
import { etcdValues } from './targets/etcd-values.ts';
import { extendedMessages } from './targets/extended-messages.ts';
import { catalogueChanges, feeds } from './targets/feeds.ts';
import { forwardedMessages } from './targets/forwarded-messages.ts';
import { hashRecords } from './targets/hash-records.ts';
import { httpQueries } from './targets/http-queries.ts';
import { httpReplies } from './targets/http-replies.ts';
import { infoHashLists } from './targets/info-hash-lists.ts';
import { earlyBacklog, introductions } from './targets/introductions.ts';
import { jsonJobs } from './targets/json-jobs.ts';
import { linkPaths } from './targets/link-paths.ts';
import { localAnnounces } from './targets/local-announces.ts';
import { logBatches } from './targets/log-batches.ts';
import { logFiles } from './targets/log-files.ts';
import { machineNotice } from './targets/machine-notice.ts';
import { madeRecords } from './targets/made-records.ts';
import { magnet } from './targets/magnet.ts';
import { manifests } from './targets/manifests.ts';
import { memberFrames } from './targets/member-frames.ts';
import { memberMessages } from './targets/member-messages.ts';
import { memberProfiles } from './targets/member-profiles.ts';
import { metainfo } from './targets/metainfo.ts';
import { mountTables } from './targets/mount-tables.ts';
import { neighbourMessages } from './targets/neighbour-messages.ts';
import { opentrackerFiles } from './targets/opentracker-files.ts';
import { optionValues } from './targets/option-values.ts';
import { otherAddresses } from './targets/other-addresses.ts';
import { partialPieces } from './targets/partial-pieces.ts';
import { peerWire } from './targets/peer-wire.ts';
import { passkeyLists, privateBatches, privateRequests } from './targets/private-trackers.ts';
import { proxiedClients } from './targets/proxied-clients.ts';
import { publishedTorrents } from './targets/published-torrents.ts';
import { rangeReplies } from './targets/range-replies.ts';
import { sealedDatagrams } from './targets/sealed-datagrams.ts';
import { serviceRecords } from './targets/service-records.ts';
import { settingsFiles } from './targets/settings-files.ts';
import { snapshots } from './targets/snapshots.ts';
import { storedMemberships } from './targets/stored-memberships.ts';
import { typedUrls } from './targets/typed-urls.ts';
import { udpReplies } from './targets/udp-replies.ts';
import { udpRequests } from './targets/udp-requests.ts';
import { updateRecords } from './targets/update-records.ts';
import { urlClaims } from './targets/url-claims.ts';
import { urlData } from './targets/url-data.ts';
import { utpForgeries } from './targets/utp-forgeries.ts';
import { utpPackets } from './targets/utp-packets.ts';
import { versions } from './targets/versions.ts';
import { webReplies } from './targets/web-replies.ts';
import { websocketMessages } from './targets/websocket-messages.ts';

export const TARGETS: readonly Target[] = [
  addresses,
  apiBodies,
  apiRequests,
  backupHeaders,
  bencode,
  blobMessages,
  introductions,
  earlyBacklog,
  brokerMessages,
  byteRanges,
  catalogueBatches,
  catalogueChanges,
  catalogueRequests,
  consensusMessages,
  encryptedHandshakes,
  contentOffers,
  machineNotice,
  channelMessages,
  etcdValues,
  extendedMessages,
  feeds,
  forwardedMessages,
  httpQueries,
  httpReplies,
  infoHashLists,
  linkPaths,
  localAnnounces,
  logBatches,
  logFiles,
  madeRecords,
  magnet,
  manifests,
  hashRecords,
  memberFrames,
  memberMessages,
  memberProfiles,
  calendar,
  metainfo,
  neighbourMessages,
  opentrackerFiles,
  optionValues,
  passkeyLists,
  peerWire,
  privateBatches,
  privateRequests,
  proxiedClients,
  publishedTorrents,
  rangeReplies,
  sealedDatagrams,
  serviceRecords,
  settingsFiles,
  jsonJobs,
  snapshots,
  storedMemberships,
  typedUrls,
  udpReplies,
  udpRequests,
  mountTables,
  updateRecords,
  otherAddresses,
  compressedBlocks,
  partialPieces,
  urlClaims,
  urlData,
  webReplies,
  utpForgeries,
  utpPackets,
  versions,
  websocketMessages,
];

// Copies a file from the neighbours that claim to have it. It is an ordinary content in the work folder, so nothing can
// give it the user's name before its digest is checked.

import { hash } from 'node:crypto';
import { readdirSync, rmSync } from 'node:fs';
import { open } from 'node:fs/promises';
import { join } from 'node:path';
import { parseInfoHash } from '../../bittorrent/info-hash.ts';
import { formatEndpoint, type PeerEndpoint } from '../../bittorrent/magnet.ts';
import { encodeInfo, planContent } from '../../bittorrent/metainfo-create.ts';
import type { PeerContent } from '../../peer/content/peer-content.ts';
import type { Place } from '../../peer/disk/place.ts';
import { readMetainfo } from '../../peer/store/base/local-metainfo.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import type { Scope } from '../../runtime/scope.ts';
import { type Election, SILENCE_MS } from './election.ts';
import { FileHashes, type HashedFile, torrentNameOf } from './file-hashes.ts';
import type { UrlMeeting } from './meeting.ts';
import type { UrlParts } from './url-job.ts';
import type { UrlProgress } from './url-progress.ts';
import { isWorkFolder } from './work-folder.ts';

/** A copy has stalled if fewer bytes arrive in this time. In a crowd on Wi-Fi, each machine gets little. */
export const COPY_PACE = { bytes: 128 * 1024, withinMs: 20_000 };
/** Neighbours that send this many times the size without completing the file send wrong pieces. */
const MOST_RECEIVED_COPIES = 3;
const POLL_MS = 50;
const PREFIX = 'copy-';
const NOT_AS_CLAIMED = 'NOT_AS_CLAIMED';

export interface CopyOptions {
  readonly sha1: string;
  readonly sha256: string;
  /** If the server has stated it together with the digest. */
  readonly size: number | undefined;
  /** The work folder. */
  readonly folder: string;
  /** Of the entry that the copy is for. */
  readonly place: Place;
  readonly peers: readonly PeerEndpoint[];
  readonly meeting: UrlMeeting;
  readonly election: Election;
  readonly progress: UrlProgress;
}

export type CopyResult = 'stalled' | 'wrong' | (HashedFile & { readonly path: string });

/** @throws DISK_FULL, or the system's error; the reason of the scope's signal */
export async function copyFromNeighbours(parts: UrlParts, options: CopyOptions, scope: Scope): Promise<CopyResult> {
  const { contents, manager } = parts;
  const { sha1, folder, place, peers } = options;
  // A neighbour must not be able to touch another content of the user by naming it, not even one that is only stored.
  const stored = await manager.storage.storedVersion(sha1);
  if (contents.get(sha1) || (stored && !isWorkFolder(stored.folder))) return 'stalled';
  const saveAs = PREFIX + sha1;
  deleteCopies(folder, saveAs);
  const wanted = { infoHash: parseInfoHash(sha1), saveAs, trackers: [], peers: [] };
  const beforeOpening = async (metainfo: Uint8Array) => requireAsClaimed(metainfo, options);
  const content = await contents
    .download(wanted, { folder, place, peers, choices: { overwrite: true }, beforeOpening, isUnsolicited: true })
    .catch((error) => {
      if (error.code !== NOT_AS_CLAIMED) throw error;
    });
  if (content?.folder !== folder) return 'stalled';
  let result: CopyResult;
  try {
    result = (await arrives(content, parts, options, scope)) ? await verify(content, options, scope) : 'stalled';
  } finally {
    await contents.remove(sha1);
  }
  if (result === 'wrong') deleteCopies(folder);
  return result;
}

/** Returns whether the work folder has the beginning of a copy. */
export function hasCopy(folder: string): boolean {
  return readdirSync(folder).some((name) => name.startsWith(PREFIX));
}

export function deleteCopies(folder: string, except?: string): void {
  for (const name of readdirSync(folder)) {
    const isKept = except !== undefined && name.startsWith(except);
    if (name.startsWith(PREFIX) && !isKept) rmSync(join(folder, name), { force: true });
  }
}

/** Accepts only the torrent that this peer would make of such a file. Its pieces may still be those of another one. */
function requireAsClaimed(metainfo: Uint8Array, { sha256, size }: CopyOptions): void {
  const { info } = readMetainfo(metainfo);
  const hasSize = info.size === (size ?? info.size);
  const layout = planContent(torrentNameOf(sha256), [{ path: [], length: info.size }]);
  const hasLayout = hasSize && layout.pieceCount === info.pieceCount;
  if (hasLayout && hash('sha1', encodeInfo(layout, info.pieceHashes), 'buffer').equals(info.infoHash)) return;
  throw new CodedError(NOT_AS_CLAIMED, 'the torrent is not that of this file');
}

/** @returns false if the neighbours do not deliver */
async function arrives(content: PeerContent, { manager }: UrlParts, options: CopyOptions, scope: Scope) {
  const { sha1, meeting, election, progress } = options;
  const met = new Set<string>();
  let mark = { bytes: 0, atMs: scope.clock.now() };
  for (let received = 0; ; await scope.sleep(POLL_MS)) {
    const { download, state, reason, reasonCode } = content;
    const total = download?.connections.downMeter.total ?? 0;
    progress.size = content.size ?? progress.size;
    progress.show('copying', download?.bytesDone ?? 0);
    progress.peers = download?.connections.sessions.size ?? 0;
    progress.receive(total - received);
    received = total;
    if (state === 'seeding') return true;

    // A neighbour may have caused any other problem, and without a stated size this one too.
    if (reasonCode === 'DISK_FULL' && options.size !== undefined) throw new CodedError(reasonCode, reason!);
    if (reasonCode === 'DISK_FULL') progress.note(`the neighbours' file does not fit: ${reason}`);
    const mostBytes = MOST_RECEIVED_COPIES * Math.min(content.size ?? 0, election.expectedBytes);
    if (state === 'paused' || (download && received > mostBytes)) return false;
    const unmet = meeting.peersOf(sha1).filter((peer) => !met.has(formatEndpoint(peer)));
    for (const peer of unmet) met.add(formatEndpoint(peer));
    if (unmet.length > 0) content.addPeers(unmet);

    const nowMs = scope.clock.now();
    const isOwnWork = state === 'checking' || download?.picker.isDone;
    const step = Math.min(COPY_PACE.bytes, manager.rates.download);
    if (isOwnWork || received - mark.bytes >= step) mark = { bytes: received, atMs: nowMs };
    const isClaimed = election.ranking(nowMs).some((status) => status.sha1 === sha1);
    if (nowMs - mark.atMs >= (isClaimed ? COPY_PACE.withinMs : SILENCE_MS)) return false;
  }
}

/** The content keeps serving the others meanwhile. */
async function verify(content: PeerContent, { sha256, progress }: CopyOptions, scope: Scope): Promise<CopyResult> {
  const path = join(content.folder, content.savedAs!);
  const hashes = new FileHashes();
  const file = await open(path);
  try {
    await hashes.addFile(file, content.size!, scope.signal, (bytes) => progress.show('checking', bytes));
  } finally {
    await file.close();
  }
  const hashed = hashes.result();
  return hashed.sha256 === sha256 ? { ...hashed, metainfo: content.wanted.metainfo, path } : 'wrong';
}

import { createHash, hash } from 'node:crypto';
import { splitTorrent } from '../../../bittorrent/published-torrent.ts';
import { hidePasskeys } from '../../../bittorrent/tracker-target.ts';
import { CodedError } from '../../../runtime/coded-error.ts';
import { MAX_NAMED_WEB_SEEDS, type StoredTorrent } from '../../../tracker/base/catalogue.ts';
import { ApiError } from '../../api-errors.ts';

/** The record travels beside each part of the file, in a message of limited length. */
const MAX_RECORD_BYTES = 64 << 10;
const MAX_NAME_CHARACTERS = 1_024;

export interface PreparedTorrent {
  readonly torrent: StoredTorrent;
  readonly file: Uint8Array;
  readonly warnings: string[];
}

export interface Preparation {
  readonly isPrivate: boolean;
  /** Whether a tracker's URL leads to this cluster. */
  isOwn(url: string): boolean;
}

/** Turns an uploaded torrent file into what the catalogue stores. @throws {ApiError} BAD_TORRENT */
export function prepareTorrent(upload: Uint8Array, { isPrivate, isOwn }: Preparation): PreparedTorrent {
  const split = readTorrent(upload);
  const { name, size, bare: file, trackersAt } = split;
  if (name.length > MAX_NAME_CHARACTERS) throw badTorrent(`its name has more than ${MAX_NAME_CHARACTERS} characters`);
  // The sign of a failed build. It must not replace a good release.
  if (size === 0) throw new ApiError(400, 'BAD_TORRENT', 'there is nothing to download: its size is 0 bytes');
  const foreign = split.trackers.map((tier) => tier.filter((url) => !isOwn(url)));
  const trackers = foreign.map((tier) => tier.filter((url) => !mayHaveSecret(url))).filter((tier) => tier.length > 0);
  const warnings = foreign
    .flat()
    .filter(mayHaveSecret)
    .map(
      (url) =>
        `the tracker at ${URL.parse(url)?.host ?? 'an invalid URL'} was left out, because its URL may have a passkey`,
    );
  if (isPrivate && !split.isPrivate) {
    warnings.push(
      'the torrent lacks the private flag, so clients also share it with strangers, by DHT and peer exchange',
    );
  }
  const torrent: StoredTorrent = {
    sha1: split.infoHash.toHex(),
    sha256: split.sha256?.toHex() ?? null,
    name,
    size,
    comment: split.comment ?? null,
    trackers,
    webSeeds: split.webSeeds.slice(0, MAX_NAMED_WEB_SEEDS),
    bytes: file.length,
    trackersAt,
    digest: createHash('sha256').update(file).update(JSON.stringify(trackers)).digest('hex').slice(0, 16),
  };
  if (Buffer.byteLength(JSON.stringify(torrent)) > MAX_RECORD_BYTES) throw badTorrent('it has too many trackers');
  return { torrent, file, warnings };
}

function readTorrent(upload: Uint8Array): ReturnType<typeof splitTorrent> {
  try {
    return splitTorrent(upload, (algorithm, bytes) => hash(algorithm, bytes, 'buffer'));
  } catch (error) {
    throw error instanceof CodedError ? badTorrent(error.message) : error;
  }
}

/** Everybody gets the published file, so it must not carry the publisher's account at another tracker. */
function mayHaveSecret(url: string): boolean {
  const parsed = URL.parse(url);
  const rest = parsed === null ? url : parsed.pathname + parsed.search;
  return Boolean(parsed?.username || parsed?.password) || hidePasskeys(rest) !== rest;
}

function badTorrent(problem: string): ApiError {
  return new ApiError(400, 'BAD_TORRENT', `this is not a valid torrent file: ${problem}`);
}

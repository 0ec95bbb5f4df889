import { existsSync } from 'node:fs';
import { readFile, stat } from 'node:fs/promises';
import { sep } from 'node:path';
import { contentBytes } from '../../bittorrent/content-layout.ts';
import { INFO_HASH_DIGITS, parseInfoHash } from '../../bittorrent/info-hash.ts';
import {
  type FileRange,
  type LinkUrls,
  type Magnet,
  type MagnetError,
  type PeerEndpoint,
  parseMagnet,
} from '../../bittorrent/magnet.ts';
import { MAX_METAINFO_BYTES } from '../../bittorrent/metainfo.ts';
import { checkPath } from '../../bittorrent/torrent-paths.ts';
import { CodedError } from '../../runtime/coded-error.ts';
import { fileProblem } from '../../runtime/files/file-problem.ts';
import type { Version } from '../base/versions/version.ts';
import type { Directory } from '../discovery/directory.ts';
import type { Network } from '../discovery/network/network.ts';
import { peersOfLink } from '../discovery/peers-of-link.ts';
import { LOCAL_PATHS } from '../disk/local-paths.ts';
import { readMetainfo } from '../store/base/local-metainfo.ts';
import type { AskedVisibility } from './content-options.ts';
import type { ExpectedTorrent } from './expected-torrent.ts';

/** What is known about a content to download. Pass it to `ContentList.download`. */
export interface WantedContent extends LinkUrls, AskedVisibility {
  /** 20 bytes. */
  readonly infoHash: Uint8Array;
  readonly metainfo?: Uint8Array;
  readonly name?: string | undefined;
  /** The name for its file or folder. Default: the torrent's name, without a leading dot. */
  readonly saveAs?: string | undefined;
  /** Bytes. */
  readonly size?: number | undefined;
  /** See `PeerContentOptions.expected`. */
  readonly expected?: ExpectedTorrent | undefined;
  /** Trackers of the torrent or magnet link. If empty, peers come only from the cluster and the user. */
  readonly trackers: readonly string[];
  readonly peers: readonly PeerEndpoint[];
  /** See `AddOptions.selectOnly`. */
  readonly selectOnly?: readonly FileRange[] | undefined;
  /** See `Magnet.invalidRanges`. */
  readonly invalidRanges?: number | undefined;
  /** See `PeerContentOptions.neighbours`. */
  readonly neighbours?: readonly PeerEndpoint[] | undefined;
  /** How many other contents in the list have the same name. */
  readonly namesakes?: number;
  /** Which machine of this network has it, if it was found by its name; see `NearbyContent`. */
  readonly origin?: string | undefined;
  /** If it was found by its name: the versions that peers of this network name for it, one for each key. */
  readonly claimed?: readonly Version[] | undefined;
  /** If it was found by its name: the key that published it first, as the cluster says. */
  readonly listedKey?: string | undefined;
  /** Peers in a magnet link that must not be contacted (see `peersOfLink`). */
  readonly refusedPeers?: readonly PeerEndpoint[];
}

export type WantedErrorCode = 'NO_SUCH_FILE' | 'NOT_A_TORRENT' | 'BAD_MAGNET' | 'BAD_NAME';

/** The user's input does not identify a content. */
export class WantedError extends CodedError<WantedErrorCode> {
  override readonly name = 'WantedError';
}

/**
 * Finds a content by its sha1, its magnet link, the path of its torrent file, or its name in the list of
 * contents.
 * @param network of the peer. Default: the system's resolver and clock
 * @throws {WantedError} {@link AmbiguousNameError} {@link TrackerError} as `Directory.find`
 */
export async function findWanted(
  text: string,
  directory: Pick<Directory, 'find'>,
  network?: Network,
): Promise<WantedContent> {
  const nothing = { trackers: [], peers: [] };
  if (text.length === INFO_HASH_DIGITS && /^[0-9a-f]+$/i.test(text)) {
    return { infoHash: parseInfoHash(text), ...nothing };
  }
  if (/^magnet:/i.test(text)) return await fromMagnet(text, network);
  // Accept only names that end in .torrent: a partly downloaded file has the name of its content.
  const isTorrent = text.toLowerCase().endsWith('.torrent');
  if (text.includes('/') || text.includes(sep) || (isTorrent && existsSync(text))) return await fromFile(text);
  const { sha1, name, size, namesakes, origin, versions, publisher } = await directory.find(text);
  return {
    infoHash: parseInfoHash(sha1),
    name: name ?? undefined,
    saveAs: checkedName(text),
    size: size ?? undefined,
    namesakes,
    origin,
    ...(publisher && { listedKey: publisher }),
    ...(versions && { claimed: versions }),
    ...nothing,
  };
}

/**
 * Checks the user's name for a file or folder, and returns it.
 * @throws {WantedError} BAD_NAME
 */
export function checkedName(name: string): string {
  try {
    checkPath([name], LOCAL_PATHS);
    return name;
  } catch (cause) {
    const message = `cannot save anything as ${JSON.stringify(name)}: ${(cause as Error).message}; choose another name, or give the sha1`;
    throw new WantedError('BAD_NAME', message, { cause });
  }
}

async function fromMagnet(link: string, network: Network | undefined): Promise<WantedContent> {
  const magnet = readMagnet(link);
  const { peers, refused } = await peersOfLink(magnet.peers, network?.machine.lookUp, network?.scope);
  return { ...magnet, peers, refusedPeers: refused, isUnlisted: true };
}

function readMagnet(link: string): Magnet {
  try {
    return parseMagnet(link);
  } catch (error) {
    const { code, message } = error as MagnetError;
    const advice = code === 'UNSUPPORTED_VERSION' ? '' : '; check that the link is complete and in quotes';
    throw new WantedError('BAD_MAGNET', message + advice, { cause: error });
  }
}

export async function fromFile(path: string): Promise<WantedContent> {
  let metainfo: Uint8Array;
  try {
    const { size } = await stat(path);
    if (size > MAX_METAINFO_BYTES) throw notATorrent(path, `it has ${size} bytes; the limit is ${MAX_METAINFO_BYTES}`);
    metainfo = await readFile(path);
  } catch (cause) {
    if (cause instanceof WantedError) throw cause;
    const isLikeUrl = /^[a-z]{2,}:\/|^[\w-]+(?:\.[\w-]+)+(?::\d+)?\//i.test(path);
    const why = fileProblem(cause as Error) + (isLikeUrl ? '. A URL must begin with http:// or https://' : '');
    throw new WantedError('NO_SUCH_FILE', `the torrent file ${path} cannot be read: ${why}`, { cause });
  }
  return wantedTorrent(metainfo, path);
}

/**
 * Parses a torrent file and returns its content.
 * @param called the file's name in error messages
 * @throws {WantedError} NOT_A_TORRENT
 */
export function wantedTorrent(bytes: Uint8Array, called: string): WantedContent {
  // A small Buffer is a view of Node's pool, and a content would keep all 64 KiB of that for as long as it seeds.
  const metainfo = bytes.buffer.byteLength > 2 * bytes.length ? new Uint8Array(bytes) : bytes;
  try {
    const { info, trackers } = readMetainfo(metainfo);
    const { infoHash, name } = info;
    return {
      infoHash,
      metainfo,
      name,
      size: contentBytes(info),
      trackers: trackers.flat(),
      peers: [],
      isUnlisted: true,
    };
  } catch (cause) {
    throw notATorrent(called, (cause as Error).message, cause);
  }
}

function notATorrent(path: string, why: string, cause?: unknown): WantedError {
  return new WantedError('NOT_A_TORRENT', `${path} is not a usable torrent file: ${why}`, { cause });
}

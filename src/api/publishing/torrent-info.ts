import { createHash } from 'node:crypto';
import { BencodeDictionary, decodePrefix } from '../../bittorrent/bencode.ts';
import { INFO_HASH_DIGITS } from '../../bittorrent/info-hash.ts';
import { CodedError } from '../../runtime/coded-error.ts';

export interface RawInfo {
  /** The info dictionary, byte for byte. */
  readonly bytes: Uint8Array;
  /** As in the catalogue: that of version 1 if there is one, otherwise the start of that of version 2. */
  readonly sha1: string;
}

/** Finds the info dictionary of a torrent of any version, and does not check its fields. @throws {CodedError} BAD_TORRENT */
export function rawInfoOf(torrent: Uint8Array): RawInfo {
  const root = decoded(torrent);
  const info = root?.get('info');
  if (!root || !(info instanceof BencodeDictionary)) {
    throw new CodedError('BAD_TORRENT', 'this is no torrent file, or a damaged one');
  }
  const bytes = root.span('info')!;
  const algorithm = info.get('pieces') === undefined ? 'sha256' : 'sha1';
  return { bytes, sha1: createHash(algorithm).update(bytes).digest('hex').slice(0, INFO_HASH_DIGITS) };
}

function decoded(torrent: Uint8Array): BencodeDictionary | undefined {
  try {
    const { value } = decodePrefix(torrent, { lenient: true, maxValues: torrent.length });
    return value instanceof BencodeDictionary ? value : undefined;
  } catch {
    return undefined;
  }
}

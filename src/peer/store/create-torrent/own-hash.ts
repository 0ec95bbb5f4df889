// Gives a torrent an info hash that no other path with the same files has. Clients ignore the extra key.

import { encode } from '../../../bittorrent/bencode.ts';
import { entriesBytes } from '../../../bittorrent/files/write-entries.ts';
import type { TorrentInfo } from '../../../bittorrent/metainfo.ts';
import { encodeMetainfo } from '../../../bittorrent/metainfo-create.ts';
import { withInfoHash } from '../../base/manifest/encode-manifest.ts';
import { manifestHash } from '../../base/manifest/manifest-hash.ts';
import { readMetainfo } from '../base/local-metainfo.ts';
import type { MadeTorrent } from './make-torrent.ts';

/** It sorts after all other keys that this program writes into an info dictionary. */
const SOURCE_KEY = 'swarmkeeper source';

/** @param tag stands for the path */
export function withOwnHash(torrent: MadeTorrent, tag: Uint8Array): MadeTorrent {
  const { info, trackers, createdBy } = readMetainfo(torrent.metainfo);
  const parts = [info.infoBytes.subarray(0, -1), encode({ [SOURCE_KEY]: tag }).subarray(1)];
  const metainfo = encodeMetainfo(parts, { trackers, ...(createdBy && { createdBy }) });
  const written = { files: info.files, bytes: entriesBytes(info.files) };
  const manifest = withInfoHash(torrent.manifest, readMetainfo(metainfo, written).info.infoHash);
  return { ...torrent, metainfo, manifest, manifestHash: manifestHash(manifest) };
}

/** Returns whether `withOwnHash` turns one info dictionary into the other. */
export function isTagged({ infoBytes: plain }: TorrentInfo, { infoBytes: tagged }: TorrentInfo): boolean {
  const common = plain.length - 1;
  const key = encode(SOURCE_KEY);
  const hasKey = Buffer.compare(tagged.subarray(common, common + key.length), key) === 0;
  return hasKey && Buffer.compare(tagged.subarray(0, common), plain.subarray(0, common)) === 0;
}

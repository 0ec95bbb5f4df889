import { encodeMetainfo } from '../../bittorrent/metainfo-create.ts';
import { readMetainfo } from '../store/base/local-metainfo.ts';

/** Returns the same torrent with these web seeds before its own; the same bytes if it has them all. */
export function withWebSeeds(torrent: Uint8Array, urls: readonly string[] = []): Uint8Array {
  if (urls.length === 0) return torrent;
  const { info, webSeeds, ...fields } = readMetainfo(torrent);
  const all = new Set([...urls, ...webSeeds]);
  if (all.size === webSeeds.length) return torrent;
  return encodeMetainfo(info.infoBytes, { ...fields, webSeeds: [...all] });
}

import { hash } from 'node:crypto';
import { type Metainfo, parseMetainfo, type WrittenFiles } from '../../../bittorrent/metainfo.ts';
import { LOCAL_PATHS } from '../../disk/local-paths.ts';

export function sha1(bytes: Uint8Array): Uint8Array {
  return new Uint8Array(hash('sha1', bytes, 'buffer'));
}

/** Parsed torrents by their bytes. Many callers need the same torrent, and parsing one with many files takes time. */
const known = new WeakMap<Uint8Array, Metainfo>();

/**
 * Parses a torrent whose files will be on this machine. Throws the errors of `parseMetainfo`.
 * @param bytes must not change after the call
 * @param written see `parseMetainfo`
 */
export function readMetainfo(bytes: Uint8Array, written?: WrittenFiles): Metainfo {
  let metainfo = known.get(bytes);
  if (!metainfo) {
    metainfo = parseMetainfo(bytes, sha1, LOCAL_PATHS, written);
    known.set(bytes, metainfo);
  }
  return metainfo;
}

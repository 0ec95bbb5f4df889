import { execFile } from 'node:child_process';
import { readFile } from 'node:fs/promises';
import { basename, join } from 'node:path';
import { promisify } from 'node:util';
import { formatInfoHash } from '../../src/bittorrent/info-hash.ts';
import { formatMagnet } from '../../src/bittorrent/magnet.ts';
import { readMetainfo } from '../../src/peer/store/base/local-metainfo.ts';
import { SYSTEM_PYTHON } from '../harness/programs.ts';
import { PIECE_BYTES } from './contents.ts';

const SCRIPT = join(import.meta.dirname, 'make-torrents.py');

/** A torrent that libtorrent created. */
export interface MadeTorrent {
  readonly sha1: string;
  /** Path of the torrent file. */
  readonly torrent: string;
  readonly magnet: string;
}

export interface MakeOptions {
  /** Folder for the torrent files. */
  readonly folder: string;
  readonly trackers: readonly string[];
  /** `padded` is version 1 with pad files (BEP 47). `hybrid` is versions 1 and 2 in one torrent (BEP 52). */
  readonly format?: 'v1' | 'padded' | 'hybrid' | 'v2';
  readonly isPrivate?: boolean;
  /** Lists symbolic links as such (BEP 47), instead of following them. */
  readonly keepsLinks?: boolean;
}

/** Lets libtorrent create a torrent for each file or folder. @returns the paths of the torrent files */
export async function writeTorrents(paths: readonly string[], options: MakeOptions): Promise<string[]> {
  const given = { format: 'v1', isPrivate: false, ...options, paths, pieceBytes: PIECE_BYTES };
  await promisify(execFile)(SYSTEM_PYTHON, [SCRIPT, JSON.stringify(given)], { env: { LANG: 'C.UTF-8' } });
  return paths.map((path) => join(options.folder, `${basename(path)}.torrent`));
}

/** Like `writeTorrents`, but also reads the torrents. This does not work with format `v2`, which has no sha1. */
export async function makeTorrents(paths: readonly string[], options: MakeOptions): Promise<MadeTorrent[]> {
  return Promise.all((await writeTorrents(paths, options)).map(madeTorrent));
}

async function madeTorrent(torrent: string): Promise<MadeTorrent> {
  const { info, trackers } = readMetainfo(await readFile(torrent));
  const { infoHash, name } = info;
  const magnet = formatMagnet({ infoHash, name, trackers: trackers.flat(), peers: [] });
  return { sha1: formatInfoHash(infoHash), torrent, magnet };
}

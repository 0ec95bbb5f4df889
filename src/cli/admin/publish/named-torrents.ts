// `retire` never guesses. If one argument names no torrent or several, nothing is retired.

import { existsSync } from 'node:fs';
import { basename } from 'node:path';
import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import type { PublishedTorrent } from '../../../api/publishing/catalogue-control.ts';
import { rawInfoOf } from '../../../api/publishing/torrent-info.ts';
import { INFO_HASH_DIGITS } from '../../../bittorrent/info-hash.ts';
import { codeOf } from '../../../runtime/coded-error.ts';
import { forEachAtOnce } from '../../../runtime/for-each-at-once.ts';
import { localMoment } from '../../../runtime/text/local-time.ts';
import { CommandError } from '../../command-error.ts';
import { formatBytes } from '../../terminal/table.ts';
import { sha1Of } from '../admission/block.ts';
import { REQUESTS_AT_ONCE } from './admin-catalogue.ts';
import { errorAbout, hasTorrentName, readTorrentFile } from './torrent-file.ts';

const MAX_CANDIDATES = 20;

/** Returns each torrent once. @throws {CommandError} NOT_FOUND, AMBIGUOUS_NAME; as `readTorrentFile` */
export async function namedTorrents(texts: readonly string[], client: CatalogueClient): Promise<PublishedTorrent[]> {
  const found = new Map<string, PublishedTorrent>();
  let failure: unknown;
  await forEachAtOnce(new Set(texts), REQUESTS_AT_ONCE, async (text) => {
    try {
      const torrent = failure ? undefined : await namedTorrent(text, client);
      if (torrent) found.set(torrent.sha1, torrent);
    } catch (error) {
      failure ??= error;
    }
  });
  if (failure) throw failure;
  return [...found.values()];
}

async function namedTorrent(text: string, client: CatalogueClient): Promise<PublishedTorrent> {
  const sha1 = await hashIn(text);
  const torrent = (sha1 && (await withHash(sha1, client))) || (await withName(text, client));
  if (torrent) return torrent;
  const advice = 'so nothing was retired; `swarmkeeper contents --published` lists the names and info hashes';
  throw new CommandError('NOT_FOUND', `no published torrent matches ${JSON.stringify(text)}, ${advice}`);
}

async function hashIn(text: string): Promise<string | undefined> {
  if (/^[0-9a-f]{64}$/i.test(text)) return text.slice(0, INFO_HASH_DIGITS).toLowerCase();
  const isFile = hasTorrentName(text) && (existsSync(text) || basename(text) !== text);
  try {
    return sha1Of(text) ?? (isFile ? rawInfoOf(await readTorrentFile(text)).sha1 : undefined);
  } catch (error) {
    throw errorAbout(text, error as Error);
  }
}

function withHash(sha1: string, client: CatalogueClient): Promise<PublishedTorrent | undefined> {
  return client.torrent(sha1).catch((error) => (codeOf(error) === 'NOT_FOUND' ? undefined : Promise.reject(error)));
}

async function withName(text: string, client: CatalogueClient): Promise<PublishedTorrent | undefined> {
  // A shell completes the name of a folder with a slash.
  const name = text.replace(/(?<=.)\/$/, '');
  const published = await Array.fromAsync(client.list({ name }, MAX_CANDIDATES + 1));
  if (published.length > 1) throw ambiguous(name, published);
  const [torrent] =
    published.length > 0 ? published : await Array.fromAsync(client.list({ name, state: 'retired' }, 1));
  return torrent;
}

function ambiguous(name: string, torrents: readonly PublishedTorrent[]): CommandError {
  const candidates = torrents
    .slice(0, MAX_CANDIDATES)
    .map(({ sha1, publishedAt, size }) => `${sha1}  ${localMoment(publishedAt)}  ${formatBytes(size)}`);
  if (torrents.length > MAX_CANDIDATES) candidates.push('... and more; see `swarmkeeper contents --published`');
  const problem = `several torrents are called ${JSON.stringify(name)}, so nothing was retired; give their info hashes:`;
  const error = new CommandError('AMBIGUOUS_NAME', `${problem} ${candidates.join('; ')}`);
  return Object.assign(error, { lines: [problem, ...candidates.map((line) => `  ${line}`)] });
}

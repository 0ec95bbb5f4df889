// A job that overwrites one path publishes each release under the same name. The peer seeds only the last one.

import type { CatalogueClient } from '../../../api/publishing/catalogue-client.ts';
import type { PublishedTorrent } from '../../../api/publishing/catalogue-control.ts';
import { forEachAtOnce } from '../../../runtime/for-each-at-once.ts';
import { counted } from '../admission/admission-client.ts';
import { REQUESTS_AT_ONCE } from './admin-catalogue.ts';
import { retireTorrents } from './retire-torrents.ts';
import type { Publishing } from './seeding-peer.ts';
import type { Release } from './wait-for-seeders.ts';

/** `--replace`. @throws as `retireTorrents` */
export async function replaceNamesakes(releases: readonly Release[], publishing: Publishing): Promise<void> {
  const others = await namesakesOf(releases, releases, publishing.client);
  publishing.signal.throwIfAborted();
  if (others.length > 0) await retireTorrents(others, publishing);
}

/** @param seeded those of `all` that the peer seeds */
export async function tellOfNamesakes(
  seeded: readonly Release[],
  all: readonly Release[],
  { client, view }: Publishing,
): Promise<void> {
  for (const [name, others] of Map.groupBy(await namesakesOf(seeded, all, client), ({ name }) => name)) {
    view.warn(
      `the name ${name} is also published for ${counted(others.length, 'other torrent')}, and your peer seeds only what a path holds now; --replace retires the others`,
    );
  }
}

async function namesakesOf(
  releases: readonly Release[],
  kept: readonly Release[],
  client: CatalogueClient,
): Promise<PublishedTorrent[]> {
  const keptSha1s = new Set(kept.map(({ sha1 }) => sha1));
  const others: PublishedTorrent[] = [];
  await forEachAtOnce(new Set(releases.map(({ name }) => name)), REQUESTS_AT_ONCE, async (name) => {
    for await (const torrent of client.list({ name })) if (!keptSha1s.has(torrent.sha1)) others.push(torrent);
  });
  return others;
}

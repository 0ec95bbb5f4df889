// `contents` for the catalogue.

import { createInterface } from 'node:readline';
import { pipeline } from 'node:stream/promises';
import type { PublishedTorrent, TorrentQuery } from '../../api/publishing/catalogue-control.ts';
import { localMinute } from '../../runtime/text/local-time.ts';
import type { TrackerAddress } from '../options/option-values.ts';
import { printError, printJson, printLine, watchedTerminal } from '../terminal/output.ts';
import { type Column, formatBytes, tableLines, tableRoom } from '../terminal/table.ts';
import { canBeCopied } from '../terminal/text-width.ts';
import { askFile } from '../tracker-client/api-client.ts';
import { catalogueAt } from '../tracker-client/catalogue-at.ts';
import { MAX_TABLE_ROWS } from './content-lines.ts';

export async function printPublished(
  instance: TrackerAddress,
  query: TorrentQuery,
  limit: number,
  json: boolean,
): Promise<void> {
  const torrents = catalogueAt(instance).list(query, limit);
  if (json) {
    for await (const torrent of torrents) printJson(torrent);
    return;
  }
  let rows: PublishedTorrent[] = [];
  for await (const torrent of torrents) {
    if (rows.length === MAX_TABLE_ROWS) {
      printTable(rows);
      rows = [];
    }
    rows.push(torrent);
  }
  if (rows.length > 0) printTable(rows);
  else if (query.state === 'retired') printError('Nothing is retired.');
  else printError('Nothing is published. Publish something with `swarmkeeper publish PATH`.');
}

/** A file gets the bytes as they are. A terminal must not obey what a name contains. */
export async function printDailyDownloads(instance: TrackerAddress): Promise<void> {
  const csv = await askFile(instance, '/api/v1/downloads.csv', {});
  if (!watchedTerminal()) return await pipeline(csv, process.stdout, { end: false });
  for await (const line of createInterface({ input: csv, crlfDelay: Number.POSITIVE_INFINITY })) printLine(line);
}

/** A name that `retire` cannot use comes with the whole sha1. */
function printTable(torrents: readonly PublishedTorrent[]): void {
  const byName = Map.groupBy(torrents, ({ name }) => name);
  const room = tableRoom();
  const called = ({ name, sha1 }: PublishedTorrent) =>
    byName.get(name)?.length === 1 && canBeCopied(name, room) ? name : `${name}  ${sha1}`;
  const hasRetired = torrents.some(({ retiredAt }) => retiredAt !== null);
  const retired: Column<PublishedTorrent> = {
    title: 'RETIRED',
    align: 'right',
    cell: ({ retiredAt }) => (retiredAt === null ? '' : localMinute(retiredAt)),
  };
  const columns: Column<PublishedTorrent>[] = [
    { title: 'NAME', align: 'left', cell: called },
    { title: 'SIZE', align: 'right', cell: ({ size }) => formatBytes(size) },
    { title: 'PUBLISHED', align: 'right', cell: ({ publishedAt }) => localMinute(publishedAt), isSpare: hasRetired },
    { title: 'SEEDERS', align: 'right', cell: ({ seeders }) => String(seeders) },
    { title: 'DOWNLOADS', align: 'right', cell: ({ downloads }) => String(downloads) },
    { title: 'RECENT', align: 'right', cell: ({ recentDownloads }) => String(recentDownloads) },
    ...(hasRetired ? [retired] : []),
    { title: 'SHA1', align: 'left', cell: ({ sha1 }) => sha1, isSpare: true },
  ];
  for (const line of tableLines(columns, torrents, room)) printLine(line);
}

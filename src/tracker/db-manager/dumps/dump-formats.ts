// The formats in which opentracker lists all its contents. Text has one character for each byte.

import { percentEncode } from '../../../bittorrent/percent-encoding.ts';

/** `scrape` is that of BEP 48; `state` is the one that opentracker loads at its start. */
export type DumpFormat = 'scrape' | 'text' | 'textWithDownloads' | 'url' | 'binary' | 'state' | 'top10' | 'top100';

export interface DumpRow {
  /** In lower case. */
  readonly sha1: string;
  readonly seeders: number;
  readonly leechers: number;
  readonly completed: number;
}

/** Returns the parts of a dump. @param pages all contents, in the order of their sha1 */
export function* formatDump(format: DumpFormat, pages: Iterable<readonly DumpRow[]>): Generator<string> {
  if (format === 'top10' || format === 'top100') {
    yield topLists(format === 'top10' ? 10 : 100, pages);
    return;
  }
  if (format === 'scrape') yield 'd5:filesd';
  for (const page of pages) yield page.map(ENTRIES[format]).join('');
  if (format === 'scrape') yield 'ee';
}

const ENTRIES = {
  scrape: ({ sha1, seeders, leechers, completed }) =>
    `20:${Buffer.from(sha1, 'hex').toString('latin1')}d8:completei${seeders}e10:downloadedi${completed}e10:incompletei${leechers}ee`,
  text: ({ sha1, seeders, leechers }) => `${sha1.toUpperCase()}:${seeders}:${leechers}\n`,
  textWithDownloads: ({ sha1, seeders, leechers, completed }) =>
    `${sha1.toUpperCase()}:${seeders}:${leechers}:${completed}\n`,
  url: ({ sha1, seeders, leechers }) => `${percentEncode(Buffer.from(sha1, 'hex'))}:${seeders}:${leechers}\n`,
  binary: ({ sha1, seeders, leechers }) =>
    Buffer.from(sha1 + uint32(seeders) + uint32(leechers), 'hex').toString('latin1'),
  // opentracker forgets an empty content a day after this minute.
  state: ({ sha1, completed }) => `${sha1.toUpperCase()}:${Math.floor(Date.now() / 60_000)}:${completed}\n`,
} satisfies Partial<Record<DumpFormat, (row: DumpRow) => string>>;

function uint32(value: number): string {
  return value.toString(16).padStart(8, '0');
}

function topLists(length: number, pages: Iterable<readonly DumpRow[]>): string {
  const lists = [
    { title: 'peers', countOf: (row: DumpRow) => row.seeders + row.leechers, rows: [] as DumpRow[] },
    { title: 'seeds', countOf: (row: DumpRow) => row.seeders, rows: [] as DumpRow[] },
  ];
  for (const page of pages) {
    for (const list of lists) {
      const { countOf, rows } = list;
      const least = rows.length < length ? 0 : countOf(rows[length - 1]);
      const better = page.filter((row) => countOf(row) > least);
      list.rows = [...rows, ...better].sort((a, b) => countOf(b) - countOf(a)).slice(0, length);
    }
  }
  return lists
    .flatMap(({ title, countOf, rows }) => [
      `Top ${length} torrents by ${title}:\n`,
      ...rows.map((row) => `\t${countOf(row)}\t${row.sha1.toUpperCase()}\n`),
    ])
    .join('');
}

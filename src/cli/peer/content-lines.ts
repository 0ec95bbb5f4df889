import { localMinute } from '../../runtime/text/local-time.ts';
import { CONTENT_NUMBERS, type Content, contentNumbers } from '../../tracker/base/content.ts';
import { type Column, DEFAULT_COLUMNS, formatBytes, tableLines, tableRoom } from '../terminal/table.ts';
import { canBeCopied } from '../terminal/text-width.ts';

export type Listed = Content & { readonly sharedBy?: readonly string[]; readonly origin?: string };

/** A longer list is printed as several tables, so that it needs little memory and begins soon. */
export const MAX_TABLE_ROWS = 10_000;
const SHA1_DIGITS = 40;

const FORMATS = {
  bytes: formatBytes,
  count: String,
  time: (at: number | null) => (at === null ? '-' : localMinute(at)),
};

const NUMBERS = contentNumbers.map((name) => {
  const { title, unit, description } = CONTENT_NUMBERS[name];
  const cell = (content: Content) => FORMATS[unit](content[name]);
  return { title: title.toUpperCase(), description, align: 'right' as const, cell, unit };
});

const SHARED_BY = {
  title: 'SHARED BY',
  description: 'Machines in this network whose users shared it, as they call themselves',
  align: 'left' as const,
  cell: ({ sharedBy = [] }: Listed) =>
    sharedBy.length > 1 ? `${sharedBy[0]} +${sharedBy.length - 1}` : (sharedBy[0] ?? '-'),
};

export const CONTENT_COLUMNS = [...NUMBERS, SHARED_BY];

/** Formats the table of `contents`. A name that `get` cannot use comes with the whole sha1. */
export function contentLines(contents: readonly Listed[], room = tableRoom()): string[] {
  const byName = Map.groupBy(contents, ({ name }) => name?.normalize());
  const called = ({ name, sha1 }: Listed) => {
    if (name === null) return sha1;
    return byName.get(name.normalize())?.length === 1 && canBeCopied(name, room) ? name : `${name}  ${sha1}`;
  };
  // The sha1 of a content without a name takes the room of the time.
  const fitsSha1 = room >= DEFAULT_COLUMNS && contents.some(({ name }) => name === null);
  const columns: Column<Listed>[] = [
    { title: 'NAME', align: 'left', cell: called, leastWidth: fitsSha1 ? SHA1_DIGITS : 0 },
    ...NUMBERS.map(({ unit, ...column }) => ({
      ...column,
      isSpare: unit === 'count' || (fitsSha1 && unit === 'time'),
    })),
    ...(contents.some(({ sharedBy }) => sharedBy) ? [SHARED_BY] : []),
    { title: 'SHA1', align: 'left', cell: ({ sha1 }) => sha1, isSpare: true },
  ];
  return tableLines(columns, contents, room);
}

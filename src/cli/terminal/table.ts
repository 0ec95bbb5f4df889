import { watchedTerminal } from './output.ts';
import { textWidth, toWidth, wrapped } from './text-width.ts';

export interface Column<Row> {
  readonly title: string;
  readonly align: 'left' | 'right';
  readonly cell: (row: Row) => string;
  /** True if it is left out when the table is too wide. No command may need its values as arguments. */
  readonly isSpare?: boolean;
  /** For the first column: other columns make way until it is this wide. */
  readonly leastWidth?: number;
}

/** The width of tables in pipes and files. */
export const DEFAULT_COLUMNS = 80;
const GAP = '  ';
/** Spare columns make way until the first and the last column are this wide. */
const WANTED_WIDTH = 32;
/** Other columns make way only for this much. */
const LEAST_WIDTH = 12;

interface Measured<Row> extends Column<Row> {
  readonly texts: readonly string[];
  readonly width: number;
}

/**
 * Formats a table as lines of at most `room` columns, with the titles first. It never cuts a text. If the table is too wide, spare
 * columns are left out, from the right. Then other columns move to lines below their row. A first or last cell that is still too long
 * gets a line of its own.
 */
export function tableLines<Row>(columns: readonly Column<Row>[], rows: readonly Row[], room = tableRoom()): string[] {
  const kept = columns.map((column): Measured<Row> => {
    const texts = rows.map((row) => column.cell(row));
    return { ...column, texts, width: widest(column.title, texts) };
  });
  while (widthOf(kept, WANTED_WIDTH) > room && kept.some(({ isSpare }) => isSpare)) {
    kept.splice(
      kept.findLastIndex(({ isSpare }) => isSpare),
      1,
    );
  }
  const below: Measured<Row>[] = [];
  while (widthOf(kept, LEAST_WIDTH) > room && kept.length > 1) below.unshift(kept.pop()!);
  const widths = fittedWidths(kept, room);
  const moved = (row: number) =>
    below.flatMap(({ title, texts }) =>
      texts[row] === '' ? [] : indented(`${title.toLowerCase()}: ${texts[row]}`, room),
    );
  const linesOf = (textOf: (column: Measured<Row>) => string) => rowLines(kept, widths, kept.map(textOf), room);
  return [
    ...linesOf(({ title }) => title),
    ...rows.flatMap((_, row) => [...linesOf(({ texts }) => texts[row]), ...moved(row)]),
  ];
}

/** Formats as many rows as fit into `most` lines, and counts the others. @param urgent the same rows, the most important first */
export function shortTableLines<Row>(
  columns: readonly Column<Row>[],
  rows: readonly Row[],
  most: number,
  urgent = rows,
): string[] {
  for (let count = Math.min(rows.length, most - 1); count > 0; count--) {
    const rest = rows.length - count;
    const lines =
      rest === 0 ? tableLines(columns, rows) : [...tableLines(columns, urgent.slice(0, count)), `and ${rest} more`];
    if (lines.length <= most) return lines;
  }
  return [];
}

/** Returns the columns that have something to say. */
export function unlessEmpty<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): Column<Row>[] {
  return columns.filter(({ cell }) => rows.some((row) => cell(row) !== '' && cell(row) !== '-'));
}

/** Formats a path and what happened to it. In a terminal that is too narrow for both, the path gets its own line. */
export function resultLines(path: string, result: string): string[] {
  const line = path + GAP + result;
  const room = tableRoom();
  return watchedTerminal() && textWidth(line) > room ? [path, ...indented(result, room)] : [line];
}

export function tableRoom(): number {
  return watchedTerminal()?.columns || DEFAULT_COLUMNS;
}

function widest(title: string, texts: readonly string[], limit = Number.POSITIVE_INFINITY): number {
  return texts.map(textWidth).reduce((most, width) => (width > limit ? most : Math.max(most, width)), title.length);
}

/** Returns whether long cells of a column can get a line of their own. */
function isFlexible<Row>(columns: readonly Measured<Row>[], index: number): boolean {
  const { align, isSpare } = columns[index];
  return index === 0 || (index === columns.length - 1 && align === 'left' && !isSpare);
}

function cappedWidths<Row>(columns: readonly Measured<Row>[], cap: number): number[] {
  return columns.map(({ title, width, leastWidth = 0 }, i) =>
    isFlexible(columns, i) ? Math.min(width, Math.max(cap, title.length, leastWidth)) : width,
  );
}

function widthOf<Row>(columns: readonly Measured<Row>[], cap: number): number {
  return cappedWidths(columns, cap).reduce((sum, width) => sum + GAP.length + width);
}

function fittedWidths<Row>(columns: readonly Measured<Row>[], room: number): number[] {
  let cap = room;
  while (cap > 0 && widthOf(columns, cap) > room) cap--;
  const widths = columns.map(({ title, texts, width, leastWidth = 0 }, i) =>
    isFlexible(columns, i) ? widest(title, texts, Math.max(cap, leastWidth)) : width,
  );
  // The last column gets what the first does not need.
  const last = columns.length - 1;
  if (isFlexible(columns, last))
    widths[last] = widths.slice(0, last).reduce((left, width) => left - width - GAP.length, room);
  return widths;
}

function rowLines<Row>(
  columns: readonly Column<Row>[],
  widths: readonly number[],
  texts: readonly string[],
  room: number,
): string[] {
  const fits = texts.map((text, i) => textWidth(text) <= widths[i]);
  const cells = texts.map((whole, i) => {
    const text = fits[i] ? whole : '';
    return columns[i].align === 'right' ? ' '.repeat(widths[i] - textWidth(text)) + text : toWidth(text, widths[i]);
  });
  const hasLongEnd = texts.length > 1 && !fits.at(-1);
  return [
    ...(fits[0] ? [] : wrapped(texts[0], room)),
    cells.join(GAP).trimEnd(),
    ...(hasLongEnd ? indented(texts.at(-1)!, room) : []),
  ].filter((line) => line !== '');
}

function indented(text: string, room: number): string[] {
  return wrapped(text, room - GAP.length).map((line) => GAP + line);
}

export { formatBytes, formatSaving } from '../../runtime/text/format-bytes.ts';

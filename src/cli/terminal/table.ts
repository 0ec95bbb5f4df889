import { textWidth, toWidth } from './text-width.ts';

export interface Column<Row> {
  readonly title: string;
  readonly align: 'left' | 'right';
  /** Minimum width, characters. */
  readonly width?: number;
  readonly cell: (row: Row) => string;
}

const GAP = '  ';

/** Formats a table as lines of text, with the titles first. Each column is as wide as its widest cell. */
export function tableLines<Row>(columns: readonly Column<Row>[], rows: readonly Row[]): string[] {
  const cells = rows.map((row) => columns.map(({ cell }) => cell(row)));
  const widths = columns.map(({ title, width = 0 }, i) =>
    Math.max(width, title.length, ...cells.map((row) => textWidth(row[i]))),
  );
  const line = (texts: readonly string[]) =>
    texts
      .map((text, i) =>
        columns[i].align === 'right' ? ' '.repeat(widths[i] - textWidth(text)) + text : toWidth(text, widths[i]),
      )
      .join(GAP)
      .trimEnd();
  return [line(columns.map(({ title }) => title)), ...cells.map(line)];
}

export { formatBytes } from '../../runtime/format-bytes.ts';

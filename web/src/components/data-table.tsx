import type { ComponentChildren } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { formatCount } from '../formatting/numbers.ts';
import { Button } from './button.tsx';
import { Icon } from './icon.tsx';

export type SortOrder = 'asc' | 'desc';

export interface TableSort {
  /** `key` of a column. */
  readonly by: string;
  readonly order: SortOrder;
}

export interface TableColumn<Row> {
  readonly key: string;
  readonly title: string;
  /** Renders the cell. The cell of the first column is the row's header. */
  readonly cell: (row: Row) => ComponentChildren;
  /** Use `end` for numbers. */
  readonly align?: 'start' | 'end';
  /** Makes the column sortable and sets the initial order: `desc` if users look for the largest values. */
  readonly sortable?: SortOrder;
  /** The column takes the remaining width and truncates its text. */
  readonly grow?: boolean;
  /** Hides the column on screens that are narrower than this. */
  readonly hideBelow?: 'tablet' | 'desk';
}

export interface DataTableProps<Row> {
  /** Describes the table to screen readers. */
  readonly caption: string;
  readonly columns: readonly TableColumn<Row>[];
  readonly rows: readonly Row[];
  readonly rowKey: (row: Row) => string;
  /** The current order, if the rows are sorted outside the table, e.g. by the server. */
  readonly sort?: TableSort | undefined;
  readonly onSort?: ((sort: TableSort) => void) | undefined;
  /** Number of rows on all pages together, if `rows` is one page; undefined if not known. */
  readonly totalRows?: number | undefined;
  /** Number of rows before `rows`. */
  readonly rowsBefore?: number;
  /** New rows are loading; `rows` are the old ones. */
  readonly busy?: boolean;
  /** Shown instead of the table if the first page has no rows. */
  readonly empty?: ComponentChildren;
}

/** An accessible table: sortable headers are buttons, and `aria-rowcount` says how many rows there are on all pages. */
export function DataTable<Row>(props: DataTableProps<Row>) {
  const { caption, columns, rows, rowKey, sort, onSort, totalRows, rowsBefore = 0, busy = false, empty } = props;
  if (rows.length === 0 && empty !== undefined && !busy && rowsBefore === 0) return <>{empty}</>;
  const paged = totalRows !== undefined || rowsBefore > 0;
  return (
    <ScrollBox label={caption}>
      <table
        class="table"
        aria-rowcount={paged ? (totalRows === undefined ? -1 : totalRows + 1) : undefined}
        aria-busy={busy}
      >
        <caption class="visually-hidden">{caption}</caption>
        <thead>
          <tr aria-rowindex={paged ? 1 : undefined}>
            {columns.map((column) => (
              <HeaderCell key={column.key} column={column} sort={sort} onSort={onSort} />
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, i) => (
            <tr key={rowKey(row)} aria-rowindex={paged ? rowsBefore + i + 2 : undefined}>
              {columns.map((column, j) =>
                j === 0 ? (
                  <th key={column.key} scope="row" class={cellClass(column)}>
                    {column.cell(row)}
                  </th>
                ) : (
                  <td key={column.key} class={cellClass(column)}>
                    {column.cell(row)}
                  </td>
                ),
              )}
            </tr>
          ))}
        </tbody>
      </table>
    </ScrollBox>
  );
}

/** Scrolls if the table is too wide, and can then be focused with the keyboard. */
function ScrollBox({ label, children }: { label: string; children: ComponentChildren }) {
  const box = useRef<HTMLDivElement>(null);
  const [scrolls, setScrolls] = useState(false);
  useEffect(() => {
    const element = box.current!;
    const observer = new ResizeObserver(() => setScrolls(element.scrollWidth > element.clientWidth));
    observer.observe(element);
    observer.observe(element.firstElementChild!);
    return () => observer.disconnect();
  }, []);
  const focusable = scrolls ? { role: 'region' as const, tabIndex: 0, 'aria-label': label } : {};
  return (
    <div ref={box} class="table-scroll" {...focusable}>
      {children}
    </div>
  );
}

function HeaderCell<Row>(props: {
  column: TableColumn<Row>;
  sort: TableSort | undefined;
  onSort: ((sort: TableSort) => void) | undefined;
}) {
  const { column, sort, onSort } = props;
  const { key, title, sortable } = column;
  if (sortable === undefined || onSort === undefined) {
    return (
      <th scope="col" class={cellClass(column)}>
        {title}
      </th>
    );
  }
  const current = sort?.by === key ? sort.order : undefined;
  const next: SortOrder = current === undefined ? sortable : current === 'asc' ? 'desc' : 'asc';
  return (
    <th
      scope="col"
      class={cellClass(column)}
      aria-sort={current === undefined ? 'none' : current === 'asc' ? 'ascending' : 'descending'}
    >
      <button type="button" class="sort-button" onClick={() => onSort({ by: key, order: next })}>
        {title}
        <Icon name={current === undefined ? 'sort' : current === 'asc' ? 'up' : 'down'} size={12} />
      </button>
    </th>
  );
}

function cellClass<Row>({ align, grow, hideBelow }: TableColumn<Row>): string {
  return [align === 'end' && 'cell-end', grow && 'cell-grow', hideBelow && `hide-below-${hideBelow}`]
    .filter(Boolean)
    .join(' ');
}

/** Buttons below a table whose server returns a cursor to the next page, but has no page numbers. */
export function Pager(props: {
  /** Name of the rows, in the plural: `contents`. */
  what: string;
  from: number;
  to: number;
  total: number | undefined;
  onFirst?: (() => void) | undefined;
  onPrevious?: (() => void) | undefined;
  onNext?: (() => void) | undefined;
}) {
  const { what, from, to, total, onFirst, onPrevious, onNext } = props;
  const isEmpty = to < from;
  const hasOtherPages = Boolean(onFirst ?? onPrevious ?? onNext);
  if (isEmpty && !hasOtherPages) return null;
  // A later page keeps its way back, even if the list has shrunk.
  const isAll = !isEmpty && from === 1 && total !== undefined && to >= total;
  const ofTotal = total === undefined ? '' : ` of ${formatCount(total)}`;
  return (
    <nav class="pager" aria-label={`Pages of ${what}`}>
      <p role="status">{isEmpty ? 'Nothing on this page' : `${formatCount(from)}–${formatCount(to)}${ofTotal}`}</p>
      {!isAll && (
        <div class="pager-buttons">
          <Button size="small" variant="quiet" disabled={onFirst === undefined} onClick={onFirst}>
            First
          </Button>
          <Button size="small" icon="chevron-left" disabled={onPrevious === undefined} onClick={onPrevious}>
            Previous
          </Button>
          <Button size="small" icon="chevron-right" disabled={onNext === undefined} onClick={onNext}>
            Next
          </Button>
        </div>
      )}
    </nav>
  );
}

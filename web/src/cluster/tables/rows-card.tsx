import type { ComponentChildren } from 'preact';
import type { TableRows } from '../../../../src/api/schemas.ts';
import { ApiFailure, apiOrigin, getJson } from '../../api/api-client.ts';
import { type Cursors, useCursors } from '../../api/use-cursors.ts';
import { type Resource, useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ListAge } from '../../components/list-age.tsx';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { commitIndex } from '../../live/cluster-live.ts';
import type { RowsFilter } from './rows-filter.ts';

const PAGE_SIZE = 10;
/** What the tracker stores for a peer that announced before it had the torrent. */
const UNKNOWN_LEFT = String(Number.MAX_SAFE_INTEGER);
/** A phone has room only for these. */
const MAIN_COLUMNS = new Set(['id', 'host', 'port', 'sha1', 'peer_id']);
/** A click on one of these values filters both tables by it. */
const LINKED_COLUMNS = new Set(['id', 'host', 'sha1', 'peer_id']);

interface LoadedRows extends Resource<TableRows> {
  readonly table: string;
  readonly cursors: Cursors;
  readonly isRefused: boolean;
  readonly isFiltered: boolean;
}

/** Loads one page of a table, and keeps it current. */
export function useRows(table: string, filter: RowsFilter): LoadedRows {
  const list = `/api/v1/tables/${table}?${new URLSearchParams({ ...filter, limit: String(PAGE_SIZE) })}`;
  const cursors = useCursors(list, PAGE_SIZE);
  const path = cursors.after === undefined ? list : `${list}&after=${encodeURIComponent(cursors.after)}`;
  const key = apiOrigin.value + path;
  const rows = useResource(key, (signal) => getJson<TableRows>(path, signal), commitIndex, lacksChanges);
  const isRefused = rows.error instanceof ApiFailure && rows.error.status === 401;
  return { ...rows, table, cursors, isRefused, isFiltered: Object.keys(filter).length > 0 };
}

function lacksChanges({ appliedIndex }: TableRows): boolean {
  return appliedIndex < (commitIndex.value ?? 0);
}

interface RowsCardProps {
  readonly of: LoadedRows;
  readonly purpose: string;
  /** Explains the columns. */
  readonly children: ComponentChildren;
}

export function RowsCard({ of: { table, cursors, data, error, busy, isFiltered }, purpose, children }: RowsCardProps) {
  if (error !== undefined) return <Banner tone="danger" title={`Cannot read ${table}: ${error.message}`} />;
  if (data === undefined) return null;
  const { before, first, previous } = cursors;
  return (
    <Card
      title={table}
      note={`${purpose}. ${totalText(data, isFiltered)} after change ${formatCount(data.appliedIndex)}`}
      actions={<ListAge of={data} />}
      flush
    >
      <DataTable
        caption={`Rows of ${table}`}
        columns={data.columns.map(columnOf)}
        rows={data.rows}
        rowKey={(row) => row.join()}
        totalRows={data.total ?? undefined}
        rowsBefore={before}
        busy={busy}
        empty={
          isFiltered ? (
            <EmptyState icon="search" title="No rows match the filter" />
          ) : (
            <EmptyState icon="table" title="No rows yet">
              A peer adds a row when it shares or downloads something.
            </EmptyState>
          )
        }
      />
      {(first !== undefined || data.next !== null) && (
        <Pager
          what={table}
          from={before + 1}
          to={before + data.rows.length}
          total={data.total ?? undefined}
          onFirst={first}
          onPrevious={previous}
          onNext={busy ? undefined : cursors.next(data.next)}
        />
      )}
      <p class="column-notes">{children}</p>
    </Card>
  );
}

function totalText({ total }: TableRows, isFiltered: boolean): string {
  const noun = isFiltered ? 'matching row' : 'row';
  return total === null ? `More than 100,000 ${noun}s` : formatPlural(total, noun);
}

function columnOf(name: string, index: number): TableColumn<string[]> {
  return {
    key: name,
    title: name,
    cell: (row) => (
      <>
        <StoredValue column={name} value={row[index]} />
        {name === 'left' && row[index] === UNKNOWN_LEFT && <span class="line faint">size not known yet</span>}
      </>
    ),
    ...(!MAIN_COLUMNS.has(name) && { hideBelow: 'tablet' }),
  };
}

function StoredValue({ column, value }: { column: string; value: string }) {
  const code = <code class={`stored-value stored-${column}`}>{value}</code>;
  return LINKED_COLUMNS.has(column) ? <a href={`/tables?search=${encodeURIComponent(value)}`}>{code}</a> : code;
}

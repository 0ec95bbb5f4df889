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
import { formatCount } from '../../formatting/numbers.ts';
import { commitIndex } from '../../live/cluster-live.ts';

const PAGE_SIZE = 10;
/** What the tracker stores for a peer that announced before it had the torrent. */
const UNKNOWN_LEFT = String(Number.MAX_SAFE_INTEGER);
/** A phone has room only for these. */
const MAIN_COLUMNS = new Set(['id', 'host', 'port', 'sha1', 'peer_id']);

interface LoadedRows extends Resource<TableRows> {
  readonly table: string;
  readonly cursors: Cursors;
  readonly isRefused: boolean;
}

/** Loads one page of a table, and keeps it current. */
export function useRows(table: string): LoadedRows {
  const cursors = useCursors(table, PAGE_SIZE);
  const after = cursors.after === undefined ? '' : `&after=${encodeURIComponent(cursors.after)}`;
  const path = `/api/v1/tables/${table}?limit=${PAGE_SIZE}${after}`;
  const key = apiOrigin.value + path;
  const rows = useResource(key, (signal) => getJson<TableRows>(path, signal), commitIndex, lacksChanges);
  const isRefused = rows.error instanceof ApiFailure && rows.error.status === 401;
  return { ...rows, table, cursors, isRefused };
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

export function RowsCard({ of: { table, cursors, data, error, busy }, purpose, children }: RowsCardProps) {
  if (error !== undefined) return <Banner tone="danger" title={`Cannot read ${table}: ${error.message}`} />;
  if (data === undefined) return null;
  const { before, first, previous } = cursors;
  return (
    <Card
      title={table}
      note={`${purpose}, after change ${formatCount(data.appliedIndex)}`}
      actions={<ListAge of={data} />}
      flush
    >
      <DataTable
        caption={`Rows of ${table}`}
        columns={data.columns.map(columnOf)}
        rows={data.rows}
        rowKey={(row) => row.join()}
        rowsBefore={before}
        busy={busy}
        empty={
          <EmptyState icon="table" title={first === undefined ? 'No rows yet' : 'No further rows'}>
            A peer adds a row when it shares or downloads something.
          </EmptyState>
        }
      />
      {(first !== undefined || data.next !== null) && (
        <Pager
          what={table}
          from={before + 1}
          to={before + data.rows.length}
          total={undefined}
          onFirst={first}
          onPrevious={previous}
          onNext={busy ? undefined : cursors.next(data.next)}
        />
      )}
      <p class="column-notes">{children}</p>
    </Card>
  );
}

function columnOf(name: string, index: number): TableColumn<string[]> {
  return {
    key: name,
    title: name,
    cell: (row) => (
      <>
        <code class={`stored-value stored-${name}`}>{row[index]}</code>
        {name === 'left' && row[index] === UNKNOWN_LEFT && <span class="line faint">size not known yet</span>}
      </>
    ),
    ...(!MAIN_COLUMNS.has(name) && { hideBelow: 'tablet' }),
  };
}

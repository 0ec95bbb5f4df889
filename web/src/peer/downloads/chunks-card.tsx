import type { ReadonlySignal } from '@preact/signals';
import type { JSX } from 'preact';
import type { ChunksView } from '../../../../src/api/peer/chunk-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { Banner } from '../../components/banner.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { usePolled } from '../live/use-polled.ts';

const PAGE_SIZE = 10;

const COLUMNS: readonly TableColumn<ChunksView['chunks'][number]>[] = [
  { key: 'sha1', title: 'sha1', cell: ({ sha1 }) => <code class="chunk-sha1">{sha1}</code> },
  { key: 'offset', title: 'offset', align: 'end', cell: ({ offset }) => <code>{offset}</code> },
];

/** Shows an item's rows of the table CHUNK, as the peer's database has them. */
export function ChunksCard({ content }: { content: ReadonlySignal<PeerContentView> }): JSX.Element {
  const cursors = useCursors(content.value.sha1, PAGE_SIZE);
  const after = cursors.after === undefined ? '' : `&after=${cursors.after}`;
  const path = `/api/v1/contents/${content.value.id}/chunks?limit=${PAGE_SIZE}${after}`;
  const { data, error, busy } = usePolled<ChunksView>(path);
  const rows = data?.chunks ?? [];
  // Pieces arrive in any order, so the earlier pages can grow.
  const before = data?.before ?? cursors.before;
  const total = data?.total ?? undefined;
  const empty = (
    <EmptyState icon="download" title="No rows yet">
      A piece gets its row once it is safely on the disk. An update gets its rows when it is complete.
    </EmptyState>
  );
  return (
    <Card title="CHUNK" note="This table of peer.db has a row for each piece on the disk. Offsets are in bytes." flush>
      {error && (
        <Banner tone="warning" title="The rows cannot be read">
          {error.message}
        </Banner>
      )}
      <DataTable
        caption="Rows of CHUNK"
        columns={COLUMNS}
        rows={rows}
        rowKey={({ offset }) => String(offset)}
        totalRows={total}
        rowsBefore={before}
        busy={busy}
        empty={total === 0 ? empty : null}
      />
      <Pager
        what="rows of CHUNK"
        from={before + 1}
        to={before + rows.length}
        total={total}
        onFirst={cursors.first}
        onPrevious={cursors.previous}
        onNext={busy ? undefined : cursors.next(data?.next?.toString())}
      />
    </Card>
  );
}

import type { ReadonlySignal } from '@preact/signals';
import type { PeerContentView, WebSeedView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { TallBox } from '../tall-box.tsx';

/** The web servers that a download has tried. Nothing if there are none. */
export function WebSeedsCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { webSeeds = [], unlistedWebSeeds, name, sha1 } = content.value;
  if (webSeeds.length === 0) return null;
  // Two URLs may differ only in their queries, which are not shown.
  const rows = webSeeds.map((seed, place) => ({ ...seed, place }));
  const title = unlistedWebSeeds
    ? `Web seeds (${rows.length} of ${rows.length + unlistedWebSeeds} tried)`
    : 'Web seeds';
  return (
    <Card title={title} flush>
      <TallBox label="List of web seeds">
        <DataTable
          caption={`Web seeds of ${name ?? sha1}`}
          columns={COLUMNS}
          rows={rows}
          rowKey={({ place }) => String(place)}
        />
      </TallBox>
    </Card>
  );
}

const STATES: Readonly<Record<WebSeedView['state'], string>> = {
  active: 'in use',
  idle: 'not in use',
  resting: 'will be tried again',
  refused: 'not allowed',
};

const COLUMNS: readonly TableColumn<WebSeedView>[] = [
  {
    key: 'url',
    title: 'Address',
    grow: true,
    cell: ({ url, state, problem }) => (
      <>
        <code class="name">{url}</code>
        <span class="cell-sub" title={problem ?? undefined}>
          {problem === null ? STATES[state] : `${STATES[state]}: ${problem}`}
        </span>
      </>
    ),
  },
  {
    key: 'received',
    title: 'Received',
    align: 'end',
    hideBelow: 'tablet',
    cell: ({ downloaded }) => formatBytes(downloaded),
  },
  {
    key: 'down',
    title: 'Down',
    align: 'end',
    cell: ({ downSpeed }) => (downSpeed > 0 ? formatRate(downSpeed) : <span class="faint">–</span>),
  },
];

import type { ConnectedPeerView } from '../../../../src/api/peer/peer-schemas.ts';
import { authority } from '../../../../src/net/address.ts';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { Name } from '../../components/text.tsx';
import { formatRate } from '../../formatting/bytes.ts';
import { formatCount, formatPercent } from '../../formatting/numbers.ts';
import { TallBox } from '../tall-box.tsx';
import type { ContentLive } from './content-live.ts';

/** The connected peers, their progress, and the current speeds. */
export function PeersCard({ name, live }: { name: string; live: ContentLive }) {
  const peers = live.peers.value;
  const pieceCount = live.map.value?.pieces.length ?? 0;
  return (
    <Card title="Peers" note={peers.length === 0 ? undefined : `${formatCount(peers.length)} connected`} flush>
      <TallBox label="List of peers">
        <DataTable
          caption={`Connected peers of ${name}`}
          columns={columnsOf(pieceCount)}
          rows={peers}
          rowKey={({ host, port, incoming }) => `${host} ${port} ${incoming}`}
          empty={
            <EmptyState icon="peers" title="No peers connected">
              This peer finds others automatically.
            </EmptyState>
          }
        />
      </TallBox>
    </Card>
  );
}

function columnsOf(pieceCount: number): TableColumn<ConnectedPeerView>[] {
  return [
    {
      key: 'address',
      title: 'Address',
      grow: true,
      cell: ({ host, port, client, incoming, transport, isEncrypted }) => (
        <>
          <code class="name">{authority(host, port)}</code>
          <span class="cell-sub">
            <Name value={client} fallback="unknown client" /> over {transport === 'utp' ? 'uTP' : 'TCP'}
            {isEncrypted && ', encrypted'}
            {incoming && <span class="visually-hidden">, incoming connection</span>}
          </span>
        </>
      ),
    },
    {
      key: 'has',
      title: 'Progress',
      hideBelow: 'tablet',
      cell: ({ host, port, pieces }) => {
        const share = pieceCount === 0 ? undefined : pieces / pieceCount;
        return (
          <div class="peers-has">
            <ProgressBar
              label={`Progress of ${host}:${port}`}
              value={share}
              tone="neutral"
              text={share === undefined ? 'unknown' : formatPercent(share)}
            />
          </div>
        );
      },
    },
    {
      key: 'down',
      title: 'Down',
      align: 'end',
      cell: ({ downSpeed, amInterested, isChoking }) =>
        rate(downSpeed, amInterested && isChoking ? 'waiting' : undefined),
    },
    {
      key: 'up',
      title: 'Up',
      align: 'end',
      cell: ({ upSpeed, isInterested, amChoking }) => rate(upSpeed, isInterested && amChoking ? 'waiting' : undefined),
    },
  ];
}

function rate(bytesPerSecond: number, instead: string | undefined) {
  if (bytesPerSecond > 0) return formatRate(bytesPerSecond);
  return <span class="faint">{instead ?? '–'}</span>;
}

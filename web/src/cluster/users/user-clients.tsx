import type { Client, Clients } from '../../../../src/api/private-schemas.ts';
import { knownLeft } from '../../../../src/bittorrent/known-left.ts';
import { getJson } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { isAged, useResource } from '../../api/use-resource.ts';
import { Card } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { RelativeTime } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { commitIndex } from '../../live/cluster-live.ts';
import { ContentLink } from './totals-columns.tsx';

/** Contents on a page. Each comes with all its clients. */
const PAGE_SIZE = 20;

const COLUMNS: readonly TableColumn<Client>[] = [
  {
    key: 'client',
    title: 'Client',
    grow: true,
    cell: ({ client, peerId, addresses }) => (
      <div class="cell-wrap">
        <span title={`Peer ID ${peerId}`}>{client}</span>
        {addresses.map(({ host, port }) => (
          <span key={host} class="cell-sub">
            {host.includes(':') ? `[${host}]` : host}:{port}
          </span>
        ))}
      </div>
    ),
  },
  { key: 'sha1', title: 'Content', cell: ({ sha1 }) => <ContentLink sha1={sha1} /> },
  { key: 'left', title: 'Left', align: 'end', cell: ({ left }) => formatLeft(left) },
  { key: 'uploaded', title: 'Uploaded', align: 'end', hideBelow: 'desk', cell: (each) => formatBytes(each.uploaded) },
  {
    key: 'downloaded',
    title: 'Downloaded',
    align: 'end',
    hideBelow: 'desk',
    cell: (each) => formatBytes(each.downloaded),
  },
  { key: 'first', title: 'Arrived', hideBelow: 'desk', cell: (each) => <RelativeTime at={each.firstAnnounceAt} /> },
  {
    key: 'last',
    title: 'Last announce',
    hideBelow: 'tablet',
    cell: (each) => <RelativeTime at={each.lastAnnounceAt} />,
  },
];

/** The present clients of a user. */
export function UserClients({ id }: { id: string }) {
  return (
    <Card title="Present clients" flush>
      <ClientTable key={id} id={id} />
    </Card>
  );
}

function ClientTable({ id }: { id: string }) {
  const cursors = useCursors(`clients of ${id}`, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const path = `/api/v1/users/${id}/clients?limit=${PAGE_SIZE}&stale=true${after === undefined ? '' : `&after=${after}`}`;
  const { data, error, busy } = useResource(path, (signal) => getJson<Clients>(path, signal), commitIndex, isAged);
  if (error !== undefined) {
    return (
      <EmptyState icon="peers" title="The clients cannot be listed">
        {error.message}
      </EmptyState>
    );
  }
  const { clients = [], next = null } = data ?? {};
  return (
    <>
      <DataTable
        caption={`Present clients of ${id}`}
        columns={COLUMNS}
        rows={clients}
        rowKey={({ sha1, peerId }) => sha1 + peerId}
        busy={busy}
        empty={<EmptyState icon="peers" title="No client is present" />}
      />
      {(first !== undefined || next !== null) && (
        <Pager
          what="contents with present clients"
          from={before + 1}
          to={before + new Set(clients.map(({ sha1 }) => sha1)).size}
          total={undefined}
          onFirst={first}
          onPrevious={previous}
          onNext={busy ? undefined : cursors.next(next)}
        />
      )}
    </>
  );
}

function formatLeft(left: number): string {
  if (left === 0) return 'seeding';
  return knownLeft(left) === undefined ? 'unknown' : formatBytes(left);
}

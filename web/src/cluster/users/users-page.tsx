import type { Site, User, Users } from '../../../../src/api/private-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { isAged, useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Card, StatTile, StatTiles } from '../../components/card.tsx';
import { ContentSearch, currentSearch } from '../../components/content-search.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ListAge } from '../../components/list-age.tsx';
import { Page } from '../../components/page.tsx';
import { formatCount } from '../../formatting/numbers.ts';
import { commitIndex } from '../../live/cluster-live.ts';
import { TOTALS_COLUMNS } from './totals-columns.tsx';
import { UserBadge } from './user-badge.tsx';
import { UsersRefusal } from './users-refusal.tsx';

const PAGE_SIZE = 50;

const COLUMNS: readonly TableColumn<User>[] = [
  {
    key: 'id',
    title: 'User',
    grow: true,
    cell: ({ id }) => (
      <a class="cell-link" href={`/users/${id}`}>
        {id}
      </a>
    ),
  },
  { key: 'state', title: 'State', hideBelow: 'tablet', cell: (user) => <UserBadge user={user} /> },
  ...TOTALS_COLUMNS,
];

/** The rules of a private tracker, and its users with their totals. It never shows a passkey. */
export function UsersPage() {
  const { data: site, error } = useResource('site', (signal) => getJson<Site>('/api/v1/site', signal), commitIndex);
  return (
    <Page title="Users" note="A private tracker serves only its users, and counts their traffic.">
      <UsersRefusal error={error} />
      {site?.isPrivate === false && (
        <Banner tone="info" title="This tracker is open to all">
          It needs no passkeys and counts nothing. <code>swarmkeeper site --mode private</code> makes it private.
        </Banner>
      )}
      {site?.isPrivate && <SiteTiles site={site} />}
      {site !== undefined && <UsersCard total={site.users} />}
    </Page>
  );
}

function SiteTiles({ site }: { site: Site }) {
  const { users, uploadFactor, downloadFactor, peersPerContent, maxDownloads, clientPrefixes } = site;
  const denied = site.deniedClientPrefixes.length;
  return (
    <StatTiles label="Rules of the site">
      <StatTile label="Users" value={formatCount(users)} />
      <StatTile label="Upload factor" value={`×${uploadFactor}`} detail="for the whole site" />
      <StatTile
        label="Download factor"
        value={`×${downloadFactor}`}
        detail={downloadFactor === 0 ? 'all downloads are free' : 'for the whole site'}
      />
      <StatTile label="Peers per content" value={peersPerContent || 'any'} detail="for each user" />
      <StatTile label="Download limit" value={maxDownloads || 'any'} detail="for each user" />
      <StatTile
        label="Allowed clients"
        value={clientPrefixes.length || 'all'}
        detail={denied ? `except ${denied} denied` : 'by the start of the peer ID'}
      />
    </StatTiles>
  );
}

function UsersCard({ total }: { total: number }) {
  const search = currentSearch();
  const cursors = useCursors(search, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const fields = new URLSearchParams({
    limit: `${PAGE_SIZE}`,
    stale: 'true',
    ...(search && { prefix: search }),
    ...(after && { after }),
  });
  const path = `/api/v1/users?${fields}`;
  const { data, error, busy } = useResource(path, (signal) => getJson<Users>(path, signal), commitIndex, isAged);
  const rows = data?.users ?? [];
  const known = search === '' ? total : undefined;
  return (
    <>
      <UsersRefusal error={error} />
      <Card flush>
        <div class="toolbar">
          <ContentSearch label="Search the users" placeholder="Start of a user's ID" maxLength={64} />
          <ListAge of={data} />
        </div>
        <DataTable
          caption="Users of the tracker"
          columns={COLUMNS}
          rows={rows}
          rowKey={({ id }) => id}
          totalRows={known}
          rowsBefore={before}
          busy={busy}
          empty={data === undefined ? undefined : <NoUsers search={search} />}
        />
        {(rows.length > 0 || first !== undefined) && (
          <Pager
            what="users"
            from={before + 1}
            to={before + rows.length}
            total={known}
            onFirst={first}
            onPrevious={previous}
            onNext={busy ? undefined : cursors.next(data?.next)}
          />
        )}
      </Card>
    </>
  );
}

function NoUsers({ search }: { search: string }) {
  if (search !== '') {
    return (
      <EmptyState icon="search" title="Nothing found">
        No ID starts with <bdi>“{search}”</bdi>.
      </EmptyState>
    );
  }
  return (
    <EmptyState icon="peers" title="No users yet">
      Run <code>swarmkeeper users add NAME</code>, or let your site add them through the API.
    </EmptyState>
  );
}

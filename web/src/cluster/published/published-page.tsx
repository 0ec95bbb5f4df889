import { useEffect, useState } from 'preact/hooks';
import type { Torrent, Torrents } from '../../../../src/api/catalogue-schemas.ts';
import { CATALOGUE_SORTS, RECENT_DAYS } from '../../../../src/tracker/base/catalogue.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Badge } from '../../components/badge.tsx';
import { Banner } from '../../components/banner.tsx';
import { LinkButton } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { ContentSearch, currentSearch } from '../../components/content-search.tsx';
import { DataTable, Pager, type TableColumn, type TableSort } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Choice } from '../../components/field.tsx';
import { Page } from '../../components/page.tsx';
import { Name, RelativeTime } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { localTime } from '../../live/cluster-live.ts';
import { changeQuery, query } from '../../routing/router.ts';
import { useIsAdministrator } from '../sign-in/use-is-administrator.ts';
import { catalogueVersion } from './catalogue-version.ts';
import { PublishCard } from './publish-card.tsx';

const PAGE_SIZE = 50;
const STATES = [
  { value: 'published', label: 'Published' },
  { value: 'retired', label: 'Retired' },
] as const;

const COLUMNS: readonly TableColumn<Torrent>[] = [
  {
    key: 'name',
    title: 'Name',
    sortable: 'asc',
    grow: true,
    cell: ({ name, sha1 }) => (
      <a class="cell-link" href={`/contents/${sha1}`}>
        <Name value={name} />
      </a>
    ),
  },
  {
    key: 'size',
    title: 'Size',
    align: 'end',
    sortable: 'desc',
    hideBelow: 'tablet',
    cell: ({ size }) => formatBytes(size),
  },
  { key: 'seeders', title: 'Seeders', align: 'end', cell: (torrent) => <Seeders {...torrent} /> },
  {
    key: 'downloads',
    title: 'Downloads',
    align: 'end',
    sortable: 'desc',
    cell: ({ downloads }) => formatCount(downloads),
  },
  {
    key: 'recentDownloads',
    title: `Last ${RECENT_DAYS} days`,
    align: 'end',
    sortable: 'desc',
    hideBelow: 'desk',
    cell: ({ recentDownloads }) => formatCount(recentDownloads),
  },
  {
    key: 'publishedAt',
    title: 'Published',
    align: 'end',
    sortable: 'desc',
    hideBelow: 'tablet',
    cell: ({ publishedAt }) => <RelativeTime at={localTime(publishedAt)} />,
  },
];

/** The catalogue, one page at a time. */
export function PublishedPage() {
  const search = currentSearch();
  const state = query.value.get('state') === 'retired' ? 'retired' : 'published';
  const sort = readSort(query.value);
  const list = String(new URLSearchParams({ state, search, sort: sort.by, order: sort.order }));
  const [offset, setOffset] = useState(0);
  useEffect(() => setOffset(0), [list]);
  const path = `/api/v1/torrents?${list}&offset=${offset}&limit=${PAGE_SIZE}`;
  const { data, error, busy, reload } = useResource(
    path,
    (signal) => getJson<Torrents>(path, signal),
    catalogueVersion,
  );
  const isAdministrator = useIsAdministrator();

  const rows = data?.torrents ?? [];
  const hasMore = !busy && offset + rows.length < (data?.total ?? 0);
  return (
    <Page
      title="Published"
      note="Every instance hands these torrents to the public."
      actions={
        <LinkButton icon="open" href="/torrents/">
          Public page
        </LinkButton>
      }
    >
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      {isAdministrator && <PublishCard onPublished={reload} />}
      <Card flush>
        <div class="toolbar">
          <ContentSearch label="Search the torrents" />
          <Choice
            label="State"
            hideLabel
            value={state}
            options={STATES}
            onChange={(next) => changeQuery({ state: next })}
          />
        </div>
        <DataTable
          caption="Torrents of the catalogue"
          columns={COLUMNS}
          rows={rows}
          rowKey={({ sha1 }) => sha1}
          sort={sort}
          onSort={({ by, order }) => changeQuery({ sort: by, order })}
          totalRows={data?.total}
          rowsBefore={offset}
          busy={busy}
          empty={data && <NoTorrents isFiltered={search !== '' || state === 'retired'} />}
        />
        <Pager
          what="torrents"
          from={offset + 1}
          to={offset + rows.length}
          total={data?.total}
          onFirst={offset > 0 ? () => setOffset(0) : undefined}
          onPrevious={offset > 0 ? () => setOffset(offset - PAGE_SIZE) : undefined}
          onNext={hasMore ? () => setOffset(offset + PAGE_SIZE) : undefined}
        />
      </Card>
    </Page>
  );
}

function Seeders({ seeders, retiredAt }: Torrent) {
  if (seeders > 0 || retiredAt !== null) return <>{formatCount(seeders)}</>;
  return (
    <Badge tone="warning" icon="warning">
      None
    </Badge>
  );
}

function NoTorrents({ isFiltered }: { isFiltered: boolean }) {
  if (isFiltered) return <EmptyState icon="search" title="Nothing found" />;
  return (
    <EmptyState icon="share" title="Nothing is published yet">
      <code>swarmkeeper publish FILE</code> makes a torrent, publishes it and seeds it.
    </EmptyState>
  );
}

function readSort(params: URLSearchParams): TableSort {
  const by = CATALOGUE_SORTS.find((each) => each === params.get('sort')) ?? 'publishedAt';
  return { by, order: params.get('order') === 'asc' ? 'asc' : 'desc' };
}

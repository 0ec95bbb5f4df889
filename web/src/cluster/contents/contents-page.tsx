import type { Contents } from '../../../../src/api/schemas.ts';
import { CONTENT_NUMBERS, type Content, contentNumbers } from '../../../../src/tracker/base/content.ts';
import { getJson } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { LinkButton } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { ContentSearch, currentSearch } from '../../components/content-search.tsx';
import { DataTable, Pager, type TableColumn, type TableSort } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ListAge } from '../../components/list-age.tsx';
import { Page } from '../../components/page.tsx';
import { Name, RelativeTime, Sha1 } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { commitIndex, localTime } from '../../live/cluster-live.ts';
import { changeQuery, query } from '../../routing/router.ts';
import { PeerPagesButton, peerPage } from '../peer-pages.tsx';

const PAGE_SIZE = 50;
/** Most seeders first. */
const BY_DEFAULT: TableSort = { by: 'seeders', order: 'desc' };

const FORMATS = {
  bytes: formatBytes,
  count: formatCount,
  time: (at: number) => <RelativeTime at={localTime(at)} />,
};

const NUMBERS = contentNumbers.map((name, i): TableColumn<Content> => {
  const { title, unit } = CONTENT_NUMBERS[name];
  const format = FORMATS[unit];
  return {
    key: name,
    title,
    align: 'end',
    sortable: 'desc',
    // Phones have room for two. Tablets have room for all but one, because the download button needs its place.
    ...(i >= 2 && { hideBelow: name === 'completed' ? 'desk' : 'tablet' }),
    cell: ({ [name]: value }) => (value === null ? <span class="faint">unknown</span> : format(value)),
  };
});

const COLUMNS: readonly TableColumn<Content>[] = [
  {
    key: 'name',
    title: 'Name',
    sortable: 'asc',
    grow: true,
    cell: ({ name, sha1, sharedAt }) => (
      <>
        <a class="cell-link" href={`/contents/${sha1}`}>
          <Name value={name} fallback={`${sha1.slice(0, 16)}…`} />
        </a>
        {sharedAt !== null && (
          <span class="cell-sub only-below-tablet">
            shared <RelativeTime at={localTime(sharedAt)} />
          </span>
        )}
      </>
    ),
  },
  ...NUMBERS,
  { key: 'sha1', title: 'Info hash', sortable: 'asc', hideBelow: 'desk', cell: ({ sha1 }) => <Sha1 value={sha1} /> },
];

/** Shown only if the user's peer is known. Phones have no room for it; there, the content's page has the button. */
const DOWNLOAD: TableColumn<Content> = {
  key: 'download',
  title: 'Download',
  align: 'end',
  hideBelow: 'tablet',
  cell: ({ name, sha1 }) => {
    const href = peerPage(`/contents?search=${sha1}`);
    if (href === undefined) return null;
    return (
      <LinkButton size="small" icon="download" href={href} label={`Download ${name ?? sha1}`}>
        Download
      </LinkButton>
    );
  },
};

/** All contents, one page at a time. The server searches and sorts, because there can be a million. */
export function ContentsPage() {
  const search = currentSearch();
  const sort = readSort(query.value);
  const list = `search=${encodeURIComponent(search)}&sort=${sort.by}&order=${sort.order}`;
  const cursors = useCursors(list, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const path = `/api/v1/contents?limit=${PAGE_SIZE}&stale=true&${list}${after === undefined ? '' : `&after=${encodeURIComponent(after)}`}`;
  const load = (signal: AbortSignal) => getJson<Contents>(path, signal);
  const { data, error, busy } = useResource(path, load, commitIndex, isOutdated);

  const rows = data?.contents ?? [];
  return (
    <Page
      title="Contents"
      note="Seeders have a complete copy. Leechers are still downloading."
      actions={<PeerPagesButton label="Share a file" icon="share" path="/share" />}
    >
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      <Card flush>
        <div class="toolbar">
          <ContentSearch />
          <ListAge of={data} />
        </div>
        <DataTable
          caption="Contents of the cluster"
          columns={peerPage('/') === undefined ? COLUMNS : [...COLUMNS, DOWNLOAD]}
          rows={rows}
          rowKey={({ sha1 }) => sha1}
          sort={sort}
          onSort={({ by, order }) => changeQuery({ sort: by, order })}
          totalRows={data?.total ?? undefined}
          rowsBefore={before}
          busy={busy}
          empty={data === undefined || data.isPartial ? undefined : <NoContents search={search} />}
        />
        {(rows.length > 0 || first !== undefined) && (
          <Pager
            what="contents"
            from={before + 1}
            to={before + rows.length}
            total={data?.total ?? undefined}
            onFirst={first}
            onPrevious={previous}
            onNext={busy ? undefined : cursors.next(data?.next)}
          />
        )}
      </Card>
    </Page>
  );
}

/** The server searches and sorts a copy of the list, which it renews less often the more contents there are. */
function isOutdated({ appliedIndex, isPartial }: Contents): boolean {
  return isPartial === true || appliedIndex < (commitIndex.peek() ?? 0);
}

function NoContents({ search }: { search: string }) {
  if (search !== '') {
    return (
      <EmptyState icon="search" title="Nothing found">
        No name contains <bdi>“{search}”</bdi>, and no info hash starts with it.
      </EmptyState>
    );
  }
  return (
    <EmptyState
      icon="contents"
      title="No contents yet"
      action={<PeerPagesButton label="Share a file" icon="share" primary path="/share" />}
    >
      Share a file, or add an instance of this cluster as a tracker in any BitTorrent client.
    </EmptyState>
  );
}

function readSort(params: URLSearchParams): TableSort {
  const by = params.get('sort');
  if (!COLUMNS.some(({ key }) => key === by)) return BY_DEFAULT;
  return { by: by!, order: params.get('order') === 'desc' ? 'desc' : 'asc' };
}

import { effect } from '@preact/signals';
import { useEffect, useState } from 'preact/hooks';
import type { ClusterContentsView, PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { ApiFailure, getJson } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { useResource } from '../../api/use-resource.ts';
import { Banner } from '../../components/banner.tsx';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { ContentSearch, currentSearch } from '../../components/content-search.tsx';
import { DataTable, Pager, type TableColumn, type TableSort } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ListAge } from '../../components/list-age.tsx';
import { Page } from '../../components/page.tsx';
import { Name, RelativeTime, Sha1 } from '../../components/text.tsx';
import { toast, toastError } from '../../components/toasts.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatCount, formatPercent, formatPlural } from '../../formatting/numbers.ts';
import { changeQuery, query } from '../../routing/router.ts';
import { progressOf, stateOf } from '../downloads/content-words.ts';
import { peer } from '../live/peer-live.ts';
import { downloadListed } from '../peer-actions.ts';
import { whoFinds } from '../reach.tsx';
import { lookInside } from './look-page.tsx';

type Content = ClusterContentsView['contents'][number];

const PAGE_SIZE = 50;
/** How often to reload the list, because peers come and go. */
const REFRESH_MS = 5_000;
/** Most seeders first. */
const BY_DEFAULT: TableSort = { by: 'seeders', order: 'desc' };

const COLUMNS: readonly TableColumn<Content>[] = [
  {
    key: 'name',
    title: 'Name',
    sortable: 'asc',
    grow: true,
    cell: ({ name, sha1, size, seeders, sharedAt, sharedBy }) => (
      <>
        <LookInside sha1={sha1} name={name} />
        {sharedBy !== undefined && sharedBy.length > 0 && (
          <span class="cell-sub" title={sharedBy.join(', ')}>
            shared by <bdi>{sharedBy.join(', ')}</bdi>
          </span>
        )}
        <span class="cell-sub only-below-tablet">
          {size === null ? 'size unknown' : formatBytes(size)} · {formatPlural(seeders, 'seeder')}
          {sharedAt !== null && (
            <>
              {' · '}
              <RelativeTime at={sharedAt} />
            </>
          )}
        </span>
      </>
    ),
  },
  {
    key: 'size',
    title: 'Size',
    align: 'end',
    sortable: 'desc',
    hideBelow: 'tablet',
    cell: ({ size }) => (size === null ? <span class="faint">unknown</span> : formatBytes(size)),
  },
  {
    key: 'seeders',
    title: 'Seeders',
    align: 'end',
    sortable: 'desc',
    hideBelow: 'tablet',
    cell: ({ seeders }) => formatCount(seeders),
  },
  {
    key: 'leechers',
    title: 'Leechers',
    align: 'end',
    sortable: 'desc',
    hideBelow: 'tablet',
    cell: ({ leechers }) => formatCount(leechers),
  },
  {
    key: 'sharedAt',
    title: 'Shared',
    align: 'end',
    sortable: 'desc',
    hideBelow: 'tablet',
    cell: ({ sharedAt }) => (sharedAt === null ? <span class="faint">unknown</span> : <RelativeTime at={sharedAt} />),
  },
  { key: 'sha1', title: 'Info hash', hideBelow: 'desk', cell: ({ sha1 }) => <Sha1 value={sha1} /> },
  { key: 'action', title: 'Download', align: 'end', cell: (content) => <DownloadCell content={content} /> },
];

/** Everything shared in the network, with a download button for each content. */
export function ContentsPage() {
  const search = currentSearch();
  const sort = readSort(query.value);
  const list = `search=${encodeURIComponent(search)}&sort=${sort.by}&order=${sort.order}`;
  const cursors = useCursors(list, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const path = `/api/v1/cluster/contents?limit=${PAGE_SIZE}&stale=true&${list}${after === undefined ? '' : `&after=${encodeURIComponent(after)}`}`;
  const load = (signal: AbortSignal) => getJson<ClusterContentsView>(path, signal);
  const { data, error, busy } = useResource(path, load, useTick(REFRESH_MS));

  const rows = data?.contents ?? [];
  const isAlone = error instanceof ApiFailure && error.code === 'NO_TRACKER';
  if (isAlone && data === undefined) return <Alone />;
  return (
    <Page
      title="Browse"
      note="Files and folders that are shared with everybody. Click a name to look inside. Seeders have a complete copy; leechers are still downloading."
    >
      {error !== undefined && !isAlone && <Banner tone="danger" title={error.message} />}
      <Card flush>
        <div class="toolbar">
          <ContentSearch label="Search files and folders" placeholder="Name or start of an info hash" />
          <ListAge of={data} />
        </div>
        <DataTable
          caption="Files and folders that this peer can find"
          columns={COLUMNS}
          rows={rows}
          rowKey={({ sha1 }) => sha1}
          sort={sort}
          onSort={({ by, order }) => changeQuery({ sort: by, order })}
          totalRows={data?.total ?? undefined}
          rowsBefore={before}
          busy={busy}
          empty={data === undefined || data.isPartial ? undefined : <NoContents search={search} />}
        />
        <Pager
          what="items"
          from={before + 1}
          to={rows.length === 0 ? 0 : before + rows.length}
          total={data?.total ?? undefined}
          onFirst={first}
          onPrevious={previous}
          onNext={busy ? undefined : cursors.next(data?.next)}
        />
      </Card>
    </Page>
  );
}

/** The name of a content. A click shows its files before anything is downloaded. */
function LookInside({ sha1, name }: Pick<Content, 'sha1' | 'name'>) {
  const isOwn = peer.contents.value.length > 0 && peer.content(sha1) !== undefined;
  const fallback = `${sha1.slice(0, 16)}…`;
  const text = <Name value={name} fallback={fallback} />;
  if (isOwn) return <span class="cell-name">{text}</span>;
  const look = () => lookInside(sha1, name);
  return (
    <button type="button" class="cell-name text-button" aria-label={`Look inside ${name ?? fallback}`} onClick={look}>
      {text}
    </button>
  );
}

/** Shows how much this peer already has of a content, or a download button. */
function DownloadCell({ content: { sha1, name } }: { content: Content }) {
  const [busy, setBusy] = useState(false);
  const own = peer.contents.value.length > 0 ? peer.content(sha1)?.value : undefined;
  const called = name ?? sha1;
  if (own) {
    const progress = progressOf(own);
    const state = own.state === 'downloading' && progress !== undefined ? formatPercent(progress) : stateOf(own).label;
    return (
      <a
        class="button button-quiet button-small own-state"
        href={`/downloads/${own.id}`}
        aria-label={`${state}: show ${called}`}
      >
        {state}
      </a>
    );
  }
  const get = async () => {
    setBusy(true);
    try {
      await downloadListed(sha1, name);
      void tellStart(sha1, called);
    } catch (error) {
      toastError(error);
    } finally {
      setBusy(false);
    }
  };
  return (
    <Button size="small" icon="download" busy={busy} aria-label={`Download ${called}`} onClick={get}>
      Download
    </Button>
  );
}

/** Says that data arrives, or why the download stopped. Until its files are known, it may still find one of the user's in its way. */
async function tellStart(sha1: string, called: string): Promise<void> {
  const started = Promise.withResolvers<PeerContentView | undefined>();
  let wasThere = false;
  const stopWatching = effect(() => {
    const content = peer.contents.value.length > 0 ? peer.content(sha1)?.value : undefined;
    const isRemoved = wasThere && !content;
    wasThere ||= content !== undefined;
    if (isRemoved || (content && content.state !== 'metadata' && content.state !== 'checking'))
      started.resolve(content);
  });
  const content = await started.promise;
  stopWatching();
  if (content === undefined) return;
  const { state, reason } = content;
  if (state !== 'paused') toast(`${state === 'seeding' ? 'Downloaded' : 'Downloading'} ${called}`);
  else if (reason !== null) toast(`Download stopped: ${reason}`, 'danger');
}

function Alone() {
  return (
    <Page title="Browse">
      <Card>
        <EmptyState icon="contents" title="No tracker found">
          This peer does not look for others in the local network, and no tracker is responding. Start one with{' '}
          <code>swarmkeeper up --lan</code>. The list then appears here within seconds.
        </EmptyState>
      </Card>
    </Page>
  );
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
      title="Nothing is shared yet"
      action={
        <a class="button button-primary button-normal" href="/share">
          Share files
        </a>
      }
    >
      Be the first. {whoFinds()}
    </EmptyState>
  );
}

/** Returns a number that increases every `everyMs` while the page is visible. */
function useTick(everyMs: number): number {
  const [tick, setTick] = useState(0);
  useEffect(() => {
    const timer = setInterval(() => {
      if (!document.hidden) setTick((before) => before + 1);
    }, everyMs);
    return () => clearInterval(timer);
  }, [everyMs]);
  return tick;
}

function readSort(params: URLSearchParams): TableSort {
  const by = params.get('sort');
  if (!COLUMNS.some(({ key, sortable }) => key === by && sortable !== undefined)) return BY_DEFAULT;
  return { by: by!, order: params.get('order') === 'desc' ? 'desc' : 'asc' };
}

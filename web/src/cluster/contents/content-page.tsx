import type { Torrent } from '../../../../src/api/catalogue-schemas.ts';
import type { ContentDetail } from '../../../../src/api/schemas.ts';
import { knownLeft } from '../../../../src/bittorrent/known-left.ts';
import { authority } from '../../../../src/net/address.ts';
import { ApiFailure, getJson } from '../../api/api-client.ts';
import { useCursors } from '../../api/use-cursors.ts';
import { isAged, useResource } from '../../api/use-resource.ts';
import { Badge } from '../../components/badge.tsx';
import { Banner } from '../../components/banner.tsx';
import { Card, Fact, Facts, StatTile, StatTiles } from '../../components/card.tsx';
import { DataTable, Pager, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { ListAge } from '../../components/list-age.tsx';
import { Page } from '../../components/page.tsx';
import { ProgressBar } from '../../components/progress-bar.tsx';
import { CopyButton, Name, RelativeTime, Sha1 } from '../../components/text.tsx';
import { formatBytes } from '../../formatting/bytes.ts';
import { formatMinute } from '../../formatting/durations.ts';
import { formatCount, formatPlural } from '../../formatting/numbers.ts';
import { cluster, commitIndex, localTime } from '../../live/cluster-live.ts';
import { useContentAdmission } from '../admission/content-admission.tsx';
import { PeerPagesButton } from '../peer-pages.tsx';
import { TorrentCards, usePublication } from '../published/torrent-cards.tsx';
import { userCommand } from '../user-command.ts';
import { magnetLink } from './magnet-link.ts';

type Peer = ContentDetail['peers'][number];

const PAGE_SIZE = 50;
const BACK = { href: '/contents', label: 'Contents' };

/** One content: how to download it, and which peers have it. */
export function ContentPage({ sha1 }: { sha1: string }) {
  const cursors = useCursors(sha1, PAGE_SIZE);
  const { after, before, first, previous } = cursors;
  const path = `/api/v1/contents/${encodeURIComponent(sha1)}?limit=${PAGE_SIZE}&stale=true${after === undefined ? '' : `&after=${encodeURIComponent(after)}`}`;
  const { data, error, busy, reload } = useResource(
    path,
    (signal) => getJson<ContentDetail>(path, signal),
    commitIndex,
    isAged,
  );

  const publication = usePublication(sha1);
  const isPublished = publication?.torrent.retiredAt === null;
  const admission = useContentAdmission(sha1, isPublished, reload);

  // A content that has been blocked or forgotten meanwhile still has its old data here.
  const missing = error instanceof ApiFailure && (error.status === 404 || error.status === 400);
  if (data === undefined || missing || admission?.refusal) {
    const name = publication?.torrent.name ?? admission?.name ?? data?.name;
    return (
      <Page
        title={name ?? 'Content'}
        heading={name ? <Name value={name} /> : undefined}
        back={BACK}
        actions={admission?.button}
      >
        {admission?.refusal}
        {admission?.refusal && <Sha1 value={sha1} short={false} />}
        {publication && <TorrentCards {...publication} />}
        {missing && !admission?.refusal && !publication && (
          <EmptyState icon="contents" title="The cluster does not know this content">
            {error.message}
          </EmptyState>
        )}
        {error !== undefined && !missing && <Banner tone="danger" title={error.message} />}
      </Page>
    );
  }

  const { name, size, seeders, leechers, completed, sharedAt, peers, peersHidden, next } = data;
  return (
    <Page
      title={name ?? sha1}
      heading={<Name value={name} fallback={`${sha1.slice(0, 16)}…`} />}
      back={BACK}
      actions={
        <>
          {admission?.button}
          <PeerPagesButton label="Download" icon="download" primary path={`/contents?search=${sha1}`} />
        </>
      }
    >
      {error !== undefined && <Banner tone="danger" title={error.message} />}
      <ListAge of={data} />
      <StatTiles label="Content statistics">
        <StatTile
          label="Size"
          value={size === null ? '–' : formatBytes(size)}
          detail={size === null ? 'not known yet' : `${formatCount(size)} bytes`}
        />
        <StatTile label="Seeders" value={formatCount(seeders)} detail="have a complete copy" />
        <StatTile label="Leechers" value={formatCount(leechers)} detail="are still downloading" />
        <StatTile label="Completed" value={formatCount(completed)} detail="downloads so far" />
        {sharedAt !== null && (
          <StatTile
            label="Shared"
            value={<RelativeTime at={localTime(sharedAt)} />}
            detail={formatMinute(localTime(sharedAt))}
          />
        )}
      </StatTiles>
      <Card title="How to download">
        <GetIt content={data} published={isPublished ? publication.torrent : undefined} />
      </Card>
      {publication && <TorrentCards {...publication} />}
      <Card title="Peers" actions={<a href={`/tables?search=${sha1}`}>Rows in the tables</a>} flush>
        <DataTable
          caption={`Peers of ${name ?? sha1}`}
          columns={peerColumns(size)}
          rows={peers}
          rowKey={({ host, port }) => `${host} ${port}`}
          totalRows={seeders + leechers}
          rowsBefore={before}
          busy={busy}
          empty={
            peersHidden ? (
              <EmptyState icon="peers" title={`${formatPlural(seeders + leechers, 'peer')} (addresses hidden)`}>
                They are shown to holders of a token, and to addresses named with <code>--viewer</code>. You can sign in
                under <a href="/tables">Tables</a>.
              </EmptyState>
            ) : (
              <EmptyState icon="peers" title="No peer shares this content right now">
                {isPublished
                  ? 'Nobody can download it until a seeder returns.'
                  : 'The cluster removes a content after a day without peers, or earlier if it has very many.'}
              </EmptyState>
            )
          }
        />
        {(first !== undefined || next !== null) && (
          <Pager
            what="peers"
            from={before + 1}
            to={before + peers.length}
            total={seeders + leechers}
            onFirst={first}
            onPrevious={previous}
            onNext={busy ? undefined : cursors.next(next)}
          />
        )}
      </Card>
    </Page>
  );
}

function GetIt({ content: { sha1, name }, published }: { content: ContentDetail; published: Torrent | undefined }) {
  const command = userCommand(cluster.value!, ['get', sha1]);
  const plain = magnetLink({ sha1, name }, cluster.value!);
  const magnet = plain && (published?.magnet ?? plain);
  return (
    <Facts>
      <Fact label="Info hash">
        <span class="with-copy">
          <Sha1 value={sha1} short={false} /> <CopyButton text={sha1} label="Copy the info hash" />
        </span>
      </Fact>
      <Fact label="With Swarmkeeper">
        <span class="with-copy">
          <code>{command}</code> <CopyButton text={command} label="Copy the command" />
        </span>
      </Fact>
      <Fact label="With any BitTorrent client">
        {magnet === undefined ? (
          <span>
            This tracker is private. Each user needs a torrent with their own passkey
            {published && (
              <>
                , from <a href="/torrents/">the public page</a>
              </>
            )}
            .
          </span>
        ) : (
          <span class="with-copy">
            <a href={magnet}>Magnet link</a> <CopyButton text={magnet} label="Copy the magnet link" />
          </span>
        )}
      </Fact>
    </Facts>
  );
}

function progressOf(left: number | undefined, size: number | null): number | undefined {
  if (left === 0) return 1;
  return left === undefined || size === null ? undefined : 1 - left / size;
}

function formatMissing(left: number | undefined): string {
  if (left === undefined) return 'unknown';
  return left === 0 ? 'nothing' : formatBytes(left);
}

function peerColumns(size: number | null): TableColumn<Peer>[] {
  return [
    {
      key: 'address',
      title: 'Address',
      cell: ({ host, port }) => <code>{authority(host, port)}</code>,
    },
    {
      key: 'state',
      title: 'State',
      cell: ({ left }) =>
        left === 0 ? (
          <Badge tone="ok" icon="check">
            Seeder
          </Badge>
        ) : (
          <Badge icon="download">Leecher</Badge>
        ),
    },
    {
      key: 'progress',
      title: 'Progress',
      hideBelow: 'tablet',
      cell: ({ host, left }) => (
        <ProgressBar
          label={`Progress of ${host}`}
          tone={left === 0 ? 'ok' : 'accent'}
          value={progressOf(knownLeft(left, size), size)}
        />
      ),
    },
    { key: 'left', title: 'Missing', align: 'end', cell: ({ left }) => formatMissing(knownLeft(left, size)) },
    {
      key: 'seen',
      title: 'Last seen',
      align: 'end',
      hideBelow: 'tablet',
      cell: ({ lastSeen }) => <RelativeTime at={localTime(lastSeen)} />,
    },
  ];
}

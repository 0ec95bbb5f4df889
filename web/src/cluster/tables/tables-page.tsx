import { ContentSearch, currentSearch } from '../../components/content-search.tsx';
import { Page } from '../../components/page.tsx';
import { Name } from '../../components/text.tsx';
import { cluster } from '../../live/cluster-live.ts';
import { TokenForm } from '../sign-in/token-form.tsx';
import { AgreementCard } from './agreement-card.tsx';
import { RowsCard, useRows } from './rows-card.tsx';
import { type RowsFilter, rowsFilter } from './rows-filter.ts';

/** Shows PEER_INFO and CONTENTS as the connected instance has stored them, and whether the others have the same data. */
export function TablesPage() {
  const { members, self } = cluster.value!;
  const filter = rowsFilter(currentSearch());
  const peerInfo = useRows('PEER_INFO', filter ?? {});
  const contents = useRows('CONTENTS', filter ?? {});
  return (
    <Page title="Tables">
      <p class="soft inline-name">
        The DB Manager of <Name value={members.find(({ id }) => id === self)?.name ?? null} /> keeps these tables in its
        SQLite file, <code>tracker.db</code>. A peer shows its table CHUNK under Details, on the page of each download.
      </p>
      <AgreementCard />
      {peerInfo.isRefused || contents.isRefused ? (
        <TokenForm needs="named-viewer" title="Sign in to see the rows, because they contain the addresses of peers" />
      ) : (
        <>
          <FilterBar filter={filter} />
          <RowsCard of={peerInfo} purpose="The address of each peer">
            A peer has one row here, even if it has several contents. <code>id</code> is computed from host and port.{' '}
            <span class="hide-below-tablet">
              <code>contents</code> counts the peer's rows in CONTENTS.
            </span>
          </RowsCard>
          <RowsCard of={contents} purpose="Which peer has which content">
            A peer has one row here for each of its contents. The overview counts these rows as peers. <code>sha1</code>{' '}
            is the torrent's info hash, not the checksum of a file.{' '}
            <span class="hide-below-tablet">
              <code>left</code> is the number of bytes that the peer lacked when its announce was last stored.{' '}
              <code>last_seen</code> is that time, in seconds that the cluster has run.
            </span>
          </RowsCard>
        </>
      )}
    </Page>
  );
}

/** @param filter undefined if the typed text is none */
function FilterBar({ filter }: { filter: RowsFilter | undefined }) {
  const search = currentSearch();
  return (
    <div class="rows-filter">
      <ContentSearch label="Filter the rows" placeholder="Info hash, magnet link, address or id" />
      {filter === undefined && (
        <p role="status">
          This is no info hash, address or id, so all rows are shown.{' '}
          <a href={`/contents?search=${encodeURIComponent(search)}`}>Search the contents by name</a>
        </p>
      )}
      {filter?.sha1?.length === 40 && <a href={`/contents/${filter.sha1}`}>Page of this content</a>}
      {filter !== undefined && search !== '' && <a href="/tables">All rows</a>}
    </div>
  );
}

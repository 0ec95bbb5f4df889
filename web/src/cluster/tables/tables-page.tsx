import { Page } from '../../components/page.tsx';
import { Name } from '../../components/text.tsx';
import { cluster } from '../../live/cluster-live.ts';
import { TokenForm } from '../sign-in/token-form.tsx';
import { AgreementCard } from './agreement-card.tsx';
import { RowsCard, useRows } from './rows-card.tsx';

/** Shows PEER_INFO and CONTENTS as the connected instance has stored them, and whether the others have the same data. */
export function TablesPage() {
  const { members, self } = cluster.value!;
  const peerInfo = useRows('PEER_INFO');
  const contents = useRows('CONTENTS');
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
              <code>last_seen</code> is that time, in seconds since the cluster was formed.
            </span>
          </RowsCard>
        </>
      )}
    </Page>
  );
}

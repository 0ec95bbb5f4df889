import { type ReadonlySignal, useComputed, useSignal } from '@preact/signals';
import { useRef, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Choice, SearchField, Select } from '../../components/field.tsx';
import { Page } from '../../components/page.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { NearbyCard } from '../machines/nearby-card.tsx';
import { ReachBanner, whoFinds } from '../reach.tsx';
import { AddDownloadDialog } from './add-download-dialog.tsx';
import { compareBy, ORDERS, type Order } from './content-order.ts';
import { type Filter, isIn } from './content-words.ts';
import { DownloadsTable } from './downloads-table.tsx';
import { SelectionBar } from './selection.tsx';

/** Everything that this peer downloads and shares. */
export function DownloadsPage() {
  const [adding, setAdding] = useState(false);
  const isEmpty = peer.contents.value.length === 0;
  return (
    <Page
      title="Downloads"
      note={isEmpty ? undefined : <Speeds />}
      actions={
        <Button variant={isEmpty ? 'secondary' : 'primary'} icon="plus" onClick={() => setAdding(true)}>
          Add a download
        </Button>
      }
    >
      {isEmpty && <ReachBanner />}
      <NearbyCard />
      {isEmpty ? <FirstSteps /> : <List />}
      <AddDownloadDialog open={adding} onClose={() => setAdding(false)} />
    </Page>
  );
}

function Speeds() {
  const text = useComputed(() => {
    const last = peer.transfer.value?.samples.at(-1);
    const free = peer.status.value?.freeBytes ?? null;
    const speeds = last ? `↓ ${formatRate(last[0])}   ↑ ${formatRate(last[1])}` : '';
    return free === null ? speeds : `${speeds}   ${formatBytes(free)} free`;
  });
  return <span class="nowrap pre speeds">{text}</span>;
}

function FirstSteps() {
  return (
    <div class="first-steps">
      <Card>
        <EmptyState
          icon="download"
          title="Download files"
          action={
            <a class="button button-primary button-normal" href="/contents">
              Browse contents
            </a>
          }
        >
          Choose from everything that this peer can find. Each file comes from all machines that have it, at the same
          time.
        </EmptyState>
      </Card>
      <Card>
        <EmptyState
          icon="share"
          title="Share your own"
          action={
            <a class="button button-secondary button-normal" href="/share">
              Share files
            </a>
          }
        >
          Choose files or folders. {whoFinds()}
        </EmptyState>
      </Card>
    </div>
  );
}

const FILTERS: readonly { value: Filter; label: string }[] = [
  { value: 'all', label: 'All' },
  { value: 'downloading', label: 'Downloading' },
  { value: 'sharing', label: 'Sharing' },
  { value: 'paused', label: 'Paused' },
];

function List() {
  const filter = useSignal<Filter>('all');
  const search = useSignal('');
  const order = useSignal<Order>('newest');
  const former = useRef<readonly ReadonlySignal<PeerContentView>[]>([]);
  // Return the same array while it contains the same contents, so that the table re-renders only when contents come or go.
  const shown = useComputed(() => {
    const compare = compareBy(order.value);
    const next = peer.contents.value
      .filter((content) => isIn(content.value, filter.value, search.value))
      .sort((a, b) => compare(a.value, b.value));
    const isSame = next.length === former.current.length && next.every((each, i) => each === former.current[i]);
    if (!isSame) former.current = next;
    return former.current;
  });
  return (
    <Card flush>
      <div class="toolbar">
        <SearchField
          label="Search downloads"
          placeholder="Name or start of a sha1"
          value={search.value}
          onValue={(value) => {
            search.value = value;
          }}
        />
        <Choice
          label="Filter by state"
          hideLabel
          value={filter.value}
          options={FILTERS}
          onChange={(value) => {
            filter.value = value;
          }}
        />
        <Select
          label="Order"
          value={order.value}
          options={ORDERS}
          onChange={(value) => {
            order.value = value;
          }}
        />
        <p class="toolbar-note soft hide-below-desk" role="status">
          {formatCount(shown.value.length)} of {formatCount(peer.contents.value.length)}
        </p>
      </div>
      <SelectionBar contents={shown.value} />
      {shown.value.length === 0 ? (
        <EmptyState icon="search" title="Nothing found">
          Try another search, or choose “All”.
        </EmptyState>
      ) : (
        <DownloadsTable contents={shown.value} />
      )}
    </Card>
  );
}

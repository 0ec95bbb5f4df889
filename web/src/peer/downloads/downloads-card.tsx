import { type ReadonlySignal, useComputed, useSignal } from '@preact/signals';
import { useRef, useState } from 'preact/hooks';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { Button, LinkButton } from '../../components/button.tsx';
import { Card } from '../../components/card.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Choice, SearchField, Select } from '../../components/field.tsx';
import { formatBytes, formatRate } from '../../formatting/bytes.ts';
import { formatCount } from '../../formatting/numbers.ts';
import { peer } from '../live/peer-live.ts';
import { whoFinds } from '../reach.tsx';
import { AddDownloadDialog } from './add-download-dialog.tsx';
import { compareBy, ORDERS, type Order } from './content-order.ts';
import { type Filter, isIn, isReceived } from './content-words.ts';
import { DownloadsTable } from './downloads-table.tsx';
import { SelectionBar } from './selection.tsx';

/** Fewer contents need no search. */
const MIN_SEARCHED = 3;

/** Everything that this peer has or downloads. */
export function DownloadsCard() {
  const [adding, setAdding] = useState(false);
  const count = peer.items.value.length;
  const actions = (
    <>
      <LinkButton href="/share" size="small" icon="share">
        Share files
      </LinkButton>
      <Button size="small" icon="plus" onClick={() => setAdding(true)}>
        Add a download
      </Button>
    </>
  );
  return (
    <Card title="On this machine" note={count === 0 ? undefined : <Speeds />} actions={actions} flush>
      <Arrivals />
      {count === 0 ? <FirstSteps /> : <List />}
      <AddDownloadDialog open={adding} onClose={() => setAdding(false)} />
    </Card>
  );
}

function Speeds() {
  const text = useComputed(() => {
    const last = peer.transfer.value?.samples.at(-1);
    const free = peer.status.value?.freeBytes ?? null;
    const speeds = last && last[0] + last[1] > 0 ? `↓ ${formatRate(last[0])}   ↑ ${formatRate(last[1])}` : '';
    return free === null ? speeds : `${speeds}   ${formatBytes(free)} free`.trimStart();
  });
  return <span class="nowrap pre speeds">{text}</span>;
}

/** Says where received files are on the disk. With a key they arrive without a question, so nothing else says it. */
function Arrivals() {
  const hasReceived = useComputed(() => peer.items.value.some(({ value }) => isReceived(value))).value;
  if (!hasReceived) return null;
  return (
    <p class="arrivals soft">
      Each sender has a folder in <bdi class="wrap">{peer.status.value!.downloads}</bdi>
    </p>
  );
}

function FirstSteps() {
  const browse = (
    <LinkButton href="/contents" variant="primary">
      See what others share
    </LinkButton>
  );
  return (
    <EmptyState icon="download" title="Nothing here yet" action={browse}>
      Download what others share, or share files of your own. {whoFinds()}
    </EmptyState>
  );
}

const FILTERS: readonly { value: Filter; label: string }[] = [
  { value: 'all', label: 'All' },
  { value: 'downloading', label: 'Downloading' },
  { value: 'sharing', label: 'Sharing' },
  { value: 'private', label: 'Private' },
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
    const next = peer.items.value
      .filter((content) => isIn(content.value, filter.value, search.value))
      .sort((a, b) => compare(a.value, b.value));
    const isSame = next.length === former.current.length && next.every((each, i) => each === former.current[i]);
    if (!isSame) former.current = next;
    return former.current;
  });
  const isSearched = peer.items.value.length >= MIN_SEARCHED || filter.value !== 'all' || search.value !== '';
  return (
    <>
      {isSearched && (
        <div class="toolbar downloads-toolbar">
          <SearchField
            label="Search downloads"
            placeholder="Name, sender or info hash"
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
            {formatCount(shown.value.length)} of {formatCount(peer.items.value.length)}
          </p>
        </div>
      )}
      <SelectionBar contents={shown.value} />
      {shown.value.length === 0 ? (
        <EmptyState icon="search" title="Nothing found">
          Try another search, or choose “All”.
        </EmptyState>
      ) : (
        <DownloadsTable contents={shown.value} />
      )}
    </>
  );
}

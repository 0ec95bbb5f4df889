import type { PeerContentView, TrackerView } from '../../../../src/api/peer/peer-schemas.ts';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { RelativeTime, TimeUntil } from '../../components/text.tsx';
import { formatPlural } from '../../formatting/numbers.ts';
import { TallBox } from '../tall-box.tsx';

/** What each tracker has last said about an item. Nothing if it has none. */
export function TrackersCard({ content, suffix }: { content: PeerContentView; suffix: string }) {
  const { trackers = [], name, sha1 } = content;
  if (trackers.length === 0) return null;
  // Two URLs may differ only in their passkeys, which are not shown.
  const rows = trackers.map((tracker, place) => ({ ...tracker, place }));
  return (
    <Card title={`Trackers${suffix}`} flush>
      <TallBox label={`List of trackers${suffix}`}>
        <DataTable
          caption={`Trackers of ${name ?? sha1}`}
          columns={COLUMNS}
          rows={rows}
          rowKey={({ place }) => String(place)}
        />
      </TallBox>
    </Card>
  );
}

const STATES: Readonly<Record<TrackerView['state'], string>> = {
  unused: 'not in use',
  asking: 'waiting for its answer',
  working: 'working',
  failed: 'failed',
};

const NOTHING = <span class="faint">–</span>;

function resultOf({ state, message, seeders, leechers, isCluster }: TrackerView): string {
  const swarm = [
    ...(seeders === null ? [] : [formatPlural(seeders, 'seeder')]),
    ...(leechers === null ? [] : [formatPlural(leechers, 'leecher')]),
  ];
  const summary = [...(isCluster ? ['your cluster'] : []), STATES[state], ...swarm].join(', ');
  return message === null ? summary : `${summary}: ${message}`;
}

const COLUMNS: readonly TableColumn<TrackerView>[] = [
  {
    key: 'url',
    title: 'Address',
    grow: true,
    cell: (tracker) => (
      <>
        <code class="name">{tracker.url}</code>
        <span class="cell-sub" title={tracker.message ?? undefined}>
          {resultOf(tracker)}
        </span>
        {tracker.lastAnnounce !== null && (
          <span class="cell-sub">
            last announce <RelativeTime at={tracker.lastAnnounce} />
          </span>
        )}
      </>
    ),
  },
  { key: 'peers', title: 'Peers', align: 'end', cell: ({ peers }) => peers ?? NOTHING },
  {
    key: 'next',
    title: 'Next announce',
    align: 'end',
    cell: ({ nextAnnounce }) => (nextAnnounce === null ? NOTHING : <TimeUntil at={nextAnnounce} />),
  },
];

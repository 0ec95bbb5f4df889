import type { ReadonlySignal } from '@preact/signals';
import type { FollowersView, FollowerView } from '../../../../src/api/peer/following-schemas.ts';
import type { PeerContentView } from '../../../../src/api/peer/peer-schemas.ts';
import { getJson } from '../../api/api-client.ts';
import { useResource } from '../../api/use-resource.ts';
import { Badge } from '../../components/badge.tsx';
import { Card } from '../../components/card.tsx';
import { DataTable, type TableColumn } from '../../components/data-table.tsx';
import { EmptyState } from '../../components/empty-state.tsx';
import { Name, RelativeTime } from '../../components/text.tsx';
import { peer } from '../live/peer-live.ts';
import { TallBox } from '../tall-box.tsx';
import { followerLook } from './following-words.ts';

/** Shows the publisher which machine has which version. */
export function FollowersCard({ content }: { content: ReadonlySignal<PeerContentView> }) {
  const { sha1, following, version } = content.value;
  const isWatched = following?.role === 'watch';
  const isPublisher = isWatched || version?.isOwn === true;
  const newest = following?.version ?? version?.number ?? null;
  // The transfer history changes every second.
  const { data } = useResource(
    isPublisher ? sha1 : undefined,
    (signal) => getJson<FollowersView>(`/api/v1/contents/${sha1}/followers`, signal),
    peer.transfer,
  );
  if (!isPublisher || !data || (!isWatched && data.followers.length === 0)) return null;
  const { followers } = data;
  const count = followers.filter((each) => each.version === newest).length;
  const note = `${count} of ${followers.length} ${count === 1 ? 'has' : 'have'} version ${newest}`;
  return (
    <Card title="Followers" note={followers.length === 0 ? undefined : note} flush>
      <TallBox label="List of followers">
        <DataTable
          caption="Machines that follow this content"
          columns={columnsOf(newest)}
          rows={followers}
          rowKey={({ id }) => id}
          empty={
            <EmptyState icon="peers" title="No machine follows it yet">
              Choose “Follow” on their pages, or run <code>swarmkeeper get --follow</code> there.
            </EmptyState>
          }
        />
      </TallBox>
    </Card>
  );
}

function columnsOf(newest: number | null): TableColumn<FollowerView>[] {
  return [
    {
      key: 'name',
      title: 'Machine',
      grow: true,
      cell: ({ name, host }) => (
        <>
          <Name value={name} />
          <span class="cell-sub">{host ?? 'address unknown'}</span>
        </>
      ),
    },
    { key: 'version', title: 'Version', align: 'end', cell: ({ version }) => version ?? '–' },
    { key: 'state', title: 'State', cell: (follower) => <State follower={follower} newest={newest} /> },
  ];
}

function State({ follower, newest }: { follower: FollowerView; newest: number | null }) {
  const { tone, icon, label } = followerLook(follower, newest);
  const { state, problem, lastSeen } = follower;
  return (
    <>
      <Badge tone={tone} icon={icon}>
        {label}
      </Badge>
      {state === 'away' ? (
        <span class="cell-sub">
          seen <RelativeTime at={lastSeen} />
        </span>
      ) : (
        problem !== null &&
        problem !== 'REPLACED' &&
        label !== 'Edited' && <span class="cell-sub">{problem.toLowerCase().replaceAll('_', ' ')}</span>
      )}
    </>
  );
}

import { computed } from '@preact/signals';
import { Badge } from '../../components/badge.tsx';
import { Card, StatTile, StatTiles } from '../../components/card.tsx';
import { Page } from '../../components/page.tsx';
import { Name, RelativeTime } from '../../components/text.tsx';
import { formatCompact, formatCount } from '../../formatting/numbers.ts';
import { cluster, connection, localTime, masterSample, ownSamples, samples } from '../../live/cluster-live.ts';
import { PeerPagesButton } from '../peer-pages.tsx';
import { AnnounceUrls } from './announce-urls.tsx';
import { commitRuleText, healthOf } from './cluster-health.ts';
import { ClusterTimeLine } from './cluster-time-line.tsx';
import { FirstSteps } from './first-steps.tsx';
import { HealthBanners } from './health-banners.tsx';
import { MembersTable } from './members-table.tsx';
import { OverloadBanners } from './overload-banners.tsx';
import { ClusterPicture } from './picture/cluster-picture.tsx';
import { RateCharts } from './rate-charts.tsx';
import { ThreadLoads } from './thread-loads.tsx';

/** Shows whether the cluster is healthy, what it is doing, and what has happened. */
export function OverviewPage() {
  return (
    <Page
      title="Overview"
      heading={<ClusterName />}
      note={<HealthBadge />}
      actions={
        <>
          <MasterNote />
          <PeerPagesButton label="Share a file" icon="share" path="/share" />
          <PeerPagesButton label="Download" icon="download" path="/contents" />
        </>
      }
    >
      <FirstSteps />
      <ClusterPicture />
      <HealthBanners />
      <OverloadBanners />
      <Numbers />
      <Card title="Instances" note={<QuorumNote />} flush>
        <MembersTable />
      </Card>
      <AnnounceUrls />
      <div class="overview-columns">
        <Card title="History" flush>
          <ClusterTimeLine />
        </Card>
        <RateCharts />
      </div>
      <ThreadLoads />
    </Page>
  );
}

const health = computed(() => healthOf(cluster.value!));
const healthState = computed(() => health.value.state);

function ClusterName() {
  return <bdi dir="auto">{cluster.value!.cluster}</bdi>;
}

function HealthBadge() {
  if (connection.value.state !== 'live') return <Badge icon="info">State unknown</Badge>;
  switch (healthState.value) {
    case 'healthy':
      return (
        <Badge tone="ok" icon="check">
          Healthy
        </Badge>
      );
    case 'degraded':
      return (
        <Badge tone="warning" icon="warning">
          Degraded
        </Badge>
      );
    case 'electing':
      return (
        <Badge tone="warning" icon="vote">
          Electing a master
        </Badge>
      );
    case 'no-quorum':
      return (
        <Badge tone="danger" icon="error">
          No majority
        </Badge>
      );
  }
}

function MasterNote() {
  const { members, master: masterId, masterSince, term } = cluster.value!;
  const master = members.find(({ id }) => id === masterId);
  return (
    <p class="master-note">
      {master === undefined ? (
        'No master'
      ) : (
        <>
          <span class="soft">Master</span> <Name value={master.name} />
          {masterSince !== null && (
            <span class="soft">
              {' '}
              for <RelativeTime at={localTime(masterSince)} elapsed />
            </span>
          )}
        </>
      )}
      <span class="faint" title="Each election of a master starts a new term">
        {' '}
        · term {formatCount(term)}
      </span>
    </p>
  );
}

function Numbers() {
  const sample = samples.value.at(-1);
  const master = masterSample.value;
  const own = ownSamples.value.at(-1);
  const { votersAlive, voters, quorum, maySpare } = health.value;
  const reserve = maySpare === 0 ? 'cannot lose another' : `can lose ${maySpare} more`;
  return (
    <StatTiles label="Cluster statistics">
      <StatTile
        label="Voting instances"
        value={`${votersAlive} / ${voters}`}
        detail={votersAlive < quorum ? `a master needs ${quorum}` : reserve}
      />
      <StatTile label="Contents" value={told(sample?.contents)} detail="with peers" />
      <StatTile
        label="Peers"
        value={told(sample?.peers)}
        detail={sample && `${formatCompact(sample.seeders)} complete · ${formatCompact(sample.leechers)} downloading`}
      />
      <StatTile
        label="Announces"
        value={told(master?.announces)}
        unit="/s"
        detail={master ? `${formatCompact(master.arrivals)}/s with changes` : 'no data from a master'}
      />
      <StatTile
        label="Forwarded"
        value={told(own?.forwarded)}
        unit="/s"
        detail={own && own.dropped > 0 ? `${formatCompact(own.dropped)}/s dropped` : 'by this instance to the master'}
      />
    </StatTiles>
  );
}

function told(value: number | undefined): string {
  return value === undefined ? '–' : formatCompact(value);
}

/** Draws a honeycomb cell for each voter, filled if it is alive. */
function QuorumNote() {
  const { voters, votersAlive } = health.value;
  return (
    <span class="quorum">
      <span class="quorum-cells">
        {Array.from({ length: voters }, (_, i) => (
          <svg
            key={i}
            aria-hidden="true"
            class={i < votersAlive ? 'quorum-alive' : 'quorum-dead'}
            width="14"
            height="14"
            viewBox="0 0 16 16"
          >
            <path d="M8 1.2 13.9 4.6v6.8L8 14.8l-5.9-3.4V4.6Z" />
          </svg>
        ))}
      </span>
      {commitRuleText(cluster.value!)}
    </span>
  );
}

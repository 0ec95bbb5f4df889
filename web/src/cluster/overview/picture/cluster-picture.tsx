// Draws the design as it runs: requests reach every instance, the master answers and replicates, and all members exchange keepalives.
// The members stand in a row if they fit, and otherwise in a column.
// No animation repeats by itself: each sample that arrives starts one, so without news all is still.

import { computed } from '@preact/signals';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { Badge, type Look } from '../../../components/badge.tsx';
import { Card } from '../../../components/card.tsx';
import { Icon } from '../../../components/icon.tsx';
import { Name } from '../../../components/text.tsx';
import { formatCompact, formatPlural } from '../../../formatting/numbers.ts';
import { cluster, connection, masterSample, ownSamples, timeline } from '../../../live/cluster-live.ts';
import { memberName } from '../member-facts.ts';
import { ConsensusSteps } from './consensus-steps.tsx';
import { lastFailover } from './failover.ts';
import { FailoverSteps } from './failover-steps.tsx';
import { PictureLegend } from './picture-legend.tsx';
import { RequestLines } from './request-lines.tsx';
import { type Scene, type SceneMember, type SceneRole, sceneOf } from './scene.ts';
import type { MemberTraffic } from './traffic.ts';
import { useTraffic } from './use-traffic.ts';

/** The least width of a member in a row, in pixels. */
const MEMBER_WIDTH = 136;

const MODES: Record<Scene['mode'], Look> = {
  live: { label: 'Live', icon: 'activity', tone: 'ok' },
  replay: { label: 'Slow motion', icon: 'clock', tone: 'warning' },
  stale: { label: 'Last known state', icon: 'pause', tone: 'neutral' },
};

const ROLES: Record<SceneRole, Look> = {
  master: { label: 'Master', icon: 'crown', tone: 'info' },
  slave: { label: 'Slave', icon: 'copy', tone: 'neutral' },
  candidate: { label: 'Candidate', icon: 'vote', tone: 'warning' },
  learner: { label: 'Learner', icon: 'join', tone: 'neutral' },
  dead: { label: 'Dead', icon: 'cross', tone: 'danger' },
};

const failover = computed(() => lastFailover(timeline.value));

export function ClusterPicture() {
  const now = ownSamples.value.at(-1)?.at ?? 0;
  const isConnected = connection.value.state === 'live';
  const scene = sceneOf({ cluster: cluster.value!, failover: failover.value, now, isConnected });
  const { label, icon, tone } = MODES[scene.mode];
  return (
    <Card
      title="Cluster"
      actions={<span class="picture-description">{scene.description}</span>}
      note={
        <Badge icon={icon} tone={tone}>
          {label}
        </Badge>
      }
      flush
    >
      <Diagram scene={scene} beat={isConnected ? now : undefined} />
      {scene.steps.length > 0 && <FailoverSteps steps={scene.steps} />}
      <PictureLegend />
    </Card>
  );
}

/** @param beat changes with each sample of the instance; undefined while none arrive */
function Diagram({ scene: { members, network, mode }, beat }: { scene: Scene; beat: number | undefined }) {
  const { ref, width } = useWidth();
  const isRow = members.length * MEMBER_WIDTH <= width;
  const masterIndex = members.findIndex(({ role }) => role === 'master');
  const hasOthers = members.length > 1;
  const hearsOthers = members.filter(({ role }) => role !== 'dead').length > 1;
  const sample = mode === 'stale' ? undefined : masterSample.value;
  // The present counters would show replies and commits during the replayed election.
  const traffic = useTraffic(beat, mode === 'replay' && masterIndex < 0);
  return (
    <div ref={ref} class={`picture picture-${mode}${hearsOthers ? '' : ' picture-alone'}`}>
      <div class={isRow ? 'picture-row' : 'picture-column'} style={{ '--members': String(members.length) }}>
        <Peers hasMaster={masterIndex >= 0} replies={sample?.replies} />
        <RequestLines members={members} traffic={traffic} sample={sample} isRow={isRow} />
        <ul class="picture-members" aria-label="Instances">
          {members.map((each, index) => {
            const isAlive = each.role !== 'dead';
            const counted = isAlive ? traffic.get(each.member.id) : undefined;
            return (
              <li key={each.member.id} class={`picture-member picture-${each.role}`}>
                <MemberCard shown={each} traffic={counted} />
                <ConsensusSteps traffic={counted} distance={masterIndex < 0 ? 0 : index - masterIndex} />
                {hasOthers && <Keepalive text={each.keepalive} beat={hearsOthers && isAlive ? beat : undefined} />}
              </li>
            );
          })}
        </ul>
        {hasOthers && <p class="picture-network">{network}</p>}
      </div>
    </div>
  );
}

/** @param replies of the master, per second */
function Peers({ hasMaster, replies }: { hasMaster: boolean; replies: number | undefined }) {
  const peers = ownSamples.value.at(-1)?.peers;
  const rate = replies === undefined ? 'request rate unknown' : `${formatPlural(Math.round(replies), 'request')}/s`;
  return (
    <p class="picture-peers">
      <Icon name="peers" size={18} />
      <span>
        <b>{peers === undefined ? 'Peers' : formatPlural(peers, 'peer')}</b> ·{' '}
        <span class="soft">{hasMaster ? rate : 'no replies'}</span>
        <small class="line soft">A peer with two contents counts twice.</small>
      </span>
    </p>
  );
}

function MemberCard({ shown, traffic }: { shown: SceneMember; traffic: MemberTraffic | undefined }) {
  const { member, role, activity } = shown;
  const { label, icon, tone } = ROLES[role];
  return (
    <div class={`picture-card tone-${tone}`}>
      <span class="picture-icon">
        <Icon name={icon} size={18} />
      </span>
      <Name value={memberName(member)} />
      <b class="picture-role">{label}</b>
      <span class="picture-activity">{activity}</span>
      <span class="picture-multicast">
        <span>
          multicast requests <b>{traffic ? formatCompact(traffic.multicastRequests.value) : '–'}</b>
        </span>{' '}
        <span>
          multicast replies <b>{traffic ? formatCompact(traffic.multicastReplies.value) : '–'}</b>
        </span>
      </span>
    </div>
  );
}

function Keepalive({ text, beat }: { text: string; beat: number | undefined }) {
  return (
    <div class="picture-keepalive">
      <span class="visually-hidden">Keepalive: </span>
      {text}
      {beat !== undefined && <span key={beat} class="picture-pulse" />}
    </div>
  );
}

function useWidth() {
  const ref = useRef<HTMLDivElement>(null);
  const [width, setWidth] = useState(0);
  useLayoutEffect(() => {
    const element = ref.current!;
    const measure = () => setWidth(element.clientWidth);
    measure();
    addEventListener('resize', measure);
    return () => removeEventListener('resize', measure);
  }, []);
  return { ref, width };
}

import type { Settings } from '../../../../src/api/schemas.ts';
import { authority } from '../../../../src/net/address.ts';
import { Card, Fact, Facts } from '../../components/card.tsx';
import { RelativeTime } from '../../components/text.tsx';
import { formatDuration } from '../../formatting/durations.ts';
import { formatPlural } from '../../formatting/numbers.ts';
import { localTime } from '../../live/cluster-live.ts';

const ENGINES = { raft: 'built in (Raft)', etcd: 'etcd' };
const TRANSPORTS = { lan: 'UDP multicast and TCP', jms: 'a JMS broker' };

export function InstanceFacts({ settings }: { settings: Settings }) {
  const { name, hosts, clientPort, memberPort, version, node, pid, startedAt } = settings;
  return (
    <Card title="This instance">
      <Facts>
        <Fact label="Name">
          <bdi dir="auto">{name}</bdi>
        </Fact>
        <Fact label="Tracker address">
          {hosts.map((host) => (
            <code key={host} class="line">
              {authority(host, clientPort)}
            </code>
          ))}
          <span class="soft">UDP and HTTP, for any BitTorrent client</span>
        </Fact>
        <Fact label="Port for other instances">{memberPort === 0 ? 'none' : `${memberPort} (TCP)`}</Fact>
        <Fact label="Started">
          <RelativeTime at={localTime(startedAt)} /> <span class="faint">as process {pid}</span>
        </Fact>
        <Fact label="Version">
          {version} <span class="faint">on Node.js {node.replace(/^v/, '')}</span>
        </Fact>
      </Facts>
    </Card>
  );
}

export function ClusterFacts({ settings }: { settings: Settings }) {
  const { cluster, group, memberGroup, engine, transport, key, expect, intervalSeconds, replaceAfterSeconds, limits } =
    settings;
  return (
    <Card title="Cluster and limits">
      <Facts>
        <Fact label="Name">
          <bdi dir="auto">{cluster}</bdi>
        </Fact>
        <Fact label="Multicast group for peers">{group === null ? 'off' : <code>{group}</code>}</Fact>
        <Fact label="Multicast group for instances">{memberGroup === null ? '–' : <code>{memberGroup}</code>}</Fact>
        <Fact label="Cluster key">{key ? 'required' : 'none: all instances run on this machine'}</Fact>
        <Fact label="Log">
          {ENGINES[engine]}, over {TRANSPORTS[transport]}
        </Fact>
        <Fact label="Initial size">{formatPlural(expect, 'instance')}</Fact>
        <Fact label="Maximum size">
          {formatPlural(limits.voters, 'voter')}, {formatPlural(limits.learners, 'learner')}{' '}
          <span class="faint">(with a copy of the data, but no vote)</span>
        </Fact>
        <Fact label="Peers announce every">
          {formatDuration(intervalSeconds * 1_000)} <span class="faint">and are removed after twice that time</span>
        </Fact>
        <Fact label="A dead voter is replaced">
          after {formatDuration(replaceAfterSeconds * 1_000)} <span class="faint">by a learner that has caught up</span>
        </Fact>
      </Facts>
    </Card>
  );
}

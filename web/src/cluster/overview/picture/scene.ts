// Decides what the picture of the cluster shows: a card for each member, where requests go, and the same in a sentence. While the steps of
// a failover are replayed, the cards have the roles of that step. A replay never hides the loss of the majority or of the connection.

import type { Cluster, Member } from '../../../../../src/api/schemas.ts';
import { formatPlural } from '../../../formatting/numbers.ts';
import { healthOf } from '../cluster-health.ts';
import { keepaliveAge, memberName } from '../member-facts.ts';
import { byName } from '../member-order.ts';
import { type FailoverStep, stepsDue } from './failover.ts';

export type SceneRole = Member['role'] | 'dead';

export interface SceneMember {
  readonly member: Member;
  readonly role: SceneRole;
  /** Its lag, or what it does. */
  readonly activity: string;
  readonly keepalive: string;
}

export interface Scene {
  readonly mode: 'live' | 'replay' | 'stale';
  /** By name, so that no card moves when roles change. */
  readonly members: readonly SceneMember[];
  readonly steps: readonly FailoverStep[];
  /** How the keepalives travel. */
  readonly network: string;
  readonly description: string;
}

export interface SceneFacts {
  readonly cluster: Cluster;
  readonly failover: readonly FailoverStep[];
  /** Unix time in milliseconds, by the instance's clock. */
  readonly now: number;
  readonly isConnected: boolean;
}

/** After this time, only the history tells of a failover. */
const FAILOVER_SHOWN_MS = 15 * 60_000;

const NETWORKS: Readonly<Record<string, string>> = {
  multicast: 'by UDP multicast',
  unicast: 'by unicast',
  broker: 'through the JMS broker',
  etcd: 'through etcd',
};

export function sceneOf({ cluster, failover, now, isConnected }: SceneFacts): Scene {
  const mayReplay = isConnected && healthOf(cluster).state !== 'no-quorum';
  const steps = mayReplay ? stepsDue(failover, now) : failover;
  const replayed = steps.length < failover.length ? steps.at(-1) : undefined;
  const joinsLater = failover.slice(steps.length).find(({ stage }) => stage === 'joined');
  const present = cluster.members.filter(({ id }) => id !== joinsLater?.member.id);
  const members = byName(present).map((member) => {
    const role = roleOf(member, replayed);
    const isCopying = role === 'learner' && replayed?.member.id === member.id;
    return {
      member,
      role,
      activity: isCopying ? 'catching up' : activityOf(member, role, cluster),
      keepalive: member.id === cluster.self ? 'this instance' : keepaliveAge(member),
    };
  });
  return {
    mode: isConnected ? (replayed ? 'replay' : 'live') : 'stale',
    members,
    steps: steps.some(({ at }) => now - at < FAILOVER_SHOWN_MS) ? steps : [],
    network: networkOf(cluster),
    description: describe(cluster, members),
  };
}

function roleOf({ id, alive, role }: Member, replayed: FailoverStep | undefined): SceneRole {
  if (!alive) return 'dead';
  const isSubject = replayed?.member.id === id;
  if (replayed?.stage === 'joined' && isSubject) return 'learner';
  if (replayed?.stage === 'election' && isSubject) return 'candidate';
  const isMasterless = replayed?.stage === 'lost' || replayed?.stage === 'election';
  return isMasterless && role !== 'learner' ? 'slave' : role;
}

function activityOf({ lag, problems, isLeftOut }: Member, role: SceneRole, { master }: Cluster): string {
  if (role === 'dead') return 'does not respond';
  if (problems.length > 0) return 'reports a problem';
  if (role === 'master') return 'answers the peers';
  if (isLeftOut) return 'is left out';
  if (role === 'candidate') return 'asks for votes';
  if (master === null) return 'has no master';
  if (lag > 0) return `${formatPlural(lag, 'change')} behind`;
  return role === 'learner' ? 'no lag, no vote' : 'no lag';
}

function networkOf({ members }: Cluster): string {
  const kinds = new Set(members.flatMap(({ connection }) => connection ?? []));
  if (kinds.size === 0) return 'No keepalives arrive';
  const ways = [...kinds].sort().map((kind) => NETWORKS[kind] ?? `by ${kind}`);
  return `Keepalives ${ways.join(' and ')}`;
}

function describe(cluster: Cluster, members: readonly SceneMember[]): string {
  const { voters, votersAlive, quorum } = healthOf(cluster);
  if (cluster.awaited > 0) return `The cluster waits for ${formatPlural(cluster.awaited, 'more instance')}.`;
  if (voters === 0) return 'This instance has not joined a cluster yet.';
  if (votersAlive < quorum) return `A master needs ${quorum} of the ${voters} voting instances. Peers get no replies.`;
  const master = members.find(({ role }) => role === 'master');
  if (master === undefined) return 'The slaves elect a master. Requests wait meanwhile.';
  const slaves = members.filter(({ role }) => role === 'slave').length;
  const copies =
    slaves === 0 ? 'It has no slave' : `${formatPlural(slaves, 'slave keeps', 'slaves keep')} a copy of its data`;
  return `${memberName(master.member)} is the master. ${copies}.`;
}

import type { TimelineEvent, TimelineKind } from '../../../../../src/api/event-schemas.ts';
import type { Cluster, Member } from '../../../../../src/api/schemas.ts';

export function member(id: string, told: Partial<Member> = {}): Member {
  return {
    id,
    name: id,
    address: '127.0.0.1',
    clientPort: 6969,
    memberPort: 0,
    launch: null,
    role: 'slave',
    voter: true,
    alive: true,
    lastKeepaliveMs: 10,
    appliedIndex: 100,
    lag: 0,
    stateHash: 'aa',
    problems: [],
    supportedLevel: 2,
    connection: 'multicast',
    roundTripMs: 0.2,
    ...told,
  };
}

export function clusterOf(members: Member[], told: Partial<Cluster> = {}): Cluster {
  return {
    cluster: 'test',
    term: 3,
    master: 'a',
    masterSince: 0,
    self: 'a',
    commitIndex: 100,
    earlierCluster: null,
    otherCluster: null,
    featureLevel: 2,
    joinCommand: 'swarmkeeper tracker --name new',
    announceUrls: [],
    quorum: Math.floor(members.filter(({ voter }) => voter).length / 2) + 1,
    commit: 'majority',
    tooOld: [],
    awaited: 0,
    members,
    ...told,
  };
}

/**
 * Turns a text such as `master a, died a` into events that are a millisecond apart, newest first.
 * Events about `a` have the term 1, and all others the term 2.
 */
export function timelineOf(story: string): TimelineEvent[] {
  const events = story.split(', ').map((text, at) => {
    const [kind, name] = text.split(' ');
    return { id: at + 1, at, kind: kind as TimelineKind, member: { id: name, name }, term: name === 'a' ? 1 : 2, text };
  });
  return events.toReversed();
}

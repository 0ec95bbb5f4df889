// Turns two surveys of the members into what the picture moves: only a counter that has grown between them.

import type { MemberActivity } from '../../../../../src/api/schemas.ts';

export type CounterName = Exclude<keyof MemberActivity, 'id'>;

export interface Counter {
  readonly value: number;
  readonly hasGrown: boolean;
}

export type MemberTraffic = Readonly<Record<CounterName, Counter>>;

/** By member ID. A member that has not reported is missing. */
export type Traffic = ReadonlyMap<string, MemberTraffic>;

export const NO_TRAFFIC: Traffic = new Map();

export function nextTraffic(last: Traffic, members: readonly MemberActivity[]): Traffic {
  return new Map(members.map((member) => [member.id, trafficOf(member, last.get(member.id))]));
}

function trafficOf(member: MemberActivity, last: MemberTraffic | undefined): MemberTraffic {
  const counter = (name: CounterName): Counter => ({
    value: member[name],
    hasGrown: last !== undefined && member[name] > last[name].value,
  });
  return {
    multicastRequests: counter('multicastRequests'),
    multicastReplies: counter('multicastReplies'),
    prepareIndex: counter('prepareIndex'),
    readyIndex: counter('readyIndex'),
    commitIndex: counter('commitIndex'),
  };
}

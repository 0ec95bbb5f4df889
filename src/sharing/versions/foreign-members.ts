// The members of a key's swarm that speak another protocol. They exchange nothing, so the user must be told.

import type { Clock } from '../../runtime/clock.ts';
import { RecentMap } from '../../runtime/recent-map.ts';
import type { ForeignState } from '../machines/members/member-messages.ts';
import { MAX_LISTED_MACHINES } from './machine-list.ts';

/** A member without a route tries again about every minute. */
const FORGOTTEN_MS = 300_000;

/** None of these fields is authenticated. */
export interface ForeignMember extends ForeignState {
  readonly host: string;
}

export class ForeignMembers {
  readonly #clock: Clock;
  readonly #byHost = new RecentMap<string, { member: ForeignMember; seenAtMs: number }>(MAX_LISTED_MACHINES);

  constructor(clock: Clock) {
    this.#clock = clock;
  }

  get all(): ForeignMember[] {
    const recent = this.#byHost.values().filter(({ seenAtMs }) => this.#clock.now() - seenAtMs < FORGOTTEN_MS);
    return Array.from(recent, ({ member }) => member);
  }

  add(member: ForeignMember): void {
    this.#byHost.set(member.host, { member, seenAtMs: this.#clock.now() });
  }

  /** Call this when a member at this address speaks our protocol. */
  forget(host: string): void {
    this.#byHost.delete(host);
  }
}

import type { ClusterId, MemberId } from './identity.ts';
import { type Membership, membershipOf } from './membership.ts';

/** The founding record of a cluster. All `members` have endorsed it on disk before the cluster is formed. */
export interface GenesisRecord {
  readonly cluster: ClusterId;
  readonly proposer: MemberId;
  /** Increases with every record of the same proposer. */
  readonly attempt: number;
  /** The founders, sorted. There are as many as expected. */
  readonly members: readonly MemberId[];
}

/**
 * The membership with which the founders start their cores (`emptyDisk`). An even number of voters tolerates no more failures
 * than one fewer. So if the number is even, the last founder starts as a learner.
 */
export function genesisMembership({ members }: GenesisRecord): Membership {
  const voters = members.length - 1 + (members.length % 2);
  return membershipOf(members.slice(0, voters), members.slice(voters));
}

/** State that must survive a crash. A new identity starts with `NO_GENESIS`. */
export interface GenesisStored {
  /** The number of the last record that this member proposed. */
  readonly attempt: number;
  /** The only record that this member endorses. */
  readonly endorsed: GenesisRecord | null;
  /** Whether `endorsed` has become a cluster. Never reset. */
  readonly formed: boolean;
}

export const NO_GENESIS: GenesisStored = { attempt: 0, endorsed: null, formed: false };

/**
 * | message   | from -> to             | purpose                                              |
 * |-----------|------------------------|------------------------------------------------------|
 * | `propose` | proposer -> members    | asks for an endorsement of this record               |
 * | `endorse` | member -> proposer     | this is the only record that I endorse, on my disk   |
 * | `decline` | member -> proposer     | I endorse another one                                |
 * | `release` | proposer -> member     | the record was dropped and will never be formed      |
 * | `formed`  | formed member -> asker | the record has become a cluster                      |
 */
export type GenesisMessage = { readonly from: MemberId; readonly to: MemberId; readonly record: GenesisRecord } & {
  readonly type: 'propose' | 'endorse' | 'decline' | 'release' | 'formed';
};

export type GenesisEvent =
  | { readonly type: 'tick' }
  | { readonly type: 'message'; readonly message: GenesisMessage }
  | { readonly type: 'persisted' }
  /** Discovery found an instance with this cluster name that belongs to no cluster yet. */
  | { readonly type: 'unformed'; readonly member: MemberId }
  /** Discovery found a member of an existing cluster with this name. */
  | { readonly type: 'cluster'; readonly cluster: ClusterId };

export type GenesisEffect =
  | { readonly type: 'send'; readonly message: GenesisMessage }
  /** Reply with `persisted`. There is at most one at a time. */
  | { readonly type: 'persist'; readonly stored: GenesisStored }
  /** Start the core with this membership. Keep passing genesis messages, since others may not know of the cluster yet. */
  | { readonly type: 'formed'; readonly record: GenesisRecord }
  /** Start the core without a membership, to join this cluster. */
  | { readonly type: 'join'; readonly cluster: ClusterId }
  /** The proposer of the endorsed record is gone. Delete the data and start again with a new identity. */
  | { readonly type: 'renew' };

export interface GenesisOptions {
  readonly self: MemberId;
  readonly stored: GenesisStored;
  /** The number of founders. */
  readonly expect: number;
  /** False if this member only endorses the records of others. Default: true. */
  readonly mayPropose?: boolean;
  /** Monotonic, ms. */
  readonly now: number;
  /** Returns a new UUID for every attempt. */
  readonly newCluster: () => ClusterId;
}

/** First listen this long for an existing cluster. */
const LISTEN_MS = 300;
/** An instance leaves the founding to each lower ID in sight for this long. They may expect more, or may never propose. */
const YIELD_MS = 1_500;
/** An instance that was not seen for this long no longer counts. */
const SIGHT_MS = 1_000;
const ASK_MS = 100;
/** A proposer drops a record that not everybody has endorsed within this time. */
const ATTEMPT_MS = 2_000;
/** An endorser gives up on a proposer that was silent for this long. */
const GIVE_UP_MS = 15_000;
/** Limit for known instances without a cluster; more than any genesis needs. */
const MOST_SIGHTED = 64;

/**
 * Founds a cluster, without I/O: N instances with empty disks endorse one record.
 *
 * The visible instance with the lowest ID proposes, or the next one if it does not. A member endorses one record at a time, and stores that before it replies.
 * Only the proposer forms the cluster, and only when all N have endorsed the record. Only the proposer may drop the record. It
 * stores that before it tells anyone, and never forms the cluster then. So among fewer than 2 N instances, two records cannot
 * both succeed.
 *
 * If the proposer never returns, an endorser would wait forever. So it takes a new identity, and the old one in the record
 * is never used again. If most members leave a cluster in this way, it never commits anything.
 *
 * From 2 N instances, two clusters can form. They never merge, because members drop the messages of other clusters.
 */
export class Genesis {
  private readonly options: GenesisOptions;
  private stored: GenesisStored;
  private now: number;
  /** This instance founds nothing before then. */
  private listenUntil: number;
  private readonly sightedAt = new Map<MemberId, number>();
  /** Members that endorsed this member's record, in this run. */
  private readonly endorsers = new Set<MemberId>();
  /** Since when another instance in sight should propose; null if this one should. */
  private yieldsSince: number | null = null;
  private attemptEndsAt = 0;
  private askAt: number;
  private proposerHeardAt: number;
  /** Called when the current persist is durable. Until then all messages are dropped, since everybody repeats them. */
  private afterPersist: (() => void) | null = null;
  private over = false;
  private effects: GenesisEffect[] = [];

  constructor(options: GenesisOptions) {
    this.options = options;
    this.stored = options.stored;
    this.now = options.now;
    this.listenUntil = options.now + LISTEN_MS;
    this.askAt = options.now;
    this.proposerHeardAt = options.now;
    this.attemptEndsAt = options.now + ATTEMPT_MS;
    if (this.proposes) this.endorsers.add(options.self);
  }

  step(event: GenesisEvent, now: number): GenesisEffect[] {
    this.now = Math.max(this.now, now);
    if (event.type === 'persisted') {
      const then = this.afterPersist;
      this.afterPersist = null;
      then?.();
    } else if (this.afterPersist === null) this.take(event);
    const { effects } = this;
    this.effects = [];
    return effects;
  }

  private take(event: Exclude<GenesisEvent, { type: 'persisted' }>): void {
    if (event.type === 'message') this.receive(event.message);
    else if (this.over || this.stored.formed) return;
    else if (event.type === 'tick') this.tick();
    else if (event.type === 'cluster') this.clusterSighted(event.cluster);
    else if (this.sightedAt.size < MOST_SIGHTED || this.sightedAt.has(event.member)) {
      // The other instance may have begun to found a cluster alone just before they met. It says so once that is on its disk.
      if (this.options.expect === 1 && !this.sightedAt.has(event.member)) this.listenUntil = this.now + LISTEN_MS;
      this.sightedAt.set(event.member, this.now);
    }
  }

  private get proposes(): boolean {
    return this.stored.endorsed?.proposer === this.options.self;
  }

  private tick(): void {
    const { endorsed } = this.stored;
    if (endorsed === null) this.propose();
    else if (this.proposes) this.collect(endorsed);
    else if (this.now > this.proposerHeardAt + GIVE_UP_MS) {
      this.over = true;
      this.effects.push({ type: 'renew' });
    } else if (this.now >= this.askAt) {
      // The record may have been formed or dropped, and the message was lost.
      this.askAt = this.now + ASK_MS;
      this.send('endorse', endorsed.proposer, endorsed);
    }
  }

  private propose(): void {
    const { self, expect, mayPropose = true, newCluster } = this.options;
    if (!mayPropose) return;
    for (const [id, at] of this.sightedAt) if (this.now > at + SIGHT_MS) this.sightedAt.delete(id);
    const inSight = [self, ...this.sightedAt.keys()].sort();
    if (this.now < this.listenUntil || inSight.length < expect) {
      this.yieldsSince = null;
      return;
    }
    const lowerIds = inSight.indexOf(self);
    if (lowerIds === 0) this.yieldsSince = null;
    else {
      this.yieldsSince ??= this.now;
      if (this.now < this.yieldsSince + lowerIds * YIELD_MS) return;
    }
    const attempt = this.stored.attempt + 1;
    const others = inSight.filter((id) => id !== self);
    const members = [self, ...others].slice(0, expect).sort();
    const record = { cluster: newCluster(), proposer: self, attempt, members };
    this.persist({ attempt, endorsed: record, formed: false }, () => {
      this.endorsers.clear();
      this.endorsers.add(self);
      this.attemptEndsAt = this.now + ATTEMPT_MS;
      this.askAt = this.now;
      this.collect(record);
    });
  }

  private collect(record: GenesisRecord): void {
    if (record.members.every((id) => this.endorsers.has(id))) this.form(record);
    else if (this.now > this.attemptEndsAt) this.drop(record);
    else if (this.now >= this.askAt) {
      this.askAt = this.now + ASK_MS;
      for (const id of record.members) if (!this.endorsers.has(id)) this.send('propose', id, record);
    }
  }

  private form(record: GenesisRecord): void {
    this.persist({ ...this.stored, formed: true }, () => {
      for (const id of record.members) if (id !== this.options.self) this.send('formed', id, record);
      this.effects.push({ type: 'formed', record });
    });
  }

  /** Drops this member's own record. It is stored first, so that no later run forms the cluster. */
  private drop(record: GenesisRecord): void {
    this.persist({ ...this.stored, endorsed: null }, () => {
      for (const id of record.members) if (id !== this.options.self) this.send('release', id, record);
    });
  }

  private clusterSighted(cluster: ClusterId): void {
    const { endorsed } = this.stored;
    if (endorsed?.cluster === cluster) this.form(endorsed);
    else if (endorsed === null) {
      this.over = true;
      this.effects.push({ type: 'join', cluster });
    } else if (this.proposes) this.drop(endorsed);
  }

  private receive({ type, from, to, record }: GenesisMessage): void {
    const { self } = this.options;
    const { endorsed, formed } = this.stored;
    if (to !== self) return;
    const same = endorsed !== null && endorsed.proposer === record.proposer && endorsed.attempt === record.attempt;
    if (formed || this.over) {
      if (formed && same && type !== 'formed') this.send('formed', from, record);
      // The member joined another cluster and dropped its record. An endorser that missed the release still waits for it.
      else if (!formed && type === 'endorse' && record.proposer === self) this.send('release', from, record);
      return;
    }
    if (from === endorsed?.proposer) this.proposerHeardAt = this.now;
    switch (type) {
      case 'propose': {
        const newer = endorsed === null || (endorsed.proposer === record.proposer && endorsed.attempt < record.attempt);
        if (from !== record.proposer || !record.members.includes(self)) return;
        if (same) this.send('endorse', from, record);
        else if (!newer) this.send('decline', from, record);
        else {
          this.persist({ ...this.stored, endorsed: record }, () => {
            this.proposerHeardAt = this.now;
            this.send('endorse', from, record);
          });
        }
        return;
      }
      case 'endorse':
        if (record.proposer !== self) return;
        if (same) this.endorsers.add(from);
        else this.send('release', from, record);
        return;
      case 'decline':
        if (same && this.proposes) this.drop(record);
        return;
      case 'release':
        if (endorsed !== null && from === endorsed.proposer && endorsed.attempt <= record.attempt) {
          this.persist({ ...this.stored, endorsed: null }, () => {});
        }
        return;
      case 'formed':
        if (same) this.form(record);
        return;
    }
  }

  private persist(stored: GenesisStored, then: () => void): void {
    this.stored = stored;
    this.yieldsSince = null;
    this.afterPersist = then;
    this.effects.push({ type: 'persist', stored });
  }

  private send(type: GenesisMessage['type'], to: MemberId, record: GenesisRecord): void {
    this.effects.push({ type: 'send', message: { type, from: this.options.self, to, record } });
  }
}

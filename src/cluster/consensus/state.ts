import type { Limits, Timing } from './config.ts';
import type { Durability } from './durability.ts';
import type { Effect, HardState, Role } from './effects.ts';
import type { ClusterId, Incarnation, MemberId } from './identity.ts';
import type { RaftLog } from './log.ts';
import type { MembershipHistory } from './membership.ts';
import { isVoter } from './membership.ts';
import type { Message, Outgoing } from './messages.ts';

/** Lets a concern change the role. The core informs the other concerns. */
export interface Roles {
  /** Enter `term`, or stay in it. `master` is null if unknown. */
  becomeSlave(term: number, master: MemberId | null): void;
  /** A quorum voted for this member in the current term. */
  becomeMaster(): void;
}

/** Shared by all concerns: the Raft state of one member, and the output of effects. */
export class State {
  readonly cluster: ClusterId;
  readonly self: Incarnation;
  /** Adapted to the distance between the members by `Pace`. */
  timing: Timing;
  readonly limits: Limits;
  /** As the master, this member takes no proposals and answers no clients until the cluster has this feature level. */
  readonly leastLevel: number;
  /** Uniform in [0, 1), from the host. */
  readonly random: () => number;
  readonly log: RaftLog;
  readonly membership: MembershipHistory;
  readonly durability: Durability;

  /** Monotonic time of the current event, ms. Never decreases. */
  now: number;
  /** When this run started. */
  readonly startedAt: number;
  /** The end of the last stall of this member, or the start of its run. */
  awakeSince: number;

  /** The latest known term. Never decreases. It may be newer than on disk, but no message is sent before the disk has it. */
  term: number;
  /** The candidate that got this member's vote in `term`. */
  vote: MemberId | null;
  role: Role = 'slave';
  /** The master of `term`, once known. A term never has a second one. */
  master: MemberId | null = null;
  /** When any master was last heard. The start of the run counts too. */
  masterHeardAt: number;
  /** Until then this member elects no other master, because the lease depends on that. Set by `Pace`. Never decreases. */
  promisedUntil = 0;
  /** How much longer the last promise was than `electionMinMs` requires, on the master's clock, ms. Negative if it was shorter. */
  creditMs = 0;
  /** No promise is longer. The next write of the hard state stores it, if it exceeds the configured `electionMinMs`. */
  promiseLimitMs: number;
  private readonly shortestPromiseMs: number;
  /** Another member has been the master in this run, more recently than this one. */
  hasFollowed = false;
  /** The master's process is proven dead (see the folder fault-tolerance), so its lease is over. */
  masterDied = false;

  /** Entries up to here are committed and durable on a quorum. commit <= last. Never decreases. */
  commit: number;
  /** Entries up to here were passed to the state machine, or are in a snapshot that is being installed. applied <= commit. */
  applied: number;

  /** Members found by discovery, since the membership in the log may be outdated. At most as many as a cluster can have. */
  contacts: readonly MemberId[] = [];

  /** The highest feature level that the program of each connected instance supports, including this one. */
  levels: ReadonlyMap<MemberId, number> = new Map();

  private effects: Effect[] = [];

  constructor(init: {
    cluster: ClusterId;
    self: Incarnation;
    timing: Timing;
    limits: Limits;
    leastLevel: number;
    random: () => number;
    log: RaftLog;
    membership: MembershipHistory;
    durability: Durability;
    now: number;
    term: number;
    vote: MemberId | null;
    promiseMs: number;
    applied: number;
  }) {
    this.cluster = init.cluster;
    this.self = init.self;
    this.timing = init.timing;
    this.limits = init.limits;
    this.leastLevel = init.leastLevel;
    this.random = init.random;
    this.log = init.log;
    this.membership = init.membership;
    this.durability = init.durability;
    this.now = init.now;
    this.startedAt = init.now;
    this.awakeSince = init.now;
    this.masterHeardAt = init.now;
    this.shortestPromiseMs = init.timing.electionMinMs;
    this.promiseLimitMs = Math.max(init.promiseMs, init.timing.electionMinMs);
    this.term = init.term;
    this.vote = init.vote;
    this.commit = init.applied;
    this.applied = init.applied;
  }

  /** The feature level that a majority has stored. */
  get level(): number {
    return this.membership.at(this.commit).level;
  }

  get isVoter(): boolean {
    return isVoter(this.membership.current, this.self.member);
  }

  /** The role of a member that is neither master nor candidate: it follows from the membership. */
  get restingRole(): Role {
    return this.isVoter ? 'slave' : 'learner';
  }

  /** All other members that are known from the log or by discovery. */
  get acquaintances(): ReadonlySet<MemberId> {
    const { voters, learners } = this.membership.current;
    const known = new Set([...voters, ...learners, ...this.contacts]);
    known.delete(this.self.member);
    return known;
  }

  /** Sets the time of the current event. */
  advanceTo(now: number): void {
    if (now - this.now > this.timing.electionMinMs) this.awakeSince = now;
    this.now = Math.max(this.now, now);
  }

  emit(effect: Effect): void {
    this.effects.push(effect);
  }

  takeEffects(): Effect[] {
    const effects = this.effects;
    this.effects = [];
    return effects;
  }

  /** Sends immediately. Only for messages that promise nothing, or nothing that is not durable yet. */
  send(to: MemberId, message: Outgoing): void {
    this.emit({ type: 'send', message: this.addressed(to, message) });
  }

  /** Sends once the current term and vote are durable (rule 1). */
  sendDurably(to: MemberId, message: Outgoing): void {
    const addressed = this.addressed(to, message);
    if (!this.durability.holdUntilHardState(addressed)) this.emit({ type: 'send', message: addressed });
  }

  /** Sets a new term, or a vote in the current term. The next persist stores them. */
  setHardState(term: number, vote: MemberId | null): void {
    this.term = term;
    this.vote = vote;
    this.durability.hardStateChanged();
  }

  get hardState(): HardState {
    const { term, vote, promiseLimitMs: promiseMs } = this;
    return promiseMs > this.shortestPromiseMs ? { term, vote, promiseMs } : { term, vote };
  }

  /** Random number in [min, max). */
  draw(min: number, max: number): number {
    return min + (max - min) * this.random();
  }

  /** Completes the message in place. */
  private addressed(to: MemberId, message: Outgoing): Message {
    const { member, boot, nonce } = this.self;
    return Object.assign(message, { cluster: this.cluster, from: member, to, boot, nonce }) as Message;
  }
}

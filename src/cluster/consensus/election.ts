import type { Debt } from './debt.ts';
import type { Fitness } from './fitness.ts';
import type { MemberId } from './identity.ts';
import type { Envelope, PreVote, PreVoteReply, TimeoutNow, Vote, VoteReply } from './messages.ts';
import type { Pace } from './pace.ts';
import { majority } from './quorum.ts';
import type { Roles, State } from './state.ts';

/**
 * The Master Election System: elects a new master (Raft §5.2, §5.4.1, thesis §9.6).
 *
 * A voter that no longer hears its master first asks whether it would be elected (pre-vote). That changes nothing anywhere, so
 * an isolated member cannot disturb the others when it returns (rule 9). If a quorum agrees, it enters a new term and votes for
 * itself. Once that is on disk, it asks for votes.
 *
 * A silent master may only be stalled. So a voter waits `graceMs` longer before it campaigns or grants a pre-vote, unless it learns
 * that the master is dead or has stepped down. The candidate that got its vote has the same grace, since it may have won.
 *
 * A candidate, or a member that has just voted for one, grants no pre-vote. Otherwise two survivors on a busy machine
 * would keep interrupting each other's elections. After a proven death, the new master answers about three round trips
 * and three syncs later.
 */
export class Election {
  protected readonly state: State;
  private readonly fitness: Fitness;
  private readonly debt: Debt;
  private readonly pace: Pace;
  private readonly roles: Roles;
  /** `asking`: waiting for pre-votes. `standing`: it has started a term and is waiting for votes. */
  private phase: 'idle' | 'asking' | 'standing' = 'idle';
  /** Replies to the current request, from voters only. */
  private readonly answers = new Map<MemberId, boolean>();
  /** When to campaign, unless a master is heard first. */
  private campaignAt: number;
  /**
   * How long this member waits for a silent master. Random for every role and term, so that two members rarely campaign at the
   * same time.
   */
  private patienceMs: number;
  /** Number of candidacies in a row without enough replies. Disks may be slow, so each one waits longer. */
  private unanswered = 0;
  /** When it last started a term. */
  private stoodAt = 0;
  /** It has voted for another member and not heard it as the master yet. */
  private backing = false;
  /** A new term or vote is not on disk yet. Waiting times start when it is. */
  private saving = false;
  private masterDiedAt = 0;
  /** The master and term to which `state.masterDied` refers. */
  private deadMaster: MemberId | null = null;
  private deadTerm = 0;
  /** The last master, which stopped responding. It will probably not vote. */
  private lostMaster: MemberId | null = null;
  /** The latest term that began with a handover, as far as this member was asked for its vote. */
  private orderedTerm = 0;
  /** The master or candidate whose silence may be a stall; null if there is none. While it is set, `campaignAt` includes the grace. */
  private awaited: MemberId | null = null;
  private graceEndsAt = 0;

  constructor(state: State, fitness: Fitness, debt: Debt, pace: Pace, roles: Roles) {
    this.state = state;
    this.fitness = fitness;
    this.debt = debt;
    this.pace = pace;
    this.roles = roles;
    this.patienceMs = this.drawPatience();
    // The only voter can start immediately: there is no other master, and an earlier run cannot have promised anything.
    const alone = state.isVoter && state.membership.counted().length === 1;
    this.campaignAt = alone ? state.now : state.now + this.patienceMs;
  }

  /** Whether the current term began with a handover. */
  get byOrder(): boolean {
    return this.orderedTerm === this.state.term;
  }

  /** When a member that is not the master needs its next tick. */
  get dueAt(): number {
    return this.state.isVoter ? this.campaignAt : Number.POSITIVE_INFINITY;
  }

  tick(): void {
    const { state } = this;
    if (state.role === 'master' || !state.isVoter || state.now < this.campaignAt) return;
    // A new term would have to wait for the one that the disk is writing.
    if (!state.durability.hardStateDurable || !this.isFit) return;
    this.campaign();
  }

  /** The role or term changed, so the current request is obsolete. A former master waits like everyone else. */
  stop(wasMaster: boolean): void {
    this.endGrace();
    this.phase = 'idle';
    this.backing = false;
    this.answers.clear();
    this.patienceMs = this.drawPatience();
    if (wasMaster) this.campaignAt = this.state.now + this.patienceMs;
  }

  /** The times have changed. */
  retimed(): void {
    this.patienceMs = this.drawPatience();
  }

  /** A message of the current term's master arrived. */
  masterHeard(): void {
    const { state } = this;
    this.pace.promise();
    state.masterHeardAt = state.now;
    state.hasFollowed = true;
    this.unanswered = 0;
    this.backing = false;
    this.waitFor(state.master, this.pace.isSteady ? this.steadyPatienceMs : this.patienceMs);
    // The master still sends messages long after its death was reported. So the report was wrong, and the promise holds again.
    if (state.masterDied && state.now > this.masterDiedAt + state.timing.electionMinMs) state.masterDied = false;
  }

  /** The master's process is proven dead. Voters campaign one after the other, so that the first one wins. */
  masterDied(): void {
    const { state } = this;
    state.masterDied = true;
    this.masterDiedAt = state.now;
    this.deadMaster = state.master;
    this.deadTerm = state.term;
    const { rank } = this;
    if (rank < 0) return;
    this.campaignAt = Math.min(this.campaignAt, state.now + rank * state.timing.staggerMs);
    this.tick();
  }

  /** This member is dead, or neither master nor candidate any more. If it was awaited, the grace is over. */
  gone(member: MemberId): void {
    if (member === this.awaited) this.endGrace();
  }

  /** Starts the wait for a sign of life of the master, or of a candidate that got this member's vote. */
  private waitFor(member: MemberId | null, patienceMs: number): void {
    const { now, timing } = this.state;
    this.campaignAt = now + patienceMs + this.graceMs;
    if (this.graceMs === 0) return;
    this.awaited = member;
    this.graceEndsAt = now + timing.electionMinMs + this.graceMs;
  }

  private endGrace(): void {
    if (this.awaited === null) return;
    this.awaited = null;
    // Start a new random wait at the latest, so that the voters do not all campaign at this moment.
    const { now, timing } = this.state;
    this.campaignAt = Math.max(this.campaignAt - this.graceMs, now + this.patienceMs - timing.electionMinMs);
  }

  /** The place of this member among the voters without the master, from 0; -1 if it is no voter. */
  private get rank(): number {
    const { membership, master, self } = this.state;
    return membership
      .counted()
      .filter((id) => id !== master)
      .indexOf(self.member);
  }

  /** Punctual voters need no random wait: they campaign one after the other, and the first leaves time for all promises to end. */
  private get steadyPatienceMs(): number {
    const { steadyElectionMs, staggerMs } = this.state.timing;
    return steadyElectionMs + (this.rank + 1) * staggerMs;
  }

  private get graceMs(): number {
    return this.state.timing.graceMs;
  }

  private get inGrace(): boolean {
    return this.awaited !== null && this.state.now < this.graceEndsAt;
  }

  /** Whether this is a late message of the dead master, which must not count as a sign of life. */
  isFromTheDead({ from, term }: Envelope): boolean {
    return this.diedLately && from === this.deadMaster && term <= this.deadTerm;
  }

  /** Whether the master died recently. Later its machine may be back, and its vote may be needed. */
  private get diedLately(): boolean {
    const { state } = this;
    return state.masterDied && state.now <= this.masterDiedAt + state.timing.electionMinMs;
  }

  /** Whether a vote now would break the promise on which the master's lease depends. */
  protected promised(): boolean {
    const { state } = this;
    if (state.role === 'master') return true;
    return !state.masterDied && state.now < state.promisedUntil;
  }

  /** Whether its own candidacy, or one that got its vote, can still succeed. */
  private get supporting(): boolean {
    return (this.phase === 'standing' || this.backing) && (this.saving || this.state.now < this.campaignAt);
  }

  /** Rule 2: a log is up to date if its last term is higher, or if the terms are equal and it is at least as long. */
  protected isUpToDate(lastTerm: number, lastIndex: number): boolean {
    const { log } = this.state;
    return lastTerm > log.lastTerm || (lastTerm === log.lastTerm && lastIndex >= log.last);
  }

  /** Whether this member could be the master. */
  private get isFit(): boolean {
    const { last, lastTerm } = this.state.log;
    return this.fitness.mayCampaign && this.debt.paidBy(lastTerm, last) && !this.isOutgrown;
  }

  /**
   * Whether the log is an old copy from before the cluster grew. It names no other voter, so this member would elect itself, although
   * there is another master.
   */
  protected get isOutgrown(): boolean {
    const { hasFollowed, membership } = this.state;
    return hasFollowed && membership.counted().length === 1;
  }

  protected campaign(): void {
    this.awaited = null;
    if (this.promised()) {
      this.campaignAt = Math.max(this.state.masterHeardAt + this.patienceMs, this.state.promisedUntil);
      return;
    }
    // Between distant sites, the first attempt saves the round trip of the pre-vote: everybody will hear that the master is dead.
    const { role, timing } = this.state;
    if (this.diedLately && role !== 'candidate' && timing.staggerMs >= FAR_STAGGER_MS) this.stand(false);
    else this.ask();
  }

  private ask(): void {
    const { state } = this;
    this.begin('asking');
    this.campaignAt = this.retryAt();
    state.role = 'candidate';
    if (state.master !== null) this.lostMaster = state.master;
    state.master = null;
    for (const id of this.others()) {
      state.send(id, { type: 'pre-vote', term: state.term, lastIndex: state.log.last, lastTerm: state.log.lastTerm });
    }
    this.count(state.self.member, true);
  }

  /** Starts a new term and votes for itself. When both are durable, its vote counts and it asks for others (rule 1). */
  protected stand(transfer: boolean): void {
    const { state } = this;
    this.begin('standing');
    this.saving = true;
    this.stoodAt = state.now;
    state.role = 'candidate';
    state.master = null;
    state.setHardState(state.term + 1, state.self.member);
    if (transfer) this.orderedTerm = state.term;
    for (const id of this.others()) {
      const { last: lastIndex, lastTerm } = state.log;
      state.sendDurably(id, { type: 'vote', term: state.term, lastIndex, lastTerm, transfer });
    }
  }

  /**
   * A persist is durable, perhaps with a vote for itself or another member. Only now do others learn of it, so their time to
   * reply starts here. It grows with each failed attempt; otherwise slow disks would never elect a master.
   */
  persisted(): void {
    const { state } = this;
    if (!this.saving || !state.durability.hardStateDurable) return;
    this.saving = false;
    if (this.phase === 'standing') {
      const ownDiskMs = state.now - this.stoodAt;
      const longest = LONGEST_CANDIDACY_MS / state.timing.electionMaxMs;
      this.campaignAt = state.now + 2 * ownDiskMs + this.patienceMs * Math.min(2 ** this.unanswered++, longest);
      this.count(state.self.member, true);
    } else if (this.backing) {
      const graceMs = this.awaited === null ? 0 : this.graceMs;
      this.campaignAt = Math.max(this.campaignAt, state.now + this.patienceMs + graceMs);
    }
  }

  onPreVote(message: PreVote): void {
    const { state } = this;
    const { lastTerm, lastIndex } = message;
    const upToDate = this.isUpToDate(lastTerm, lastIndex) && this.debt.paidBy(lastTerm, lastIndex);
    const free = !this.promised() && !this.inGrace;
    const granted = message.term >= state.term && free && upToDate && !this.supporting && !this.precedes(message);
    state.send(message.from, { type: 'pre-vote-reply', term: state.term, asked: message.term, granted });
    // The candidate cannot win against this log, so campaign without waiting any longer.
    if (free && !upToDate && this.phase === 'idle') this.campaignAt = Math.min(this.campaignAt, state.now);
  }

  /**
   * Whether this member, which is asking for pre-votes itself, should win instead. If distant members let each other pass, both stand,
   * and neither wins. This one may be unable to win, so it does not always insist.
   */
  private precedes({ from, lastTerm, lastIndex }: PreVote): boolean {
    const { state } = this;
    if (this.phase !== 'asking' || state.timing.staggerMs < FAR_STAGGER_MS || state.self.member > from) return false;
    const { log } = state;
    return log.lastTerm === lastTerm && log.last === lastIndex && state.random() < INSISTENCE;
  }

  onPreVoteReply(message: PreVoteReply): void {
    const { state } = this;
    if (message.term > state.term && !message.granted) this.roles.becomeSlave(message.term, null);
    else if (this.phase === 'asking' && message.asked === state.term) this.count(message.from, message.granted);
  }

  onVote(message: Vote): void {
    const { state } = this;
    if (message.term < state.term) {
      state.sendDurably(message.from, { type: 'vote-reply', term: state.term, granted: false });
      return;
    }
    if (this.promised() && !message.transfer) return;
    if (message.term > state.term) this.roles.becomeSlave(message.term, null);
    if (message.transfer) this.orderedTerm = message.term;
    const free = (state.vote === null && state.master === null) || state.vote === message.from;
    const { lastTerm, lastIndex } = message;
    const granted = free && this.isUpToDate(lastTerm, lastIndex) && this.debt.paidBy(lastTerm, lastIndex);
    if (granted && state.vote === null) {
      state.setHardState(state.term, message.from);
      this.waitFor(message.from, this.patienceMs);
      this.saving = true;
      this.backing = true;
    }
    state.sendDurably(message.from, { type: 'vote-reply', term: state.term, granted });
  }

  onVoteReply(message: VoteReply): void {
    if (this.phase === 'standing' && message.term === this.state.term) this.count(message.from, message.granted);
  }

  /** The master hands over to this member. It needs no pre-vote, since voters know that the lease is over. */
  onTimeoutNow(message: TimeoutNow): void {
    const { state } = this;
    // An unfit member ignores the order. The former master then steps down, and another member is elected.
    if (!state.isVoter || !this.isFit) return;
    if (message.term === state.term && message.from === state.master) this.stand(true);
  }

  private begin(phase: 'asking' | 'standing'): void {
    this.phase = phase;
    this.awaited = null;
    this.backing = false;
    this.answers.clear();
    // A dead member will not reply, so a tie among the others is noticed immediately instead of after a timeout.
    const { deadMaster } = this;
    if (this.diedLately && deadMaster !== null && this.state.membership.counted().includes(deadMaster)) {
      this.answers.set(deadMaster, false);
    }
    // The same for a silent one, if elections take long anyway. Its vote still counts if it arrives first.
    const { lostMaster, state } = this;
    if (lostMaster === null || lostMaster === state.self.member || state.timing.staggerMs < FAR_STAGGER_MS) return;
    if (this.state.membership.counted().includes(lostMaster)) this.answers.set(lostMaster, false);
  }

  private retryAt(): number {
    const { retryMinMs, retryMaxMs } = this.state.timing;
    return this.state.now + this.state.draw(retryMinMs, retryMaxMs);
  }

  private count(member: MemberId, granted: boolean): void {
    const counted = this.state.membership.counted();
    if (!counted.includes(member)) return; // a learner answers, but does not count (rule 8)
    this.answers.set(member, granted);
    const needed = majority(counted.length);
    let yes = 0;
    for (const answer of this.answers.values()) if (answer) yes++;
    if (yes >= needed) {
      if (this.phase === 'asking') this.stand(false);
      else this.roles.becomeMaster();
    } else if (this.answers.size - yes > counted.length - needed) {
      this.phase = 'idle';
      this.campaignAt = this.retryAt();
    }
  }

  private others(): MemberId[] {
    return this.state.membership.counted().filter((id) => id !== this.state.self.member);
  }

  private drawPatience(): number {
    return this.state.draw(this.state.timing.electionMinMs, this.state.timing.electionMaxMs);
  }
}

/** `staggerMs` is at least this long only if members are at distant sites. */
const FAR_STAGGER_MS = 25;
const INSISTENCE = 0.8;
/** Limits how long a candidate waits for replies. Meanwhile it supports no other candidate. */
const LONGEST_CANDIDACY_MS = 3_600;

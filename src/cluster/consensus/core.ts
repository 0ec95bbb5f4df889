import { AcknowledgedByMembers } from './acknowledged.ts';
import type { Admission } from './admission.ts';
import type { AllReady } from './all-ready.ts';
import type { CommitRule } from './commit-rule.ts';
import { CONCERNS, type Concerns } from './concerns.ts';
import { BUSY_TICK_MS, checkTiming, DEFAULT_LIMITS, DEFAULT_TIMING, type Limits, type Timing } from './config.ts';
import type { Debt } from './debt.ts';
import type { Effect, Role, Stored } from './effects.ts';
import type { Election } from './election.ts';
import { membershipEntry, noopEntry } from './entry.ts';
import type { Event } from './events.ts';
import type { Fitness } from './fitness.ts';
import type { Following } from './following.ts';
import type { ClusterId, Incarnation, MemberId } from './identity.ts';
import { invariant } from './invariant.ts';
import { Joining } from './joining.ts';
import type { Lease } from './lease.ts';
import type { RaftLog } from './log.ts';
import { FIRST_LEVEL, type Membership } from './membership.ts';
import type { Append, Message, SnapshotChunk } from './messages.ts';
import type { Pace } from './pace.ts';
import type { Progress } from './progress.ts';
import type { Proposals } from './proposals.ts';
import type { Reconfiguration } from './reconfiguration.ts';
import type { Replication } from './replication.ts';
import type { SnapshotReceiver } from './snapshot-receiver.ts';
import { SnapshotSender } from './snapshot-sender.ts';
import { State } from './state.ts';
import type { Transfer } from './transfer.ts';
import { trimLog } from './trimming.ts';
import type { UnsteadyVoter } from './voter-record.ts';

export interface CoreOptions {
  readonly cluster: ClusterId;
  readonly self: Incarnation;
  /** The contents of the disk at the start of this run. */
  readonly stored: Stored;
  /** Monotonic time at the start of this run, ms. */
  readonly now: number;
  /** Uniform in [0, 1). It spreads elections and is the only source of randomness. */
  readonly random: () => number;
  /** Applies while this member is the master. Default: `majority`. */
  readonly commit?: CommitRule | undefined;
  /** See `State.leastLevel`. Default: the first level. */
  readonly leastLevel?: number;
  readonly timing?: Partial<Timing>;
  readonly limits?: Partial<Limits>;
  /** Tests and the simulation pass faulty concerns, to check that the fault is found. */
  readonly concerns?: Partial<Concerns>;
}

/**
 * One member of a Raft group, without I/O: events go in and effects come out. It never uses a clock, a disk, the network or
 * randomness itself. The README lists its concerns, its rules, and what its host must do.
 *
 * @example
 *   const core = new Core({ cluster, self, stored, now: performance.now(), random: Math.random });
 *   for (const effect of core.step({ type: 'tick' }, performance.now())) perform(effect);
 */
export class Core {
  private readonly state: State;
  private readonly admission: Admission;
  private readonly joining: Joining;
  private readonly acknowledged: AcknowledgedByMembers;
  private readonly debt: Debt;
  private readonly fitness: Fitness;
  private readonly pace: Pace;
  private readonly election: Election;
  private readonly following: Following;
  private readonly replication: Replication;
  /** Null with the commit rule `majority`. */
  private readonly allReady: AllReady | null;
  private readonly snapshotSender: SnapshotSender;
  private readonly snapshotReceiver: SnapshotReceiver;
  private readonly lease: Lease;
  private readonly proposals: Proposals;
  private readonly transfer: Transfer;
  private readonly reconfiguration: Reconfiguration;
  private halted = false;
  private tickedAt = Number.NEGATIVE_INFINITY;
  private reported: { role: Role; term: number; master: MemberId | null; membershipIndex: number };

  /** @throws {TimingError} if the times contradict each other. */
  constructor(options: CoreOptions) {
    const { stored, cluster, self, now, random } = options;
    const concerns = { ...CONCERNS, ...options.concerns };
    const log = new concerns.RaftLog(stored.base, stored.entries);
    const membership = new concerns.MembershipHistory(stored.base.index, stored.base.membership);
    for (const entry of stored.entries) if (entry.membership !== null) membership.add(entry.index, entry.membership);
    invariant(stored.applied >= stored.base.index && stored.applied <= log.last, 'applied is outside the stored log');
    const state = new State({
      cluster,
      self,
      timing: checkTiming({ ...DEFAULT_TIMING, ...options.timing }),
      limits: { ...DEFAULT_LIMITS, ...options.limits },
      leastLevel: options.leastLevel ?? FIRST_LEVEL,
      random,
      log,
      membership,
      durability: new concerns.Durability(log),
      now,
      term: stored.hardState.term,
      vote: stored.hardState.vote,
      promiseMs: stored.hardState.promiseMs ?? 0,
      applied: stored.applied,
    });
    this.state = state;
    state.role = state.restingRole;
    this.admission = new concerns.Admission(state);
    this.joining = new Joining(state);
    this.acknowledged = new AcknowledgedByMembers(state);
    this.debt = new concerns.Debt(state);
    this.fitness = new concerns.Fitness(state);
    this.pace = new concerns.Pace(state);
    this.election = new concerns.Election(state, this.fitness, this.debt, this.pace, {
      becomeSlave: (term, master) => this.becomeSlave(term, master),
      becomeMaster: () => this.becomeMaster(),
    });
    this.following = new concerns.Following(state);
    this.snapshotSender = new SnapshotSender(state);
    this.snapshotReceiver = new concerns.SnapshotReceiver(state, this.following);
    this.replication = new concerns.Replication(state, this.snapshotSender, this.acknowledged);
    this.allReady = options.commit === 'all' ? new concerns.AllReady(state, this.admission) : null;
    this.lease = new concerns.Lease(state);
    this.proposals = new concerns.Proposals(state);
    this.transfer = new concerns.Transfer(state, this.replication, this.lease, this.admission);
    this.reconfiguration = new concerns.Reconfiguration(state, this.replication);
    this.reported = { role: state.role, term: state.term, master: null, membershipIndex: membership.currentIndex };
  }

  /**
   * Processes one event and returns what the host must do.
   *
   * @param now monotonic time of the event, ms. If it is earlier than the last one, the last one counts.
   * @returns effects to perform in order. A `persist` may complete later; everything else is immediate.
   * @throws {InvariantError} if the state has become impossible. The member must stop.
   */
  step(event: Event, now: number): Effect[] {
    if (this.halted) return [];
    this.state.advanceTo(now);
    this.take(event);
    this.settle();
    return this.state.takeEffects();
  }

  /** Whether this member may answer clients at `now`. Check again for every answer (rule 10). */
  mayAnswer(now: number): boolean {
    return !this.halted && this.lease.mayAnswer(now);
  }

  /**
   * Until when this member may answer, on the clock of `step`; `-Infinity` if not at all. This is for a thread that answers
   * without calling the core: an earlier value stays valid unless a `role` effect or a transfer has ended mastership. The value
   * grows with every acknowledgement.
   */
  leaseUntil(now: number): number {
    return this.halted ? Number.NEGATIVE_INFINITY : this.lease.until(now);
  }

  /** When the core needs its next tick, on the clock of `step`. Any step may change it. */
  get tickAt(): number {
    const soon = this.tickedAt + BUSY_TICK_MS;
    if (this.admission.muted) return soon;
    if (this.state.role === 'master') {
      return this.transfer.underWay || this.reconfiguration.isBusy ? soon : this.replication.dueAt;
    }
    const dueAt = Math.min(this.election.dueAt, this.joining.dueAt);
    // The last tick could not do what was due, for example because the disk was writing.
    return dueAt <= this.tickedAt ? soon : dueAt;
  }

  /** See `AllReady.leftOut`. Only meaningful while this member is the master. */
  get leftOut(): readonly MemberId[] {
    return this.allReady?.leftOut ?? NOBODY;
  }

  /** See `AllReady.unsteady`. Only meaningful while this member is the master. */
  get unsteady(): readonly UnsteadyVoter[] {
    return this.allReady?.unsteady ?? NOBODY;
  }

  get role(): Role {
    return this.state.role;
  }
  get term(): number {
    return this.state.term;
  }
  /** The master of the current term, if known. */
  get master(): MemberId | null {
    return this.state.master;
  }
  /** Whether the current term began with a handover, as far as this voter knows. */
  get byOrder(): boolean {
    return this.election.byOrder;
  }
  get commitIndex(): number {
    return this.state.commit;
  }
  get appliedIndex(): number {
    return this.state.applied;
  }
  get lastIndex(): number {
    return this.state.log.last;
  }
  /** The current membership, and the index of its log entry. */
  get membership(): { readonly membership: Membership; readonly index: number } {
    return { membership: this.state.membership.current, index: this.state.membership.currentIndex };
  }
  /** The feature level that a majority has stored. Only this makes it safe to write anything that needs the level. */
  get level(): number {
    return this.state.level;
  }
  /** Whether the others do not accept this incarnation, or not yet. */
  get muted(): boolean {
    return this.admission.muted;
  }
  /** At the master: the progress of each other member. Empty at other members. */
  get progress(): ReadonlyMap<MemberId, Readonly<Progress>> {
    return this.replication.progress;
  }
  /** The age of the current disk write, ms; 0 if there is none. */
  writingMs(now: number): number {
    const { writingSince } = this.state.durability;
    return writingSince === null ? 0 : Math.max(0, now - writingSince);
  }
  /** The log, for status pages and the checks of the simulation. */
  get log(): Pick<RaftLog, 'base' | 'last' | 'lastTerm' | 'release' | 'termAt' | 'entry' | 'durable' | 'bytes'> {
    return this.state.log;
  }

  private take(event: Event): void {
    switch (event.type) {
      case 'tick':
        this.tick();
        return;
      case 'message':
        this.receive(event.message);
        return;
      case 'persisted':
        this.persisted(event.seq);
        return;
      case 'proposed':
        for (const { requestId, data } of event.requests) this.propose(requestId, data);
        return;
      case 'applied':
        trimLog(this.state, event.index, this.replication, this.snapshotSender);
        return;
      case 'died':
        if (this.admission.died(event.member, event.boot, event.hasStopped) && !this.admission.muted) {
          this.election.gone(event.member);
          if (event.member === this.state.master && this.state.role !== 'master') this.election.masterDied();
        }
        return;
      case 'heard':
        this.admission.keepalive(event);
        return;
      case 'transfer':
        if (this.state.role === 'master') this.transfer.start();
        else this.state.emit({ type: 'transfer-ended', outcome: 'failed' });
        return;
      case 'serving':
        this.fitness.serving(event.serves);
        return;
      case 'remove': {
        const outcome = this.state.role === 'master' ? this.reconfiguration.remove(event.member) : 'not-master';
        this.state.emit({ type: 'removal', member: event.member, outcome });
        return;
      }
      case 'contacts':
        this.joining.meet(event.members);
        return;
      case 'levels':
        this.state.levels = event.levels;
        return;
      case 'round-trips':
        this.pace.measured(event.roundTrips);
        this.adaptPace();
        return;
      case 'snapshot-read': {
        const progress = this.replication.progress.get(event.to);
        if (progress !== undefined) this.snapshotSender.onRead(progress, event.transfer, event.chunk);
        return;
      }
      case 'chunk-staged':
        this.snapshotReceiver.onStaged(event.index, event.next, event.outcome);
        return;
    }
  }

  private tick(): void {
    const { state } = this;
    this.tickedAt = state.now;
    this.admission.tick();
    if (this.admission.hopeless) {
      this.halt();
      return;
    }
    this.joining.tick();
    if (this.admission.muted) return;
    this.election.tick();
    if (state.role !== 'master') return;
    if (this.replication.quorumLost(this.admission) || this.transfer.tick()) {
      this.becomeSlave(state.term, null);
      return;
    }
    if (this.fitness.wantsRelief()) this.transfer.start();
    if (this.reconfiguration.advance()) this.replication.membershipChanged();
    this.replication.tick();
    const { voters, learners } = state.membership.current;
    this.admission.forgetStrangers([...voters, ...learners]);
  }

  private receive(message: Message): void {
    const { state, admission } = this;
    if (message.cluster !== state.cluster || message.to !== state.self.member) return;
    if (message.type === 'refused') {
      admission.onRefused(message);
      if (admission.muted && state.role === 'master') this.becomeSlave(state.term, null);
      return;
    }
    if (!admission.accepts(message)) return;
    if (showsNoMaster(message, state.term)) this.election.gone(message.from);
    switch (message.type) {
      case 'hello':
        // Send this before the welcome, because the member may become active as soon as it is welcome.
        this.replication.returned(message.from, message.nonce);
        this.acknowledged.remind(message.from, message.nonce);
        admission.onHello(message, this.mayAnswer(state.now));
        return;
      case 'welcome':
        admission.onWelcome(message);
        return;
      case 'reminder':
        if (!this.debt.reminded(message)) return;
        // Its votes are forgotten too, so it must not vote in the latest term that it hears of.
        if (message.term > state.term) this.becomeSlave(message.term, null);
        if (state.vote === null) state.setHardState(state.term, state.self.member);
        state.emit({ type: 'older-data' });
        return;
    }
    if (admission.muted) return;
    switch (message.type) {
      case 'pre-vote':
        this.election.onPreVote(message);
        return;
      case 'pre-vote-reply':
        this.election.onPreVoteReply(message);
        return;
      case 'vote':
        this.election.onVote(message);
        return;
      case 'timeout-now':
        this.election.onTimeoutNow(message);
        return;
      case 'append':
        if (this.acceptMaster(message)) this.following.onAppend(message);
        return;
      case 'snapshot-chunk':
        if (this.acceptMaster(message)) this.snapshotReceiver.onChunk(message);
        return;
      case 'join':
        if (state.role === 'master') this.reconfiguration.onJoin(message.from);
        return;
    }
    // The remaining types are replies to a candidate or master. A later term ends its candidacy or mastership.
    if (message.term > state.term) this.becomeSlave(message.term, null);
    if (message.term < state.term) return;
    if (message.type === 'vote-reply') {
      this.election.onVoteReply(message);
      return;
    }
    if (state.role !== 'master') return;
    const progress = this.replication.heard(message.from);
    if (progress === null) return;
    if (message.type === 'snapshot-ack') {
      this.snapshotSender.onAck(progress, message);
      return;
    }
    this.lease.acknowledged(message.from, message.stamp);
    if (message.type === 'append-ack') this.replication.onAck(progress, message);
    else this.replication.onReject(progress, message);
  }

  /**
   * Handles the envelope of a message that only a master sends. @returns false if its term is over (it is told) or its process
   * is dead
   */
  private acceptMaster(message: Append | SnapshotChunk): boolean {
    const { state } = this;
    if (this.election.isFromTheDead(message)) return false;
    if (message.term < state.term) {
      const { term, log } = state;
      const prevIndex = message.type === 'append' ? message.prevIndex : message.meta.index;
      state.sendDurably(message.from, {
        type: 'append-reject',
        term,
        prevIndex,
        hintIndex: log.last,
        hintTerm: log.lastTerm,
        // Nothing was promised, and the sender may be the master again when this arrives.
        stamp: Number.NEGATIVE_INFINITY,
      });
      return false;
    }
    invariant(state.role !== 'master' || message.term > state.term, `two masters in term ${state.term}`);
    if (message.term > state.term || state.master !== message.from) {
      this.becomeSlave(message.term, message.from);
      this.following.newMaster();
    }
    this.election.masterHeard();
    return true;
  }

  private persisted(seq: number): void {
    const done = this.state.durability.persisted(seq);
    invariant(done !== null, `persist ${seq} is not the current one`);
    for (const message of done.released) this.state.emit({ type: 'send', message });
    if (done.installed !== null) this.state.emit({ type: 'restore', meta: done.installed });
    this.election.persisted();
    this.following.persisted();
  }

  private propose(requestId: number, data: Uint8Array): void {
    const { state } = this;
    if (state.role !== 'master') this.proposals.refuse(requestId, state.master);
    else if (this.transfer.underWay || state.level < state.leastLevel) this.proposals.refuse(requestId, null);
    else this.proposals.propose(requestId, data);
  }

  private becomeSlave(term: number, master: MemberId | null): void {
    const { state } = this;
    const wasMaster = state.role === 'master';
    if (term > state.term) state.setHardState(term, null);
    state.role = state.restingRole;
    state.master = master;
    if (master !== null) state.masterDied = false;
    this.adaptPace();
    this.election.stop(wasMaster);
    if (!wasMaster) return;
    this.replication.stop();
    this.transfer.stop();
    this.proposals.lost();
  }

  private becomeMaster(): void {
    const { state } = this;
    state.role = 'master';
    state.master = state.self.member;
    state.hasFollowed = false;
    state.masterDied = false;
    this.adaptPace();
    this.election.stop(false);
    this.replication.start();
    this.allReady?.start();
    this.reconfiguration.start();
    this.fitness.start();
    // Rule 3: entries of earlier terms can only be committed together with one of this term.
    const index = state.log.last + 1;
    if (index > 1) state.log.append(noopEntry(index, state.term));
    else {
      // The first master of the cluster records the membership from the genesis, for members that join later.
      state.log.append(membershipEntry(index, state.term, state.membership.current));
      state.membership.add(index, state.membership.current);
    }
    this.lease.start(index);
  }

  private adaptPace(): void {
    if (this.pace.adapt()) this.election.retimed();
  }

  /** The work that follows every event. */
  private settle(): void {
    const { state } = this;
    if (state.role === 'master') {
      const majorityHas = this.replication.majorityHas();
      const allHave = this.allReady?.limit(majorityHas, (voter) => this.replication.matchOf(voter));
      this.replication.commitTo(allHave ?? majorityHas);
      this.fitness.observe(majorityHas);
      this.replication.sendEntries();
    }
    this.apply();
    if (state.role === 'master') this.transfer.advance();
    state.durability.flush(state.hardState, state.now, (effect) => state.emit(effect));
    this.report();
  }

  /**
   * Hands over committed entries. They are on the disks of a majority, but not necessarily on this member's disk. Entries after a
   * snapshot wait until it is installed.
   */
  private apply(): void {
    const { state } = this;
    const { log, commit: upTo } = state;
    if (upTo <= state.applied || log.durable < log.base.index) return;
    const entries = state.log.slice(state.applied + 1, upTo);
    state.applied = upTo;
    state.emit({ type: 'apply', entries });
    this.proposals.applied(upTo);
  }

  private report(): void {
    const { state, reported } = this;
    if (state.role === 'slave' || state.role === 'learner') state.role = state.restingRole;
    const { role, term, master } = state;
    const { current, currentIndex } = state.membership;
    if (currentIndex !== reported.membershipIndex) {
      state.emit({ type: 'membership', membership: current, index: currentIndex });
    }
    if (role !== reported.role || term !== reported.term || master !== reported.master) {
      state.emit({ type: 'role', role, term, master });
    }
    this.reported = { role, term, master, membershipIndex: currentIndex };
  }

  private halt(): void {
    this.state.emit({ type: 'halt', reason: 'duplicate' });
    this.halted = true;
  }
}

const NOBODY: readonly never[] = [];

/** Whether the message shows that its sender is not the master of `term`: it has restarted, or it is looking for a master itself. */
function showsNoMaster(message: Message, term: number): boolean {
  return message.type === 'hello' || ((message.type === 'pre-vote' || message.type === 'join') && message.term >= term);
}

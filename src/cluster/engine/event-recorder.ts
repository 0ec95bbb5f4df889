import type { ClusterEvent, EventMember, Happening } from '../cluster-event.ts';
import type { Core } from '../consensus/core.ts';
import type { Effect } from '../consensus/effects.ts';
import type { Incarnation, MemberId } from '../consensus/identity.ts';
import { isMember, isVoter, type Membership, NO_MEMBERS } from '../consensus/membership.ts';
import type { Message } from '../consensus/messages.ts';
import { majority } from '../consensus/quorum.ts';
import type { ClusterStatus, MemberProblem } from '../replicated-log.ts';
import type { DeathProof } from '../transport/member-transport.ts';

export interface EventRecorderOptions {
  readonly self: MemberId;
  /** Returns the name of a member, or an empty text if it is unknown or forgotten. */
  readonly nameOf: (member: MemberId) => string;
  /** Returns the time since a member's last sign of life; 0 if it is unknown. */
  readonly silentMs: (member: MemberId) => number;
  readonly emit: (event: ClusterEvent) => void;
  /** Unix time in milliseconds, which may jump. All other times are monotonic. */
  readonly unixTime: () => number;
  /** Returns how many of `voters` must be alive so that there can be a master. Default: a majority. */
  readonly quorum?: (voters: number) => number;
}

type Run = Pick<Incarnation, 'member' | 'boot'>;
type Gone = 'suspected' | 'died' | 'left';
type View = Pick<Core, 'term' | 'byOrder' | 'commitIndex' | 'lastIndex'>;

/**
 * Turns what the log thread learns into events: verdicts about members, effects of the core, and reports of the threads that serve.
 * It adds causes and durations, and leaves out repetitions. It never influences what the instance does.
 */
export class EventRecorder {
  readonly #options: EventRecorderOptions;
  #nextId = 1;
  #term = 0;
  #at = Number.NEGATIVE_INFINITY;
  /** Unix time minus monotonic time during the current burst of events. */
  #offset = 0;
  /** Committed. Empty until this instance belongs to a cluster. */
  #membership: Membership = NO_MEMBERS;
  /** Names and states of members. At most as many as a cluster ever had during this run. */
  readonly #names = new Map<MemberId, string>();
  readonly #gone = new Map<MemberId, Gone>();
  /** The latest run of each member. Events of earlier runs are not reported. */
  readonly #boots = new Map<MemberId, number>();
  readonly #problems = new Map<MemberId, ReadonlyMap<MemberProblem, number>>();
  readonly #diverged = new Set<MemberId>();
  readonly #leftOut = new Set<MemberId>();
  #quorum = true;
  /** The current master, or the last one while there is none. */
  #master: MemberId | undefined;
  #masterTerm = 0;
  /** Since when the last master has been lost; undefined while it is not. */
  #lostAt: number | undefined;
  /** This instance has asked for pre-votes since it last had a master. */
  #asked = false;
  /** The latest term in which this instance asked for votes, or gave its own. */
  #stoodIn = 0;
  #votedIn = 0;
  /** When an event last said that no other voter could take over. */
  #notReadyAt = Number.NEGATIVE_INFINITY;
  /** The last long stall of this instance, unless an event has reported it. */
  #stall: { readonly ms: number; readonly endedAt: number } | undefined;
  /** The steps of this instance's mastership that are still missing. */
  #mastership: { readonly firstIndex: number; readonly byOrder: boolean; committed: boolean } | undefined;

  constructor(options: EventRecorderOptions) {
    this.#options = options;
  }

  started(term: number, now: number): void {
    this.#term = term;
    this.#emit({ kind: 'started', member: this.#self }, now);
  }

  /** Records that this instance did not run for `ms`. Its own stall is not part of the silence that it sees in others. */
  stalled(ms: number, now: number): void {
    if (ms >= LONG_STALL_MS) this.#stall = { ms, endedAt: now };
  }

  // ---- What the network shows ----

  /** @param silentMs time since its last sign of life, if its silence is the reason */
  suspected({ member, boot }: Run, cause: 'closed' | 'cut' | 'silent', now: number, silentMs?: number): void {
    if (!this.#concerns({ member, boot }) || this.#gone.has(member)) return;
    this.#gone.set(member, 'suspected');
    if (member === this.#master) this.#lostAt ??= now - (silentMs ?? 0);
    const ms = silentMs === undefined ? {} : { ms: tenths(silentMs) };
    this.#emit({ kind: 'suspected', member: this.#named(member), cause, ...ms }, now);
    this.#countQuorum(now);
  }

  died({ member, boot }: Run, proof: DeathProof, now: number): void {
    const before = this.#gone.get(member);
    if (!this.#concerns({ member, boot }) || before === 'died' || before === 'left') return;
    if (member === this.#master) this.#lostAt ??= now;
    this.#gone.set(member, proof === 'stopped' ? 'left' : 'died');
    if (proof === 'stopped') this.#emit({ kind: 'left', member: this.#named(member) }, now);
    else this.#emit({ kind: 'died', member: this.#named(member), cause: proof }, now);
    this.#countQuorum(now);
  }

  alive({ member, boot }: Run, now: number): void {
    if (boot < (this.#boots.get(member) ?? 0)) return;
    this.#boots.set(member, boot);
    if (!this.#gone.delete(member)) return;
    // A false alarm: the master kept answering.
    if (member === this.#master && !this.#asked) this.#lostAt = undefined;
    this.#emit({ kind: 'returned', member: this.#named(member) }, now);
    this.#countQuorum(now);
  }

  // ---- What the core does ----

  /** Sets the membership with which this run begins, without reporting it. */
  belongs(membership: Membership): void {
    this.#membership = membership;
  }

  /** Records the effects of a step that concern elections. */
  stepped(effects: readonly Effect[], core: View, now: number): void {
    this.#term = core.term;
    for (const effect of effects) {
      if (effect.type === 'send') this.#sent(effect.message, now);
      else if (effect.type === 'role') this.#masterIs(effect.master ?? undefined, core, now);
      else if (effect.type === 'restore') this.#installed(effect.meta.membership, now);
      else if (effect.type === 'transfer-ended') this.#transferEnded(effect.outcome, effects, core, now);
    }
    const mastership = this.#mastership;
    if (mastership === undefined || mastership.committed || core.commitIndex < mastership.firstIndex) return;
    mastership.committed = true;
    this.#emit({ kind: 'committed', member: this.#self, ...this.#sinceLoss(now) }, now);
  }

  /** Records a committed membership. */
  committed(membership: Membership, now: number): void {
    const before = this.#membership;
    this.#membership = membership;
    const { self } = this.#options;
    // While an instance joins, it receives the history of the cluster. Do not report that.
    if (!isMember(before, self) && !isMember(membership, self)) return;
    for (const id of [...membership.voters, ...membership.learners]) {
      const votes = isVoter(membership, id);
      const member = this.#named(id);
      if (!isMember(before, id)) this.#emit({ kind: 'joined', member, cause: votes ? 'voter' : 'learner' }, now);
      else if (votes && !isVoter(before, id)) this.#emit({ kind: 'promoted', member }, now);
      else if (!votes && isVoter(before, id)) this.#emit({ kind: 'demoted', ...this.#outgoing(id) }, now);
    }
    for (const id of [...before.voters, ...before.learners]) {
      if (!isMember(membership, id)) this.#emit({ kind: 'removed', ...this.#outgoing(id) }, now);
    }
    this.#countQuorum(now);
  }

  // ---- What other threads and members report ----

  /** Records that the thread that answers clients has everything that was committed before this mastership. */
  serving(now: number): void {
    const mastership = this.#mastership;
    if (mastership === undefined) return;
    this.#mastership = undefined;
    const cause = mastership.byOrder ? 'handover' : 'elected';
    this.#emit({ kind: 'serving', member: this.#self, cause, ...this.#sinceLoss(now) }, now);
    this.#lostAt = undefined;
  }

  /** Records the current problems of a member. */
  problems(member: MemberId, problems: readonly MemberProblem[], now: number): void {
    const before = this.#problems.get(member) ?? new Map<MemberProblem, number>();
    if (problems.length === 0 && before.size === 0) return;
    this.#problems.set(member, new Map(problems.map((problem) => [problem, before.get(problem) ?? now])));
    for (const cause of problems) {
      if (before.has(cause)) continue;
      const handsOver = cause === 'not-serving' && member === this.#master && this.#membership.voters.length > 1;
      this.#emit({ kind: 'problem', member: this.#named(member), cause, ...(handsOver && { handsOver }) }, now);
    }
    for (const [cause, since] of before) {
      if (problems.includes(cause)) continue;
      this.#emit({ kind: 'recovered', member: this.#named(member), cause, ms: tenths(now - since) }, now);
    }
  }

  /** Records that this instance replaced its data with a snapshot. */
  restored(now: number): void {
    this.#emit({ kind: 'snapshot-received', member: this.#self }, now);
  }

  snapshotSent(to: MemberId, ms: number, now: number): void {
    this.#emit({ kind: 'snapshot-sent', member: this.#named(to), ms: tenths(ms) }, now);
  }

  /** Records members whose data differs from the master's at the same log entry. That must never happen. */
  compared({ master: masterId, members }: ClusterStatus, now: number): void {
    const master = members.find(({ id }) => id === masterId);
    if (master === undefined || master.stateHash === '') return;
    for (const { id, appliedIndex, stateHash } of members) {
      if (appliedIndex !== master.appliedIndex || stateHash === '') continue;
      if (stateHash === master.stateHash) this.#diverged.delete(id);
      else if (!this.#diverged.has(id)) {
        this.#diverged.add(id);
        this.#emit({ kind: 'diverged', member: this.#named(id), index: Number(appliedIndex) }, now);
      }
    }
  }

  /** Records the voters that the master has left out, or waits for again. */
  awaited({ master, members, leftOut = [], unsteady = [] }: ClusterStatus, now: number): void {
    const isInForce = members.some(({ id, commit }) => id === master && commit === 'all');
    if (!isInForce) return;
    for (const { id, voter } of members) {
      if (!voter) this.#leftOut.delete(id);
      else if (leftOut.includes(id) && !this.#leftOut.has(id)) {
        this.#leftOut.add(id);
        const record = unsteady.find((each) => each.id === id);
        const hold = record && { cause: record.cause, holdMs: record.holdMs };
        const isStopped = this.#gone.get(id) === 'left';
        this.#emit({ kind: 'left-out', ...this.#outgoing(id), ...hold, ...(isStopped && { cause: 'stopped' }) }, now);
      } else if (!leftOut.includes(id) && this.#leftOut.delete(id)) {
        this.#emit({ kind: 'caught-up', member: this.#named(id) }, now);
      }
    }
  }

  /** A snapshot brings its membership. For an instance that is joining, the others in it are no news. */
  #installed(membership: Membership, now: number): void {
    this.restored(now);
    if (!isMember(this.#membership, this.#options.self)) {
      const isOther = (id: MemberId) => id !== this.#options.self;
      const voters = membership.voters.filter(isOther);
      this.belongs({ ...membership, voters, learners: membership.learners.filter(isOther) });
    }
    this.committed(membership, now);
  }

  /** Names a member that loses its place, so that nobody takes it for a living one with the same name. */
  #outgoing(id: MemberId): { readonly member: EventMember; readonly hasSuccessor?: true } {
    const member = this.#named(id);
    const { voters, learners } = this.#membership;
    const living = [...voters, ...learners].filter((other) => other !== id && !this.#gone.has(other));
    const hasSuccessor = member.name !== '' && living.some((other) => this.#named(other).name === member.name);
    return { member, ...(hasSuccessor && { hasSuccessor }) };
  }

  #sent(message: Message, now: number): void {
    if (message.type === 'pre-vote' && !this.#asked) {
      this.#asked = true;
      this.#emit({ kind: 'election', member: this.#self, cause: this.#whyMasterless }, now);
    } else if (message.type === 'vote' && message.term > this.#stoodIn) {
      this.#stoodIn = message.term;
      const cause = message.transfer ? 'handover' : 'pre-vote';
      this.#emit({ kind: 'vote', member: this.#self, cause }, now);
    } else if (message.type === 'vote-reply' && message.granted && message.term > this.#votedIn) {
      this.#votedIn = message.term;
      this.#emit({ kind: 'voted', member: this.#named(message.to) }, now);
    }
  }

  /** Records a handover that failed. One that succeeds begins a new term, which shows as a new master. */
  #transferEnded(outcome: 'handed-over' | 'failed', effects: readonly Effect[], core: View, now: number): void {
    const { self } = this.#options;
    if (outcome === 'handed-over') {
      if (core.term > this.#masterTerm) return;
      this.#emit({ kind: 'handover-failed', member: this.#self, cause: 'not-taken' }, now);
      return;
    }
    const isDeposed = effects.some((effect) => effect.type === 'role' && effect.master !== self);
    if (isDeposed || now < this.#notReadyAt + NOT_READY_MS) return;
    this.#notReadyAt = now;
    this.#emit({ kind: 'handover-failed', member: this.#self, cause: 'not-ready' }, now);
  }

  get #whyMasterless(): 'died' | 'silent' | 'none' {
    if (this.#master === undefined) return 'none';
    const gone = this.#gone.get(this.#master);
    return gone === 'died' || gone === 'left' ? 'died' : 'silent';
  }

  #masterIs(master: MemberId | undefined, core: View, now: number): void {
    const { self } = this.#options;
    if (master !== self) this.#mastership = undefined;
    if (master === undefined) {
      if (this.#master === undefined) return;
      // An election may begin before the failure detector suspects a silent master.
      const isSilent = this.#master !== self && !core.byOrder;
      this.#lostAt ??= isSilent ? now - this.#options.silentMs(this.#master) : now;
      return;
    }
    if (master === this.#master && core.term === this.#masterTerm) {
      // This instance was about to elect another one, but the master is still there.
      this.#asked = false;
      this.#lostAt = undefined;
      return;
    }
    const { term, byOrder } = core;
    const before = this.#master;
    if (byOrder && before !== undefined && before !== master) {
      this.#emit({ kind: 'handed-over', member: this.#named(before) }, now);
    }
    const wasElected = master === self || before !== undefined || this.#votedIn === term;
    const cause = !wasElected ? 'found' : byOrder ? 'handover' : 'elected';
    const stall = this.#stall;
    this.#stall = undefined;
    const isAfterStall = cause === 'elected' && before !== undefined && stall && now <= stall.endedAt + AFTER_STALL_MS;
    const stalled = isAfterStall ? { stalledMs: tenths(stall.ms) } : {};
    this.#emit({ kind: 'master', member: this.#named(master), cause, ...this.#sinceLoss(now), ...stalled }, now);
    this.#master = master;
    this.#masterTerm = term;
    // A new master decides for itself whom to leave out.
    this.#leftOut.clear();
    this.#asked = false;
    if (master === self) this.#mastership = { firstIndex: core.lastIndex, byOrder, committed: false };
    else this.#lostAt = undefined;
  }

  #sinceLoss(now: number): { readonly ms?: number } {
    return this.#lostAt === undefined ? {} : { ms: tenths(now - this.#lostAt) };
  }

  #countQuorum(now: number): void {
    const { voters } = this.#membership;
    if (voters.length === 0) return;
    const alive = voters.filter((id) => !this.#gone.has(id)).length;
    const quorum = alive >= (this.#options.quorum ?? majority)(voters.length);
    if (quorum === this.#quorum) return;
    this.#quorum = quorum;
    this.#emit({ kind: quorum ? 'quorum' : 'no-quorum', member: null, alive, voters: voters.length }, now);
  }

  /** Whether the event concerns the latest run of a member of the cluster. */
  #concerns({ member, boot }: Run): boolean {
    return isMember(this.#membership, member) && boot >= (this.#boots.get(member) ?? 0);
  }

  get #self(): EventMember {
    return this.#named(this.#options.self);
  }

  #named(id: MemberId): EventMember {
    const name = this.#options.nameOf(id) || (this.#names.get(id) ?? '');
    this.#names.set(id, name);
    return { id, name };
  }

  #emit(happening: Happening, now: number): void {
    // The wall clock may jump, and the monotonic clock stands still while the machine sleeps. So follow the monotonic clock within a
    // burst of events, such as an election, and the wall clock from one burst to the next.
    if (now > this.#at + BURST_MS) this.#offset = this.#options.unixTime() - now;
    this.#at = now;
    this.#options.emit({ ...happening, id: this.#nextId++, at: tenths(now + this.#offset), term: this.#term });
  }
}

/** A shorter stall cannot cause an election. */
const LONG_STALL_MS = 200;
/** An election that a stall caused is over within this time. */
const AFTER_STALL_MS = 2_000;
/** Events with shorter pauses belong to one burst. */
const BURST_MS = 5_000;
/** A master with a hanging disk tries to hand over every few seconds. If it cannot, one event in this time is enough. */
const NOT_READY_MS = 60_000;

function tenths(ms: number): number {
  return Math.round(ms * 10) / 10;
}

import type { AcknowledgedByMembers } from './acknowledged.ts';
import type { Admission } from './admission.ts';
import { type Entry, entryBytes } from './entry.ts';
import type { MemberId } from './identity.ts';
import { invariant } from './invariant.ts';
import type { AppendAck, AppendReject } from './messages.ts';
import { freeInflight, newProgress, type Progress, toProbe, toReplicate } from './progress.ts';
import { reachedByMajority } from './quorum.ts';
import type { SnapshotSender } from './snapshot-sender.ts';
import type { State } from './state.ts';

/**
 * The Master Consensus System: the sending end of replication (Raft §5.3). Entries are sent as soon as they are in the log,
 * without waiting for the master's own disk. That disk counts like any other voter's, once it has the entries.
 */
export class Replication {
  protected readonly state: State;
  private readonly snapshots: SnapshotSender;
  private readonly acknowledged: AcknowledgedByMembers;
  /** Progress of every other current member. Empty unless this member is the master. */
  readonly progress = new Map<MemberId, Progress>();
  private heartbeatAt = 0;
  private startedAt = 0;
  /** The term of this mastership. */
  private term = 0;

  constructor(state: State, snapshots: SnapshotSender, acknowledged: AcknowledgedByMembers) {
    this.state = state;
    this.snapshots = snapshots;
    this.acknowledged = acknowledged;
  }

  /** This member became master. Its log still has only the entries that it had as a slave. */
  start(): void {
    this.startedAt = this.state.now;
    this.term = this.state.term;
    this.heartbeatAt = this.state.now + this.state.timing.heartbeatMs;
    this.progress.clear();
    this.membershipChanged();
  }

  stop(): void {
    for (const progress of this.progress.values()) this.acknowledged.remember(progress, this.term);
    this.progress.clear();
  }

  /** The membership changed. New members are probed at the end of the log. */
  membershipChanged(): void {
    const { voters, learners } = this.state.membership.current;
    const wanted = [...voters, ...learners].filter((id) => id !== this.state.self.member);
    for (const [id, progress] of this.progress) {
      if (wanted.includes(id)) continue;
      // It may return with an older disk, whose log still makes it a voter.
      this.acknowledged.remember(progress, this.term);
      this.progress.delete(id);
    }
    for (const id of wanted) {
      if (!this.progress.has(id)) this.progress.set(id, newProgress(id, this.state.log.last + 1, this.state.now));
    }
  }

  /** When the next heartbeats are due. Entries that all members have acknowledged did the work of a heartbeat. */
  get dueAt(): number {
    let confirmedAt = Number.POSITIVE_INFINITY;
    for (const progress of this.progress.values()) confirmedAt = Math.min(confirmedAt, progress.confirmedAt);
    return Math.max(this.heartbeatAt, confirmedAt + this.state.timing.heartbeatMs);
  }

  tick(): void {
    if (this.state.now < this.dueAt) return;
    this.heartbeatAt = this.state.now + this.state.timing.heartbeatMs;
    for (const progress of this.progress.values()) this.heartbeat(progress);
  }

  /** Sends missing entries to every member, within the limits. */
  sendEntries(): void {
    for (const progress of this.progress.values()) this.sendTo(progress);
  }

  onAck(progress: Progress, message: AppendAck): void {
    invariant(
      message.match <= this.state.log.last,
      `${message.from} acknowledges ${message.match}, which was never sent`,
    );
    if (message.match > progress.match) {
      progress.match = message.match;
      progress.matchedAt = this.state.now;
    }
    progress.nonce = message.nonce;
    progress.next = Math.max(progress.next, progress.match + 1);
    freeInflight(progress, progress.match);
    if (progress.state === 'probe') toReplicate(progress);
    else if (progress.state === 'snapshot' && progress.match >= this.state.log.base.index) toReplicate(progress);
    this.sendTo(progress);
  }

  onReject(progress: Progress, message: AppendReject): void {
    const { prevIndex, hintIndex, hintTerm, stamp } = message;
    // This replies to a message that was sent after the member had acknowledged more. So it lost data: for example, a virtual
    // machine returned to a snapshot.
    if (hintIndex < progress.match && stamp > progress.matchedAt) {
      this.returned(progress.member, null);
      this.acknowledged.remind(progress.member, null);
      return;
    }
    // This is a late reply to an old message, so it means nothing.
    if (progress.state === 'snapshot' || prevIndex <= progress.match) return;
    if (progress.state === 'probe' && prevIndex !== progress.next - 1) return;
    toProbe(progress, this.state.log.agreeingBefore(Math.min(hintIndex, prevIndex - 1), hintTerm) + 1);
    this.sendTo(progress);
  }

  /**
   * The disk of a member may have lost data, so its progress is unknown again.
   * @param nonce of its new run; null if it is the same run
   */
  returned(member: MemberId, nonce: number | null): void {
    const progress = this.progress.get(member);
    if (progress === undefined || progress.match === 0 || progress.nonce === nonce) return;
    this.acknowledged.remember(progress, this.term);
    this.progress.set(member, newProgress(member, this.state.log.last + 1, progress.heardAt));
  }

  /** A message of this term arrived from a member, so it is alive and accepts this master. @returns null if it is not a member */
  heard(member: MemberId): Progress | null {
    const progress = this.progress.get(member) ?? null;
    if (progress !== null) progress.heardAt = this.state.now;
    return progress;
  }

  /** The last entry that all reachable members have. They get the rest from the log. */
  neededFrom(): number {
    const { now, timing } = this.state;
    let needed = Number.POSITIVE_INFINITY;
    for (const { state, match, heardAt } of this.progress.values()) {
      if (state !== 'snapshot' && now <= heardAt + timing.electionMaxMs) needed = Math.min(needed, match);
    }
    return needed;
  }

  /** Returns the last entry that a member is known to have on its disk. */
  matchOf(member: MemberId): number {
    return member === this.state.self.member ? this.ownMatch() : (this.progress.get(member)?.match ?? 0);
  }

  /** Returns the last entry that a quorum of disks has, with or without this one. */
  majorityHas(): number {
    return reachedByMajority(this.state.membership.counted().map((id) => this.matchOf(id)));
  }

  /** @param index at most `majorityHas` */
  commitTo(index: number): void {
    if (index > this.state.commit && this.countsForCommit(index)) this.state.commit = index;
  }

  /**
   * Check-quorum (rule 9): whether the master has not heard from a quorum for so long that another one may be elected. Only voters
   * that may be stalled get the grace.
   */
  quorumLost(admission: Pick<Admission, 'mayBeRunning'>): boolean {
    const { state } = this;
    const heard = reachedByMajority(
      state.membership.counted().map((id) => {
        if (id === state.self.member) return state.now;
        const heardAt = this.progress.get(id)?.heardAt ?? this.startedAt;
        return admission.mayBeRunning(id) ? heardAt + state.timing.graceMs : heardAt;
      }),
    );
    return state.now > heard + state.timing.electionMaxMs;
  }

  /** Rule 3: entries of earlier terms are committed only together with one of the master's own term (Raft §5.4.2). */
  protected countsForCommit(index: number): boolean {
    return this.state.log.termAt(index) === this.state.term;
  }

  /** Rule 1 for the master: its own disk counts only once it has the entries. */
  protected ownMatch(): number {
    return this.state.log.durable;
  }

  private heartbeat(progress: Progress): void {
    if (progress.state === 'snapshot') {
      this.snapshots.tick(progress);
      // It is unknown up to where the logs agree, or the entry was trimmed. Index 0 always matches.
      this.append(progress.member, 0, []);
      return;
    }
    if (progress.next <= this.state.log.base.index) {
      this.snapshots.begin(progress);
      return;
    }
    // Use `next`, even though the entries before it may be in flight. If some were lost, the member says so.
    this.append(progress.member, progress.next - 1, []);
  }

  private sendTo(progress: Progress): void {
    const { log, limits } = this.state;
    if (progress.state === 'snapshot') return;
    if (progress.next <= log.base.index) {
      this.snapshots.begin(progress);
      return;
    }
    if (progress.state === 'probe') {
      if (progress.probed) return;
      progress.probed = true;
      this.append(progress.member, progress.next - 1, log.slice(progress.next, log.last, limits.messageBytes));
      return;
    }
    while (
      progress.next <= log.last &&
      progress.inflight.length < limits.inflightMessages &&
      progress.inflightBytes < limits.inflightBytes
    ) {
      const entries = log.slice(progress.next, log.last, limits.messageBytes);
      this.append(progress.member, progress.next - 1, entries);
      progress.next += entries.length;
      const bytes = entries.reduce((sum, entry) => sum + entryBytes(entry), 0);
      progress.inflight.push({ last: progress.next - 1, bytes, sentAt: this.state.now });
      progress.inflightBytes += bytes;
    }
  }

  private append(to: MemberId, prevIndex: number, entries: readonly Entry[]): void {
    const { log, term, commit, now } = this.state;
    const prevTerm = prevIndex === 0 ? 0 : log.termAt(prevIndex);
    invariant(prevTerm !== null, `entry ${prevIndex} was trimmed before ${to} had it`);
    this.state.sendDurably(to, { type: 'append', term, prevIndex, prevTerm, entries, commit, stamp: now });
  }
}

import { invariant } from './invariant.ts';
import type { Append, SnapshotMeta } from './messages.ts';
import type { State } from './state.ts';

/** The Slave Consensus System: how a slave or learner handles its master's entries (Raft §5.3). */
export class Following {
  protected readonly state: State;
  /** Up to here, the log is known to equal that of the current term's master. Starts at 0 under every master. */
  protected matched = 0;
  /** The newest timestamp from the master of this term, with the credit for a longer or shorter promise. It is echoed. */
  private stamp = Number.NEGATIVE_INFINITY;
  /** The last acknowledged index. Acknowledgements are idempotent, so this only saves messages. */
  private acknowledged = 0;

  constructor(state: State) {
    this.state = state;
  }

  newMaster(): void {
    this.matched = 0;
    this.acknowledged = 0;
    this.stamp = Number.NEGATIVE_INFINITY;
  }

  /** The message must come from the current term's master. */
  onAppend(message: Append): void {
    const { state } = this;
    const { log } = state;
    this.heardStamp(message.stamp);
    const { prevIndex, prevTerm, entries } = message;
    // Committed entries are the same everywhere, so they match even if they have been trimmed here.
    if (prevIndex > state.commit && log.termAt(prevIndex) !== prevTerm) {
      const hintIndex = log.agreeingBefore(prevIndex - 1, prevTerm);
      const hintTerm = log.termAt(hintIndex) ?? log.base.term;
      const { term } = state;
      state.sendDurably(message.from, {
        type: 'append-reject',
        term,
        prevIndex,
        hintIndex,
        hintTerm,
        stamp: this.rejectionStamp(message.stamp),
      });
      return;
    }
    if (entries.length > 0) this.takeOver(message);
    this.matched = Math.max(this.matched, prevIndex + entries.length);
    state.commit = Math.max(state.commit, Math.min(message.commit, this.matched));
    // Entries that are not on disk yet are acknowledged once they are. Reply to a heartbeat immediately.
    if (entries.length === 0 || this.ackable() >= prevIndex + entries.length) this.acknowledge();
  }

  /** A snapshot of the current term's master was installed. Its entries are committed, so they match. */
  installed(meta: SnapshotMeta): void {
    this.matched = Math.max(this.matched, meta.index);
  }

  /** A persist is durable: acknowledge its entries. */
  persisted(): void {
    if (this.state.role === 'master' || this.state.master === null) return;
    if (this.ackable() > this.acknowledged) this.acknowledge();
  }

  /** Sends the master its newest timestamp and the durable index. */
  acknowledge(): void {
    const { state } = this;
    if (state.master === null) return;
    this.acknowledged = this.ackable();
    state.sendDurably(state.master, {
      type: 'append-ack',
      term: state.term,
      match: this.acknowledged,
      stamp: this.stamp,
    });
  }

  /** Records the timestamp of the message that has just extended this member's promise. */
  heardStamp(stamp: number): void {
    this.stamp = Math.max(this.stamp, stamp + this.state.creditMs);
  }

  /** Rule 10: a rejection extends the lease too. It claims no longer promise, because the master also dates the rejection by it. */
  protected rejectionStamp(stamp: number): number {
    return stamp + Math.min(this.state.creditMs, 0);
  }

  /** Rule 1: only what is on disk is acknowledged. */
  protected ackable(): number {
    return Math.min(this.matched, this.state.log.durable);
  }

  private takeOver({ entries, prevIndex }: Append): void {
    const { log, membership, commit } = this.state;
    invariant(entries[0].index === prevIndex + 1, `entry ${entries[0].index} sent after ${prevIndex}`);
    const removed = log.reconcile(entries, commit);
    if (removed !== null) membership.truncate(removed);
    for (const entry of entries) {
      if (entry.membership !== null && entry.index > membership.currentIndex && entry.index > commit) {
        membership.add(entry.index, entry.membership);
      }
    }
  }
}

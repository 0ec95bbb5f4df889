import type { MemberId } from './identity.ts';
import type { Progress } from './progress.ts';
import type { State } from './state.ts';

/** The last acknowledgement of a member. A later run of the member must still have this entry, or newer ones. */
export interface Acknowledged {
  /** The term of the master that was told. */
  readonly term: number;
  /** The member had that master's log up to here on its disk. */
  readonly index: number;
  /** The term of that entry. */
  readonly entryTerm: number;
}

interface Remembered extends Acknowledged {
  /** The run that acknowledged it. */
  readonly nonce: number;
}

/**
 * Remembers what other members acknowledged to this one while it was the master, even after it stepped down.
 *
 * Disks can lose data: a data folder is restored from an older copy, a virtual machine returns to a snapshot, or a disk
 * confirms a write that it never made. The member itself cannot notice. So this member reminds it when it restarts (see
 * `Debt`).
 *
 * No acknowledged entry is lost while a member that remembers the acknowledgement is running, and restarting members
 * can reach it. Otherwise restored members look intact: a majority of them continues from the newest copy that it has,
 * even if another member has newer entries.
 */
export class AcknowledgedByMembers {
  private readonly state: State;
  /** At most one for each member that a cluster can have (`limits`). */
  private readonly remembered = new Map<MemberId, Remembered>();

  constructor(state: State) {
    this.state = state;
  }

  /** @param term the term in which `progress` was recorded */
  remember({ member, match, nonce }: Progress, term: number): void {
    const { log, limits } = this.state;
    // Trimmed entries are committed and older than the base.
    const index = Math.max(match, log.base.index);
    const entryTerm = log.termAt(index);
    if (match === 0 || entryTerm === null) return;
    this.remembered.delete(member);
    this.remembered.set(member, { term, index: match, entryTerm, nonce });
    const [oldest] = this.remembered.keys();
    if (this.remembered.size > limits.voters + limits.learners) this.remembered.delete(oldest);
  }

  /**
   * Tells a member what it has acknowledged to this one.
   * @param nonce of the member's new run; null if its data is known to be lost
   */
  remind(member: MemberId, nonce: number | null): void {
    const known = this.remembered.get(member);
    if (known === undefined || known.nonce === nonce) return;
    const { index, entryTerm } = known;
    this.state.send(member, { type: 'reminder', term: this.state.term, ackTerm: known.term, index, entryTerm });
  }
}

import type { Acknowledged } from './acknowledged.ts';
import type { Reminder } from './messages.ts';
import type { State } from './state.ts';

/**
 * Entries that this member has acknowledged and lost, because its disk returned to an earlier state.
 *
 * Its acknowledgements counted, so there may be committed entries that only one other member still has. With its old log it
 * could help to elect a master without them. So it votes and campaigns as if it still had what it acknowledged: only a log that
 * reaches as far is good enough. The debt ends when the master has brought its log up to that point.
 *
 * The member keeps its identity. A new one would need a majority without this member, and there is none if two of three
 * disks went back.
 */
export class Debt {
  /** The end of the log at the start of this run. */
  private readonly firstTerm: number;
  private readonly firstLast: number;
  /** The latest acknowledgement of an earlier run that this member was told about; null if its disk lacks nothing. */
  protected owed: Acknowledged | null = null;

  constructor(state: State) {
    this.firstTerm = state.term;
    this.firstLast = state.log.last;
  }

  /** Another member reports what an earlier run has acknowledged. @returns whether this disk is older than that */
  reminded({ ackTerm, index, entryTerm }: Reminder): boolean {
    // A later master may have replaced entries. But if the disk knows that master's term, it is newer than the acknowledgement.
    if (this.firstTerm > ackTerm || (this.firstTerm === ackTerm && this.firstLast >= index)) return false;
    const { owed } = this;
    if (owed === null || entryTerm > owed.entryTerm || (entryTerm === owed.entryTerm && index > owed.index)) {
      this.owed = { term: ackTerm, index, entryTerm };
    }
    return true;
  }

  /** Whether a log that ends with this entry has everything that this member has acknowledged. */
  paidBy(lastTerm: number, lastIndex: number): boolean {
    const { owed } = this;
    if (owed === null) return true;
    return lastTerm > owed.entryTerm || (lastTerm === owed.entryTerm && lastIndex >= owed.index);
  }
}

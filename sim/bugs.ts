import { Admission } from '../src/cluster/consensus/admission.ts';
import { AllReady } from '../src/cluster/consensus/all-ready.ts';
import type { Concerns } from '../src/cluster/consensus/concerns.ts';
import { Debt } from '../src/cluster/consensus/debt.ts';
import { Durability } from '../src/cluster/consensus/durability.ts';
import { Election } from '../src/cluster/consensus/election.ts';
import { batchEntry, type Entry } from '../src/cluster/consensus/entry.ts';
import { Following } from '../src/cluster/consensus/following.ts';
import { Lease } from '../src/cluster/consensus/lease.ts';
import { RaftLog } from '../src/cluster/consensus/log.ts';
import { MembershipHistory } from '../src/cluster/consensus/membership.ts';
import type { SnapshotMeta } from '../src/cluster/consensus/messages.ts';
import { Pace } from '../src/cluster/consensus/pace.ts';
import { Proposals } from '../src/cluster/consensus/proposals.ts';
import { Reconfiguration } from '../src/cluster/consensus/reconfiguration.ts';
import { Replication } from '../src/cluster/consensus/replication.ts';
import { SnapshotReceiver } from '../src/cluster/consensus/snapshot-receiver.ts';
import { Transfer } from '../src/cluster/consensus/transfer.ts';

export interface Bug {
  /** The number of the rule that it breaks. */
  readonly rule: number;
  readonly what: string;
  readonly concerns?: Partial<Concerns>;
  /** A fault of the host: a wiped disk returns with its old identity. */
  readonly wipedKeepsIdentity?: boolean;
}

/** Known mistakes. Each removes one rule of the core, and the simulation must find it (`npm run sim -- --bug NAME`). */
export const BUGS: Readonly<Record<string, Bug>> = {
  'vote-not-persisted': {
    rule: 1,
    what: 'a vote is sent before it is on disk',
    concerns: {
      Durability: class extends Durability {
        override holdUntilHardState() {
          return false;
        }
      },
    },
  },
  'ack-before-fsync': {
    rule: 1,
    what: 'entries are acknowledged before they are on disk',
    concerns: {
      Following: class extends Following {
        protected override ackable() {
          return this.matched;
        }
      },
    },
  },
  'own-disk-assumed': {
    rule: 1,
    what: 'the master counts its own copy before it is on disk',
    concerns: {
      Replication: class extends Replication {
        protected override ownMatch() {
          return this.state.log.last;
        }
      },
    },
  },
  'log-compared-by-length': {
    rule: 2,
    what: 'the longer log wins, even if its last term is older',
    concerns: {
      Election: class extends Election {
        protected override isUpToDate(_lastTerm: number, lastIndex: number) {
          return lastIndex >= this.state.log.last;
        }
      },
    },
  },
  'old-term-committed': {
    rule: 3,
    what: 'entries of earlier terms are committed by counting',
    concerns: {
      Replication: class extends Replication {
        protected override countsForCommit() {
          return true;
        }
      },
    },
  },
  'stale-truncates': {
    rule: 4,
    what: 'an append deletes all entries after its own',
    concerns: {
      RaftLog: class extends RaftLog {
        override reconcile(entries: readonly Entry[], commit: number) {
          const removed = super.reconcile(entries, commit);
          const end = entries[entries.length - 1].index;
          if (removed !== null || this.last <= Math.max(end, commit)) return removed;
          this.truncate(Math.max(end, commit) + 1, commit);
          return Math.max(end, commit) + 1;
        }
      },
    },
  },
  'snapshot-below-commit': {
    rule: 5,
    what: 'an older snapshot replaces newer state',
    concerns: {
      SnapshotReceiver: class extends SnapshotReceiver {
        protected override wanted() {
          return true;
        }
      },
    },
  },
  'snapshot-acked-early': {
    rule: 5,
    what: 'a snapshot is acknowledged before it is on disk',
    concerns: {
      Following: class extends Following {
        private arrived = 0;
        override installed(meta: SnapshotMeta) {
          super.installed(meta);
          this.arrived = Math.max(this.arrived, meta.index);
        }
        protected override ackable() {
          return Math.max(super.ackable(), Math.min(this.arrived, this.matched));
        }
      },
    },
  },
  'snapshot-without-membership': {
    rule: 5,
    what: 'a snapshot does not contain the membership',
    concerns: {
      MembershipHistory: class extends MembershipHistory {
        override reset(index: number, _membership: unknown, keepLater: boolean) {
          super.reset(index, this.current, keepLater);
        }
      },
    },
  },
  'wiped-keeps-identity': {
    rule: 6,
    what: 'an instance that lost its disk returns with its old identity',
    wipedKeepsIdentity: true,
  },
  'duplicate-admitted': {
    rule: 6,
    what: 'several processes with one identity are accepted',
    concerns: {
      Admission: class extends Admission {
        override accepts() {
          this.muted = false;
          return true;
        }
      },
    },
  },
  'debt-ignored': {
    rule: 6,
    what: 'a member whose disk lost entries votes as if it had never had them',
    concerns: {
      Debt: class extends Debt {
        override paidBy() {
          return true;
        }
      },
    },
  },
  'two-changes': {
    rule: 7,
    what: 'a membership change is proposed while another is pending',
    concerns: {
      Reconfiguration: class extends Reconfiguration {
        protected override changePending() {
          return false;
        }
      },
    },
  },
  'change-too-early': {
    rule: 7,
    what: 'a new master changes the membership before it has committed an entry',
    concerns: {
      Reconfiguration: class extends Reconfiguration {
        protected override committedInOwnTerm() {
          return true;
        }
      },
    },
  },
  'learner-counted': {
    rule: 8,
    what: 'learners count in quorums',
    concerns: {
      MembershipHistory: class extends MembershipHistory {
        override counted() {
          return [...this.current.voters, ...this.current.learners];
        }
      },
    },
  },
  'no-pre-vote': {
    rule: 9,
    what: 'a member that hears no master starts a new term without a pre-vote',
    concerns: {
      Election: class extends Election {
        protected override campaign() {
          this.stand(false);
        }
      },
    },
  },
  'no-check-quorum': {
    rule: 9,
    what: 'an isolated master does not step down',
    concerns: {
      Replication: class extends Replication {
        override quorumLost() {
          return false;
        }
      },
    },
  },
  'lease-not-rechecked': {
    rule: 10,
    what: 'a master answers clients without checking its lease',
    concerns: {
      Lease: class extends Lease {
        override mayAnswer(now: number) {
          return this.until(now) > Number.NEGATIVE_INFINITY;
        }
      },
    },
  },
  'promise-broken': {
    rule: 10,
    what: 'voters break their promise and elect another master too early',
    concerns: {
      Election: class extends Election {
        protected override promised() {
          return false;
        }
      },
    },
  },
  /** Seeds seldom find it: it needs a restart, an election and two heartbeats within 50 ms of an idle cluster. */
  'restart-forgets-promise': {
    rule: 10,
    what: 'a restarted voter forgets the promise of its previous run',
    concerns: {
      Election: class extends Election {
        protected override promised() {
          return this.state.masterHeardAt > this.state.startedAt && super.promised();
        }
      },
    },
  },
  /** Seeds seldom find it: it needs a distant master, a restart and a cut at the right moment. */
  'longer-promise-not-stored': {
    rule: 10,
    what: 'a restarted voter does not know that it promised a distant master more than usual',
    concerns: {
      Pace: class extends Pace {
        protected override store() {}
      },
    },
  },
  'credit-exceeds-promise': {
    rule: 10,
    what: 'a voter tells its master that it promises more than it does',
    concerns: {
      Pace: class extends Pace {
        override promise() {
          super.promise();
          this.state.creditMs *= 2;
        }
      },
    },
  },
  'shorter-promise-not-told': {
    rule: 10,
    what: 'a voter promises a punctual master less than usual, and does not tell it',
    concerns: {
      Pace: class extends Pace {
        override promise() {
          super.promise();
          this.state.creditMs = Math.max(this.state.creditMs, 0);
        }
      },
    },
  },
  'lease-uses-own-timeout': {
    rule: 10,
    what: 'the lease lasts as long as the election timeout of the master, which the voters have not promised',
    concerns: {
      Lease: class extends Lease {
        override until(now: number) {
          return super.until(now) + this.state.timing.graceMs;
        }
      },
    },
  },
  'transfer-keeps-lease': {
    rule: 10,
    what: 'a master keeps answering after it has told its successor to campaign',
    concerns: {
      Transfer: class extends Transfer {
        protected override relinquish() {}
      },
    },
  },
  'proposal-repeated': {
    rule: 11,
    what: 'a new master repeats undecided proposals of its earlier term',
    concerns: {
      Proposals: class extends Proposals {
        private open: Uint8Array[] = [];
        override lost() {
          for (const { index } of this.pending) {
            if (index > this.state.log.base.index && index <= this.state.log.last) {
              this.open.push(this.state.log.entry(index).data);
            }
          }
          super.lost();
        }
        override propose(requestId: number, data: Uint8Array) {
          for (const left of this.open)
            this.state.log.append(batchEntry(this.state.log.last + 1, this.state.term, left));
          this.open = [];
          super.propose(requestId, data);
        }
      },
    },
  },
  'refused-but-kept': {
    rule: 11,
    what: 'a proposal is reported as refused although it is in the log',
    concerns: {
      Proposals: class extends Proposals {
        override lost() {
          for (const { requestId } of this.pending) this.refuse(requestId, null);
          this.pending = [];
        }
      },
    },
  },
  'all-not-awaited': {
    rule: 12,
    what: 'a majority commits although the rule is `all`',
    concerns: {
      AllReady: class extends AllReady {
        override limit(majorityHas: number) {
          return majorityHas;
        }
      },
    },
  },
  'left-out-early': {
    rule: 12,
    what: 'a voter is left out before the stated time',
    concerns: {
      AllReady: class extends AllReady {
        protected override get patienceMs() {
          return super.patienceMs / 2;
        }
      },
    },
  },
};

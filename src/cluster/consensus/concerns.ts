import { Admission } from './admission.ts';
import { AllReady } from './all-ready.ts';
import { Debt } from './debt.ts';
import { Durability } from './durability.ts';
import { Election } from './election.ts';
import { Fitness } from './fitness.ts';
import { Following } from './following.ts';
import { Lease } from './lease.ts';
import { RaftLog } from './log.ts';
import { MembershipHistory } from './membership.ts';
import { Pace } from './pace.ts';
import { Proposals } from './proposals.ts';
import { Reconfiguration } from './reconfiguration.ts';
import { Replication } from './replication.ts';
import { SnapshotReceiver } from './snapshot-receiver.ts';
import { Transfer } from './transfer.ts';

/**
 * The classes of the core. Tests and the simulation replace them by subclasses with one rule removed, to check that this is
 * noticed. There is no other reason to replace them.
 */
export const CONCERNS = {
  RaftLog,
  MembershipHistory,
  Debt,
  Durability,
  Admission,
  Election,
  Pace,
  Fitness,
  Following,
  Replication,
  AllReady,
  SnapshotReceiver,
  Lease,
  Proposals,
  Transfer,
  Reconfiguration,
};

export type Concerns = Readonly<typeof CONCERNS>;

import type { MemberId } from '../../../cluster/replicated-log.ts';

/** What one instance has seen of the requests and of the consensus. */
export interface Activity {
  /** Counted since it started. */
  readonly multicastRequests: number;
  readonly multicastReplies: number;
  /** The last log entry that it has received. 0 if etcd keeps the log. */
  readonly prepareIndex: number;
  /** The last one on its disk. 0 if etcd keeps the log. */
  readonly readyIndex: number;
  /** The last one that it knows to be committed. */
  readonly commitIndex: number;
}

export interface MemberActivity extends Activity {
  readonly id: MemberId;
}

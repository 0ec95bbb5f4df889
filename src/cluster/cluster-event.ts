import type { FailureCause } from './consensus/voter-record.ts';
import type { MemberId, MemberProblem } from './replicated-log.ts';

/** Maximum number of events that an instance remembers. */
export const MAX_EVENTS = 200;

/** A member, with its name at the time of the event; empty if it has never sent one. */
export interface EventMember {
  readonly id: MemberId;
  readonly name: string;
}

/**
 * What happened to the cluster, as one instance saw it. Each instance records its own events: all see who is the master, but only the
 * master knows when it was elected and when it began to answer.
 */
export type ClusterEvent = Happening & {
  /** 1, 2, 3, ... within a run of the instance. */
  readonly id: number;
  /** Unix time in milliseconds. Events of the same few seconds are as far apart as the monotonic clock says. */
  readonly at: number;
  /** The election term as this instance knew it. */
  readonly term: number;
};

/** Durations (`ms`) are in milliseconds. `member` is this instance where the comment says "this instance". */
export type Happening =
  /** This instance has started. */
  | { readonly kind: 'started'; readonly member: EventMember }
  /**
   * `closed`: its system closed the connection, as it does when the process ends. `cut`: the connection broke. `silent`: there was no
   * sign of life for `ms`, longer than the network explains.
   */
  | {
      readonly kind: 'suspected';
      readonly member: EventMember;
      readonly cause: 'closed' | 'cut' | 'silent';
      readonly ms?: number;
    }
  /** Its process is gone. `refused`: nothing listens on its address. `superseded`: another process does. */
  | { readonly kind: 'died'; readonly member: EventMember; readonly cause: 'refused' | 'superseded' }
  /** It was stopped in an orderly way. */
  | { readonly kind: 'left'; readonly member: EventMember }
  | { readonly kind: 'returned'; readonly member: EventMember }
  /** This instance asks the voters whether they would elect it (pre-vote). The last master `died` or is `silent`, or there was `none`. */
  | { readonly kind: 'election'; readonly member: EventMember; readonly cause: 'died' | 'silent' | 'none' }
  /** This instance asks for votes in a new term: the pre-vote succeeded, or the master hands over to it. */
  | { readonly kind: 'vote'; readonly member: EventMember; readonly cause: 'pre-vote' | 'handover' }
  /** This instance gave its vote to `member`. */
  | { readonly kind: 'voted'; readonly member: EventMember }
  /** `member`, the last master, handed over. A `master` event follows. */
  | { readonly kind: 'handed-over'; readonly member: EventMember }
  /**
   * This instance, the master, could not hand over. `not-ready`: no other voter has caught up, so it remains the master. `not-taken`:
   * its successor did not take over in time, so an election follows.
   */
  | { readonly kind: 'handover-failed'; readonly member: EventMember; readonly cause: 'not-ready' | 'not-taken' }
  /**
   * `member` is the master of a new term. `found`: it had been elected before this instance heard of it. `ms` is the time since
   * the last master was lost: since its connection closed, its last sign of life or its order to hand over. It is missing if this
   * instance knew no earlier master. `stalledMs`: this instance itself was stalled for this long just before the election.
   */
  | {
      readonly kind: 'master';
      readonly member: EventMember;
      readonly cause: 'elected' | 'handover' | 'found';
      readonly ms?: number;
      readonly stalledMs?: number;
    }
  /** A majority has stored the first log entry of this instance's mastership. `ms` as for `master`. */
  | { readonly kind: 'committed'; readonly member: EventMember; readonly ms?: number }
  /** This instance, the new master, answers clients. `ms` as for `master`: how long clients got no answers. */
  | {
      readonly kind: 'serving';
      readonly member: EventMember;
      readonly cause: 'elected' | 'handover';
      readonly ms?: number;
    }
  | { readonly kind: 'joined'; readonly member: EventMember; readonly cause: 'learner' | 'voter' }
  | { readonly kind: 'promoted'; readonly member: EventMember }
  /** `hasSuccessor`: a living member has the same name, as after the replacement of a disk. */
  | { readonly kind: 'demoted' | 'removed'; readonly member: EventMember; readonly hasSuccessor?: true }
  /**
   * With the commit rule `all`: changes no longer wait for `member`. `stopped`: it was stopped in an orderly way. The other causes come
   * with `holdMs`: it keeps failing, and must be steady for that long.
   */
  | {
      readonly kind: 'left-out';
      readonly member: EventMember;
      readonly cause?: 'stopped' | FailureCause;
      readonly holdMs?: number;
      readonly hasSuccessor?: true;
    }
  /** They wait for it again. */
  | { readonly kind: 'caught-up'; readonly member: EventMember }
  /** `member` reported a problem, such as a disk that hangs. `handsOver`: it is the master, and there are other voters. */
  | { readonly kind: 'problem'; readonly member: EventMember; readonly cause: MemberProblem; readonly handsOver?: true }
  /** The problem is over after `ms`. */
  | { readonly kind: 'recovered'; readonly member: EventMember; readonly cause: MemberProblem; readonly ms: number }
  /** This instance sent `member` a copy of all data, because the log no longer has the entries that the member needs. */
  | { readonly kind: 'snapshot-sent'; readonly member: EventMember; readonly ms: number }
  /** This instance replaced its data with such a copy. */
  | { readonly kind: 'snapshot-received'; readonly member: EventMember }
  /** `alive` of `voters` voting members are alive: too few to elect a master, or enough again. */
  | { readonly kind: 'no-quorum' | 'quorum'; readonly member: null; readonly alive: number; readonly voters: number }
  /** `member` has different data than the master at the same log entry. */
  | { readonly kind: 'diverged'; readonly member: EventMember; readonly index: number };

export type ClusterEventKind = Happening['kind'];

/** Returns the text of an event for people, without a full stop. The log, the command line and the pages all use it. */
export function eventText(event: ClusterEvent): string {
  const who = subjectOf(event);
  switch (event.kind) {
    case 'started':
      return `${who} has started`;
    case 'suspected':
      return `${who} no longer responds: ${SUSPICIONS[event.cause]}${event.ms === undefined ? '' : ` for ${shownMs(event.ms)}`}`;
    case 'died':
      return `${who} has died: ${event.cause === 'refused' ? 'nothing listens' : 'another process listens'} on its address`;
    case 'left':
      return `${who} has stopped`;
    case 'returned':
      return `${who} responds again`;
    case 'election':
      return `${MASTERLESS[event.cause]}: ${who} asks the others whether they would elect it`;
    case 'vote':
      return `${who} asks for votes in election term ${event.term}${event.cause === 'handover' ? ', because the master hands over to it' : ''}`;
    case 'voted':
      return `this instance votes for ${who} in election term ${event.term}`;
    case 'handed-over':
      return `${who} has handed over`;
    case 'handover-failed':
      return `${who} ${FAILED_HANDOVERS[event.cause]}`;
    case 'master':
      return event.cause === 'found'
        ? `${who} is the master (election term ${event.term})`
        : `${who} became the master (election term ${event.term})${afterLoss(event.ms)}${afterStall(event.stalledMs)}`;
    case 'committed':
      return `a majority has stored the first log entry of ${who} as the master`;
    case 'serving':
      return `${who} answers clients${afterLoss(event.ms)}`;
    case 'joined':
      return `${who} has joined${event.cause === 'voter' ? '' : ' and is copying the data'}`;
    case 'promoted':
      return `${who} has caught up and now votes`;
    case 'demoted':
      return `${who} no longer votes, but still receives all changes`;
    case 'removed':
      return `${who} was removed from the cluster`;
    case 'left-out':
      return `${who} is left out: changes do not wait for it until it has ${event.holdMs === undefined ? 'caught up' : `been steady for ${shownMs(event.holdMs)}`}`;
    case 'caught-up':
      return `${who} has caught up: changes wait for it again`;
    case 'problem':
      return `${who} ${PROBLEMS[event.cause]}${event.handsOver ? '; if this lasts, it hands over to another instance' : ''}`;
    case 'recovered':
      return `${who} ${RECOVERIES[event.cause]} after ${shownMs(event.ms)}`;
    case 'snapshot-sent':
      return `${who} was sent a copy of all data in ${shownMs(event.ms)}`;
    case 'snapshot-received':
      return `${who} has received a copy of all data`;
    case 'no-quorum':
      return `${event.alive} of ${event.voters} voting instances are alive: too few to elect a master, so clients get no replies`;
    case 'quorum':
      return `${event.alive} of ${event.voters} voting instances are alive: a master can be elected`;
    case 'diverged':
      return `${who} has different data than the master at log entry ${event.index}: \`swarmkeeper status\` says how to give it a new copy`;
  }
}

function subjectOf(event: ClusterEvent): string {
  if (event.member === null) return '';
  const { name, id } = event.member;
  const shortId = id.slice(0, SHORT_ID);
  return 'hasSuccessor' in event ? `the earlier ${name} (${shortId})` : name || shortId;
}

/** Hexadecimal digits of a member's id that stand for a missing name. */
const SHORT_ID = 8;

const SUSPICIONS = { closed: 'its connection was closed', cut: 'its connection broke', silent: 'it has been silent' };

const MASTERLESS = { died: 'the master is dead', silent: 'the master is silent', none: 'there is no master' };

const FAILED_HANDOVERS = {
  'not-ready': 'cannot hand over and remains the master: no other voting instance has caught up',
  'not-taken': 'wanted to hand over, but its successor did not take over: the instances elect a master',
};

const PROBLEMS: Readonly<Record<MemberProblem, string>> = {
  'disk-hangs': 'is waiting for its disk: check the disk; the other instances continue',
  'not-serving': 'does not answer clients because its serving thread hangs: restart it if it does not recover',
  'older-data':
    'started with outdated data: it copies the missing changes from the others; if you did not restore a backup, its disk loses data: replace the disk',
  'old-program': 'cannot join the cluster, because its program is too old: upgrade the program',
  'etcd-full': 'cannot store changes, because etcd is full: make room in etcd, then run `etcdctl alarm disarm`',
  'etcd-filling':
    'sees that etcd has used 70 % of its quota: let etcd compact (--auto-compaction-retention), or raise its --quota-backend-bytes',
  'memory-low': 'has used 70 % of its memory limit: give it more memory before new peers must wait',
  'memory-full': 'has used 80 % of its memory limit, so new peers must wait: give it more memory',
  'disk-slow': 'has a slow disk: check the disk, and what else uses it',
  'main-thread-hangs':
    'does not serve its API and pages because its main thread hangs: restart it if it does not recover',
  'no-room-to-copy': 'has no disk space for the copy of its data that another instance needs: free some space',
  'cannot-copy': 'cannot make the copy of its data that another instance needs: its log says why',
  replaced:
    'serves nobody, because a restore has replaced its cluster: `swarmkeeper status` says how to join the new one',
};

const RECOVERIES: Readonly<Record<MemberProblem, string>> = {
  'disk-hangs': 'can write to its disk again',
  'not-serving': 'answers clients again',
  'older-data': 'has its data back',
  'old-program': 'no longer meets a cluster that is too new for its program',
  'etcd-full': 'can store changes in etcd again',
  'etcd-filling': 'sees that etcd has enough room again',
  'memory-low': 'has enough memory again',
  'memory-full': 'has memory for new peers again',
  'disk-slow': 'has a fast disk again',
  'main-thread-hangs': 'serves its API and pages again',
  'no-room-to-copy': 'no longer lacks disk space for a copy of its data',
  'cannot-copy': 'no longer fails to copy its data',
  replaced: 'has returned to its cluster, which still runs',
};

function afterLoss(ms: number | undefined): string {
  return ms === undefined ? '' : ` after ${shownMs(ms)} without a master`;
}

function afterStall(ms: number | undefined): string {
  return ms === undefined ? '' : `; this instance was stalled for ${shownMs(ms)}`;
}

function shownMs(ms: number): string {
  return ms < 10_000 ? `${Math.round(ms)} ms` : `${Math.round(ms / 1_000)} s`;
}

import type { ClusterStatus } from '../../cluster/replicated-log.ts';
import { waitingText } from '../../cluster/waiting-text.ts';

/** Why an instance can neither answer clients nor forward their requests, or should not be relied on yet. */
export interface Obstacle {
  readonly code:
    | 'NOT_SERVING'
    | 'ETCD_FULL'
    | 'REPLACED'
    | 'NO_MASTER'
    | 'CATCHING_UP'
    | 'NOT_VOTING'
    | 'DISK_HANGS'
    | 'NOT_LISTENING'
    | 'NOT_PRIVATE'
    | 'NO_ALLOW_LIST';
  readonly message: string;
}

export const NOT_PRIVATE: Obstacle = {
  code: 'NOT_PRIVATE',
  message: 'this instance has --private, and its cluster is not private yet',
};

export const NO_ALLOW_LIST: Obstacle = {
  code: 'NO_ALLOW_LIST',
  message: 'the file of --allow-list is not in force yet; if that lasts, read the log of the instance that follows it',
};

/** Under load, an instance that has caught up is still a few entries behind the master at any moment. */
const READY_LAG_ENTRIES = 1_000n;

/**
 * Returns why requests that reach this instance now get no replies, or undefined if they do.
 * @param mayAnswer whether the instance may answer clients itself
 */
export function findObstacle(
  { self, master, members, awaited = 0 }: ClusterStatus,
  mayAnswer: boolean,
): Obstacle | undefined {
  const memberOf = (id: string) => members.find((member) => member.id === id);
  if (memberOf(self)?.problems?.includes('not-serving')) {
    return { code: 'NOT_SERVING', message: 'the thread that answers clients does not respond' };
  }
  if (memberOf(self)?.problems?.includes('replaced')) {
    return { code: 'REPLACED', message: 'a restore has replaced the cluster of this instance' };
  }
  // This comes before the master, because a full etcd also prevents elections.
  if (memberOf(self)?.problems?.includes('etcd-full')) {
    return { code: 'ETCD_FULL', message: 'etcd is full, so no change is stored' };
  }
  if (awaited > 0) return { code: 'NO_MASTER', message: waitingText(awaited) };
  if (master === undefined) return { code: 'NO_MASTER', message: 'there is no master now' };
  if (master === self) {
    return mayAnswer ? undefined : { code: 'NO_MASTER', message: 'this master cannot reach a majority' };
  }
  if (memberOf(master)?.alive) return undefined;
  return { code: 'NO_MASTER', message: 'this instance cannot reach the master' };
}

/**
 * Returns why the cluster cannot rely on this instance yet, or undefined if it can: the instance serves clients, has caught up with the
 * master, can write to its disk, and votes if its vote is needed. Once that holds for all instances, the next one may be stopped. The death
 * of another instance does not delay a voter, so that a load balancer keeps using the survivors.
 * @param missesAddress whether the instance cannot listen on an address that its wildcard stands for
 */
export function findDelay(status: ClusterStatus, mayAnswer: boolean, missesAddress = false): Obstacle | undefined {
  const obstacle = findObstacle(status, mayAnswer);
  if (obstacle !== undefined) return obstacle;
  // Anybody may ask this, so the addresses are only in the log.
  if (missesAddress) {
    return {
      code: 'NOT_LISTENING',
      message: 'this instance cannot listen on a new address of its machine; its log says why',
    };
  }
  const own = status.members.find(({ id }) => id === status.self);
  const master = status.members.find(({ id }) => id === status.master);
  if (own === undefined || master === undefined) {
    return { code: 'CATCHING_UP', message: 'this instance has not received the data of the cluster yet' };
  }
  // An instance that is far behind does not know yet how far the log goes. The master's keepalives say it.
  const lag = master.appliedIndex - own.appliedIndex;
  if (lag > READY_LAG_ENTRIES) {
    return { code: 'CATCHING_UP', message: `this instance is ${lag} changes behind the master and is catching up` };
  }
  if (own.problems?.includes('disk-hangs')) {
    return { code: 'DISK_HANGS', message: 'this instance is waiting for its disk' };
  }
  if (status.isJoining) {
    return {
      code: 'CATCHING_UP',
      message:
        'this instance is still joining the cluster; if that lasts, it cannot reach all living voters: check their keys and the network',
    };
  }
  return own.voter ? undefined : findMissingVote(status);
}

/** An instance without a vote is ready only if all voters are alive, and it is not about to become one. */
function findMissingVote({ members, self }: ClusterStatus): Obstacle | undefined {
  const voters = members.filter(({ voter }) => voter);
  if (voters.some(({ alive }) => !alive)) {
    return {
      code: 'NOT_VOTING',
      message:
        'this instance does not vote yet; it replaces a dead one after --replace-after, or after `swarmkeeper members remove NAME`',
    };
  }
  // Two spares beside a single voter get their votes together. Until then, one of them must keep the operator from
  // stopping that voter.
  const firstSpare = members.find(({ voter, alive }) => !voter && alive);
  if (voters.length === 1 && firstSpare && firstSpare.id !== self) {
    return { code: 'NOT_VOTING', message: 'this instance does not vote yet; the cluster is growing to three voters' };
  }
  return undefined;
}

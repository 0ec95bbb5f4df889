// Joins the delivery that asks machines to follow with the followers that report. On the wire, a follower has another
// identity for each key, so only names and addresses can be compared.

import { absentOf } from '../../discovery/machine-ids.ts';
import type { FollowerStatus, MachineStatus } from '../peer-control.ts';
import { isRemembered } from './delivery-wait.ts';

/** Returns the machines that were asked to follow, and that no follower stands for. */
export function absentFollowers(
  asked: readonly MachineStatus[],
  followers: readonly FollowerStatus[],
): MachineStatus[] {
  const doneFirst = asked.toSorted((a, b) => Number(b.state === 'done') - Number(a.state === 'done'));
  return absentOf(doneFirst.map(withLikeness), followers.map(withLikeness)).flatMap(({ status }): MachineStatus[] => {
    if (status.state !== 'done') return [status];
    // A machine that has just said `done` is about to report as a follower.
    return isRemembered(status) ? [{ ...status, state: 'silent', reason: 'it has followed before' }] : [];
  });
}

function withLikeness<Status extends MachineStatus | FollowerStatus>(status: Status) {
  return { status, machine: status.name, name: status.name, host: status.host ?? '' };
}

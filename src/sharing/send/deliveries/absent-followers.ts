// Joins the delivery that asks machines to follow with the followers that report. On the wire, a follower has another
// identity for each key, so only names and addresses can be compared.

import type { FollowerStatus, MachineStatus } from '../../base/peer-control.ts';
import { upgradeAdvice } from '../../base/protocol.ts';
import { absentOf, type Likeness } from '../../machines/machine-ids.ts';
import type { ForeignMember } from '../../versions/foreign-members.ts';
import { isRemembered } from './is-remembered.ts';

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

/**
 * Returns a row for each follower with another protocol, unless `listed` has its address. Only that address is known.
 * @param seen machines that may give it a name
 */
export function foreignFollowers(
  members: readonly ForeignMember[],
  listed: readonly MachineStatus[],
  seen: readonly Likeness[],
): MachineStatus[] {
  const unlisted = members.filter((member) => !member.isPublisher && !listed.some(({ host }) => host === member.host));
  return unlisted.map(({ host, protocol }) => {
    const name = seen.find((machine) => machine.host === host)?.name ?? host;
    const reason = upgradeAdvice(protocol);
    return { id: host, name, host, state: 'paused', bytesDone: 0, bytesPerSecond: 0, reason, needsUpgrade: true };
  });
}

function withLikeness<Status extends MachineStatus | FollowerStatus>(status: Status) {
  return { status, machine: status.name, name: status.name, host: status.host ?? '' };
}

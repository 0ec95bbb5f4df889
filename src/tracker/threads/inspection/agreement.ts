import { setTimeout as pause } from 'node:timers/promises';
import type { MemberId, ReplicatedLog } from '../../../cluster/replicated-log.ts';
import type { AppliedIndex } from '../../state/applied-index.ts';
import type { RecentHashes } from './recent-hashes.ts';

export interface MemberAgreement {
  readonly id: MemberId;
  /** The log entry after which the data was compared: the last one that the member has reported. */
  readonly index: bigint;
  /** `unknown` while the member loads its data, or if one of the two is far behind. */
  readonly data: 'same' | 'different' | 'unknown';
}

/** How long to wait for an entry that another member has applied first. */
const PATIENCE_MS = 250;

/** Compares the state hash in each living member's keepalive with the one that this instance had at the same log entry. */
export async function compareWithMembers(
  log: Pick<ReplicatedLog, 'status' | 'hurry'>,
  applied: AppliedIndex,
  hashes: RecentHashes,
): Promise<MemberAgreement[]> {
  const { members, self } = log.status;
  const others = members.filter(({ id, alive }) => alive && id !== self);
  const ahead = others.filter(({ appliedIndex }) => appliedIndex > applied.value);
  for (const { appliedIndex } of ahead) log.hurry?.(appliedIndex);
  if (ahead.length > 0) await pause(PATIENCE_MS);
  return others.map(({ id, appliedIndex: index, stateHash }) => {
    const own = index <= applied.value ? hashes.at(index) : undefined;
    if (own === undefined || stateHash === '') return { id, index, data: 'unknown' };
    return { id, index, data: own === stateHash ? 'same' : 'different' };
  });
}

import { setTimeout as pause } from 'node:timers/promises';
import type { Logger } from '../../runtime/logger.ts';
import { FIRST_LEVEL } from '../consensus/membership.ts';
import { oldMemberReason } from '../feature-levels.ts';
import { LogFailedError, type MemberId } from '../replicated-log.ts';
import type { EtcdClient } from './etcd-client.ts';
import { read, transaction } from './key-value.ts';
import type { Keys } from './keys.ts';
import {
  CHECK_MS,
  type LeaseReading,
  QUIET_SECONDS,
  RENEWALS_OF_LIVING,
  Renewals,
  readLease,
} from './lease-readings.ts';
import { damaged } from './records.ts';
import type { Registration } from './roster.ts';

export interface OldMembersOptions {
  readonly client: EtcdClient;
  readonly keys: Keys;
  readonly self: MemberId;
  /** See `LogOptions.leastLevel`. */
  readonly leastLevel: number;
  readonly logger: Logger;
}

/**
 * Waits until no other member below the least level can be alive. This comes before the instance registers, because a master needs no
 * other member to raise the level, and would shut out those that it has not met yet.
 * @throws {LogFailedError} if such a member keeps renewing its lease
 */
export async function awaitEndOfOldMembers(options: OldMembersOptions): Promise<void> {
  const renewals = new Map<MemberId, Renewals>();
  let wasTold = false;
  for (; ; await pause(CHECK_MS)) {
    const leases = await leasesOfOldMembers(options).catch((error: unknown) => {
      if (error instanceof SyntaxError) throw damaged(error.message);
      // The client reports problems of etcd.
      return undefined;
    });
    if (leases?.size === 0) return;
    for (const [{ member, host }, lease] of leases ?? []) {
      if (!renewals.has(member)) renewals.set(member, new Renewals());
      if (renewals.get(member)!.count(lease) >= RENEWALS_OF_LIVING) throw new LogFailedError(oldMemberReason(host));
      if (wasTold || lease.seconds <= QUIET_SECONDS) continue;
      wasTold = true;
      options.logger.warn(`waiting up to ${lease.seconds} s to be sure that the old instance at ${host} has stopped`);
    }
  }
}

async function leasesOfOldMembers(options: OldMembersOptions): Promise<Map<Registration, LeaseReading>> {
  const { client, keys, self, leastLevel } = options;
  const result = await transaction(client, [], [read(keys.level), read(keys.members.from, keys.members.to)]);
  const [[level], members] = result.read;
  const leases = new Map<Registration, LeaseReading>();
  if (Number(level?.value.toString() ?? FIRST_LEVEL) >= leastLevel) return leases;
  for (const { value } of members) {
    const other = JSON.parse(value.toString()) as Registration;
    if (other.member === self || other.level >= leastLevel || other.lease === undefined) continue;
    const lease = await readLease(client, other.lease);
    if (lease !== undefined) leases.set(other, lease);
  }
  return leases;
}

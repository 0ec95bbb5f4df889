import { UNHEARD_MS } from '../../cluster/engine/member-status.ts';
import type { ClusterStatus, MemberId, MemberStatus } from '../../cluster/replicated-log.ts';

/** Remembers what the status no longer shows: when a long silence of a member began. */
export class KnownMembers {
  /** The time of each member's last keepalive. */
  #heardAt = new Map<MemberId, number>();

  /** @param now Unix time in milliseconds, like all times in this class */
  update({ members }: ClusterStatus, now: number): void {
    const before = this.#heardAt;
    this.#heardAt = new Map();
    for (const { id, lastKeepaliveMs } of members) {
      const heardAt = lastKeepaliveMs === UNHEARD_MS ? before.get(id) : now - lastKeepaliveMs;
      if (heardAt !== undefined) this.#heardAt.set(id, heardAt);
    }
  }

  /** Adds the time since the last keepalive of members that have been silent for long. */
  complete(status: ClusterStatus, now: number): ClusterStatus {
    return { ...status, members: status.members.map((member) => this.#completed(member, now)) };
  }

  #completed(member: MemberStatus, now: number): MemberStatus {
    const heardAt = this.#heardAt.get(member.id);
    if (member.lastKeepaliveMs !== UNHEARD_MS || heardAt === undefined) return member;
    return { ...member, lastKeepaliveMs: Math.max(0, now - heardAt) };
  }
}

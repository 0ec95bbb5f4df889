import type { ClusterStatus, MemberId } from '../../cluster/replicated-log.ts';

/** A healthy member gets a committed entry within a fraction of this time. */
export const BEHIND_MS = 5_000;
/** A member that was silent for this long gets new time to catch up. A broken connection gives it none, or a bad link could hide it forever. */
const ABSENT_MS = 1_000;

/**
 * Finds the members that have lacked a committed entry for seconds. The number of missing entries does not show that: a quiet cluster
 * has few, and each may be large.
 */
export class BehindWatch {
  /** How far the log was committed at each update, oldest first. Only the first may be older than BEHIND_MS. */
  readonly #commits: { readonly at: number; readonly index: bigint }[] = [];
  #heardSince = new Map<MemberId, number>();

  /** @param now monotonic time in milliseconds, like all times in this class */
  update({ members, commitIndex }: ClusterStatus, now: number): void {
    const living = members.filter(({ alive }) => alive);
    // An instance that is behind may not even know the master. Only the keepalives tell it how far the log goes.
    let index = commitIndex;
    for (const { appliedIndex } of living) if (appliedIndex > index) index = appliedIndex;
    this.#commits.push({ at: now, index });
    while (this.#commits.length > 1 && this.#commits[1].at <= now - BEHIND_MS) this.#commits.shift();
    const heard = members.filter(({ lastKeepaliveMs }) => lastKeepaliveMs < ABSENT_MS);
    this.#heardSince = new Map(heard.map(({ id }) => [id, this.#heardSince.get(id) ?? now]));
  }

  /** Returns the living members that are behind. */
  behind({ members, master }: ClusterStatus, now: number): MemberId[] {
    const [oldest] = this.#commits;
    if (oldest === undefined || oldest.at > now - BEHIND_MS) return [];
    return members
      .filter(({ id, alive, appliedIndex }) => alive && id !== master && appliedIndex < oldest.index)
      .filter(({ id }) => (this.#heardSince.get(id) ?? now) <= now - BEHIND_MS)
      .map(({ id }) => id);
  }
}

import type { ClusterStatus, MemberId } from '../../cluster/replicated-log.ts';

/** A healthy member gets a committed entry within a fraction of this time. */
export const BEHIND_MS = 5_000;

/**
 * Finds the members that have lacked a committed entry for seconds. The number of missing entries does not show that: a quiet cluster
 * has few, and each may be large.
 */
export class BehindWatch {
  /** How far the log was committed at each update, oldest first. Only the first may be older than BEHIND_MS. */
  readonly #commits: { readonly at: number; readonly index: bigint }[] = [];
  #aliveSince = new Map<MemberId, number>();

  /** @param now monotonic time in milliseconds, like all times in this class */
  update({ members, master, commitIndex }: ClusterStatus, now: number): void {
    // An instance that is behind learns how far the log goes only from the master's keepalives.
    const ofMaster = members.find(({ id }) => id === master)?.appliedIndex ?? 0n;
    this.#commits.push({ at: now, index: ofMaster > commitIndex ? ofMaster : commitIndex });
    while (this.#commits.length > 1 && this.#commits[1].at <= now - BEHIND_MS) this.#commits.shift();
    const living = members.filter(({ alive }) => alive);
    this.#aliveSince = new Map(living.map(({ id }) => [id, this.#aliveSince.get(id) ?? now]));
  }

  /** Returns the living members that are behind. Without a master, nobody can catch up, so nobody counts. */
  behind({ members, master }: ClusterStatus, now: number): MemberId[] {
    const [oldest] = this.#commits;
    if (master === undefined || oldest === undefined || oldest.at > now - BEHIND_MS) return [];
    return members
      .filter(({ id, alive, appliedIndex }) => alive && id !== master && appliedIndex < oldest.index)
      .filter(({ id }) => (this.#aliveSince.get(id) ?? now) <= now - BEHIND_MS)
      .map(({ id }) => id);
  }
}

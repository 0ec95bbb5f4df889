import type { Logger } from '../../runtime/logger.ts';
import type { ClusterId } from '../consensus/identity.ts';
import { isMember, type Membership } from '../consensus/membership.ts';
import { oldMemberReason, oldProgramReason } from '../feature-levels.ts';
import { LogFailedError } from '../replicated-log.ts';
import type { Peer } from '../transport/member-transport.ts';
import type { FeatureLevels } from './feature-levels.ts';

export interface LevelGuardOptions {
  readonly levels: FeatureLevels;
  /** See `LogOptions.leastLevel`. */
  readonly leastLevel: number;
  /** Returns the membership at the end of the log; undefined while this instance belongs to no cluster. */
  readonly membership: () => Membership | undefined;
  /** Returns the other instances whose keepalives arrive. */
  readonly living: () => Peer[];
  /** False for a cluster that `--member` rules out. Its instances must not keep this one from joining another. */
  readonly mayJoin: (cluster: ClusterId) => boolean;
  readonly logger: Logger;
  /** Stops this instance. */
  readonly fail: (error: LogFailedError) => void;
  readonly now: () => number;
}

/** Keeps programs whose feature levels do not fit together from sharing a cluster. */
export class LevelGuard {
  readonly #options: LevelGuardOptions;
  readonly #warnedOf = new WeakSet<Peer>();
  #oldMemberSince: number | undefined;

  constructor(options: LevelGuardOptions) {
    this.#options = options;
  }

  /** @returns true if this program does not support the cluster's level, and the instance has stopped */
  refuses(level: number): boolean {
    const { levels, fail } = this.#options;
    if (level <= levels.supported) return false;
    fail(new LogFailedError(oldProgramReason(level, levels.supported)));
    return true;
  }

  /** Returns a living member that keeps its cluster below the least level. Once the cluster has that level, the member is the one to leave. */
  findOldMember(): Peer | undefined {
    const { levels, leastLevel, living, mayJoin, now } = this.#options;
    const membership = this.#options.membership();
    if (membership !== undefined && membership.level >= leastLevel) return undefined;
    return living()
      .filter(({ cluster }) => cluster !== null && levels.namedFor(cluster) < leastLevel)
      .filter(({ cluster, incarnation }) => (membership ? isMember(membership, incarnation.member) : mayJoin(cluster!)))
      .find((peer) => (levels.of(peer, now()) ?? leastLevel) < leastLevel);
  }

  /** Stops this instance if `findOldMember` keeps finding one. Call it in each round of chores. */
  stopBesideOldMember(): void {
    const { fail, now } = this.#options;
    const old = this.findOldMember();
    if (old === undefined) {
      this.#oldMemberSince = undefined;
      return;
    }
    this.#oldMemberSince ??= now();
    if (now() > this.#oldMemberSince + CONFIRM_MS) fail(new LogFailedError(oldMemberReason(old.host)));
  }

  /** Whether the cluster has the least level, or all members are connected and support it. */
  get isUpgradeSafe(): boolean {
    const { levels, leastLevel, now } = this.#options;
    const membership = this.#options.membership();
    if (membership === undefined || membership.level >= leastLevel) return true;
    const supported = levels.all(now());
    return [...membership.voters, ...membership.learners].every((id) => (supported.get(id) ?? 0) >= leastLevel);
  }

  /** For the master: names each instance that is too old for the cluster, once. */
  warnOfOldInstances(cluster: ClusterId, level: number): void {
    const { levels, logger, now } = this.#options;
    for (const peer of levels.tooOld(cluster, level, now())) {
      if (this.#warnedOf.has(peer)) continue;
      this.#warnedOf.add(peer);
      logger.warn(`an instance at ${peer.host} cannot join, because its program is too old: upgrade it`);
    }
  }
}

/** Meanwhile a late message may show that the member supports more, or that the cluster has the level already. */
const CONFIRM_MS = 1_000;

import type { Core } from '../consensus/core.ts';
import type { MemberId } from '../consensus/identity.ts';
import { isMember, isVoter } from '../consensus/membership.ts';

/**
 * Tells whether the cluster has finished taking this instance in. See `ClusterStatus.isJoining`.
 *
 * A vote alone is not enough. A replacement is promoted first, and the dead voter is removed second. In between, a cluster of three has
 * four voters and needs all three living ones.
 */
export class OwnPlace {
  readonly #self: MemberId;
  /** This run has once had all that a master had committed. Until then, its log may name the members of long ago. */
  #hasCaughtUp = false;
  /** A voter keeps its place while others come and go. */
  #place: 'joining' | 'spare' | 'voter' = 'joining';

  constructor(self: MemberId) {
    this.#self = self;
  }

  get isJoining(): boolean {
    return this.#place === 'joining';
  }

  /**
   * Call it after each step of the core.
   * @param masterCommit returns the master's commit index, if it is known
   * @returns whether the place has changed
   */
  update(core: Pick<Core, 'membership' | 'commitIndex'>, masterCommit: () => number | undefined): boolean {
    const { membership, index } = core.membership;
    const votes = isVoter(membership, this.#self);
    const before = this.#place;
    if (votes && before === 'voter') return false;
    this.#hasCaughtUp ||= core.commitIndex >= (masterCommit() ?? Number.POSITIVE_INFINITY);
    const isFinal = this.#hasCaughtUp && core.commitIndex >= index && membership.voters.length % 2 === 1;
    if (isFinal && isMember(membership, this.#self)) this.#place = votes ? 'voter' : 'spare';
    else this.#place = 'joining';
    return this.#place !== before;
  }
}

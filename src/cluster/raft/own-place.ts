import type { Core } from '../consensus/core.ts';
import type { MemberId } from '../consensus/identity.ts';
import { isMember, isVoter } from '../consensus/membership.ts';

type CoreView = Pick<Core, 'membership' | 'commitIndex'>;

/** What the master has said about itself. */
export interface MasterView {
  readonly commitIndex: number;
  /** The members that it is connected to, and this instance is not. */
  readonly unreached: readonly MemberId[];
}

/**
 * Tells whether the cluster has finished taking this instance in. See `ClusterStatus.isJoining`.
 *
 * A vote alone is not enough. A replacement is promoted first, and the dead voter is removed second. In between, a cluster of three has
 * four voters and needs all three living ones.
 */
export class OwnPlace {
  readonly #self: MemberId;
  /**
   * This run has once had all that a master had committed, and reached the same voters. Until then, its log may name the members of long
   * ago, or a wrong key or a firewall may keep it from electing the next master.
   */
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
   * @param master returns undefined if none is heard
   * @returns whether the place has changed
   */
  update(core: CoreView, master: () => MasterView | undefined): boolean {
    const { membership, index } = core.membership;
    const votes = isVoter(membership, this.#self);
    const before = this.#place;
    if (votes && before === 'voter') return false;
    this.#hasCaughtUp ||= keepsUp(core, master());
    const isFinal = this.#hasCaughtUp && core.commitIndex >= index && membership.voters.length % 2 === 1;
    if (isFinal && isMember(membership, this.#self)) this.#place = votes ? 'voter' : 'spare';
    else this.#place = 'joining';
    return this.#place !== before;
  }
}

function keepsUp(core: CoreView, master: MasterView | undefined): boolean {
  if (master === undefined || core.commitIndex < master.commitIndex) return false;
  return !master.unreached.some((id) => isVoter(core.membership.membership, id));
}

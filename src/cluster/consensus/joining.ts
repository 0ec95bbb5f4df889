import type { MemberId } from './identity.ts';
import { isMember } from './membership.ts';
import type { State } from './state.ts';

/** An election never takes this many election timeouts. */
const SILENT_ELECTIONS = 4;

/**
 * An instance that is not a member asks the master to join, until the log contains it. So does a member that has heard no
 * master for long: it may have been removed while it was away. Then it returns as a learner and keeps its log. The master
 * ignores the request of a current member.
 */
export class Joining {
  private readonly state: State;
  private askAt = 0;

  constructor(state: State) {
    this.state = state;
  }

  get needed(): boolean {
    const { state } = this;
    if (state.role === 'master') return false;
    const silent = state.now > state.masterHeardAt + SILENT_ELECTIONS * state.timing.electionMaxMs;
    return silent || !isMember(state.membership.current, state.self.member);
  }

  get dueAt(): number {
    return this.needed ? this.askAt : Number.POSITIVE_INFINITY;
  }

  meet(members: readonly MemberId[]): void {
    const { voters, learners } = this.state.limits;
    this.state.contacts = members.slice(0, voters + learners);
  }

  tick(): void {
    const { state } = this;
    if (!this.needed || state.now < this.askAt) return;
    this.askAt = state.now + state.timing.askMs;
    for (const id of state.acquaintances) state.send(id, { type: 'join', term: state.term });
  }
}

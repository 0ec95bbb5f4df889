import { CodedError } from '../../runtime/coded-error.ts';

/**
 * The state of the core is impossible. The host must stop the member, since continuing could lose acknowledged data.
 */
export class InvariantError extends CodedError<'CONSENSUS_INVARIANT'> {
  constructor(what: string) {
    super('CONSENSUS_INVARIANT', `consensus invariant broken: ${what}; stop this instance and report it`);
    this.name = 'InvariantError';
  }
}

export function invariant(holds: boolean, what: string): asserts holds {
  if (!holds) throw new InvariantError(what);
}

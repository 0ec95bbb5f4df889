import { type ClusterStatus, NotMasterError } from '../../cluster/replicated-log.ts';
import { CodedError } from '../../runtime/coded-error.ts';

/** Returns why the cluster does not have a feature level yet, or undefined if it has. */
export function levelProblem({ featureLevel, master, members }: ClusterStatus, level: number): Error | undefined {
  if (featureLevel >= level) return undefined;
  // An instance learns the level from the master, which raises it a moment after the last member is upgraded.
  if (master === undefined) return new NotMasterError(undefined);
  if (members.every(({ supportedLevel = 0 }) => supportedLevel >= level)) {
    return new CodedError('NOT_MASTER', 'the cluster is about to raise its feature level; try again');
  }
  return new CodedError(
    'OLD_MEMBERS',
    `this request needs feature level ${level}, and the cluster has level ${featureLevel}; ` +
      'upgrade every instance, or remove those that are dead',
  );
}

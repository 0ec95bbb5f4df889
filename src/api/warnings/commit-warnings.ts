import type { Member } from '../schemas.ts';
import { command, joined, named, phrase } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

/** Warns where `--commit all` does not hold now, or would not after a failover. A dead voter has a warning of its own. */
export function* aboutCommitRule({ members }: KnownCluster): Iterable<ClusterWarning> {
  for (const member of members.filter(({ alive }) => alive)) {
    if (member.unsteady !== undefined) yield aboutUnsteady(member, member.unsteady);
    else if (member.isLeftOut) {
      yield {
        kind: 'left-out',
        cause: phrase`${named(member)} is left out, so changes do not wait for it`,
        advice: phrase`they do again once it has caught up. If that lasts, check its disk and its network`,
      };
    }
  }
  const byMajority = members.filter(({ commit }) => commit === 'majority');
  if (byMajority.length > 0 && members.some(({ commit }) => commit === 'all')) {
    yield {
      kind: 'commit-rules',
      cause: phrase`the instances have different commit rules, and only that of the master applies`,
      advice: phrase`start ${joined(byMajority.map(named), ' and ')} with ${command('--commit all')} too, or the others without it`,
    };
  }
}

function aboutUnsteady(member: Member, { cause, holdMs }: NonNullable<Member['unsteady']>): ClusterWarning {
  const { failure, suspects } = FAILURES.get(cause) ?? UNKNOWN_FAILURE;
  if (member.isLeftOut) {
    return {
      kind: 'unsteady',
      cause: phrase`${named(member)} is left out because it keeps ${failure}`,
      advice: phrase`check ${suspects}. Changes wait for it again once it has been steady for ${Math.round(holdMs / 1_000)} seconds`,
    };
  }
  return {
    kind: 'unsteady',
    cause: phrase`${named(member)} was left out because it kept ${failure}`,
    advice: phrase`check ${suspects}. Changes wait for it again, and this warning ends after some minutes without a failure`,
  };
}

const FAILURES = new Map([
  ['slow', { failure: 'storing changes too late', suspects: 'its disk and its network' }],
  ['silent', { failure: 'stalling', suspects: 'the load of its machine, and its network' }],
  ['died', { failure: 'crashing', suspects: 'its log' }],
]);
/** Later releases may name other causes. */
const UNKNOWN_FAILURE = { failure: 'failing', suspects: 'its log' };

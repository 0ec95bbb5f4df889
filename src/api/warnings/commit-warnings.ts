import { command, joined, named, phrase } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

/** Warns where `--commit all` does not hold now, or would not after a failover. A dead voter has a warning of its own. */
export function* aboutCommitRule({ members }: KnownCluster): Iterable<ClusterWarning> {
  for (const member of members.filter(({ alive, isLeftOut }) => alive && isLeftOut)) {
    yield {
      kind: 'left-out',
      cause: phrase`${named(member)} is left out, so changes do not wait for it`,
      advice: phrase`they do again once it has caught up. If that lasts, check its disk and its network`,
    };
  }
  const byMajority = members.filter(({ commit }) => commit === 'majority');
  if (byMajority.length > 0 && members.some(({ commit }) => commit === 'all')) {
    yield {
      kind: 'commit-rules',
      cause: phrase`the instances have different commit rules, and only that of the master applies`,
      advice: phrase`start ${joined(byMajority.map(named), ' and ')} with ${command('--commit all')} too (since release 0.7.0), or the others without it`,
    };
  }
}

import { command, joined, named, type Phrase, phrase } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

/** Names the instances whose rules of access differ. */
export function* aboutAccess({ members, accessConflicts = [] }: KnownCluster): Iterable<ClusterWarning> {
  const namesOf = (group: readonly string[]): Phrase =>
    joined(members.filter(({ id }) => group.includes(id)).map(named), ' and ');
  for (const { rule, groups } of accessConflicts) {
    const names = joined(groups.map(namesOf), ' / ');
    if (rule === 'release') {
      yield {
        kind: 'access',
        cause: phrase`the cluster's rules of access do not apply at ${names}, which cannot share them`,
        advice: phrase`upgrade all instances`,
      };
    } else {
      const options = rule === 'admin' ? command('--admin-token-file') : command('--viewer, --viewer-token-file');
      yield {
        kind: 'access',
        cause: phrase`the instances have different ${rule === 'admin' ? 'admin tokens' : 'viewers'} (${names})`,
        advice: phrase`give them the same ${options}, or set it on only one instance. Instances without it allow only what all of these allow`,
      };
    }
  }
}

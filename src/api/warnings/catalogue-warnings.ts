import { command, joined, phrase } from './phrase.ts';
import type { ClusterWarning, KnownCluster } from './warning-types.ts';

export function* aboutCatalogue({ catalogue }: KnownCluster): Iterable<ClusterWarning> {
  if (!catalogue?.unseeded) return;
  const { unseeded, unseededExamples } = catalogue;
  const names = unseededExamples.map(({ name }) => [{ name }]);
  const more = unseeded > names.length ? ` and ${unseeded - names.length} more` : '';
  const subject = unseeded === 1 ? 'a published torrent has' : `${unseeded} published torrents have`;
  yield {
    kind: 'unseeded',
    cause: phrase`${subject} no seeder: ${joined(names, ', ')}${more}`,
    advice: phrase`run ${command('swarmkeeper publish FILE')} on a machine that has the data, or end the offer with ${command('swarmkeeper retire NAME')}`,
  };
}

import { Banner } from '../../components/banner.tsx';
import { cluster, ownSamples } from '../../live/cluster-live.ts';
import { healthOf } from './cluster-health.ts';

/** Says what to try while the cluster has no peers. It stays during a failover, so that the picture does not jump. */
export function FirstSteps() {
  const isEmpty = ownSamples.value.at(-1)?.peers === 0;
  const { state, voters } = healthOf(cluster.value!);
  if (!isEmpty || state === 'no-quorum') return null;
  return (
    <Banner tone="info" title="Nothing is shared yet">
      Click <b>Share a file</b>, and then find its rows under <a href="/tables">Tables</a>. Or try{' '}
      <b>{voters > 1 ? 'Change master' : 'Add an instance'}</b> under <a href="/settings">Settings</a>.
    </Banner>
  );
}

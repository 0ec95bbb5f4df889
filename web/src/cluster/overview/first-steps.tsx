import { Banner } from '../../components/banner.tsx';
import { cluster, ownSamples } from '../../live/cluster-live.ts';
import { healthOf } from './cluster-health.ts';

/** Says what to try while the cluster has no peers. It stays during a failover, so that the picture does not jump. */
export function FirstSteps() {
  const isEmpty = ownSamples.value.at(-1)?.peers === 0;
  const { state, voters } = healthOf(cluster.value!);
  if (!isEmpty || state === 'no-quorum') return null;
  return (
    <Banner tone="info" title="Nothing is shared yet. Try this first:">
      <ol class="first-steps">
        <li>
          Click <b>Share a file</b>. The peer announces it, and every instance stores that.
        </li>
        <li>
          Find its rows under <a href="/tables">Tables</a>.
        </li>
        <li>
          Under <a href="/settings">Settings</a>, click <b>{voters > 1 ? 'Change master' : 'Add an instance'}</b>.
        </li>
      </ol>
    </Banner>
  );
}
